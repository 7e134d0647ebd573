#include "lab/try/builder/try_build.h"

#include "common/base/words.h"
#include "common/system/program.h"
#include "lab/base/program_image.h"
#include "lab/base/source_paths.h"
#include "lab/base/subprocess.h"
#include "lab/bridge/course.h"
#include "lab/plan/run_options.h"
#include "lab/plan/run_programs.h"
#include "lab/plan/short_program.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#define NO_COMPILER 127 /* exit statuses of the scripts */
#define NO_HEADERS  126

/* ---- finding ---- */

static bool has_file(const char *folder, const char *name)
{
    return access(PATH_OF("%s/%s", folder, name), R_OK) == 0;
}

static bool find_installed(char top[PATH_MAX])
{
    return run_program_folder(top, PATH_MAX, nullptr) == 0 &&
           realpath(PATH_OF("%s/../lib/ordem", top), top) != nullptr && has_file(top, "common/actions.h");
}

/* Paxos, the chat, or an exercise about one of their rules. */
static void describe_cluster_task(struct task *task)
{
    const struct cluster_task *cluster = task->cluster;

    task->is_exercise = cluster->file != nullptr;
    task->folder = cluster->rules;
    task->rule_file = cluster->file;
    snprintf(task->library, sizeof task->library, "librules-%s.a", cluster->part);
}

/* One of parts 1 to 4, or an exercise whose solution is an order.c for Parte 2. */
static void describe_order_task(struct task *task)
{
    const char *skeleton = PATH_OF("exercises/%s/rule/order.c", task->name);

    task->is_exercise = strchr(task->name, '/') == nullptr && has_file(task->top, skeleton);
    const char *part = task->is_exercise ? "parte2" : task->name;
    const struct part_plan *plan = part_plan_find(part);
    task->uses_engine = text_is_one_of(text_of(task->name), "election mutual-exclusion");
    task->folder = plan != nullptr ? plan->folder : nullptr;
    task->rule_file = "order.c";
    snprintf(task->library, sizeof task->library, "libtry-%.16s.a", part);
}

int task_find(struct task *task, const char *name, struct error *error)
{
    const struct part_plan *plan = part_plan_find(name);

    if (plan != nullptr) {
        name = plan->name; /* the user may have typed its folder */
    }
    *task = (struct task){.name = name, .cluster = cluster_task_find(name)};
    task->is_installed = !run_find_sources(task->top, PATH_MAX);
    if (task->is_installed && !find_installed(task->top)) {
        return error_set(error, ERROR_CONFIG,
                         "Ordem's files were not found: run this in its sources, or after make install");
    }
    if (task->cluster != nullptr) {
        describe_cluster_task(task);
    } else {
        describe_order_task(task);
    }
    if (task->is_exercise) {
        path_format(task->own_rule, "%s/exercises/%s/rule/%s", task->top, name, task->rule_file);
    } else if (task->cluster == nullptr && task->folder != nullptr) {
        path_format(task->own_rule, "%s/%s/order.c", task->top, task->folder);
    }
    return 0;
}

int task_choose_short(struct task *task, struct error *error)
{
    const struct part_plan *plan = part_plan_find(task->name);

    if (plan == nullptr) {
        return error_set(error, ERROR_CONFIG, "%.60s has no short program; these parts have one: %s",
                         task->name, part_plan_names());
    }
    task->is_short = true;
    task->cluster = nullptr;
    task->folder = part_plan_folder(plan);
    task->rule_file = "short.c";
    path_format(task->own_rule, "%s/%s/short/short.c", task->top, task->folder);
    snprintf(task->library, sizeof task->library, "libshort-engine.a");
    return 0;
}

const char *task_relative_rule(const struct task *task)
{
    return task->rule_file != nullptr ? task->own_rule + strlen(task->top) + 1 : task->folder;
}

const char *task_shown_rule(const struct task *task)
{
    char folder[PATH_MAX];
    const char *relative = task_relative_rule(task);
    bool is_inside = run_find_above(relative, folder, sizeof folder) && strcmp(folder, task->top) == 0;

    return is_inside ? relative : task->own_rule;
}

/* ---- building ---- */

bool task_has_writable_build(const struct task *task)
{
    const char *folder = has_file(task->top, "build") ? PATH_OF("%s/build", task->top) : task->top;

    return !task->is_installed && access(folder, W_OK) == 0;
}

int task_make(const struct task *task, struct error *error)
{
    if (task->is_installed || run_make(task->top, PATH_OF("build/%s", task->library))) {
        return 0;
    }
    /* In the user's own clone, make has already named the remedy for a build/ that root has made. */
    if (!task_has_writable_build(task) && access(task->top, W_OK) != 0) {
        return error_set(
            error, ERROR_PROCESS,
            "the simulation is not built, and %.150s is read-only: ask its owner to run make prebuilt",
            task->top);
    }
    return error_set(error, ERROR_PROCESS, "the simulation could not be built");
}

/* Runs one of the scripts `compile`. */
static int run_script(const struct task *task, const char *const *command, struct error *error)
{
    char lab[PATH_MAX];

    if (task_make(task, error) != 0) {
        return ERROR_PROCESS;
    }
    if (program_path(lab)) {
        setenv(WORDS_PROGRAM_VARIABLE, lab, 1); /* for the compiled program */
    }
    int status = subprocess_run(
        &(struct subprocess){.arguments = command,
                             .output = STREAM_TO_ERRORS,
                             .errors = task->diagnostics != nullptr ? STREAM_CAPTURED : STREAM_INHERITED,
                             .captured = task->diagnostics});
    if (status == NO_COMPILER && program_is_missing_in_image("gcc", error)) {
        return ERROR_PROCESS;
    }
    if (status == NO_COMPILER) {
        return error_set(error, ERROR_PROCESS,
                         "there is no compiler for C23 here: install GCC 16 as cc, and libc6-dev");
    }
    if (status == NO_HEADERS && task->is_short) {
        return error_set(error, ERROR_PROCESS,
                         "a short program needs more packages: sudo apt install pkg-config libuv1-dev "
                         "libcjson-dev librabbitmq-dev libzmq3-dev libmsgpack-dev");
    }
    if (status != 0 && task->is_short) {
        return error_set(error, ERROR_PROCESS, "the short program does not compile");
    }
    if (status != 0) {
        return error_set(error, ERROR_PROCESS, "the rule does not compile");
    }
    return 0;
}

int task_compile(const struct task *task, const char *how, const char *rule, const char *program,
                 struct error *error)
{
    const char *const *for_cluster =
        LIST_OF("/bin/sh", PATH_OF("%s/" CLUSTER_SCRIPT, task->top), task->folder, program, how, rule);
    const char *const *for_part =
        LIST_OF("/bin/sh", PATH_OF("%s/" RULE_SCRIPT, task->top), how, task->folder, rule, program);

    return run_script(task, task->cluster != nullptr ? for_cluster : for_part, error);
}

int task_compile_short(const struct task *task, const char *file, const char *name, const char *program,
                       struct error *error)
{
    const char *script = PATH_OF("%s/" SHORT_SCRIPT, task->top);

    return run_script(task, LIST_OF("/bin/sh", script, short_model_of(task->name), file, program, name),
                      error);
}

int task_compile_short_for_group(struct task *task, const char *file, const char *program,
                                 struct error *error)
{
    const char *script = PATH_OF("%s/" SHORT_GROUP_SCRIPT, task->top);

    snprintf(task->library, sizeof task->library, "short-network.o");
    return run_script(task, LIST_OF("/bin/sh", script, short_model_of(task->name), file, program), error);
}

int task_compile_for_program(const struct task *task, const char *program, struct error *error)
{
    if (task->uses_engine) {
        setenv(TRY_TOP_VARIABLE, task->top, 1); /* for the compiled program */
        return run_script(task, LIST_OF("/bin/sh", PATH_OF("%s/" COURSE_ADAPTER_SCRIPT, task->top), program),
                          error);
    }
    return task_compile(task, "simulation", PATH_OF("%s/" HOSTS_FOLDER "/order_program.c", task->top),
                        program, error);
}
