/* The simulation's clock and random numbers, also under the names of the C library.
 *
 * The linker prefers these definitions to the C library's. They are weak, so a solution may still have its
 * own variable with such a name, as `clock`. */
#include "ordem.h"
#include "ordem_inside.h"

#include <sys/time.h>
#include <time.h>

#define REPLACE(type, symbol, ...)                                                                           \
    __attribute__((weak, visibility("hidden"))) type ordem_##symbol##_call(__VA_ARGS__) __asm__(#symbol);    \
    type ordem_##symbol##_call(__VA_ARGS__)

/* ---- The clock ---- */

long long ordem_now(void)
{
    return ordem_use_time();
}

REPLACE(time_t, time, time_t *result)
{
    time_t seconds = ordem_now() / 1000;
    if (result) {
        *result = seconds;
    }
    return seconds;
}

REPLACE(clock_t, clock, void)
{
    return ordem_now() * (CLOCKS_PER_SEC / 1000);
}

REPLACE(int, clock_gettime, clockid_t which, struct timespec *result)
{
    (void)which;
    *result = (struct timespec){.tv_sec = ordem_now() / 1000, .tv_nsec = ordem_now() % 1000 * 1000000};
    return 0;
}

REPLACE(int, timespec_get, struct timespec *result, int base)
{
    ordem_clock_gettime_call(CLOCK_REALTIME, result);
    return base;
}

REPLACE(int, gettimeofday, struct timeval *result, void *zone)
{
    (void)zone;
    *result = (struct timeval){.tv_sec = ordem_now() / 1000, .tv_usec = ordem_now() % 1000 * 1000};
    return 0;
}

/* ---- Random numbers ---- */

struct stream {
    bool has_begun;
    uint64_t position;
};

static _Thread_local struct stream of_step; /* the event's seed begins it */
static struct stream chosen;                /* srand begins it. It is global, so each node has its own */

void ordem_rewind_random(void)
{
    of_step.has_begun = false;
}

/* SplitMix64, which all four libraries use. */
static uint64_t next_bits(struct stream *stream)
{
    uint64_t bits = stream->position += 0x9E3779B97F4A7C15ULL;
    bits = (bits ^ bits >> 30) * 0xBF58476D1CE4E5B9ULL;
    bits = (bits ^ bits >> 27) * 0x94D049BB133111EBULL;
    return bits ^ bits >> 31;
}

static uint64_t draw_fresh(void)
{
    if (!of_step.has_begun) {
        of_step = (struct stream){true, ordem_use_seed()};
    }
    return next_bits(&of_step);
}

static uint64_t draw(void)
{
    return chosen.has_begun ? next_bits(&chosen) : draw_fresh();
}

long ordem_random(void)
{
    return (long)(draw() >> 33);
}

REPLACE(int, rand, void)
{
    return (int)ordem_random();
}

REPLACE(long, random, void)
{
    return ordem_random();
}

REPLACE(long, lrand48, void)
{
    return ordem_random();
}

REPLACE(double, drand48, void)
{
    return (double)(draw() >> 11) / (double)(1ULL << 53);
}

REPLACE(void, srand48, long seed)
{
    chosen = (struct stream){true, (uint64_t)seed};
}

REPLACE(void, srand, unsigned seed)
{
    ordem_srand48_call(seed);
}

REPLACE(void, srandom, unsigned seed)
{
    ordem_srand48_call(seed);
}

/* Programs mix it into their seeds. */
REPLACE(int, getpid, void)
{
    return 1000 + self;
}

REPLACE(uint32_t, arc4random, void)
{
    return (uint32_t)(draw_fresh() >> 32);
}

REPLACE(uint32_t, arc4random_uniform, uint32_t above)
{
    return above > 0 ? (uint32_t)(draw_fresh() % above) : 0;
}

REPLACE(ptrdiff_t, getrandom, unsigned char *bytes, size_t count, unsigned flags)
{
    (void)flags;
    for (size_t i = 0; i < count; i++) {
        bytes[i] = (unsigned char)draw_fresh();
    }
    return (ptrdiff_t)count;
}
