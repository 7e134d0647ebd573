/* Gap-free seq: commands and numbers match one to one, across crashes and epochs. Each incarnation delivers
 * the numbers in sequence, except for those in an installed state. Epochs never decrease. */
#include "lab/judge/judge_parts.h"

/* What the logs may not show. A doubt decides the verdict only if no check finds a violation. */
struct doubts {
    bool about_epochs;
    bool about_numbers;
};

/* Returns a line with the command's number, preferably a delivery. */
static uint32_t line_about(const struct history *history, uint32_t number)
{
    const struct command_record *command = &history->commands[number];
    bool same = command->delivery != HISTORY_NONE && history->events[command->delivery].seq == command->seq;

    return same ? command->delivery : command->seq_event;
}

/* ---- one number, one command ---- */

static void check_one_to_one(const struct history *history, struct verdict *verdict)
{
    for (size_t i = 0; i < history->renumbering_count; i++) {
        const struct event *line = &history->events[history->renumberings[i]];
        const struct command_record *command = &history->commands[line->command];
        if (verdict_break(verdict)) {
            verdict_explain(
                verdict, _("{1} has number {2} at {3} and number {4} at {5}: the command was ordered twice"),
                the_command(line->command), the_count(command->seq), the_writer(command->seq_event),
                the_count(line->seq), the_process(line->process));
            verdict_cite(verdict, command->seq_event, history->renumberings[i]);
        }
    }
    for (size_t i = 1; i < history->numbered_count; i++) {
        const struct numbered *one = &history->numbered[i - 1];
        const struct numbered *other = &history->numbered[i];
        if (one->seq == other->seq && verdict_break(verdict)) {
            explain_shared_number(verdict, line_about(history, one->command),
                                  line_about(history, other->command));
        }
    }
}

bool deliveries_conflict(const struct history *history, uint32_t one, uint32_t other)
{
    uint32_t command = history->events[one].command;
    const struct command_record *first = history_command_at(history, one);
    const struct command_record *second = history_command_at(history, other);

    if (command != history->events[other].command) {
        return true;
    }
    return history->commands[command].named_by_seq &&
           (first->type_name != second->type_name || first->key != second->key ||
            first->value != second->value);
}

/* Finds two commands that were delivered under one number. If only the seq identifies a command, the history
 * has stored them as variants of one command. */
static void check_contents(const struct history *history, struct verdict *verdict)
{
    bool *is_counted = memory_new_zeroed(history->command_count, sizeof *is_counted);

    for (uint32_t number = 0; history->variant_count > 0 && number < history->event_count; number++) {
        const struct event *line = &history->events[number];
        if (line->kind != EVENT_DELIVER || is_counted[line->command]) {
            continue;
        }
        uint32_t first = history->commands[line->command].delivery;
        is_counted[line->command] = first != HISTORY_NONE && deliveries_conflict(history, first, number);
        if (is_counted[line->command] && verdict_break(verdict)) {
            explain_shared_number(verdict, first, number);
        }
    }
    free(is_counted);
}

/* ---- epochs ---- */

/* `highest` is the line with the highest epoch so far; HISTORY_NONE before the first. */
static void check_epoch(struct verdict *verdict, struct doubts *doubts, uint32_t *highest, uint32_t line)
{
    const struct event *events = verdict->history->events;

    if (events[line].epoch == LOG_RECORD_NO_NUMBER) {
        /* A screen shows a delivery of epoch 1 like one that has no epoch. */
        bool may_be_epoch_1 = events[line].kind == EVENT_DELIVER &&
                              verdict->history->processes[events[line].process].is_from_screen;
        if (may_be_epoch_1 && *highest != HISTORY_NONE && events[*highest].epoch != 1) {
            doubts->about_epochs = true;
        }
    } else if (*highest == HISTORY_NONE || events[line].epoch >= events[*highest].epoch) {
        *highest = line;
    } else if (verdict_break(verdict)) {
        verdict_explain(verdict,
                        _("{1} has number {2} from the older epoch {3}, after number {4} from epoch {5}"),
                        the_writer(line), the_count(events[line].seq), the_count(events[line].epoch),
                        the_count(events[*highest].seq), the_count(events[*highest].epoch));
        verdict_cite(verdict, line, *highest);
    }
}

/* ---- one after the other ---- */

/* `last` is the line with the previous number, or HISTORY_NONE. */
static void explain_jump(struct verdict *verdict, uint32_t last, uint32_t event, int64_t expected)
{
    const struct history *history = verdict->history;
    const struct numbered *left_out = history->numbered;

    verdict_cite(verdict, last, event);
    if (last == HISTORY_NONE) {
        verdict_explain(verdict, _("{1} delivered {2} first"), the_writer(event), the_place(event));
    } else {
        verdict_explain(verdict,
                        history->events[last].kind == EVENT_RECOVER
                            ? _("{1} delivered {2} right after a state up to {3}")
                            : _("{1} delivered {2} right after {3}"),
                        the_writer(event), the_place(event), the_place(last));
    }
    while (left_out->seq < expected && left_out < &history->numbered[history->numbered_count - 1]) {
        left_out++;
    }
    if (history->events[event].seq < expected) {
        buffer_add_string(&verdict->explanation, _(": the numbers went back"));
    } else if (left_out->seq != expected) {
        verdict_explain(verdict, _(": number {1} is missing, there and in every log"), the_count(expected));
    } else {
        verdict_explain(verdict, _(": the node skipped number {1}, {2}"), the_count(expected),
                        the_command(left_out->command));
        verdict_cite(verdict, line_about(history, left_out->command));
    }
}

/* Returns true if a command may have been sent before `event`, and no line shows its number. */
static bool follows_unnumbered(const struct history *history, uint32_t event)
{
    for (size_t c = 0; c < history->command_count; c++) {
        const struct command_record *command = &history->commands[c];
        if (command->seq_event == HISTORY_NONE && command->send_event != HISTORY_NONE &&
            !history_is_before(history, event, command->send_event)) {
            return true;
        }
    }
    return false;
}

static void check_number(struct verdict *verdict, uint32_t last, uint32_t line, int64_t expected)
{
    const struct event *event = &verdict->history->events[line];
    bool may_lack_lines = verdict->history->processes[event->process].truncated;
    bool skips = event->seq > expected && !may_lack_lines;

    if ((event->seq < expected || skips) && verdict_break(verdict)) {
        explain_jump(verdict, last, line, expected);
    }
}

/* An incarnation's first delivery must have the lowest number of all logs, if its log shows its start. */
static void check_first_number(struct verdict *verdict, struct doubts *doubts,
                               const struct incarnation *incarnation, uint32_t line)
{
    const struct history *history = verdict->history;
    const struct event *event = &history->events[line];
    bool from_start = history->events[incarnation->events[0]].kind == EVENT_START ||
                      event->ordem_local == process_first_count(&history->processes[incarnation->process]);
    int64_t lowest = history->numbered[0].seq;

    if (from_start) {
        check_number(verdict, HISTORY_NONE, line, lowest);
    } else if (event->seq > lowest) {
        doubts->about_numbers = true;
    }
    /* A lowest seq above 1 may continue an earlier run. But all nodes may also have skipped commands. */
    if (lowest > 1 && follows_unnumbered(history, line)) {
        doubts->about_numbers = true;
    }
}

static void check_incarnation(struct verdict *verdict, struct doubts *doubts,
                              const struct incarnation *incarnation)
{
    const struct history *history = verdict->history;
    uint32_t last = HISTORY_NONE; /* the line with the previous number */
    uint32_t highest_epoch = HISTORY_NONE;

    for (size_t i = 0; i < incarnation->event_count; i++) {
        uint32_t line = incarnation->events[i];
        const struct event *event = &history->events[line];
        bool has_seq = event->seq != LOG_RECORD_NO_NUMBER;
        if (event->kind == EVENT_RECOVER && has_seq) {
            last = line;
        } else if (event->kind != EVENT_DELIVER) {
            continue;
        } else if (has_seq && last == HISTORY_NONE) {
            check_first_number(verdict, doubts, incarnation, line);
            last = line;
        } else if (has_seq) {
            check_number(verdict, last, line, history->events[last].seq + 1);
            last = line;
        } else if (last == HISTORY_NONE && !history->trusted) {
            doubts->about_numbers = true; /* the line may have had seq 0, which the reader treats as no seq */
        } else if (verdict_break(verdict)) {
            verdict_explain(verdict,
                            history->commands[event->command].has_seq_zero
                                ? _("{1} delivered {2} with the number 0, but seq must begin at 1")
                                : _("{1} delivered {2} without a number"),
                            the_writer(line), the_command(event->command));
            verdict_cite(verdict, line);
        }
        check_epoch(verdict, doubts, &highest_epoch, line);
    }
}

void judge_gap_free(struct judging *judging, struct verdict *verdict)
{
    const struct history *history = judging->history;
    uint32_t highest_epoch = HISTORY_NONE;
    struct doubts doubts = {};

    if (history->numbered_count == 0) {
        verdict_exempt(verdict, _("no command has a seq"));
        return;
    }
    check_one_to_one(history, verdict);
    check_contents(history, verdict);
    for (size_t i = 0; i < history->numbered_count; i++) {
        uint32_t line = history->commands[history->numbered[i].command].seq_event;
        check_epoch(verdict, &doubts, &highest_epoch, line);
    }
    for (size_t i = 0; i < history->incarnation_count; i++) {
        const struct process *process = &history->processes[history->incarnations[i].process];
        if (process->logs_seq) {
            check_incarnation(verdict, &doubts, &history->incarnations[i]);
        } else if (process->delivery_count > 0) { /* other programs need not log numbers */
            doubts.about_numbers = true;
        }
    }
    if (verdict->count > 0) {
        verdict_count(verdict, verdict->count,
                      "in %" PRIu64 " case, a number was reused, skipped or out of order",
                      "in %" PRIu64 " cases, a number was reused, skipped or out of order");
    } else if (doubts.about_epochs) {
        verdict_doubt(verdict, _("a delivery shows no epoch, although an earlier one had an epoch above 1"));
    } else if (doubts.about_numbers) {
        verdict_doubt(verdict,
                      _("the logs do not show the numbers of all commands: log seq with each delivery"));
    } else {
        verdict_count(verdict, history->numbered_count, "%zu command has a unique number, without gaps",
                      "%zu commands have unique numbers, without gaps");
    }
}
