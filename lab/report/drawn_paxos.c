/* The arrows of Paxos. Its processes log no single messages, but they log the steps of phase 2: the leader's
 * `accept`, and each acceptor's `accepted`. So an arrow leads from the leader to each acceptor, and from the
 * acceptor that completed the majority to each learner. */
#include "lab/report/drawn_run.h"

#include "common/memory.h"

#include <stdlib.h>

/* A step of phase 2, for memory_sort. */
struct step {
    int64_t instance;
    uint32_t rank;
};

static bool is_same_ballot(const struct event *one, const struct event *other)
{
    return one->phase2.round == other->phase2.round && one->phase2.proposer == other->phase2.proposer;
}

static size_t count_acceptors(const struct history *history)
{
    size_t count = 0;

    for (size_t p = 0; p < history->process_count; p++) {
        uint32_t role = history->processes[p].role_name;
        count += role != NAMES_NONE && text_is(history_text(history, role), "acceptor");
    }
    return count;
}

/* Links the `accepted` lines of one ballot to its `accept`, which is `steps[0]`. Stores the line that
 * completed the majority in `decisions`. */
static void follow_ballot(struct drawn_run *run, const struct step *steps, size_t count, size_t majority,
                          uint32_t *decisions)
{
    uint32_t accept = run->order[steps[0].rank];
    size_t votes = 0;

    for (size_t i = 1; i < count && steps[i].instance == steps[0].instance; i++) {
        uint32_t number = run->order[steps[i].rank];
        const struct event *line = &run->history->events[number];
        if (line->kind == EVENT_ACCEPTED && is_same_ballot(line, &run->history->events[accept])) {
            run->drawn[number].cause = accept;
            if (++votes == majority) {
                decisions[accept] = number;
            }
        }
    }
}

/* Returns, for each `accept`, the `accepted` that completed its majority, or HISTORY_NONE. The caller frees
 * the array. */
static uint32_t *link_acceptors(struct drawn_run *run)
{
    const struct history *history = run->history;
    uint32_t *decisions = names_new_none(history->event_count);
    size_t majority = count_acceptors(history) / 2 + 1;
    struct step *steps = memory_new(history->event_count * sizeof *steps);
    size_t count = 0;

    for (uint32_t rank = 0; rank < history->event_count; rank++) {
        const struct event *line = &history->events[run->order[rank]];
        if (line->kind == EVENT_ACCEPT || line->kind == EVENT_ACCEPTED) {
            steps[count++] = (struct step){line->phase2.instance, rank};
        }
    }
    memory_sort(steps, count, sizeof *steps);
    for (size_t i = 0; i < count; i++) {
        if (history->events[run->order[steps[i].rank]].kind == EVENT_ACCEPT) {
            follow_ballot(run, steps + i, count - i, majority, decisions);
        }
    }
    free(steps);
    return decisions;
}

/* A leader logs the `send` of each command of an instance, and then the instance's `accept`. Sets each
 * command's earliest decision. */
static void find_decisions(const struct drawn_run *run, const struct process *leader,
                           const uint32_t *of_accept, uint32_t *of_command)
{
    uint32_t decision = HISTORY_NONE;

    for (size_t i = leader->event_count; i > 0; i--) {
        const struct event *line = &run->history->events[leader->events[i - 1]];
        if (line->kind == EVENT_ACCEPT || line->kind == EVENT_START) {
            decision = of_accept[leader->events[i - 1]];
        } else if (line->kind == EVENT_SEND && decision != HISTORY_NONE) {
            uint32_t *known = &of_command[line->command];
            if (*known == HISTORY_NONE || run->drawn[decision].rank < run->drawn[*known].rank) {
                *known = decision;
            }
        }
    }
}

void drawn_run_trace_paxos(struct drawn_run *run)
{
    const struct history *history = run->history;
    uint32_t *of_accept = link_acceptors(run);
    uint32_t *of_command = names_new_none(history->command_count);

    for (size_t p = 0; p < history->process_count; p++) {
        find_decisions(run, &history->processes[p], of_accept, of_command);
    }
    for (uint32_t number = 0; number < history->event_count; number++) {
        const struct event *line = &history->events[number];
        if (line->kind != EVENT_DELIVER) {
            continue;
        }
        /* No message goes from a proposer to a learner, so a delivery without a decision has no arrow. */
        uint32_t decision = of_command[line->command];
        bool is_earlier = decision != HISTORY_NONE && run->drawn[decision].rank < run->drawn[number].rank;
        run->drawn[number].cause = is_earlier ? decision : HISTORY_NONE;
    }
    free(of_accept);
    free(of_command);
}
