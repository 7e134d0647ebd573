#include "course/engine/program/solution.h"

#include "common/memory.h"
#include "course/engine/base/symbol.h"
#include "course/engine/base/table.h"
#include "course/engine/program/compiler.h"
#include "course/engine/program/java.h"
#include "course/engine/program/source_files.h"
#include "course/engine/system/cache.h"
#include "course/engine/system/platform.h"
#include "course/engine/system/system.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

struct builder {
    struct solution *solution;
    const struct solution_options *options;
    struct fatal_error *fatal_error;
    const struct source_choice *sources;
    struct node_library library;
};

/* ---- the build folder ---- */

static int write_copy(const char *path, struct text content)
{
    directory_make(FOLDER_OF(path), "HOME", nullptr);
    FILE *file = fopen(path, "wb");
    if (file == nullptr) {
        return errno;
    }
    bool is_written = content.length == 0 || fwrite(content.bytes, content.length, 1, file) == 1;
    return fclose(file) == 0 && is_written ? 0 : errno;
}

static bool fill_folder(struct builder *builder)
{
    const struct source_choice *sources = builder->sources;

    for (const struct chosen_source *file = sources->items; file < sources->items + sources->count; file++) {
        const char *path = PATH_OF("%s/%s", builder->solution->folder, file->name);
        int number = write_copy(path, buffer_text(&file->source->content));
        if (number != 0) {
            error_set_errno(fatal_error_blame(builder->fatal_error, BLAME_MACHINE), ERROR_FILE, number,
                            "%s cannot be written", path);
            return false;
        }
    }
    return compiler_compile(builder->solution, sources, &builder->library, builder->options->prefix,
                            builder->fatal_error);
}

/* Each version has its own folder in the cache, because another lab may still run an earlier one. */
static bool fill_cache(struct builder *builder)
{
    const struct source_choice *sources = builder->sources;
    uint64_t version = builder->library.version;
    char path[PATH_MAX] = "";
    struct cache_entry entry;

    for (const struct chosen_source *file = sources->items; file < sources->items + sources->count; file++) {
        version = hash_add(version, symbol_hash_of(text_of(file->name)));
        version = hash_add(version, symbol_hash_of(buffer_text(&file->source->content)));
    }
    system_resolve(sources->items[0].source->path, path);
    builder->solution->folder = cache_folder(hash_add(version, symbol_hash_of(text_of(path))));
    bool is_complete = cache_enter(&entry, builder->solution->folder, version) || fill_folder(builder);
    cache_leave(&entry, is_complete);
    return is_complete;
}

/* ---- the command ---- */

/* Each library has two main files: the host of the simulation, and one node on real sockets. */
static void set_command(struct solution *solution, const struct node_library *library,
                        const struct solution_options *options)
{
    struct arguments *words = &solution->command;
    bool is_real = options->is_real;

    if (solution->language == LANGUAGE_C && is_real) {
        arguments_add(words, LIST_OF(library->real_program));
    }
    arguments_add(words, options->prefix);
    if (solution->language == LANGUAGE_PYTHON) {
        const char *script = PATH_OF("%s/%s", library->folder, is_real ? "ordem_real.py" : "ordem.py");
        arguments_add(words, LIST_OF("python3", "-S", "-B", script));
    } else if (solution->language == LANGUAGE_JAVASCRIPT) {
        const char *script = PATH_OF("%s/%s", library->folder, is_real ? "ordem_real.js" : "ordem.js");
        arguments_add(words, LIST_OF("node", script));
    } else if (solution->language == LANGUAGE_JAVA) {
        const char *classes = java_path(solution->folder, library->classes);
        java_add_machine(words);
        arguments_add(words, LIST_OF("-cp", PATH_OF("%s" PLATFORM_PATH_LIST_SEPARATOR "classes", classes),
                                     is_real ? "ordem.Real" : "ordem.Host", "classes"));
    }
    arguments_add(words, LIST_OF(solution->language == LANGUAGE_C ? C_PROGRAM : solution->main));
}

/* ---- the whole solution ---- */

static bool build(struct builder *builder)
{
    struct solution *solution = builder->solution;
    const struct source_choice *sources = builder->sources;

    solution->language = sources->items[0].source->language;
    solution->main = sources->items[0].name;
    solution->folder = builder->options->build_folder;
    for (; solution->file_count < sources->count; solution->file_count++) {
        const struct chosen_source *file = &sources->items[solution->file_count];
        solution->files[solution->file_count] = (struct solution_file){file->source->path, file->name};
    }
    if (!language_is_installed(solution->language, builder->fatal_error) ||
        !node_library_prepare(&builder->library, solution->language, builder->options,
                              builder->fatal_error)) {
        return false;
    }
    if (!(solution->folder != nullptr ? fill_folder(builder) : fill_cache(builder))) {
        return false;
    }
    set_command(solution, &builder->library, builder->options);
    return true;
}

/* An executable file in another language runs where it is. A sandbox gets only sources. */
static bool use_executable(struct solution *solution, const struct solution_options *options)
{
    const char *file = options->files[0];
    char path[PATH_MAX];

    if (options->files[1] != nullptr || options->prefix != nullptr || language_of(file) != LANGUAGE_UNKNOWN ||
        !system_resolve(file, path) || !system_is_program(path)) {
        return false;
    }
    const char *program = symbol_of_string(path)->string;
    arguments_add(&solution->command, LIST_OF(program));
    solution->main = path_name(program);
    solution->folder = symbol_of_string(FOLDER_OF(program))->string;
    solution->files[solution->file_count++] = (struct solution_file){program, solution->main};
    return true;
}

bool solution_build(struct solution *solution, const struct solution_options *options,
                    struct fatal_error *fatal_error)
{
    struct source_files *sources = memory_new_zeroed(1, sizeof *sources);
    struct builder builder = {solution, options, fatal_error, &sources->choice};

    *solution = (struct solution){.language = LANGUAGE_UNKNOWN};
    bool is_built = use_executable(solution, options) ||
                    (source_files_collect(sources, options, fatal_error) && build(&builder));
    if (is_built && options->is_real && solution->language == LANGUAGE_UNKNOWN) {
        error_set(fatal_error_blame(fatal_error, BLAME_STUDENT), ERROR_CONFIG,
                  "%.100s is not in Python, Java, JavaScript or C. If it has its own sockets, use --program",
                  solution->main);
        is_built = false;
    }
    node_library_free(&builder.library);
    source_files_free(sources);
    free(sources);
    return is_built;
}

void solution_free(struct solution *solution)
{
    arguments_free(&solution->command);
}
