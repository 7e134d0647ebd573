/* The figures of real runs: their medians over repetitions, the cells of their table, and their CSV. */
#ifndef ORDEM_ENGINE_REAL_FIGURES_H
#define ORDEM_ENGINE_REAL_FIGURES_H

#include "course/engine/real_command/real_result.h"

enum real_figure {
    FIGURE_REQUESTS,
    FIGURE_ANSWERED,
    FIGURE_MESSAGES, /* for each request */
    FIGURE_BYTES,
    FIGURE_MEDIAN_WAIT, /* in milliseconds */
    FIGURE_LONGEST_WAIT,
    FIGURE_RATE,
    FIGURE_COUNT,
};

struct real_spread {
    bool is_known;
    double median, least, most;
};

/* Of one run, it is that run's value. Of several, at least two must have one: one sample has no median. */
struct real_spread real_figure_spread(const struct judged_run *runs, int count, enum real_figure figure);

/* A table has a column for the repetitions of each number of nodes. All texts belong to symbols. */
#define REAL_ROWS_MAX 9

struct real_column {
    struct real_cell {
        const char *title, *value;
        const char *range; /* "" if all repetitions agree */
    } cells[REAL_ROWS_MAX];
    int count;
};

struct real_column real_figures_column(const struct real_result *result, int program, int size_index);

/* Appends the sentences that must stand below a table, each followed by a space. */
void real_figures_explain(const struct real_result *result, struct buffer *out);

/* Appends a line for each run. Its names and numbers are the same in every language. */
void real_figures_csv(const struct real_result *result, struct buffer *out);

#endif
