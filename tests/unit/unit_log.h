/* A log whose screen is a file without a name, so that a test can read what was shown. */
#ifndef ORDEM_UNIT_LOG_H
#define ORDEM_UNIT_LOG_H

#include "common/log.h"
#include "common/memory.h"
#include "common/system/clock.h"
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct unit_log {
    struct log log;
    FILE *screen;
    char *shown; /* the last result of unit_log_shown */
};

/* Opens the log. It overwrites `options.screen`. */
static inline void unit_log_open(struct unit_log *unit, struct log_options options)
{
    struct error error = {};

    unit->screen = tmpfile();
    unit->shown = nullptr;
    assert_non_null(unit->screen);
    options.screen = fileno(unit->screen);
    assert_int_equal(log_open(&unit->log, &options, &error), 0);
}

/* Replaces every time by TIME, so that a test can compare the rest. */
static inline void unit_hide_times(char *string)
{
    const char *end = string + strlen(string);
    const char *at = string;
    char *out = string;
    int64_t ignored;

    while (at < end) {
        if (end - at >= CLOCK_TEXT_LENGTH && clock_parse((struct text){at, CLOCK_TEXT_LENGTH}, &ignored)) {
            memcpy(out, "TIME", 4);
            out += 4;
            at += CLOCK_TEXT_LENGTH;
        } else {
            *out++ = *at++;
        }
    }
    *out = '\0';
}

/* Returns the content of a descriptor's file as a string. The caller frees it. */
static inline char *unit_read_all(int descriptor)
{
    off_t length = lseek(descriptor, 0, SEEK_END);
    char *content = memory_new((size_t)length + 1);

    assert_int_equal(pread(descriptor, content, (size_t)length, 0), length);
    content[length] = '\0';
    return content;
}

/* Returns what the log has written to its screen, without flushing it. Valid until the next call. */
static inline const char *unit_log_shown(struct unit_log *unit)
{
    free(unit->shown);
    unit->shown = unit_read_all(fileno(unit->screen));
    unit_hide_times(unit->shown);
    return unit->shown;
}

/* Flushes the log, and returns what it has written. */
static inline const char *unit_log_flushed(struct unit_log *unit)
{
    log_flush(&unit->log);
    return unit_log_shown(unit);
}

static inline void unit_log_close(struct unit_log *unit)
{
    log_close(&unit->log);
    fclose(unit->screen);
    free(unit->shown);
}

#endif
