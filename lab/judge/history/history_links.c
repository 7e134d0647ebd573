/* Finds the lost links: the links that were down when their process stopped. history_waits.c decides which
 * commands a lost link explains. */
#include "common/memory.h"
#include "lab/judge/history/history_steps.h"

#include <stdlib.h>

/* ---- the lines about a link ---- */

static bool changes_link(const struct event *line)
{
    return event_has_link(line) && (line->link.change == LINK_UP || line->link.change == LINK_DOWN);
}

/* All settings of the simulated network are about one link. */
static bool is_same_link(const struct event *one, const struct event *other)
{
    return one->link.kind == other->link.kind &&
           (one->link.kind == LINK_PARTITION || one->link.name == other->link.name);
}

struct side partition_find_side(struct text partition, struct text process)
{
    unsigned found = 0;
    unsigned found_members = 0;
    unsigned all_members = 0;

    for (unsigned number = 1; partition.length > 0; number++) {
        unsigned members = 0;
        for (struct text names = text_take(&partition, '|'); names.length > 0; members++) {
            if (text_equal(text_trim(text_take(&names, ',')), process)) {
                found = number;
            }
        }
        if (found == number) {
            found_members = members;
        }
        all_members += members;
    }
    return (struct side){found, 2 * found_members > all_members};
}

/* ---- the end of an incarnation ---- */

/* The part of an incarnation before its orderly stop. Later lines about links show only the shutdown. */
struct service {
    const struct incarnation *incarnation;
    size_t event_count;
    int64_t end_us;
};

/* Without a line that announces the stop, the connections that close just before it are part of it. */
static struct service find_service(const struct history *history, const struct incarnation *incarnation)
{
    struct service service = {incarnation, incarnation->event_count, incarnation->last_us};

    for (size_t i = 0; i < incarnation->event_count; i++) {
        const struct event *line = &history->events[incarnation->events[i]];
        if (event_has_link(line) && line->link.change == LINK_LEAVING) {
            return (struct service){incarnation, i, line->wall_us};
        }
    }
    for (size_t i = incarnation->event_count; i > 0 && !history->untimed; i--) {
        const struct event *line = &history->events[incarnation->events[i - 1]];
        if (line->wall_us + HISTORY_TRANSIT_US < incarnation->last_us) {
            break;
        }
        if (line->kind == EVENT_DISCONNECT) {
            service.event_count = i - 1;
        }
    }
    return service;
}

static bool has_stopped(const struct process *process)
{
    return process->incarnation_count > 0 && process->last_incarnation->left;
}

/* Returns false if the peer had crashed or was about to stop. The link itself did not fail then. */
static bool was_peer_up(const struct history *history, const struct event *line)
{
    uint32_t peer = history_find_process(history, line->link.name);

    return peer != HISTORY_NONE && has_stopped(&history->processes[peer]) &&
           line->wall_us + HISTORY_TRANSIT_US <
               find_service(history, history->processes[peer].last_incarnation).end_us;
}

/* ---- one link ---- */

/* For a line that reports a lost link: the link had carried every command that was due before the returned
 * time. A process may notice a loss at any later time, so the time of the line alone proves nothing. */
static int64_t worked_until(const struct event *down)
{
    if (down->link.silent_ms < 0) {
        return INT64_MIN / 2;
    }
    return down->wall_us - (int64_t)down->link.silent_ms * 1000 - HISTORY_TRANSIT_US;
}

/* Adds a lost link if the link of the line `last` was down at the end of the service. It walks backwards
 * through the periods in which the link was up, to the last one in which it is known to have worked. */
static void follow_link(struct history *history, const struct service *service, size_t last)
{
    const struct event *last_line = &history->events[service->incarnation->events[last]];
    const struct event *last_down = nullptr;
    const struct event *last_loss = nullptr; /* the line that ended the last period */
    const struct event *down = nullptr;      /* the line that ended the period in question */

    for (size_t i = last + 1; i > 0; i--) {
        const struct event *line = &history->events[service->incarnation->events[i - 1]];
        if (!changes_link(line) || !is_same_link(line, last_line)) {
            continue;
        }
        if (line->link.change == LINK_DOWN) {
            down = line;
            last_down = last_down != nullptr ? last_down : line;
        } else if (down == nullptr && line->wall_us + HISTORY_TRANSIT_US < service->end_us) {
            return; /* it was restored in time */
        } else if (down != nullptr) {
            last_loss = last_loss != nullptr ? last_loss : down;
            if (line->wall_us < worked_until(down)) {
                break;
            }
        }
    }
    if (down != nullptr &&
        (down->link.kind != LINK_PEER || was_peer_up(history, last_loss != nullptr ? last_loss : down))) {
        *memory_add(history->lost_links, history->lost_link_count, history->lost_link_capacity) =
            (struct lost_link){.process = down->process,
                               .kind = down->link.kind,
                               .name = last_down->link.name,
                               .since_us = worked_until(down)};
    }
}

static void find_lost_links_of(struct history *history, const struct incarnation *incarnation)
{
    struct service service = find_service(history, incarnation);
    uint32_t *followed = nullptr; /* the last line about each link */
    size_t count = 0;
    size_t capacity = 0;

    for (size_t i = service.event_count; i > 0; i--) {
        const struct event *line = &history->events[incarnation->events[i - 1]];
        bool is_new = changes_link(line);
        for (size_t k = 0; is_new && k < count; k++) {
            is_new = !is_same_link(&history->events[followed[k]], line);
        }
        if (is_new) {
            *memory_add(followed, count, capacity) = incarnation->events[i - 1];
            follow_link(history, &service, i - 1);
        }
    }
    free(followed);
}

void history_find_lost_links(struct history *history)
{
    if (history_has_datagrams(history)) {
        return; /* no message waits for a node there */
    }
    for (size_t p = 0; p < history->process_count; p++) {
        if (has_stopped(&history->processes[p])) {
            find_lost_links_of(history, history->processes[p].last_incarnation);
        }
    }
}
