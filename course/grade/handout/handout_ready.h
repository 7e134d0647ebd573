/* The two files of a handout that need no compiler: the exercise's page for a browser, and lab.exe for
 * Windows. `make all` builds neither, so a handout may lack them. */
#ifndef ORDEM_HANDOUT_READY_H
#define ORDEM_HANDOUT_READY_H

#include "course/grade/task/grading.h"

/* Adds TASK.html and lab.exe, after the exercise and its pages. For a file that it cannot add, it appends a
 * paragraph to `remarks`, which tells the teacher why. */
void handout_add_ready_files(struct bundle *out, const struct grading *grading, struct buffer *remarks);

#endif
