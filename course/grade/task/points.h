/* From a row of the roster and the result of its submission to a student's grade. */
#ifndef ORDEM_POINTS_H
#define ORDEM_POINTS_H

#include "course/grade/class/roster.h"
#include "course/grade/task/grading.h"
#include "course/grade/task/result.h"

struct grade {
    const struct roster_row *row;
    const struct result *result; /* an empty one if there is no submission */
    enum grade_state state;
    const char *reason; /* why it is not graded; "" for none */
    time_t submitted;   /* 0: unknown */
    bool is_late;
    double points;
};

/* `result` may be nullptr. */
struct grade grade_of(const struct grading *grading, const struct roster_row *row,
                      const struct result *result);

/* Returns why a program earns no points even for the guarantees that held, as a sentence; or nullptr. */
const char *grade_forfeit(const struct grading *grading, const struct grade *grade);

double grade_points_for(const struct grading *grading, const struct grade *grade, size_t criterion);

/* The part of the rubric's default points that the grade has. */
double grade_default_points(const struct grading *grading, const struct grade *grade);

/* What a level of an exercise is worth in the rubric's default points, and what the grade has of that. */
double grade_level_most(const struct grading *grading, int level);
double grade_level_points(const struct grading *grading, const struct grade *grade, int level);

/* True if the graded file has only comments and white space. */
bool grade_has_empty_file(const struct grade *grade);

/* Returns a few words on a submission that shows no work, such as "the unchanged skeleton"; or "". */
const char *grade_remark(const struct grading *grading, const struct grade *grade);

/* Returns words such as "does not compile", or "" for GRADE_TRIED. */
const char *grade_state_words(enum grade_state state);

/* The same for a grade. An empty file is called that, whatever its language makes of it. */
const char *grade_words(const struct grade *grade);

#endif
