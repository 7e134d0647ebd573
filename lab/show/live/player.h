/* Plays the script of one scene with its backend, and the actions that the teacher improvises.
 *
 * Its functions block, as those of the backend do. player_next_move and player_describe do not. */
#ifndef ORDEM_PLAYER_H
#define ORDEM_PLAYER_H

#include "lab/show/live/backend.h"
#include "lab/show/live/question.h"

/* The effect of the teacher's next key press. */
enum next_move {
    NEXT_VOTES,
    NEXT_ANSWER,
    NEXT_VERDICT,
    NEXT_STEP,
    NEXT_MESSAGE,
    NEXT_RESTART, /* the scene has left its script before its end */
    NEXT_SCENE
};

/* The caller sets the first four fields of `backend` and the next two fields, and zeroes the others. */
struct player {
    struct backend backend;
    bool is_watched;                  /* an audience needs a pause after each message */
    void (*on_turn)(struct player *); /* called when the state may have changed; may be nullptr */

    const struct cue *step; /* the current step; nullptr before the first */
    unsigned step_number;
    struct question question;
    bool has_left_script; /* its captions may no longer be true, so no further step is played */

    /* Private. */

    struct cue *requests; /* all so far; owned */
    size_t request_count, request_capacity;
    const struct cue *choice;   /* the `choose` line of the current step, or nullptr */
    bool has_chosen;            /* the class has released a message, so lines of the script may not fit */
    const struct cue *draining; /* the `let all` line that the following `expect` lines repeat, or nullptr */
};

/* Starts the processes. The caller calls player_close in any case. This function and the next two return
 * false on failure, with the reason in `backend.notice`, and on an interrupt. */
bool player_open(struct player *player);

/* The teacher's "next" advances the question, or plays a step, or releases the oldest message. The caller
 * handles NEXT_RESTART and NEXT_SCENE. */
bool player_next(struct player *player);

/* Performs an action that is not in the script. */
bool player_improvise(struct player *player, const struct cue *cue);

enum next_move player_next_move(const struct player *player);

/* The state for the page. */
cJSON *player_describe(struct player *player);

void player_close(struct player *player);

#endif
