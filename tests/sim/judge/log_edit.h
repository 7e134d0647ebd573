/* Functions with which tests alter the lines of a log. */
#ifndef ORDEM_LOG_EDIT_H
#define ORDEM_LOG_EDIT_H

#include "tests/sim/judge/simulation.h"

#include <stddef.h>

/* Finds a line of that event, after skipping `skip` such lines. The line must exist. */
size_t log_find_line(const struct sim_log *log, const char *event, size_t skip);

void log_drop_line(struct sim_log *log, size_t at);

/* Inserts a copy of line `from` at `to`. */
void log_insert_copy(struct sim_log *log, size_t from, size_t to);

/* Replaces the first `old`, which must be in the line, by `new`. */
void log_replace_in_line(char **line, const char *old, const char *new);

/* Shifts all times of the log, as if its clock were ahead. */
void log_set_clock(struct sim_log *log, int64_t ahead_us);

/* Appends all lines to the other log, and replaces the first `old` in each by `new`. */
void log_move_lines(struct sim_log *from, struct sim_log *to, const char *old, const char *new);

/* Renumbers the deliveries in their present order: 1, 2, 3 … */
void log_renumber(struct sim_log *log);

#endif
