#include "lab/report/write_cost.h"

#include "common/base/min_max.h"
#include "common/memory.h"
#include "lab/report/drawn_run.h"
#include "lab/report/rule_causes.h"

#include <stdlib.h>

/* The messages of all writes. */
struct tally {
    uint64_t sent, received, total;
    bool is_complete; /* each message has reached each of its receivers once */
    int hops;         /* -1 if they are unknown */
    bool has_unicasts;
    bool has_heartbeats;  /* a timer has caused further messages */
    bool waits_for_timer; /* a timer has caused a delivery */
};

/* ---- hops. Times would not show them: a slow disk looks like one more hop. ---- */

/* Counts the messages on the chain of causes that ends in this event. Returns -1 if the logs lack a link. */
static int count_hops(const struct history *history, const uint32_t *causes, uint32_t event)
{
    int hops = 0;

    for (size_t steps = 0; steps < history->event_count; steps++) { /* a damaged log may have a cycle */
        const struct event *line = &history->events[event];
        bool is_arrival = event_is_receipt(line) || line->kind == EVENT_ACCEPTED || line->kind == EVENT_VOTE;
        if (causes[event] == HISTORY_NONE) {
            return is_arrival ? -1 : hops;
        }
        hops += is_arrival;
        event = causes[event];
    }
    return -1;
}

static int count_most_hops(const struct history *history, const uint32_t *causes)
{
    int most = 0;

    for (uint32_t event = 0; event < history->event_count; event++) {
        int hops = history->events[event].kind == EVENT_DELIVER ? count_hops(history, causes, event) : 0;
        if (hops < 0) {
            return -1;
        }
        most = MAX(most, hops);
    }
    return most;
}

/* ---- messages ---- */

/* Marks the events whose chain of causes begins with a timer. The caller frees the array. */
static bool *find_timed(const struct drawn_run *drawn, const uint32_t *causes)
{
    const struct history *history = drawn->history;
    bool *is_timed = memory_new_zeroed(history->event_count, sizeof *is_timed);

    for (size_t rank = 0; rank < history->event_count; rank++) {
        uint32_t event = drawn->order[rank];
        is_timed[event] = causes[event] != HISTORY_NONE ? is_timed[causes[event]]
                                                        : history->events[event].kind == EVENT_RULE_TIMER;
    }
    return is_timed;
}

static unsigned count_receivers(const struct run_options *run, const struct process *sender)
{
    const struct part_plan *plan = part_plan_find(run->part);

    if ((plan->abilities & HAS_SEQUENCER) != 0 && sender->role == ROLE_REPLICA) {
        return 1;
    }
    return plan->first_takes_sets ? run->members[MEMBER_NODE] - 1 : run->members[MEMBER_NODE];
}

/* Parts 1 to 4 log each message at its sender and at each receiver. */
static struct tally tally_rule(const struct run_options *run, const struct drawn_run *drawn)
{
    const struct history *history = drawn->history;
    uint32_t *causes = rule_find_causes(history, drawn->order);
    struct tally tally = {.hops = count_most_hops(history, causes)};
    bool *is_timed = find_timed(drawn, causes);
    uint64_t due = 0;

    for (const struct event *line = history->events; line < history->events + history->event_count; line++) {
        if (is_timed[line - history->events]) {
            tally.has_heartbeats = true;
            tally.waits_for_timer |= line->kind == EVENT_DELIVER;
            continue;
        }
        if (event_is_sending(line)) {
            bool is_unicast = line->message.receiver != NAMES_NONE;
            tally.has_unicasts |= is_unicast;
            tally.sent++;
            due += is_unicast ? 1 : count_receivers(run, &history->processes[line->process]);
        }
        tally.received += event_is_receipt(line);
    }
    tally.total = part_plan_find(run->part)->has_broker ? tally.sent + tally.received : tally.received;
    /* A short program does not log the receivers of a message. Its run has waited until none was left. */
    tally.is_complete = run->is_short || tally.received == due;
    free(is_timed);
    free(causes);
    return tally;
}

/* An acceptor logs each accept, and then sends its vote to the leader and to each learner. The receivers log
 * only the votes up to the majority, so this function counts at the acceptors. */
static struct tally tally_paxos(const struct run_options *run, const struct drawn_run *drawn)
{
    const struct history *history = drawn->history;
    uint32_t *causes = names_new_none(history->event_count);
    struct tally tally = {0};

    for (uint32_t event = 0; event < history->event_count; event++) {
        causes[event] = drawn->drawn[event].cause;
        tally.sent += history->events[event].kind == EVENT_ACCEPTED && drawn->drawn[event].batch.count > 0;
    }
    tally.received = tally.sent * (1 + run->members[MEMBER_LEARNER]);
    tally.total = tally.sent + tally.received;
    tally.hops = count_most_hops(history, causes);
    tally.is_complete =
        tally.hops > 0 && tally.sent == (uint64_t)run->writers * run->members[MEMBER_ACCEPTOR];
    free(causes);
    return tally;
}

/* ---- the cost ---- */

struct write_cost write_cost_of(const struct run_options *run, const struct report *report)
{
    struct drawn_run drawn;

    drawn_run_open(&drawn, report);
    struct tally tally =
        drawn.price.transport == TRANSPORT_PAXOS ? tally_paxos(run, &drawn) : tally_rule(run, &drawn);
    drawn_run_free(&drawn);
    if (tally.waits_for_timer) {
        return (struct write_cost){.state = COST_TIMED};
    }
    bool is_silent = run->had_programs && tally.sent == 0 && !tally.has_heartbeats;
    if (is_silent && !run->was_staged && !run->was_cut_short) {
        return (struct write_cost){.state = COST_UNSENT};
    }
    if (!run->was_staged) {
        return (struct write_cost){.state = run->was_cut_short ? COST_INCOMPLETE : COST_UNFINISHED};
    }
    if (!tally.is_complete || tally.hops < 0) {
        return (struct write_cost){.state = COST_INCOMPLETE};
    }
    int links_per_hop = part_plan_find(run->part)->has_broker ? 2 : 1;
    return (struct write_cost){.state = COST_KNOWN,
                               .messages = (double)tally.total / run->writers,
                               .sent = (double)tally.sent / run->writers,
                               .received = (double)tally.received / run->writers,
                               .hops = tally.hops,
                               .delays = tally.hops * links_per_hop,
                               .has_unicasts = tally.has_unicasts,
                               .has_heartbeats = tally.has_heartbeats};
}

const char *write_cost_obstacle(const struct write_cost *cost)
{
    switch (cost->state) {
    case COST_INCOMPLETE:
        return _("the cost is unknown, because a message was lost, late or repeated");
    case COST_TIMED:
        return _("the rule sends or delivers on a timer, so its cost depends on timing");
    case COST_UNSENT:
        return _("the rule sends nothing after a client's write (in Python, yield each action)");
    case COST_UNFINISHED:
        return _("the cost is unknown, because a single write was not delivered everywhere, or its messages "
                 "never stopped");
    default:
        return _("the cost is unknown, because its run failed");
    }
}

const char *write_cost_number(char room[WORDS_NUMBER_MAX], double count)
{
    return words_number(room, count, count == (double)(int64_t)count ? 0 : 1);
}
