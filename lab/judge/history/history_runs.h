/* Finds the runs in logs that contain several. LOG_FILE appends, and Docker keeps the lines of earlier
 * starts.
 *
 * A file may list its lines by time, or process by process, as `docker compose logs` does. So only the lines
 * of each process show where its next run begins. */
#ifndef ORDEM_HISTORY_RUNS_H
#define ORDEM_HISTORY_RUNS_H

#include "lab/judge/history/history.h"

/* The part of a file that holds the lines of one run. */
struct file_part {
    struct line_place first;
    uint64_t end;  /* its lines begin before this offset; may be UINT64_MAX */
    bool is_mixed; /* it also has lines of other runs: see run_lines_find_stretch */
};

static inline struct file_part file_part_whole(void)
{
    return (struct file_part){.first.number = 1, .end = UINT64_MAX};
}

static inline bool file_part_is_empty(struct file_part part)
{
    return part.first.offset == part.end;
}

/* Where the lines of one run are. */
struct run_lines {
    int64_t start_us;
    uint32_t number;         /* in the order in which the runs were found */
    struct file_part *files; /* by file; owned */
    struct names process_names;
    struct process_part {
        struct line_place first, end;
    } *processes; /* same indices as `process_names`; owned */
};

/* Initialise with zeros. */
struct history_runs {
    struct run_lines *items;
    size_t count, capacity;
};

/* Appends the runs of a history that was read from `sources` files. There is at least one. A new run begins
 * where all processes were down and the numbers restart. Incarnations that continue the numbers, or share a
 * command, belong to one run. */
void history_find_runs(const struct history *history, size_t sources, struct history_runs *runs);

/* For a mixed file: returns the first stretch of lines in which a process of the run has logged, and that
 * ends after the offset of `from`. It is empty if none is left. Stretches may overlap. */
struct file_part run_lines_find_stretch(const struct run_lines *run, struct line_place from);

/* For a line in such a stretch: returns true if it belongs to the run. */
bool run_lines_include(const struct run_lines *run, struct text process, struct line_place place);

void history_runs_free(struct history_runs *runs);

#endif
