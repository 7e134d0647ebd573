/* A question to the class, and its votes. */
#ifndef ORDEM_QUESTION_H
#define ORDEM_QUESTION_H

#include "common/base/uuid.h"
#include "lab/show/live/board.h"

#define QUESTION_VOTERS_MAX 2000

/* The page shows the number of votes while a question is open, then the votes, then the right answer. */
enum question_state { QUESTION_NONE, QUESTION_OPEN, QUESTION_CLOSED, QUESTION_ANSWERED };

struct question {
    enum question_state state;
    struct uuid id;
    struct cue ask;
    struct phrase answers[SCENE_ANSWERS_MAX + 1]; /* a process may give an answer that was not offered */
    int answer_count, right;
    struct vote {
        uint64_t voter; /* a hash of the name that its browser chose at random */
        int answer;
    } votes[QUESTION_VOTERS_MAX];
    size_t vote_count;
};

/* Opens a question. One about a key offers the latest values that these requests write to it. */
void question_open(struct question *question, const struct cue *ask, const struct cue *requests,
                   size_t count);

/* Adds an `answer` line to a question in words. */
void question_add_answer(struct question *question, const struct cue *answer);

/* False if it asks for the value of a key at a process. */
static inline bool question_is_in_words(const struct question *question)
{
    return question->ask.card == SCENE_NO_CARD;
}

/* Records or changes a vote. Returns false if that question is not open or has no such answer. */
bool question_vote(struct question *question, struct text id, struct text voter, int answer);

/* Ends the voting, if it is open. */
void question_close(struct question *question);

/* Answers a closed question about a key, once no write can reach that process. The board must be settled. */
void question_answer_from_board(struct question *question, const struct board *board);

/* For the page. It never reveals votes or the right answer early. */
cJSON *question_describe(const struct question *question);

#endif
