/* Finds a short program that reads the keyboard before it is ready, as with scanf. /proc shows that.
 *
 * The lab types only at a member that is ready. So such a program would wait for ever if it has only one
 * thread. A signal ends it, and its error names the line. Another thread may still make the program ready, so
 * the wait then goes on. */
#include "lab/run/group.h"

#include "common/base/words.h"
#include "common/system/file.h"
#include "lab/plan/short_program.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

/* True if the member's main thread sleeps in a read of its standard input. */
static bool waits_for_keyboard(const struct member *member)
{
    FILE *call = fopen(PATH_OF("/proc/%d/syscall", member->child.process.pid), "re");
    long number;
    unsigned long descriptor;

    if (call == nullptr) {
        return false;
    }
    bool is_known = fscanf(call, "%ld %lx", &number, &descriptor) == 2;
    fclose(call);
    return is_known && number == SYS_read && descriptor == STDIN_FILENO;
}

/* True for ZeroMQ's threads, and for the kernel's io_uring threads, which libuv 1.45 to 1.48 starts. They run
 * none of the program's code, so they cannot make it ready. */
static bool is_of_library(const char *thread_folder)
{
    struct buffer name = {};

    (void)file_read(PATH_OF("%s/comm", thread_folder), NAME_MAX, &name);
    bool has_prefix = strncmp(buffer_string(&name), "ZMQbg/", strlen("ZMQbg/")) == 0 ||
                      strncmp(buffer_string(&name), "iou-", strlen("iou-")) == 0;
    buffer_free(&name);
    return has_prefix;
}

/* Counts the threads of a member and of the processes that it has forked. They share its process group. */
static size_t count_threads(const struct member *member)
{
    glob_t threads = {};
    size_t count = 0;

    glob("/proc/[0-9]*/task/[0-9]*", GLOB_NOSORT, nullptr, &threads);
    for (size_t i = 0; i < threads.gl_pathc; i++) {
        pid_t thread = (pid_t)strtol(path_name(threads.gl_pathv[i]), nullptr, 10);
        count += getpgid(thread) == member->child.process.pid && !is_of_library(threads.gl_pathv[i]);
    }
    globfree(&threads);
    return count;
}

bool group_check_early_reader(struct group *group)
{
    for (struct member *member = group->members; member < group->members + group->count; member++) {
        if (!group->plan->is_short || member->ready || !member->child.running ||
            !waits_for_keyboard(member)) {
            continue;
        }
        if (count_threads(member) == 1) {
            child_signal(&member->child, SHORT_STUCK_SIGNAL);
            return false;
        }
        progress_clear();
        fprintf(stderr,
                _("lab: %s is not ready yet, and its main thread reads the keyboard.\n"
                  "     The lab types only after node_run has begun, and keeps waiting.\n"),
                member->name);
        return true;
    }
    return false;
}
