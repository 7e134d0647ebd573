/* The texts of a handout: the templates in handout/, and the pages of the task.
 *
 * In a template, @TASK@ and similar words stand for the task's values. A line that starts with @java@, or
 * with another language, appears only if the handout has that language. Likewise, @page@ and @exe@ ask
 * for the page for a browser and for lab.exe, and @no-exe@ for the lack of lab.exe. */
#ifndef ORDEM_HANDOUT_TEMPLATES_H
#define ORDEM_HANDOUT_TEMPLATES_H

#include "course/grade/task/grading.h"

#define HANDOUT_WINDOWS_LAB "lab.exe"

bool handout_has_language(const struct grading *grading, enum language language);

/* True if `lab try --all` shows the share of the points that the grader gives. */
bool handout_has_default_points(const struct grading *grading);

/* Adds the template of each of these paths, which are separated by spaces. For an exercise, the template
 * node-NAME.in takes the place of NAME.in. */
void handout_add_templates(struct bundle *out, const struct grading *grading, const char *paths);

/* Adds SOURCE.md and SOURCE.pt-BR.md as NAME.md and NAME.pt-BR.md, with commands that work in the handout. A
 * link that leads to none of the files in `out` becomes plain text, so add the pages last. */
void handout_add_pages(struct bundle *out, const struct grading *grading, const char *source,
                       const char *name);

#endif
