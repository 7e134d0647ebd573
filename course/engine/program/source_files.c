#include "course/engine/program/source_files.h"

#include "common/memory.h"
#include "course/engine/base/source_text.h"
#include "course/engine/base/symbol.h"
#include "course/engine/system/system.h"

#include <errno.h>
#include <stdlib.h>

#define DEPTH_MAX 16 /* of folders */

/* ---- folders ---- */

/* The walk follows no link: a link could lead to files that are not the student's. */
static void walk(const char *folder, size_t top_length, int depth,
                 void (*visit)(void *, const char *, const char *), void *context)
{
    struct arguments names = {};

    system_list(folder, &names);
    for (size_t i = 0; depth < DEPTH_MAX && i < names.count; i++) {
        const char *path = PATH_OF("%s/%s", folder, names.items[i]);
        if (system_is_link(path)) {
            continue;
        }
        if (system_is_file(path)) {
            visit(context, path, path + top_length + 1);
        } else if (!source_folder_is_aside(text_of(names.items[i]))) {
            walk(path, top_length, depth + 1, visit, context);
        }
    }
    arguments_free(&names);
}

void source_files_walk(const char *folder, void (*visit)(void *, const char *, const char *), void *context)
{
    walk(folder, strlen(folder), 0, visit, context);
}

/* ---- the pool ---- */

/* Returns the file in the pool, or nullptr for a copy of the library. `path` is absolute. */
static struct source *add_file(struct source_pool *pool, const char *path)
{
    const char *known_path = symbol_of_string(path)->string;

    for (size_t i = 0; i < pool->count; i++) {
        if (pool->items[i]->path == known_path) {
            return pool->items[i];
        }
    }
    struct source source = {known_path, language_of(path), .is_aside = source_path_is_aside(path_name(path))};
    source.read_error = source_read(path, SOLUTION_FILE_MAX, &source.content);
    source_scan(&source);
    if (source_is_library(&source)) {
        source_free(&source);
        return nullptr;
    }
    struct source *added = memory_new(sizeof *added);
    *added = source;
    source_pool_add(pool, added);
    return added;
}

static void visit_file(void *pool, const char *path, const char *)
{
    if (language_of(path) != LANGUAGE_UNKNOWN) {
        add_file(pool, path);
    }
}

/* A file may lie among thousands of others, so only the folders that its code names are read. */
static void add_folder(struct source_pool *pool, const char *folder, bool is_deep)
{
    struct source_files *sources = (struct source_files *)pool;
    enum language language = sources->choice.items[0].source->language;
    struct arguments names = {};

    for (size_t i = 0; i < sources->folders.count; i++) {
        if (strcmp(sources->folders.items[i], folder) == 0) {
            return;
        }
    }
    arguments_add(&sources->folders, LIST_OF(folder));
    if (is_deep) {
        source_files_walk(FOLDER_OF(folder), visit_file, pool);
        return;
    }
    system_list(folder, &names);
    for (size_t i = 0; i < names.count; i++) {
        const char *path = PATH_OF("%s%s", folder, names.items[i]);
        if (language_of(path) == language && system_is_file(path)) {
            add_file(pool, path);
        }
    }
    arguments_free(&names);
}

/* A file keeps its own name and its neighbours, also if it is a link. */
static void add_argument(struct source_pool *pool, const char *path, struct fatal_error *fatal_error)
{
    bool is_folder = system_is_folder(path);
    char folder[PATH_MAX];

    if (!is_folder && language_of(path) == LANGUAGE_UNKNOWN) {
        error_set(fatal_error_blame(fatal_error, BLAME_STUDENT), ERROR_CONFIG,
                  "%.200s is in no language that the lab knows: use .py, .java, .js or .c, or make it "
                  "executable with chmod +x",
                  path);
    } else if (!system_resolve(is_folder ? path : PATH_OF("%.*s.", (int)(path_name(path) - path), path),
                               folder)) {
        error_set_errno(fatal_error_blame(fatal_error, BLAME_STUDENT), ERROR_FILE, ENOENT,
                        "%s cannot be read", path);
    } else if (is_folder) {
        source_files_walk(folder, visit_file, pool);
    } else {
        add_file(pool, PATH_OF("%s/%s", strcmp(folder, "/") == 0 ? "" : folder, path_name(path)));
    }
}

/* ---- choosing ---- */

/* The path below the folder that the user gave, or else the name. */
static const char *shown_name(const struct source *source, const char *argument)
{
    struct text below = text_of(source->path);
    char folder[PATH_MAX];

    bool is_below = system_resolve(argument, folder) && text_skip(&below, PATH_OF("%s/", folder));
    return is_below ? below.bytes : path_name(source->path);
}

/* Without a node in any file it returns the first, so that the compiler or the library explains why. */
static const struct source *find_main(struct source_pool *pool, const char *argument,
                                      struct fatal_error *fatal_error)
{
    const struct source *found = nullptr;
    bool only_tests = true;

    source_pool_find_nodes(pool);
    if (!system_is_folder(argument) && pool->items[0]->is_main) {
        return pool->items[0];
    }
    for (size_t i = 0; i < pool->count; i++) {
        only_tests = only_tests && (!pool->items[i]->is_main || pool->items[i]->is_aside);
    }
    for (size_t i = 0; i < pool->count; i++) {
        const struct source *source = pool->items[i];
        if (!source->is_main || (source->is_aside && !only_tests)) {
            continue;
        }
        if (found != nullptr) {
            error_set(fatal_error_blame(fatal_error, BLAME_STUDENT), ERROR_CONFIG,
                      "both %.100s and %.100s define a node: give only one of them",
                      shown_name(found, argument), shown_name(source, argument));
            break;
        }
        found = source;
    }
    return found != nullptr ? found : pool->items[0];
}

static void check_size(const struct source_choice *choice, struct fatal_error *fatal_error)
{
    if (choice->is_full) {
        error_set(fatal_error_blame(fatal_error, BLAME_STUDENT), ERROR_TOO_LONG,
                  "a solution may have at most %d files", SOLUTION_FILES_MAX);
    }
    for (size_t i = 0; i < choice->count && fatal_error->blame == BLAME_NONE; i++) {
        int number = choice->items[i].source->read_error;
        if (number == EFBIG) {
            error_set(fatal_error_blame(fatal_error, BLAME_STUDENT), ERROR_TOO_LONG,
                      "%.200s is larger than 1 MiB", choice->items[i].name);
        } else if (number != 0) {
            error_set_errno(fatal_error_blame(fatal_error, BLAME_STUDENT), ERROR_FILE, number,
                            "%s cannot be read", choice->items[i].name);
        }
    }
}

bool source_files_collect(struct source_files *sources, const struct solution_options *options,
                          struct fatal_error *fatal_error)
{
    const char *const *files = options->files;
    struct source_pool *pool = &sources->pool;

    for (const char *const *file = files; *file != nullptr; file++) {
        add_argument(pool, *file, fatal_error);
    }
    if (pool->count == 0) {
        error_set(fatal_error_blame(fatal_error, BLAME_STUDENT), ERROR_CONFIG,
                  "%.200s has no solution: no .py, .java, .js or .c file besides the lab's library",
                  files[0]);
        return false;
    }
    const struct source *main = find_main(pool, files[0], fatal_error);
    source_choice_add(&sources->choice, main);
    if (!system_is_folder(files[0])) { /* a file that the user names is part of the solution */
        for (size_t i = 0; i < pool->count; i++) {
            if (pool->items[i]->language == main->language) {
                source_choice_add(&sources->choice, pool->items[i]);
            }
        }
        pool->add_folder = options->prefix == nullptr ? add_folder : nullptr;
    }
    source_choice_complete(&sources->choice, pool);
    check_size(&sources->choice, fatal_error);
    return fatal_error->blame == BLAME_NONE;
}

void source_files_free(struct source_files *sources)
{
    for (size_t i = 0; i < sources->pool.count; i++) {
        source_free(sources->pool.items[i]);
        free(sources->pool.items[i]);
    }
    free(sources->pool.items);
    arguments_free(&sources->folders);
}
