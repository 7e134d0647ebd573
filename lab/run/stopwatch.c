#include "lab/run/stopwatch.h"

#include "common/base/min_max.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define TURN_MAX_MS 100 /* a longer turn means that the lab itself stood still */

/* The kernel prefers a process that wakes up. So this many others on its processor hardly delay it. */
#define HARMLESS_PROCESSES 4

/* /proc/loadavg describes the whole machine, also in a container. So this count must, too. */
static int count_processors(void)
{
    static int count;

    if (count == 0) {
        count = (int)MAX(sysconf(_SC_NPROCESSORS_ONLN), 1);
    }
    return count;
}

/* The number of processes that run or wait for a processor at this moment. */
static int count_runnable(void)
{
    FILE *file = fopen("/proc/loadavg", "re");
    char count[16] = "";

    if (file != nullptr) {
        (void)!fscanf(file, "%*s %*s %*s %15[0-9]", count); /* three averages, then "runnable/all" */
        fclose(file);
    }
    return (int)strtol(count, nullptr, 10);
}

/* The factor by which that many processes stretch a wait. */
static double slowdown_by(double processes)
{
    return MAX(processes / (HARMLESS_PROCESSES * count_processors()), 1);
}

struct stopwatch stopwatch_start(uint64_t now_ms)
{
    return (struct stopwatch){.began_ms = now_ms, .now_ms = now_ms};
}

void stopwatch_update(struct stopwatch *stopwatch, uint64_t now_ms, bool is_stalled)
{
    uint64_t turn_ms = MIN(now_ms - stopwatch->now_ms, TURN_MAX_MS);

    stopwatch->now_ms = now_ms;
    if (!is_stalled) {
        stopwatch->counted_ms += (double)turn_ms / slowdown_by(count_runnable());
    }
}

bool stopwatch_has_reached(const struct stopwatch *stopwatch, uint64_t ms)
{
    return stopwatch->counted_ms > (double)ms || stopwatch_elapsed_ms(stopwatch) > STOPWATCH_LIMIT_MS;
}

struct machine_load machine_load(void)
{
    struct machine_load load = {.processors = count_processors()};

    getloadavg(&load.processes, 1);
    return load;
}

bool machine_is_overloaded(void)
{
    return slowdown_by(machine_load().processes) > 1;
}
