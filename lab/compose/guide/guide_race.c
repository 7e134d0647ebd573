#include "lab/compose/guide/guide_race.h"

#include "common/config.h"
#include "common/system/file.h"
#include "lab/compose/manifest.h"
#include "lab/plan/faults_file.h"

#include <unistd.h>

#define LAG_MS 3000 /* both writes must leave their nodes within this time, also on a busy machine */

#define PATH_OF_FAULTS(race) PATH_OF("%s/" GROUP_FAULTS, (race)->folder)

/* The guide never sends the third write. */
static const struct race_set *sets_of(const struct part_plan *plan)
{
    static const struct race_set full[RACE_WRITES] = {{"race", "1"}, {"race", "2"}, {"race", "3"}};
    static const struct race_set of_short[RACE_WRITES] = {{"x", "1"}, {"x", "2"}, {"x", "3"}};

    return plan->is_short ? of_short : full;
}

const char *guide_race_key(const struct part_plan *plan)
{
    return sets_of(plan)->key;
}

bool guide_race_writes_at_two_nodes(const struct part_plan *plan)
{
    return plan->is_short || (plan->applies == MEMBER_NODE && !plan->first_takes_sets);
}

/* ---- the log ---- */

/* A rule's own messages have no key, or that of the race. */
static void add_send(struct guide_race *race, const struct log_record *line)
{
    if (!text_is(line->key, guide_race_key(race->plan))) {
        race->has_met_user |= line->key.length > 0 || text_is(line->command_type, "PRINT");
        return;
    }
    for (size_t i = 0; i < GUIDE_RACE_WRITES; i++) {
        race->has_left[i] |= text_is(line->node, race->replicas->items[i]);
    }
}

/* The members that are not replicas share one bit. */
static void add_settings(struct guide_race *race, const struct log_record *line)
{
    size_t index = 0;

    while (index < race->replicas->count && !text_is(line->node, race->replicas->items[index])) {
        index++;
    }
    uint64_t bit = UINT64_C(1) << index % 64;
    race->with_settings =
        text_is(line->event, "start") ? race->with_settings & ~bit : race->with_settings | bit;
}

void guide_race_add(struct guide_race *race, const struct group_log *log)
{
    const struct log_record *line = &log->record;

    if (text_is(line->event, "start") ||
        (text_is(line->event, "fault") && text_is(line->fault, "settings"))) {
        add_settings(race, line);
    }
    if (race->has_lag && text_is(line->event, "send")) {
        add_send(race, line);
    }
    if (race->tracker.is_sent[WRITE_FIRST]) {
        tracker_add(&race->tracker, &log->reader.object);
    }
}

bool guide_race_is_over(const struct guide_race *race)
{
    return tracker_is_final(&race->tracker);
}

unsigned guide_race_count_deliveries(const struct guide_race *race)
{
    unsigned count = 0;

    for (size_t i = 0; i < race->tracker.replica_count; i++) {
        const bool *has_applied = race->tracker.replicas[i].has_applied;
        count += has_applied[WRITE_FIRST] + has_applied[WRITE_SECOND];
    }
    return count;
}

bool guide_race_hinders_user(const struct guide_race *race)
{
    return race->has_met_user && race->has_left[WRITE_FIRST] && race->has_left[WRITE_SECOND];
}

/* ---- the steps ---- */

static int open_writer(struct guide_race *race, unsigned write, uv_loop_t *loop, struct error *error)
{
    const char *node = race->replicas->items[guide_race_writes_at_two_nodes(race->plan) ? write : 0];
    const struct writer_options options = {.plan = race->plan,
                                           .number = write,
                                           .target = manifest_find_target(race->folder, race->plan, node,
                                                                          race->targets[write]),
                                           .answers =
                                               "/dev/null"}; /* the table reports a write that is missing */

    return writer_open(&race->writers[write], loop, &options, error);
}

/* The guide takes its seat before it looks for the demo's, and the demo does the same. So at most one of them
 * changes the network. */
int guide_race_open(struct guide_race *race, uv_loop_t *loop, struct error *error)
{
    if (group_folder_join(&race->seat, race->folder, GROUP_RACE_SEAT, error) != 0) {
        return error->code;
    }
    if (group_folder_is_running(race->folder, "demo")) {
        return error_set(error, ERROR_PROCESS, "a demo is running");
    }
    race->tracker.sets = sets_of(race->plan);
    for (size_t i = 0; i < race->replicas->count; i++) {
        tracker_add_replica(&race->tracker, race->replicas->items[i]);
    }
    for (unsigned write = 0; write < GUIDE_RACE_WRITES; write++) {
        if (open_writer(race, write, loop, error) != 0) {
            return error->code;
        }
    }
    return 0;
}

int guide_race_begin_lag(struct guide_race *race, struct error *error)
{
    /* The members log neither kind of lag until it delays a command. */
    race->has_users_network = race->with_settings != 0 || config_text("LAG_MS", nullptr) != nullptr ||
                              access(PATH_OF_FAULTS(race), F_OK) == 0;

    if (race->has_users_network || !guide_race_writes_at_two_nodes(race->plan)) {
        return 0;
    }
    int code = faults_file_set(PATH_OF_FAULTS(race), "LAG_MS", LAG_MS, error);
    race->has_lag = code == 0;
    return code;
}

/* One process types both writes, one right after the other. So each node has its own write long before the
 * lag lets the other one arrive. A node that has just exited misses its write, and the table shows that. */
void guide_race_send(struct guide_race *race)
{
    for (unsigned write = 0; write < GUIDE_RACE_WRITES; write++) {
        race->tracker.is_sent[write] = true;
        writer_send(&race->writers[write], race->tracker.sets[write]);
    }
}

/* Each node then gets the commands that wait, in their order. So an early end does not change the result. */
void guide_race_end_lag(struct guide_race *race)
{
    if (race->has_lag) {
        unlink(PATH_OF_FAULTS(race));
    }
    race->has_lag = false;
}

void guide_race_close(struct guide_race *race)
{
    guide_race_end_lag(race);
    for (size_t i = 0; i < GUIDE_RACE_WRITES; i++) {
        writer_close(&race->writers[i]);
    }
    group_folder_leave(&race->seat);
}

bool guide_race_has_clients(const struct guide_race *race)
{
    return race->writers[WRITE_FIRST].is_running || race->writers[WRITE_SECOND].is_running;
}

void guide_race_free(struct guide_race *race)
{
    tracker_free(&race->tracker);
}
