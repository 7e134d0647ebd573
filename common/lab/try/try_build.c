#include "common/lab/try/try_build.h"

#include "common/lab/run/run.h"
#include "common/words.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define INSTALLED   "/../lib/ordem" /* seen from the program's folder */
#define NO_COMPILER 127

static bool has_file(const char *folder, const char *name)
{
    char file[PATH_MAX + 64];

    snprintf(file, sizeof file, "%s/%s", folder, name);
    return access(file, R_OK) == 0;
}

/* Shortens `folder` to the top of the sources. */
static bool go_up_to_sources(char *folder)
{
    char *slash = folder;

    while (slash != NULL) {
        if (has_file(folder, "common/lab/try/try.h")) {
            return true;
        }
        slash = strrchr(folder, '/');
        if (slash != NULL) {
            *slash = '\0';
        }
    }
    return false;
}

bool try_find_sources(char *sources, size_t size)
{
    struct error error;

    return (run_program_folder(sources, size, &error) == 0 && go_up_to_sources(sources)) ||
           (getcwd(sources, size) != NULL && go_up_to_sources(sources));
}

bool try_find_parts(char *folder, size_t size)
{
    struct error error;
    char program[PATH_MAX];
    char installed[PATH_MAX + sizeof INSTALLED];
    char found[PATH_MAX];

    if (try_find_sources(folder, size)) {
        return true;
    }
    if (run_program_folder(program, sizeof program, &error) != 0) {
        return false;
    }
    snprintf(installed, sizeof installed, "%s" INSTALLED, program);
    return realpath(installed, found) != NULL && has_file(found, "common/actions.h") &&
           (size_t)snprintf(folder, size, "%s", found) < size;
}

const char *try_part_folder(const char *parts, const char *name)
{
    static const char *const folders[] = {"parte1-multicast", "parte2-multipub", "parte3-sequencer",
                                          "parte4-leader"};
    char rule[128];

    for (size_t i = 0; i < COUNT_OF(folders); i++) {
        if (strncmp(folders[i], name, strlen("parteN")) == 0 && strlen(name) == strlen("parteN")) {
            return folders[i];
        }
    }
    snprintf(rule, sizeof rule, "docs/exercises/%.40s/order.c", name);
    return strchr(name, '/') == NULL && has_file(parts, rule) ? folders[1] : NULL;
}

bool try_make(const char *sources, const char *target)
{
    setenv("TRY_PARTS", sources, 1);
    setenv("TRY_TARGET", target, 1);
    /* A make that started the lab does not share its job server. */
    return system("unset MAKEFLAGS; ${TRY_MAKE:-make} -s --no-print-directory V=1 -C \"$TRY_PARTS\" "
                  "\"$TRY_TARGET\" >&2") == 0;
}

bool try_compile(const char *parts, const char *folder, const char *kind, const char *rule,
                 const char *program)
{
    char library[64];
    char lab[PATH_MAX];

    snprintf(library, sizeof library, "build/libtry-%.6s.a", folder);
    if (has_file(parts, "Makefile") && !try_make(parts, library)) {
        return false;
    }
    if (realpath("/proc/self/exe", lab) != NULL) {
        setenv(WORDS_PROGRAM_VARIABLE, lab, 1);
    }
    setenv("TRY_PARTS", parts, 1);
    setenv("TRY_PART", folder, 1);
    setenv("TRY_KIND", kind, 1);
    setenv("TRY_RULE", rule, 1);
    setenv("TRY_PROGRAM", program, 1);
    int status = system("/bin/sh \"$TRY_PARTS/common/lab/program/compile\" $TRY_KIND $TRY_PART \"$TRY_RULE\" "
                        "\"$TRY_PROGRAM\" >&2");
    if (status != 0) {
        fprintf(stderr, "lab: %s\n",
                WEXITSTATUS(status) == NO_COMPILER
                    ? _("there is no C compiler here: sudo apt install gcc libc6-dev")
                    : _("the rule does not compile"));
    }
    return status == 0;
}

bool try_build(const char *parts, const char *folder, const char *rule, const char *program)
{
    return try_compile(parts, folder, "simulation", rule, program);
}
