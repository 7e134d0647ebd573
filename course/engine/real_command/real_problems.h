/* The problems that a real run reports besides its verdicts, such as a program that does not flush. */
#ifndef ORDEM_ENGINE_REAL_PROBLEMS_H
#define ORDEM_ENGINE_REAL_PROBLEMS_H

#include "course/engine/real_command/real_result.h"

/* Adds the problems of the result's last run, which must have been judged. Each sentence is added once. */
void real_problems_find(struct real_result *result);

#endif
