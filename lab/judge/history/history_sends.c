/* Links each command to its send. Several lines may send one command: relays, coordinators and retries. */
#include "common/memory.h"
#include "lab/judge/history/history_steps.h"

#include <stdlib.h>
#include <sys/param.h>

/* Returns true if the process that logged the event is the one that the command names as its sender. */
static bool is_in_own_name(const struct history *history, uint32_t event)
{
    const struct event *line = &history->events[event];
    return history->processes[line->process].name == history->commands[line->command].sender;
}

/* `known` is the command's send so far, or HISTORY_NONE. */
static bool is_better_send(const struct history *history, uint32_t send, uint32_t known)
{
    if (known == HISTORY_NONE) {
        return true;
    }
    if (is_in_own_name(history, send) || is_in_own_name(history, known)) {
        return !is_in_own_name(history, known);
    }
    /* Files come in any order, so only the times order the sends of two processes. */
    return history->events[send].process != history->events[known].process &&
           history_time(history, send) < history_time(history, known);
}

/* Chooses each command's send: the first of the sender that the command names, else the earliest of any
 * other process. A coordinator's send only forwards the command. In Paxos the command names a client, whose
 * invoke is the send. */
void history_find_sends(struct history *history)
{
    for (uint32_t number = 0; number < history->event_count; number++) {
        const struct event *event = &history->events[number];
        if (event->kind != EVENT_SEND) {
            continue;
        }
        struct command_record *command = &history->commands[event->command];
        const struct process *process = &history->processes[event->process];
        bool passes_on =
            process->role == ROLE_AUXILIARY && !text_is(history_text(history, process->role_name), "client");
        if (!passes_on && is_better_send(history, number, command->send_event)) {
            command->send_event = number;
        }
        if (passes_on || event->seq != LOG_RECORD_NO_NUMBER) { /* a coordinator may not know the seq yet */
            command->number_event = MIN(command->number_event, number);
        }
    }
    for (uint32_t c = 0; c < history->command_count; c++) {
        struct command_record *command = &history->commands[c];
        const struct operation *operation = history_operation_of(history, c);
        if (command->send_event == HISTORY_NONE && operation != nullptr &&
            is_in_own_name(history, operation->invoke)) {
            command->send_event = operation->invoke;
        }
        if (command->send_event != HISTORY_NONE) {
            command->sender_process = history->events[command->send_event].process;
        } else {
            command->sender_process = history_find_process(history, command->sender);
        }
    }
}

/* ---- commands that were sent again after a restart ---- */

/* Maps each send to its retry: the next send of the same command in a later incarnation of the sender.
 * Returns nullptr if no command was sent again after a restart. The caller frees the array. */
static uint32_t *find_retries(const struct history *history)
{
    uint32_t *retries = nullptr;

    for (uint32_t number = 0; number < history->event_count; number++) {
        const struct event *event = &history->events[number];
        if (event->kind != EVENT_SEND || history->processes[event->process].incarnation_count < 2) {
            continue;
        }
        uint32_t send = history->commands[event->command].send_event;
        if (send >= number || history->events[send].process != event->process) {
            continue;
        }
        if (retries == nullptr) {
            retries = names_new_none(history->event_count);
        }
        while (retries[send] != HISTORY_NONE) {
            send = retries[send];
        }
        if (history_incarnation_of(history, send) != history_incarnation_of(history, number)) {
            retries[send] = number;
        }
    }
    return retries;
}

/* Drops the retries that came after a delivery of their command: an earlier attempt had succeeded. */
static void drop_late_retries(const struct history *history, uint32_t *retries)
{
    for (uint32_t number = 0; number < history->event_count; number++) {
        const struct event *event = &history->events[number];
        if (event->kind != EVENT_DELIVER) {
            continue;
        }
        uint32_t send = history->commands[event->command].send_event;
        for (; send != HISTORY_NONE && retries[send] != HISTORY_NONE; send = retries[send]) {
            if (history_is_before(history, number, retries[send])) {
                retries[send] = HISTORY_NONE;
            }
        }
    }
}

/* Makes a retry the command's send, if a later send of the same sender was delivered before this command.
 * Returns true if it does. Call it for commands in the order of their delivery. `latest` has each sender's
 * last send so far. */
static bool move_to_retry(struct history *history, uint32_t command, uint32_t *latest,
                          const uint32_t *retries)
{
    uint32_t *send = &history->commands[command].send_event;
    uint32_t attempt = *send;

    if (attempt == HISTORY_NONE) {
        return false;
    }
    uint32_t *before = &latest[history->events[*send].process];
    while (*send < *before && retries[*send] != HISTORY_NONE) {
        *send = retries[*send];
    }
    *before = MAX(*before, *send);
    return *send != attempt;
}

/* A send may be lost in its sender's crash, and clients repeat their commands in any order. No line shows
 * which attempt succeeded, so the earliest one that fits the deliveries counts. */
static void choose_attempts(struct history *history)
{
    uint32_t *retries = find_retries(history);

    if (retries == nullptr) {
        return;
    }
    drop_late_retries(history, retries);
    uint32_t *latest = memory_new_zeroed(history->process_count, sizeof *latest);
    /* The seqs also order two commands that no single incarnation delivered. */
    for (size_t i = 0; i < history->numbered_count; i++) {
        move_to_retry(history, history->numbered[i].command, latest, retries);
    }
    for (bool moved = true; moved;) {
        moved = false;
        for (size_t i = 0; i < history->incarnation_count; i++) {
            const struct incarnation *incarnation = &history->incarnations[i];
            memset(latest, 0, history->process_count * sizeof *latest);
            for (uint32_t position = 1; position <= incarnation->delivery_count; position++) {
                moved |= move_to_retry(history, incarnation_command(history, incarnation, position), latest,
                                       retries);
            }
        }
    }
    free(latest);
    free(retries);
}

static void number_sends(struct history *history)
{
    for (uint32_t number = 0; number < history->event_count; number++) {
        const struct event *event = &history->events[number];
        if (event->command == HISTORY_NONE) {
            continue;
        }
        struct command_record *command = &history->commands[event->command];
        command->at_sender |= command->sender_process == event->process;
        if (command->send_event == number) {
            command->send_index = ++history->processes[event->process].send_count;
        }
    }
}

void history_order_sends(struct history *history)
{
    choose_attempts(history);
    number_sends(history);
}
