/* Saves a failing run of an exercise as a scene for `lab live`. */
#ifndef ORDEM_ENGINE_SAVED_SCENE_H
#define ORDEM_ENGINE_SAVED_SCENE_H

#include "course/engine/world/world.h"

#define EXERCISE_SCENE_FILE "run.scene"

/* Writes the scene into `folder`, and a copy of the solution below it. The scene so plays the same program
 * after the student has changed the files. Returns false if a file cannot be written. */
bool exercise_scene_save(struct harness *harness, const struct solution *solution, const struct trace *trace,
                         int guarantee, const char *folder);

#endif
