/* A rate limit for repeated warnings, so that a flood of bad input fills neither the screen nor the disk. The
 * first few warnings of each window are logged, and the rest are only counted. Pure: the caller passes the
 * time. */
#ifndef ORDEM_LOG_LIMIT_H
#define ORDEM_LOG_LIMIT_H

#include <stdint.h>

#define LOG_LIMIT_BURST     5 /* lines written in each window */
#define LOG_LIMIT_WINDOW_MS 10000

/* Counts one kind of warning in the current window. Initialise with zeros. */
struct log_limit {
    uint64_t window_end_ms;
    unsigned written;
    uint64_t suppressed;
};

/* True if the warning may be written; otherwise counts it as suppressed. */
bool log_limit_admit(struct log_limit *limit, uint64_t now_ms);

/* Returns the number of suppressed warnings and resets it. Returns 0 until the window is over, unless
 * `at_once` is set. */
uint64_t log_limit_take_suppressed(struct log_limit *limit, uint64_t now_ms, bool at_once);

#endif
