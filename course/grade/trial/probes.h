/* Checks that this machine can run each language of a class. A missing or outdated compiler would otherwise
 * look like a student's mistake. */
#ifndef ORDEM_PROBES_H
#define ORDEM_PROBES_H

#include "course/grade/trial/workers.h"

/* Tries a plain skeleton in each language of the collected batch. Where it fails, the submissions in that
 * language become GRADE_REFUSED. */
void probe_languages(struct grading *grading, struct batch *batch);

#endif
