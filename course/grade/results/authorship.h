/* The files with which a teacher checks whose work a submission is. They lie outside OUT/pages, because
 * students get that folder.
 *
 *     OUT/defence/NAME.html             the questions for an oral defence
 *     OUT/sources/LANGUAGE/NAME/        the graded files, for JPlag, MOSS and Dolos
 *     OUT/sources/skeleton/LANGUAGE/    their base code */
#ifndef ORDEM_AUTHORSHIP_H
#define ORDEM_AUTHORSHIP_H

#include "course/grade/task/points.h"

/* Replaces a student's files. A group's sources are written only once, so its other members have none.
 * ERROR_FILE. */
int authorship_write(const struct grading *grading, const struct grade *grade, bool has_sources,
                     struct error *error);

/* Removes the files of the row with this name. ERROR_FILE. */
int authorship_remove(const struct grading *grading, const char *name, struct error *error);

#endif
