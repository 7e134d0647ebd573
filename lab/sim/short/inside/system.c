/* Calls of the C library that would make a run slow or unrepeatable. The script `compile` finds the names
 * that begin with __wrap_, and makes the linker send the short program's calls to them. */
#include "lab/sim/short/inside/inside.h"

#include "common/short/short.h"

#include <fcntl.h>
#include <malloc.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <time.h>

#pragma GCC diagnostic ignored "-Wmissing-prototypes" /* the linker generates the calls */

#define FIRST_SECOND   1767225600 /* the clock begins on 1 January 2026 */
#define MILLION        1000000
#define FIRST_FREE_PID 5000000 /* Linux gives no process such an id */
#define MEMORY_MAX     (256 * 1024 * 1024)
#define POISON         0xDB

/* ---- the clock: reading it takes a microsecond, and sleeping takes no real time ---- */

static struct timespec read_clock(void)
{
    uint64_t now_us = ++inside_life.mailbox->now_us;

    return (struct timespec){FIRST_SECOND + (time_t)(now_us / MILLION), (long)(now_us % MILLION) * 1000};
}

int __wrap_clock_gettime(clockid_t clock, struct timespec *time)
{
    (void)clock;
    *time = read_clock();
    return 0;
}

int __wrap_timespec_get(struct timespec *time, int base)
{
    *time = read_clock();
    return base;
}

int __wrap_gettimeofday(struct timeval *time, void *zone)
{
    struct timespec now = read_clock();

    (void)zone;
    *time = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
    return 0;
}

time_t __wrap_time(time_t *out)
{
    time_t now = read_clock().tv_sec;

    if (out != NULL) {
        *out = now;
    }
    return now;
}

int __wrap_usleep(unsigned us)
{
    inside_life.mailbox->now_us += us;
    return 0;
}

unsigned __wrap_sleep(unsigned seconds)
{
    inside_life.mailbox->now_us += (uint64_t)seconds * MILLION;
    return 0;
}

int __wrap_nanosleep(const struct timespec *time, struct timespec *rest)
{
    (void)rest;
    inside_life.mailbox->now_us += (uint64_t)time->tv_sec * MILLION + (uint64_t)time->tv_nsec / 1000;
    return 0;
}

/* ---- chance ---- */

void inside_fill_randomly(void *bytes, size_t size)
{
    static unsigned short state[3];
    static bool is_seeded;

    if (!is_seeded) {
        memcpy(state, &inside_life.seed, sizeof state);
        is_seeded = true;
    }
    for (size_t i = 0; i < size; i++) {
        ((unsigned char *)bytes)[i] = (unsigned char)(nrand48(state) >> 23);
    }
}

ssize_t __wrap_getrandom(void *bytes, size_t size, unsigned flags)
{
    (void)flags;
    inside_fill_randomly(bytes, size);
    return (ssize_t)size;
}

/* Each life has another id, as it has outside the simulation. */
pid_t __wrap_getpid(void)
{
    return FIRST_FREE_PID + (pid_t)(inside_life.seed % MILLION);
}

/* ---- files: kill -9 loses only what the process has not passed to the kernel ---- */

int __wrap_fsync(int file)
{
    (void)file;
    return 0;
}

int __wrap_fdatasync(int file)
{
    return __wrap_fsync(file);
}

/* A file elsewhere would be shared with the other processes, and with later runs. */
static void check_path(const char *path)
{
    bool leaves_folder = path[0] == '/' || strstr(path, "../") != NULL;

    if (leaves_folder && strcmp(path, "/dev/null") != 0) {
        inside_refuse(_("Each process has a folder of its own. Name the file without / or .. before it."));
    }
}

FILE *__real_fopen(const char *path, const char *mode);
int __real_open(const char *path, int flags, ...);

FILE *__wrap_fopen(const char *path, const char *mode)
{
    check_path(path);
    return __real_fopen(path, mode);
}

int __wrap_open(const char *path, int flags, ...)
{
    va_list arguments;

    va_start(arguments, flags);
    mode_t mode = (flags & O_CREAT) != 0 ? va_arg(arguments, mode_t) : 0;
    va_end(arguments);
    check_path(path);
    return __real_open(path, flags, mode);
}

int __wrap_creat(const char *path, mode_t mode)
{
    return __wrap_open(path, O_WRONLY | O_CREAT | O_TRUNC, mode);
}

/* ---- memory ---- */

/* New and freed memory is filled with one byte, and is never used again. So a program that keeps a command
 * without copying it crashes at the line that uses it, and in every run. */

void *__real_malloc(size_t size);

void *__wrap_malloc(size_t size)
{
    const size_t poisoned_max = 4096; /* a large block stays untouched, and so costs no time */
    static size_t total;

    total += size < poisoned_max ? size : poisoned_max;
    if (total > MEMORY_MAX) {
        inside_refuse(_("This process allocates memory without end. Does a loop not stop?"));
    }
    void *memory = __real_malloc(size);
    return memory != NULL ? memset(memory, POISON, size < poisoned_max ? size : poisoned_max) : NULL;
}

void __wrap_free(void *memory)
{
    if (memory != NULL) {
        memset(memory, POISON, malloc_usable_size(memory));
    }
}
