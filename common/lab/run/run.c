#include "common/lab/run/run.h"

#include "common/container_of.h"
#include "common/lab/clients/clients.h"
#include "common/lab/run/group.h"
#include "common/memory.h"
#include "common/words.h"

#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

enum run_phase { PHASE_STARTING, PHASE_GREETING, PHASE_DRIVING, PHASE_QUIETING, PHASE_OVER };

struct run {
    const struct run_options *options;
    const struct part_plan *plan;
    struct run_host host;
    struct workload workload;
    struct group group;
    uv_timer_t turn;
    enum run_phase phase;
    uint64_t turned_ms;                        /* the loop's time at the latest turn */
    uint64_t time_ms, phase_since_ms, grew_ms; /* the run's own time: see pass_time */
    struct error error;                        /* the first one */
    const struct member *blamed;               /* its cause, or NULL */

    unsigned *typed; /* parte1: the lines that each writer has typed */
    struct buffer lines;
    struct clients clients; /* all other parts */
    const char **asked;     /* names of the members that serve the clients */

    /* The progress of the schedule: */
    char targets[SCHEDULE_EVENTS_MAX][SCHEDULE_TARGET_MAX]; /* without aliases; "" until resolved */
    bool happened[SCHEDULE_EVENTS_MAX];
    uint64_t late_ms[SCHEDULE_EVENTS_MAX];
    size_t events_done;
    uint64_t event_ms; /* the time of the latest event */
};

/* ---- typing at the prompts of Parte 1 ---- */

#define FULL_SPEED_BURST 50 /* lines that each writer types in a turn */

/* How many lines a writer should have typed by now. */
static unsigned due_lines(const struct run *run, unsigned writer, uint64_t elapsed_ms)
{
    unsigned share = workload_share(&run->workload, writer);
    /* At full speed all writers type a burst in every turn, so that they race, and none is done before the next starts. */
    uint64_t due = run->options->rate == 0 ? run->typed[writer] + FULL_SPEED_BURST
                                           : 1 + elapsed_ms * run->options->rate / 1000;
    return due < share ? (unsigned)due : share;
}

static unsigned run_type_lines(struct run *run, uint64_t elapsed_ms)
{
    unsigned done = 0;

    for (unsigned writer = 0; writer < run->options->writers; writer++) {
        buffer_clear(&run->lines);
        for (unsigned due = due_lines(run, writer, elapsed_ms); run->typed[writer] < due;) {
            workload_line(&run->workload, writer, ++run->typed[writer], &run->lines);
        }
        group_type(&run->group.members[writer], buffer_text(&run->lines));
        done += run->typed[writer];
    }
    return done;
}

/* ---- the schedule ---- */

#define LATE_MS 30000 /* how long an event may wait for a leader, or for a killed process to exit */

static bool is_restarted(const struct run *run, const struct schedule_event *killed)
{
    const struct schedule *schedule = &run->options->schedule;

    for (size_t i = (size_t)(killed - schedule->events) + 1; i < schedule->count; i++) {
        if (schedule->events[i].action == SCHEDULE_RESTART &&
            strcmp(schedule->events[i].target, killed->target) == 0) {
            return true;
        }
    }
    return false;
}

/* Resolves an event's members once. The event that ends it gets the same members, even if another one leads
 * by then. Returns false while they are unknown. */
static bool find_target(struct run *run, size_t number)
{
    const struct schedule *schedule = &run->options->schedule;
    const struct schedule_event *event = &schedule->events[number];
    char *target = run->targets[number];

    if (target[0] != '\0') {
        return true;
    }
    if (!group_resolve(&run->group, event->target, target)) {
        return false;
    }
    for (size_t i = number + 1; i < schedule->count; i++) {
        if (schedule->events[i].action == schedule_end_of(event->action) &&
            strcmp(schedule->events[i].target, event->target) == 0) {
            memcpy(run->targets[i], target, SCHEDULE_TARGET_MAX);
            break;
        }
    }
    return true;
}

/* A killed member must be gone before it can be started again. */
static bool is_ending(const struct run *run, const char *target, const struct member *member)
{
    return member != NULL ? member->killed && !member->exited
                          : run->host.broker.nodes[part_plan_broker(target) - 1].state != BROKER_NODE_DOWN;
}

/* The events of one target happen in their order. */
static bool waits_for_another(const struct run *run, size_t number)
{
    const struct schedule *schedule = &run->options->schedule;

    for (size_t i = 0; i < number; i++) {
        if (!run->happened[i] && schedule_concern_same(&schedule->events[i], &schedule->events[number])) {
            return true;
        }
    }
    return false;
}

/* Returns false if the event must wait. */
static bool try_event(struct run *run, size_t number, int *code, struct error *error)
{
    const struct schedule_event *event = &run->options->schedule.events[number];
    const char *target = run->targets[number];

    if (waits_for_another(run, number) || !find_target(run, number)) {
        return false;
    }
    const struct member *member = group_find(&run->group, target);
    if (event->action == SCHEDULE_RESTART && is_ending(run, target, member)) {
        return false;
    }
    /* A process may be named twice: as `leader`, and by its own name. Skip the kill if it is dead already,
     * and the restart if it runs. */
    bool is_moot = member != NULL && ((event->action == SCHEDULE_KILL && member->killed) ||
                                      (event->action == SCHEDULE_RESTART && !member->killed));
    if (!is_moot) {
        *code = group_act(&run->group, event->action, target, error);
        if (event->action == SCHEDULE_KILL && member != NULL && member->kind == run->plan->asked &&
            !is_restarted(run, event)) {
            clients_lose(&run->clients, member->number - 1);
        }
    }
    return true;
}

static uint64_t due_ms(const struct run *run, size_t number)
{
    return run->options->schedule.events[number].at_ms + run->late_ms[number];
}

/* Marks an event as done. If it was late, delays the target's later events equally, so durations stay as
 * planned. */
static void mark_done(struct run *run, size_t number, uint64_t elapsed_ms)
{
    const struct schedule *schedule = &run->options->schedule;
    uint64_t late_ms = elapsed_ms - due_ms(run, number);

    for (size_t i = number + 1; i < schedule->count; i++) {
        if (schedule_concern_same(&schedule->events[i], &schedule->events[number])) {
            run->late_ms[i] += late_ms;
        }
    }
    run->happened[number] = true;
    run->events_done++;
    run->event_ms = elapsed_ms;
}

/* An event that waits for a leader does not block the others, which may make an election possible. */
static int run_turn_events(struct run *run, uint64_t elapsed_ms, struct error *error)
{
    const struct schedule *schedule = &run->options->schedule;
    int code = 0;

    for (size_t i = 0; code == 0 && i < schedule->count; i++) {
        if (run->happened[i] || due_ms(run, i) > elapsed_ms) {
            continue;
        }
        if (try_event(run, i, &code, error)) {
            mark_done(run, i, elapsed_ms);
        } else if (elapsed_ms > due_ms(run, i) + LATE_MS) {
            code = error_set(error, ERROR_PROCESS, "%s of %s, planned at %u ms, could not be done for %d s",
                             schedule_action_name(schedule->events[i].action), schedule->events[i].target,
                             schedule->events[i].at_ms, LATE_MS / 1000);
        }
    }
    return code;
}

static bool run_broker_is_starting(const struct run *run)
{
    return broker_count(&run->host.broker, BROKER_NODE_STARTING) > 0;
}

static bool run_events_are_over(const struct run *run)
{
    if (run->events_done < run->options->schedule.count) {
        return false;
    }
    for (size_t i = 0; i < run->group.count; i++) {
        const struct member *member = &run->group.members[i];
        if (!member->killed && !member->ready) {
            return false;
        }
    }
    return !run_broker_is_starting(run);
}

static bool run_broker_is_lost(const struct run *run)
{
    return run->host.has_broker && run->plan->has_broker &&
           broker_count(&run->host.broker, BROKER_NODE_UP) == 0;
}

/* ---- detecting the end ---- */

/* A run is over when no log grows. But a stopped member is silent too, and so is a group whose broker waits
 * for a slow disk. These functions check whether more must come. */

/* The state of the replicas, according to their logs. */
struct replica_totals {
    unsigned sends;
    int64_t lowest_seq; /* of those that were not killed */
    bool agree;         /* their last deliveries are the same */
    bool has_dead_member;
};

static struct replica_totals sum_replicas(const struct group *group)
{
    struct replica_totals totals = {.lowest_seq = INT64_MAX, .agree = true};
    const struct member *first = NULL;

    for (size_t i = 0; i < group->count; i++) {
        const struct member *member = &group->members[i];
        totals.has_dead_member |= member->killed;
        if (member->kind == group->plan->applies && !member->killed) {
            first = first != NULL ? first : member;
            totals.sends += member->sends;
            totals.lowest_seq = member->seq < totals.lowest_seq ? member->seq : totals.lowest_seq;
            totals.agree &=
                member->seq == first->seq && (!group->plan->in_epochs || member->epoch == first->epoch);
        }
    }
    return totals;
}

static bool is_all_delivered(const struct run *run)
{
    const struct part_plan *plan = run->plan;
    const struct schedule *schedule = &run->options->schedule;
    const struct replica_totals replicas = sum_replicas(&run->group);
    bool may_lose = schedule_has(schedule, SCHEDULE_KILL) || schedule_has(schedule, SCHEDULE_PARTITION);
    bool have_acknowledged = replicas.lowest_seq >= run->clients.sets_done;

    if (plan->agrees && !replicas.agree) {
        return false;
    }
    if (plan->users == USERS_ZMQ) { /* the chat's seq also counts internal changes */
        return true;
    }
    if (plan->users == USERS_TYPE) { /* without acknowledgements, only the sends can be checked */
        return may_lose || replicas.sends >= run->options->operations;
    }
    if (may_lose) { /* a dead member may have had the only copy of an acknowledged command */
        return !plan->agrees || replicas.has_dead_member || have_acknowledged;
    }
    return have_acknowledged && replicas.lowest_seq >= replicas.sends;
}

static bool run_is_idle(struct run *run)
{
    if (run_broker_is_lost(run)) {
        return true;
    }
    if (group_is_held_up(&run->group)) {
        return false;
    }
    group_look(&run->group);
    return is_all_delivered(run);
}

/* ---- the phases ---- */

#define TURN_MS        5
#define TURN_MAX_MS    100   /* see pass_time */
#define READY_MS       60000 /* the time that members get to start */
#define QUIET_LIMIT_MS 30000 /* stop a group that never becomes quiet */
#define PATIENCE_MS    10000 /* extra silence for a group that still lacks commands */
#define FULL_IN_FLIGHT 32    /* requests of each writer at once, at full speed */

static void enter(struct run *run, enum run_phase phase)
{
    run->phase = phase;
    run->phase_since_ms = run->grew_ms = run->time_ms;
}

static uint64_t in_phase_ms(const struct run *run)
{
    return run->time_ms - run->phase_since_ms;
}

/* Ends the run, and keeps the first error. */
static void stop_for(struct run *run, const struct member *member, const struct error *error)
{
    if (run->error.code == ERROR_NONE) {
        run->error = *error;
        run->blamed = member;
    }
    run->phase = PHASE_OVER;
}

/* Fails the run, and names the member that is not ready. */
static void give_up_waiting(struct run *run)
{
    const struct member *late = NULL;
    struct error error;

    for (size_t i = 0; late == NULL && i < run->group.count; i++) {
        const struct member *member = &run->group.members[i];
        late = member->ready || member->killed ? NULL : member;
    }
    if (late == NULL) {
        error_set(&error, ERROR_PROCESS, "no leader was elected within %d s: see %.200s", READY_MS / 1000,
                  run->options->directory);
    } else {
        error_set(&error, ERROR_PROCESS, "%s was not ready within %d s: see %.200s", late->name,
                  READY_MS / 1000, late->screen_path);
    }
    stop_for(run, late, &error);
}

static void open_clients(struct run *run)
{
    const struct run_options *options = run->options;
    char path[4200];
    struct error error;

    snprintf(path, sizeof path, "%s/clients.jsonl", options->directory);
    run->asked = memory_new_zeroed(run->group.count, sizeof *run->asked);
    struct clients_options clients = {
        .workload = &run->workload,
        .users = run->plan->users,
        .nodes = run->asked,
        .rate = options->rate,
        .in_flight = options->in_flight > 0 ? options->in_flight
                     : options->rate > 0    ? 1
                                            : FULL_IN_FLIGHT,
        .timeout_ms = options->timeout_ms,
        .wait = options->wait,
        .first_takes_sets = run->plan->first_takes_sets,
        .log_path = path,
        .part = run->plan->name,
    };
    for (size_t i = 0; i < run->group.count; i++) {
        const struct member *member = &run->group.members[i];
        if (member->kind == MEMBER_PROXY) {
            clients.proxy_port = member->port;
        } else if (member->kind == run->plan->asked) {
            clients.port = member->number == 1 ? member->port : clients.port;
            run->asked[clients.node_count++] = member->name;
        }
    }

    if (clients_open(&run->clients, &run->host.loop, &clients, &error) != 0) {
        stop_for(run, NULL, &error);
    }
}

static void wait_until_ready(struct run *run)
{
    progress_draw(&run->host.progress, _("starting the nodes"), (unsigned)group_ready_count(&run->group),
                  (unsigned)run->group.count);
    if (group_is_ready(&run->group)) {
        enter(run, PHASE_GREETING);
        if (run->plan->users != USERS_TYPE) {
            open_clients(run);
        }
    } else if (in_phase_ms(run) > READY_MS) {
        give_up_waiting(run);
    }
}

static void greet(struct run *run)
{
    if (run->plan->users == USERS_TYPE || clients_greet(&run->clients)) {
        enter(run, PHASE_DRIVING);
    } else if (in_phase_ms(run) > READY_MS) {
        struct error error;
        error_set(&error, ERROR_PROCESS, "the clients were not answered within %d s: see %.200s",
                  READY_MS / 1000, run->options->directory);
        stop_for(run, NULL, &error);
    }
}

/* Returns true if restarted members have had READY_MS since the last event. */
static bool is_too_late(const struct run *run, uint64_t elapsed_ms)
{
    return run->events_done == run->options->schedule.count && elapsed_ms > run->event_ms + READY_MS &&
           !run_broker_is_starting(run);
}

static void drive(struct run *run)
{
    uint64_t elapsed_ms = in_phase_ms(run);
    unsigned done;
    struct error error;

    if (run_turn_events(run, elapsed_ms, &error) != 0) {
        stop_for(run, NULL, &error);
        return;
    }
    if (run->plan->users != USERS_TYPE) {
        if (run_events_are_over(run) || is_too_late(run, elapsed_ms)) {
            clients_settle(&run->clients);
        }
        clients_turn(&run->clients, elapsed_ms);
        done = clients_done(&run->clients);
    } else {
        done = run_type_lines(run, elapsed_ms);
    }
    group_look(&run->group);
    progress_draw(&run->host.progress,
                  run->plan->users != USERS_TYPE ? _("clients' requests") : _("typing commands"), done,
                  run->options->operations);
    if (done < run->options->operations) {
        return;
    }
    if (run_events_are_over(run)) {
        enter(run, PHASE_QUIETING);
    } else if (is_too_late(run, elapsed_ms)) {
        give_up_waiting(run);
    }
}

static void wait_until_quiet(struct run *run)
{
    uint64_t quiet_ms = run->options->quiet_ms + 2 * (uint64_t)run->options->network.delay_max_ms +
                        (run->events_done > 0 ? run->plan->hush_ms : 0);
    /* Without a broker, nodes log attempts to reconnect forever. */
    bool may_grow = !run_broker_is_lost(run);

    if (group_is_busy(&run->group) && may_grow) {
        run->grew_ms = run->time_ms;
    }
    uint64_t silent_ms = run->time_ms - run->grew_ms;
    progress_draw(&run->host.progress, _("waiting until it is quiet"),
                  (unsigned)(silent_ms < quiet_ms ? silent_ms : quiet_ms), (unsigned)quiet_ms);
    bool is_quiet = silent_ms > quiet_ms && (run_is_idle(run) || silent_ms > PATIENCE_MS + quiet_ms);
    if (is_quiet || in_phase_ms(run) > QUIET_LIMIT_MS + quiet_ms) {
        run->phase = PHASE_OVER;
    }
}

/* Counts only time in which the lab itself ran. After the machine was suspended, no member must count as
 * silent or late. */
static void pass_time(struct run *run)
{
    uint64_t now_ms = uv_now(&run->host.loop);
    uint64_t passed_ms = now_ms - run->turned_ms;

    run->time_ms += passed_ms < TURN_MAX_MS ? passed_ms : TURN_MAX_MS;
    run->turned_ms = now_ms;
}

static void on_turn(uv_timer_t *timer)
{
    struct run *run = container_of(timer, struct run, turn);

    pass_time(run);
    switch (run->phase) {
    case PHASE_STARTING:
        wait_until_ready(run);
        break;
    case PHASE_GREETING:
        greet(run);
        break;
    case PHASE_DRIVING:
        drive(run);
        break;
    case PHASE_QUIETING:
        wait_until_quiet(run);
        break;
    case PHASE_OVER:
        break;
    }
}

/* ---- the whole run ---- */

static void on_member_exit(struct group *group, struct member *member)
{
    if (!member->killed) {
        struct error error;
        member_explain_exit(member, &error);
        stop_for(container_of(group, struct run, group), member, &error);
    }
}

static void carry_out(struct run *run)
{
    const struct run_options *options = run->options;
    struct run_host *host = &run->host;
    struct error error;

    workload_init(&run->workload, options->writers, options->operations, options->keys,
                  options->network.seed);
    run->workload.reads = options->reads;
    run->typed = memory_new_zeroed(options->writers, sizeof *run->typed);
    if (group_open(&run->group, host, options, &run->error) != 0 ||
        group_start(&run->group, &run->error) != 0) {
        return;
    }
    uv_timer_init(&host->loop, &run->turn);
    uv_timer_start(&run->turn, on_turn, TURN_MS, TURN_MS);
    run->turned_ms = uv_now(&host->loop);
    while (run->phase != PHASE_OVER && host->interrupts == 0) {
        uv_run(&host->loop, UV_RUN_ONCE);
        if (host->error.code != ERROR_NONE) {
            stop_for(run, NULL, &host->error);
        }
    }
    uv_close((uv_handle_t *)&run->turn, NULL);
    clients_close(&run->clients);
    bool went_well = run->error.code == ERROR_NONE && host->interrupts == 0;
    if (group_stop(&run->group, went_well && run->plan->users == USERS_TYPE, &error) != 0 && went_well) {
        run->error = error;
    }
    progress_clear(&host->progress);
    if (run->error.code != ERROR_NONE) {
        member_print_environment(run->blamed != NULL ? run->blamed : &run->group.members[0], stderr);
        run->group.keeps_data = true;
    }
}

/* A run needs a broker of its own only for a cluster, or to kill or pause it. */
static unsigned brokers_needed(const struct run *run)
{
    const struct run_options *options = run->options;
    bool is_private = options->brokers > 1;

    for (size_t i = 0; i < options->schedule.count; i++) {
        is_private |= part_plan_broker(options->schedule.events[i].target) > 0;
    }
    return !run->plan->has_broker ? 0 : is_private ? options->brokers : RUN_HOST_ANY_BROKER;
}

int run_part(const struct run_options *options, bool *interrupted, struct error *error)
{
    struct run run = {.options = options,
                      .plan = part_plan_find(options->part),
                      .group.on_exit = on_member_exit};
    char program[4200];

    *interrupted = false;
    if (run_find_program(run.plan, program, sizeof program, error) != 0 ||
        run_host_begin(&run.host, options->directory, brokers_needed(&run), error) != 0) {
        return error->code;
    }
    if (run_host_wait_for_broker(&run.host, &run.error) == 0 && run.host.interrupts == 0) {
        carry_out(&run);
    }
    group_close(&run.group);
    run_host_close(&run.host);
    clients_free(&run.clients);
    free(run.typed);
    free(run.asked);
    buffer_free(&run.lines);
    *error = run.error;
    *interrupted = run.host.interrupts > 0;
    return error->code == ERROR_NONE && !*interrupted ? run_write_description(options, error)
                                                      : (int)error->code;
}
