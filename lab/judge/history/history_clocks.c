/* Estimates the offsets between the clocks of several machines.
 *
 * A message arrives after it was sent. So the smallest apparent delay from i to j is the most that j's clock
 * can be ahead of i's. The messages from j to i give a lower bound (Cristian 1989). A clock is corrected only
 * if zero lies outside these bounds: slow messages prove nothing. All times are converted to the clock that
 * agrees with most others, and each process keeps its remaining uncertainty.
 *
 * `machine` in a start line names the clock. Logs without it share one clock until a message contradicts
 * that. The lab's own clients always have the clock of the members that the lab started. */
#include "common/base/words.h"
#include "common/memory.h"
#include "lab/judge/history/history_steps.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#define TOLERATED_US 5000               /* smaller backward steps of a clock are ignored */
#define REPORTED_US  100000             /* smaller offsets are not reported */
#define UNBOUNDED_US (INT64_C(1) << 50) /* 35 years: a message may take any time */
#define UNKNOWN      (INT64_C(1) << 59) /* later than any time in a log; eight of these can be added */
#define CLOCKS_MAX   512                /* `ahead_max` then takes 2 MiB */

struct clock {
    uint32_t first;      /* the first process that uses this clock */
    bool linked;         /* its offset is known */
    int64_t ahead;       /* its offset from the reference clock, in microseconds */
    int64_t early, late; /* the uncertainty that remains after the correction */
    int64_t set_back;    /* its largest backward step */
};

struct machine_clocks {
    struct history *history;
    struct clock *items; /* owned */
    uint32_t count;
    int64_t *ahead_max; /* [i * count + j]: the most that j can be ahead of i; owned */
};

/* ---- which process has which clock ---- */

/* Processes without `machine` share one clock. With `apart`, only the clients in one file share theirs,
 * because one process logs for all of them. */
static bool share_clock(const struct process *a, const struct process *b, bool apart)
{
    bool logged_together = a->role == ROLE_CLIENT && b->role == ROLE_CLIENT && a->source == b->source;

    return a->machine == b->machine && (a->machine != NAMES_NONE || !apart || logged_together);
}

static void assign_clocks(struct machine_clocks *clocks, bool apart)
{
    struct process *processes = clocks->history->processes;

    clocks->count = 0;
    for (uint32_t p = 0; p < clocks->history->process_count; p++) {
        uint32_t i = 0;
        while (i < clocks->count && !share_clock(&processes[clocks->items[i].first], &processes[p], apart)) {
            i++;
        }
        if (i == clocks->count && i < CLOCKS_MAX) {
            clocks->items[clocks->count++] = (struct clock){.first = p};
        }
        processes[p].clock = MIN(i, CLOCKS_MAX - 1);
    }
}

/* The lab and its clients log no machine. If the other logs name only one, all processes ran there. */
static void join_unnamed(struct machine_clocks *clocks)
{
    struct process *processes = clocks->history->processes;

    if (clocks->count != 2) {
        return;
    }
    if (processes[0].machine == NAMES_NONE || processes[clocks->items[1].first].machine == NAMES_NONE) {
        clocks->count = 1;
        for (uint32_t p = 0; p < clocks->history->process_count; p++) {
            processes[p].clock = 0;
        }
    }
}

/* Returns true if the lab started all processes on one machine: every node names that machine, and the other
 * logs are the lab's. Only the lab has listeners. */
static bool has_lab_started_all(const struct machine_clocks *clocks)
{
    const struct history *history = clocks->history;
    bool is_of_lab = history->trusted;

    for (uint32_t p = 0; p < history->process_count; p++) {
        const struct process *process = &history->processes[p];
        bool is_node = process->role == ROLE_REPLICA || process->role == ROLE_AUXILIARY;
        if (is_node && process->event_count > 0 && process->machine == NAMES_NONE) {
            return false;
        }
        is_of_lab |= process->subscribes;
    }
    return is_of_lab && clocks->count == 1;
}

/* ---- bounds from messages ---- */

static void tighten_bound(struct machine_clocks *clocks, uint32_t sent, uint32_t arrived)
{
    const struct event *events = clocks->history->events;
    uint32_t from = clocks->history->processes[events[sent].process].clock;
    uint32_t to = clocks->history->processes[events[arrived].process].clock;
    int64_t *bound = &clocks->ahead_max[(size_t)from * clocks->count + to];
    int64_t apparent = events[arrived].wall_us - events[sent].wall_us;

    *bound = MIN(*bound, apparent);
}

/* Fills `ahead_max` from every pair of lines whose order is known. */
static void measure_bounds(struct machine_clocks *clocks)
{
    const struct history *history = clocks->history;
    size_t size = (size_t)clocks->count * clocks->count;

    free(clocks->ahead_max);
    clocks->ahead_max = memory_new(size * sizeof *clocks->ahead_max);
    for (size_t i = 0; i < size; i++) {
        clocks->ahead_max[i] = UNKNOWN;
    }

    for (uint32_t number = 0; number < history->event_count; number++) {
        const struct event *event = &history->events[number];
        if (event->command == HISTORY_NONE || event->kind == EVENT_INVOKE || event->kind == EVENT_COMPLETE) {
            continue;
        }
        uint32_t send = history->commands[event->command].send_event;
        if (send != HISTORY_NONE && history->events[send].process != event->process) {
            tighten_bound(clocks, send, number);
        }
    }
    for (size_t i = 0; i < history->operation_count; i++) { /* invoke, then send, then complete */
        const struct operation *operation = &history->operations[i];
        uint32_t send = history->commands[operation->command].send_event;
        if (send != HISTORY_NONE && send != operation->invoke) {
            tighten_bound(clocks, operation->invoke, send);
        }
        if (send != HISTORY_NONE && operation->status == OPERATION_OK) {
            tighten_bound(clocks, send, operation->complete);
        }
    }
    for (size_t i = 0; i < history->transfer_count; i++) {
        const struct transfer_record *transfer = &history->transfers[i];
        if (transfer->send != HISTORY_NONE) {
            tighten_bound(clocks, history->transfers[transfer->send].event, transfer->event);
        }
    }
}

/* ---- offsets ---- */

/* Estimates how far clock j is ahead of clock i. Returns false if no message links them. */
static bool estimate_offset(const struct machine_clocks *clocks, uint32_t i, uint32_t j, struct clock *offset)
{
    int64_t forth = clocks->ahead_max[(size_t)i * clocks->count + j];
    int64_t back = clocks->ahead_max[(size_t)j * clocks->count + i];

    if (forth == UNKNOWN && back == UNKNOWN) {
        return false;
    }
    int64_t least = back != UNKNOWN ? -back : forth - UNBOUNDED_US;
    int64_t most = forth != UNKNOWN ? forth : least + UNBOUNDED_US;
    int64_t low = MIN(least, most); /* the bounds cross if a clock drifted, or was set */
    int64_t high = MAX(least, most);
    int64_t ahead = low + (high - low) / 2;
    if (low <= 0 && high >= 0) { /* no message arrived before it was sent */
        ahead = 0;
    } else if (back == UNKNOWN) {
        ahead = high;
    } else if (forth == UNKNOWN) {
        ahead = low;
    }
    *offset = (struct clock){.linked = true, .ahead = ahead, .early = high - ahead, .late = ahead - low};
    return true;
}

static bool is_near(int64_t ahead)
{
    return ahead > -REPORTED_US && ahead < REPORTED_US;
}

/* Returns the first of the clocks that agree with most others, or HISTORY_NONE if there is no clock. */
static uint32_t find_reference(const struct machine_clocks *clocks)
{
    uint32_t best = clocks->count > 0 ? 0 : HISTORY_NONE;
    uint32_t most = 0;

    for (uint32_t i = 0; i < clocks->count; i++) {
        uint32_t agree = 0;
        for (uint32_t j = 0; j < clocks->count; j++) {
            struct clock offset;
            if (i != j && estimate_offset(clocks, i, j, &offset) && is_near(offset.ahead)) {
                agree++;
            }
        }
        if (agree > most) {
            best = i;
            most = agree;
        }
    }
    return best;
}

/* Links all clocks to the reference, each by the path with the least uncertainty. */
static void link_clocks(struct machine_clocks *clocks, uint32_t reference)
{
    uint32_t next = reference;
    struct clock best = {.linked = true};

    while (next != HISTORY_NONE) {
        best.first = clocks->items[next].first;
        clocks->items[next] = best;
        next = HISTORY_NONE;
        for (uint32_t i = 0; i < clocks->count; i++) {
            for (uint32_t j = 0; clocks->items[i].linked && j < clocks->count; j++) {
                struct clock offset;
                if (clocks->items[j].linked || !estimate_offset(clocks, i, j, &offset)) {
                    continue;
                }
                offset.ahead += clocks->items[i].ahead;
                offset.early += clocks->items[i].early;
                offset.late += clocks->items[i].late;
                bool bounded = llabs(offset.ahead) + offset.early + offset.late < UNKNOWN;
                bool is_better = next == HISTORY_NONE || offset.early + offset.late < best.early + best.late;
                if (bounded && is_better) {
                    best = offset;
                    next = j;
                }
            }
        }
    }
}

/* ---- corrections ---- */

/* Writes "0.2 s", "3 min" or "1.5 h". */
static void format_duration(char *out, size_t size, int64_t duration_us)
{
    static const char *const units[] = {"s", "min", "h"};
    double length = (double)duration_us / 1e6;
    size_t unit = 0;
    char room[WORDS_NUMBER_MAX];

    for (; unit + 1 < COUNT_OF(units) && length >= 1.5 * 60; unit++) {
        length /= 60;
    }
    snprintf(out, size, "%s %s", words_number(room, length, 1), units[unit]);
}

static void report_offset(const struct machine_clocks *clocks, const struct clock *clock, uint32_t reference)
{
    struct text name = history_process_name(clocks->history, clock->first);
    struct text other = history_process_name(clocks->history, clocks->items[reference].first);
    char duration[WORDS_NUMBER_MAX + 8];

    format_duration(duration, sizeof duration, llabs(clock->ahead));
    history_add_problem(clocks->history, clock->first, false,
                        clock->ahead < 0
                            ? N_("%.*s's clock is %s behind %.*s's: its times are corrected here")
                            : N_("%.*s's clock is %s ahead of %.*s's: its times are corrected here"),
                        (int)name.length, name.bytes, duration, (int)other.length, other.bytes);
}

/* A clock that was set back makes all times of its machine uncertain by that step. */
static void correct_times(struct machine_clocks *clocks)
{
    struct history *history = clocks->history;

    for (uint32_t p = 0; p < history->process_count; p++) {
        struct clock *clock = &clocks->items[history->processes[p].clock];
        clock->set_back = MAX(clock->set_back, history->processes[p].set_back_us);
    }
    for (uint32_t p = 0; p < history->process_count; p++) {
        struct process *process = &history->processes[p];
        const struct clock *clock = &clocks->items[process->clock];
        process->set_back_us = clock->set_back > TOLERATED_US ? clock->set_back : 0;
        process->early_us = (clock->linked ? clock->early : UNKNOWN) + process->set_back_us;
        process->late_us = (clock->linked ? clock->late : UNKNOWN) + process->set_back_us;
        process->stopped_us -= clock->ahead;
        process->last_us -= clock->ahead;
        for (size_t i = 0; clock->ahead != 0 && i < process->event_count; i++) {
            history->events[process->events[i]].wall_us -= clock->ahead;
        }
    }
}

/* Returns true if a message arrived before it was sent, although both lines seem to be from one clock. */
static bool contradicts_itself(const struct machine_clocks *clocks)
{
    for (uint32_t i = 0; i < clocks->count; i++) {
        if (clocks->ahead_max[(size_t)i * clocks->count + i] < -TOLERATED_US) {
            return true;
        }
    }
    return false;
}

void history_set_clocks(struct history *history)
{
    struct machine_clocks clocks = {history, memory_new(history->process_count * sizeof *clocks.items)};

    assign_clocks(&clocks, false);
    join_unnamed(&clocks);
    measure_bounds(&clocks);
    if (contradicts_itself(&clocks) && !has_lab_started_all(&clocks)) {
        assign_clocks(&clocks, true);
        measure_bounds(&clocks);
    }
    uint32_t reference = find_reference(&clocks);
    link_clocks(&clocks, reference);
    for (uint32_t i = 0; i < clocks.count; i++) {
        if (clocks.items[i].linked && !is_near(clocks.items[i].ahead)) {
            report_offset(&clocks, &clocks.items[i], reference);
        }
    }
    correct_times(&clocks);
    free(clocks.ahead_max);
    free(clocks.items);
}
