#include "lab/show/live/foreign_code.h"

#include "common/base/words.h"
#include "lab/bridge/course.h"
#include "lab/try/builder/rule_copy.h"
#include "lab/try/builder/try_cluster.h"

#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

/* Returns the folder of the part's rules if the scene is from a release up to 2.0.0, or else nullptr. */
static const char *find_old_rules(const struct scene *scene)
{
    if (scene->plan == nullptr || scene->version[0] != '\0') {
        return nullptr;
    }
    const struct cluster_task *cluster = cluster_task_find(part_plan_program(scene->plan));
    return cluster != nullptr ? cluster->rules : part_plan_folder(scene->plan);
}

void foreign_code_list_released(const struct scene *scene, const char *folder, struct arguments *names)
{
    rule_copy_list_released(folder, find_old_rules(scene), names);
}

/* The processes of a part need the network, so no sandbox can confine a rule. A rule in one file can use the
 * files beside it, so it is foreign whatever its text is; `lab try` saves only folders. */
static void list_rule(const struct scene *scene, struct arguments *files)
{
    char path[PATH_MAX];
    struct stat status;

    if (scene->rule[0] == '\0' || stat(scene_locate(scene, scene->rule, path), &status) != 0) {
        return; /* the backend reports a missing rule */
    }
    if (S_ISDIR(status.st_mode)) {
        rule_copy_list_untried(path, find_old_rules(scene), files);
    } else {
        arguments_add(files, LIST_OF(path));
    }
}

static void print_files(const struct arguments *files)
{
    fputs(_("This code would run as your user, without a sandbox:\n"), stderr);
    for (size_t i = 0; i < files->count; i++) {
        char *name = PATH_OF("%s", files->items[i]);
        text_make_printable(name);
        fprintf(stderr, "  %s\n", name);
    }
}

static int ask_consent(struct error *error)
{
    char answer[64] = "";

    if (!isatty(STDIN_FILENO) || !isatty(STDERR_FILENO)) {
        return error_set(error, ERROR_CONFIG, "no scene was played. If you trust that code, add --unsafe");
    }
    fputs(_("Run it? Read it first, unless you wrote it. [y/N] "), stderr);
    if (fgets(answer, sizeof answer, stdin) == nullptr ||
        !text_is_one_of(text_trim(text_of(answer)), "y Y yes Yes s S sim Sim")) {
        return error_set(error, ERROR_CONFIG, "no scene was played");
    }
    return 0;
}

int foreign_code_review(struct scene_list *scenes, struct error *error)
{
    struct arguments files = {};
    int code = 0;

    for (struct scene *scene = scenes->items; scene < scenes->items + scenes->count; scene++) {
        if (!scene_is_exercise(scene)) {
            list_rule(scene, &files);
        } else if (!scene->is_free_play) { /* there the user has named the files */
            course_confine_scene(scene, &files);
        }
    }
    if (files.count > 0) {
        print_files(&files);
        code = ask_consent(error);
    }
    arguments_free(&files);
    return code;
}
