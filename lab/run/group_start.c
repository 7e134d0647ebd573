/* Waits for a group's members to start, and explains a start that stalls. */
#include "lab/run/group.h"

#include "common/base/words.h"

#include <stdio.h>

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
    if (group->blamed == nullptr) {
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

    if (member == nullptr || !member->has_missed_brokers) {
        return false;
    }
    progress_clear();
    fputs(_("lab: the nodes cannot connect to the RabbitMQ in AMQP_URL, and keep trying.\n"
            "     For a private one, press Ctrl-C, type unset AMQP_URL, and run again.\n"),
          stderr);
    return true;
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
            has_named_reader = group_check_early_reader(group);
        }
        if (group_start_is_overdue(group, &start)) {
            group_give_up(group, &start);
        }
    }
    return false;
}
