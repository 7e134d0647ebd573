/* The output of `lab grade`, in 80 columns. */
#ifndef ORDEM_GRADE_SCREEN_H
#define ORDEM_GRADE_SCREEN_H

#include "course/grade/task/points.h"

/* Prints the roster if any row is not an exact match. */
void screen_print_roster(const struct roster *roster);

/* The numbered criteria, above the grades. */
void screen_print_criteria(const struct grading *grading);
void screen_print_grade(const struct grading *grading, const struct grade *grade);

/* Prints an empty line and a paragraph. */
void screen_print_note(const char *text);

/* Names each student who was not graded, with the reason. Returns their number. */
size_t screen_print_ungraded(const struct grade *grades, size_t count);

/* The student's name on the list. Namesakes keep the numbers of their rows. */
const char *screen_name_of(const struct roster_row *row);

#endif
