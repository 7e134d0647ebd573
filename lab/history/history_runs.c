/* Finds the runs in files that contain several. */
#include "common/memory.h"
#include "lab/history/history.h"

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

/* ---- positions in the files ---- */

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

/* Records that this line belongs to `run`. Neither that run nor an earlier one can begin after the line. */
static void include_line(struct history_runs *runs, size_t run, struct line_place place)
{
    for (size_t i = 0; i <= run; i++) {
        struct line_place *start = &runs->starts[i * runs->sources + place.source];
        if (place.offset < start->offset) {
            *start = place;
        }
    }
}

static void find_starts(const struct grouping *grouping, struct history_runs *runs)
{
    const struct history *history = grouping->history;

    for (uint32_t incarnation = 0; incarnation < history->incarnation_count; incarnation++) {
        const struct event *first = &history->events[history->incarnations[incarnation].events[0]];
        include_line(runs, grouping->run_of[find_root(grouping, incarnation)], first->place);
    }
    for (size_t i = 0; i < history->operation_count; i++) { /* a request belongs to the run of its time */
        const struct event *asked = &history->events[history->operations[i].invoke];
        size_t run = runs->count - 1;
        while (run > 0 && asked->wall_us < grouping->start_us[run]) {
            run--;
        }
        include_line(runs, run, asked->place);
    }
}

/* Removes runs without lines. They appear if a file has the logs of several containers one after another. */
static void drop_empty(struct history_runs *runs)
{
    size_t row = runs->sources;
    size_t kept = 0;

    for (size_t run = 0; run < runs->count; run++) {
        const struct line_place *starts = &runs->starts[run * row];
        bool empty = true;
        for (size_t i = 0; i < row; i++) {
            empty &= starts[i].offset == starts[row + i].offset && starts[i].number == starts[row + i].number;
        }
        if (!empty) {
            memmove(&runs->starts[kept++ * row], starts, row * sizeof *starts);
        }
    }
    memmove(&runs->starts[kept * row], &runs->starts[runs->count * row], row * sizeof *runs->starts);
    runs->count = kept;
}

void history_find_runs(const struct history *history, size_t sources, struct history_runs *runs)
{
    size_t incarnations = history->incarnation_count;
    struct grouping grouping = {.history = history};

    *runs = (struct history_runs){.count = 1, .sources = sources};
    if (!may_hold_several(history)) {
        return;
    }
    grouping.joined_to = memory_new(incarnations * sizeof *grouping.joined_to);
    grouping.run_of = memory_new(incarnations * sizeof *grouping.run_of);
    grouping.groups = memory_new(incarnations * sizeof *grouping.groups);
    grouping.start_us = memory_new(incarnations * sizeof *grouping.start_us);
    make_groups(&grouping);
    runs->count = number_runs(&grouping);
    runs->starts = memory_new((runs->count + 1) * sources * sizeof *runs->starts);
    for (size_t i = 0; i < (runs->count + 1) * sources; i++) {
        runs->starts[i] = (struct line_place){.offset = UINT64_MAX};
    }
    find_starts(&grouping, runs);
    drop_empty(runs);
    free(grouping.joined_to);
    free(grouping.run_of);
    free(grouping.groups);
    free(grouping.start_us);
}

void history_runs_free(struct history_runs *runs)
{
    free(runs->starts);
    *runs = (struct history_runs){0};
}
