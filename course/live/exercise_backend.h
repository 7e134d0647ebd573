/* The backend of an exercise: a student's program, in one process for each node. The lab is their network,
 * their clock and their disk (course/engine/world/world.h), so every action has its effect at once. */
#ifndef ORDEM_EXERCISE_BACKEND_H
#define ORDEM_EXERCISE_BACKEND_H

#include "lab/show/live/backend.h"

extern const struct backend_kind exercise_backend;

#endif
