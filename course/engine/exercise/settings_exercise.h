/* The settings of the whole exercise: its title, guarantees, outputs and checker. */
#ifndef ORDEM_ENGINE_SETTINGS_EXERCISE_H
#define ORDEM_ENGINE_SETTINGS_EXERCISE_H

#include "course/engine/exercise/settings_reader.h"

extern const struct setting settings_of_exercise[];

#endif
