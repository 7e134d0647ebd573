/* An HTML table with a row for each guarantee of an exercise that has points of its own, and a column for
 * each level at which one has. */
#ifndef ORDEM_LEVEL_TABLE_H
#define ORDEM_LEVEL_TABLE_H

#include "course/grade/task/grading.h"

/* Appends the HTML inside the cell of the rubric's criterion with this index. */
typedef void cell_writer(struct buffer *out, const struct grading *grading, size_t criterion,
                         const void *context);

void level_table_add(struct buffer *out, const struct grading *grading, cell_writer *add_cell,
                     const void *context);

#endif
