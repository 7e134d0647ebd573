#include "lab/compose/guide/guide.h"

#include "common/base/words.h"
#include "common/config.h"
#include "common/log/group_folder.h"
#include "common/system/clock.h"
#include "lab/compose/guide/guide_steps.h"
#include "lab/compose/guide/post_table.h"
#include "lab/compose/guide/replica_table.h"
#include "lab/compose/manifest.h"
#include "lab/plan/short_program.h"
#include "lab/run/run_host.h"

#include <getopt.h>
#include <sys/param.h>

#define EXIT_NOT_STARTED 2

#define TURN_MS    100
#define TURN_LINES 5000    /* so that a busy group does not delay the guide's answer to a signal */
#define QUIET_US   1000000 /* the members' lines must come before the guide's */
#define SETTLE_MS  8000    /* the longest wait for that silence */
#define TIMEOUT_MS 60000   /* RabbitMQ needs 10 to 20 seconds to start, and minutes on a busy machine */

#define NOTICE_MS     400    /* the nodes look at the faults file every 100 ms */
#define SENDING_MS    500    /* the nodes' lines about the race's start must come before the guide's */
#define RACE_MS       10000  /* a user's rule or network may lose a write */
#define RACE_QUIET_US 400000 /* less than QUIET_US, because the race's last write has arrived */

#define RACE_COLUMNS 63 /* of 80, behind the longest prefix of parts 1 to 4, "kv4_follower1  | " */

struct guide {
    const struct part_plan *plan;
    struct part_plan short_plan; /* with --short, `plan` points here */
    struct arguments members;    /* empty until a node has named them */
    struct arguments nodes;      /* as in their MEMBERS; empty if the guide's arguments name the members */
    struct guide_steps steps;
    bool has_other_nodes; /* MEMBERS has changed since, so the guide must begin again */
    bool wants_race;
    struct guide_race race;
    unsigned shown_deliveries; /* of the race's writes, at its latest table */

    const char *folder;
    struct group_log log;
    bool is_behind; /* the log has lines that the guide has not read yet */
    struct readiness readiness;
    struct replica_values values; /* parts 1 to 4, and Paxos */
    struct post_table post;       /* the chat */
    const char *leader;           /* the one that the guide has named last */
    bool may_repeat;              /* the guide has not repeated itself since the last start or election */
    struct buffer exited;         /* the names of the members that have exited before the group was ready */
    struct run_host host;
};

/* ---- the members ---- */

/* The nodes of Parte 4 are named after their roles, so only the other kinds of members have a common prefix.
 */
static bool is_replica(const struct part_plan *plan, const char *member)
{
    struct text name = text_of(member);

    if (plan->applies == MEMBER_NODE) {
        return !text_is(name, member_settings[MEMBER_SEQUENCER].role);
    }
    return text_skip(&name, member_settings[plan->applies].role);
}

static void find_replicas(struct guide *guide)
{
    guide->post.shares_volume = guide->plan->shares;
    guide->values.has_positions = (guide->plan->abilities & HAS_NUMBERS) != 0;
    for (size_t i = 0; i < guide->members.count; i++) {
        const char *member = guide->members.items[i];
        if (!is_replica(guide->plan, member)) {
            continue;
        }
        if (part_is_chat(guide->plan)) {
            post_table_watch(&guide->post, member);
        } else {
            arguments_add(&guide->steps.replicas, LIST_OF(member));
            replica_values_watch(&guide->values, member);
        }
    }
}

/* Call it once the members are known. */
static int watch_members(struct guide *guide, struct error *error)
{
    find_replicas(guide);
    readiness_open(&guide->readiness, guide->plan, guide->folder, &guide->members);
    guide->wants_race &= guide->steps.replicas.count >= GUIDE_RACE_WRITES; /* the chat lists none there */
    return manifest_write(guide->folder, &guide->members, error);
}

/* Learns the members from the first node that runs. An error is left in `host`. */
static void look_for_members(struct guide *guide)
{
    manifest_read_nodes(guide->folder, &guide->nodes);
    if (guide->nodes.count > 0) {
        readiness_close(&guide->readiness); /* it had no members */
        if (guide->plan->abilities & HAS_SEQUENCER) {
            arguments_add(&guide->members, LIST_OF(member_settings[MEMBER_SEQUENCER].role));
        }
        arguments_add(&guide->members, guide->nodes.items);
        watch_members(guide, &guide->host.error);
    }
}

/* ---- following the group ---- */

/* Some seconds after its election, the chat's primary corrects the clocks. The servers' lines about that fill
 * the screen, so the guide then repeats the leader and the table. It does so only once, because on a slow
 * network every round corrects the clocks. */
static void note_clock_round(struct guide *guide, const struct log_record *line)
{
    bool is_round = text_is(line->event, "clock") && text_is(line->state, "round");

    if (text_is_one_of(line->event, "start elect")) {
        guide->may_repeat = true;
    } else if (is_round && !text_is(line->level, "debug") && guide->may_repeat) {
        guide->may_repeat = false;
        guide->leader = nullptr;
        post_table_repeat(&guide->post, line->wall_us);
    }
}

/* Flushes the output, runs the loop for a moment, and reads the new lines. Returns false if the guide must
 * stop or begin again: after a signal, or after `up -d` has replaced the nodes by ones with other MEMBERS. */
static bool turn(struct guide *guide)
{
    fflush(stdout);
    bool goes_on = run_host_turn(&guide->host, guide->is_behind ? 0 : TURN_MS);
    size_t lines = 0;

    if (guide->members.count == 0) {
        look_for_members(guide);
    } else if (guide->nodes.count > 0) {
        guide->has_other_nodes |= manifest_has_other_nodes(guide->folder, &guide->nodes);
    }
    for (; guide->members.count > 0 && lines < TURN_LINES && group_log_next(&guide->log); lines++) {
        readiness_add(&guide->readiness, &guide->log);
        replica_values_add(&guide->values, &guide->log.record);
        post_table_add(&guide->post, &guide->log.record);
        guide_race_add(&guide->race, &guide->log);
        note_clock_round(guide, &guide->log.record);
    }
    guide->is_behind = lines == TURN_LINES;
    return goes_on && !guide->has_other_nodes;
}

static bool is_quiet_since(const struct guide *guide, int64_t time_us)
{
    return !guide->is_behind && clock_wall_us() >= time_us + QUIET_US;
}

static bool is_group_ready(const struct guide *guide)
{
    for (size_t i = 0; i < guide->members.count; i++) {
        if (readiness_of(&guide->readiness, i) != MEMBER_IS_READY) {
            return false;
        }
    }
    return guide->members.count > 0 && readiness_has_leader(&guide->readiness);
}

/* The chat's primary corrects the clocks a moment after its election, and logs each correction. */
static bool has_settled(const struct guide *guide)
{
    const struct readiness *group = &guide->readiness;
    bool corrects_clocks = part_is_chat(guide->plan) && !guide->plan->shares && !guide->plan->is_short;

    return is_quiet_since(guide, group->printed_us) && (group->has_set_clocks || !corrects_clocks);
}

static bool has_caught_up(const struct guide *guide)
{
    return readiness_has_caught_up(&guide->readiness);
}

/* Gives up after `limit_ms`. Returns false only if `turn` does. */
static bool await(struct guide *guide, bool (*condition)(const struct guide *), uint64_t limit_ms)
{
    uint64_t end_ms = guide->host.time_ms + limit_ms;

    while (!condition(guide) && guide->host.time_ms < end_ms) {
        if (!turn(guide)) {
            return false;
        }
    }
    return true;
}

/* ---- until the group is ready ---- */

/* Prints nothing if the same members were named last time. */
static void print_exited_members(struct guide *guide)
{
    struct buffer names = {};

    for (size_t i = 0; i < guide->members.count; i++) {
        if (readiness_has_exited(&guide->readiness, i)) {
            buffer_add_format(&names, "%s%s", names.length > 0 ? ", " : "", guide->members.items[i]);
        }
    }
    if (names.length > 0 && !text_equal(buffer_text(&names), buffer_text(&guide->exited))) {
        guide_print_sentence(&guide->steps, STRING_OF(_("Exited: %s."), buffer_string(&names)));
        guide_print_sentence(&guide->steps, _("Fix the cause, press Ctrl-C, and repeat your up command."));
    }
    buffer_free(&guide->exited);
    guide->exited = names;
}

/* A member that refuses its settings exits before it logs its start. */
static void print_unready_members(const struct guide *guide)
{
    struct buffer down = {};
    struct buffer starting = {};

    readiness_list(&guide->readiness, MEMBER_IS_DOWN, &down);
    readiness_list(&guide->readiness, MEMBER_IS_STARTING, &starting);
    if (starting.length > 0) {
        guide_print_sentence(&guide->steps, STRING_OF(_("Still waiting for %s."), buffer_string(&starting)));
    }
    if (guide->members.count == 0) {
        guide_suggest(&guide->steps, _("No node with MEMBERS is running. See which containers have exited:"),
                      STRING_OF("%s ps -a", guide->steps.compose));
    } else if (down.length > 0) {
        guide_print_sentence(&guide->steps, STRING_OF(_("Not running: %s."), buffer_string(&down)));
        guide_suggest(&guide->steps, _("See which containers have exited:"),
                      STRING_OF("%s ps -a", guide->steps.compose));
    } else if (starting.length == 0) {
        guide_print_sentence(&guide->steps, _("Still waiting for the election of a leader."));
    }
    buffer_free(&down);
    buffer_free(&starting);
}

/* Returns false if `turn` does. */
static bool await_group(struct guide *guide)
{
    uint64_t report_ms = TIMEOUT_MS;
    bool awaited_broker = false;

    while (!is_group_ready(guide)) {
        if (!turn(guide)) {
            return false;
        }
        print_exited_members(guide);
        bool awaits_broker = readiness_awaits_broker(&guide->readiness);
        if (awaited_broker && !awaits_broker) { /* Compose starts the members only now */
            report_ms = guide->host.time_ms + TIMEOUT_MS;
        }
        awaited_broker = awaits_broker;
        if (guide->host.time_ms > report_ms) {
            if (awaits_broker) {
                guide_print_sentence(
                    &guide->steps,
                    _("Still waiting for RabbitMQ. On a busy machine, that can take minutes. The "
                      "nodes start after it."));
            } else if (guide->exited.length == 0) {
                print_unready_members(guide);
            }
            report_ms += TIMEOUT_MS;
        }
    }
    return await(guide, has_caught_up, TIMEOUT_MS);
}

/* ---- while the group runs ---- */

static void find_running(const struct guide *guide, bool is_running[REPLICAS_MAX])
{
    for (size_t r = 0; r < guide->values.replica_count; r++) {
        is_running[r] = group_folder_is_running(guide->folder, guide->values.replicas[r].name);
    }
}

/* Prints nothing if no replica has changed since the last call. */
static void print_table(struct guide *guide)
{
    bool is_running[REPLICAS_MAX];

    if (guide->values.has_news) {
        find_running(guide, is_running);
        replica_table_print(&guide->values, is_running, &guide->steps.page);
        replica_values_mark_shown(&guide->values);
    }
    post_table_print(&guide->post, guide->folder, &guide->steps.page);
}

/* In a full group, the race's key appears only in this table. */
static void print_race_table(struct guide *guide)
{
    const struct page page = {.out = stdout, .width = RACE_COLUMNS};
    const char *key = guide_race_key(guide->plan);
    bool is_running[REPLICAS_MAX];

    guide->shown_deliveries = guide_race_count_deliveries(&guide->race);
    if (guide->plan->is_short) {
        print_table(guide);
        return;
    }
    find_running(guide, is_running);
    guide_steps_recall_race(&guide->steps, &guide->race);
    if (!replica_table_print_key(&guide->values, key, is_running, &page)) {
        guide_print_sentence(&guide->steps, _("No replica has delivered either write yet."));
    }
    replica_values_hide(&guide->values, key);
}

/* A slow network, or a rule that sends a discarded write again, may end the race after its first table. */
static bool is_race_table_due(const struct guide *guide, int64_t last_line_us)
{
    return guide_race_count_deliveries(&guide->race) > guide->shown_deliveries &&
           guide_race_is_over(&guide->race) && clock_wall_us() >= last_line_us + RACE_QUIET_US;
}

/* A follower of the short Parte 4 may take over, too. */
static void print_new_leader(struct guide *guide)
{
    bool may_change = guide->plan->leader_alias != nullptr || guide->plan->is_short;
    const char *leader = may_change ? readiness_leader(&guide->readiness) : nullptr;

    if (leader == nullptr) {
        return;
    }
    bool has_new_write = guide_steps_choose_proposer(&guide->steps, leader);
    if (leader == guide->leader && !has_new_write) {
        return;
    }
    putchar('\n');
    if (has_new_write) {
        guide_steps_print_write(&guide->steps);
    }
    guide_steps_print_leader(&guide->steps, leader);
    guide_steps_save(&guide->steps, leader);
    guide->leader = leader;
}

/* The guide stays until it is stopped: `docker compose up --wait` fails if a container exits. Its seat also
 * preserves the log while all members are down. */
static void follow_group(struct guide *guide)
{
    int64_t demo_us = 0; /* the demo restores the network after its last write, and the members log that */

    while (turn(guide)) {
        if (group_folder_is_running(guide->folder, "demo")) {
            demo_us = clock_wall_us();
        }
        if (is_quiet_since(guide, MAX(demo_us, guide->readiness.printed_us))) {
            print_new_leader(guide);
        }
        if (is_race_table_due(guide, MAX(demo_us, guide->readiness.printed_us))) {
            print_race_table(guide);
        }
        int64_t changed_us = MAX(guide->values.changed_us, guide->post.changed_us);
        if (is_quiet_since(guide, MAX(demo_us, changed_us))) {
            print_table(guide);
        }
    }
}

/* ---- the race, and the steps ---- */

static bool never(const struct guide *)
{
    return false;
}

static bool is_race_over(const struct guide *guide)
{
    return guide_race_is_over(&guide->race);
}

static bool must_end_lag(const struct guide *guide)
{
    return is_race_over(guide) || guide_race_hinders_user(&guide->race);
}

/* Returns false if `turn` does. */
static bool race_with_lag(struct guide *guide)
{
    if (!await(guide, never, NOTICE_MS)) {
        return false;
    }
    guide_race_send(&guide->race);
    if (await(guide, must_end_lag, SENDING_MS) && !must_end_lag(guide)) {
        guide_steps_announce_race(&guide->steps, &guide->race);
        await(guide, must_end_lag, RACE_MS);
    }
    bool is_cut_short = guide_race_hinders_user(&guide->race);
    guide_race_end_lag(&guide->race);
    return is_cut_short ? await(guide, is_race_over, RACE_MS) : turn(guide);
}

/* Returns false if `turn` does. */
static bool race_without_lag(struct guide *guide)
{
    guide_steps_announce_race(&guide->steps, &guide->race);
    if (!turn(guide)) { /* that sentence must reach the screen before the nodes' lines */
        return false;
    }
    guide_race_send(&guide->race);
    return true;
}

static void close_race(struct guide *guide)
{
    guide_race_close(&guide->race);
    while (guide_race_has_clients(&guide->race)) {
        turn(guide);
    }
}

/* A group without a race says why it has none. */
static void skip_race(struct guide *guide, const struct error *reason)
{
    guide_print_sentence(&guide->steps, STRING_OF(_("No race: %s."), reason->words));
    guide->wants_race = false;
    close_race(guide);
}

static void save_steps(struct guide *guide)
{
    guide->leader = readiness_leader(&guide->readiness);
    guide_steps_choose_proposer(&guide->steps, guide->leader);
    guide_steps_save(&guide->steps, guide->leader);
}

/* A student waits for this table after each edit, so the race begins at once. */
static void introduce_short_group(struct guide *guide)
{
    if (!guide->wants_race && !await(guide, has_settled, SETTLE_MS)) {
        return;
    }
    save_steps(guide);
    guide_steps_print(&guide->steps, guide->leader);
    if (guide->wants_race) {
        race_without_lag(guide);
    }
}

static void introduce_full_group(struct guide *guide)
{
    const char *key = guide_race_key(guide->plan);
    struct error error;

    if (!await(guide, has_settled, SETTLE_MS)) {
        return;
    }
    replica_values_hide(&guide->values, key);
    print_table(guide); /* the writes that a restarted group has replayed */
    save_steps(guide);
    if (guide->wants_race && guide_race_begin_lag(&guide->race, &error) != 0) {
        skip_race(guide, &error);
    }
    if (!guide->wants_race) {
        guide_steps_print(&guide->steps, guide->leader);
        return;
    }
    replica_values_forget_steps(&guide->values, key); /* those of an earlier start's race */
    bool goes_on = guide->race.has_lag ? race_with_lag(guide)
                                       : race_without_lag(guide) && await(guide, is_race_over, RACE_MS);
    if (goes_on && await(guide, has_settled, SETTLE_MS)) {
        guide_steps_print_first(&guide->steps);
        print_race_table(guide);
    }
}

static void run_guide(struct guide *guide)
{
    struct error error;

    run_host_open(&guide->host, guide->folder);
    if (readiness_awaits_broker(&guide->readiness)) {
        guide_print_sentence(&guide->steps, _("Starting RabbitMQ, and then the nodes…"));
    }
    if (await_group(guide)) {
        if (guide->wants_race && guide_race_open(&guide->race, &guide->host.loop, &error) != 0) {
            skip_race(guide, &error);
        }
        if (guide->plan->is_short) {
            introduce_short_group(guide);
        } else {
            introduce_full_group(guide);
        }
        close_race(guide);
        follow_group(guide);
    }
    run_host_close(&guide->host);
}

/* ---- the command ---- */

static int read_arguments(struct guide *guide, int argc, char **argv, struct error *error)
{
    static const struct option known[] = {{"short", no_argument, nullptr, 's'}, {nullptr}};
    bool is_short = false;
    int letter;
    int wants_race;

    opterr = optind = 0;
    while ((letter = getopt_long(argc, argv, "", known, nullptr)) == 's') {
        is_short = true;
    }
    guide->plan = optind < argc ? part_plan_find(argv[optind]) : nullptr;
    if (letter != -1 || guide->plan == nullptr) {
        error_set(error, ERROR_CONFIG, "usage: lab guide PART [--short] [MEMBER…]");
        return ERROR_CONFIG;
    }
    if (config_choice("RACE", LIST_OF("no", "yes"), true, &wants_race, error) != 0) {
        return error->code;
    }
    guide->wants_race = wants_race;
    if (is_short) {
        guide->short_plan = short_plan_of(guide->plan);
        guide->plan = &guide->short_plan;
    }
    arguments_add(&guide->members, (const char *const *)argv + optind + 1);
    return 0;
}

static int open_guide(struct guide *guide, struct group_seat *seat, struct error *error)
{
    guide->folder = group_log_folder(error);
    if (guide->folder == nullptr ||
        (!seat->is_taken && group_folder_join(seat, guide->folder, "guide", error) != 0)) {
        return error->code;
    }
    guide->race = (struct guide_race){guide->plan, guide->folder, &guide->steps.replicas};
    if (guide->members.count == 0) {
        readiness_open(&guide->readiness, guide->plan, guide->folder, &guide->members);
    } else if (watch_members(guide, error) != 0) {
        return error->code;
    }
    return group_log_open(&guide->log, guide->folder, SEEK_SET, error);
}

/* Guides one set of members. Returns true if others have replaced them. */
static bool guide_group(int argc, char **argv, struct group_seat *seat, struct error *error)
{
    static struct guide guide; /* too large for the stack */

    memset(&guide, 0, sizeof guide);
    guide.steps = (struct guide_steps){.page = {.out = stdout, .width = GROUP_COLUMNS},
                                       .group = &guide.readiness,
                                       .compose = group_compose_command()};
    if (read_arguments(&guide, argc, argv, error) == 0 && open_guide(&guide, seat, error) == 0) {
        run_guide(&guide);
        *error = guide.host.error;
    }
    guide_race_free(&guide.race);
    group_log_close(&guide.log);
    readiness_close(&guide.readiness);
    replica_values_free(&guide.values);
    buffer_free(&guide.exited);
    arguments_free(&guide.steps.replicas);
    arguments_free(&guide.members);
    arguments_free(&guide.nodes);
    return guide.has_other_nodes && guide.host.interrupts == 0 && error->code == ERROR_NONE;
}

int guide_command(int argc, char **argv)
{
    struct group_seat seat = {};
    struct error error = {};

    while (guide_group(argc, argv, &seat, &error)) {
        puts(_("\nMEMBERS has changed, so the guide begins again."));
    }
    if (error.code != ERROR_NONE) {
        fprintf(stderr, "lab: %s\n", error.words);
    }
    group_folder_leave(&seat);
    return error.code != ERROR_NONE ? EXIT_NOT_STARTED : 0;
}
