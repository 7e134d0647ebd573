/* The result of a race, on one screen of 80 x 24. */
#ifndef ORDEM_RACE_SCREEN_H
#define ORDEM_RACE_SCREEN_H

#include "lab/compose/containers.h"
#include "lab/report/report.h"

/* The values are the exit statuses, as in `lab demo`. */
enum race_outcome {
    RACE_AS_PROMISED,
    RACE_NOT_AS_PROMISED, /* a guarantee that the part promises is violated */
    RACE_CANNOT_TELL      /* some writes did not arrive */
};

/* Prints the part's title. */
void race_screen_begin(const struct part_plan *plan);

/* Prints the replicas side by side, the verdicts, and what they mean. */
enum race_outcome race_screen_end(const struct containers *group, const struct report *report);

/* Prints a sentence that limits the result. */
void race_screen_warn(const char *sentence);

#endif
