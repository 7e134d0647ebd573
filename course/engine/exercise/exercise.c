/* Finds exercises, and answers questions about them. settings.c reads exercise.txt. */
#include "course/engine/exercise/exercise.h"

#include "common/json/json.h"
#include "course/engine/base/source_text.h"

#include "course/engine/system/system.h"
#include <assert.h>
#include <errno.h>
#include <stdlib.h>

#define LETTERS 26
#define POWERS  26 /* sums of so many powers of two fit into a Java int */

/* ---- finding ---- */

static bool is_home(const char *folder, char home[PATH_MAX])
{
    return system_is_folder(PATH_OF("%s/lib/checker", folder)) && system_resolve(folder, home);
}

/* Shortens `path` until `exercises` is beside it. */
static bool find_above(char *path, char home[PATH_MAX])
{
    for (char *slash; (slash = strrchr(path, '/')) != nullptr;) {
        *slash = '\0';
        if (is_home(PATH_OF("%s/exercises", path), home) ||
            is_home(PATH_OF("%s/lib/ordem/exercises", path), home)) {
            return true;
        }
    }
    return false;
}

int exercise_find_home(char home[PATH_MAX], struct error *error)
{
    const char *chosen = getenv(EXERCISES_VARIABLE);
    char path[PATH_MAX];

    if (chosen != nullptr && chosen[0] != '\0') {
        if (!is_home(chosen, home)) {
            return error_set(error, ERROR_CONFIG, "%s is \"%.150s\", but the libraries are not in its lib/",
                             EXERCISES_VARIABLE, chosen);
        }
        return 0;
    }
    if ((system_program_path(path) && find_above(path, home)) ||
        (system_resolve(".", path) && find_above(PATH_OF("%s/", path), home))) {
        return 0;
    }
    return error_set(error, ERROR_CONFIG,
                     "Ordem's files were not found: run this in its sources, or after make install");
}

static bool has_settings(const char *folder)
{
    return system_is_file(PATH_OF("%s/exercise.txt", folder));
}

void exercise_list(const char *home, struct buffer *out)
{
    struct arguments names = {};
    const char *comma = "";

    system_list(home, &names);
    for (size_t i = 0; i < names.count; i++) {
        if (has_settings(PATH_OF("%s/%s", home, names.items[i]))) {
            buffer_add_format(out, "%s%s", comma, names.items[i]);
            comma = ", ";
        }
    }
    arguments_free(&names);
}

/* A bare name means the lab's exercise, even if the working directory has a folder of that name. */
static bool find_folder(const char *home, const char *name, char folder[PATH_MAX])
{
    const char *own = PATH_OF("%s/%s", home, name);

    if (strchr(name, '/') == nullptr && has_settings(own)) {
        return system_resolve(own, folder);
    }
    return has_settings(name) && system_resolve(name, folder);
}

bool exercise_exists(const char *name)
{
    char home[PATH_MAX];
    char folder[PATH_MAX];

    return exercise_find_home(home, nullptr) == 0 && find_folder(home, name, folder);
}

static int refuse_name(const char *home, const char *name, struct error *error)
{
    struct buffer names = {};

    if (strchr(name, '/') != nullptr) {
        return error_set(error, ERROR_CONFIG, "%.200s is no folder with an exercise.txt", name);
    }
    exercise_list(home, &names);
    error_set(error, ERROR_CONFIG, "%.40s is no exercise: use the path of a folder, or one of %s", name,
              buffer_string(&names));
    buffer_free(&names);
    return ERROR_CONFIG;
}

int exercise_open(struct exercise *exercise, const char *name, struct error *error)
{
    char home[PATH_MAX];
    char folder[PATH_MAX];
    struct buffer settings = {};

    if (exercise_find_home(home, error) != 0) {
        return ERROR_CONFIG;
    }
    if (!find_folder(home, name, folder)) {
        return refuse_name(home, name, error);
    }
    const char *shown = PATH_OF("%s%sexercise.txt", name, name[strlen(name) - 1] == '/' ? "" : "/");
    int number = source_read(PATH_OF("%s/exercise.txt", folder), SETTINGS_MAX, &settings);
    if (number != 0) {
        buffer_free(&settings);
        return error_set_errno(error, ERROR_CONFIG, number, "%s cannot be read", shown);
    }
    int code = exercise_parse(exercise, buffer_text(&settings), shown, error);
    buffer_free(&settings);
    if (code != 0) {
        return code;
    }
    exercise->home = symbol_of_string(home)->string;
    exercise->folder = symbol_of_string(folder)->string;
    exercise->name = path_name(exercise->folder);
    if (exercise->title.english == nullptr) {
        exercise->title = (struct wording){exercise->name, exercise->name};
    }
    return 0;
}

/* ---- questions ---- */

int exercise_find_level(const struct exercise *exercise, struct text key)
{
    for (int i = 0; i < exercise->level_count; i++) {
        if (text_is(key, exercise->levels[i].key)) {
            return i;
        }
    }
    return -1;
}

int exercise_find_guarantee(const struct exercise *exercise, struct text key)
{
    for (int i = 0; i < exercise->guarantee_count; i++) {
        if (text_is(key, exercise->guarantees[i].key)) {
            return i;
        }
    }
    return -1;
}

/* Frees the list of keys. */
static int refuse_key(const char *option, struct text key, struct buffer *keys, struct error *error)
{
    error_set(error, ERROR_CONFIG, "%s is \"%.40s\", but the exercise has: %s", option,
              symbol_of(key)->string, buffer_string(keys));
    buffer_free(keys);
    return ERROR_CONFIG;
}

int exercise_read_level(const struct exercise *exercise, const char *option, struct text key,
                        struct error *error)
{
    int level = exercise_find_level(exercise, key);
    struct buffer keys = {};

    if (level >= 0) {
        return level;
    }
    for (int i = 0; i < exercise->level_count; i++) {
        buffer_add_format(&keys, "%s%s", i > 0 ? ", " : "", exercise->levels[i].key);
    }
    return refuse_key(option, key, &keys, error);
}

int exercise_read_guarantee(const struct exercise *exercise, const char *option, struct text key,
                            struct error *error)
{
    int guarantee = exercise_find_guarantee(exercise, key);
    struct buffer keys = {};

    if (guarantee >= 0) {
        return guarantee;
    }
    for (int i = 0; i < exercise->guarantee_count; i++) {
        buffer_add_format(&keys, "%s%s", i > 0 ? ", " : "", exercise->guarantees[i].key);
    }
    return refuse_key(option, key, &keys, error);
}

const struct exercise_output *exercise_find_output(const struct exercise *exercise, const struct symbol *type)
{
    for (int i = 0; i < exercise->output_count; i++) {
        if (exercise->outputs[i].type == type) {
            return &exercise->outputs[i];
        }
    }
    return nullptr;
}

bool exercise_is_optional(const struct exercise *exercise, const struct symbol *type)
{
    const struct exercise_output *form = exercise_find_output(exercise, type);

    return form != nullptr && form->is_optional;
}

unsigned exercise_required_levels(const struct exercise *exercise)
{
    return BIT_OF(exercise_last_required(exercise) + 1) - 1;
}

unsigned exercise_gentle_levels(const struct exercise *exercise)
{
    unsigned gentle = 0;

    for (int i = 0; i < exercise->level_count; i++) {
        gentle |= exercise->levels[i].is_gentle ? BIT_OF(i) : 0;
    }
    return gentle;
}

int exercise_last_required(const struct exercise *exercise)
{
    int level = exercise->level_count - 1;

    while (level > 0 && exercise->levels[level].is_challenge) {
        level--;
    }
    return level;
}

int exercise_first_full(const struct exercise *exercise)
{
    for (int i = 0; i < exercise->level_count; i++) {
        if (!exercise->levels[i].is_gentle) {
            return i;
        }
    }
    return 0;
}

bool level_adds_only_minority(const struct exercise *exercise, int level)
{
    const struct exercise_level *own = &exercise->levels[level];

    if (own->is_gentle) {
        return level_has_lasting_fault(own) && own->crashes == 0;
    }
    if (level == exercise_first_full(exercise) || !level_has_lasting_fault(own)) {
        return false;
    }
    const struct exercise_level *before = own - 1;
    while (before->is_gentle) {
        before--;
    }
    return own->crashes <= before->crashes && own->loses <= before->loses &&
           own->duplicates <= before->duplicates && own->is_fifo >= before->is_fifo;
}

unsigned exercise_progress(const struct exercise *exercise)
{
    unsigned progress = 0;

    for (int i = 0; i < exercise->guarantee_count; i++) {
        if (exercise->guarantees[i].is_progress) {
            progress |= BIT_OF(i);
        }
    }
    return progress;
}

/* ---- requests and nodes ---- */

/* a, b, …, z, aa, ab, … */
static void add_letters(struct buffer *out, unsigned number)
{
    if (number >= LETTERS) {
        add_letters(out, number / LETTERS - 1);
    }
    buffer_add_char(out, (char)('a' + number % LETTERS));
}

static void add_nodes(struct buffer *out, unsigned nodes)
{
    const char *comma = "";

    buffer_add_char(out, '[');
    for (int node = 0; node < REAL_NODES_MAX; node++) {
        if (has_bit(nodes, node)) {
            json_add_string(out, comma, text_of(node_name(node)));
            comma = ",";
        }
    }
    buffer_add_char(out, ']');
}

static struct text find_literal(const struct request_field *field, unsigned number)
{
    struct text rest = text_of(field->literals);

    for (unsigned i = 0; i < number % field->literal_count; i++) {
        text_take(&rest, '\n');
    }
    return text_take(&rest, '\n');
}

static void add_value(struct buffer *out, const struct request_field *field,
                      struct request_variables variables)
{
    switch (field->kind) {
    case FIELD_LITERAL:
        buffer_add_text(out, find_literal(field, variables.number));
        break;
    case FIELD_EACH:
        buffer_add_text(out, find_literal(field, variables.finals));
        break;
    case FIELD_UNIQUE:
        buffer_add_char(out, '"');
        add_letters(out, variables.unique);
        buffer_add_char(out, '"');
        break;
    case FIELD_NUMBER:
        buffer_add_int(out, variables.number + 1);
        break;
    case FIELD_POWER:
        buffer_add_int(out, 1 << (variables.number % POWERS));
        break;
    case FIELD_OTHER:
        json_write_string(out, text_of(node_name(variables.other)));
        break;
    case FIELD_RUNNING:
        add_nodes(out, variables.running);
        break;
    }
}

const struct symbol *request_make(const struct request_form *form, struct request_variables variables)
{
    struct buffer body = {};

    json_add_string(&body, "{\"type\":", symbol_text(form->type));
    for (int i = 0; i < form->field_count; i++) {
        json_add_string(&body, ",", text_of(form->fields[i].name));
        buffer_add_char(&body, ':');
        add_value(&body, &form->fields[i], variables);
    }
    buffer_add_char(&body, '}');
    return symbol_take(&body);
}

const char *node_name(int node)
{
    static const char *const names[REAL_NODES_MAX] = {
        "node1", "node2",  "node3",  "node4",  "node5",  "node6",  "node7",  "node8",
        "node9", "node10", "node11", "node12", "node13", "node14", "node15", "node16",
    };

    assert(node >= 0 && node < REAL_NODES_MAX);
    return names[node];
}

int real_node_find(struct text name)
{
    for (int node = 0; node < REAL_NODES_MAX; node++) {
        if (text_is(name, node_name(node))) {
            return node;
        }
    }
    return -1;
}

int node_find(struct text name)
{
    int node = real_node_find(name);

    return node < NODES_MAX ? node : -1;
}
