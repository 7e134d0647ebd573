/* The settings that add levels, and say what each demands, earns and costs. */
#ifndef ORDEM_ENGINE_SETTINGS_LEVELS_H
#define ORDEM_ENGINE_SETTINGS_LEVELS_H

#include "course/engine/exercise/settings_reader.h"

extern const struct setting settings_of_levels[];

#endif
