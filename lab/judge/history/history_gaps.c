/* Finds the logs that are truncated, doubled or wrongly joined. history_add.c finds the gaps inside a log. */
#include "common/base/words.h"
#include "lab/base/arguments.h"
#include "lab/judge/history/history_steps.h"

#include <inttypes.h>

/* ---- truncated last lines ---- */

/* Returns true if every process of that file crashed. */
static bool ends_in_crash(const struct history *history, uint32_t source)
{
    bool crashed = false;

    for (uint32_t p = 0; p < history->process_count; p++) {
        if (history->processes[p].source == source) {
            const struct incarnation *last = history->processes[p].last_incarnation;
            if (last == nullptr || !last->crashed) {
                return false;
            }
            crashed = true;
        }
    }
    return crashed;
}

static void check_tears(struct history *history)
{
    for (size_t i = 0; i < history->tear_count; i++) {
        const struct tear *tear = &history->tears[i];
        if (!history->running && !ends_in_crash(history, tear->place.source)) {
            struct text file = history_text(history, tear->file);
            history_distrust_source(history, tear->place.source);
            history_add_problem(history, HISTORY_NONE, true,
                                "%.*s: its last line, line %" PRIu32
                                ", is truncated, and no log shows that its node was killed",
                                (int)file.length, file.bytes, tear->place.number);
        }
    }
}

/* ---- repeated lines ---- */

static bool has_each_line_twice(const struct history *history, const struct process *process)
{
    for (size_t i = 0; i + 1 < process->event_count; i += 2) {
        const struct event *one = &history->events[process->events[i]];
        const struct event *next = &history->events[process->events[i + 1]];
        if (one->kind != next->kind || one->command != next->command || one->wall_us != next->wall_us ||
            one->ordem_local != next->ordem_local || one->seq != next->seq) {
            return false;
        }
        if (one->command != HISTORY_NONE &&
            !commands_have_same_fields(history_command_at(history, process->events[i]),
                                       history_command_at(history, process->events[i + 1]))) {
            return false; /* two commands share an id */
        }
    }
    return process->event_count > 0 && process->event_count % 2 == 0;
}

void history_find_repeats(struct history *history)
{
    for (uint32_t p = 0; p < history->process_count; p++) {
        struct process *process = &history->processes[p];
        struct text name = history_process_name(history, p);
        if (process->delivery_count > 0 && has_each_line_twice(history, process)) {
            /* If the log has only deliveries, the node may really have delivered each command twice. */
            process->is_doubled = process->delivery_count < process->event_count;
            history_add_problem(history, p, false,
                                "%.*s's log has each line twice: its logger may have two handlers",
                                (int)name.length, name.bytes);
        } else if (process->repeated_line != 0) {
            history_add_problem(history, p, false, "%.*s's log has a line twice: line %" PRIu32 " is a copy",
                                (int)name.length, name.bytes, process->repeated_line);
        }
    }
}

/* ---- the clients' log ---- */

/* Detects concatenated logs: returns the first client line whose time goes backwards from another client's,
 * or nullptr. If the file has no nodes, only each client's first line counts, because the threads of one
 * process may log slightly out of order. */
static const struct event *find_merged_line(const struct history *history, uint32_t source)
{
    const struct event *above = nullptr;
    bool with_nodes = false;

    for (size_t p = 0; p < history->process_count; p++) {
        with_nodes |= history->processes[p].source == source && history->processes[p].incarnation_count > 0;
    }
    for (uint32_t number = 0; number < history->event_count; number++) {
        const struct event *line = &history->events[number];
        const struct process *client = &history->processes[line->process];
        if (client->role != ROLE_CLIENT || (line->kind != EVENT_INVOKE && line->kind != EVENT_COMPLETE)) {
            continue;
        }
        bool goes_back =
            above != nullptr && above->wall_us > line->wall_us && above->process != line->process;
        if (goes_back && (with_nodes || client->events[0] == number)) {
            return line;
        }
        above = line;
    }
    return nullptr;
}

/* Returns true if the logs name one machine, and its clock was never set back. */
static bool has_one_clock(const struct history *history)
{
    bool named = false;

    for (uint32_t p = 0; p < history->process_count; p++) {
        if (history->processes[p].clock != 0 || history->processes[p].set_back_us != 0) {
            return false;
        }
        named |= history->processes[p].machine != NAMES_NONE;
    }
    /* `set_back_us` ignores small backward steps. Look for them in the clients' lines. */
    for (size_t i = 0; i < history->operation_count; i++) {
        const struct operation *operation = &history->operations[i];
        if (operation->complete != HISTORY_NONE &&
            history_time(history, operation->complete) < history_time(history, operation->invoke)) {
            return false;
        }
    }
    return named;
}

static void check_clients(struct history *history)
{
    uint32_t source = HISTORY_NONE;

    for (size_t p = 0; p < history->process_count; p++) {
        const struct process *process = &history->processes[p];
        if (process->role == ROLE_CLIENT && process->event_count > 0) {
            history->operations_unclear |= source != HISTORY_NONE && source != process->source;
            source = process->source;
        }
    }
    const struct event *line = history->operations_unclear ? nullptr : find_merged_line(history, source);
    history->operations_merged = line != nullptr;
    if (line != nullptr && !has_one_clock(history)) {
        history_distrust_client(history, line,
                                N_("is older than the one above it: logs of several clients were joined"));
    }
}

/* ---- missing start and stop lines ---- */

/* Returns false if the number of the incarnation's first delivery shows that earlier ones are missing. */
static bool has_first_delivery(const struct history *history, const struct incarnation *incarnation)
{
    int64_t first =
        incarnation->delivery_count > 0 ? history->events[incarnation->deliveries[0]].ordem_local : 1;

    return first == 0 || first == 1 || first == LOG_RECORD_NO_NUMBER;
}

/* Returns true if the last line of its file is truncated, which check_tears reports. */
static bool is_torn(const struct history *history, const struct process *process)
{
    for (size_t i = 0; i < history->tear_count; i++) {
        if (history->tears[i].place.source == process->source) {
            return true;
        }
    }
    return false;
}

/* Other programs may log no start or stop at all. A replica's log without one is truncated only if the log of
 * another replica has one, and has the same format. */
static void check_ends(struct history *history)
{
    bool has_start[RECORD_FORMAT_COUNT] = {false};
    bool has_stop[RECORD_FORMAT_COUNT] = {false};

    for (size_t p = 0; p < history->process_count; p++) {
        const struct process *process = &history->processes[p];
        /* Skip the original programs. Their logs are often excerpts, and their counters show which deliveries
         * are missing. */
        if (process->role == ROLE_REPLICA && process->format != RECORD_ORIGINAL) {
            has_start[process->format] |= process->starts > 0;
            has_stop[process->format] |= process->stopped;
        }
    }
    for (uint32_t p = 0; p < history->process_count; p++) {
        struct process *process = &history->processes[p];
        struct text name = history_process_name(history, p);
        bool ends_without_reason = !history->running && process->incarnation_count > 0 && !process->stopped &&
                                   !process->last_incarnation->crashed;
        process->ends_abruptly = ends_without_reason && is_torn(history, process);
        if (process->role != ROLE_REPLICA) {
            continue;
        }
        if (process->starts == 0 &&
            (has_start[process->format] || !has_first_delivery(history, &process->incarnations[0]))) {
            history_add_problem(history, p, true,
                                "%.*s's log lacks its beginning (no start event): it is truncated, or "
                                "LOG_LEVEL was quieter than info",
                                (int)name.length, name.bytes);
        }
        if (ends_without_reason && !is_torn(history, process) && has_stop[process->format]) {
            process->ends_abruptly = true;
            history_add_problem(history, p, true,
                                "%.*s's log has no stop event, unlike the others: it may be truncated; if it "
                                "was killed, add --killed",
                                (int)name.length, name.bytes);
        }
    }
}

void history_suggest_kills(const struct history *history, struct buffer *options)
{
    for (uint32_t p = 0; p < history->process_count; p++) {
        if (history->processes[p].ends_abruptly) {
            buffer_add_string(options, " --killed ");
            argument_quote(history_process_name(history, p).bytes, options);
        }
    }
}

void history_find_gaps(struct history *history)
{
    check_ends(history);
    check_tears(history);
    check_clients(history);
}

/* ---- a shared log without its beginning ---- */

/* Without a start line, its messages still show that a process belongs to the chat: they have a service and a
 * Lamport time. Returns true if one of the chat's servers lacks its start line, and no other has a change. */
static bool recognize_chat(struct history *history)
{
    bool has_unknown_server = false;

    for (size_t i = 0; i < history->transfer_count; i++) {
        const struct transfer_record *transfer = &history->transfers[i];
        struct process *process = &history->processes[history->events[transfer->event].process];
        bool is_of_chat = process->format == RECORD_OWN && transfer->service != NAMES_NONE &&
                          transfer->clock != LOG_RECORD_NO_NUMBER;
        if (is_of_chat && process->starts == 0 && process->role == ROLE_REPLICA) {
            process->part = names_number(&history->texts, text_of(PART_CHAT));
            has_unknown_server = true;
        }
    }
    for (size_t p = 0; p < history->process_count; p++) {
        if (history->processes[p].is_server && history->processes[p].delivery_count > 0) {
            return false;
        }
    }
    return has_unknown_server;
}

/* True if the start line of some incarnation is gone. A rotation alone does not prove that: after the first
 * one, both files remain. */
static bool has_lost_start(const struct history *history)
{
    for (size_t i = 0; i < history->incarnation_count; i++) {
        const struct incarnation *incarnation = &history->incarnations[i];
        bool has_start = history->events[incarnation->events[0]].kind == EVENT_START;
        if (!has_start &&
            (incarnation->delivery_count > 0 || history->processes[incarnation->process].starts == 0)) {
            return true;
        }
    }
    return false;
}

void history_check_beginning(struct history *history)
{
    history->lacks_beginning = recognize_chat(history) || (history->rotated && has_lost_start(history));
    if (!history->lacks_beginning) {
        return;
    }
    for (size_t p = 0; p < history->process_count; p++) {
        struct process *process = &history->processes[p];
        process->truncated = true;
        if (process->role == ROLE_REPLICA && process->starts == 0 && process->delivery_count == 0) {
            process->role = ROLE_AUXILIARY; /* no remaining line shows that it is a replica */
        }
    }
    history->operations_unclear = true;
    history->problem_count = history->further_problems = 0; /* the cause replaces its many symptoms */
    history_add_problem(history, HISTORY_NONE, true,
                        "the beginning of the log is gone: it was rotated or truncated");
}
