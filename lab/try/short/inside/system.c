/* Calls of the C library that would make a run slow or unrepeatable. */
#include "lab/try/short/inside/inside.h"

#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <time.h>

#define FIRST_SECOND   1767225600 /* the clock begins on 1 January 2026 */
#define MILLION        1000000
#define FIRST_FREE_PID 5000000 /* Linux gives no process such an id */

/* ---- the clock: reading it takes a microsecond, and sleeping takes no real time ---- */

static struct timespec read_clock(void)
{
    uint64_t now_us = ++inside_incarnation.mailbox->now_us;

    return (struct timespec){FIRST_SECOND + (time_t)(now_us / MILLION), (long)(now_us % MILLION) * 1000};
}

int __wrap_clock_gettime(clockid_t, struct timespec *time)
{
    *time = read_clock();
    return 0;
}

int __wrap_timespec_get(struct timespec *time, int base)
{
    *time = read_clock();
    return base;
}

int __wrap_gettimeofday(struct timeval *time, void *)
{
    struct timespec now = read_clock();

    *time = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
    return 0;
}

time_t __wrap_time(time_t *out)
{
    time_t now = read_clock().tv_sec;

    if (out != nullptr) {
        *out = now;
    }
    return now;
}

int __wrap_usleep(unsigned us)
{
    inside_incarnation.mailbox->now_us += us;
    return 0;
}

unsigned __wrap_sleep(unsigned seconds)
{
    inside_incarnation.mailbox->now_us += (uint64_t)seconds * MILLION;
    return 0;
}

int __wrap_nanosleep(const struct timespec *time, struct timespec *)
{
    inside_incarnation.mailbox->now_us += (uint64_t)time->tv_sec * MILLION + (uint64_t)time->tv_nsec / 1000;
    return 0;
}

/* ---- chance ---- */

void inside_fill_randomly(void *bytes, size_t size)
{
    static unsigned short state[3];
    static bool is_seeded;

    if (!is_seeded) {
        memcpy(state, &inside_incarnation.seed, sizeof state);
        is_seeded = true;
    }
    for (size_t i = 0; i < size; i++) {
        ((unsigned char *)bytes)[i] = (unsigned char)(nrand48(state) >> 23);
    }
}

ssize_t __wrap_getrandom(void *bytes, size_t size, unsigned)
{
    inside_fill_randomly(bytes, size);
    return (ssize_t)size;
}

/* Each incarnation has another id, as it has outside the simulation. */
pid_t __wrap_getpid(void)
{
    return FIRST_FREE_PID + (pid_t)(inside_incarnation.seed % MILLION);
}
