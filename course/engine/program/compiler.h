/* Compiles solutions in Java and C, and the libraries of these languages. */
#ifndef ORDEM_ENGINE_COMPILER_H
#define ORDEM_ENGINE_COMPILER_H

#include "course/engine/program/solution.h"
#include "course/engine/program/source_choice.h"

#define C_PROGRAM "./ordem-node" /* a compiled solution in C, relative to its folder */

/* The library of a solution's language, in exercises/lib. */
struct node_library {
    const char *folder;
    struct arguments files;   /* those that a compiler gets */
    uint64_t version;         /* a hash of all its sources */
    const char *classes;      /* Java: the folder of the compiled library */
    const char *real_program; /* C: the program that runs C_PROGRAM on real sockets */
};

/* Reads the library, and compiles what the options need of it, unless the cache has that. Returns false after
 * a fatal error. The caller frees the library in both cases. */
bool node_library_prepare(struct node_library *library, enum language language,
                          const struct solution_options *options, struct fatal_error *fatal_error);

void node_library_free(struct node_library *library);

/* Compiles the copies in the solution's folder, if its language has a compiler. `prefix` is that of the
 * solution's options. Returns false after a fatal error. */
bool compiler_compile(const struct solution *solution, const struct source_choice *sources,
                      const struct node_library *library, const char *const *prefix,
                      struct fatal_error *fatal_error);

#endif
