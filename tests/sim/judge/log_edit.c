#include "tests/sim/judge/log_edit.h"

#include "common/base/buffer.h"
#include "common/memory.h"
#include "common/system/clock.h"
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

size_t log_find_line(const struct sim_log *log, const char *event, size_t skip)
{
    char needle[64];
    size_t found = 0;

    snprintf(needle, sizeof needle, "\"event\":\"%s\"", event);
    for (size_t i = 0; i < log->count; i++) {
        found += strstr(log->lines[i], needle) != nullptr;
        if (found > skip) {
            return i;
        }
    }
    fail_msg("the log has only %zu lines of the event %s", found, event);
    abort();
}

void log_drop_line(struct sim_log *log, size_t at)
{
    free(log->lines[at]);
    memmove(log->lines + at, log->lines + at + 1, (log->count - at - 1) * sizeof *log->lines);
    log->count--;
}

void log_insert_copy(struct sim_log *log, size_t from, size_t to)
{
    char *copy = memory_copy_text(log->lines[from], strlen(log->lines[from]));
    log->lines = memory_grow(log->lines, &log->capacity, log->count + 1, sizeof *log->lines);
    memmove(log->lines + to + 1, log->lines + to, (log->count - to) * sizeof *log->lines);
    log->lines[to] = copy;
    log->count++;
}

void log_replace_in_line(char **line, const char *old, const char *new)
{
    char *at = strstr(*line, old);
    struct buffer changed = {};

    assert_non_null(at);
    buffer_add(&changed, *line, (size_t)(at - *line));
    buffer_add_string(&changed, new);
    buffer_add_string(&changed, at + strlen(old));
    free(*line);
    *line = memory_copy_text(changed.bytes, changed.length);
    buffer_free(&changed);
}

void log_set_clock(struct sim_log *log, int64_t ahead_us)
{
    for (size_t i = 0; i < log->count; i++) {
        char *time = strstr(log->lines[i], "\"ts\":\"") + strlen("\"ts\":\"");
        char changed[CLOCK_TEXT_LENGTH + 1];
        int64_t wall_us;
        assert_true(clock_parse((struct text){time, CLOCK_TEXT_LENGTH}, &wall_us));
        clock_format(wall_us + ahead_us, changed);
        memcpy(time, changed, CLOCK_TEXT_LENGTH);
    }
}

void log_move_lines(struct sim_log *from, struct sim_log *to, const char *old, const char *new)
{
    to->lines = memory_grow(to->lines, &to->capacity, to->count + from->count, sizeof *to->lines);
    for (size_t i = 0; i < from->count; i++) {
        to->lines[to->count + i] = from->lines[i];
        log_replace_in_line(&to->lines[to->count + i], old, new);
    }
    to->count += from->count;
    from->count = 0;
}

void log_renumber(struct sim_log *log)
{
    unsigned number = 0;

    for (size_t i = 0; i < log->count; i++) {
        char *at = strstr(log->lines[i], "\"ordem_local\":");
        if (at != nullptr) {
            char old[64];
            char new[64];
            snprintf(old, sizeof old, "%s", at);
            bool is_stop = strstr(log->lines[i], "\"event\":\"stop\"") != nullptr;
            if (!is_stop) { /* a stop repeats the last number */
                number++;
            }
            snprintf(new, sizeof new, "\"ordem_local\":%u}", number);
            log_replace_in_line(&log->lines[i], old, new);
        }
    }
}
