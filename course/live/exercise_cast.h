/* The cast of an exercise: a student's program, in one process for each node. The lab is their network, their
 * clock and their disk (course/engine/world/world.h), so every action has its effect at once. */
#ifndef ORDEM_EXERCISE_CAST_H
#define ORDEM_EXERCISE_CAST_H

#include "lab/live/cast.h"

extern const struct cast_kind exercise_cast;

#endif
