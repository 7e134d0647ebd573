/* Finds the processes that stopped while they were cut off from their broker or from their peers. */
#include "common/memory.h"
#include "lab/history/history_steps.h"

#include <stdlib.h>

/* Returns the time at which a life began to end. Its later lines about links show only the shutdown. */
static int64_t find_leaving_time(const struct history *history, const struct life *life)
{
    for (size_t i = 0; i < life->event_count; i++) {
        const struct event *event = &history->events[life->events[i]];
        if (event->kind == EVENT_DISCONNECT && event->link.change == LINK_LEAVING) {
            return event->wall_us;
        }
    }
    return life->last_us;
}

static bool is_about_link(const struct event *event)
{
    bool has_link =
        event->kind == EVENT_CONNECT || event->kind == EVENT_DISCONNECT || event->kind == EVENT_NETWORK;

    return has_link && (event->link.change == LINK_UP || event->link.change == LINK_DOWN);
}

static bool has_stopped(const struct process *process)
{
    return process->life_count > 0 && process->last_life->left;
}

/* A lost link to a peer cuts off both ends, unless the peer had crashed or was about to stop. */
static void cut_peers(struct history *history, const struct event *line)
{
    uint32_t number = history_find_process(history, line->link.name);

    if (number == HISTORY_NONE || !has_stopped(&history->processes[number])) {
        return;
    }
    struct process *peer = &history->processes[number];
    if (line->wall_us + HISTORY_TRANSIT_US < find_leaving_time(history, peer->last_life)) {
        peer->cut_off = history->processes[line->process].cut_off = CUT_OFF_FROM_PEERS;
    }
}

/* Walks backwards through the last life. A link counts as restored only if messages had time to pass. */
static void find_lost_links(struct history *history, struct process *process)
{
    const struct life *life = process->last_life;
    int64_t leaving_us = find_leaving_time(history, life);
    bool *is_restored = memory_new_zeroed(history->texts.count, sizeof *is_restored); /* by name */

    for (size_t i = life->event_count; i > 0; i--) {
        const struct event *line = &history->events[life->events[i - 1]];
        if (!is_about_link(line) || line->wall_us > leaving_us || is_restored[line->link.name]) {
            continue;
        }
        if (line->link.change == LINK_UP) {
            is_restored[line->link.name] = line->wall_us + HISTORY_TRANSIT_US < leaving_us;
        } else if (line->kind == EVENT_NETWORK) {
            process->cut_off = CUT_OFF_FROM_PEERS;
        } else if (line->link.is_to_broker) {
            process->cut_off = CUT_OFF_FROM_BROKER;
        } else {
            cut_peers(history, line);
        }
    }
    free(is_restored);
}

void history_find_cut_off(struct history *history)
{
    if (history_has_datagrams(history)) {
        return; /* no message waits for a node there */
    }
    for (size_t p = 0; p < history->process_count; p++) {
        if (has_stopped(&history->processes[p])) {
            find_lost_links(history, &history->processes[p]);
        }
    }
}
