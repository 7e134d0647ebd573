/* Clauses that several counterexamples share. Each names a cause only if a log line proves it. */
#include "lab/judge/judge_parts.h"

void explain_order_at(struct verdict *verdict, const struct incarnation *incarnation, uint32_t earlier,
                      uint32_t later)
{
    verdict_explain(verdict, _("{1} delivered {2} before {3}"), the_process(incarnation->process),
                    the_command(earlier), the_command(later));
    verdict_cite(verdict, incarnation_delivery(incarnation, earlier),
                 incarnation_delivery(incarnation, later));
}

void explain_shared_number(struct verdict *verdict, uint32_t one, uint32_t other)
{
    verdict_explain(verdict, _("number {1} is {2} at {3} and {4} at {5}: the number was used twice"),
                    the_count(verdict->history->events[one].seq), the_logged(one), the_writer(one),
                    the_logged(other), the_writer(other));
    verdict_cite(verdict, one, other);
}

uint32_t find_arrival(const struct history *history, uint32_t process, uint32_t command)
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

int64_t fault_end_us(const struct event *event)
{
    bool plausible = event->fault.delay_ms > 0 && event->fault.delay_ms <= INT32_MAX;
    return event->wall_us + (plausible ? event->fault.delay_ms * 1000 : 0);
}

/* Returns the fault that kept `overtaken` from the process until `by` was due, or HISTORY_NONE. On an ordered
 * connection this may be the delay of an earlier command of the same sender. */
static uint32_t find_delay(const struct history *history, const struct incarnation *incarnation, uint32_t by,
                           uint32_t overtaken)
{
    const struct command_record *late = &history->commands[overtaken];
    uint32_t found = HISTORY_NONE;
    uint32_t of_by = history_find_fault(history, incarnation->process, by, "delay");
    int64_t due_us = of_by != HISTORY_NONE ? fault_end_us(&history->events[of_by])
                                           : history_time(history, incarnation_delivery(incarnation, by));
    bool ordered = !history_has_datagrams(history);

    due_us -= 1000; /* delays are logged in whole milliseconds */
    for (uint32_t number = 0; number < history->event_count; number++) {
        const struct event *event = &history->events[number];
        if (event->process != incarnation->process || !history_is_fault(history, event, "delay loss")) {
            continue;
        }
        const struct command_record *delayed = &history->commands[event->command];
        uint32_t position = incarnation_position(incarnation, event->command);
        bool was_sent_before =
            delayed->sender_process == late->sender_process && delayed->send_index < late->send_index;
        bool came_between = position > incarnation_position(incarnation, by) &&
                            position < incarnation_position(incarnation, overtaken);
        bool blocks = ordered && was_sent_before && came_between;
        if ((delayed == late || blocks) && event->fault.delay_ms > 0 && fault_end_us(event) >= due_us) {
            found = number;
            due_us = fault_end_us(event);
        }
    }
    return found;
}

void explain_delay(struct verdict *verdict, uint32_t delay, uint32_t overtaken)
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

void explain_overtaking(struct verdict *verdict, const struct incarnation *incarnation, uint32_t by,
                        uint32_t overtaken)
{
    const struct history *history = verdict->history;
    uint32_t process = incarnation->process;
    uint32_t reorder = history_find_fault(history, process, overtaken, "reorder");
    uint32_t partition = history_find_fault(history, process, overtaken, "partition");
    uint32_t delay = find_delay(history, incarnation, by, overtaken);
    uint32_t first = find_arrival(history, process, by);
    uint32_t second = find_arrival(history, process, overtaken);
    bool is_same_sender = history->commands[by].sender == history->commands[overtaken].sender;

    explain_order_at(verdict, incarnation, by, overtaken);
    if (reorder != HISTORY_NONE && (is_same_sender || reorder > incarnation_delivery(incarnation, by))) {
        verdict_explain(verdict,
                        _(": the simulated network brought {1} to {2} only after its sender's next command"),
                        the_command(overtaken), the_process(process));
        verdict_cite(verdict, reorder);
    } else if (delay != HISTORY_NONE) {
        explain_delay(verdict, delay, overtaken);
    } else if (second != HISTORY_NONE && partition < first && first < second) {
        verdict_explain(verdict, _(": a simulated partition delayed {1}"), the_command(overtaken));
        verdict_cite(verdict, partition);
    } else if (second != HISTORY_NONE && first < second) {
        buffer_add_string(&verdict->explanation,
                          _(": the commands arrived in that order, and the node did not reorder them"));
        verdict_cite(verdict, first, second);
    }
}

void explain_crash(struct verdict *verdict, const struct incarnation *incarnation)
{
    bool killed = incarnation->kill_event != HISTORY_NONE;
    bool again = incarnation != verdict->history->processes[incarnation->process].last_incarnation;
    struct sentence_part process = the_process(incarnation->process);

    if (killed) {
        verdict_explain(verdict, again ? _("{1} was killed and started again") : _("{1} was killed"),
                        process);
    } else if (incarnation->left) {
        verdict_explain(verdict, again ? _("{1} left and started again") : _("{1} left"), process);
    } else {
        verdict_explain(verdict, again ? _("{1} crashed and started again") : _("{1} crashed"), process);
    }
    verdict_cite(verdict,
                 killed ? incarnation->kill_event : incarnation->events[incarnation->event_count - 1]);
    if (again) {
        uint32_t start = incarnation[1].events[0];
        verdict_cite(verdict, killed ? history_last_restart(verdict->history, start) : HISTORY_NONE, start);
    }
}
