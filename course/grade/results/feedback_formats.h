/* The formats of a student's feedback. Any text may come from the student, so each format escapes it. */
#ifndef ORDEM_FEEDBACK_FORMATS_H
#define ORDEM_FEEDBACK_FORMATS_H

#include "course/grade/task/points.h"

/* A level of the default points, or a criterion that is worth points. The levels come first. */
struct feedback_item {
    const char *name, *title;
    double points, most;
    bool passes;      /* only for a level, which may have no points that would show it */
    char result[400]; /* "broken in 12 of 2000 runs" */
    char *story;      /* a short failing run and the command that repeats it; owned; nullptr for none */
    char *diagram;    /* of that run, as HTML; owned; nullptr for none */
    bool has_page;    /* CRITERION.html draws that run */
};

struct feedback {
    const struct grading *grading;
    const struct grade *grade;
    struct buffer summary; /* the points and their reasons, one sentence on each line; ends with NUL */
    char *details;         /* the output of the compiler or the simulation; owned */
    struct feedback_item items[LEVELS_MAX + CRITERIA_MAX];
    size_t count;
};

void feedback_as_html(const struct feedback *feedback, struct buffer *out);
void feedback_as_text(const struct feedback *feedback, struct buffer *out);
void feedback_for_gradescope(const struct feedback *feedback, struct buffer *out);
void feedback_for_vpl(const struct feedback *feedback, struct buffer *out);

/* The input of the action classroom-resources/autograding-grading-reporter, which released handouts use. */
void feedback_for_classroom(const struct feedback *feedback, struct buffer *out);

#endif
