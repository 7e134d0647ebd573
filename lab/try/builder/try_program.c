#include "lab/try/builder/try_program.h"

#include "common/base/words.h"
#include "common/system/directory.h"
#include "lab/base/encoding.h"
#include "lab/plan/rule_source.h"
#include "lab/plan/run_programs.h"
#include "lab/plan/short_program.h"
#include "lab/try/builder/rule_copy.h"
#include "lab/try/builder/rule_file.h"
#include "lab/try/order_search/try.h"
#include "lab/try/rule/rule_program.h"
#include "lab/try/rule/rule_watch.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdlib.h>
#include <unistd.h>

#define SOURCE_MAX (1024 * 1024) /* bytes of a rule or a header; a compiler needs 60 times as many */

/* ---- the place of the program ---- */

/* The program goes into ./runs or into the sources' build/. */
static int find_place(const struct task *task, struct rule_choice choice, char program[PATH_MAX],
                      struct error *error)
{
    char here[PATH_MAX];
    bool has_build = task_has_writable_build(task);
    const char *folder = has_build && task->cluster == nullptr ? PATH_OF("%s/build", task->top) : "runs";
    const char *suffix = choice.file != nullptr ? "-own" : "";

    if (has_build && getcwd(here, sizeof here) != nullptr && strcmp(here, task->top) == 0) {
        folder = "build";
    }
    if (choice.command != nullptr) {
        suffix = "-program";
    }
    path_format(program, "%s/try-%s%s%s", folder, task->name, task->is_short ? "-short" : "", suffix);
    if (directory_make(folder, "cd", error) != 0) {
        return ERROR_FILE;
    }
    if (access(folder, W_OK) != 0) { /* the compiler would fail, as if the rule had an error */
        return error_set_errno(error, ERROR_FILE, errno, "%s cannot be written", folder);
    }
    return 0;
}

/* Two searches for one task would replace each other's program and findings, so the second one waits. The
 * lock survives exec, and ends with this process. A file system without locks is not an error. */
static void lock_place(const char *program)
{
    int lock = open(PATH_OF("%s.lock", program), O_WRONLY | O_CREAT, 0666);

    if (lockf(lock, F_TLOCK, 0) != 0 && (errno == EAGAIN || errno == EACCES)) {
        fputs(_("lab: waiting for another lab try of this task to end\n"), stderr);
        (void)!lockf(lock, F_LOCK, 0);
    }
}

/* ---- compiling ---- */

/* True if an edited order.h lies beside the rule. The precompiled node cannot use its `struct order`. */
static bool has_own_header(const struct task *task, const char *rule)
{
    struct buffer own = {};
    struct buffer original = {};

    file_read(PATH_OF("%s/%s/order.h", task->top, task->folder), SOURCE_MAX, &original);
    bool differs =
        file_read(PATH_OF("%.*sorder.h", (int)(basename(rule) - rule), rule), SOURCE_MAX, &own) == 0 &&
        !text_equal(buffer_text(&own), buffer_text(&original));
    buffer_free(&own);
    buffer_free(&original);
    return differs && strcmp(basename(rule), "sequencer.c") != 0;
}

/* A rule for the engine, or with its own order.h, runs as a separate program, as in `lab grade`. */
static int build_order(const struct task *task, const char *rule, const char *program, struct error *error)
{
    const char *separate = PATH_OF("%s.rule", program);

    if (!task->uses_engine && !has_own_header(task, rule)) {
        return task_compile(task, "simulation", rule, program, error);
    }
    setenv("TRY_PIPED", separate, 1);
    setenv(RULE_PROGRAM_VARIABLE, "exec \"$TRY_PIPED\"", 1);
    if (task_compile(task, "pipe", rule, separate, error) != 0) {
        return ERROR_PROCESS;
    }
    return task_compile_for_program(task, program, error);
}

/* Writes PROGRAM.c, which includes the file at `path` and replaces one of the cluster's rules. */
static int build_cluster(const struct task *task, const char *replaced, const char *path, const char *program,
                         struct error *error)
{
    const char *source_path = PATH_OF("%s.c", program);
    struct buffer source = {};

    if (access(PATH_OF("%s/%s/%s", task->top, task->folder, replaced), R_OK) != 0 ||
        strstr(replaced, ".c") == nullptr) {
        return error_set(error, ERROR_CONFIG,
                         "--rule must have the name of the C file in %s that it replaces", task->folder);
    }
    if (strcmp(replaced, "accounts.c") == 0) {
        return error_set(error, ERROR_CONFIG, "the simulation does not use accounts.c");
    }
    if (task->is_exercise) {
        cluster_task_source(task->cluster, task->top, path, &source);
    } else {
        buffer_add_format(&source, "#include \"%s\"\n", path);
    }
    int number = file_replace(source_path, buffer_text(&source), 0666);
    buffer_free(&source);
    if (number != 0) {
        return error_set_errno(error, ERROR_FILE, number, "%s cannot be written", source_path);
    }
    return task_compile(task, replaced, path, program, error);
}

/* ---- files that a compiler cannot take ---- */

static int check_file(const char *path, struct error *error)
{
    struct buffer bytes = {};
    bool is_too_large = file_read(path, SOURCE_MAX, &bytes) == EFBIG;
    bool is_utf16 = encoding_is_utf16(buffer_text(&bytes));

    buffer_free(&bytes);
    if (is_too_large) {
        return error_set(error, ERROR_CONFIG, "%.200s is too large for a rule: the limit is %d KiB", path,
                         SOURCE_MAX / 1024);
    }
    if (is_utf16 && rule_source_language(path) != RULE_IN_PYTHON &&
        rule_source_language(path) != RULE_IN_JAVA) {
        return error_set(error, ERROR_CONFIG, "%.200s is in UTF-16: save it as UTF-8", path);
    }
    return 0;
}

/* Checks the rule, and the headers beside it that it names. ERROR_CONFIG. */
static int check_files(const char *rule, struct error *error)
{
    if (check_file(rule, error) != 0) {
        return ERROR_CONFIG;
    }
    char *source = utf8_from_file(rule);
    glob_t headers = {};
    int code = 0;

    glob(PATH_OF("%.*s*.h", (int)(basename(rule) - rule), rule), 0, nullptr, &headers);
    for (size_t i = 0; code == 0 && source != nullptr && i < headers.gl_pathc; i++) {
        if (strstr(source, basename(headers.gl_pathv[i])) != nullptr) {
            code = check_file(headers.gl_pathv[i], error);
        }
    }
    globfree(&headers);
    free(source);
    return code;
}

/* ---- the whole program ---- */

/* The compiler's errors name a file below the current folder by its relative path. */
static int build_short(const struct task *task, struct rule_choice choice, const char *rule,
                       const char *program, struct error *error)
{
    if (choice.file == nullptr) {
        rule = run_relative_path(rule);
    }
    if (short_source_check(rule, task->name, error) != 0) {
        return ERROR_CONFIG;
    }
    const char *name = choice.file != nullptr ? choice.file : task_shown_rule(task);
    return task_compile_short(task, rule, name, program, error);
}

/* For a rule in Python or Java. */
static int build_for_file(const struct task *task, const char *file, const char *program, struct error *error)
{
    char command[PATH_MAX];

    if (task->cluster != nullptr || task->is_short) {
        return error_set(error, ERROR_CONFIG, "Python and Java can only replace the order.c of parts 1 to 4");
    }
    if (rule_file_build(file, task->name, PATH_OF("%s.built", program), command, error) != 0) {
        return error->code;
    }
    setenv(RULE_PROGRAM_VARIABLE, command, 1);
    setenv(RULE_SIMULATED_VARIABLE, "yes", 1);
    rule_watch_prepare(PATH_OF("%s.built", program));
    return task_compile_for_program(task, program, error);
}

static int build(const struct task *task, struct rule_choice choice, const char *program, struct error *error)
{
    const char *rule = choice.file != nullptr ? choice.file : task->own_rule;
    enum rule_language language = rule_source_language(rule);

    if (language == RULE_IN_PYTHON || language == RULE_IN_JAVA) {
        return build_for_file(task, rule, program, error);
    }
    char absolute[PATH_MAX];
    const char *path = realpath(rule, absolute) != nullptr ? absolute : rule;

    if (choice.command != nullptr) {
        setenv(RULE_PROGRAM_VARIABLE, choice.command, 1);
        return task_compile_for_program(task, program, error);
    }
    if (choice.file == nullptr &&
        task->rule_file == nullptr) { /* all of Paxos or the chat, as in the sources */
        rule_copy_make(task, nullptr, nullptr, program);
        return task_compile(task, "", "", program, error);
    }
    if (access(rule, R_OK) != 0) {
        return error_set_errno(error, ERROR_FILE, errno, "%s cannot be read", rule);
    }
    if (task->is_short) {
        return build_short(task, choice, rule, program, error);
    }
    if (task->cluster != nullptr) {
        const char *replaced = task->is_exercise ? task->rule_file : basename(rule);
        rule_copy_make(task, replaced, path, program);
        return build_cluster(task, replaced, path, program, error);
    }
    rule_copy_make(task, strcmp(basename(rule), "sequencer.c") == 0 ? "sequencer.c" : "order.c", path,
                   program);
    setenv(TRY_FILE_VARIABLE, path, 1);
    return build_order(task, rule, program, error);
}

int try_program_build(const struct task *task, struct rule_choice choice, char program[PATH_MAX],
                      struct error *error)
{
    const char *rule = choice.file != nullptr ? choice.file : task->own_rule;

    if ((choice.file != nullptr || task->is_short) && check_files(rule, error) != 0) {
        return ERROR_CONFIG;
    }
    if (find_place(task, choice, program, error) != 0) {
        return error->code;
    }
    lock_place(program);
    return build(task, choice, program, error);
}

int try_program_build_piped(const struct task *task, const char *file, const char *program,
                            struct error *error)
{
    if (check_files(file, error) != 0) {
        return ERROR_CONFIG;
    }
    return task_compile(task, "pipe", file, program, error);
}
