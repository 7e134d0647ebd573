#include "common/lab/try/try_cluster.h"

#include "common/directory.h"
#include "common/file.h"
#include "common/lab/try/try.h"
#include "common/lab/try/try_build.h"
#include "common/words.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#define EXIT_NOT_TRIED 2
#define SOURCE_MAX     (256 * 1024)

/* ---- a student's functions inside a rule ---- */

/* Returns the name of the static function that this paragraph of C defines, or an empty text. */
static struct text defined_in(const char *paragraph, const char *end, struct text *signature)
{
    const char *start = strstr(paragraph, "\nstatic ");
    const char *body = start != NULL ? strstr(start, ")\n{") : NULL;

    if (body == NULL || body > end) {
        return text_of("");
    }
    start += strlen("\nstatic ");
    *signature = (struct text){start, (size_t)(body + 1 - start)};
    const char *name = strchr(start, '(');
    while (name[-1] != ' ' && name[-1] != '*') {
        name--;
    }
    return (struct text){name, strcspn(name, "(")};
}

/* A removed function leaves its prototype. The remaining static ones are renamed, so a solution may use any name. */
bool cluster_task_source(const struct cluster_task *task, const char *parts, const char *solution,
                         struct buffer *out)
{
    struct buffer source = {0};
    char path[PATH_MAX + 64];

    snprintf(path, sizeof path, "%s/%s/%s", parts, task->rules, task->file);
    bool readable = file_read(path, SOURCE_MAX, &source) == 0;
    buffer_add_char(&source, '\0');
    if (solution != NULL) {
        buffer_add_format(out, "#include \"%s\"\n", solution);
    }
    for (const char *at = source.bytes, *end; *at != '\0'; at = end) {
        struct text signature = {0};
        end = strstr(at, "\n\n") != NULL ? strstr(at, "\n\n") + 1 : strchr(at, '\0');
        struct text name = defined_in(at, end, &signature);
        if (name.length > 0 &&
            (text_is_one_of(name, task->functions) || text_is_one_of(name, task->helpers)) &&
            strstr(at, "\n}\n") != NULL) {
            end = strstr(at, "\n}\n") + strlen("\n}\n");
            if (text_is_one_of(name, task->functions)) {
                buffer_add_format(out, "\n%.*s;\n", (int)signature.length, signature.bytes);
            }
            continue;
        }
        if (name.length > 0 && solution != NULL) {
            buffer_add_format(out, "#define %.*s(...) given_%.*s(__VA_ARGS__)\n", (int)name.length,
                              name.bytes, (int)name.length, name.bytes);
        }
        buffer_add(out, at, (size_t)(end - at));
    }
    buffer_free(&source);
    return readable;
}

/* ---- the command ---- */

bool cluster_task_make(const struct cluster_task *task, const char *parts)
{
    char path[PATH_MAX + 16];
    char library[64];

    snprintf(path, sizeof path, "%s/Makefile", parts);
    snprintf(library, sizeof library, "build/librules-%s.a", task->part);
    return access(path, R_OK) != 0 || try_make(parts, library);
}

/* Writes the file that replaces one of the rules, as PROGRAM.c, and tells the script `compile` which one that is. */
static int prepare_rule(const struct cluster_task *task, const char *parts, const char *rule,
                        const char *program, struct error *error)
{
    const char *file = task->file != NULL ? task->file : basename(rule);
    struct buffer source = {0};
    char whole[PATH_MAX];
    char path[2 * PATH_MAX];

    if (realpath(rule, whole) == NULL) {
        return error_set_errno(error, ERROR_FILE, errno, "%s cannot be read", rule);
    }
    snprintf(path, sizeof path, "%s/%s/%s", parts, task->rules, file);
    if (access(path, R_OK) != 0 || strstr(file, ".c") == NULL) {
        return error_set(error, ERROR_CONFIG,
                         "--rule must have the name of the C file in %s that it replaces", task->rules);
    }
    if (strcmp(file, "accounts.c") == 0) {
        return error_set(error, ERROR_CONFIG, "the simulation does not use accounts.c");
    }
    if (task->file != NULL) {
        cluster_task_source(task, parts, whole, &source);
    } else {
        buffer_add_format(&source, "#include \"%s\"\n", whole);
    }
    snprintf(path, sizeof path, "%s.c", program);
    int number = file_replace(path, buffer_text(&source), 0666);
    buffer_free(&source);
    setenv("TRY_REPLACES", file, 1);
    setenv("TRY_RULE", whole, 1);
    return number == 0 ? 0 : error_set_errno(error, ERROR_FILE, number, "%s cannot be written", path);
}

static int build(const struct cluster_task *task, const char *parts, const char *rule, const char *program,
                 struct error *error)
{
    setenv("TRY_REPLACES", "", 1);
    if (rule != NULL && prepare_rule(task, parts, rule, program, error) != 0) {
        return error->code;
    }
    bool made = cluster_task_make(task, parts);
    setenv("TRY_PARTS", parts, 1);
    setenv("TRY_PART", task->rules, 1);
    setenv("TRY_PROGRAM", program, 1);
    int status = made ? system("sh \"$TRY_PARTS/common/lab/cluster/compile\" \"$TRY_PART\" \"$TRY_PROGRAM\" "
                               "\"$TRY_REPLACES\" \"$TRY_RULE\" >&2")
                      : -1;
    if (WEXITSTATUS(status) == 127) {
        return error_set(error, ERROR_PROCESS, "there is no C compiler here: sudo apt install gcc libc6-dev");
    }
    return status == 0 ? 0 : error_set(error, ERROR_PROCESS, "the rule does not compile");
}

int cluster_try(const struct cluster_task *task, const char *rule, const char *again, bool json)
{
    char parts[PATH_MAX];
    char here[PATH_MAX];
    char skeleton[PATH_MAX + 80];
    char program[80];
    char how[64];
    struct error error;

    if (!try_find_parts(parts, sizeof parts)) {
        fprintf(stderr, "lab: %s\n",
                _("Ordem's files were not found: run this in its sources, or after make install"));
        return EXIT_NOT_TRIED;
    }
    bool inside = getcwd(here, sizeof here) != NULL && strcmp(here, parts) == 0;
    const char *folder = inside ? "build" : "runs";
    const char *tried = rule;
    if (rule == NULL && task->file != NULL) {
        snprintf(skeleton, sizeof skeleton, "%s/docs/exercises/%s/%s", parts, task->name, task->file);
        tried = skeleton;
    }
    snprintf(program, sizeof program, "%s/try-%s%s", folder, task->name, rule != NULL ? "-own" : "");
    snprintf(how, sizeof how, "--again=%s", again != NULL ? again : "");
    const char *form = json ? "--json" : "--text";
    if (directory_make(folder, "cd", &error) == 0 && build(task, parts, tried, program, &error) == 0) {
        if (realpath("/proc/self/exe", here) != NULL) {
            setenv(WORDS_PROGRAM_VARIABLE, here, 1);
        }
        setenv(TRY_LAB_VARIABLE, program_invocation_name, 1);
        execl(program, program, task->name, again != NULL ? how : form, rule != NULL ? rule : "", "0",
              (char *)NULL);
        error_set_errno(&error, ERROR_PROCESS, errno, "%s", program);
    }
    fprintf(stderr, "lab: %s\n", error.words);
    return EXIT_NOT_TRIED;
}
