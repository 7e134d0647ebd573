/* Decides what a process or a file without deliveries is: a replica that is stuck, or a client or a
 * sequencer, which delivers nothing by design. Records each one that the verdicts leave out. */
#include "common/base/words.h"
#include "common/memory.h"
#include "lab/judge/history/history_steps.h"

#include <ctype.h>
#include <fnmatch.h>

/* ---- what a name says ---- */

/* Patterns of fnmatch, in any letter case. NON_REPLICAS matches seq, seq1.log, kv_sequencer and Cliente2, but
 * not sequoia. LEADERS matches leader and no_lider.log. */
#define NON_REPLICAS "@(seq?([!a-z]*)|*@(client|sequenc|coord|propos|acceptor|broker|proxy|rabbit)*)"
#define LEADERS      "*@(leader|lider|líder)*"

static bool matches(struct text name, const char *pattern)
{
    return fnmatch(pattern, STRING_OF("%.*s", (int)name.length, name.bytes), FNM_EXTMATCH | FNM_CASEFOLD) ==
           0;
}

bool history_names_other_role(struct text name)
{
    return matches(name, NON_REPLICAS) || matches(name, LEADERS);
}

static size_t skip_digits(struct text name, size_t at)
{
    while (at < name.length && isdigit((unsigned char)name.bytes[at])) {
        at++;
    }
    return at;
}

/* Returns true for names such as node3 and node10, but not for bare numbers. */
static bool differ_only_in_numbers(struct text one, struct text other)
{
    size_t i = skip_digits(one, 0);
    size_t j = skip_digits(other, 0);
    bool has_letters = i < one.length;

    while (i < one.length && j < other.length && one.bytes[i] == other.bytes[j]) {
        i = skip_digits(one, i + 1);
        j = skip_digits(other, j + 1);
    }
    return has_letters && i == one.length && j == other.length;
}

/* Returns true if a process, a file or a container with deliveries has such a name. */
static bool is_named_like_replica(const struct history *history, struct text name)
{
    for (uint32_t p = 0; p < history->process_count; p++) {
        if (history->processes[p].delivery_count > 0 &&
            differ_only_in_numbers(name, history_process_name(history, p))) {
            return true;
        }
    }
    for (uint32_t i = 0; i < history->origin_count; i++) {
        if (history->origins[i].has_deliveries &&
            differ_only_in_numbers(name, names_text(&history->origin_names, i))) {
            return true;
        }
    }
    return false;
}

static enum left_out_kind kind_by_name(const struct history *history, struct text name)
{
    if (is_named_like_replica(history, name)) {
        return LEFT_OUT_REPLICA;
    }
    return matches(name, NON_REPLICAS) ? LEFT_OUT_BY_DESIGN : LEFT_OUT_UNCLEAR;
}

/* ---- the list ---- */

static void leave_out(struct history *history, struct text name, enum left_out_kind kind)
{
    *memory_add(history->left_out, history->left_out_count, history->left_out_capacity) =
        (struct left_out){names_number(&history->texts, name), kind};
    if (kind == LEFT_OUT_REPLICA) {
        history_add_problem(history, HISTORY_NONE, false,
                            "%.*s counts as a replica, but shows no delivery: it is stuck, or lines are "
                            "missing. If it is not a replica, log its \"role\"",
                            (int)name.length, name.bytes);
    } else if (kind == LEFT_OUT_UNCLEAR) {
        history_add_problem(history, HISTORY_NONE, false,
                            history->about_commands
                                ? N_("%.*s is left out, because it shows no delivery: the logs do not tell "
                                     "whether it only sends or orders commands, or is a stuck replica")
                                : N_("%.*s is left out, because none of its lines is a known event"),
                            (int)name.length, name.bytes);
    }
}

/* ---- processes with events ---- */

/* Returns true if the process sends as the replicas do not: it only forwards, or they send nothing. */
static bool sends_unlike_replicas(const struct history *history, const struct process *process)
{
    bool replicas_send = false;

    for (size_t p = 0; p < history->process_count; p++) {
        replicas_send |= history->processes[p].delivery_count > 0 && history->processes[p].send_count > 0;
    }
    return process_logs_event(history, process, EVENT_SEND) && (process->send_count == 0 || !replicas_send);
}

/* The role in its start line decides; else its name; else its events. */
static enum left_out_kind kind_of_process(const struct history *history, const struct process *process)
{
    struct text role = history_text(history, process->role_name);

    if (text_is_one_of(role, "node replica follower backup learner server") || process->installed >= 0) {
        return LEFT_OUT_REPLICA;
    }
    if (matches(role, NON_REPLICAS)) {
        return LEFT_OUT_BY_DESIGN;
    }
    if (matches(role, LEADERS) && !process->logs_ready && process->part == NAMES_NONE) {
        return LEFT_OUT_UNCLEAR; /* it may apply commands without logging them */
    }
    enum left_out_kind kind = kind_by_name(history, history_text(history, process->name));
    if (kind != LEFT_OUT_UNCLEAR) {
        return kind;
    }
    if (process->invokes) {
        return LEFT_OUT_BY_DESIGN;
    }
    bool has_joined = process->logs_ready || process->part != NAMES_NONE;
    return has_joined || !sends_unlike_replicas(history, process) ? LEFT_OUT_REPLICA : LEFT_OUT_UNCLEAR;
}

/* Returns true if a process without a role gives commands their numbers, or only forwards them. */
static bool may_be_sequencer(const struct history *history, const struct process *process)
{
    for (size_t i = 0; process->role_name == NAMES_NONE && i < process->event_count; i++) {
        const struct event *event = &history->events[process->events[i]];
        if (event->kind == EVENT_SEND && (event->seq != LOG_RECORD_NO_NUMBER || process->send_count == 0)) {
            return true;
        }
    }
    return false;
}

static bool has_deliveries(const struct history *history)
{
    for (size_t p = 0; p < history->process_count; p++) {
        if (history->processes[p].delivery_count > 0) {
            return true;
        }
    }
    return false;
}

void history_find_roles(struct history *history)
{
    if (!has_deliveries(history) || history->about_exclusion || history->about_election) {
        return; /* a node need not deliver anything there */
    }
    for (uint32_t p = 0; p < history->process_count; p++) {
        struct process *process = &history->processes[p];
        if (process->role != ROLE_REPLICA || process->delivery_count > 0) {
            continue;
        }
        struct text name = history_process_name(history, p);
        enum left_out_kind kind = kind_of_process(history, process);
        if (kind != LEFT_OUT_REPLICA) {
            process->role = ROLE_AUXILIARY;
            leave_out(history, name, kind);
        } else if (may_be_sequencer(history, process)) {
            history_add_problem(history, HISTORY_NONE, false,
                                "%.*s counts as a replica, but only sends: if it is a sequencer or a client, "
                                "log that as \"role\" in its start line",
                                (int)name.length, name.bytes);
        }
    }
}

/* Leaves out each replica that logged neither a delivery nor a stop. Such a log does not prove that the store
 * stayed empty. */
static void leave_out_stuck_replicas(struct history *history)
{
    bool has_volume = false; /* on a shared volume, a chat server that never led delivers nothing */

    for (size_t p = 0; p < history->process_count; p++) {
        has_volume |= history->processes[p].on_volume;
    }
    if (history->running || has_volume || !has_deliveries(history)) {
        return;
    }
    for (uint32_t p = 0; p < history->process_count; p++) {
        struct process *process = &history->processes[p];
        if (process_is_up(process) && process->delivery_count == 0 && !process->stopped) {
            process->truncated = true;
            leave_out(history, history_process_name(history, p), LEFT_OUT_REPLICA);
        }
    }
}

/* ---- files, containers and names without events ---- */

struct origin *history_add_origin(struct history *history, struct text name, enum origin_kind kind)
{
    uint32_t number = names_number(&history->origin_names, name);

    if (number == history->origin_count) {
        *memory_add(history->origins, history->origin_count, history->origin_capacity) =
            (struct origin){.kind = kind};
    }
    return &history->origins[number];
}

static enum left_out_kind kind_of_file(const struct history *history, struct text name)
{
    struct text rest = name;
    struct text stem = text_take(&rest, '.');

    if (names_find(&history->process_names, stem) != NAMES_NONE) {
        return LEFT_OUT_OTHER_FILE; /* node1.err.log, beside the log of node1 */
    }
    if (is_named_like_replica(history, stem)) {
        return LEFT_OUT_REPLICA;
    }
    enum left_out_kind kind = kind_by_name(history, name);
    /* Such as notes.txt or settings.json.gz. */
    bool may_be_notes = matches(name, "*.@(txt|json)?(.gz)") && !matches(name, LEADERS);
    return kind == LEFT_OUT_UNCLEAR && may_be_notes ? LEFT_OUT_OTHER_FILE : kind;
}

/* The lab writes these beside the logs of each run. A folder may precede the name. */
#define RESULT_FILES "?(*/)@(run.json|faults.json|verdict.txt)"

/* The containers that `docker compose up` starts beside the members (common/group.yml), such as guide-1. The
 * name of the project may precede theirs. */
#define LAB_CONTAINERS "?(*[-_])@(guide|image|relay)[-_]+([0-9])"

static bool belongs_to_lab(const struct history *history, const struct origin *origin, struct text name)
{
    if (origin->kind == ORIGIN_PROCESS && matches(name, LAB_CONTAINERS)) {
        return !is_named_like_replica(history, name);
    }
    return matches(name, RESULT_FILES);
}

static void leave_out_origins(struct history *history)
{
    for (uint32_t i = 0; i < history->origin_count; i++) {
        const struct origin *origin = &history->origins[i];
        struct text name = names_text(&history->origin_names, i);
        if (origin->has_records || belongs_to_lab(history, origin, name) ||
            names_find(&history->process_names, name) != NAMES_NONE) {
            continue;
        }
        if (origin->kind == ORIGIN_FILE) {
            leave_out(history, name, kind_of_file(history, name));
        } else if (origin->kind == ORIGIN_PROCESS || is_named_like_replica(history, name)) {
            leave_out(history, name, kind_by_name(history, name));
        }
    }
}

void history_find_left_out(struct history *history)
{
    if (history->event_count == 0) {
        return; /* nothing is judged */
    }
    leave_out_stuck_replicas(history);
    for (uint32_t p = 0; p < history->process_count; p++) {
        struct text name = history_process_name(history, p);
        if (history->processes[p].event_count == 0 && !text_is(name, "lab")) {
            leave_out(history, name, kind_by_name(history, name));
        }
    }
    leave_out_origins(history);
}
