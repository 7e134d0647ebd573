#include "common/lab/run/run.h"

#include "common/container_of.h"
#include "common/lab/run/clients.h"
#include "common/words.h"

enum run_phase { PHASE_STARTING, PHASE_GREETING, PHASE_DRIVING, PHASE_QUIETING, PHASE_OVER };

/* The progress of one event of the schedule. */
struct event_state {
    char target[SCHEDULE_TARGET_MAX]; /* without aliases; "" until resolved */
    uint64_t late_ms;
    bool happened;
};

struct run {
    const struct run_options *options;
    const struct part_plan *plan;
    struct run_host host;
    struct group group;
    struct clients clients;
    uv_timer_t turn;
    enum run_phase phase;
    uint64_t turned_ms;                        /* the loop's time at the latest turn */
    uint64_t time_ms, phase_since_ms, grew_ms; /* the run's own time: see pass_time */
    struct error error;                        /* ends the run */
    const struct member *blamed;               /* its cause, or NULL */
    struct event_state events[SCHEDULE_EVENTS_MAX];
    size_t events_done;
    uint64_t event_ms; /* the time of the latest event */
};

/* ---- the schedule ---- */

#define LATE_MS 30000 /* how long an event may wait for a leader, or for a killed process to exit */

/* Returns the state of the event that ends this one, or NULL. */
static struct event_state *find_end(struct run *run, size_t number)
{
    const struct schedule *schedule = &run->options->schedule;
    const struct schedule_event *event = &schedule->events[number];

    for (size_t i = number + 1; i < schedule->count; i++) {
        if (schedule->events[i].action == schedule_end_of(event->action) &&
            strcmp(schedule->events[i].target, event->target) == 0) {
            return &run->events[i];
        }
    }
    return NULL;
}

/* Resolves an event's members once. The event that ends it gets the same members, even if another one leads
 * by then. Returns false while they are unknown. */
static bool find_target(struct run *run, size_t number)
{
    struct event_state *end = find_end(run, number);
    char *target = run->events[number].target;

    if (target[0] != '\0') {
        return true;
    }
    if (!group_resolve(&run->group, run->options->schedule.events[number].target, target)) {
        return false;
    }
    if (end != NULL) {
        memcpy(end->target, target, SCHEDULE_TARGET_MAX);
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
        if (!run->events[i].happened &&
            schedule_concern_same(&schedule->events[i], &schedule->events[number])) {
            return true;
        }
    }
    return false;
}

/* Returns false if the event must wait. */
static bool try_event(struct run *run, size_t number)
{
    const struct schedule_event *event = &run->options->schedule.events[number];
    const char *target = run->events[number].target;

    if (waits_for_another(run, number) || !find_target(run, number)) {
        return false;
    }
    struct member *member = group_find(&run->group, target);
    if (event->action == SCHEDULE_RESTART && is_ending(run, target, member)) {
        return false;
    }
    /* A process may be named twice: as `leader`, and by its own name. Skip the kill if it is dead already,
     * and the restart if it runs. */
    bool is_moot = member != NULL && ((event->action == SCHEDULE_KILL && member->killed) ||
                                      (event->action == SCHEDULE_RESTART && !member->killed));
    if (!is_moot) {
        group_act(&run->group, event->action, target, &run->error);
        if (event->action == SCHEDULE_KILL && member != NULL && find_end(run, number) == NULL) {
            member->lost = true;
        }
    }
    return true;
}

static uint64_t due_ms(const struct run *run, size_t number)
{
    return run->options->schedule.events[number].at_ms + run->events[number].late_ms;
}

/* Marks an event as done. If it was late, delays the target's later events equally, so durations stay as
 * planned. */
static void mark_done(struct run *run, size_t number, uint64_t elapsed_ms)
{
    const struct schedule *schedule = &run->options->schedule;
    uint64_t late_ms = elapsed_ms - due_ms(run, number);

    for (size_t i = number + 1; i < schedule->count; i++) {
        if (schedule_concern_same(&schedule->events[i], &schedule->events[number])) {
            run->events[i].late_ms += late_ms;
        }
    }
    run->events[number].happened = true;
    run->events_done++;
    run->event_ms = elapsed_ms;
}

/* An event that waits for a leader does not block the others, which may make an election possible. */
static int apply_due_events(struct run *run, uint64_t elapsed_ms)
{
    const struct schedule *schedule = &run->options->schedule;

    for (size_t i = 0; run->error.code == ERROR_NONE && i < schedule->count; i++) {
        const struct schedule_event *event = &schedule->events[i];
        if (run->events[i].happened || due_ms(run, i) > elapsed_ms) {
            continue;
        }
        if (try_event(run, i)) {
            mark_done(run, i, elapsed_ms);
        } else if (elapsed_ms > due_ms(run, i) + LATE_MS) {
            error_set(&run->error, ERROR_PROCESS, "%s of %s, planned at %u ms, could not be done for %d s",
                      schedule_action_name(event->action), event->target, event->at_ms, LATE_MS / 1000);
        }
    }
    return run->error.code;
}

/* Returns true once all events have happened, and a restarted broker answers. */
static bool is_schedule_over(const struct run *run)
{
    return run->events_done == run->options->schedule.count &&
           broker_count(&run->host.broker, BROKER_NODE_STARTING) == 0;
}

static bool is_broker_lost(const struct run *run)
{
    return run->host.has_broker && broker_count(&run->host.broker, BROKER_NODE_UP) == 0;
}

/* ---- detecting the end ---- */

/* A run is over when no log grows. But a stopped member is silent too, and so is a group whose broker waits
 * for a slow disk. So the lab also checks whether deliveries are missing. */

static bool is_all_delivered(const struct run *run)
{
    const struct part_plan *plan = run->plan;
    const struct schedule *schedule = &run->options->schedule;
    bool may_lose = schedule_has(schedule, SCHEDULE_KILL) || schedule_has(schedule, SCHEDULE_PARTITION);
    bool has_dead_member = false;
    const struct member *first = NULL; /* of the live replicas */
    int64_t lowest_seq = INT64_MAX;
    unsigned sends = 0;

    for (size_t i = 0; i < run->group.count; i++) {
        const struct member *member = &run->group.members[i];
        has_dead_member |= member->killed;
        if (member->kind != plan->applies || member->killed) {
            continue;
        }
        first = first != NULL ? first : member;
        if (plan->agrees &&
            (member->seq != first->seq || (plan->in_epochs && member->epoch != first->epoch))) {
            return false;
        }
        sends += member->sends;
        lowest_seq = member->seq < lowest_seq ? member->seq : lowest_seq;
    }
    bool have_acknowledged = lowest_seq >= run->clients.sets_done;
    if (plan->users == USERS_ZMQ) { /* the chat's seq also counts internal changes */
        return true;
    }
    if (plan->users == USERS_TYPE) { /* without acknowledgements, only the sends can be checked */
        return may_lose || sends >= run->options->operations;
    }
    if (may_lose) { /* a dead member may have had the only copy of an acknowledged command */
        return !plan->agrees || has_dead_member || have_acknowledged;
    }
    return have_acknowledged && lowest_seq >= sends;
}

static bool is_idle(struct run *run)
{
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

static void enter(struct run *run, enum run_phase phase)
{
    run->phase = phase;
    run->phase_since_ms = run->grew_ms = run->time_ms;
}

static uint64_t in_phase_ms(const struct run *run)
{
    return run->time_ms - run->phase_since_ms;
}

/* Returns the first member that should be ready and is not, or NULL. */
static const struct member *find_unready(const struct run *run)
{
    for (size_t i = 0; i < run->group.count; i++) {
        if (!run->group.members[i].ready && !run->group.members[i].killed) {
            return &run->group.members[i];
        }
    }
    return NULL;
}

static void give_up_waiting(struct run *run)
{
    run->blamed = find_unready(run);
    if (run->blamed == NULL) {
        error_set(&run->error, ERROR_PROCESS, "no leader was elected within %d s: see %.200s",
                  READY_MS / 1000, run->options->directory);
    } else {
        error_set(&run->error, ERROR_PROCESS, "%s was not ready within %d s: see %.200s", run->blamed->name,
                  READY_MS / 1000, run->blamed->screen_path);
    }
}

static void wait_until_ready(struct run *run)
{
    group_draw_progress(&run->group);
    if (group_is_ready(&run->group)) {
        enter(run, PHASE_GREETING);
        clients_open(&run->clients, &run->group, &run->error);
    } else if (in_phase_ms(run) > READY_MS) {
        give_up_waiting(run);
    }
}

static void greet(struct run *run)
{
    if (clients_greet(&run->clients)) {
        enter(run, PHASE_DRIVING);
    } else if (in_phase_ms(run) > READY_MS) {
        error_set(&run->error, ERROR_PROCESS, "the clients were not answered within %d s: see %.200s",
                  READY_MS / 1000, run->options->directory);
    }
}

static void drive(struct run *run)
{
    uint64_t elapsed_ms = in_phase_ms(run);

    if (apply_due_events(run, elapsed_ms) != 0) {
        return;
    }
    bool all_are_ready = find_unready(run) == NULL;
    bool has_settled = is_schedule_over(run) && (all_are_ready || elapsed_ms > run->event_ms + READY_MS);
    if (has_settled) {
        clients_settle(&run->clients);
    }
    clients_turn(&run->clients, elapsed_ms);
    group_look(&run->group);
    progress_draw(&run->host.progress,
                  run->plan->users != USERS_TYPE ? _("clients' requests") : _("typing commands"),
                  run->clients.done, run->options->operations);
    if (run->clients.done < run->options->operations || !has_settled) {
        return;
    }
    if (all_are_ready) {
        enter(run, PHASE_QUIETING);
    } else {
        give_up_waiting(run);
    }
}

static void wait_until_quiet(struct run *run)
{
    uint64_t quiet_ms = run->options->quiet_ms + 2 * (uint64_t)run->options->network.delay_max_ms +
                        (run->events_done > 0 ? run->plan->hush_ms : 0);
    /* Without a broker, nodes log attempts to reconnect forever. */
    bool may_grow = !is_broker_lost(run);

    if (group_is_busy(&run->group) && may_grow) {
        run->grew_ms = run->time_ms;
    }
    uint64_t silent_ms = run->time_ms - run->grew_ms;
    progress_draw(&run->host.progress, _("waiting until it is quiet"),
                  (unsigned)(silent_ms < quiet_ms ? silent_ms : quiet_ms), (unsigned)quiet_ms);
    bool is_quiet = silent_ms > quiet_ms && (!may_grow || is_idle(run) || silent_ms > PATIENCE_MS + quiet_ms);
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

static bool is_over(const struct run *run)
{
    return run->phase == PHASE_OVER || run->error.code != ERROR_NONE || run->host.interrupts > 0;
}

static void on_turn(uv_timer_t *timer)
{
    static void (*const turns[])(struct run *) = {[PHASE_STARTING] = wait_until_ready,
                                                  [PHASE_GREETING] = greet,
                                                  [PHASE_DRIVING] = drive,
                                                  [PHASE_QUIETING] = wait_until_quiet};
    struct run *run = container_of(timer, struct run, turn);

    pass_time(run);
    if (!is_over(run)) {
        turns[run->phase](run);
    }
}

/* ---- the whole run ---- */

static void on_member_exit(struct group *group, struct member *member)
{
    struct run *run = container_of(group, struct run, group);

    if (!member->killed && run->error.code == ERROR_NONE) {
        member_explain_exit(member, &run->error);
        run->blamed = member;
    }
}

static void carry_out(struct run *run)
{
    struct run_host *host = &run->host;

    if (group_open(&run->group, host, run->options, &run->error) != 0 ||
        group_start(&run->group, &run->error) != 0) {
        return;
    }
    uv_timer_init(&host->loop, &run->turn);
    uv_timer_start(&run->turn, on_turn, TURN_MS, TURN_MS);
    run->turned_ms = uv_now(&host->loop);
    while (!is_over(run)) {
        uv_run(&host->loop, UV_RUN_ONCE);
        if (run->error.code == ERROR_NONE) {
            run->error = host->error;
        }
    }
    uv_close((uv_handle_t *)&run->turn, NULL);
    clients_close(&run->clients);
    bool went_well = run->error.code == ERROR_NONE && host->interrupts == 0;
    group_stop(&run->group, went_well && run->plan->users == USERS_TYPE, went_well ? &run->error : NULL);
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
    if (!run->plan->has_broker) {
        return 0;
    }
    return is_private ? options->brokers : RUN_HOST_ANY_BROKER;
}

int run_part(const struct run_options *options, struct error *error)
{
    struct run run = {.options = options,
                      .plan = part_plan_find(options->part),
                      .group.on_exit = on_member_exit};
    char program[4200];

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
    *error = run.error;
    if (run.host.interrupts > 0) {
        return RUN_INTERRUPTED;
    }
    return error->code == ERROR_NONE ? run_write_description(options, error) : (int)error->code;
}
