/* The chat has one primary at a time.
 *
 * Each primary has a higher epoch than the one before. The guarantee is violated if a server accepts and
 * acknowledges a write after a server of a higher epoch has acknowledged one. A write that was accepted
 * earlier may still be answered. */
#include "lab/judge/judge_parts.h"

/* A write that a server acknowledged. */
struct acknowledgement {
    int64_t time_us;
    uint32_t reply;
    uint32_t accepted; /* the line in which the server accepted the write in this epoch, or else the reply */
    int64_t epoch;
    size_t highest; /* the index of the acknowledgement with the highest epoch up to this one */
};

/* Returns the acknowledgements of all servers, by time. The caller frees the array. */
static struct acknowledgement *list_acknowledgements(const struct history *history, size_t *count)
{
    struct acknowledgement *acks = memory_new(history->event_count * sizeof *acks);
    uint32_t *sends = names_new_none(history->command_count);

    *count = 0;
    for (uint32_t p = 0; p < history->process_count; p++) {
        for (size_t i = 0; i < history->processes[p].event_count; i++) {
            uint32_t number = history->processes[p].events[i];
            const struct event *event = &history->events[number];
            if (event->kind == EVENT_SEND) {
                sends[event->command] = number;
            } else if (event->kind == EVENT_REPLY && event->command != HISTORY_NONE &&
                       event->epoch != LOG_RECORD_NO_NUMBER) {
                uint32_t send = sends[event->command];
                bool own = send != HISTORY_NONE && history->events[send].process == p &&
                           history->events[send].epoch == event->epoch;
                acks[(*count)++] = (struct acknowledgement){.time_us = event->wall_us,
                                                            .reply = number,
                                                            .accepted = own ? send : number,
                                                            .epoch = event->epoch};
            }
        }
    }
    free(sends);
    memory_sort(acks, *count, sizeof *acks);
    for (size_t i = 1; i < *count; i++) {
        size_t highest = acks[i - 1].highest;
        acks[i].highest = acks[i].epoch > acks[highest].epoch ? i : highest;
    }
    return acks;
}

/* Counts the acknowledgements before that time. */
static size_t count_before(const struct acknowledgement *acks, size_t count, int64_t us)
{
    size_t low = 0;
    size_t high = count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (acks[middle].time_us < us) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* Returns the line with which the server of this reply began to lead its epoch, or HISTORY_NONE. */
static uint32_t find_election(const struct history *history, const struct event *reply)
{
    for (size_t i = 0; i < history->election_count; i++) {
        const struct event *event = &history->events[history->elections[i]];
        if (event->process == reply->process && event->epoch == reply->epoch) {
            return history->elections[i];
        }
    }
    return HISTORY_NONE;
}

/* Names the partition that was in effect at that time, if any. */
static void explain_partition(struct verdict *verdict, int64_t time_us)
{
    const struct history *history = verdict->history;
    uint32_t partition = HISTORY_NONE;

    for (size_t i = 0; i < history->intervention_count; i++) {
        const struct event *event = &history->events[history->interventions[i].event];
        if ((event->kind == EVENT_PARTITION || event->kind == EVENT_HEAL) && event->wall_us <= time_us) {
            partition = event->kind == EVENT_PARTITION ? history->interventions[i].event : HISTORY_NONE;
        }
    }
    if (partition != HISTORY_NONE) {
        verdict_explain(verdict, _(": a partition had isolated {1}"),
                        the_name(history->events[partition].target));
        verdict_cite(verdict, partition);
    }
}

static void explain_two_primaries(struct verdict *verdict, const struct acknowledgement *stale,
                                  uint32_t newer_reply)
{
    const struct history *history = verdict->history;
    const struct event *older = &history->events[stale->reply];
    const struct event *newer = &history->events[newer_reply];
    uint32_t elected = find_election(history, newer);

    verdict_explain(
        verdict,
        _("{1} accepted and acknowledged {3} in epoch {2}, after {4} had acknowledged {5} in epoch {6}"),
        the_process(older->process), the_count(older->epoch), the_command(older->command),
        the_process(newer->process), the_command(newer->command), the_count(newer->epoch));
    verdict_cite(verdict, find_election(history, older), elected, newer_reply, stale->accepted, stale->reply);
    explain_partition(verdict, history_time(history, elected != HISTORY_NONE ? elected : newer_reply));
}

void judge_one_primary(struct judging *judging, struct verdict *verdict)
{
    const struct history *history = judging->history;
    size_t count;
    struct acknowledgement *acks = list_acknowledgements(history, &count);
    bool unclear = false; /* the clocks of two machines do not show which line came first */

    for (size_t i = 0; i < count; i++) {
        size_t before = count_before(acks, count, history_time(history, acks[i].accepted));
        const struct acknowledgement *newer = before > 0 ? &acks[acks[before - 1].highest] : nullptr;
        if (newer == nullptr || newer->epoch <= acks[i].epoch) {
            continue;
        }
        if (!history_is_before(history, newer->reply, acks[i].accepted)) {
            unclear = true;
        } else if (verdict_break(verdict)) {
            explain_two_primaries(verdict, &acks[i], newer->reply);
        }
    }
    free(acks);
    if (verdict->count > 0) {
        verdict_count(verdict, verdict->count,
                      "a replaced primary accepted and acknowledged %" PRIu64 " write",
                      "a replaced primary accepted and acknowledged %" PRIu64 " writes");
    } else if (unclear) {
        verdict_doubt(verdict, _("the machines' clocks do not show which write was accepted first: run the "
                                 "servers on one machine"));
    } else {
        verdict_count(verdict, history->election_count, "%zu epoch, and no replaced primary accepted a write",
                      "%zu epochs, and no replaced primary accepted a write");
    }
}
