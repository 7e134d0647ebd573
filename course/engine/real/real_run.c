#include "course/engine/real/real_run.h"

#include "common/base/words.h"
#include "common/json/json.h"
#include "course/engine/real/real_clients.h"
#include "course/engine/real/real_view.h"

#include <stdio.h>

#define MS 1000 /* microseconds */

#define TICK_MS         10
#define AFTER_FAULTS_MS 300   /* the last scripts begin so long after the last fault */
#define QUIET_MS        250   /* without an output, on top of the delays; it doubles in each round */
#define START_MS        60000 /* on top of --timeout, until a library has loaded */
#define NOTICE_MS       1000  /* without a request or an output, until the lab says that it waits */
#define ROUNDS_AT_REST  3 /* as in the simulation, more requests do not help nodes that have come to rest */
#define DOUBLINGS_MAX   4

struct conductor {
    struct real_run *run;
    struct stage *stage;
    const struct real_options *options;
    struct real_clients clients;
    unsigned ready, starting, paused;
    const char *notice;      /* what the lab is waiting for, until it has said so; or nullptr */
    int64_t last_seen_us;    /* the last request, output or fault */
    int64_t last_script_us;  /* the last request of a script, or the last fault */
    int64_t last_planned_us; /* when the last script is due */
    bool must_stop;

    unsigned struck[SCHEDULE_EVENTS_MAX]; /* the nodes of each event of the schedule */
};

/* ---- the settings of the stage ---- */

const struct symbol *real_given(const struct exercise_level *level, int node, uint64_t choice)
{
    if (level->given_count == 0) {
        return symbol_of_string("{}");
    }
    uint64_t index = level->has_distinct_givens ? (uint64_t)node : choice;
    return level->givens[index % (uint64_t)level->given_count];
}

/* Each clock is at the edge of what the level allows, in a random direction. */
static int clock_error(const struct exercise_level *level, int node, int most, struct random *random)
{
    int error = random_below(random, 2) == 0 ? most : -most;

    return level->has_true_time && !has_bit(level->exact_clocks, node) ? error : 0;
}

static void add_command(struct buffer *out, const struct real_setup *setup, int node)
{
    if (setup->options->has_program) {
        json_add_string(out, ",\"folder\":\".\",\"command\":", text_of(setup->options->programs[node]));
        return;
    }
    const struct solution *solution = setup->solutions[node];
    json_add_string(out, ",\"folder\":", text_of(solution->folder));
    for (size_t i = 0; i < solution->command.count; i++) {
        json_add_string(out, i == 0 ? ",\"command\":[" : ",", text_of(solution->command.items[i]));
    }
    buffer_add_char(out, ']');
}

static void add_outputs(struct buffer *out, const struct exercise *exercise)
{
    buffer_add_string(out, ",\"outputs\":[");
    for (int i = 0; i < exercise->output_count; i++) {
        json_add_string(out, i > 0 ? "," : "", symbol_text(exercise->outputs[i].type));
    }
    buffer_add_char(out, ']');
}

static void write_settings(struct buffer *out, struct real_run *run)
{
    const struct exercise_level *level = run->level;
    const struct fault_settings *network = &run->setup->options->network;
    struct random random = {run->seed};

    for (int node = 0; node < run->conditions.size; node++) {
        json_add_string(out, node == 0 ? "{\"nodes\":[{\"name\":" : ",{\"name\":", text_of(node_name(node)));
        add_command(out, run->setup, node);
        add_outputs(out, run->setup->exercise);
        json_add_string(out,
                        ",\"screen\":", text_of(PATH_OF("%s/%s.screen.txt", run->folder, node_name(node))));
        json_add_value(out, ",\"given\":", symbol_text(real_given(level, node, random_next(&random))));
        run->clock_leads_ms[node] = clock_error(level, node, level->offset_max_ms, &random);
        json_add_int(out, ",\"lead_ms\":", run->clock_leads_ms[node]);
        json_add_int(out, ",\"drift_ppm\":", clock_error(level, node, level->drift_max_ppm, &random));
        json_add_int(out, ",\"patience_ms\":", run->setup->options->timeout_ms);
        buffer_add_char(out, '}');
    }
    json_add_int(out, "],\"network\":{\"seed\":", (int64_t)(run->seed >> 1));
    buffer_add_format(out, ",\"delay_ms\":[%u,%u],\"loss\":%g,\"duplicate\":%g,\"reorder\":%g",
                      (unsigned)network->delay_min_ms, (unsigned)network->delay_max_ms, network->loss,
                      network->duplicate, network->reorder);
    buffer_add_format(out, ",\"partition_drops\":%s}}", level->loses ? "true" : "false");
}

/* ---- events ---- */

static struct real_presence presence_of(const struct conductor *conductor)
{
    return (struct real_presence){conductor->ready, conductor->ready & ~conductor->paused};
}

static void observe(struct conductor *conductor, size_t index)
{
    const struct real_event *event = &conductor->stage->events[index];
    int64_t now_us = conductor->stage->now_us;

    real_clients_observe(&conductor->clients, index);
    switch (event->kind) {
    case REAL_READY:
        conductor->starting &= ~BIT_OF(event->node);
        conductor->ready |= BIT_OF(event->node);
        conductor->last_script_us = conductor->last_seen_us = now_us;
        break;
    case REAL_REQUEST:
    case REAL_CRASH:
    case REAL_RESUME:
    case REAL_HEAL:
    case REAL_CALM:
        conductor->last_script_us = conductor->last_seen_us = now_us;
        break;
    case REAL_OUTPUT:
    case REAL_FINALLY:
        conductor->last_seen_us = now_us;
        break;
    case REAL_EXIT:
    case REAL_PRINTS_TOO_MUCH:
    case REAL_SENDS_TOO_MUCH:
        conductor->must_stop = true;
        break;
    default:
        break;
    }
    conductor->must_stop |= real_view_error(conductor->run, event) != nullptr;
}

static bool has_waited(const struct conductor *conductor, int64_t since_us, int64_t ms)
{
    return conductor->stage->now_us - since_us >= ms * MS;
}

static void give_notice(struct conductor *conductor)
{
    if (conductor->notice != nullptr && !conductor->options->is_json &&
        has_waited(conductor, conductor->last_seen_us, NOTICE_MS)) {
        fprintf(stderr, "lab: %s\n", conductor->notice);
        fflush(stderr);
        conductor->notice = nullptr;
    }
}

/* Lets a moment pass. Returns false if the run must end early. */
static bool advance(struct conductor *conductor)
{
    struct stage *stage = conductor->stage;
    struct real_run *run = conductor->run;

    if (!conductor->must_stop) {
        real_clients_ask(&conductor->clients, presence_of(conductor));
    }
    conductor->must_stop = conductor->must_stop || !stage_exchange(stage, TICK_MS);
    for (; run->count < stage->count; run->count++) {
        observe(conductor, run->count);
    }
    give_notice(conductor);
    conductor->must_stop |= stage->count > REAL_EVENTS_MAX || *run->setup->is_interrupted ||
                            run->setup->fatal_error->blame != BLAME_NONE;
    return !conductor->must_stop;
}

static bool is_overdue(const struct conductor *conductor)
{
    return has_waited(conductor, conductor->last_script_us, conductor->options->timeout_ms) &&
           has_waited(conductor, conductor->last_planned_us, conductor->options->timeout_ms);
}

static void start_nodes(struct conductor *conductor, unsigned nodes)
{
    int64_t since_us = conductor->stage->now_us;

    conductor->starting |= nodes;
    stage_command_all(conductor->stage, "start", nodes);
    while (conductor->starting != 0 && advance(conductor)) {
        if (conductor->starting != 0 &&
            has_waited(conductor, since_us, START_MS + conductor->options->timeout_ms)) {
            error_set(fatal_error_blame(conductor->run->setup->fatal_error, BLAME_WAITING), ERROR_PROCESS,
                      "%s does not finish its start: an endless loop, or an overloaded machine?",
                      node_name(__builtin_ctz(conductor->starting)));
        }
    }
}

/* ---- faults ---- */

static bool is_ending(enum schedule_action action)
{
    return action == SCHEDULE_RESTART || action == SCHEDULE_RESUME || action == SCHEDULE_HEAL;
}

/* Returns the nodes of an event, or 0 while the leader is unknown. An event that ends another one applies to
 * the same nodes, even if the leader has changed. */
static unsigned find_struck(const struct conductor *conductor, size_t index)
{
    const struct schedule_event *events = conductor->options->schedule.events;
    char name[SCHEDULE_TARGET_MAX];
    unsigned nodes = 0;

    for (size_t earlier = index; is_ending(events[index].action) && earlier-- > 0;) {
        if (schedule_end_of(events[earlier].action) == events[index].action &&
            !is_ending(events[earlier].action) && schedule_concern_same(&events[earlier], &events[index])) {
            return conductor->struck[earlier];
        }
    }
    for (const char *rest = events[index].target; schedule_next_name(&rest, name, sizeof name);) {
        bool is_alias = strcmp(name, REAL_LEADER) == 0;
        int node = is_alias ? conductor->clients.leader : real_node_find(text_of(name));
        if (node < 0 || (is_alias && !has_bit(conductor->ready, node))) {
            return 0;
        }
        nodes |= BIT_OF(node);
    }
    return nodes;
}

/* The same node may be named twice, as the leader and by its name. An impossible event does nothing. */
static void strike(struct conductor *conductor, enum schedule_action action, unsigned nodes)
{
    int node = __builtin_ctz(nodes);
    bool is_up = has_bit(conductor->ready, node);

    if (action == SCHEDULE_PARTITION || action == SCHEDULE_HEAL) {
        stage_command_all(conductor->stage, schedule_action_name(action), nodes);
    } else if (action == SCHEDULE_RESTART && !is_up) {
        start_nodes(conductor, nodes);
    } else if (action != SCHEDULE_RESTART && is_up) {
        stage_command(conductor->stage, schedule_action_name(action), node, nullptr);
        conductor->paused = action == SCHEDULE_PAUSE ? conductor->paused | nodes : conductor->paused & ~nodes;
        conductor->ready &= action == SCHEDULE_KILL ? ~nodes : ~0U;
    }
    advance(conductor);
}

/* A fault waits until the nodes have taken their requests, because $running must be true when it arrives. One
 * that strikes the clients' leader also waits for a first answer: an empty log would survive any fault. */
static bool may_strike(const struct conductor *conductor, const struct schedule_event *event, unsigned nodes)
{
    const struct real_clients *clients = &conductor->clients;
    bool is_early = strstr(event->target, REAL_LEADER) != nullptr && real_clients_seek_leader(clients) &&
                    clients->answered == 0;

    return clients->asked == 0 && (is_ending(event->action) || (nodes != 0 && !is_early));
}

static void play_fault(struct conductor *conductor, size_t index)
{
    const struct schedule_event *event = &conductor->options->schedule.events[index];
    int64_t patience_ms = (int64_t)event->at_ms + conductor->options->timeout_ms;
    unsigned *nodes = &conductor->struck[index];

    conductor->notice = nullptr;
    while (!has_waited(conductor, conductor->run->began_us, event->at_ms) && advance(conductor)) {
    }
    conductor->notice = _("the next fault waits for the nodes; --timeout sets how long");
    for (bool is_ready = false; !is_ready && !conductor->must_stop;) {
        *nodes = find_struck(conductor, index);
        is_ready = may_strike(conductor, event, *nodes) ||
                   has_waited(conductor, conductor->run->began_us, patience_ms) || !advance(conductor);
    }
    conductor->notice = nullptr;
    if (*nodes != 0 && !conductor->must_stop) {
        strike(conductor, event->action, *nodes);
    }
    conductor->run->has_missed_fault |= *nodes == 0 && !conductor->must_stop;
}

/* ---- the calm ending ---- */

/* Waits until the clients are idle, and the nodes at rest or quiet. Nodes need not become quiet, so it also
 * returns after some time. */
static void settle(struct conductor *conductor, int round, int delay_ms)
{
    int doublings = round < DOUBLINGS_MAX ? round : DOUBLINGS_MAX;
    int64_t quiet_ms = (QUIET_MS << doublings) + 2 * (int64_t)delay_ms;
    int64_t since_us = conductor->stage->now_us;

    while (advance(conductor)) {
        since_us = conductor->last_script_us > since_us ? conductor->last_script_us : since_us;
        bool is_quiet = has_waited(conductor, conductor->last_seen_us, quiet_ms) &&
                        has_waited(conductor, since_us, quiet_ms);
        bool is_over =
            conductor->stage->is_at_rest || is_quiet || has_waited(conductor, since_us, 4 * quiet_ms);
        if ((is_over && real_clients_are_idle(&conductor->clients, presence_of(conductor))) ||
            (is_overdue(conductor) && has_waited(conductor, since_us, quiet_ms))) {
            return;
        }
    }
}

/* The checker may be content before a slow program has reacted at all. Returns true after a wait. */
static bool await_answers(struct conductor *conductor)
{
    bool has_to = false;

    while (real_clients_expect_answer(&conductor->clients) && !conductor->stage->is_at_rest &&
           !is_overdue(conductor) && advance(conductor)) {
        has_to = true;
    }
    return has_to;
}

/* The last rounds also wait for answers that the checker does not demand, because the costs include them.
 * The rounds before a partition heals do not: a node that is cut off may be unable to answer. */
static enum real_ending play_rounds(struct conductor *conductor, bool are_last)
{
    struct real_run *run = conductor->run;
    bool has_finally = run->level->finally.type != nullptr;

    for (int round = 0;; round++) {
        bool was_at_rest = conductor->stage->is_at_rest;
        real_clients_ask_finally(&conductor->clients, presence_of(conductor));
        if (has_finally || round > 0) {
            settle(conductor, round, 0);
        }
        struct real_standing standing = {};
        if (!conductor->must_stop) {
            standing = real_view_standing(run);
        }
        if (are_last && standing.is_safe && standing.has_progress && await_answers(conductor)) {
            settle(conductor, round, 0);
            standing = real_view_standing(run);
        }
        if (conductor->must_stop) {
            return REAL_ENDS_EARLY;
        }
        bool is_at_rest = conductor->stage->is_at_rest;
        bool is_idle = real_clients_are_idle(&conductor->clients, presence_of(conductor));
        bool may_be_answered = are_last && real_clients_are_waiting(&conductor->clients) && !is_at_rest;
        if (standing.has_progress && is_idle && (!may_be_answered || is_overdue(conductor))) {
            return REAL_ENDS_WELL;
        }
        if (is_at_rest && is_idle && (!has_finally || (was_at_rest && round + 1 >= ROUNDS_AT_REST))) {
            return REAL_ENDS_AT_REST;
        }
        if (is_overdue(conductor) || (!standing.is_safe && round > 0)) {
            return is_idle ? REAL_ENDS_LATE : REAL_ENDS_EARLY;
        }
    }
}

/* As in the simulation, the last partition of such a level heals in the middle of the calm ending. */
static size_t count_early_faults(const struct real_run *run)
{
    const struct schedule *schedule = &run->setup->options->schedule;

    return schedule->count - real_view_has_lasting_partition(run);
}

/* The times of the faults count from the first request, and that may need a leader. */
static void await_beginning(struct conductor *conductor)
{
    conductor->notice = _("waiting until the nodes have started and listen; --timeout sets how long");
    start_nodes(conductor, BIT_OF(conductor->run->conditions.size) - 1);
    conductor->notice = _("waiting for a leader; --timeout sets how long");
    while (real_clients_seek_leader(&conductor->clients) && conductor->clients.leader == REAL_NO_LEADER &&
           !conductor->stage->is_at_rest && !is_overdue(conductor) && advance(conductor)) {
    }
    conductor->run->began_us = conductor->stage->now_us;
}

static enum real_ending play(struct conductor *conductor)
{
    struct real_run *run = conductor->run;
    const struct real_options *options = conductor->options;
    const char *notice = _("waiting for the nodes' answers; --timeout sets how long");
    size_t early_faults = count_early_faults(run);

    await_beginning(conductor);
    int64_t last_ms =
        AFTER_FAULTS_MS + (early_faults > 0 ? options->schedule.events[early_faults - 1].at_ms : 0);
    conductor->last_planned_us =
        real_clients_plan(&conductor->clients, run->seed, run->began_us, run->began_us + last_ms * MS);
    for (size_t i = 0; i < early_faults; i++) {
        play_fault(conductor, i);
    }
    conductor->notice = notice;
    settle(conductor, 0, run->conditions.delay_ms);
    stage_command_all(conductor->stage, "calm", 0);
    advance(conductor);
    bool heals_later = early_faults < options->schedule.count;
    enum real_ending ending = play_rounds(conductor, !heals_later);
    if (ending == REAL_ENDS_WELL && heals_later) {
        play_fault(conductor, early_faults);
        conductor->notice = notice;
        settle(conductor, 0, 0);
        ending = play_rounds(conductor, true);
    }
    return ending;
}

void real_run_play(struct real_run *run)
{
    struct conductor conductor = {run, &run->stage, run->setup->options};
    struct buffer settings = {};

    real_clients_open(&conductor.clients, run->setup->exercise, run->level, run->setup->options,
                      run->conditions.size, &run->stage);
    write_settings(&settings, run);
    stage_open(&run->stage, run->setup->exercise->home, buffer_text(&settings), run->setup->fatal_error);
    run->ending = play(&conductor);

    /* While the processes end, messages stay under way and timers do not fire. */
    struct stage before = run->stage;
    stage_close(&run->stage);
    run->stage.is_at_rest = before.is_at_rest;
    run->stage.longest_delay_ms = before.longest_delay_ms;
    run->stage.latest_timer_ms = before.latest_timer_ms;
    real_clients_free(&conductor.clients);
    buffer_free(&settings);
}
