/* --json: prints the answer of `lab try` for an exercise, or the reason why there is none, as one line. */
#ifndef ORDEM_ENGINE_ANSWER_JSON_H
#define ORDEM_ENGINE_ANSWER_JSON_H

#include "course/engine/command/answer.h"

void exercise_answer_print_json(const struct exercise_answer *answer);
void exercise_print_fatal_error_json(const struct fatal_error *fatal_error);

#endif
