/* Words the questions for the oral defence of a program, with their answers. */
#ifndef ORDEM_DEFENCE_H
#define ORDEM_DEFENCE_H

#include "course/engine/search/evaluation.h"

/* Appends them as a part of an HTML page; nothing if the program gives no occasion for a question. The
 * evaluation's harness may have a fatal error afterwards, and is of no further use. */
void defence_add_questions(struct buffer *out, struct evaluation *evaluation, uint64_t seed);

#endif
