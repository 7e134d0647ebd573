/* The settings that describe the runs of a level: nodes, faults, clients and length. Before the first level,
 * they set the defaults of all levels. */
#ifndef ORDEM_ENGINE_SETTINGS_RUNS_H
#define ORDEM_ENGINE_SETTINGS_RUNS_H

#include "course/engine/exercise/settings_reader.h"

extern const struct setting settings_of_runs[];

#endif
