/* Shared by the programs of the benchmark: the end marker of a sender, arguments, errors, time and output.
 *
 * These programs use only the interface lo, so their datagrams never leave the machine. */
#ifndef ORDEM_BENCH_H
#define ORDEM_BENCH_H

#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define BENCH_INTERFACE "lo"

/* An end marker is a datagram that starts with BENCH_END. The sender's id follows. */
#define BENCH_END_KEY "end-"
#define BENCH_END     "{\"command_type\":\"SET\",\"key\":\"" BENCH_END_KEY

/* Prints `what` with the text of errno, and exits. */
[[noreturn]] static inline void die(const char *what)
{
    fprintf(stderr, "%s: %s\n", what, strerror(errno));
    exit(1);
}

/* Prints `why`, and exits. */
[[noreturn]] static inline void fail(const char *why)
{
    fprintf(stderr, "%s\n", why);
    exit(1);
}

static inline uint64_t monotonic_ns(void)
{
    struct timespec now;

    if (clock_gettime(CLOCK_MONOTONIC, &now) != 0) {
        die("clock_gettime");
    }
    return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

/* Parses an argument that must be a whole number from 0 to `limit`. */
static inline unsigned long number_of(const char *text, unsigned long limit)
{
    char *end;

    errno = 0;
    unsigned long number = strtoul(text, &end, 10);
    if (*text < '0' || *text > '9' || *end != '\0' || errno != 0 || number > limit) {
        fprintf(stderr, "%s must be a whole number from 0 to %lu\n", text, limit);
        exit(2);
    }
    return number;
}

/* Ends the current line of output and flushes it, because the harness waits for it. */
static inline void end_line(void)
{
    if (putchar('\n') == EOF || fflush(stdout) != 0) {
        die("standard output");
    }
}

static inline void print_line(const char *line)
{
    fputs(line, stdout);
    end_line();
}

static inline void wait_for_end_of_input(void)
{
    while (getchar() != EOF) {
        /* The harness closes the input when it has read the results. */
    }
}

#endif
