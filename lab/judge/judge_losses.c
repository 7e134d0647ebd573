/* Explains why a process did not deliver a command. Every verdict that rests on a missing delivery asks here.
 *
 * Each cause has a function. If the logs show that cause, the function appends its clause, cites the lines
 * and returns true. explain_loss tries them in turn, from the most direct evidence to the least. */
#include "lab/judge/judge_parts.h"
#include "lab/plan/part_plan.h"

struct missing {
    struct verdict *verdict;
    const struct history *history;
    uint32_t process, command;
    const struct command_record *record;
    const struct event *sent;
};

/* ---- the end of an incarnation ---- */

/* Returns true if the incarnation crashed or stopped while a message may have been in transit. The message
 * left at `sent`, and was due at `due_us`. */
static bool ends_in_transit(const struct incarnation *incarnation, const struct event *sent, int64_t due_us)
{
    if (incarnation == nullptr || !(incarnation->crashed || incarnation->left)) {
        return false;
    }
    int64_t end_us =
        incarnation->crashed ? MAX(incarnation->crashed_us, incarnation->last_us) : incarnation->last_us;
    return sent->wall_us <= end_us && due_us + HISTORY_TRANSIT_US >= incarnation->leaving_us;
}

/* Appends ": node2 was killed", and the consequence. */
static void explain_end(const struct missing *missing, const struct incarnation *incarnation,
                        const char *consequence)
{
    buffer_add_string(&missing->verdict->explanation, ": ");
    explain_crash(missing->verdict, incarnation);
    buffer_add_string(&missing->verdict->explanation, consequence);
}

/* ---- the simulated network ---- */

bool is_lost_before_order(const struct history *history, uint32_t event)
{
    const struct event *line = &history->events[event];

    if (!history_is_fault(history, line, "drop")) {
        return false;
    }
    const struct process *receiver = &history->processes[line->process];
    const struct command_record *command = &history->commands[line->command];
    return receiver->role == ROLE_AUXILIARY &&
           part_has(history_text(history, receiver->part), HAS_SEQUENCER) &&
           command->number_event == HISTORY_NONE && command->delivery == HISTORY_NONE;
}

static bool blame_loss_before_order(const struct missing *missing)
{
    const struct history *history = missing->history;

    for (uint32_t event = 0; event < history->event_count; event++) {
        if (history->events[event].command == missing->command && is_lost_before_order(history, event)) {
            verdict_explain(missing->verdict, _(": the simulated network lost the command on its way to {1}"),
                            the_writer(event));
            verdict_cite(missing->verdict, event);
            return true;
        }
    }
    return false;
}

static uint32_t find_fault(const struct missing *missing, const char *kinds)
{
    return history_find_fault(missing->history, missing->process, missing->command, kinds);
}

static bool blame_loss(const struct missing *missing)
{
    const struct history *history = missing->history;
    uint32_t fault = find_fault(missing, "loss");

    /* A loss with a delay means that the network sent the message again. */
    if (fault == HISTORY_NONE || history->events[fault].fault.delay_ms > 0) {
        fault = find_fault(missing, "partition drop");
    }
    if (fault == HISTORY_NONE) {
        return false;
    }
    buffer_add_string(&missing->verdict->explanation,
                      history_is_fault(history, &history->events[fault], "partition")
                          ? _(": a simulated partition blocked the command")
                          : _(": the simulated network lost the command"));
    verdict_cite(missing->verdict, fault);
    return true;
}

static bool blame_hold(const struct missing *missing)
{
    uint32_t hold = find_fault(missing, "hold");

    if (hold == HISTORY_NONE || find_fault(missing, "release") != HISTORY_NONE) {
        return false;
    }
    const struct incarnation *holder = history_incarnation_of(missing->history, hold);
    if (history_has_datagrams(missing->history) && holder != nullptr && holder->crashed) {
        explain_end(missing, holder, _(", and the held datagram was lost with it"));
    } else {
        buffer_add_string(&missing->verdict->explanation,
                          _(": the simulated network held the command and never released it"));
    }
    verdict_cite(missing->verdict, hold);
    return true;
}

/* Returns true if the delay of this fault had not ended when its process crashed or began to stop. */
static bool outlasts_process(const struct history *history, uint32_t fault)
{
    const struct incarnation *incarnation = history_incarnation_of(history, fault);
    int64_t end_us = fault_end_us(&history->events[fault]);

    if (incarnation == nullptr || history->events[fault].fault.delay_ms <= 0) {
        return false;
    }
    return (incarnation->left && end_us >= incarnation->leaving_us) ||
           (incarnation->crashed && end_us >= incarnation->crashed_us);
}

/* Returns the delay that still held the command when the process, or a sequencer on the way, ended; else
 * HISTORY_NONE. On an ordered connection this may be the delay of an earlier command of the same sender. */
static uint32_t find_unfinished_delay(const struct history *history, uint32_t process, uint32_t command)
{
    const struct command_record *missing = &history->commands[command];
    bool ordered = !history_has_datagrams(history);
    uint32_t in_front = HISTORY_NONE;

    for (uint32_t number = 0; number < history->event_count; number++) {
        const struct event *event = &history->events[number];
        bool is_at_auxiliary = history->processes[event->process].role == ROLE_AUXILIARY;
        bool is_on_way = event->process == process || (is_at_auxiliary && missing->delivery == HISTORY_NONE);
        if (!is_on_way || !history_is_fault(history, event, "delay loss") ||
            !outlasts_process(history, number)) {
            continue;
        }
        const struct command_record *delayed = &history->commands[event->command];
        if (delayed == missing) {
            return number;
        }
        if (ordered && history_incarnation_of(history, number)->left &&
            delayed->sender_process == missing->sender_process && delayed->send_index < missing->send_index) {
            in_front = number;
        }
    }
    return in_front;
}

static bool blame_delay(const struct missing *missing)
{
    struct verdict *verdict = missing->verdict;
    uint32_t delay = find_unfinished_delay(missing->history, missing->process, missing->command);

    if (delay == HISTORY_NONE) {
        return false;
    }
    const struct incarnation *incarnation = history_incarnation_of(missing->history, delay);
    explain_delay(verdict, delay, missing->command);
    if (incarnation->kill_event != HISTORY_NONE) {
        verdict_explain(verdict, _("; {1} was killed during that delay"), the_writer(delay));
        verdict_cite(verdict, incarnation->kill_event);
    } else if (incarnation->crashed) {
        verdict_explain(verdict, _("; {1} crashed during that delay"), the_writer(delay));
    } else {
        verdict_explain(verdict, _("; {1} stopped before that time was over"), the_writer(delay));
    }
    return true;
}

/* ---- the processes on the way ---- */

/* Returns true if a later command of the same sender reached a replica. The way there still worked then. */
static bool is_overtaken(const struct missing *missing)
{
    const struct history *history = missing->history;

    for (size_t c = 0; c < history->command_count && missing->record->send_index > 0; c++) {
        const struct command_record *other = &history->commands[c];
        if (other->sender_process == missing->record->sender_process &&
            other->send_index > missing->record->send_index && other->delivery != HISTORY_NONE) {
            return true;
        }
    }
    return false;
}

static bool blame_sequencer(const struct missing *missing)
{
    const struct history *history = missing->history;
    const struct incarnation *ended = nullptr;

    if (missing->record->delivery != HISTORY_NONE || is_overtaken(missing)) {
        return false;
    }
    for (uint32_t p = 0; p < history->process_count; p++) {
        const struct incarnation *incarnation = history->processes[p].last_incarnation;
        if (incarnation == nullptr ||
            !text_is(history_text(history, history->processes[p].role_name), "sequencer")) {
            continue;
        }
        if (!incarnation->crashed &&
            !(incarnation->left && incarnation->leaving_us < missing->sent->wall_us)) {
            return false; /* this one could have ordered the command */
        }
        ended = incarnation;
    }
    if (ended != nullptr) {
        explain_end(missing, ended, _(", so no node got the command with a number"));
    }
    return ended != nullptr;
}

/* RabbitMQ has no log, so only the lab's lines show that it was down at the end. */
static bool blame_broker(const struct missing *missing)
{
    const struct history *history = missing->history;
    uint32_t kill = HISTORY_NONE;

    for (size_t i = 0; i < history->intervention_count; i++) {
        const struct event *event = &history->events[history->interventions[i].event];
        struct text target = history_text(history, event->target);
        if (text_skip(&target, "broker")) {
            kill = event->kind == EVENT_KILL ? history->interventions[i].event : HISTORY_NONE;
        }
    }
    if (kill == HISTORY_NONE || is_overtaken(missing)) {
        return false;
    }
    verdict_explain(missing->verdict, _(": {1} was killed, and may still have held the command"),
                    the_name(history->events[kill].target));
    verdict_cite(missing->verdict, kill);
    return true;
}

static bool blame_missing_send(const struct missing *missing)
{
    if (!command_stayed_local(missing->history, missing->command)) {
        return false;
    }
    verdict_explain(missing->verdict, _(": {1} applied it and never sent it"),
                    the_writer(missing->record->delivery));
    return true;
}

static bool blame_sender(const struct missing *missing)
{
    uint32_t send = missing->record->send_event;
    const struct incarnation *incarnation =
        send != HISTORY_NONE ? history_incarnation_of(missing->history, send) : nullptr;

    if (incarnation == nullptr || !incarnation->crashed ||
        !ends_in_transit(incarnation, missing->sent, missing->sent->wall_us)) {
        return false;
    }
    explain_end(missing, incarnation, _(", and may not have finished sending the command"));
    return true;
}

/* ---- the receiver ---- */

static bool blame_receiver(const struct missing *missing)
{
    const struct history *history = missing->history;
    uint32_t arrival = find_arrival(history, missing->process, missing->command);

    if (arrival == HISTORY_NONE) {
        return false;
    }
    const struct incarnation *incarnation = history_incarnation_of(history, arrival);
    buffer_add_string(&missing->verdict->explanation, _(": the command arrived there, and was not applied"));
    verdict_cite(missing->verdict, arrival);
    if (incarnation->crashed) {
        buffer_add_string(&missing->verdict->explanation, _("; then "));
        explain_crash(missing->verdict, incarnation);
    }
    return true;
}

static bool blame_late_start(const struct missing *missing)
{
    const struct incarnation *first = &missing->history->processes[missing->process].incarnations[0];
    int64_t slack_us = history_slack(missing->history, missing->sent->process, missing->process);

    if (missing->record->send_event == HISTORY_NONE || first->earliest_us == INT64_MAX ||
        first->earliest_us <= missing->sent->wall_us + slack_us) {
        return false;
    }
    verdict_explain(missing->verdict, _(": {1} joined after the command was sent"),
                    the_process(missing->process));
    verdict_cite(missing->verdict, first->events[0]);
    return true;
}

static bool blame_absence(const struct missing *missing)
{
    const struct incarnation *incarnation =
        find_absence(missing->history, missing->process, missing->sent, SURELY_CRASHED);

    if (incarnation == nullptr) {
        incarnation = find_absence(missing->history, missing->process, missing->sent, SURELY_STOPPED);
    }
    if (incarnation != nullptr) {
        explain_end(missing, incarnation, _(", and the command was sent while it was down"));
    }
    return incarnation != nullptr;
}

static bool blame_end_in_transit(const struct missing *missing)
{
    const struct process *log = &missing->history->processes[missing->process];
    uint32_t delay = find_fault(missing, "delay loss reorder");
    int64_t due_us =
        delay != HISTORY_NONE ? fault_end_us(&missing->history->events[delay]) : missing->sent->wall_us;

    for (const struct incarnation *incarnation = log->incarnations; incarnation <= log->last_incarnation;
         incarnation++) {
        if (ends_in_transit(incarnation, missing->sent, due_us)) {
            explain_end(missing, incarnation, _(", and the command may still have been on its way"));
            return true;
        }
    }
    return false;
}

static bool blame_kernel(const struct missing *missing)
{
    uint64_t dropped = missing->history->processes[missing->process].dropped;

    if (dropped > 0) {
        buffer_add_format(&missing->verdict->explanation,
                          ngettext(": the node's kernel dropped %" PRIu64 " datagram, possibly this command",
                                   ": the node's kernel dropped %" PRIu64 " datagrams, possibly this command",
                                   dropped),
                          dropped);
    }
    return dropped > 0;
}

/* The warning does not say which message it was. */
static bool blame_discard(const struct missing *missing)
{
    uint32_t warning = missing->history->processes[missing->process].discard_warning;

    if (warning != NAMES_NONE) {
        buffer_add_format(&missing->verdict->explanation,
                          _(": the node discarded a message, possibly this command (%.200s)"),
                          _(history_text(missing->history, warning).bytes));
    }
    return warning != NAMES_NONE;
}

/* ---- all causes ---- */

static bool (*const causes[])(const struct missing *) = {
    /* The logs prove these. */
    blame_missing_send, blame_receiver, blame_loss_before_order, blame_loss, blame_late_start, blame_hold,
    blame_delay, blame_sequencer, blame_absence,
    /* They only suggest these, and the clauses say so. */
    blame_kernel, blame_end_in_transit, blame_sender, blame_broker, blame_discard};

void explain_loss(struct verdict *verdict, uint32_t process, uint32_t command)
{
    const struct history *history = verdict->history;
    const struct missing missing = {.verdict = verdict,
                                    .history = history,
                                    .process = process,
                                    .command = command,
                                    .record = &history->commands[command],
                                    .sent = sending_of(history, command)};

    for (size_t i = 0; i < COUNT_OF(causes); i++) {
        if (causes[i](&missing)) {
            return;
        }
    }
    if (find_arrival(history, process, HISTORY_NONE) != HISTORY_NONE) {
        buffer_add_string(&verdict->explanation,
                          _(": the command never arrived there, and the logs do not show the cause"));
    } else {
        verdict->doubt_at = verdict->explanation.length;
        buffer_add_string(&verdict->explanation, _("; the logs do not show the cause"));
    }
}
