/* Measures a wait so that a slow machine causes no timeout. Time counts less while many processes wait for a
 * processor, and not at all while the awaited processes cannot run. */
#ifndef ORDEM_STOPWATCH_H
#define ORDEM_STOPWATCH_H

#include <stdint.h>

/* After this long, a wait ends without a result, however little of it has counted. */
#define STOPWATCH_LIMIT_MS 120000

struct stopwatch {
    uint64_t began_ms, now_ms;
    double counted_ms; /* the time in which the awaited processes could work */
};

struct stopwatch stopwatch_start(uint64_t now_ms);

/* Adds the time since the last call. `is_stalled`: an awaited process is stopped, or waits for a disk. */
void stopwatch_update(struct stopwatch *stopwatch, uint64_t now_ms, bool is_stalled);

/* The time since the beginning, whether it has counted or not. */
static inline uint64_t stopwatch_elapsed_ms(const struct stopwatch *stopwatch)
{
    return stopwatch->now_ms - stopwatch->began_ms;
}

/* True if `ms` have counted, or if the wait has reached STOPWATCH_LIMIT_MS. */
bool stopwatch_has_reached(const struct stopwatch *stopwatch, uint64_t ms);

/* The average number of processes that wanted a processor during the last minute. */
struct machine_load {
    double processes;
    int processors;
};

struct machine_load machine_load(void);

/* True if that load delays even a process that mostly sleeps. */
bool machine_is_overloaded(void);

#endif
