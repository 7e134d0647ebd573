/* Decides which of a student's files are the solution: the main file, and the files that it uses. Tests, old
 * versions and other programs stay behind, so they cannot break the build. `lab try` and `lab grade` both
 * decide here. */
#ifndef ORDEM_ENGINE_SOURCE_CHOICE_H
#define ORDEM_ENGINE_SOURCE_CHOICE_H

#include "course/engine/program/source_code.h"

/* The scanned files to choose from, without copies of the library. */
struct source_pool {
    struct source **items;
    size_t count, capacity;

    /* Adds the files of a folder in which the choice is about to look; with `is_deep`, also those below it.
     * `folder` ends with a slash. nullptr if the pool is complete. */
    void (*add_folder)(struct source_pool *pool, const char *folder, bool is_deep);
};

struct source_choice {
    struct chosen_source {
        const struct source *source;
        const char *name;        /* of its copy in a build folder; a symbol's string */
    } items[SOLUTION_FILES_MAX]; /* the main file is the first */
    size_t count;
    bool is_full; /* the solution has more files */
};

void source_pool_add(struct source_pool *pool, struct source *source);

/* True for the name of a folder for tests, or of one that a tool writes. */
bool source_folder_is_aside(struct text name);

/* True for a file in such a folder, and for a file with the name of a test. Give the path below the student's
 * own folder, whose name means nothing. */
bool source_path_is_aside(const char *path);

/* Sets `is_main` of each file that holds a node: a class that is derived from Node, and that no other class
 * extends. So a base class is no main file, unless only tests extend it. */
void source_pool_find_nodes(struct source_pool *pool);

void source_choice_add(struct source_choice *choice, const struct source *source);

/* Add the main file first. This adds all that the chosen files use, and names the copies. */
void source_choice_complete(struct source_choice *choice, struct source_pool *pool);

#endif
