/* An answer that should fit on one screen. Its owner prints it into `out`, and marks what may be left out. At
 * a terminal that is too small for it, screen_close leaves out, until it fits: the empty lines, the details,
 * and the first steps. One line then says how to see them: a pipe gets everything at once. */
#ifndef ORDEM_SCREEN_H
#define ORDEM_SCREEN_H

#include <stdio.h>

/* The lines that begin between two results of screen_offset. Zeros mark nothing. */
struct screen_span {
    size_t start, end;
};

struct screen {
    FILE *out;
    struct screen_span details, steps;

    /* Private. */

    FILE *terminal; /* nullptr if `out` is the real output */
    char *draft;
    size_t draft_length;
    size_t columns, rows; /* that the draft may fill */
};

/* `used_rows` are those of the answer that are printed already. */
void screen_open(struct screen *screen, FILE *output, size_t used_rows);

size_t screen_offset(const struct screen *screen);

void screen_close(struct screen *screen);

#endif
