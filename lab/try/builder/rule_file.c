#include "lab/try/builder/rule_file.h"

#include "common/base/min_max.h"
#include "common/config.h"
#include "common/system/directory.h"
#include "lab/base/arguments.h"
#include "lab/base/program_image.h"
#include "lab/plan/rule_source.h"
#include "lab/plan/short_program.h"
#include "lab/try/builder/rule_recipe.h"
#include "lab/try/builder/try_program.h"
#include "lab/try/rule/rule_program.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

struct build {
    struct task task;
    const char *path;      /* of the user's file */
    char source[PATH_MAX]; /* the same, but absolute */
    char folder[PATH_MAX]; /* of the results */
    struct buffer diagnostics;
    struct rule_recipe recipe;
};

/* ---- the languages ---- */

static int build_c(struct build *build, struct error *error)
{
    const char *program = PATH_OF("%s/rule", build->folder);

    if (short_source_is(build->path)) {
        return error_set(
            error, ERROR_CONFIG,
            "%.200s is a short program, and not a rule: test it with lab try PART --short --rule FILE",
            build->path);
    }
    arguments_add(&build->recipe.start, LIST_OF(program));
    build->task.diagnostics = &build->diagnostics;
    return try_program_build_piped(&build->task, build->path, program, error);
}

/* Sets the alarm's variable, because only then does Python's host refuse a function that forgets to
 * `yield`. */
static int run_compiler(const struct build *build, struct buffer *diagnostics)
{
    return subprocess_run(
        &(struct subprocess){.arguments = build->recipe.compile.items,
                             .environment = LIST_OF(RULE_ALARM_VARIABLE "=1"),
                             .folder = build->folder,
                             .output = STREAM_DISCARDED,
                             .errors = diagnostics != nullptr ? STREAM_CAPTURED : STREAM_DISCARDED,
                             .captured = diagnostics});
}

/* Compiles again, with the other files of the folder: in an IDE, a class may be in a file of another name.
 * The first attempt omits them, because they may be other rules. */
static bool compiles_with_others(struct build *build)
{
    arguments_add(&build->recipe.compile, build->recipe.others.items);
    if (build->recipe.others.count == 0 || run_compiler(build, nullptr) != 0) {
        return false;
    }
    buffer_clear(&build->diagnostics);
    return true;
}

static int build_by_recipe(struct build *build, struct error *error)
{
    if (rule_recipe_prepare(&build->recipe, build->task.top, build->source, build->folder, error) != 0) {
        return ERROR_FILE;
    }
    const char *tool = build->recipe.compile.items[0];
    int status = run_compiler(build, &build->diagnostics);
    if (status < 0 && program_is_missing_in_image(tool, error)) {
        return ERROR_PROCESS;
    }
    if (status < 0) {
        return error_set(error, ERROR_PROCESS, "this rule needs %s: sudo apt install %s", tool,
                         build->recipe.package);
    }
    if (status != 0 && !compiles_with_others(build)) {
        return error_set(error, ERROR_PROCESS, "the rule does not compile");
    }
    return 0;
}

/* ---- the folder ---- */

static int open_folder(struct build *build, const char *folder, struct error *error)
{
    if (realpath(build->path, build->source) == nullptr) {
        return error_set_errno(error, ERROR_FILE, errno, "%s cannot be read", build->path);
    }
    if (directory_make(folder, "--out", error) != 0) {
        return ERROR_FILE;
    }
    if (realpath(folder, build->folder) == nullptr) {
        return error_set_errno(error, ERROR_FILE, errno, "%s cannot be written", folder);
    }
    if (strstr(build->source, PATH_OF("%s/", build->folder)) == build->source) {
        return error_set(error, ERROR_CONFIG,
                         "the lab replaces the folder of %.200s: move the file elsewhere", build->path);
    }
    if (directory_remove(folder, error) != 0 || directory_make(folder, "--out", error) != 0) {
        return ERROR_FILE;
    }
    return 0;
}

/* Writes the script that starts the rule. Its alarm comes a second before the node's timeout, so that a rule
 * that hangs can print its line. */
static int write_script(const struct build *build, const char *path, struct error *error)
{
    struct buffer script = {};
    int64_t timeout_ms;

    if (config_int(RULE_PATIENCE_VARIABLE, 1, INT32_MAX, RULE_PATIENCE_MS, &timeout_ms, error) != 0) {
        return ERROR_CONFIG;
    }
    buffer_add_format(&script, "export %s=%d\n", RULE_ALARM_VARIABLE, (int)MAX(timeout_ms / 1000 - 1, 1));
    buffer_add_string(&script, "exec");
    for (size_t i = 0; i < build->recipe.start.count; i++) {
        buffer_add_char(&script, ' ');
        argument_quote(build->recipe.start.items[i], &script);
    }
    buffer_add_char(&script, '\n');
    int number = file_replace(path, buffer_text(&script), 0666);
    buffer_free(&script);
    return number == 0 ? 0 : error_set_errno(error, ERROR_FILE, number, "%s cannot be written", path);
}

/* ---- the whole build ---- */

static int compile(struct build *build, struct error *error)
{
    switch (rule_source_language(build->path)) {
    case RULE_IN_C:
        return build_c(build, error);
    case RULE_IN_PYTHON:
    case RULE_IN_JAVA:
        return build_by_recipe(build, error);
    default:
        return error_set(error, ERROR_CONFIG,
                         "a rule's file must end in .c, .py or .java; use --program for another language");
    }
}

int rule_file_build(const char *path, const char *part, const char *folder, char command[PATH_MAX],
                    struct error *error)
{
    struct build build = {.path = path};
    struct buffer quoted = {};
    const char *script = PATH_OF("%s/start", folder);
    bool is_built = task_find(&build.task, part, error) == 0 && open_folder(&build, folder, error) == 0 &&
                    compile(&build, error) == 0 && write_script(&build, script, error) == 0;
    struct text mistake = rule_source_find_error(buffer_text(&build.diagnostics));

    fputs(buffer_string(&build.diagnostics), stderr);
    if (!is_built && mistake.length > 0) {
        error_set(error, ERROR_PROCESS, "%.*s", text_precision(mistake, 250), mistake.bytes);
    }
    if (!is_built && text_contains(mistake, text_of(" in Rule"))) { /* javac names the overridden class */
        error_because(error, "an event's method must be public and as in Ordem.Rule; rename any other");
    }
    argument_quote(script, &quoted);
    path_format(command, "exec sh %s", buffer_string(&quoted));
    buffer_free(&quoted);
    buffer_free(&build.diagnostics);
    rule_recipe_free(&build.recipe);
    return is_built ? 0 : (int)error->code;
}
