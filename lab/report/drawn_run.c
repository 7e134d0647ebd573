#include "lab/report/drawn_run.h"

#include "common/memory.h"
#include "lab/report/rule_causes.h"

#include <stdlib.h>

/* ---- causes: the arrows between processes, and the waits on one process ---- */

/* Returns the event if that process logged it, else HISTORY_NONE. */
static uint32_t if_own(const struct history *history, uint32_t event, uint32_t process)
{
    return event != HISTORY_NONE && history->events[event].process == process ? event : HISTORY_NONE;
}

/* Returns the delivery at the node that was asked, if it came before the answer, or else a member's send.
 * Returns HISTORY_NONE if the line completes no open request, or without an OK: a timeout is not a message.
 */
static uint32_t find_cause_of_answer(const struct history *history, uint32_t answer)
{
    uint32_t number = history->events[answer].command;
    const struct operation *operation = history_operation_of(history, number);
    uint32_t delivery = history_delivery(history, history->commands[number].sender_process, number);

    if (operation == nullptr || operation->complete != answer || operation->status != OPERATION_OK) {
        return HISTORY_NONE;
    }
    bool in_time =
        delivery != HISTORY_NONE && history_time(history, delivery) <= history_time(history, answer);
    if (in_time) {
        return delivery;
    }
    const struct command_record *command = &history->commands[number];
    return command->send_event == operation->invoke ? command->number_event : command->send_event;
}

/* Finds the cause of an event. Call it for all events of one process, then for those of the next. `arrivals`
 * and `losses` have each command's last receive line and last loss. */
static void trace_event(struct drawn_run *run, uint32_t number, uint32_t *arrivals, uint32_t *losses)
{
    const struct history *history = run->history;
    const struct event *event = &history->events[number];
    struct drawn_event *drawn = &run->drawn[number];

    drawn->cause = history_cause(history, number);
    if (event->command == HISTORY_NONE) {
        return;
    }
    uint32_t arrival = if_own(history, arrivals[event->command], event->process);
    uint32_t loss = if_own(history, losses[event->command], event->process);
    switch (event->kind) {
    case EVENT_RECEIVE:
        drawn->repeated = arrival != HISTORY_NONE;
        arrivals[event->command] = number;
        if (loss != HISTORY_NONE) { /* the message was only late */
            run->drawn[loss].lost = false;
        }
        break;
    case EVENT_FAULT:
        drawn->lost = history_is_fault(history, event, "loss partition");
        losses[event->command] = drawn->lost ? number : loss;
        break;
    case EVENT_HOLD:
    case EVENT_DISCARD:
        drawn->cause = arrival;
        break;
    case EVENT_DELIVER:
    case EVENT_SEND:
        if (arrival != HISTORY_NONE) {
            drawn->cause = arrival;
        }
        break;
    case EVENT_COMPLETE:
        drawn->cause = find_cause_of_answer(history, number);
        break;
    default:
        break;
    }
}

/* ---- the messages that a student's rule adds ---- */

/* True if a node passes on the command of another, or sends its own with a new receiver or stamp. */
static bool is_added_send(const struct history *history, const struct event *line)
{
    if (line->kind != EVENT_SEND || history->processes[line->process].role != ROLE_REPLICA) {
        return false;
    }
    const struct command_record *command = &history->commands[line->command];
    if (command->sender_process != line->process || command->send_event == HISTORY_NONE) {
        return true;
    }
    const struct event *first = &history->events[command->send_event];
    return line->message.stamp != first->message.stamp || line->message.receiver != first->message.receiver;
}

static bool has_added_messages(const struct history *history)
{
    for (size_t i = 0; i < history->event_count; i++) {
        if (event_is_of_rule(&history->events[i]) || is_added_send(history, &history->events[i])) {
            return true;
        }
    }
    return false;
}

/* Returns the commands that the event `cause` is about. A message without a command is drawn as part of
 * these. */
static struct batch inherit_batch(struct drawn_run *run, uint32_t cause)
{
    uint32_t command = run->history->events[cause].command;

    if (command == HISTORY_NONE) {
        return run->drawn[cause].batch;
    }
    *memory_add(run->carried, run->carried_count, run->carried_capacity) = command;
    return batch_since(run, run->carried_count - 1);
}

static void trace_added_messages(struct drawn_run *run)
{
    const struct history *history = run->history;
    uint32_t *causes = rule_find_causes(history, run->order);
    struct names arrived = {}; /* pairs of a send and a process that it has reached */

    for (size_t rank = 0; rank < history->event_count; rank++) {
        uint32_t number = run->order[rank];
        const struct event *line = &history->events[number];
        struct drawn_event *drawn = &run->drawn[number];
        if (causes[number] == HISTORY_NONE) {
            continue;
        }
        if (event_is_of_rule(line)) {
            drawn->cause = causes[number];
            drawn->batch = inherit_batch(run, drawn->cause);
            drawn->lost = line->kind == EVENT_RULE_LOSS;
        } else if (line->kind == EVENT_RECEIVE) {
            const uint32_t way[] = {causes[number], line->process};
            const struct text name = {(const char *)way, sizeof way};
            drawn->cause = causes[number];
            drawn->repeated = names_find(&arrived, name) != NAMES_NONE;
            names_number(&arrived, name);
        }
    }
    names_free(&arrived);
    free(causes);
}

/* ---- the run ---- */

/* Gives each delivery of an incarnation its place in that incarnation's column. */
static void line_up(struct drawn_run *run, uint32_t number)
{
    const struct history *history = run->history;
    const struct incarnation *incarnation = &history->incarnations[number];
    struct order_column *column = &run->columns[number];

    column->comparable = true;
    for (size_t i = 0; i < incarnation->event_count; i++) {
        const struct event *event = &history->events[incarnation->events[i]];
        if (event->kind != EVENT_DELIVER) {
            continue;
        }
        bool has_usable_seq = event->seq > column->last && event->seq <= (int64_t)history->command_count;
        column->last = has_usable_seq ? (uint32_t)event->seq : column->last + 1;
        column->comparable &= incarnation->number == 1 || event->seq != LOG_RECORD_NO_NUMBER;
        run->drawn[incarnation->events[i]].place = column->last;
        run->drawn[incarnation->events[i]].incarnation = number;
    }
}

void drawn_run_open(struct drawn_run *run, const struct report *report)
{
    const struct history *history = &report->history;
    uint32_t *arrivals = names_new_none(history->command_count);
    uint32_t *losses = names_new_none(history->command_count);

    *run = (struct drawn_run){.report = report, .history = history, .cost = run_cost_of(history)};
    run->order = history_sort_events(history);
    run->drawn = memory_new_zeroed(history->event_count, sizeof *run->drawn);
    run->columns = memory_new_zeroed(history->incarnation_count, sizeof *run->columns);
    run->short_commands = memory_new_zeroed(history->command_count, sizeof *run->short_commands);
    run->short_texts = memory_new_zeroed(history->texts.count, sizeof *run->short_texts);
    for (uint32_t rank = 0; rank < history->event_count; rank++) {
        run->drawn[run->order[rank]] = (struct drawn_event){.rank = rank, .cause = HISTORY_NONE};
    }
    if (history->event_count > 0) {
        run->start_us = history_time(history, run->order[0]);
        run->end_us = history_time(history, run->order[history->event_count - 1]);
    }
    for (size_t p = 0; p < history->process_count; p++) {
        for (size_t i = 0; i < history->processes[p].event_count; i++) {
            trace_event(run, history->processes[p].events[i], arrivals, losses);
        }
    }
    free(arrivals);
    free(losses);
    if (run->cost.transport == TRANSPORT_PAXOS) {
        drawn_run_trace_paxos(run);
    } else if (run->cost.transport == TRANSPORT_CHAT && history->transfer_count > 0) {
        drawn_run_trace_chat(run);
    } else if (run->cost.transport != TRANSPORT_CHAT && has_added_messages(history)) {
        trace_added_messages(run);
    }
    for (uint32_t i = 0; i < history->incarnation_count; i++) {
        line_up(run, i);
    }
}

void drawn_run_free(struct drawn_run *run)
{
    free(run->drawn);
    free(run->carried);
    free(run->order);
    free(run->columns);
    free(run->short_commands);
    free(run->short_texts);
    buffer_free(&run->line);
}

struct text drawn_run_line(struct drawn_run *run, uint32_t event)
{
    log_sources_line(&run->report->sources, run->history->events[event].place, &run->line);
    return text_cut(buffer_text(&run->line), TEXT_SHOWN);
}
