#include "lab/report/drawn_run.h"

#include "common/memory.h"

#include <stdlib.h>

/* ---- causes: the arrows between processes, and the waits on one process ---- */

/* Returns the event if that process logged it, else HISTORY_NONE. */
static uint32_t if_own(const struct history *history, uint32_t event, uint32_t process)
{
    return event != HISTORY_NONE && history->events[event].process == process ? event : HISTORY_NONE;
}

/* Returns the delivery at the node that was asked, if it came before the answer, or else a member's send.
 * Returns HISTORY_NONE if the line completes no open request. */
static uint32_t find_cause_of_answer(const struct history *history, uint32_t answer)
{
    uint32_t number = history->events[answer].command;
    const struct operation *operation = history_operation_of(history, number);
    uint32_t delivery = history_delivery(history, history->commands[number].sender_process, number);

    if (operation == NULL || operation->complete != answer) {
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

/* ---- causes in Paxos ----
 *
 * Its processes log no single messages, but they log the steps of phase 2: the leader's `accept`, and each
 * acceptor's `accepted`. So an arrow leads from the leader to each acceptor, and from the acceptor that
 * completed the majority to each learner. */

/* A step of phase 2, for memory_sort. */
struct step {
    int64_t instance;
    uint32_t rank;
};

static bool is_same_ballot(const struct event *one, const struct event *other)
{
    return one->phase2.round == other->phase2.round && one->phase2.proposer == other->phase2.proposer;
}

static size_t count_acceptors(const struct history *history)
{
    size_t count = 0;

    for (size_t p = 0; p < history->process_count; p++) {
        uint32_t role = history->processes[p].role_name;
        count += role != NAMES_NONE && text_is(history_text(history, role), "acceptor");
    }
    return count;
}

/* Links the `accepted` lines of one ballot to its `accept`, which is `steps[0]`. Stores the line that
 * completed the majority in `decisions`. */
static void follow_ballot(struct drawn_run *run, const struct step *steps, size_t count, size_t majority,
                          uint32_t *decisions)
{
    uint32_t accept = run->order[steps[0].rank];
    size_t votes = 0;

    for (size_t i = 1; i < count && steps[i].instance == steps[0].instance; i++) {
        uint32_t number = run->order[steps[i].rank];
        const struct event *line = &run->history->events[number];
        if (line->kind == EVENT_ACCEPTED && is_same_ballot(line, &run->history->events[accept])) {
            run->drawn[number].cause = accept;
            if (++votes == majority) {
                decisions[accept] = number;
            }
        }
    }
}

/* Returns, for each `accept`, the `accepted` that completed its majority, or HISTORY_NONE. The caller frees
 * the array. */
static uint32_t *link_acceptors(struct drawn_run *run)
{
    const struct history *history = run->history;
    uint32_t *decisions = names_new_none(history->event_count);
    size_t majority = count_acceptors(history) / 2 + 1;
    struct step *steps = memory_new(history->event_count * sizeof *steps);
    size_t count = 0;

    for (uint32_t rank = 0; rank < history->event_count; rank++) {
        const struct event *line = &history->events[run->order[rank]];
        if (line->kind == EVENT_ACCEPT || line->kind == EVENT_ACCEPTED) {
            steps[count++] = (struct step){line->phase2.instance, rank};
        }
    }
    memory_sort(steps, count, sizeof *steps);
    for (size_t i = 0; i < count; i++) {
        if (history->events[run->order[steps[i].rank]].kind == EVENT_ACCEPT) {
            follow_ballot(run, steps + i, count - i, majority, decisions);
        }
    }
    free(steps);
    return decisions;
}

/* A leader logs the `send` of each command of an instance, and then the instance's `accept`. Sets each
 * command's earliest decision. */
static void find_decisions(const struct drawn_run *run, const struct process *leader,
                           const uint32_t *of_accept, uint32_t *of_command)
{
    uint32_t decision = HISTORY_NONE;

    for (size_t i = leader->event_count; i > 0; i--) {
        const struct event *line = &run->history->events[leader->events[i - 1]];
        if (line->kind == EVENT_ACCEPT || line->kind == EVENT_START) {
            decision = of_accept[leader->events[i - 1]];
        } else if (line->kind == EVENT_SEND && decision != HISTORY_NONE) {
            uint32_t *known = &of_command[line->command];
            if (*known == HISTORY_NONE || run->drawn[decision].rank < run->drawn[*known].rank) {
                *known = decision;
            }
        }
    }
}

static void trace_paxos(struct drawn_run *run)
{
    const struct history *history = run->history;
    uint32_t *of_accept = link_acceptors(run);
    uint32_t *of_command = names_new_none(history->command_count);

    for (size_t p = 0; p < history->process_count; p++) {
        find_decisions(run, &history->processes[p], of_accept, of_command);
    }
    for (uint32_t number = 0; number < history->event_count; number++) {
        const struct event *line = &history->events[number];
        if (line->kind != EVENT_DELIVER) {
            continue;
        }
        /* No message goes from a proposer to a learner, so a delivery without a decision has no arrow. */
        uint32_t decision = of_command[line->command];
        bool is_earlier = decision != HISTORY_NONE && run->drawn[decision].rank < run->drawn[number].rank;
        run->drawn[number].cause = is_earlier ? decision : HISTORY_NONE;
    }
    free(of_accept);
    free(of_command);
}

/* ---- the run ---- */

/* Gives each delivery of a life its place in that life's column. */
static void line_up(struct drawn_run *run, uint32_t number)
{
    const struct history *history = run->history;
    const struct life *life = &history->lives[number];
    struct order_column *column = &run->columns[number];

    column->comparable = true;
    for (size_t i = 0; i < life->event_count; i++) {
        const struct event *event = &history->events[life->events[i]];
        if (event->kind != EVENT_DELIVER) {
            continue;
        }
        bool has_usable_seq = event->seq > column->last && event->seq <= (int64_t)history->command_count;
        column->last = has_usable_seq ? (uint32_t)event->seq : column->last + 1;
        column->comparable &= life->number == 1 || event->seq != LOG_RECORD_NO_NUMBER;
        run->drawn[life->events[i]].place = column->last;
        run->drawn[life->events[i]].life = number;
    }
}

void drawn_run_open(struct drawn_run *run, const struct report *report)
{
    const struct history *history = &report->history;
    uint32_t *arrivals = names_new_none(history->command_count);
    uint32_t *losses = names_new_none(history->command_count);

    *run = (struct drawn_run){.report = report, .history = history, .price = price_of(history)};
    run->order = history_sort_events(history);
    run->drawn = memory_new_zeroed(history->event_count, sizeof *run->drawn);
    run->columns = memory_new_zeroed(history->life_count, sizeof *run->columns);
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
    if (run->price.transport == TRANSPORT_PAXOS) {
        trace_paxos(run);
    }
    for (uint32_t i = 0; i < history->life_count; i++) {
        line_up(run, i);
    }
}

void drawn_run_free(struct drawn_run *run)
{
    free(run->drawn);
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
