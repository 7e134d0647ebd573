/* Clauses that explain why a command came late or not at all. Each names a cause only if a log line proves
 * it. */
#include "lab/judge/judge_parts.h"
#include "lab/plan/part_plan.h"

void explain_order_at(struct verdict *verdict, const struct life *life, uint32_t earlier, uint32_t later)
{
    verdict_explain(verdict, _("{1} delivered {2} before {3}"), the_process(life->process),
                    the_command(earlier), the_command(later));
    verdict_cite(verdict, life_delivery(life, earlier), life_delivery(life, later));
}

void explain_shared_number(struct verdict *verdict, uint32_t one, uint32_t other)
{
    verdict_explain(verdict, _("number {1} is {2} at {3} and {4} at {5}: the number was used twice"),
                    the_count(verdict->history->events[one].seq), the_logged(one), the_writer(one),
                    the_logged(other), the_writer(other));
    verdict_cite(verdict, one, other);
}

/* Returns the process's first receive line for the command, or HISTORY_NONE. The command HISTORY_NONE matches
 * any. */
static uint32_t find_arrival(const struct history *history, uint32_t process, uint32_t command)
{
    const struct process *log = &history->processes[process];

    for (size_t i = 0; i < log->event_count; i++) {
        const struct event *event = &history->events[log->events[i]];
        if (event->kind == EVENT_RECEIVE && (event->command == command || command == HISTORY_NONE)) {
            return log->events[i];
        }
    }
    return HISTORY_NONE;
}

static int64_t end_of_delay(const struct event *event)
{
    bool plausible = event->fault.delay_ms > 0 && event->fault.delay_ms <= INT32_MAX;
    return event->wall_us + (plausible ? event->fault.delay_ms * 1000 : 0);
}

/* Returns the fault that kept `overtaken` from the process until `by` was due, or HISTORY_NONE. On an ordered
 * connection this may be the delay of an earlier command of the same sender. */
static uint32_t find_delay(const struct history *history, const struct life *life, uint32_t by,
                           uint32_t overtaken)
{
    const struct command_record *late = &history->commands[overtaken];
    uint32_t found = HISTORY_NONE;
    uint32_t of_by = history_find_fault(history, life->process, by, "delay");
    int64_t due_us = of_by != HISTORY_NONE ? end_of_delay(&history->events[of_by])
                                           : history_time(history, life_delivery(life, by));
    bool ordered = !history_has_datagrams(history);

    due_us -= 1000; /* delays are logged in whole milliseconds */
    for (uint32_t number = 0; number < history->event_count; number++) {
        const struct event *event = &history->events[number];
        if (event->process != life->process || !history_is_fault(history, event, "delay loss")) {
            continue;
        }
        const struct command_record *delayed = &history->commands[event->command];
        uint32_t position = life_position(life, event->command);
        bool was_sent_before =
            delayed->sender_process == late->sender_process && delayed->send_index < late->send_index;
        bool came_between = position > life_position(life, by) && position < life_position(life, overtaken);
        bool blocks = ordered && was_sent_before && came_between;
        if ((delayed == late || blocks) && event->fault.delay_ms > 0 && end_of_delay(event) >= due_us) {
            found = number;
            due_us = end_of_delay(event);
        }
    }
    return found;
}

static void explain_delay(struct verdict *verdict, uint32_t delay, uint32_t overtaken)
{
    const struct event *event = &verdict->history->events[delay];

    verdict_explain(verdict,
                    history_is_fault(verdict->history, event, "loss")
                        ? _(": the simulated network lost {1} on the way to {3} and repeated it after {2} ms")
                        : _(": the simulated network held {1} back for {2} ms on its way to {3}"),
                    the_command(event->command), the_count(event->fault.delay_ms),
                    the_process(event->process));
    if (event->command != overtaken) {
        verdict_explain(verdict, _("; {1} waited behind that command"), the_command(overtaken));
    }
    verdict_cite(verdict, delay);
}

void explain_overtaking(struct verdict *verdict, const struct life *life, uint32_t by, uint32_t overtaken)
{
    const struct history *history = verdict->history;
    uint32_t process = life->process;
    uint32_t reorder = history_find_fault(history, process, overtaken, "reorder");
    uint32_t delay = find_delay(history, life, by, overtaken);
    uint32_t first = find_arrival(history, process, by);
    uint32_t second = find_arrival(history, process, overtaken);
    bool is_same_sender = history->commands[by].sender == history->commands[overtaken].sender;

    explain_order_at(verdict, life, by, overtaken);
    if (reorder != HISTORY_NONE && (is_same_sender || reorder > life_delivery(life, by))) {
        verdict_explain(verdict,
                        _(": the simulated network brought {1} to {2} only after its sender's next command"),
                        the_command(overtaken), the_process(process));
        verdict_cite(verdict, reorder);
    } else if (delay != HISTORY_NONE) {
        explain_delay(verdict, delay, overtaken);
    } else if (second != HISTORY_NONE && first < second) {
        buffer_add_string(&verdict->story,
                          _(": the commands arrived in that order, and the node did not reorder them"));
        verdict_cite(verdict, first, second);
    }
}

/* Returns true if the process surely became ready only after the command's send. */
static bool joined_later(const struct history *history, uint32_t process, uint32_t command)
{
    int64_t earliest_us = history->processes[process].lives[0].earliest_us;
    uint32_t send = history->commands[command].send_event;

    if (send == HISTORY_NONE || earliest_us == INT64_MAX) {
        return false;
    }
    const struct event *sent = &history->events[send];
    return earliest_us > sent->wall_us + history_slack(history, sent->process, process);
}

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

static uint32_t find_loss_before_order(const struct history *history, uint32_t command)
{
    for (uint32_t number = 0; number < history->event_count; number++) {
        if (history->events[number].command == command && is_lost_before_order(history, number)) {
            return number;
        }
    }
    return HISTORY_NONE;
}

/* Returns true if the delay of this fault had not ended when its process began to stop. */
static bool outlasts_process(const struct history *history, uint32_t fault)
{
    const struct life *life = history_life_of(history, fault);

    return life != NULL && life->left && history->events[fault].fault.delay_ms > 0 &&
           end_of_delay(&history->events[fault]) >= life->leaving_us;
}

/* Returns the delay that still held the command when the process, or a coordinator on the way, stopped; else
 * HISTORY_NONE. On an ordered connection this may be the delay of an earlier command of the same sender. */
static uint32_t find_unfinished_delay(const struct history *history, uint32_t process, uint32_t command)
{
    const struct command_record *missing = &history->commands[command];
    bool ordered = !history_has_datagrams(history);
    uint32_t in_front = HISTORY_NONE;

    for (uint32_t number = 0; number < history->event_count; number++) {
        const struct event *event = &history->events[number];
        bool is_at_coordinator = history->processes[event->process].role == ROLE_AUXILIARY;
        bool is_on_way =
            event->process == process || (is_at_coordinator && missing->delivery == HISTORY_NONE);
        if (!is_on_way || !history_is_fault(history, event, "delay loss") ||
            !outlasts_process(history, number)) {
            continue;
        }
        const struct command_record *delayed = &history->commands[event->command];
        if (delayed == missing) {
            return number;
        }
        if (ordered && delayed->sender_process == missing->sender_process &&
            delayed->send_index < missing->send_index) {
            in_front = number;
        }
    }
    return in_front;
}

void explain_loss(struct verdict *verdict, uint32_t process, uint32_t command)
{
    const struct history *history = verdict->history;
    const struct process *at = &history->processes[process];
    uint32_t fault = history_find_fault(history, process, command, "loss");
    uint32_t hold = history_find_fault(history, process, command, "hold");
    uint32_t arrival = find_arrival(history, process, command);
    uint32_t unordered = find_loss_before_order(history, command);
    uint32_t delay = find_unfinished_delay(history, process, command);

    /* A loss with a delay means that the network sent the message again. */
    if (fault == HISTORY_NONE || history->events[fault].fault.delay_ms > 0) {
        fault = history_find_fault(history, process, command, "partition drop");
    }
    if (arrival != HISTORY_NONE) {
        buffer_add_string(&verdict->story, _(": the command arrived there, and was not applied"));
        verdict_cite(verdict, arrival);
    } else if (unordered != HISTORY_NONE) {
        verdict_explain(verdict, _(": the simulated network lost the command on its way to {1}"),
                        the_writer(unordered));
        verdict_cite(verdict, unordered);
    } else if (fault != HISTORY_NONE) {
        bool lost = !history_is_fault(history, &history->events[fault], "partition");
        buffer_add_string(&verdict->story, lost ? _(": the simulated network lost the command")
                                                : _(": a simulated partition blocked the command"));
        verdict_cite(verdict, fault);
    } else if (joined_later(history, process, command)) {
        verdict_explain(verdict, _(": {1} joined after the command was sent"), the_process(process));
        verdict_cite(verdict, at->events[0]);
    } else if (hold != HISTORY_NONE &&
               history_find_fault(history, process, command, "release") == HISTORY_NONE) {
        buffer_add_string(&verdict->story,
                          _(": the simulated network held the command and never released it"));
        verdict_cite(verdict, hold);
    } else if (delay != HISTORY_NONE) {
        explain_delay(verdict, delay, command);
        verdict_explain(verdict, _("; {1} stopped before that time was over"), the_writer(delay));
    } else if (at->dropped > 0) {
        buffer_add_format(&verdict->story,
                          ngettext(": the node's kernel dropped %" PRIu64 " datagram, possibly this command",
                                   ": the node's kernel dropped %" PRIu64 " datagrams, possibly this command",
                                   at->dropped),
                          at->dropped);
    } else {
        bool logs_arrivals = find_arrival(history, process, HISTORY_NONE) != HISTORY_NONE;
        buffer_add_string(&verdict->story, logs_arrivals
                                               ? _(": the command never arrived there, and no line says why")
                                               : _("; no line says why"));
    }
}

void explain_crash(struct verdict *verdict, const struct life *life)
{
    bool killed = life->kill_event != HISTORY_NONE;
    bool again = life != verdict->history->processes[life->process].last_life;
    struct sentence_part process = the_process(life->process);

    if (killed) {
        verdict_explain(verdict, again ? _("{1} was killed and started again") : _("{1} was killed"),
                        process);
    } else if (life->left) {
        verdict_explain(verdict, again ? _("{1} left and started again") : _("{1} left"), process);
    } else {
        verdict_explain(verdict, again ? _("{1} crashed and started again") : _("{1} crashed"), process);
    }
    verdict_cite(verdict, killed ? life->kill_event : life->events[life->event_count - 1]);
    if (again) {
        uint32_t start = life[1].events[0];
        verdict_cite(verdict, killed ? history_last_restart(verdict->history, start) : HISTORY_NONE, start);
    }
}
