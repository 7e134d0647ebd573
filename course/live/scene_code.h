/* The code in the scene of an exercise: its program, and the checker of a teacher's own exercise. */
#ifndef ORDEM_SCENE_CODE_H
#define ORDEM_SCENE_CODE_H

#include "course/engine/exercise/exercise.h"
#include "course/engine/program/solution.h"
#include "lab/show/live/scene/scene.h"

/* Opens the exercise that the scene names. ERROR_CONFIG. */
int scene_code_open_exercise(const struct scene *scene, struct exercise *exercise, struct error *error);

/* As course_confine_scene. */
void scene_code_confine(struct scene *scene, struct arguments *unconfined);

/* As solution_build; in the sandbox if the scene `is_confined`. The files that the scene contains, and the
 * results of a confined compiler, go below `folder`. */
bool scene_code_build(const struct scene *scene, const struct exercise *exercise, const char *folder,
                      struct solution *solution, struct fatal_error *fatal_error);

#endif
