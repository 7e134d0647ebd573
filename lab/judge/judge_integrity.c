/* The integrity of reliable broadcast: no duplicates, and no creation. */
#include "lab/judge/judge_parts.h"

/* For two lines with one id. If they name different senders, appends that fact and returns true. */
static bool explain_two_senders(struct verdict *verdict, uint32_t first, uint32_t second)
{
    const struct history *history = verdict->history;
    uint32_t one = history_command_at(history, first)->sender;
    uint32_t other = history_command_at(history, second)->sender;

    if (one == other || one == NAMES_NONE || other == NAMES_NONE) {
        return false;
    }
    verdict_explain(verdict, _("; the id {1} comes with two senders, {2} and {3}"),
                    the_text(names_text(&history->uuids, history->events[first].command)), the_name(one),
                    the_name(other));
    return true;
}

/* ---- no duplicates ---- */

static void explain_duplicate(struct verdict *verdict, uint32_t first, uint32_t second)
{
    const struct history *history = verdict->history;
    const struct event *event = &history->events[first];
    uint32_t fault = history_find_fault(history, event->process, event->command, "duplicate");

    verdict_cite(verdict, first, second);
    verdict_explain(verdict,
                    event->ordem_local == LOG_RECORD_NO_NUMBER
                        ? _("{1} delivered {2} twice")
                        : _("{1} delivered {2} twice, as its commands {3} and {4}"),
                    the_process(event->process), the_command(event->command), the_count(event->ordem_local),
                    the_count(history->events[second].ordem_local));
    if (fault != HISTORY_NONE) {
        buffer_add_string(&verdict->explanation, _(": the simulated network duplicated the command"));
        verdict_cite(verdict, fault);
    }
    explain_two_senders(verdict, first, second);
}

/* A command in the installed state counts as delivered. A repeat without an id may be another command with
 * the same content, so this also sets `ambiguous` and `repeats_content`. The later check of convergence reads
 * the first, and apply_doubts in judge.c reads both. */
static void find_duplicates(struct judging *judging, const struct incarnation *incarnation,
                            struct verdict *verdict)
{
    const struct history *history = judging->history;
    uint32_t install = HISTORY_NONE;

    for (size_t i = 0; i < incarnation->event_count; i++) {
        uint32_t number = incarnation->events[i];
        const struct event *event = &history->events[number];
        if (event->kind == EVENT_RECOVER && event->seq != LOG_RECORD_NO_NUMBER) {
            install = number;
        }
        if (event->kind != EVENT_DELIVER) {
            continue;
        }
        uint32_t first = incarnation_delivery(incarnation, event->command);
        bool is_installed = install != HISTORY_NONE && event->seq != LOG_RECORD_NO_NUMBER &&
                            event->seq <= history->events[install].seq;
        if (first != number) {
            const struct command_record *command = &history->commands[event->command];
            judging->ambiguous |= command->unnamed && command->sends == 0;
            judging->repeats_content |= command->unnamed;
            if (verdict_break(verdict)) {
                explain_duplicate(verdict, first, number);
            }
        } else if (is_installed && verdict_break(verdict)) {
            verdict_explain(
                verdict,
                _("{1} delivered {2}, which is number {3}, although it had installed a state that "
                  "holds everything up to {4}"),
                the_process(event->process), the_command(event->command), the_count(event->seq),
                the_count(history->events[install].seq));
            verdict_cite(verdict, install, number);
        }
    }
}

void judge_no_duplicates(struct judging *judging, struct verdict *verdict)
{
    for (size_t i = 0; i < judging->history->incarnation_count; i++) {
        find_duplicates(judging, &judging->history->incarnations[i], verdict);
    }
    if (verdict->count == 0 && judging->history->has_copies) {
        verdict_doubt(verdict, _("a deliver line occurs twice: either the line or the delivery was repeated; "
                                 "pass the original logs, each once"));
        return;
    }
    verdict_conclude(verdict, "%" PRIu64 " delivery repeats an earlier one",
                     "%" PRIu64 " deliveries repeat an earlier one",
                     _("no command was delivered twice at a node"));
}

/* ---- no creation ---- */

/* `second` is a line that contradicts the first line about its command. */
static void explain_altered(struct verdict *verdict, uint32_t second)
{
    const struct history *history = verdict->history;
    uint32_t command = history->events[second].command;
    uint32_t first = history->commands[command].first_event;

    verdict_cite(verdict, first, second);
    verdict_explain(verdict,
                    history->events[second].kind == EVENT_DISCARD
                        ? _("two commands have the id {1}: {2} logged {3}, and {4} discarded {5} as a repeat")
                        : _("command {1} was altered: {2} logged {3}, and {4} logged {5}"),
                    the_text(names_text(&history->uuids, command)), the_writer(first), the_logged(first),
                    the_writer(second), the_logged(second));
    if (explain_two_senders(verdict, first, second) && history->by_pattern) {
        return; /* the causes below are those of Ordem's own programs */
    }
    buffer_add_string(&verdict->explanation,
                      _(". The usual causes of two commands with one id are a repeated curl with the same "
                        "timestamp, or an acknowledgement that was copied from a command"));
}

/* A client may reuse an id for another command, which Paxos then refuses. Sets `is_settled` for each such id
 * if all nodes delivered the same one of the commands that were sent with it. */
static void find_refusals(const struct history *history, bool *is_settled)
{
    bool *is_altered = memory_new_zeroed(history->command_count, sizeof *is_altered);

    for (uint32_t e = 0; e < history->event_count; e++) {
        const struct event *line = &history->events[e];
        const struct command_record *command =
            line->command != HISTORY_NONE ? &history->commands[line->command] : nullptr;
        if (command == nullptr || !command->is_refused || command->delivery == HISTORY_NONE) {
            continue;
        }
        bool is_as_delivered = commands_have_same_fields(history_command_at(history, e),
                                                         history_command_at(history, command->delivery));
        is_settled[line->command] |= is_as_delivered && (line->kind == EVENT_SEND || command->sends == 0);
        is_altered[line->command] |= !is_as_delivered && line->kind == EVENT_DELIVER;
    }
    for (size_t c = 0; c < history->command_count; c++) {
        is_settled[c] &= !is_altered[c];
    }
    free(is_altered);
}

/* Counts each id once, although many lines may contradict its first. Returns how many of them are two
 * commands: a node has discarded the second as a repeat. */
static uint64_t find_altered(const struct history *history, bool *is_counted, struct verdict *verdict)
{
    uint64_t reused = 0;

    if (history->variant_count > 0) {
        find_refusals(history, is_counted);
    }
    for (size_t i = 0; i < history->variant_count; i++) {
        uint32_t line = history->variants[i].first_event;
        uint32_t command = history->events[line].command;
        if (is_counted[command]) {
            continue;
        }
        is_counted[command] = true;
        reused += history->events[line].kind == EVENT_DISCARD;
        if (verdict_break(verdict)) {
            explain_altered(verdict, line);
        }
    }
    return reused;
}

void judge_no_creation(struct judging *judging, struct verdict *verdict)
{
    const struct history *history = judging->history;
    uint64_t unlogged = 0; /* send lines are not numbered, so a lost one leaves no trace */
    bool *is_counted = memory_new_zeroed(history->command_count + 1, sizeof *is_counted);
    uint64_t reused = find_altered(history, is_counted, verdict);

    for (uint32_t c = 0; c < history->command_count; c++) {
        const struct command_record *command = &history->commands[c];
        if (command->delivery == HISTORY_NONE || command->operation != HISTORY_NONE ||
            command->sender_process == HISTORY_NONE || command->at_sender || is_counted[c]) {
            continue;
        }
        /* No client requested this delivered command, and its sender's log never mentions it. */
        const struct process *sender = &history->processes[command->sender_process];
        if (sender->send_count == 0 || sender->truncated) {
            continue;
        }
        if (sender->has_crashed || !history->trusted || history->running) {
            unlogged++;
        } else if (verdict_break(verdict)) {
            verdict_explain(verdict,
                            _("{1} delivered {2} in the name of {3}, but {3} never sent that command"),
                            the_writer(command->delivery), the_command(c),
                            the_process(command->sender_process));
            verdict_cite(verdict, command->delivery);
        }
    }
    free(is_counted);
    if (reused > 0 && reused == verdict->count) {
        verdict_count(verdict, reused, "%" PRIu64 " id belongs to two different commands",
                      "%" PRIu64 " ids each belong to two different commands");
    } else if (verdict->count > 0) {
        verdict_count(verdict, verdict->count,
                      "%" PRIu64 " command was altered, or delivered without being sent",
                      "%" PRIu64 " commands were altered, or delivered without being sent");
    } else if (unlogged > 0 && judging->judgement->inherited_seq > 0) {
        verdict_doubt_inherited(verdict, judging->judgement->inherited_seq);
    } else if (unlogged > 0) {
        verdict->outcome = OUTCOME_UNKNOWN;
        verdict_count(verdict, unlogged,
                      "%" PRIu64 " delivered command has no send line: the line is missing, or the command "
                      "was invented; log each send",
                      "%" PRIu64 " delivered commands have no send line: lines are missing, or the commands "
                      "were invented; log each send");
    } else {
        buffer_add_string(&verdict->finding, _("every command delivered was sent, and arrived unaltered"));
    }
}
