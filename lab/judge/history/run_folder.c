#include "lab/judge/history/run_folder.h"

#include "common/system/directory.h"
#include "common/system/file.h"
#include "lab/plan/rule_failure.h"
#include "lab/plan/run_programs.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <unistd.h>

#define MEMBERS_REMOVED_MAX 1000 /* of each kind */
#define RUN_NAME_MAX        200  /* bytes of "/runs/NAME-seedN-2" */
#define TOGETHER_MAX        100  /* runs that may use one folder name at the same time */

/* Makes the folder and locks it until this program ends. Sets `*is_taken` if another run has locked it. A
 * file system without locks is no error. */
static int try_folder(const char *directory, bool *is_taken, struct error *error)
{
    if (directory_make(directory, "--out", error) != 0) {
        return ERROR_FILE;
    }
    int folder = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (folder < 0) {
        return error_set_errno(error, ERROR_FILE, errno, "%s", directory);
    }
    *is_taken = flock(folder, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    if (*is_taken) {
        close(folder); /* otherwise it stays open, and holds the lock */
    }
    return 0;
}

/* Takes the first of NAME, NAME-2, NAME-3, … that no other run has locked. Tries up to `attempts` names. */
static int lock_folder(struct run_options *options, unsigned attempts, struct error *error)
{
    char *directory = options->directory;
    size_t length = strlen(directory);

    for (unsigned number = 1; number <= attempts; number++) {
        if (number > 1) {
            snprintf(directory + length, sizeof options->directory - length, "-%u", number);
        }
        bool is_taken = false;
        int code = try_folder(directory, &is_taken, error);
        if (code != 0 || !is_taken) {
            return code;
        }
    }
    return error_set(error, ERROR_FILE, "another run writes to %.200s: choose another folder with --out",
                     directory);
}

/* Returns the path relative to the current folder, if it lies below that. Otherwise returns it unchanged. */
static const char *shorten(const char *path)
{
    char here[PATH_MAX];

    if (getcwd(here, sizeof here) == nullptr) {
        return path;
    }
    size_t length = strlen(here);
    bool is_below = strncmp(path, here, length) == 0 && path[length] == '/';
    return is_below ? path + length + 1 : path;
}

/* Returns false for the build folder of a read-only checkout. */
static bool takes_runs(const char *build)
{
    const char *runs = PATH_OF("%s/runs", build);

    return access(access(runs, F_OK) == 0 ? runs : build, W_OK) == 0;
}

int run_choose_directory(struct run_options *options, const char *name, struct error *error)
{
    char folder[sizeof options->directory - RUN_NAME_MAX];

    if (options->directory[0] != '\0') {
        return lock_folder(options, 1, error);
    }
    if (run_program_folder(folder, sizeof folder, error) != 0) {
        return error->code;
    }
    unsigned long long seed = options->network.seed;
    if (run_is_installed() || !takes_runs(folder)) {
        snprintf(options->directory, sizeof options->directory, "runs/%s-seed%llu", name, seed);
    } else {
        snprintf(options->directory, sizeof options->directory, "%s/runs/%s-seed%llu", shorten(folder), name,
                 seed);
    }
    return lock_folder(options, TOGETHER_MAX, error);
}

int run_add_logs(const struct run_options *options, struct log_sources *sources, struct error *error)
{
    const struct part_plan plan = run_plan_of(options);
    /* The lab writes this log only in a run with failures. */
    const char *actions = PATH_OF("%s/lab.jsonl", options->directory);
    const char *clients = PATH_OF("%s/clients.jsonl", options->directory);
    struct part_member member;
    int code = 0;

    for (size_t i = 0; code == 0 && part_plan_member(&plan, options->members, i, &member); i++) {
        code = log_sources_add(sources, PATH_OF("%s/%s.jsonl", options->directory, member.name), error);
    }
    if (code == 0 && (plan.users != USERS_TYPE || access(clients, F_OK) == 0)) {
        code = log_sources_add(sources, clients, error);
    }
    if (code == 0 && access(actions, F_OK) == 0) {
        code = log_sources_add(sources, actions, error);
    }
    return code;
}

void run_remove_old_logs(const struct run_options *options)
{
    for (enum member_kind kind = 0; kind < MEMBER_KINDS; kind++) {
        bool was_there = true; /* members are numbered without gaps */
        for (unsigned number = 1; was_there && number <= MEMBERS_REMOVED_MAX; number++) {
            char name[32];
            part_plan_name(kind, number, name, sizeof name);
            was_there = unlink(PATH_OF("%s/%s.jsonl", options->directory, name)) == 0;
            unlink(PATH_OF("%s/%s.screen.txt", options->directory, name));
            unlink(PATH_OF("%s/%s" RULE_FAILURE_EXTENSION, options->directory, name));
        }
    }
    unlink(PATH_OF("%s/run.json", options->directory));
    unlink(PATH_OF("%s/clients.jsonl", options->directory));
    unlink(PATH_OF("%s/lab.jsonl", options->directory));
}
