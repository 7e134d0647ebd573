/* Gives the lab the course's commands (lab/bridge/course.h). */
#include "lab/bridge/course.h"

#include "course/engine/command/try_exercise.h"
#include "course/engine/exercise/exercise.h"
#include "course/engine/program/solution.h"
#include "course/engine/real_command/real_command.h"
#include "course/grade/grade.h"
#include "course/live/exercise_backend.h"
#include "course/live/scene_code.h"
#include "lab/base/encoding.h"
#include "lab/try/builder/try_build.h"

#include <stdlib.h>
#include <unistd.h>

static bool is_command(const char *word, const char *name)
{
    return strcmp(word, name) == 0;
}

/* ---- `lab try`: a rule or a node ---- */

/* getopt accepts the beginning of an option, too. */
static bool is_option(const char *word, const char *option)
{
    size_t length = strcspn(word, "=");

    return length > strlen("--") && strncmp(word, option, length) == 0;
}

static bool may_be_file(const char *word)
{
    return access(word, F_OK) == 0 || language_of(word) != LANGUAGE_UNKNOWN;
}

static bool is_rule_file(const char *path)
{
    char *source = language_of(path) == LANGUAGE_C ? utf8_from_file(path) : nullptr;
    bool is_rule = source != nullptr && strstr(source, "\"order.h\"") != nullptr;

    free(source);
    return is_rule;
}

#define NODE_OPTIONS "--seed --level --guarantee --all --solutions --mutants --up-to --algorithm"

/* Four names are both a task for rules and an exercise for nodes. The arguments mean the exercise if they
 * have a file that is no rule, or an option that only exercises have. */
static bool is_for_node(int argc, char **argv)
{
    const char *words[2] = {nullptr, nullptr}; /* the name and the first file */
    bool has_node_option = false;
    size_t count = 0;
    struct task task;

    for (int i = 1; i < argc; i++) {
        if (is_option(argv[i], "--rule") || is_option(argv[i], "--program") ||
            is_option(argv[i], "--short")) {
            return false;
        }
        if (is_option(argv[i], "--again")) { /* for a rule, a guarantee follows */
            if (strchr(argv[i], '=') == nullptr && i + 1 < argc && !may_be_file(argv[i + 1])) {
                i++;
            }
        } else if (text_is_one_of(text_of(argv[i]), NODE_OPTIONS)) {
            has_node_option = true;
        } else if (argv[i][0] != '-' && count < COUNT_OF(words)) {
            words[count++] = argv[i];
        }
    }
    if (count == 0 || (count == 2 && is_rule_file(words[1]))) {
        return false;
    }
    bool is_task = task_find(&task, words[0], nullptr) == 0 && task.folder != nullptr;
    if (exercise_exists(words[0])) {
        return !is_task || count == 2 || has_node_option;
    }
    return !is_task && (count == 2 || has_node_option);
}

/* ---- course.h ---- */

bool course_takes(int argc, char **argv)
{
    return is_command(argv[0], "try") ? is_for_node(argc, argv) : real_command_applies(argc, argv);
}

int course_command(int argc, char **argv)
{
    if (is_command(argv[0], "try")) {
        return exercise_command(argc, argv);
    }
    if (is_command(argv[0], "run")) {
        return real_command(argc, argv);
    }
    return is_command(argv[0], "grade") ? grade_command(argc, argv) : handout_command(argc, argv);
}

void course_print_help(const char *command)
{
    if (is_command(command, "try")) {
        exercise_print_help(true);
    } else {
        real_command_print_help();
    }
}

bool course_names_exercise(char *const *words, int)
{
    return exercise_exists(words[0]);
}

bool course_is_available(void)
{
    return true;
}

int course_provide(char **, struct error *)
{
    return 0;
}

const struct backend_kind *course_backend(void)
{
    return &exercise_backend;
}

void course_confine_scene(struct scene *scene, struct arguments *unconfined)
{
    scene_code_confine(scene, unconfined);
}
