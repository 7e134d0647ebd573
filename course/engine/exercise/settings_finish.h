/* Checks and completes what no single line of exercise.txt decides. */
#ifndef ORDEM_ENGINE_SETTINGS_FINISH_H
#define ORDEM_ENGINE_SETTINGS_FINISH_H

#include "course/engine/exercise/settings_reader.h"

/* Call it after the last line. `level_lines` has the line at which each level begins. After an error, `*line`
 * is that of the wrong level, or 0. */
int settings_finish(struct settings_reader *reader, const int *level_lines, int *line);

#endif
