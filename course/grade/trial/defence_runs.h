/* Chooses the questions for an oral defence. Each is a step of a run: what does the node do now? */
#ifndef ORDEM_DEFENCE_RUNS_H
#define ORDEM_DEFENCE_RUNS_H

#include "course/engine/search/evaluation.h"
#include "course/engine/story/story.h"
#include "course/grade/trial/defence_steps.h"

#define QUESTIONS_MAX 2

struct question {
    struct story story;
    const struct story_line *asked; /* a step of the story; nullptr if the student must find it */
    bool is_of_failure;             /* the story is the program's failing run */
    struct contrast contrast;
};

/* Fills zeroed questions, whose stories the caller frees, and returns their number. A program that does
 * nothing gets none. The same program and seed give the same questions. The harness may have a fatal error
 * afterwards. */
size_t defence_choose_questions(struct evaluation *evaluation, uint64_t seed,
                                struct question questions[QUESTIONS_MAX]);

#endif
