#include "common/system/clock.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define SECOND INT64_C(1000000) /* in microseconds */

static int64_t microseconds(clockid_t clock)
{
    struct timespec now;
    clock_gettime(clock, &now);
    return (int64_t)now.tv_sec * SECOND + now.tv_nsec / 1000;
}

int64_t clock_wall_us(void)
{
    return microseconds(CLOCK_REALTIME);
}

uint64_t clock_monotonic_us(void)
{
    return (uint64_t)microseconds(CLOCK_MONOTONIC);
}

uint64_t clock_monotonic_ms(void)
{
    return clock_monotonic_us() / 1000;
}

uint64_t clock_boottime_ms(void)
{
    return (uint64_t)microseconds(CLOCK_BOOTTIME) / 1000;
}

void clock_format(int64_t wall_us, char out[CLOCK_TEXT_LENGTH + 1])
{
    /* gmtime_r is the expensive step, so its result is cached: most log lines fall into the same second. */
    static _Thread_local int64_t cached_second = 0;
    static _Thread_local char cached_text[] = "1970-01-01T00:00:00.000000Z";
    int64_t micro = wall_us % SECOND;
    int64_t second = wall_us / SECOND;

    if (micro < 0) { /* before 1970 the fraction still counts forward */
        micro += SECOND;
        second--;
    }
    if (second != cached_second) {
        time_t whole = (time_t)second;
        struct tm tm;
        gmtime_r(&whole, &tm);
        snprintf(cached_text, 5, "%04u", (unsigned)(tm.tm_year + 1900) % 10000); /* %Y does not pad */
        strftime(cached_text + 4, sizeof cached_text - 4, "-%m-%dT%T.000000Z", &tm);
        cached_second = second;
    }
    memcpy(out, cached_text, sizeof cached_text);
    for (char *digit = out + CLOCK_TEXT_LENGTH - 2; micro > 0; micro /= 10) {
        *digit-- = (char)('0' + micro % 10);
    }
}

void clock_format_epoch(int64_t wall_us, char out[CLOCK_EPOCH_LENGTH + 1])
{
    snprintf(out, CLOCK_EPOCH_LENGTH + 1, "%" PRId64 ".%06d", wall_us / SECOND, (int)(wall_us % SECOND));
}
