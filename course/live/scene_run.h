/* Performs the cues of a scene in the world of an exercise, and shows their effects on a board. It needs no
 * event loop, so both `lab live` (exercise_backend.c) and the page in the browser use it. */
#ifndef ORDEM_SCENE_RUN_H
#define ORDEM_SCENE_RUN_H

#include "course/engine/world/world.h"
#include "lab/show/live/board.h"

/* The caller sets the first two fields, zeroes the others, and frees the world. */
struct scene_run {
    struct board *board;
    struct error *notice; /* gets the reason if a function returns false */

    struct world world;
    size_t journal_shown;
    size_t broken_at[GUARANTEES_MAX];  /* the length of the journal when each was broken; 0 before that */
    uint16_t crashes_after[NODES_MAX]; /* for the node's next step: see move.crash_point */
    bool is_beyond_level;              /* the run has a step or a fault that its level does not allow */
};

/* The settings that the head of a scene gives a run. Returns 0 or ERROR_CONFIG. */
int scene_choose_trace(const struct scene *scene, const struct exercise *exercise, struct trace *trace,
                       struct error *error);

/* Starts the nodes. */
bool scene_run_begin(struct scene_run *run, struct harness *harness, const struct trace *trace);

/* Releases, loses or duplicates a message of the board. */
bool scene_run_move(struct scene_run *run, const struct board_item *message, enum cue_verb verb);

/* Performs a cue from CUE_REQUEST to CUE_CALM. */
bool scene_run_act(struct scene_run *run, const struct cue *cue);

#endif
