/* Text in columns, usually one for each replica. `lab compare`, the demos and the guide print with it. */
#ifndef ORDEM_COLUMNS_H
#define ORDEM_COLUMNS_H

#include "lab/report/report_page.h"

#define COLUMN_ROWS_MAX 16
#define COLUMN_TEXT_MAX 320 /* bytes of a cell; the longest key fits */

struct column {
    const char *margin; /* precedes each cell */
    size_t width;       /* a longer cell is cut, so that it still differs from the other cells */
    bool omits_key;     /* a step shows "#2 1" for "#2 x = 1"; the table's heading names the key */
    struct column_cell {
        char text[COLUMN_TEXT_MAX];
        enum style style;
    } cells[COLUMN_ROWS_MAX];
    size_t count;
};

/* Adds a cell at the bottom. The last cell of a column that overflows is "…". */
void column_add(struct column *column, enum style style, struct text text);

/* Sets the width to that of the widest cell, within these limits. */
void column_fit(struct column *column, size_t least, size_t most);

/* Prints as many lines as the longest column has cells. */
void columns_print(const struct page *page, const struct column *columns, size_t count);

/* The sign of a finding, with a space after it, and its style; by enum outcome. */
extern const struct outcome_mark {
    const char *sign;
    enum style style;
} outcome_marks[];

/* For a result that neither keeps nor breaks a guarantee. */
extern const struct outcome_mark neutral_mark;

/* ---- what a replica did ---- */

/* A step is an event that explains a replica's state: it delivers, holds back or discards a command, the
 * network loses one, or the replica copies the state of another. */
bool event_is_step(const struct history *history, uint32_t event);

/* Adds a cell such as "deliver #2 x = 1". Any other step than a delivery stands out. */
void column_add_step(struct column *column, const struct history *history, uint32_t event);

/* The same without a history. `command` is "#2 x = 1", or "#2" for a copy. */
void column_add_step_of_kind(struct column *column, enum event_kind kind, struct text command);

/* A verb is padded to line up with "deliver". Without that word, the padding only takes the value's room. */
void column_remove_padding(struct column_cell *cell);

/* Adds the replica's steps that are about writes of this key, or "(nothing)". Accepts HISTORY_NONE. */
void column_add_steps(struct column *column, const struct history *history, uint32_t replica,
                      const char *key);

/* A JSON value as a user types it: a single word has no quotes. */
struct text json_as_typed(struct text json);

/* The same for a value of `texts`. */
struct text value_as_typed(const struct history *history, uint32_t value);

#endif
