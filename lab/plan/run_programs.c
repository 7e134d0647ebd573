#include "lab/plan/run_programs.h"

#include "common/config.h"
#include "common/system/file.h"
#include "common/system/program.h"
#include "lab/base/source_paths.h"
#include "lab/base/subprocess.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

/* ---- the programs ---- */

int run_program_folder(char *out, size_t size, struct error *error)
{
    char path[PATH_MAX];

    if (!program_path(path)) {
        return error_set_errno(error, ERROR_FILE, errno, "%s", PROGRAM_SELF);
    }
    snprintf(out, size, "%.*s", (int)(strrchr(path, '/') - path), path);
    return 0;
}

bool run_is_installed(void)
{
    char folder[PATH_MAX];

    return run_program_folder(folder, sizeof folder, nullptr) == 0 && strcmp(basename(folder), "bin") == 0;
}

const char *run_rabbitmq_installer(void)
{
    return run_is_installed() ? "sudo apt install rabbitmq-server" : "tools/setup run";
}

int run_find_program(const struct part_plan *plan, char *out, size_t size, struct error *error)
{
    char folder[4000];

    if (run_program_folder(folder, sizeof folder, error) != 0) {
        return ERROR_FILE;
    }
    snprintf(out, size, "%s/%s", folder, part_plan_program(plan));
    if (access(out, X_OK) == 0) {
        return 0;
    }
    return error_set(error, ERROR_PROCESS, "%s is not built: there is no program %.200s (make all builds it)",
                     plan->name, out);
}

/* ---- Ordem's sources ---- */

/* The mark is a part of the Makefile, which an installed lab lacks. Sources with other paths do not
 * count, because the lab could not call their scripts. */
#define SOURCES_MARK HARNESS_FOLDER "/flags.mk"

/* Shortens `folder` until it contains `path`. */
static bool go_up_to(const char *path, char *folder)
{
    while (access(PATH_OF("%s/%s", folder, path), R_OK) != 0) {
        char *slash = strrchr(folder, '/');
        if (slash == nullptr) {
            return false;
        }
        *slash = '\0';
    }
    return true;
}

bool run_find_above(const char *path, char *folder, size_t size)
{
    return getcwd(folder, size) != nullptr && go_up_to(path, folder);
}

const char *run_relative_path(const char *path)
{
    char here[PATH_MAX];
    struct text rest = text_of(path);

    if (getcwd(here, sizeof here) != nullptr) {
        (void)text_skip(&rest, PATH_OF("%s/", here));
    }
    return rest.bytes;
}

bool run_find_sources(char *sources, size_t size)
{
    if (run_program_folder(sources, size, nullptr) == 0 && go_up_to(SOURCES_MARK, sources)) {
        return true;
    }
    return run_find_above(SOURCES_MARK, sources, size);
}

bool run_make(const char *sources, const char *target)
{
    const char *make = config_text("TRY_MAKE", "make");
    const struct subprocess subprocess = {
        .arguments = LIST_OF(make, "-s", "--no-print-directory", "V=1", "-C", sources, target),
        .environment = LIST_OF("MAKEFLAGS"), /* a make that started the lab does not share its job server */
        .output = STREAM_TO_ERRORS};

    return subprocess_run(&subprocess) == 0;
}
