/* The answer of `lab try` for an exercise, and its text for the student. */
#ifndef ORDEM_ENGINE_ANSWER_H
#define ORDEM_ENGINE_ANSWER_H

#include "course/engine/score/score.h"
#include "course/engine/story/story.h"

struct exercise_answer {
    struct evaluation *evaluation;
    const struct solution *solution;
    uint64_t seed;
    const char *command; /* "lab try raft raft.py", as a shell needs it */
    bool is_in_handout;  /* whose lab has only the commands try and run */

    bool passes;

    bool has_score;
    struct score score;
    const char *points_file; /* has the points instead; or nullptr */

    /* The failure whose story is told. Without one, `level` is -1. */
    int level, guarantee;
    struct story story;
    const char *diagram, *scene; /* the files; nullptr if one could not be written */
};

void exercise_answer_print(const struct exercise_answer *answer);

/* Appends the remarks on costs, complete searches, FIFO channels and missing outputs, one on each line. */
void exercise_answer_add_remarks(const struct exercise_answer *answer, struct buffer *out);

/* If the first level that fails reorders messages, but a FIFO level before it has already seen this guarantee
 * broken without demanding it, appends a line that says so. */
void exercise_word_fifo_failure(const struct evaluation *evaluation, int guarantee, struct buffer *out);

/* A line for each level, and below it one for each guarantee that it breaks. `score` may be nullptr. */
void exercise_print_levels(const struct evaluation *evaluation, const struct score *score);

/* The words after a level's title, such as " (needs queue)"; or "". `score` may be nullptr. */
const char *exercise_level_remark(const struct evaluation *evaluation, const struct score *score, int level);

/* The headline, a blank line, and the story. */
void exercise_print_story(const struct story *story);

/* Prints to standard error. */
void exercise_print_fatal_error(const struct fatal_error *fatal_error);

#endif
