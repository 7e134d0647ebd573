/* The question: how can drifting clocks agree if none of them is right?
 *
 * The rule: every BERKELEY_MESSAGES messages, the coordinator asks all servers for their time. It averages
 * the largest group of clocks that are close together, and sends each server its correction (Gusella and
 * Zatti 1989, "the Berkeley algorithm"; Cristian 1989 for half the round trip).
 *
 * It guarantees: after a round, the corrected clocks differ by at most the longest round trip + 5 ms. Each
 * reading is wrong by at most half a round trip, and the 5 ms cover rounding. Until the next round the clocks
 * diverge by at most twice their drift (berkeley_bound_ms). A broken clock affects no other while the good
 * clocks form the largest group. The coordinator's group wins a tie.
 *
 * It does not guarantee the right time, or monotonic time. A fast clock is set back at once, so the chat
 * orders nothing by this clock.
 *
 * To break it: in berkeley_hear, let in_time be true. An old reading then counts as the current time. */
#include "parte5-chat/rules/berkeley.h"

#include "common/invariant.h"

#include <stdlib.h>
#include <sys/param.h>

#define TIME_MAX_MS (INT64_MAX / 4) /* keeps sums within 63 bits */

void berkeley_init(struct berkeley *berkeley, const struct berkeley_options *options, int64_t epoch)
{
    *berkeley = (struct berkeley){.options = *options, .epoch = epoch};
}

bool berkeley_count(struct berkeley *berkeley)
{
    berkeley->messages++;
    if (berkeley->messages < BERKELEY_MESSAGES) {
        return false;
    }
    berkeley->messages = 0;
    return !berkeley->polling;
}

void berkeley_poll(struct berkeley *berkeley, uint64_t servers, int64_t now_ms)
{
    berkeley->round++;
    berkeley->polling = true;
    berkeley->asked_ms = now_ms;
    berkeley->awaited = servers & ~SERVER_BIT(berkeley->options.self);
    berkeley->rtt_ms = 0;
    berkeley->clocks[0] = (struct berkeley_clock){berkeley->options.self, 0};
    berkeley->count = 1;
}

/* Cristian: assume that the clock was read in the middle of the round trip. */
static int64_t estimate(const struct berkeley *berkeley, int64_t time_ms, int64_t now_ms)
{
    return time_ms - (berkeley->asked_ms + (now_ms - berkeley->asked_ms) / 2);
}

void berkeley_hear(struct berkeley *berkeley, unsigned server, int64_t round, int64_t time_ms, int64_t now_ms)
{
    bool in_time =
        now_ms >= berkeley->asked_ms && now_ms - berkeley->asked_ms <= (int64_t)berkeley->options.rtt_max_ms;

    if (!berkeley->polling || round != berkeley->round || server > SERVERS_MAX ||
        !(berkeley->awaited & SERVER_BIT(server))) {
        return;
    }
    berkeley->awaited &= ~SERVER_BIT(server);
    if (in_time && time_ms > -TIME_MAX_MS && time_ms < TIME_MAX_MS) {
        uint64_t rtt_ms = (uint64_t)(now_ms - berkeley->asked_ms);
        berkeley->rtt_ms = MAX(berkeley->rtt_ms, rtt_ms);
        INVARIANT(berkeley->count <= SERVERS_MAX); /* each server answers once in a round */
        berkeley->clocks[berkeley->count++] =
            (struct berkeley_clock){server, estimate(berkeley, time_ms, now_ms)};
    }
}

static int compare_clocks(const void *a, const void *b)
{
    const struct berkeley_clock *x = a;
    const struct berkeley_clock *y = b;

    return (x->ahead_ms > y->ahead_ms) - (x->ahead_ms < y->ahead_ms);
}

/* Gusella and Zatti's fault-tolerant average: it uses the largest set of clocks within spread_max_ms. The
 * clocks are sorted. In a tie, as with two servers, the set with the coordinator's clock (0) wins. */
static int64_t average(const struct berkeley *berkeley, unsigned *size)
{
    const struct berkeley_clock *clocks = berkeley->clocks;
    unsigned best = 0;
    *size = 1; /* the coordinator's own clock is always present */

    for (unsigned first = 0, after = 0; first < berkeley->count; first++) {
        while (after < berkeley->count &&
               clocks[after].ahead_ms - clocks[first].ahead_ms <= berkeley->options.spread_max_ms) {
            after++;
        }
        bool has_ours = clocks[first].ahead_ms <= 0 && clocks[after - 1].ahead_ms >= 0;
        if (after - first > *size || (after - first == *size && has_ours)) {
            *size = after - first;
            best = first;
        }
    }
    int64_t base = berkeley->clocks[best].ahead_ms;
    int64_t sum = 0; /* offsets from `base` cannot overflow */
    for (unsigned i = best; i < best + *size; i++) {
        sum += berkeley->clocks[i].ahead_ms - base;
    }
    return base + sum / (int64_t)*size;
}

bool berkeley_finish(struct berkeley *berkeley, int64_t now_ms, struct berkeley_corrections *out)
{
    bool timed_out =
        now_ms - berkeley->asked_ms > (int64_t)berkeley->options.rtt_max_ms || now_ms < berkeley->asked_ms;
    unsigned size;

    if (!berkeley->polling || (berkeley->awaited != 0 && !timed_out)) {
        return false;
    }
    berkeley->polling = false;
    qsort(berkeley->clocks, berkeley->count, sizeof *berkeley->clocks, compare_clocks);
    int64_t agreed_ms = average(berkeley, &size);
    /* No correction moves a clock outside the range that the clocks span. */
    INVARIANT(berkeley->clocks[0].ahead_ms <= agreed_ms &&
              agreed_ms <= berkeley->clocks[berkeley->count - 1].ahead_ms);
    *out = (struct berkeley_corrections){.count = berkeley->count,
                                         .outliers = berkeley->count - size,
                                         .skew_ms = berkeley->clocks[berkeley->count - 1].ahead_ms -
                                                    berkeley->clocks[0].ahead_ms,
                                         .rtt_ms = berkeley->rtt_ms};
    for (unsigned i = 0; i < berkeley->count; i++) {
        const struct berkeley_clock *clock = &berkeley->clocks[i];
        out->items[i] = (struct berkeley_correction){clock->server, .add_ms = agreed_ms - clock->ahead_ms};
    }
    return true;
}

/* ---- every server ---- */

void berkeley_asked(struct berkeley_member *member, int64_t epoch, int64_t round)
{
    member->epoch = epoch;
    member->round = round;
}

bool berkeley_correct(struct berkeley_member *member, int64_t epoch, int64_t round, int64_t add_ms)
{
    int64_t sum;

    /* A correction of another round is stale, and a duplicate would be added twice. */
    bool is_awaited = member->round != 0 && member->epoch == epoch && member->round == round;
    bool overflows = __builtin_add_overflow(member->correction_ms, add_ms, &sum) || sum > TIME_MAX_MS ||
                     sum < -TIME_MAX_MS;
    if (!is_awaited || overflows) {
        return false;
    }
    member->correction_ms = sum;
    member->round = 0;
    return true;
}

/* The round trip, 3 ms for rounding, and the drift of each of the two clocks, rounded up. */
int64_t berkeley_bound_ms(uint64_t rtt_ms, uint64_t drift_ppm, uint64_t since_ms)
{
    return (int64_t)(rtt_ms + 3 + 2 * (since_ms * drift_ppm / 1000000 + 1));
}
