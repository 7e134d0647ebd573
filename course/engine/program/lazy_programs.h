/* Programs without an algorithm that fit any exercise, such as "answer each request at once". An exercise
 * that one of them passes probably demands too little. Their sources are in exercises/lib/lazy. */
#ifndef ORDEM_ENGINE_LAZY_PROGRAMS_H
#define ORDEM_ENGINE_LAZY_PROGRAMS_H

#include "course/engine/exercise/exercise.h"
#include "course/engine/program/solution.h"

#define LAZY_PROGRAM_COUNT 7

/* Describes the program, as the rest of a sentence in the user's language: "does nothing". */
const char *lazy_program_description(size_t index);

/* Like solution_build, for a copy of the program that knows the requests and outputs of this exercise. */
bool lazy_program_build(struct solution *solution, const struct exercise *exercise, size_t index,
                        struct fatal_error *fatal_error);

#endif
