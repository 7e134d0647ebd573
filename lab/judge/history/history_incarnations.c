/* Splits each node's log into incarnations, and finds the incarnations that ended in a crash. */
#include "common/memory.h"
#include "lab/judge/history/history_steps.h"

#include <stdlib.h>
#include <sys/param.h>

/* Logs are buffered: a crashed process may have lived this long after its last line. */
#define UNFLUSHED_US 300000

/* ---- one incarnation ---- */

/* Lists the first delivery of each command. The incarnation's range of commands must be set. */
static void index_deliveries(struct history *history, struct incarnation *incarnation)
{
    incarnation->deliveries =
        memory_new(MIN(incarnation->span, incarnation->event_count) * sizeof *incarnation->deliveries);
    incarnation->positions = memory_new_zeroed(incarnation->span, sizeof *incarnation->positions);
    for (size_t i = 0; i < incarnation->event_count; i++) {
        const struct event *event = &history->events[incarnation->events[i]];
        if (event->kind == EVENT_DELIVER &&
            incarnation_position(incarnation, event->command) == NOT_DELIVERED) {
            incarnation->deliveries[incarnation->delivery_count++] = incarnation->events[i];
            incarnation->positions[event->command - incarnation->first_command] = incarnation->delivery_count;
            if (history->commands[event->command].delivery == HISTORY_NONE) {
                history->commands[event->command].delivery = incarnation->events[i];
            }
        }
    }
}

/* Adds the incarnation that consists of the process's events from `first` to before `end`. */
static void add_incarnation(struct history *history, uint32_t process, size_t first, size_t end)
{
    struct process *log = &history->processes[process];
    struct incarnation incarnation = {.process = process,
                                      .number = ++log->incarnation_count,
                                      .events = log->events + first,
                                      .event_count = end - first,
                                      .start_us = history_time(history, log->events[first]),
                                      .last_us = history_time(history, log->events[end - 1]),
                                      .ready_us = INT64_MAX,
                                      .leaving_us = history_time(history, log->events[end - 1]),
                                      .kill_event = HISTORY_NONE,
                                      .first_command = UINT32_MAX};
    uint32_t last_command = 0;

    for (size_t i = 0; i < incarnation.event_count; i++) {
        const struct event *event = &history->events[incarnation.events[i]];
        bool acts = event->kind == EVENT_DELIVER || event->kind == EVENT_SEND;
        bool ready = log->logs_ready ? event->kind == EVENT_READY : acts;
        if (ready && incarnation.ready_us == INT64_MAX) {
            incarnation.ready_us = event->wall_us;
        }
        if (event->kind == EVENT_DELIVER) {
            incarnation.first_command = MIN(incarnation.first_command, event->command);
            last_command = MAX(last_command, event->command);
            incarnation.span = last_command - incarnation.first_command + 1;
        } else if (event->kind == EVENT_STOP) {
            incarnation.crashed = event->stop.failed;
            incarnation.left = !incarnation.crashed;
        } else if (event->kind == EVENT_RECOVER) {
            log->installed = MAX(log->installed, event->seq);
        } else if (event_has_link(event) && event->link.change == LINK_LEAVING) {
            incarnation.leaving_us = MIN(incarnation.leaving_us, event->wall_us);
        }
    }
    /* If the ready line is missing, the incarnation may have been ready as soon as it started. */
    bool lacks_ready = !log->logs_ready;
    if (incarnation.ready_us == INT64_MAX) {
        lacks_ready = !history->logs_ready || incarnation.left;
    }
    incarnation.earliest_us = incarnation.ready_us;
    if (lacks_ready) {
        incarnation.earliest_us = log->starts > 0 ? incarnation.start_us : INT64_MIN / 2;
    }
    log->ready_us = MIN(log->ready_us, incarnation.ready_us);
    log->earliest_us = MIN(log->earliest_us, incarnation.earliest_us);
    index_deliveries(history, &incarnation);
    *memory_add(history->incarnations, history->incarnation_count, history->incarnation_capacity) =
        incarnation;
}

/* ---- repeated lines ---- */

/* Copies of a line (history_is_copy) have the same hash. */
static uint64_t hash_of(const struct event *event)
{
    uint64_t hash = (uint64_t)event->wall_us * 31 + event->command;

    return (hash * 31 + (uint64_t)event->ordem_local) * 31 + (uint64_t)event->seq + event->kind;
}

/* Returns true for the kinds of which two equal lines can be different events. */
static bool may_repeat(const struct event *event)
{
    bool uncounted = event->kind == EVENT_DELIVER && event->ordem_local == LOG_RECORD_NO_NUMBER;
    bool is_of_exercise = event->kind >= EVENT_LEAVE && event->kind <= EVENT_LEADER;
    bool is_of_paxos = event->kind >= EVENT_ACCEPT && event->kind <= EVENT_VOTE;
    bool is_of_chat = event->kind == EVENT_CHAT_SEND || event->kind == EVENT_CHAT_RECEIVE;

    return uncounted || is_of_exercise || is_of_paxos || is_of_chat || event_is_of_rule(event);
}

static void drop_delivery(struct history *history, struct process *log)
{
    log->delivery_count--;
    history->has_copies = true;
}

/* Drops repeated lines, as in a log that was joined from overlapping pieces. */
static void drop_copies(struct history *history, struct process *log)
{
    size_t room = 2 * log->event_count + 1;
    uint32_t *seen = names_new_none(room); /* a hash table */
    size_t kept = 0;

    for (size_t i = 0; i < log->event_count; i++) {
        uint32_t number = log->events[i];
        const struct event *event = &history->events[number];
        if (log->is_doubled && i % 2 == 1 && event->kind == EVENT_DELIVER) {
            drop_delivery(history, log);
            continue;
        }
        if (may_repeat(event)) {
            log->events[kept++] = number;
            continue;
        }
        size_t place = hash_of(event) % room;
        while (seen[place] != HISTORY_NONE && !history_is_copy(history, seen[place], number)) {
            place = (place + 1) % room;
        }
        if (seen[place] == HISTORY_NONE) {
            seen[place] = number;
            log->events[kept++] = number;
        } else if (event->kind == EVENT_DELIVER) {
            drop_delivery(history, log);
        }
    }
    log->event_count = kept;
    free(seen);
}

/* ---- restarts ---- */

/* Returns true if a delivery reuses an `ordem_local` of the current incarnation: the process restarted
 * without a start line. If the process logs other starts, its log is truncated. `counted` maps each
 * `ordem_local` to its last delivery. */
static bool restarts_unlogged(struct history *history, struct process *log, uint32_t *counted, size_t room,
                              uint32_t first, uint32_t number)
{
    int64_t ordem_local = history->events[number].ordem_local;

    if (history->events[number].kind != EVENT_DELIVER || ordem_local < process_first_count(log)) {
        return false;
    }
    uint32_t *place = &counted[(size_t)ordem_local % room];
    bool again =
        *place != HISTORY_NONE && *place >= first && history->events[*place].ordem_local == ordem_local;
    if (again && (log->starts > 0 || ordem_local > process_first_count(log))) {
        log->truncated = history->incomplete = true;
    }
    *place = number;
    return again;
}

/* An incarnation without a start line begins at the ready or recover line before its first delivery. */
static size_t find_beginning(const struct history *history, const struct process *log, size_t delivery)
{
    size_t beginning = delivery;

    for (size_t i = delivery; i > 0; i--) {
        enum event_kind kind = history->events[log->events[i - 1]].kind;
        if (kind == EVENT_DELIVER || kind == EVENT_STOP || kind == EVENT_START) {
            break;
        }
        if (kind == EVENT_READY || kind == EVENT_RECOVER) {
            beginning = i - 1;
        }
    }
    return beginning;
}

static void split_into_incarnations(struct history *history, uint32_t process)
{
    struct process *log = &history->processes[process];
    size_t room = log->delivery_count + 1;
    uint32_t *counted = names_new_none(room);
    size_t first = 0;

    log->ready_us = log->earliest_us = INT64_MAX;
    for (size_t i = 0; i < log->event_count; i++) {
        uint32_t number = log->events[i];
        bool unlogged = restarts_unlogged(history, log, counted, room, log->events[first], number);
        if (i > 0 && (unlogged || history->events[number].kind == EVENT_START)) {
            size_t end = unlogged ? find_beginning(history, log, i) : i;
            add_incarnation(history, process, first, end);
            first = end;
        }
    }
    add_incarnation(history, process, first, log->event_count);
    free(counted);
    struct incarnation *last = &history->incarnations[history->incarnation_count - 1];
    last->last_us = MAX(last->last_us, log->last_us);
}

/* ---- crashes ---- */

static bool shares_clock(const struct history *history, uint32_t event, uint32_t process)
{
    return history->processes[history->events[event].process].clock == history->processes[process].clock;
}

/* A kill ends the incarnation that was running at that time. If the lab has another clock, kills and
 * incarnations are matched in order. */
static void match_kill(struct history *history, uint32_t process, uint32_t event)
{
    const struct process *log = &history->processes[process];
    struct incarnation *killed = nullptr;

    for (struct incarnation *incarnation = log->incarnations; incarnation <= log->last_incarnation;
         incarnation++) {
        bool next_in_turn =
            killed == nullptr && !incarnation->left && incarnation->kill_event == HISTORY_NONE;
        bool has_started = incarnation->start_us <= history_time(history, event);
        bool matches = shares_clock(history, event, process) ? has_started : next_in_turn;
        if (matches) {
            killed = incarnation;
        }
    }
    if (killed != nullptr && !killed->left) {
        killed->crashed = true;
        killed->kill_event = event;
    }
}

static void match_interventions(struct history *history)
{
    for (size_t i = 0; i < history->intervention_count; i++) {
        struct intervention *intervention = &history->interventions[i];
        const struct event *event = &history->events[intervention->event];
        uint32_t process = history_find_process(history, event->target);
        bool known = process != NAMES_NONE && history->processes[process].incarnation_count > 0;
        intervention->process = known ? process : HISTORY_NONE;
        if (known && event->kind == EVENT_KILL) {
            match_kill(history, process, intervention->event);
        }
    }
}

/* Applies --killed NAME: the last incarnation of that process counts as crashed. Only the user can know that,
 * because the log of a killed process looks like a truncated one. */
static void declare_kill(struct history *history, const char *name)
{
    uint32_t process = names_find(&history->process_names, text_of(name));
    struct incarnation *last = process != NAMES_NONE ? history->processes[process].last_incarnation : nullptr;

    if (last == nullptr) {
        history_add_problem(history, HISTORY_NONE, false,
                            "--killed %s has no effect: no process in these logs has that name", name);
    } else if (last->left) {
        history_add_problem(history, process, false,
                            "--killed %s has no effect: its log ends with a stop event", name);
    } else if (!last->crashed) {
        last->crashed = true;
        history_add_problem(history, process, false,
                            "%s counts as crashed at the end of its log, because of --killed", name);
    }
}

/* Estimates when the incarnation ended. Marks it as crashed if its process started again without a stop. */
static void date_crash(struct history *history, struct incarnation *incarnation)
{
    bool timed = incarnation->kill_event != HISTORY_NONE &&
                 shares_clock(history, incarnation->kill_event, incarnation->process);

    incarnation->crashed_us =
        timed ? history_time(history, incarnation->kill_event) : incarnation->last_us + UNFLUSHED_US;
    if (incarnation != history->processes[incarnation->process].last_incarnation) {
        incarnation->crashed |= !incarnation->left;
        incarnation->crashed_us = MIN(incarnation->crashed_us, incarnation[1].start_us);
    }
    history->processes[incarnation->process].has_crashed |= incarnation->crashed;
}

void history_find_incarnations(struct history *history)
{
    for (uint32_t p = 0; p < history->process_count; p++) {
        struct process *process = &history->processes[p];
        if (process->event_count == 0) {
            process->role = ROLE_LAB; /* no line shows that it is a node */
        }
        if (process->role == ROLE_REPLICA || process->role == ROLE_AUXILIARY) {
            drop_copies(history, process);
            split_into_incarnations(history, p);
        }
    }
    /* The array has its final size now, so pointers into it stay valid. */
    for (size_t i = 0; i < history->incarnation_count; i++) {
        struct process *process = &history->processes[history->incarnations[i].process];
        process->last_incarnation = &history->incarnations[i];
        if (process->incarnations == nullptr) {
            process->incarnations = process->last_incarnation;
        }
    }
    match_interventions(history);
    for (const char *const *name = history->killed; name != nullptr && *name != nullptr; name++) {
        declare_kill(history, *name);
    }
    for (size_t i = 0; i < history->incarnation_count; i++) {
        date_crash(history, &history->incarnations[i]);
    }
}
