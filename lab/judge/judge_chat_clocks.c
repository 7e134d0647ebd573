/* The clocks of the chat: the bound of Berkeley's algorithm, and Lamport's condition. */
#include "lab/judge/judge_parts.h"

/* ---- Berkeley's algorithm ---- */

/* After a round, the corrected clocks must be at most its bound apart. The servers of a run share a machine,
 * and each logs its offset from that machine's clock. */

static int compare_rounds(const void *a, const void *b)
{
    const struct clock_record *first = a;
    const struct clock_record *second = b;

    if (first->epoch != second->epoch) {
        return first->epoch < second->epoch ? -1 : 1;
    }
    if (first->round != second->round) {
        return first->round < second->round ? -1 : 1;
    }
    return history_compare_events(&first->event, &second->event);
}

/* The lines of one round. A missing line is nullptr. */
struct clock_round {
    const struct clock_record *summary;        /* the coordinator's line */
    const struct clock_record *ahead, *behind; /* the extremes of the corrected clocks */
};

/* Reads the round that begins at `*next`, and advances to the following one. */
static struct clock_round read_round(const struct clock_record **next, const struct clock_record *end)
{
    const struct clock_record *first = *next;
    struct clock_round round = {};

    while (*next < end && (*next)->epoch == first->epoch && (*next)->round == first->round) {
        const struct clock_record *clock = (*next)++;
        if (clock->bound_ms != LOG_RECORD_NO_NUMBER) {
            round.summary = clock;
            continue;
        }
        if (round.ahead == nullptr || clock->after_ms > round.ahead->after_ms) {
            round.ahead = clock;
        }
        if (round.behind == nullptr || clock->after_ms < round.behind->after_ms) {
            round.behind = clock;
        }
    }
    return round;
}

void judge_clocks(struct judging *judging, struct verdict *verdict)
{
    const struct history *history = judging->history;
    struct clock_record *clocks = memory_new(history->clock_count * sizeof *clocks);
    uint64_t rounds = 0;
    bool omits_corrections = false;
    int64_t skew_ms = 0; /* the largest spread before any round */

    for (size_t i = 0; i < history->clock_count; i++) {
        clocks[i] = history->clocks[i];
    }
    qsort(clocks, history->clock_count, sizeof *clocks, compare_rounds);
    for (const struct clock_record *next = clocks; next < clocks + history->clock_count;) {
        struct clock_round round = read_round(&next, clocks + history->clock_count);
        omits_corrections |= history->has_screens && round.summary != nullptr && round.ahead == nullptr;
        if (round.summary == nullptr || round.ahead == nullptr || round.behind == nullptr) {
            continue;
        }
        rounds++;
        skew_ms = MAX(skew_ms, round.summary->skew_ms);
        int64_t apart_ms = round.ahead->after_ms - round.behind->after_ms;
        if (apart_ms > round.summary->bound_ms && verdict_break(verdict)) {
            verdict_explain(
                verdict,
                _("after round {1} the clocks of {2} and {3} were {4} ms apart, and its bound is {5} ms"),
                the_count(round.summary->round), the_writer(round.ahead->event),
                the_writer(round.behind->event), the_count(apart_ms), the_count(round.summary->bound_ms));
            verdict_cite(verdict, round.summary->event, round.ahead->event, round.behind->event);
        }
    }
    free(clocks);
    if (omits_corrections && verdict->count == 0) {
        verdict_doubt(verdict, _("the screen omits the corrections of some rounds"));
    } else if (rounds == 0) {
        verdict_exempt(verdict, _("no server has logged a round of clock synchronization"));
    } else if (verdict->count > 0) {
        verdict_count(verdict, verdict->count,
                      "after %" PRIu64 " round the clocks were farther apart than its bound",
                      "after %" PRIu64 " rounds the clocks were farther apart than their bounds");
    } else {
        buffer_add_format(&verdict->finding,
                          ngettext("%" PRIu64 " round met its bound; the clocks had been up to %" PRId64
                                   " ms apart",
                                   "%" PRIu64 " rounds met their bounds; the clocks had been up to %" PRId64
                                   " ms apart",
                                   rounds),
                          rounds, skew_ms);
    }
}

/* ---- Lamport's condition ---- */

/* A Lamport clock must not decrease within an incarnation. */
static void check_each_clock(const struct history *history, struct verdict *verdict)
{
    uint32_t *last = names_new_none(history->process_count); /* by process: its previous transfer */

    for (uint32_t i = 0; i < history->transfer_count; i++) {
        const struct transfer_record *transfer = &history->transfers[i];
        uint32_t process = history->events[transfer->event].process;
        const struct transfer_record *before =
            last[process] != HISTORY_NONE ? &history->transfers[last[process]] : transfer;
        bool goes_back =
            transfer->clock < before->clock && history_incarnation_of(history, before->event) ==
                                                   history_incarnation_of(history, transfer->event);
        if (goes_back && verdict_break(verdict)) {
            verdict_explain(verdict, _("{1}'s clock went back from {2} to {3}"), the_writer(transfer->event),
                            the_count(before->clock), the_count(transfer->clock));
            verdict_cite(verdict, before->event, transfer->event);
        }
        last[process] = i;
    }
    free(last);
}

void judge_lamport(struct judging *judging, struct verdict *verdict)
{
    const struct history *history = judging->history;
    uint64_t pairs = 0;

    for (size_t i = 0; i < history->transfer_count; i++) {
        const struct transfer_record *receipt = &history->transfers[i];
        if (receipt->send == HISTORY_NONE) {
            continue;
        }
        const struct transfer_record *origin = &history->transfers[receipt->send];
        pairs++;
        if (receipt->clock <= origin->clock && verdict_break(verdict)) {
            verdict_explain(verdict,
                            _("{1} sent a message ({2}) at Lamport time {3}, but {4} received it at {5}"),
                            the_writer(origin->event), the_name(origin->service), the_count(origin->clock),
                            the_writer(receipt->event), the_count(receipt->clock));
            verdict_cite(verdict, origin->event, receipt->event);
        }
    }
    check_each_clock(history, verdict);
    verdict->not_applicable = pairs == 0 && verdict->count == 0;
    if (verdict->count > 0) {
        verdict_count(verdict, verdict->count, "%" PRIu64 " Lamport time is out of order",
                      "%" PRIu64 " Lamport times are out of order");
    } else {
        verdict_count(verdict, pairs,
                      "%" PRIu64 " message has a higher Lamport time at the receiver than at the sender",
                      "%" PRIu64 " messages have a higher Lamport time at the receiver than at the sender");
    }
}
