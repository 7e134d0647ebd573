/* Finds the path of each write in the logs of Paxos, which name the steps of phase 2:
 *
 *     invoke → send, accept → accepted → vote, vote → complete    the leader counts, and answers
 *                                      → vote, vote, deliver      each learner counts
 *
 * Logs without `vote` lines do not say when the answer left, or which votes a learner had. These messages
 * then get no arrow. */
#include "lab/report/drawn_run.h"

#include "common/memory.h"

#include <stdlib.h>

#define STEPS_SEARCHED 1000 /* of one instance; this bounds the work for a damaged log */

/* ---- the commands of an instance ---- */

/* A leader logs the `send` of each command, and then the `accept` of their instance. If they fill several
 * instances, the log does not say which one has which command, so these instances share a batch. */
static void find_batches(struct drawn_run *run, const struct process *leader)
{
    size_t first = run->carried_count;
    bool is_proposed = false; /* an `accept` has followed the commands from `first` on */

    for (size_t i = 0; i < leader->event_count; i++) {
        const struct event *line = &run->history->events[leader->events[i]];
        if (line->kind == EVENT_ACCEPT) {
            run->drawn[leader->events[i]].batch = batch_since(run, first);
            is_proposed = true;
        } else if (is_proposed || line->kind == EVENT_ELECT) {
            first = run->carried_count;
            is_proposed = false;
        }
        if (line->kind == EVENT_SEND) {
            *memory_add(run->carried, run->carried_count, run->carried_capacity) = line->command;
        }
    }
}

/* ---- the messages of an instance ---- */

/* A line of phase 2, for memory_sort. */
struct step {
    int64_t instance;
    uint32_t rank;
};

/* True if `earlier` sent the message that `line` received. Both lines are about one instance. */
static bool is_sending_of(const struct history *history, const struct event *earlier,
                          const struct event *line)
{
    if (line->kind == EVENT_VOTE) {
        return earlier->kind == EVENT_ACCEPTED && earlier->phase2.round == line->vote.round &&
               history->processes[earlier->process].name == line->vote.acceptor;
    }
    return line->kind == EVENT_ACCEPTED && earlier->kind == EVENT_ACCEPT &&
           earlier->phase2.round == line->phase2.round && earlier->phase2.proposer == line->phase2.proposer;
}

static bool are_counted_together(const struct history *history, uint32_t one, uint32_t other)
{
    const struct event *a = &history->events[one];
    const struct event *b = &history->events[other];

    return a->kind == EVENT_VOTE && b->kind == EVENT_VOTE && a->vote.round == b->vote.round &&
           history_incarnation_of(history, one) == history_incarnation_of(history, other);
}

/* A receiver that started after the sending has got a retransmission, and no line says when that left. */
static bool was_running_at(const struct history *history, uint32_t receipt, uint32_t sending)
{
    const struct incarnation *incarnation = history_incarnation_of(history, receipt);

    return incarnation != nullptr && incarnation->start_us <= history_time(history, sending);
}

/* Links `steps[at]` to the steps before it, from `first` on. */
static void link_step(struct drawn_run *run, const struct step *steps, size_t first, size_t at)
{
    const struct history *history = run->history;
    uint32_t number = run->order[steps[at].rank];
    struct drawn_event *drawn = &run->drawn[number];

    /* A new leader logs no `send` for a value that it adopts. The report takes the last accepted one. */
    bool adopts = history->events[number].kind == EVENT_ACCEPT && drawn->batch.count == 0;

    for (size_t i = first; i <= at; i++) {
        uint32_t earlier = run->order[steps[i].rank];
        drawn->counter += are_counted_together(history, earlier, number);
        if (adopts && history->events[earlier].kind == EVENT_ACCEPTED) {
            drawn->batch = run->drawn[earlier].batch;
        } else if (is_sending_of(history, &history->events[earlier], &history->events[number])) {
            drawn->batch = run->drawn[earlier].batch;
            drawn->cause = was_running_at(history, number, earlier) ? earlier : HISTORY_NONE;
        }
    }
}

static void link_steps(struct drawn_run *run)
{
    const struct history *history = run->history;
    struct step *steps = memory_new(history->event_count * sizeof *steps);
    size_t count = 0;

    for (uint32_t rank = 0; rank < history->event_count; rank++) {
        const struct event *line = &history->events[run->order[rank]];
        if (line->kind == EVENT_ACCEPT || line->kind == EVENT_ACCEPTED) {
            steps[count++] = (struct step){line->phase2.instance, rank};
        } else if (line->kind == EVENT_VOTE) {
            steps[count++] = (struct step){line->vote.instance, rank};
        }
    }
    memory_sort(steps, count, sizeof *steps);
    for (size_t first = 0, at = 0; at < count; at++) {
        if (steps[at].instance != steps[first].instance || at - first > STEPS_SEARCHED) {
            first = at;
        }
        link_step(run, steps, first, at);
    }
    free(steps);
}

/* ---- the effects of a majority. A process logs no vote after the one that decides. ---- */

/* `last_votes` has an event for each command. */
static void note_vote(const struct drawn_run *run, uint32_t vote, uint32_t *last_votes)
{
    struct batch batch = run->drawn[vote].batch;

    for (uint32_t i = 0; i < batch.count; i++) {
        last_votes[run->carried[batch.first + i]] = vote;
    }
}

static void link_deliveries(struct drawn_run *run, const struct incarnation *incarnation,
                            uint32_t *last_votes)
{
    for (size_t i = 0; i < incarnation->event_count; i++) {
        const struct event *line = &run->history->events[incarnation->events[i]];
        if (line->kind == EVENT_VOTE) {
            note_vote(run, incarnation->events[i], last_votes);
        } else if (line->kind == EVENT_DELIVER || line->kind == EVENT_HOLD) {
            uint32_t vote = last_votes[line->command];
            bool is_own = vote != HISTORY_NONE && history_incarnation_of(run->history, vote) == incarnation;
            run->drawn[incarnation->events[i]].cause = is_own ? vote : HISTORY_NONE;
        }
    }
}

static void link_answers(struct drawn_run *run)
{
    const struct history *history = run->history;
    uint32_t *last_votes = names_new_none(history->command_count); /* at a leader */

    for (size_t rank = 0; rank < history->event_count; rank++) {
        uint32_t number = run->order[rank];
        const struct event *line = &history->events[number];
        if (line->kind == EVENT_VOTE && history->processes[line->process].role == ROLE_AUXILIARY) {
            note_vote(run, number, last_votes);
        } else if (line->kind == EVENT_SEND) { /* a new attempt needs new votes */
            last_votes[line->command] = HISTORY_NONE;
        } else if (line->kind == EVENT_COMPLETE && run->drawn[number].cause != HISTORY_NONE) {
            run->drawn[number].cause = last_votes[line->command];
        }
    }
    free(last_votes);
}

void drawn_run_trace_paxos(struct drawn_run *run)
{
    const struct history *history = run->history;
    uint32_t *last_votes = names_new_none(history->command_count);

    for (size_t p = 0; p < history->process_count; p++) {
        find_batches(run, &history->processes[p]);
    }
    link_steps(run);
    for (size_t i = 0; i < history->incarnation_count; i++) {
        link_deliveries(run, &history->incarnations[i], last_votes);
    }
    link_answers(run);
    free(last_votes);
}
