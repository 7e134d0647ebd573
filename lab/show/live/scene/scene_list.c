#include "lab/show/live/scene/scene_list.h"

#include "common/memory.h"
#include "common/system/file.h"
#include "lab/bridge/course.h"
#include "lab/plan/run_options.h"
#include "lab/plan/run_programs.h"

#include <dirent.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define SCENE_FILE_MAX (1024 * 1024)

static void add_mistake(struct scene_list *list, const struct error *error)
{
    buffer_add_format(&list->mistakes, "lab: %s\n", error->words);
}

static bool add_text(struct scene_list *list, const char *path, struct text text)
{
    struct buffer mistakes = {};
    bool is_valid = scene_parse(memory_add(list->items, list->count, list->capacity), path, text, &mistakes);

    buffer_add_text(&list->mistakes, buffer_text(&mistakes));
    buffer_free(&mistakes);
    return is_valid;
}

static bool add_file(struct scene_list *list, const char *path)
{
    struct buffer text = {};
    int reason = file_read(path, SCENE_FILE_MAX, &text);
    bool is_valid = false;

    if (reason == 0) {
        is_valid = add_text(list, path, buffer_text(&text));
    } else {
        struct error error;
        error_set_errno(&error, ERROR_FILE, reason, "%.200s is neither a part nor a scene file", path);
        add_mistake(list, &error);
    }
    buffer_free(&text);
    return is_valid;
}

/* ---- free play: a scene of one step ---- */

static bool add_free_play(struct scene_list *list, const char *name, struct buffer *text)
{
    bool is_valid = add_text(list, name, buffer_text(text));

    list->items[list->count - 1].is_free_play = true;
    buffer_free(text);
    return is_valid;
}

static bool add_part(struct scene_list *list, const struct part_plan *plan)
{
    struct buffer text = {};

    buffer_add_format(&text, "title Free play | Modo livre\npart %s\n", plan->name);
    if (part_is_chat(plan)) {
        buffer_add_format(&text, "quorum %s\n", run_options_default(plan->name).quorum);
        buffer_add_string(
            &text,
            "step W posts a message. H holds the copies. | W publica uma mensagem. H retém as cópias.\n"
            "ana login\nbob login\nana create room\n");
    } else if (part_is_paxos(plan)) {
        buffer_add_string(&text,
                          "step W writes a value. T lets a proposer time out and ask for promises. | "
                          "W escreve um valor. T esgota o tempo de um proposer, que pede promessas.\nhold\n");
    } else {
        buffer_add_string(&text, "step W writes a value. Then choose the order of the messages. | "
                                 "W escreve um valor. Depois, escolham a ordem das mensagens.\nhold\n");
    }
    return add_free_play(list, plan->name, &text);
}

static bool add_exercise(struct scene_list *list, const char *name, char *const *files, int count)
{
    struct buffer text = {};

    if (count == 0) {
        struct error error;
        error_set(&error, ERROR_CONFIG, "an exercise needs your program: lab live %.100s FILE", name);
        add_mistake(list, &error);
        return false;
    }
    buffer_add_format(&text, "title Free play | Modo livre\nexercise %s 3\n", name);
    for (int i = 0; i < count; i++) {
        buffer_add_format(&text, "program %s\n", files[i]);
    }
    buffer_add_string(&text,
                      "step W makes a request, and T fires a timer. Choose the order of the messages. | "
                      "W faz um pedido, e T dispara um timer. Escolham a ordem das mensagens.\n");
    return add_free_play(list, name, &text);
}

/* ---- the scenes that come with Ordem ---- */

/* In the sources, or in the installed manual. The course's folder comes first, because its order.txt also
 * names the scenes of the parts. */
static const char *const bundled_folders[] = {COURSE_SCENES, "scenes"};

static void find_top(char top[PATH_MAX])
{
    char programs[PATH_MAX] = "";

    if (!run_find_sources(top, PATH_MAX)) {
        run_program_folder(programs, sizeof programs, nullptr);
        path_format(top, "%s/../share/doc/ordem", programs);
    }
}

/* Finds a file in the first of these folders that has it. */
static bool find_bundled(const char *name, char path[PATH_MAX])
{
    char top[PATH_MAX];

    find_top(top);
    for (size_t i = 0; i < COUNT_OF(bundled_folders); i++) {
        if (access(path_format(path, "%s/%s/%s", top, bundled_folders[i], name), F_OK) == 0) {
            return true;
        }
    }
    return false;
}

bool scene_list_ships_program(const char *path)
{
    char bundled[PATH_MAX];
    struct stat own, other;

    return find_bundled(PATH_OF("programs/%s", basename(path)), bundled) && stat(bundled, &own) == 0 &&
           stat(path, &other) == 0 && own.st_dev == other.st_dev && own.st_ino == other.st_ino;
}

/* Does nothing if no scene has that name, if the list has it already, or if this lab cannot play it. */
static bool add_bundled_scene(struct scene_list *list, const char *name)
{
    char path[PATH_MAX];

    if (fnmatch("*.scene", name, FNM_PERIOD) != 0 || !find_bundled(name, path)) {
        return true;
    }
    for (size_t i = 0; i < list->count; i++) {
        if (strcmp(list->items[i].path, path) == 0) {
            return true;
        }
    }
    bool is_valid = add_file(list, path);
    if (is_valid && scene_is_exercise(&list->items[list->count - 1]) && !course_is_available()) {
        scene_free(&list->items[--list->count]);
    }
    return is_valid;
}

static bool add_rest_of_folder(struct scene_list *list, const char *folder)
{
    struct dirent **entries = nullptr;
    int count = scandir(folder, &entries, nullptr, alphasort);
    bool is_valid = true;

    for (int i = 0; i < count; i++) {
        is_valid &= add_bundled_scene(list, entries[i]->d_name);
        free(entries[i]);
    }
    free(entries);
    return is_valid;
}

/* The scenes that order.txt names come first. Any others follow by their names. */
static bool add_bundled_scenes(struct scene_list *list)
{
    char top[PATH_MAX];
    char path[PATH_MAX];
    struct buffer order = {};
    bool is_valid = true;

    if (find_bundled("order.txt", path)) {
        file_read(path, SCENE_FILE_MAX, &order);
    }
    for (struct text names = buffer_text(&order); names.length > 0;) {
        struct text name = text_trim(text_take(&names, '\n'));
        is_valid &= add_bundled_scene(list, PATH_OF("%.*s", (int)name.length, name.bytes));
    }
    buffer_free(&order);

    find_top(top);
    for (size_t i = 0; i < COUNT_OF(bundled_folders); i++) {
        is_valid &= add_rest_of_folder(list, PATH_OF("%s/%s", top, bundled_folders[i]));
    }
    if (is_valid && list->count == 0) {
        struct error error;
        error_set(&error, ERROR_FILE, "there are no scenes in %.200s", PATH_OF("%s/scenes", top));
        add_mistake(list, &error);
    }
    return is_valid && list->count > 0;
}

/* ---- arguments ---- */

/* A file of that name takes precedence over a bundled scene. */
static bool add_argument(struct scene_list *list, const char *name)
{
    const struct part_plan *plan = part_plan_find(name);
    char bundled[PATH_MAX];

    if (plan != nullptr) {
        return add_part(list, plan);
    }
    bool has_extension = fnmatch("*.scene", name, 0) == 0;
    const char *file = PATH_OF("%s%s", basename(name), has_extension ? "" : ".scene");
    bool is_bundled = access(name, F_OK) != 0 && find_bundled(file, bundled);
    return add_file(list, is_bundled ? bundled : name);
}

bool scene_list_read(struct scene_list *list, char *const *arguments, int count)
{
    bool is_valid = true;

    if (count == 0) {
        return add_bundled_scenes(list);
    }
    if (part_plan_find(arguments[0]) == nullptr && course_names_exercise(arguments, count)) {
        return add_exercise(list, arguments[0], arguments + 1, count - 1);
    }
    for (int i = 0; i < count; i++) {
        is_valid &= add_argument(list, arguments[i]);
    }
    return is_valid;
}

void scene_list_free(struct scene_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        scene_free(&list->items[i]);
    }
    free(list->items);
    buffer_free(&list->mistakes);
}
