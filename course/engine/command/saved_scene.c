#include "course/engine/command/saved_scene.h"

#include "common/base/words.h"
#include "common/system/directory.h"
#include "common/system/file.h"
#include "course/engine/command/scene_text.h"
#include "course/engine/world/replay.h"
#include "lab/try/rule/tried_code.h"

#define PROGRAM_FOLDER "program"

static bool copy_file(const char *from, const char *to)
{
    struct buffer content = {};
    bool is_copied = directory_make(FOLDER_OF(to), "", nullptr) == 0 &&
                     file_read(from, 4 * SOLUTION_FILE_MAX, &content) == 0 &&
                     file_replace(to, buffer_text(&content), 0666) == 0;

    tried_code_add(buffer_text(&content));
    buffer_free(&content);
    return is_copied;
}

/* Copies the files that were built, and names the main one first. */
static bool add_program(struct buffer *out, const struct solution *solution, const char *folder)
{
    bool is_copied = directory_remove(PATH_OF("%s/" PROGRAM_FOLDER, folder), nullptr) == 0;

    buffer_add_format(out, "program %s/%s\n", PROGRAM_FOLDER, solution->main);
    for (size_t i = 0; is_copied && i < solution->file_count; i++) {
        const char *name = solution->files[i].name;
        is_copied = copy_file(PATH_OF("%s/%s", solution->folder, name),
                              PATH_OF("%s/" PROGRAM_FOLDER "/%s", folder, name));
        if (strcmp(name, solution->main) != 0) {
            buffer_add_format(out, "program %s/%s\n", PROGRAM_FOLDER, name);
        }
    }
    return is_copied;
}

bool exercise_scene_save(struct harness *harness, const struct solution *solution, const struct trace *trace,
                         int guarantee, const char *folder)
{
    struct world world = {};
    struct trace taken = {};
    struct buffer scene = {};

    replay_trace(&world, harness, trace, PATIENCE_NONE);
    replay_record(&world, &taken);
    world_free(&world);

    exercise_scene_add_title(&scene,
                             STRING_OF(_("Violated: %s"),
                                       wording_choose(harness->exercise->guarantees[guarantee].title)));
    exercise_scene_add_settings(&scene, harness->exercise, &taken, folder);
    tried_code_add(text_of(harness->exercise->folder));
    bool is_saved = add_program(&scene, solution, folder);
    exercise_scene_add_steps(&scene, harness, &taken);
    buffer_add_format(&scene, "  expect violated %s\n", harness->exercise->guarantees[guarantee].key);
    is_saved = is_saved && !harness_has_fatal_error(harness) &&
               file_replace(PATH_OF("%s/" EXERCISE_SCENE_FILE, folder), buffer_text(&scene), 0666) == 0;
    trace_free(&taken);
    buffer_free(&scene);
    return is_saved;
}
