#include "lab/judge/history/history_runs.h"

#include "common/memory.h"

#include <stdlib.h>
#include <sys/param.h>

/* Incarnations of one run: their logs mention the same commands, or they overlap in time. */
struct incarnation_group {
    int64_t start_us;
    uint32_t number; /* the index of its first incarnation */
    int64_t last_us;
    int64_t first_seq, last_seq; /* INT64_MAX and 0 without seqs */
    bool recovers;               /* it installed the state of an earlier group */
    bool open;                   /* one of its incarnations has no known end */
    bool acted;                  /* one of its lines mentions a command */
};

struct grouping {
    const struct history *history;
    struct incarnation_group *groups; /* sorted by their starts */
    size_t count;
    uint32_t *joined_to; /* by incarnation: a union-find forest, in which a root is the first of its group */
    size_t *run_of;      /* by root: the run of its group */
    int64_t *start_us;   /* by run */
    size_t run_count;
};

/* ---- groups ---- */

static uint32_t find_root(const struct grouping *grouping, uint32_t incarnation)
{
    while (grouping->joined_to[incarnation] != incarnation) {
        grouping->joined_to[incarnation] = grouping->joined_to[grouping->joined_to[incarnation]];
        incarnation = grouping->joined_to[incarnation];
    }
    return incarnation;
}

/* Joins the incarnations whose logs mention the same command. */
static void join_by_commands(struct grouping *grouping)
{
    const struct history *history = grouping->history;
    uint32_t *known_by = names_new_none(history->command_count);

    for (uint32_t incarnation = 0; incarnation < history->incarnation_count; incarnation++) {
        grouping->joined_to[incarnation] = incarnation;
        for (size_t i = 0; i < history->incarnations[incarnation].event_count; i++) {
            uint32_t command = history->events[history->incarnations[incarnation].events[i]].command;
            if (command != HISTORY_NONE) {
                known_by[command] = MIN(known_by[command], incarnation);
                uint32_t one = find_root(grouping, incarnation);
                uint32_t other = find_root(grouping, known_by[command]);
                grouping->joined_to[MAX(one, other)] = MIN(one, other);
            }
        }
    }
    free(known_by);
}

static void add_incarnation(const struct history *history, const struct incarnation *incarnation,
                            struct incarnation_group *group)
{
    group->start_us = MIN(group->start_us, incarnation->start_us);
    group->last_us = MAX(group->last_us, incarnation->last_us);
    group->open |= !incarnation->left && !incarnation->crashed;
    for (size_t i = 0; i < incarnation->event_count; i++) {
        const struct event *event = &history->events[incarnation->events[i]];
        group->recovers |= event->kind == EVENT_RECOVER && event->seq > 0;
        group->acted |= event->command != HISTORY_NONE;
        if (event->command != HISTORY_NONE && event->seq != LOG_RECORD_NO_NUMBER) {
            group->first_seq = MIN(group->first_seq, event->seq);
            group->last_seq = MAX(group->last_seq, event->seq);
        }
    }
}

static void make_groups(struct grouping *grouping)
{
    const struct history *history = grouping->history;

    join_by_commands(grouping);
    for (uint32_t incarnation = 0; incarnation < history->incarnation_count; incarnation++) {
        grouping->groups[incarnation] = (struct incarnation_group){.number = incarnation,
                                                                   .start_us = INT64_MAX,
                                                                   .last_us = INT64_MIN,
                                                                   .first_seq = INT64_MAX};
        add_incarnation(history, &history->incarnations[incarnation],
                        &grouping->groups[find_root(grouping, incarnation)]);
    }
    for (uint32_t incarnation = 0; incarnation < history->incarnation_count; incarnation++) {
        if (find_root(grouping, incarnation) == incarnation) {
            grouping->groups[grouping->count++] = grouping->groups[incarnation];
        }
    }
    memory_sort(grouping->groups, grouping->count, sizeof *grouping->groups);
}

/* ---- runs ---- */

#define ANSWERED_US 300000 /* an answer may reach a client this long after a node's last line */

/* Returns true if a client's request was open while all processes were down. It then saw only one run. */
static bool is_awaited(const struct history *history, int64_t down_us, int64_t up_us)
{
    for (size_t i = 0; i < history->operation_count; i++) {
        const struct operation *operation = &history->operations[i];
        uint32_t last = operation->complete != HISTORY_NONE ? operation->complete : operation->invoke;
        if (history_time(history, operation->invoke) < up_us &&
            history_time(history, last) > down_us + ANSWERED_US) {
            return true;
        }
    }
    return false;
}

/* Returns true if `next` continues the run `before`. A group without commands only tried to start. */
static bool continues_run(const struct history *history, const struct incarnation_group *before,
                          const struct incarnation_group *next)
{
    bool counts_on = next->last_seq > 0 && before->last_seq > 0 && next->first_seq > before->last_seq;
    bool overlaps = before->open || next->start_us <= before->last_us;

    return !before->acted || overlaps || next->recovers || counts_on ||
           is_awaited(history, before->last_us, next->start_us);
}

static void add_to(struct incarnation_group *group, const struct incarnation_group *next)
{
    group->last_us = MAX(group->last_us, next->last_us);
    group->first_seq = MIN(group->first_seq, next->first_seq);
    group->last_seq = MAX(group->last_seq, next->last_seq);
    group->open |= next->open;
    group->acted |= next->acted;
}

/* Assigns a run to each group and returns the number of runs. An idle group that continues no run (a broker
 * that starts before its servers) gets the run of the next active group. */
static size_t number_runs(struct grouping *grouping)
{
    size_t runs = 1;
    size_t first = 0; /* the first group without a run */
    struct incarnation_group run = grouping->groups[0];

    grouping->start_us[0] = run.start_us;
    for (size_t i = 0; i < grouping->count; i++) {
        const struct incarnation_group *group = &grouping->groups[i];
        bool belongs = continues_run(grouping->history, &run, group);
        if (!belongs && !group->acted && i + 1 < grouping->count) {
            continue;
        }
        if (!belongs && group->acted) {
            run = *group;
            grouping->start_us[runs++] = grouping->groups[first].start_us;
        }
        for (; first <= i; first++) {
            add_to(&run, &grouping->groups[first]);
            grouping->run_of[grouping->groups[first].number] = runs - 1;
        }
    }
    return runs;
}

/* True if the logs may contain several runs: some process started again. The lab's own logs always contain
 * one run. */
static bool may_hold_several(const struct history *history)
{
    bool again = false;

    for (size_t p = 0; p < history->process_count; p++) {
        const struct process *process = &history->processes[p];
        if (process->role == ROLE_LAB) {
            return false;
        }
        again |= process->incarnation_count > 1;
    }
    return again;
}

/* ---- positions in the files ---- */

static bool is_before(struct line_place one, struct line_place other)
{
    return one.source != other.source ? one.source < other.source : one.offset < other.offset;
}

static size_t find_run_at(const struct grouping *grouping, int64_t time_us)
{
    size_t run = grouping->run_count - 1;

    while (run > 0 && time_us < grouping->start_us[run]) {
        run--;
    }
    return run;
}

/* A client has no incarnations, so its lines belong to the run of their time. An answer belongs to that of
 * its request. A client may start before the nodes, so its first lines belong to the run of its next line. */
static size_t find_clients_run(const struct grouping *grouping, const struct event *line, size_t next_run)
{
    const struct operation *request = history_operation_of(grouping->history, line->command);

    if (line->kind == EVENT_START || line->kind == EVENT_READY || line->kind == EVENT_CONNECT) {
        return next_run;
    }
    if (line->kind == EVENT_COMPLETE && request != nullptr) {
        return find_run_at(grouping, history_time(grouping->history, request->invoke));
    }
    return find_run_at(grouping, line->wall_us);
}

/* The lines of a file from the first event of a run to its last one. */
struct span {
    struct line_place first;
    uint32_t last; /* a line number; 0 if the file has no event of the run */
};

static void span_include(struct span *span, struct line_place place)
{
    if (span->last == 0 || place.number < span->first.number) {
        span->first = place;
    }
    span->last = MAX(span->last, place.number);
}

/* Gives each run its part of the process's lines, from the last line to the first. A line without an event
 * stays with the line above it. `spans` is indexed by file and run. */
static void divide_process(const struct grouping *grouping, uint32_t number, struct run_lines *runs,
                           struct span *spans)
{
    const struct history *history = grouping->history;
    const struct process *process = &history->processes[number];
    const struct incarnation *incarnation = process->last_incarnation;
    struct line_place end = {process->last_line.source, .offset = process->last_line.offset + 1};
    struct line_place first = end;
    size_t run = grouping->run_count - 1;

    for (size_t i = process->event_count; i-- > 0;) {
        const struct event *line = &history->events[process->events[i]];
        size_t own;
        if (incarnation != nullptr) {
            incarnation -= &process->events[i] < incarnation->events;
            own = grouping->run_of[find_root(grouping, (uint32_t)(incarnation - history->incarnations))];
        } else {
            own = find_clients_run(grouping, line, run);
        }
        if (own < run) {
            runs[run].processes[number] = (struct process_part){first, end};
            end = first;
            run = own;
        }
        first = line->place;
        span_include(&spans[first.source * grouping->run_count + run], first);
    }
    runs[run].processes[number] = (struct process_part){process->first_line, end};
}

/* True if the events of several runs alternate in the file, or if the file has no event. */
static bool is_mixed(const struct span *spans, size_t count)
{
    uint32_t last = 0;

    for (const struct span *span = spans; span < spans + count; span++) {
        if (span->last > 0 && span->first.number < last) {
            return true;
        }
        last = MAX(last, span->last);
    }
    return last == 0;
}

/* Cuts the file in front of each later run's first event. In a mixed file, a line that cannot be read may
 * belong to any run, so each run gets the findings about the whole file. */
static void divide_file(struct run_lines *runs, size_t count, size_t source, const struct span *spans)
{
    bool mixed = is_mixed(spans, count);
    struct file_part *previous = nullptr;

    for (size_t run = 0; run < count; run++) {
        if (!mixed && spans[run].last == 0) {
            continue;
        }
        struct file_part *part = &runs[run].files[source];
        *part = file_part_whole();
        part->is_mixed = mixed;
        if (!mixed && previous != nullptr) {
            part->first = spans[run].first;
            previous->end = part->first.offset;
        }
        previous = part;
    }
}

static struct run_lines *add_run(struct history_runs *runs, size_t sources, int64_t start_us)
{
    struct run_lines *run = memory_add(runs->items, runs->count, runs->capacity);

    *run = (struct run_lines){.start_us = start_us,
                              .number = (uint32_t)runs->count - 1,
                              .files = memory_new_zeroed(sources, sizeof *run->files)};
    return run;
}

static void add_several_runs(const struct grouping *grouping, size_t sources, struct history_runs *runs)
{
    const struct history *history = grouping->history;
    struct span *spans = memory_new_zeroed(sources * grouping->run_count, sizeof *spans);

    for (size_t i = 0; i < grouping->run_count; i++) {
        struct run_lines *run = add_run(runs, sources, grouping->start_us[i]);
        run->processes = memory_new_zeroed(history->process_count, sizeof *run->processes);
        for (uint32_t p = 0; p < history->process_count; p++) {
            names_number(&run->process_names, history_process_name(history, p));
        }
    }
    struct run_lines *added = &runs->items[runs->count - grouping->run_count];
    for (uint32_t p = 0; p < history->process_count; p++) {
        divide_process(grouping, p, added, spans);
    }
    for (size_t source = 0; source < sources; source++) {
        divide_file(added, grouping->run_count, source, &spans[source * grouping->run_count]);
    }
    free(spans);
}

void history_find_runs(const struct history *history, size_t sources, struct history_runs *runs)
{
    size_t incarnations = history->incarnation_count;
    struct grouping grouping = {.history = history,
                                .joined_to = memory_new(incarnations * sizeof *grouping.joined_to),
                                .run_of = memory_new(incarnations * sizeof *grouping.run_of),
                                .groups = memory_new(incarnations * sizeof *grouping.groups),
                                .start_us = memory_new(incarnations * sizeof *grouping.start_us)};

    if (may_hold_several(history)) {
        make_groups(&grouping);
        grouping.run_count = number_runs(&grouping);
    }
    if (grouping.run_count > 1) {
        add_several_runs(&grouping, sources, runs);
    } else {
        struct run_lines *run =
            add_run(runs, sources, history->event_count > 0 ? history_time(history, 0) : 0);
        for (size_t source = 0; source < sources; source++) {
            run->files[source] = file_part_whole();
        }
    }
    free(grouping.joined_to);
    free(grouping.run_of);
    free(grouping.groups);
    free(grouping.start_us);
}

struct file_part run_lines_find_stretch(const struct run_lines *run, struct line_place from)
{
    struct file_part next = {};

    for (size_t p = 0; p < run->process_names.count; p++) {
        const struct process_part *own = &run->processes[p];
        struct file_part stretch = file_part_whole();

        if (own->first.source > from.source || !is_before(from, own->end)) {
            continue;
        }
        if (own->first.source == from.source) {
            stretch.first = own->first;
        }
        if (own->end.source == from.source) {
            stretch.end = own->end.offset;
        }
        bool is_first = file_part_is_empty(next) || stretch.first.offset < next.first.offset;
        if (is_first && from.offset < stretch.end && !file_part_is_empty(stretch)) {
            next = stretch;
        }
    }
    return next;
}

bool run_lines_include(const struct run_lines *run, struct text process, struct line_place place)
{
    uint32_t number = names_find(&run->process_names, process);

    return number == NAMES_NONE ||
           (!is_before(place, run->processes[number].first) && is_before(place, run->processes[number].end));
}

void history_runs_free(struct history_runs *runs)
{
    for (struct run_lines *run = runs->items; run < runs->items + runs->count; run++) {
        free(run->files);
        names_free(&run->process_names);
        free(run->processes);
    }
    free(runs->items);
    *runs = (struct history_runs){};
}
