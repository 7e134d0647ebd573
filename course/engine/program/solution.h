/* A student's solution: its language, its files, and the command that starts it. */
#ifndef ORDEM_ENGINE_SOLUTION_H
#define ORDEM_ENGINE_SOLUTION_H

#include "course/engine/base/fatal_error.h"
#include "course/engine/program/language.h"
#include "lab/base/arguments.h"

#define SOLUTION_FILES_MAX 200
#define SOLUTION_FILE_MAX  (1024 * 1024) /* bytes */

struct solution_options {
    const char *home;         /* the folder `exercises` */
    const char *const *files; /* ends with nullptr; the solution in a folder may lie below it */

    /* An absolute path for the copies and the compiler's results. With nullptr they go into the user's cache,
     * and are made again only after a change. */
    const char *build_folder;

    /* Words before every command that compiles or runs the student's code, such as a sandbox; or nullptr. The
     * commands name files in `home` by their absolute paths, and all others relative to the build folder,
     * which is their working directory. The words must pass on the environment. With a prefix, the
     * solution gets only `files`: its imports must not make the lab read outside the sandbox. */
    const char *const *prefix;

    /* An absolute path where the Java library is compiled, without `prefix`, and kept for other solutions.
     * The commands name it, too. With nullptr it is below the build folder, or in the user's cache. */
    const char *library_folder;

    bool is_real; /* the command runs one node on real sockets, and not all nodes for the simulation */
};

/* The strings belong to symbols. */
struct solution {
    enum language language;
    const char *main;   /* the file that defines the node, relative to `folder` */
    const char *folder; /* the working directory, with a copy of each source */
    struct solution_file {
        const char *path; /* where it was read */
        const char *name; /* relative to `folder` */
    } files[SOLUTION_FILES_MAX];
    size_t file_count;
    struct arguments command;
};

/* Copies the files as UTF-8, with the neighbours that they import, and compiles them. Returns false after a
 * fatal error. The caller frees the solution in both cases. */
bool solution_build(struct solution *solution, const struct solution_options *options,
                    struct fatal_error *fatal_error);

void solution_free(struct solution *solution);

#endif
