#include "lab/live/scene/scene_list.h"

#include "common/memory.h"
#include "common/system/file.h"
#include "course/engine/exercise/exercise.h"
#include "lab/plan/run_programs.h"

#include <dirent.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <unistd.h>

#define SCENE_FILE_MAX (1024 * 1024)

/* The folder scenes/, in the sources or in the installed manual. */
static void find_bundled_folder(char folder[PATH_MAX])
{
    char top[PATH_MAX] = "";
    struct error error;
    bool is_installed =
        !run_find_sources(top, sizeof top) && run_program_folder(top, sizeof top, &error) == 0;

    path_format(folder, "%s%s/scenes", top, is_installed ? "/../share/doc/ordem" : "");
}

static void add_mistake(struct scene_list *list, const struct error *error)
{
    buffer_add_format(&list->mistakes, "lab: %s\n", error->words);
}

static bool add_text(struct scene_list *list, const char *path, struct text text)
{
    struct buffer mistakes = {0};
    bool is_valid = scene_parse(memory_add(list->items, list->count, list->capacity), path, text, &mistakes);

    buffer_add_text(&list->mistakes, buffer_text(&mistakes));
    buffer_free(&mistakes);
    return is_valid;
}

static bool add_file(struct scene_list *list, const char *path)
{
    struct buffer text = {0};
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
    struct buffer text = {0};

    buffer_add_format(&text, "title Free play | Modo livre\npart %s\nstep ", plan->name);
    if (plan->users == USERS_ZMQ) {
        buffer_add_string(
            &text, "W posts a message. H holds the copies. | W publica uma mensagem. H retém as cópias.\n"
                   "ana login\nbob login\nana create room\n");
    } else if (plan->users == USERS_HTTP) {
        buffer_add_string(&text,
                          "W writes a value. T lets a proposer time out and ask for promises. | "
                          "W escreve um valor. T esgota o tempo de um proposer, que pede promessas.\nhold\n");
    } else {
        buffer_add_string(&text, "W writes a value. Then choose the order of the messages. | "
                                 "W escreve um valor. Depois, escolham a ordem das mensagens.\nhold\n");
    }
    return add_free_play(list, plan->name, &text);
}

static bool add_exercise(struct scene_list *list, const char *name, char *const *files, int count)
{
    struct buffer text = {0};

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

/* A handout lacks the programs of the scenes about exercises, because they are solutions. */
static bool has_programs(const struct scene *scene)
{
    char path[PATH_MAX];

    return scene->program_count == 0 || scene->programs[0].is_contained ||
           access(scene_locate(scene, scene->programs[0].name, path), F_OK) == 0;
}

static bool add_bundled_file(struct scene_list *list, const char *path)
{
    bool is_valid = add_file(list, path);

    if (is_valid && !has_programs(&list->items[list->count - 1])) {
        scene_free(&list->items[--list->count]);
    }
    return is_valid;
}

static int is_scene_file(const struct dirent *entry)
{
    return fnmatch("*.scene", entry->d_name, FNM_PERIOD) == 0;
}

/* The scenes that order.txt names come first. Any others follow by their names. */
static bool add_bundled_scenes(struct scene_list *list)
{
    char folder[PATH_MAX];
    struct buffer order = {0};
    struct dirent **entries = NULL;
    bool is_valid = true;

    find_bundled_folder(folder);
    int count = scandir(folder, &entries, is_scene_file, alphasort);
    file_read(PATH_OF("%s/order.txt", folder), SCENE_FILE_MAX, &order);
    for (struct text names = buffer_text(&order); names.length > 0;) {
        struct text name = text_trim(text_take(&names, '\n'));
        for (int i = 0; i < count && name.length > 0; i++) {
            if (text_is(name, entries[i]->d_name)) {
                is_valid &= add_bundled_file(list, PATH_OF("%s/%s", folder, entries[i]->d_name));
                entries[i]->d_name[0] = '\0'; /* the next loop skips it */
            }
        }
    }
    for (int i = 0; i < count; i++) {
        if (entries[i]->d_name[0] != '\0') {
            is_valid &= add_bundled_file(list, PATH_OF("%s/%s", folder, entries[i]->d_name));
        }
        free(entries[i]);
    }
    free(entries);
    buffer_free(&order);
    if (is_valid && list->count == 0) {
        struct error error;
        error_set(&error, ERROR_FILE, "there are no scenes in %.200s", folder);
        add_mistake(list, &error);
    }
    return is_valid && list->count > 0;
}

/* ---- arguments ---- */

/* A file of that name takes precedence over a bundled scene. */
static bool add_argument(struct scene_list *list, const char *name)
{
    const struct part_plan *plan = part_plan_find(name);
    char folder[PATH_MAX];
    char bundled[PATH_MAX];

    if (plan != NULL) {
        return add_part(list, plan);
    }
    find_bundled_folder(folder);
    bool has_extension = fnmatch("*.scene", name, 0) == 0;
    path_format(bundled, "%s/%s%s", folder, basename(name), has_extension ? "" : ".scene");
    bool is_bundled = access(name, F_OK) != 0 && access(bundled, F_OK) == 0;
    return add_file(list, is_bundled ? bundled : name);
}

bool scene_list_read(struct scene_list *list, char *const *arguments, int count)
{
    bool is_valid = true;

    if (count == 0) {
        return add_bundled_scenes(list);
    }
    if (part_plan_find(arguments[0]) == NULL && exercise_exists(arguments[0])) {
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
