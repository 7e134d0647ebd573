/* --up-to LEVEL: an exercise with only its first levels. */
#ifndef ORDEM_ENGINE_LEVEL_LIMIT_H
#define ORDEM_ENGINE_LEVEL_LIMIT_H

#include "course/engine/exercise/exercise.h"

/* Removes the levels after the one with this key. All that remain are required, also former challenges.
 * The last one gets the points of those that are removed. If it is a full level, and only removed full levels
 * have a minority or a partition, the gentle levels lose that fault, too. With nullptr the exercise stays as
 * it is. ERROR_CONFIG. */
int exercise_limit_levels(struct exercise *exercise, const char *key, struct error *error);

#endif
