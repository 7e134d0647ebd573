/* Keeps a class's grades out of Git's sight. */
#ifndef ORDEM_PRIVACY_H
#define ORDEM_PRIVACY_H

#include "course/grade/task/grading.h"

/* Makes Git ignore the results in OUT. That folder may have other files, too. ERROR_FILE. */
int privacy_ignore_results(const struct grading *grading, struct error *error);

#endif
