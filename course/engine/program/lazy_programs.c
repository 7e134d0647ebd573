#include "course/engine/program/lazy_programs.h"

#include "common/base/words.h"
#include "common/json/json.h"
#include "common/system/file.h"
#include "course/engine/base/table.h"
#include "course/engine/system/cache.h"

#define ANSWERS_FILE "answers.py"

static const struct {
    const char *file, *description;
} programs[LAZY_PROGRAM_COUNT] = {
    {"silent.py", N_("does nothing")},
    {"at_start.py", N_("gives each output once, at the start")},
    {"at_once.py", N_("answers each request at once, without a message")},
    {"late.py", N_("answers each request a minute later, without a message")},
    {"only_node1.py", N_("answers only at node1, without a message")},
    {"to_all.py", N_("sends each request to all nodes, which answer it on arrival")},
    {"dictator.py", N_("lets node1 impose the first request on all nodes")},
};

const char *lazy_program_description(size_t index)
{
    return _(programs[index].description);
}

/* ---- the exercise, as lines of Python ---- */

static void add_outputs(struct buffer *out, const struct exercise *exercise)
{
    for (int i = 0; i < exercise->output_count; i++) {
        const struct exercise_output *output = &exercise->outputs[i];
        if (output->is_optional) {
            continue;
        }
        json_add_string(out, "OUTPUTS[", symbol_text(output->type));
        buffer_add_string(out, "] = [");
        for (int field = 0; field < output->field_count; field++) {
            json_add_string(out, field > 0 ? ", " : "", text_of(output->fields[field]));
        }
        buffer_add_string(out, "]\n");
    }
}

static void add_script(struct buffer *out, const struct exercise_client *client)
{
    buffer_add_string(out, "SCRIPTS.append([");
    for (int i = 0; i < client->length; i++) {
        const struct script_item *item = &client->script[i];
        const char *words = item->awaited != nullptr ? STRING_OF("await %s", item->awaited->string)
                                                     : item->request.type->string;
        json_add_string(out, i > 0 ? ", " : "", text_of(words));
    }
    buffer_add_string(out, "])\n");
}

static void add_exercise(struct buffer *out, const struct exercise *exercise)
{
    add_outputs(out, exercise);
    for (int level = 0; level < exercise->level_count; level++) {
        for (int client = 0; client < exercise->levels[level].client_count; client++) {
            add_script(out, &exercise->levels[level].clients[client]);
        }
    }
}

/* ---- the copy ---- */

static bool succeeds(int number, const char *path, struct fatal_error *fatal_error)
{
    if (number != 0) {
        error_set_errno(fatal_error_blame(fatal_error, BLAME_MACHINE), ERROR_FILE, number,
                        "%s cannot be copied", path);
    }
    return number == 0;
}

static bool read_source(const char *home, const char *name, struct buffer *content,
                        struct fatal_error *fatal_error)
{
    const char *path = PATH_OF("%s/lib/lazy/%s", home, name);

    return succeeds(file_read(path, SOLUTION_FILE_MAX, content), path, fatal_error);
}

static bool write_source(const char *folder, const char *name, const struct buffer *content,
                         struct fatal_error *fatal_error)
{
    const char *path = PATH_OF("%s/%s", folder, name);

    return succeeds(file_replace(path, buffer_text(content), 0666), path, fatal_error);
}

/* Returns a folder in the cache that has both files, or nullptr after a fatal error. */
static const char *store(const char *name, const struct buffer *program, const struct buffer *answers,
                         struct fatal_error *fatal_error)
{
    uint64_t version = hash_add(symbol_hash_of(buffer_text(program)), symbol_hash_of(buffer_text(answers)));
    const char *folder = cache_folder(version);
    struct cache_entry entry;

    bool is_complete =
        cache_enter(&entry, folder, version) || (write_source(folder, name, program, fatal_error) &&
                                                 write_source(folder, ANSWERS_FILE, answers, fatal_error));
    cache_leave(&entry, is_complete);
    return is_complete ? folder : nullptr;
}

bool lazy_program_build(struct solution *solution, const struct exercise *exercise, size_t index,
                        struct fatal_error *fatal_error)
{
    const char *name = programs[index].file;
    const char *folder = nullptr;
    struct buffer program = {};
    struct buffer answers = {};

    *solution = (struct solution){.language = LANGUAGE_UNKNOWN};
    if (read_source(exercise->home, name, &program, fatal_error) &&
        read_source(exercise->home, ANSWERS_FILE, &answers, fatal_error)) {
        add_exercise(&answers, exercise);
        folder = store(name, &program, &answers, fatal_error);
    }
    buffer_free(&program);
    buffer_free(&answers);
    if (folder == nullptr) {
        return false;
    }
    const char *const *files = LIST_OF(PATH_OF("%s/%s", folder, name));
    return solution_build(solution, &(struct solution_options){exercise->home, files}, fatal_error);
}
