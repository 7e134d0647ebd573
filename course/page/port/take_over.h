/* Turns the beginning of a run into a scene, which the student then continues. */
#ifndef ORDEM_PAGE_TAKE_OVER_H
#define ORDEM_PAGE_TAKE_OVER_H

#include "course/engine/world/world.h"

/* The settings of a run without chance: all clocks are right, and each node gets the first given it can. */
struct trace take_over_settings(const struct exercise *exercise, int level, int size);

/* The number of steps in the first `end` entries of a journal. Unlike a trace, it counts the first starts,
 * each tick, and each event of a lull. */
size_t take_over_count(const struct happening *journal, size_t end);

/* Appends the scene, without title and programs, for the first `count` such steps. `taken` has them as a
 * world took them. Steps of the calm ending become ordinary ones, as far as they remain possible. */
void take_over_add_scene(struct buffer *out, struct harness *harness, const struct trace *taken,
                         size_t count);

#endif
