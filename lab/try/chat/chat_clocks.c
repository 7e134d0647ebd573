/* The simulated clocks of the chat: Berkeley's rounds over slow messages, with clocks that are offset, drift
 * or are broken. The corrected clocks must stay within the promised bound until the next round. */
#include "lab/try/chat/chat_world.h"

#include "parte5-chat/rules/berkeley.h"

#include <sys/param.h>

#define SERVERS          5
#define ROUNDS           8
#define RTT_MAX_MS       40
#define SPREAD_MS        500
#define DRIFT_PPM        2000
#define BROKEN_MS        1000000 /* the error of a broken clock */
#define START_MS         1e6     /* the true time at the start, when good clocks show about 0 */
#define SLOW_MS          500.0   /* the delay of a slow message */
#define ROUND_TIMEOUT_MS 5000    /* after this time the coordinator ends a round */
#define PAUSE_MAX_MS     10000   /* between two rounds */

struct clock_world {
    struct random random;
    enum chat_variant variant;
    double now_ms; /* the true time */
    double rate[SERVERS + 1], offset_ms[SERVERS + 1];
    struct berkeley_member members[SERVERS + 1];
    struct berkeley berkeley;
};

/* Returns a server's corrected clock at the true time `now_ms`. */
static int64_t clock_of(const struct clock_world *world, unsigned server, double now_ms)
{
    return (int64_t)(now_ms * world->rate[server] + world->offset_ms[server]) +
           world->members[server].correction_ms;
}

/* One message in twenty takes far too long. */
static double message_delay(struct clock_world *world)
{
    if (random_below(&world->random, 20) == 0) {
        return SLOW_MS;
    }
    return 0.1 + random_below(&world->random, RTT_MAX_MS / 2);
}

static void begin(struct clock_world *world, uint64_t seed, enum chat_variant variant)
{
    struct berkeley_options options = {.self = 1};

    *world = (struct clock_world){.variant = variant, .random = {random_mix(seed, 0)}, .now_ms = START_MS};
    options.spread_max_ms = variant == CHAT_TRUSTS_ALL_CLOCKS ? 2 * BROKEN_MS : SPREAD_MS;
    options.rtt_max_ms = variant == CHAT_TRUSTS_SLOW ? 100 * RTT_MAX_MS : RTT_MAX_MS;
    for (unsigned i = 1; i <= SERVERS; i++) {
        world->rate[i] = 1 + ((double)random_below(&world->random, 2 * DRIFT_PPM + 1) - DRIFT_PPM) * 1e-6;
        world->offset_ms[i] = random_below(&world->random, SPREAD_MS) - START_MS * world->rate[i];
    }
    if (random_below(&world->random, 2) == 0) {
        world->offset_ms[SERVERS] += BROKEN_MS;
    }
    berkeley_init(&world->berkeley, &options, 1);
}

/* server1 is the coordinator. It asks all servers for their time. */
static void poll(struct clock_world *world)
{
    double latest_ms = 0;

    berkeley_poll(&world->berkeley, SERVER_BIT(SERVERS + 1) - SERVER_BIT(1),
                  clock_of(world, 1, world->now_ms));
    berkeley_asked(&world->members[1], 1, world->berkeley.round);
    for (unsigned i = 2; i <= SERVERS; i++) {
        double there_ms = message_delay(world);
        double back_ms = there_ms + message_delay(world);
        berkeley_asked(&world->members[i], 1, world->berkeley.round);
        berkeley_hear(&world->berkeley, i, world->berkeley.round,
                      clock_of(world, i, world->now_ms + there_ms),
                      clock_of(world, 1, world->now_ms + back_ms));
        RECORD(RECORD_MAIN, _("server%u reports its time; the round trip takes %.0f ms"), i, back_ms);
        latest_ms = MAX(back_ms, latest_ms);
    }
    world->now_ms += latest_ms;
}

static void correct(struct clock_world *world, const struct berkeley_correction *correction)
{
    unsigned times = random_below(&world->random, 3) == 0 ? 2 : 1; /* a duplicate */
    int64_t round = world->berkeley.round;

    while (times-- > 0) {
        RECORD(RECORD_MAIN, _("server%u gets a correction of %lld ms"), correction->server,
               (long long)correction->add_ms);
        if (world->variant == CHAT_CORRECTS_TWICE) {
            berkeley_asked(&world->members[correction->server], 1, round);
        }
        berkeley_correct(&world->members[correction->server], 1, round, correction->add_ms);
    }
}

/* The corrected clocks must be close to each other, and to the good clocks. */
static void check(struct clock_world *world, const struct berkeley_corrections *corrections,
                  uint64_t since_ms)
{
    int64_t bound_ms = berkeley_bound_ms(MIN(corrections->rtt_ms, RTT_MAX_MS), DRIFT_PPM, since_ms);
    int64_t first = INT64_MAX;
    int64_t last = INT64_MIN;

    for (unsigned i = 0; i < corrections->count; i++) {
        int64_t shown = clock_of(world, corrections->items[i].server, world->now_ms);
        first = MIN(shown, first);
        last = MAX(shown, last);
    }
    if (last - first > bound_ms) {
        recorder_violation(CHAT_CLOCKS, _("the clocks are %lld ms apart, but the bound is %lld ms"),
                           (long long)(last - first), (long long)bound_ms);
    }
    if (first > world->now_ms - START_MS + 4 * SPREAD_MS) {
        recorder_violation(CHAT_CLOCKS, _("one broken clock moved all clocks by %lld ms"), (long long)first);
    }
}

void chat_clocks_run(uint64_t seed, enum chat_variant variant)
{
    struct clock_world world;
    struct berkeley_corrections corrections = {};

    begin(&world, seed, variant);
    for (unsigned round = 0; round < ROUNDS && !recorder.failed; round++) {
        double began_ms = world.now_ms;
        poll(&world);
        if (!berkeley_finish(&world.berkeley, clock_of(&world, 1, world.now_ms + ROUND_TIMEOUT_MS),
                             &corrections)) {
            recorder_violation(CHAT_CLOCKS, _("a round of clock synchronization does not end"));
        }
        for (unsigned i = 0; i < corrections.count; i++) {
            correct(&world, &corrections.items[i]);
        }
        check(&world, &corrections, (uint64_t)(world.now_ms - began_ms));
        world.now_ms += random_below(&world.random, PAUSE_MAX_MS);
        check(&world, &corrections, (uint64_t)(world.now_ms - began_ms));
    }
}
