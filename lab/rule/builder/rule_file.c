#include "lab/rule/builder/rule_file.h"

#include "common/base/min_max.h"
#include "common/config.h"
#include "common/system/directory.h"
#include "lab/base/arguments.h"
#include "lab/base/program_image.h"
#include "lab/plan/short_program.h"
#include "lab/rule/rule_program.h"
#include "lab/rule/rule_source.h"
#include "lab/sim/try/rule_copy.h"
#include "lab/sim/try/try_program.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

struct build {
    struct task task;
    const char *path;      /* of the user's file */
    char home[PATH_MAX];   /* its folder, which may have further modules */
    char folder[PATH_MAX]; /* of the results */
    char copy[PATH_MAX];   /* of the file, in UTF-8 */
    struct buffer diagnostics;
    struct arguments start; /* the command that runs the rule */
};

/* ---- the languages ---- */

/* Returns ERROR_PROCESS if the tool fails, or if `package` is not installed. */
static int run_tool(struct build *build, const char *const *words, const char *package, struct error *error)
{
    int status = subprocess_run(&(struct subprocess){.arguments = words,
                                                     .output = STREAM_DISCARDED,
                                                     .errors = STREAM_CAPTURED,
                                                     .captured = &build->diagnostics});

    if (status < 0 && program_is_missing_in_image(words[0], error)) {
        return ERROR_PROCESS;
    }
    if (status < 0) {
        return error_set(error, ERROR_PROCESS, "this rule needs %s: sudo apt install %s", words[0], package);
    }
    return status == 0 ? 0 : error_set(error, ERROR_PROCESS, "the rule does not compile");
}

static int build_c(struct build *build, struct error *error)
{
    const char *program = PATH_OF("%s/rule", build->folder);

    if (short_source_is(build->path)) {
        return error_set(
            error, ERROR_CONFIG,
            "%.200s is a short program, and not a rule: test it with lab try PART --short --rule FILE",
            build->path);
    }
    arguments_add(&build->start, LIST_OF(program));
    build->task.diagnostics = &build->diagnostics;
    return try_program_build_piped(&build->task, build->path, program, error);
}

/* With a fixed seed for hashes, a set has the same order at each node and in each run. */
static int build_python(struct build *build, struct error *error)
{
    const char *runner = PATH_OF("%s/lab/rule/host/rule_main.py", build->task.top);

    arguments_add(&build->start,
                  LIST_OF("env", "PYTHONHASHSEED=0", "python3", "-B", runner, build->copy, build->home));
    return run_tool(build, LIST_OF("python3", "--version"), "python3", error);
}

/* A demo starts dozens of virtual machines, so the options favour a quick start and little memory. */
static int build_java(struct build *build, struct error *error)
{
    const char *runner = PATH_OF("%s/lab/rule/host/RuleMain.java", build->task.top);
    const char *helper = PATH_OF("%s/examples/languages/Ordem.java", build->task.top);

    arguments_add(&build->start, LIST_OF("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC",
                                         "-XX:-UsePerfData", "-Xmx256m", "-cp", build->folder, "RuleMain",
                                         basename(build->copy), build->folder));
    return run_tool(build,
                    LIST_OF("javac", "-J-XX:TieredStopAtLevel=1", "-XDstringConcat=inline",
                            "-XDsuppressNotes", "-encoding", "UTF-8", "-sourcepath", build->home, "-d",
                            build->folder, build->copy, helper, runner),
                    "default-jdk-headless", error);
}

/* ---- the folder ---- */

static int open_folder(struct build *build, const char *folder, struct error *error)
{
    if (realpath(build->path, build->home) == NULL) {
        return error_set_errno(error, ERROR_FILE, errno, "%s cannot be read", build->path);
    }
    strrchr(build->home, '/')[1] = '\0';
    if (directory_make(folder, "--out", error) != 0) {
        return ERROR_FILE;
    }
    if (realpath(folder, build->folder) == NULL) {
        return error_set_errno(error, ERROR_FILE, errno, "%s cannot be written", folder);
    }
    if (strstr(build->home, PATH_OF("%s/", build->folder)) == build->home) {
        return error_set(error, ERROR_CONFIG,
                         "the lab replaces the folder of %.200s: move the file elsewhere", build->path);
    }
    if (directory_remove(folder, error) != 0 || directory_make(folder, "--out", error) != 0) {
        return ERROR_FILE;
    }
    path_format(build->copy, "%s/%s", build->folder, basename(build->path));
    if (!rule_copy_as_utf8(build->path, folder)) {
        return error_set_errno(error, ERROR_FILE, errno, "%s cannot be read", build->path);
    }
    return 0;
}

/* A rule that hangs must print its line before its node gives up. */
static int write_script(const struct build *build, const char *path, struct error *error)
{
    struct buffer script = {0};
    int64_t patience_ms;

    if (config_int(RULE_PATIENCE_VARIABLE, 1, INT32_MAX, RULE_PATIENCE_MS, &patience_ms, error) != 0) {
        return ERROR_CONFIG;
    }
    buffer_add_format(&script, "export %s=%d\n", RULE_ALARM_VARIABLE, (int)MAX(patience_ms / 1000 - 1, 1));
    buffer_add_string(&script, "exec");
    for (size_t i = 0; i < build->start.count; i++) {
        buffer_add_char(&script, ' ');
        argument_quote(build->start.items[i], &script);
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
        return build_python(build, error);
    case RULE_IN_JAVA:
        return build_java(build, error);
    default:
        return error_set(error, ERROR_CONFIG,
                         "a rule's file must end in .c, .py or .java; use --program for another language");
    }
}

int rule_file_build(const char *path, const char *part, const char *folder, char command[PATH_MAX],
                    struct error *error)
{
    struct build build = {.path = path};
    struct buffer quoted = {0};
    const char *script = PATH_OF("%s/start", folder);
    bool is_built = task_find(&build.task, part, error) == 0 && open_folder(&build, folder, error) == 0 &&
                    compile(&build, error) == 0 && write_script(&build, script, error) == 0;
    struct text mistake = rule_source_find_line(buffer_text(&build.diagnostics), "erro"); /* or "error" */

    fputs(buffer_string(&build.diagnostics), stderr);
    if (!is_built && mistake.length > 0) {
        error_set(error, ERROR_PROCESS, "%.*s", text_precision(mistake, 250), mistake.bytes);
    }
    argument_quote(script, &quoted);
    path_format(command, "exec sh %s", buffer_string(&quoted));
    buffer_free(&quoted);
    buffer_free(&build.diagnostics);
    arguments_free(&build.start);
    return is_built ? 0 : (int)error->code;
}
