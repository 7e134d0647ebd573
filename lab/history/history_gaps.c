/* Finds the logs that are cut or wrongly joined. history_add.c finds the gaps in the middle of a log. */
#include "common/base/words.h"
#include "lab/history/history_steps.h"

#include <inttypes.h>

/* ---- cut last lines ---- */

/* Returns true if every process of that file crashed. */
static bool ends_in_crash(const struct history *history, uint32_t source)
{
    bool crashed = false;

    for (uint32_t p = 0; p < history->process_count; p++) {
        if (history->processes[p].source == source) {
            const struct life *last = history->processes[p].last_life;
            if (last == NULL || !last->crashed) {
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
                                ", is cut, and no log shows that its node was killed",
                                (int)file.length, file.bytes, tear->place.number);
        }
    }
}

/* ---- the clients' log ---- */

/* Detects concatenated logs: returns the first client line whose time goes backwards from another client's,
 * or NULL. If the file has no nodes, only each client's first line counts, because the threads of one process
 * may log slightly out of order. */
static const struct event *find_merged_line(const struct history *history, uint32_t source)
{
    const struct event *above = NULL;
    bool with_nodes = false;

    for (size_t p = 0; p < history->process_count; p++) {
        with_nodes |= history->processes[p].source == source && history->processes[p].life_count > 0;
    }
    for (uint32_t number = 0; number < history->event_count; number++) {
        const struct event *line = &history->events[number];
        const struct process *client = &history->processes[line->process];
        if (client->role != ROLE_CLIENT || (line->kind != EVENT_INVOKE && line->kind != EVENT_COMPLETE)) {
            continue;
        }
        bool goes_back = above != NULL && above->wall_us > line->wall_us && above->process != line->process;
        if (goes_back && (with_nodes || client->events[0] == number)) {
            return line;
        }
        above = line;
    }
    return NULL;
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
    const struct event *line = history->operations_unclear ? NULL : find_merged_line(history, source);
    history->operations_merged = line != NULL;
    if (line != NULL && !has_one_clock(history)) {
        history_distrust_client(history, line,
                                N_("is older than the one above it: logs of several clients were joined"));
    }
}

/* ---- missing start and stop lines ---- */

/* Returns false if the number of the life's first delivery shows that earlier ones are missing. */
static bool counts_from_one(const struct history *history, const struct life *life)
{
    int64_t first = life->delivery_count > 0 ? history->events[life->deliveries[0]].ordem_local : 1;

    return first == 1 || first == LOG_RECORD_NO_NUMBER;
}

/* Returns true if the last line of its file is cut, which check_tears reports. */
static bool is_torn(const struct history *history, const struct process *process)
{
    for (size_t i = 0; i < history->tear_count; i++) {
        if (history->tears[i].place.source == process->source) {
            return true;
        }
    }
    return false;
}

/* Other programs may log no start or stop at all. A log without one is cut only if other logs have one. */
static void check_ends(struct history *history)
{
    bool any_started = false;
    bool any_stopped = false;
    bool any_delivered = false;
    bool has_volume = false; /* on a shared volume, a chat server that never led delivers nothing */

    for (size_t p = 0; p < history->process_count; p++) {
        const struct process *process = &history->processes[p];
        any_started |= process->life_count > 0 && process->starts > 0;
        any_stopped |= process->role == ROLE_REPLICA && process->stopped;
        any_delivered |= process->delivery_count > 0;
        has_volume |= process->on_volume;
    }
    for (uint32_t p = 0; p < history->process_count; p++) {
        const struct process *process = &history->processes[p];
        struct text name = history_process_name(history, p);
        bool has_no_start = process->life_count > 0 && process->starts == 0;
        if (has_no_start && (any_started || !counts_from_one(history, &process->lives[0]))) {
            history_add_problem(
                history, p, true,
                "%.*s's log lacks its beginning (no start event): cut, or LOG_LEVEL quieter than info",
                (int)name.length, name.bytes);
        }
        bool ends_without_reason =
            process->role == ROLE_REPLICA && !process->stopped && !process->last_life->crashed;
        if (history->running || !ends_without_reason || is_torn(history, process)) {
            continue;
        }
        if (any_stopped) {
            history_add_problem(history, p, true,
                                "%.*s's log has no end (no stop event), and others have: it may be cut",
                                (int)name.length, name.bytes);
        } else if (process->delivery_count == 0 && any_delivered && !has_volume) {
            history_add_problem(history, p, true, "%.*s's log has no deliver event and no stop event",
                                (int)name.length, name.bytes);
        }
    }
}

void history_find_gaps(struct history *history)
{
    check_ends(history);
    check_tears(history);
    check_clients(history);
}
