/* Decides which missing commands a lost link explains.
 *
 * A lost link explains a command that could still have been on the link when it went down, or was sent later.
 * The link must be on the command's way: the receiver lost it, or a process that the command had not left
 * yet. */
#include "common/memory.h"
#include "lab/judge/history/history_steps.h"

#include <stdlib.h>
#include <sys/param.h>

/* ---- what a receiver got ---- */

/* The newest of the commands that a receiver delivered from one sender, or from all other processes. */
struct progress {
    uint32_t send_index; /* the highest; only for one sender */
    uint32_t send;       /* the latest send, or HISTORY_NONE; only for all processes */
    int64_t last_us;     /* the time of the last delivery */
};

struct receiver {
    const struct history *history;
    uint32_t process;
    const bool *relays;         /* by process: it forwards or orders the commands of others */
    struct progress *by_sender; /* owned */
    struct progress overall;
    const struct event *last_numbered; /* the last delivery with a seq in its last incarnation, or nullptr */

    /* The simulated network and the lab also keep commands waiting. */
    int64_t delay_us;   /* the longest delay */
    int64_t resumed_us; /* the end of the last partition or pause */
    bool was_reordered;
    bool has_dropped;
};

/* The first delivery of the command at a process other than its sender, or HISTORY_NONE. */
static uint32_t find_first_arrival(const struct history *history, uint32_t command)
{
    uint32_t first = HISTORY_NONE;

    for (uint32_t p = 0; p < history->process_count; p++) {
        uint32_t delivery = history_delivery(history, p, command);
        if (delivery != HISTORY_NONE && p != history->commands[command].sender_process &&
            (first == HISTORY_NONE || history_time(history, delivery) < history_time(history, first))) {
            first = delivery;
        }
    }
    return first;
}

static void add_delivery(struct receiver *receiver, const struct event *line)
{
    const struct history *history = receiver->history;
    const struct command_record *command = &history->commands[line->command];
    struct progress *overall = &receiver->overall;

    if (line->seq != LOG_RECORD_NO_NUMBER) {
        receiver->last_numbered = line;
    }
    if (command->sender_process != HISTORY_NONE) {
        struct progress *of_sender = &receiver->by_sender[command->sender_process];
        of_sender->send_index = MAX(of_sender->send_index, command->send_index);
        of_sender->last_us = line->wall_us;
    }
    if (command->sender_process == receiver->process) {
        return; /* a node may deliver its own commands without any link */
    }
    overall->last_us = line->wall_us;
    uint32_t send = command->send_event;
    if (send == HISTORY_NONE) { /* other programs may log no sends */
        send = find_first_arrival(history, line->command);
    }
    if (overall->send == HISTORY_NONE || history_time(history, send) > history_time(history, overall->send)) {
        overall->send = send;
    }
}

static void add_fault(struct receiver *receiver, const struct event *line)
{
    if (line->fault.delay_ms > 0 && line->fault.delay_ms <= INT32_MAX) {
        receiver->delay_us = MAX(receiver->delay_us, line->fault.delay_ms * 1000);
    }
    receiver->was_reordered |= history_is_fault(receiver->history, line, "reorder");
    receiver->has_dropped |= history_is_fault(receiver->history, line, "drop");
}

static void read_log(struct receiver *receiver)
{
    const struct history *history = receiver->history;
    const struct process *log = &history->processes[receiver->process];
    bool is_partitioned = false;

    for (size_t i = 0; i < log->event_count; i++) {
        const struct event *line = &history->events[log->events[i]];
        if (line->kind == EVENT_START) {
            receiver->last_numbered = nullptr;
        } else if (line->kind == EVENT_DELIVER) {
            add_delivery(receiver, line);
        } else if (line->kind == EVENT_FAULT) {
            add_fault(receiver, line);
        } else if (line->kind == EVENT_NETWORK) {
            if (is_partitioned && line->link.change == LINK_UP) {
                receiver->resumed_us = line->wall_us;
            }
            is_partitioned = line->link.change == LINK_DOWN;
        }
    }
    for (size_t i = 0; i < history->intervention_count; i++) {
        const struct event *line = &history->events[history->interventions[i].event];
        if (line->kind == EVENT_RESUME && history->interventions[i].process == receiver->process) {
            receiver->resumed_us = MAX(receiver->resumed_us, line->wall_us);
        }
    }
}

/* ---- whether the command could still have been on its way ---- */

/* Returns a line after which the command was on its way to all receivers. Prefers an arrival or a delivery to
 * a send. */
static const struct event *find_departure(const struct history *history, uint32_t number)
{
    const struct command_record *command = &history->commands[number];
    const uint32_t lines[] = {find_first_arrival(history, number), command->delivery, command->number_event,
                              command->send_event};

    for (size_t i = 0; i < COUNT_OF(lines); i++) {
        if (lines[i] != HISTORY_NONE) {
            return &history->events[lines[i]];
        }
    }
    return &history->events[command->first_event];
}

/* Returns true if the receiver went on without the command: it delivered a higher number, or a later command
 * of the same sender. In the chat, a later epoch counts as higher. */
static bool was_skipped(const struct receiver *receiver, const struct command_record *command)
{
    const struct history *history = receiver->history;
    const struct event *last = receiver->last_numbered;

    if (command->seq == LOG_RECORD_NO_NUMBER) {
        return command->send_index > 0 && !receiver->was_reordered &&
               receiver->by_sender[command->sender_process].send_index > command->send_index;
    }
    int64_t epoch = history->events[command->seq_event].epoch;
    if (last != nullptr && history->processes[receiver->process].is_server && last->epoch != epoch) {
        return last->epoch > epoch;
    }
    return last != nullptr && last->seq > command->seq;
}

/* A broker has one queue for each receiver. Returns true if the receiver delivered a command that was sent
 * only after this one was in its queue. */
static bool was_overtaken(const struct receiver *receiver, const struct event *departure)
{
    const struct history *history = receiver->history;

    if (receiver->overall.send == HISTORY_NONE) {
        return false;
    }
    const struct event *later = &history->events[receiver->overall.send];
    int64_t margin_us =
        HISTORY_TRANSIT_US + receiver->delay_us + history_slack(history, departure->process, later->process);
    return MAX(departure->wall_us, receiver->resumed_us) + margin_us < later->wall_us;
}

/* Returns true if the link may have gone down before it could carry the command. It could not before the
 * command's departure, before `queue_us`, when the commands in front of it were delivered, or before the
 * receiver was ready to ask for it. */
static bool was_due_after(const struct receiver *receiver, const struct lost_link *link,
                          const struct event *departure, int64_t queue_us)
{
    const struct history *history = receiver->history;
    const struct incarnation *incarnation = history->processes[receiver->process].last_incarnation;
    int64_t free_us = MAX(MAX(queue_us, receiver->resumed_us), incarnation->ready_us);
    int64_t since_us = link->since_us - receiver->delay_us;

    return departure->wall_us >= since_us - history_slack(history, departure->process, link->process) ||
           free_us >= since_us - history_slack(history, receiver->process, link->process);
}

/* ---- whether the link is on the command's way ---- */

/* Returns true if the lost link lies between its own process and `other`. */
static bool separates(const struct history *history, const struct lost_link *link, uint32_t other)
{
    if (other == HISTORY_NONE || other == link->process) {
        return false;
    }
    if (link->kind == LINK_PEER) {
        return history->processes[other].name == link->name;
    }
    struct text partition = history_text(history, link->name);
    struct side side = partition_find_side(partition, history_process_name(history, other));
    return side.number != 0 &&
           side.number != partition_find_side(partition, history_process_name(history, link->process)).number;
}

static bool separates_from_relay(const struct receiver *receiver, const struct lost_link *link)
{
    for (uint32_t p = 0; p < receiver->history->process_count; p++) {
        if (receiver->relays[p] && separates(receiver->history, link, p)) {
            return true;
        }
    }
    return false;
}

/* Replicas copy numbered commands from each other. Returns true if a replica across the partition has the
 * command, unless the receiver is in a majority that has it too. */
static bool is_only_across(const struct history *history, const struct lost_link *link, uint32_t command)
{
    struct text name = history_process_name(history, link->process);
    bool is_across = false;
    bool is_here = false;

    for (uint32_t p = 0; p < history->process_count; p++) {
        if (p != link->process && history_delivery(history, p, command) != HISTORY_NONE) {
            is_across |= separates(history, link, p);
            is_here |= !separates(history, link, p);
        }
    }
    return is_across &&
           !(is_here && partition_find_side(history_text(history, link->name), name).is_majority);
}

/* For a lost link of the receiver: returns true if the command would have arrived through that link. */
static bool would_bring(const struct receiver *receiver, const struct lost_link *link, uint32_t number)
{
    const struct history *history = receiver->history;
    const struct command_record *command = &history->commands[number];
    bool is_numbered = command->seq != LOG_RECORD_NO_NUMBER;
    uint32_t origin = command->number_event != HISTORY_NONE ? history->events[command->number_event].process
                                                            : command->sender_process;

    switch (link->kind) {
    case LINK_PUBLISHER: /* it carries only the request for a command that the receiver has to recover */
        return is_numbered &&
               (receiver->has_dropped || history->processes[link->process].incarnation_count > 1);
    case LINK_PEER:
        return separates(history, link, origin) || separates_from_relay(receiver, link);
    case LINK_PARTITION:
        return separates(history, link, origin) || (is_numbered && is_only_across(history, link, number));
    default:
        return true;
    }
}

/* For a lost link of any process: returns true if the command had not left that process, and needed that
 * link. */
static bool would_carry_on(const struct receiver *receiver, const struct lost_link *link, uint32_t number)
{
    const struct history *history = receiver->history;
    const struct command_record *command = &history->commands[number];
    const struct operation *operation = history_operation_of(history, number);
    bool is_sender = link->process == command->sender_process;

    if (is_sender) {
        bool is_forwarded = command->number_event != HISTORY_NONE &&
                            history->events[command->number_event].process != link->process;
        if (is_forwarded || find_first_arrival(history, number) != HISTORY_NONE) {
            return false;
        }
    } else {
        bool is_ordered =
            command->delivery != HISTORY_NONE || (operation != nullptr && operation->status == OPERATION_OK);
        if (is_ordered || history->processes[link->process].role != ROLE_AUXILIARY) {
            return false;
        }
    }
    if (!lost_link_is_from_broker(link)) {
        return separates(history, link, receiver->process) || separates_from_relay(receiver, link);
    }
    return link->kind != LINK_CONSUMER || !is_sender;
}

/* ---- the lost link that explains a command ---- */

static uint32_t find_lost_link(const struct receiver *receiver, uint32_t number)
{
    const struct history *history = receiver->history;
    const struct command_record *command = &history->commands[number];

    if (was_skipped(receiver, command)) {
        return HISTORY_NONE;
    }
    const struct event *departure = find_departure(history, number);
    bool is_numbered = command->seq != LOG_RECORD_NO_NUMBER;

    /* A command waits behind the earlier ones of its sender. In a total order, or in a broker's queue, it
     * also waits behind those of all others. */
    int64_t all_us = receiver->overall.last_us;
    int64_t queue_us = all_us;
    if (!is_numbered && command->sender_process != HISTORY_NONE) {
        queue_us = receiver->by_sender[command->sender_process].last_us;
    }
    for (uint32_t i = 0; i < history->lost_link_count; i++) {
        const struct lost_link *link = &history->lost_links[i];
        if (would_carry_on(receiver, link, number) && was_due_after(receiver, link, departure, queue_us)) {
            return i;
        }
    }
    for (uint32_t i = 0; i < history->lost_link_count; i++) {
        const struct lost_link *link = &history->lost_links[i];
        bool has_one_queue = lost_link_is_from_broker(link) && !is_numbered;
        if (link->process != receiver->process || (has_one_queue && was_overtaken(receiver, departure))) {
            continue;
        }
        if (would_bring(receiver, link, number) &&
            was_due_after(receiver, link, departure, has_one_queue ? all_us : queue_us)) {
            return i;
        }
    }
    return HISTORY_NONE;
}

static void explain_at(struct history *history, uint32_t process, const bool *relays)
{
    struct process *log = &history->processes[process];
    struct receiver receiver = {.history = history,
                                .process = process,
                                .relays = relays,
                                .overall.send = HISTORY_NONE};

    receiver.by_sender = memory_new_zeroed(history->process_count, sizeof *receiver.by_sender);
    read_log(&receiver);
    log->waits_at = names_new_none(history->command_count);
    for (uint32_t c = 0; c < history->command_count; c++) {
        if (incarnation_position(log->last_incarnation, c) == NOT_DELIVERED) {
            log->waits_at[c] = find_lost_link(&receiver, c);
        }
    }
    free(receiver.by_sender);
}

void history_apply_lost_links(struct history *history)
{
    if (history->lost_link_count == 0) {
        return;
    }
    bool *relays = memory_new(history->process_count * sizeof *relays);

    for (uint32_t p = 0; p < history->process_count; p++) {
        relays[p] = history->processes[p].role == ROLE_AUXILIARY;
    }
    for (uint32_t c = 0; c < history->command_count; c++) {
        if (history->commands[c].number_event != HISTORY_NONE) {
            relays[history->events[history->commands[c].number_event].process] = true;
        }
    }
    for (uint32_t p = 0; p < history->process_count; p++) {
        if (history->processes[p].role == ROLE_REPLICA) {
            explain_at(history, p, relays);
        }
    }
    free(relays);
}
