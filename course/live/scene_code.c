#include "course/live/scene_code.h"

#include "common/memory.h"
#include "common/system/directory.h"
#include "course/engine/program/source_files.h"
#include "course/grade/base/confined_solution.h"
#include "course/grade/base/files.h"
#include "lab/show/live/scene/scene_list.h"
#include "lab/try/rule/tried_code.h"

#include <errno.h>
#include <stdlib.h>

int scene_code_open_exercise(const struct scene *scene, struct exercise *exercise, struct error *error)
{
    char folder[PATH_MAX];
    bool is_beside = strchr(scene->exercise, '/') != nullptr &&
                     exercise_exists(scene_locate(scene, scene->exercise, folder));

    return exercise_open(exercise, is_beside ? folder : scene->exercise, error);
}

static const char *locate(const struct scene *scene, const struct scene_program *program)
{
    char path[PATH_MAX];

    return symbol_of_string(scene_locate(scene, program->name, path))->string;
}

/* ---- foreign code ---- */

/* Examines the files that a build would take, which include the neighbours that a program imports. */
static bool has_only_known_files(const struct scene *scene, const struct exercise *exercise)
{
    const char *files[SCENE_PROGRAMS_MAX + 1] = {};

    for (size_t i = 0; i < scene->program_count; i++) {
        if (scene->programs[i].is_contained) {
            return false;
        }
        files[i] = locate(scene, &scene->programs[i]);
    }
    struct source_files *sources = memory_new_zeroed(1, sizeof *sources);
    struct fatal_error fatal_error = {};
    bool is_known =
        source_files_collect(sources, &(struct solution_options){exercise->home, files}, &fatal_error);

    for (size_t i = 0; is_known && i < sources->choice.count; i++) {
        const struct source *source = sources->choice.items[i].source;
        is_known = scene_list_ships_program(source->path) || tried_code_has(buffer_text(&source->content));
    }
    fatal_error_free(&fatal_error);
    source_files_free(sources);
    free(sources);
    return is_known;
}

/* The sandbox takes only sources, and has only the languages below /usr. */
static bool can_confine(const struct scene *scene)
{
    struct sandbox sandbox;
    bool can_run = sandbox_open(&sandbox, false, (const char *const[]){nullptr}, nullptr) == 0;
    unsigned examined = 0;

    for (size_t i = 0; can_run && i < scene->program_count; i++) {
        enum language language = language_of(scene->programs[i].name);
        can_run = has_bit(examined, language) || confined_solution_has_language(&sandbox, language);
        examined |= BIT_OF(language);
    }
    sandbox_close(&sandbox);
    return can_run;
}

/* The checker of an exercise runs outside the sandbox. */
static bool is_known_exercise(const struct exercise *exercise)
{
    return path_is_below(exercise->folder, exercise->home) || tried_code_has(text_of(exercise->folder));
}

void scene_code_confine(struct scene *scene, struct arguments *unconfined)
{
    struct exercise *exercise = memory_new_zeroed(1, sizeof *exercise);

    scene->is_confined = true;
    if (scene_code_open_exercise(scene, exercise, nullptr) != 0) { /* the backend will report that */
        free(exercise);
        return;
    }
    if (!is_known_exercise(exercise)) {
        arguments_add(unconfined, LIST_OF(PATH_OF("%s/", exercise->folder)));
    }
    if (has_only_known_files(scene, exercise)) {
        scene->is_confined = false;
    } else if (!can_confine(scene)) {
        scene->is_confined = false;
        for (const struct scene_program *each = scene->programs;
             each < scene->programs + scene->program_count; each++) {
            arguments_add(unconfined, LIST_OF(each->is_contained ? PATH_OF("%s: %s", scene->path, each->name)
                                                                 : locate(scene, each)));
        }
    }
    free(exercise);
}

/* ---- building ---- */

/* Returns the path of a program's file, or nullptr after an error. A file that the scene contains is first
 * written below `folder`. */
static const char *provide_program(const struct scene *scene, const struct scene_program *program,
                                   const char *folder, struct error *error)
{
    if (!program->is_contained) {
        return locate(scene, program);
    }
    const char *path = symbol_of_string(PATH_OF("%s/program/%s", folder, program->name))->string;
    return path_write(path, buffer_text(&program->text), error) == 0 ? path : nullptr;
}

/* Makes an empty folder, and returns its absolute path; or nullptr after an error. */
static const char *make_build_folder(const char *folder, struct error *error)
{
    const char *path = PATH_OF("%s/program.built", folder);
    char absolute[PATH_MAX];

    if (directory_remove(path, error) != 0 || directory_make(path, "--out", error) != 0) {
        return nullptr;
    }
    if (realpath(path, absolute) == nullptr) {
        error_set_errno(error, ERROR_FILE, errno, "%s cannot be written", path);
        return nullptr;
    }
    return symbol_of_string(absolute)->string;
}

static bool fail(struct fatal_error *fatal_error, const struct error *error)
{
    *fatal_error_blame(fatal_error, BLAME_MACHINE) = *error;
    return false;
}

static bool build_confined(struct solution_options options, const char *folder, struct solution *solution,
                           struct fatal_error *fatal_error)
{
    struct sandbox sandbox;
    struct error error;

    options.build_folder = make_build_folder(folder, &error);
    if (options.build_folder == nullptr) {
        return fail(fatal_error, &error);
    }
    if (sandbox_open(&sandbox, false, (const char *const[]){nullptr}, &error) != 0) {
        sandbox_close(&sandbox);
        return fail(fatal_error, &error);
    }
    bool is_built =
        confined_solution_build(solution, &sandbox, PATH_OF("%s/lib", options.home), options, fatal_error);
    sandbox_close(&sandbox);
    return is_built;
}

bool scene_code_build(const struct scene *scene, const struct exercise *exercise, const char *folder,
                      struct solution *solution, struct fatal_error *fatal_error)
{
    const char *files[SCENE_PROGRAMS_MAX + 1] = {};
    const struct solution_options options = {exercise->home, files};
    struct error error;

    for (size_t i = 0; i < scene->program_count; i++) {
        files[i] = provide_program(scene, &scene->programs[i], folder, &error);
        if (files[i] == nullptr) {
            return fail(fatal_error, &error);
        }
    }
    if (scene->is_confined) {
        return build_confined(options, folder, solution, fatal_error);
    }
    return solution_build(solution, &options, fatal_error);
}
