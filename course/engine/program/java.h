/* How the lab calls javac and java. */
#ifndef ORDEM_ENGINE_JAVA_H
#define ORDEM_ENGINE_JAVA_H

#include "course/engine/base/fatal_error.h"
#include "lab/base/arguments.h"

/* Adds javac and its options. It writes into the folder `classes`. */
void java_add_compiler(struct arguments *words, const char *classes);

/* Adds java and the options with which a solution behaves the same in each run, on each system. */
void java_add_machine(struct arguments *words);

/* Returns the form of a path for a command that runs in `folder`. */
const char *java_path(const char *folder, const char *path);

/* Call it if the library does not compile. Replaces the compiler's errors if the JDK is their cause. */
void java_explain_failure(struct fatal_error *fatal_error);

#endif
