/* Waits for a group's members to start, and explains a start that stalls. */
#include "lab/run/group.h"

#include "common/base/words.h"
#include "common/system/file.h"
#include "lab/plan/short_program.h"

#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

#define USUAL_START_MS 1000 /* after this time, the lab checks what a short program waits for */

bool group_start_is_overdue(const struct group *group, struct stopwatch *start)
{
    stopwatch_update(start, group->host->time_ms, group_is_stalled(group));
    return stopwatch_has_reached(start, GROUP_READY_MS);
}

void group_give_up(struct group *group, const struct stopwatch *start)
{
    int seconds = (int)(stopwatch_elapsed_ms(start) / 1000);

    group->blamed = group_find_unready(group);
    if (group->blamed == NULL) {
        error_set(&group->host->error, ERROR_PROCESS, "no leader was elected within %d s: see %.200s",
                  seconds, group->options->directory);
    } else {
        error_set(&group->host->error, ERROR_PROCESS, "%s was not ready within %d s: see %.200s",
                  group->blamed->name, seconds, group->blamed->screen_path);
        member_quote(group->blamed, &group->host->error);
    }
    group_mention_full_disk(group, &group->host->error);
}

/* A shell keeps the AMQP_URL of a broker that has stopped. The wait goes on, because the broker may be
 * starting. Returns true if this function has printed its warning. */
static bool warn_of_missing_broker(const struct group *group)
{
    const struct member *member = group_find_unready(group);

    if (member == NULL || !member->has_missed_brokers) {
        return false;
    }
    progress_clear();
    fputs(_("lab: the nodes cannot connect to the RabbitMQ in AMQP_URL, and keep trying.\n"
            "     For a private one, press Ctrl-C, type unset AMQP_URL, and run again.\n"),
          stderr);
    return true;
}

/* True if the member's main thread sleeps in a read of its standard input. */
static bool waits_for_keyboard(const struct member *member)
{
    FILE *call = fopen(PATH_OF("/proc/%d/syscall", member->child.process.pid), "re");
    long number;
    unsigned long descriptor;

    if (call == NULL) {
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
    struct buffer name = {0};

    (void)file_read(PATH_OF("%s/comm", thread_folder), NAME_MAX, &name);
    bool has_prefix = strncmp(buffer_string(&name), "ZMQbg/", strlen("ZMQbg/")) == 0 ||
                      strncmp(buffer_string(&name), "iou-", strlen("iou-")) == 0;
    buffer_free(&name);
    return has_prefix;
}

/* Counts the threads of a member and of the processes that it has forked. They share its process group. */
static size_t count_threads(const struct member *member)
{
    glob_t threads = {0};
    size_t count = 0;

    glob("/proc/[0-9]*/task/[0-9]*", GLOB_NOSORT, NULL, &threads);
    for (size_t i = 0; i < threads.gl_pathc; i++) {
        pid_t thread = (pid_t)strtol(path_name(threads.gl_pathv[i]), NULL, 10);
        count += getpgid(thread) == member->child.process.pid && !is_of_library(threads.gl_pathv[i]);
    }
    globfree(&threads);
    return count;
}

/* The lab types only at a member that is ready. So a short program whose only thread reads the keyboard
 * before that, as with scanf, would wait for ever. The signal ends it, and its error names the line. Another
 * thread may still make the program ready, so the wait then goes on. Returns true if this function has
 * printed that. */
static bool check_early_reader(struct group *group)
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

bool group_wait_until_ready(struct group *group)
{
    struct run_host *host = group->host;
    struct stopwatch start = stopwatch_start(host->time_ms);
    bool has_warned = false;
    bool has_named_reader = false;

    while (run_host_turn(host, RUN_HOST_TURN_MS)) {
        unsigned ready = 0;
        for (size_t i = 0; i < group->count; i++) {
            ready += group->members[i].ready;
        }
        progress_draw(_("starting the nodes"), ready, (unsigned)group->count);
        if (group_is_ready(group)) {
            return true;
        }
        has_warned = has_warned || warn_of_missing_broker(group);
        if (!has_named_reader && stopwatch_has_reached(&start, USUAL_START_MS)) {
            has_named_reader = check_early_reader(group);
        }
        if (group_start_is_overdue(group, &start)) {
            group_give_up(group, &start);
        }
    }
    return false;
}
