/* The moves that the level allows next, each with its step for the scene. */
#ifndef ORDEM_PAGE_CARDS_H
#define ORDEM_PAGE_CARDS_H

#include "course/live/scene_run.h"

/* Appends the members "hasEnded", "cards" and "moves" of a Play (messages.d.ts). */
void cards_add(struct buffer *out, struct scene_run *run);

/* Delivers or loses the message with this number, and appends that as a step of a scene. Returns false if the
 * level does not allow it now. */
bool cards_move_message(struct scene_run *run, int64_t number, bool is_lost, struct buffer *step);

#endif
