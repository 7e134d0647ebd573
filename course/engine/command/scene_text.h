/* Writes a run of an exercise as the lines of a scene (course/docs/scenes.md). */
#ifndef ORDEM_ENGINE_SCENE_TEXT_H
#define ORDEM_ENGINE_SCENE_TEXT_H

#include "course/engine/world/world.h"

void exercise_scene_add_title(struct buffer *out, const char *title);

/* The lines of the head from `exercise` on, without the programs. `folder` is that of the scene. */
void exercise_scene_add_settings(struct buffer *out, const struct exercise *exercise,
                                 const struct trace *trace, const char *folder);

/* All steps, from the start of the nodes on. `taken` has them as a world took them, so each is possible. */
void exercise_scene_add_steps(struct buffer *out, struct harness *harness, const struct trace *taken);

/* Each of these adds one step that the world may take next. A `side` of 0 heals the partition. */
void exercise_scene_add_move(struct buffer *out, const struct world *world, const struct move *move);
void exercise_scene_add_loss(struct buffer *out, const struct world *world, const struct packet *packet);
void exercise_scene_add_cut(struct buffer *out, unsigned side);

/* The calm ending of a run that a person plays: the messages that are under way arrive. */
void exercise_scene_add_delivering_calm(struct buffer *out, unsigned minority);

#endif
