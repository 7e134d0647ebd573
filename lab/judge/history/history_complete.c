/* Finishes a history after its last line, and draws the conclusions that concern the whole run. */
#include "common/memory.h"
#include "lab/judge/history/history_steps.h"

#include <stdlib.h>
#include <sys/param.h>

/* ---- the subjects of the logs ---- */

/* Returns true if a delivery means the entry into a critical section: a node logs `leave` for a command that
 * it has delivered, and no command is delivered at two nodes. */
static bool delivers_entries(const struct history *history)
{
    bool leaves = false;

    for (size_t i = 0; history->logs_leave && i < history->event_count; i++) {
        const struct event *event = &history->events[i];
        if (event->command == HISTORY_NONE) {
            continue;
        }
        uint32_t delivery = history->commands[event->command].delivery;
        bool is_own = delivery != HISTORY_NONE && history->events[delivery].process == event->process;
        if (event->kind == EVENT_DELIVER && !is_own) {
            return false;
        }
        leaves |= event->kind == EVENT_LEAVE && is_own;
    }
    return leaves;
}

/* The `part` of a start line names the subject. Without one, the events do. */
static void find_subjects(struct history *history)
{
    bool delivers = false;

    for (size_t p = 0; p < history->process_count; p++) {
        delivers |= history->processes[p].delivery_count > 0;
    }
    bool only_exclusion =
        history_is_of(history, PART_EXCLUSION) || (!history->logs_enter && delivers_entries(history));
    bool only_election = history_is_of(history, PART_ELECTION);

    history->about_exclusion = only_exclusion || history->logs_enter || history->takes_requests;
    history->about_election = only_election || history->names_leader || (history->logs_leader && !delivers);
    history->about_commands = !only_exclusion && !only_election &&
                              (delivers || !(history->about_exclusion || history->about_election));
}

/* ---- the whole run ---- */

/* Links each receipt of the chat to the earliest send of its message. */
static void match_transfers(struct history *history)
{
    uint32_t *first = names_new_none(history->messages.count);

    for (uint32_t i = 0; i < history->transfer_count; i++) {
        const struct event *line = &history->events[history->transfers[i].event];
        uint32_t *known = &first[history->transfers[i].message];
        if (line->kind == EVENT_CHAT_SEND &&
            (*known == HISTORY_NONE ||
             line->wall_us < history_time(history, history->transfers[*known].event))) {
            *known = i;
        }
    }
    for (size_t i = 0; i < history->transfer_count; i++) {
        bool received = history->events[history->transfers[i].event].kind == EVENT_CHAT_RECEIVE;
        history->transfers[i].send = received ? first[history->transfers[i].message] : HISTORY_NONE;
    }
    free(first);
}

static bool handles_command_after(const struct history *history, const struct process *node, int64_t time_us)
{
    for (size_t i = 0; i < node->event_count; i++) {
        const struct event *event = &history->events[node->events[i]];
        if (event->command != HISTORY_NONE && event->wall_us - node->early_us > time_us) {
            return true;
        }
    }
    return false;
}

/* The group still runs if some node has started, and has neither stopped nor crashed. If other nodes have
 * stopped, this node must have handled a command after the last stop. Otherwise its log was
 * only truncated. A chat server's screen shows no commands by default. */
static bool is_running(const struct history *history)
{
    int64_t stopped_us = INT64_MIN;

    if (history->trusted && !history->about_commands) {
        return false; /* the lab has ended its exercise */
    }
    for (uint32_t p = 0; p < history->process_count; p++) {
        const struct process *node = &history->processes[p];
        if (node->role == ROLE_REPLICA && node->stopped && node->stopped_us > stopped_us) {
            stopped_us = node->stopped_us;
        }
    }
    for (uint32_t p = 0; p < history->process_count; p++) {
        const struct process *node = &history->processes[p];
        if (node->format == RECORD_ORIGINAL) {
            continue; /* its log looks the same after it has stopped */
        }
        bool started = node->starts > 0 || !history->about_commands; /* a small exercise may log no start */
        bool up = node->role == ROLE_REPLICA && started && !node->stopped && !node->last_incarnation->crashed;
        bool hides_commands = node->is_server && node->is_from_screen && node->delivery_count == 0;
        if (up &&
            (stopped_us == INT64_MIN || hides_commands || handles_command_after(history, node, stopped_us))) {
            return true;
        }
    }
    return false;
}

/* Marks the faults that came after the last line about a command, and after the clients gave up. */
static void mark_late_interventions(struct history *history)
{
    int64_t last_us = INT64_MIN;

    if (history->intervention_count == 0 || history->running || history->incomplete) {
        return;
    }
    for (size_t i = 0; i < history->event_count; i++) {
        if (history->events[i].command != HISTORY_NONE || history->events[i].kind == EVENT_GIVE_UP) {
            last_us = MAX(last_us, history->events[i].wall_us);
        }
    }
    for (size_t i = 0; i < history->intervention_count; i++) {
        const struct event *event = &history->events[history->interventions[i].event];
        history->interventions[i].too_late = event_begins_fault(event) && event->wall_us > last_us;
    }
}

/* Returns true if two senders begin with the same seq. The seq may then be a counter of each sender, not a
 * total order. */
static bool senders_count_alone(const struct history *history)
{
    const struct command_record *lowest = nullptr;
    bool shared = false;

    for (size_t c = 0; c < history->command_count; c++) {
        const struct command_record *command = &history->commands[c];
        if (command->seq == LOG_RECORD_NO_NUMBER) {
            continue;
        }
        if (lowest == nullptr || command->seq < lowest->seq) {
            lowest = command;
            shared = false;
        } else if (command->seq == lowest->seq) {
            shared |= !commands_share_sender(command, lowest);
        }
    }
    return shared;
}

/* Returns true if no sender chose a seq, and each process delivered consecutive seqs even where the sender
 * changes. Two senders with the same first seq are then a conflict between replicas. */
static bool seqs_are_positions(const struct history *history)
{
    bool sender_changes = false;

    for (size_t p = 0; p < history->process_count; p++) {
        const struct event *last = nullptr;
        for (size_t i = 0; i < history->processes[p].event_count; i++) {
            uint32_t number = history->processes[p].events[i];
            const struct event *line = &history->events[number];
            if (line->command == HISTORY_NONE || line->seq == LOG_RECORD_NO_NUMBER) {
                continue;
            }
            const struct command_record *command = &history->commands[line->command];
            if (command->send_event == number) {
                return false;
            }
            if (line->kind != EVENT_DELIVER) {
                continue;
            }
            if (last != nullptr && line->seq - 1 != last->seq) {
                return false;
            }
            sender_changes |=
                last != nullptr && !commands_share_sender(command, &history->commands[last->command]);
            last = line;
        }
    }
    return sender_changes;
}

static void forget_seqs(struct history *history)
{
    for (size_t c = 0; c < history->command_count; c++) {
        history->commands[c].seq = LOG_RECORD_NO_NUMBER;
        history->commands[c].seq_event = history->commands[c].number_event = HISTORY_NONE;
    }
    for (size_t i = 0; i < history->event_count; i++) {
        history->events[i].seq = LOG_RECORD_NO_NUMBER;
    }
}

static void list_numbered(struct history *history)
{
    history->numbered = memory_new(history->command_count * sizeof *history->numbered);
    for (uint32_t c = 0; c < history->command_count; c++) {
        if (history->commands[c].seq_event != HISTORY_NONE) {
            history->numbered[history->numbered_count++] = (struct numbered){history->commands[c].seq, c};
        }
    }
    memory_sort(history->numbered, history->numbered_count, sizeof *history->numbered);
}

void history_complete(struct history *history)
{
    history_find_sends(history);
    if (history->by_pattern && senders_count_alone(history) && !seqs_are_positions(history)) {
        forget_seqs(history);
    }
    list_numbered(history);
    match_transfers(history);
    history_set_clocks(history);
    history_find_repeats(history);
    history_find_incarnations(history);
    find_subjects(history);
    history_order_sends(history);
    history_find_roles(history);
    history_find_lost_links(history);
    history_apply_lost_links(history);
    history->running = history->running || is_running(history);
    history_find_gaps(history);
    history_find_left_out(history);
    history_check_beginning(history);
    mark_late_interventions(history);
}
