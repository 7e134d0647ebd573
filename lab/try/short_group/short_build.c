#include "lab/try/short_group/short_build.h"

#include "common/config.h"
#include "lab/plan/run_programs.h"
#include "lab/plan/short_program.h"
#include "lab/try/builder/try_build.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

/* An installed lab prefers the short.c of the sources in which the user works. */
static const char *find_source(const struct task *task, char path[PATH_MAX])
{
    char folder[PATH_MAX];

    if (task->is_installed && run_find_above(task_relative_rule(task), folder, sizeof folder)) {
        return path_format(path, "%s/%s", folder, task_relative_rule(task));
    }
    return run_relative_path(task->own_rule);
}

int short_build(struct run_options *run, const char *folder, char program[PATH_MAX], struct error *error)
{
    char absolute[PATH_MAX];
    char source[PATH_MAX];
    struct task task;

    if (task_find(&task, run->part, error) != 0 || task_choose_short(&task, error) != 0) {
        return error->code;
    }
    const char *file = run->rule != nullptr ? run->rule : find_source(&task, source);
    run->showed_own_rule = short_source_is_edited(file, task.name);
    run->short_program = config_text(SHORT_BUILT_VARIABLE, nullptr);
    if (run->short_program != nullptr) {
        return 0;
    }
    if (access(file, R_OK) != 0) {
        return error_set_errno(error, ERROR_FILE, errno, "%s cannot be read", file);
    }
    if (realpath(folder, absolute) == nullptr) {
        return error_set_errno(error, ERROR_FILE, errno, "%s", folder);
    }
    if (short_source_check(file, task.name, error) != 0) {
        return error->code;
    }
    run->short_program = path_format(program, "%s/%s-short", absolute, run->part);
    return task_compile_short_for_group(&task, file, program, error);
}
