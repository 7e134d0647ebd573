#include "course/engine/world/timetable.h"

/* Gives new messages their time of arrival. */
static void set_arrivals(const struct timetable *timetable, struct world *world)
{
    size_t first_new = world->packet_count;

    while (first_new > 0 && world->packets[first_new - 1].due_ms < 0) {
        first_new--;
    }
    for (struct packet *packet = world->packets + first_new; packet < world->packets + world->packet_count;
         packet++) {
        uint64_t extra_ms = hash_add(packet->number, 0) % (uint64_t)timetable->latency_max_ms;
        int64_t older_ms = packet > world->packets ? packet[-1].due_ms : NEVER;
        packet->due_ms = packet->sent_ms + 1 + (int64_t)extra_ms;
        if (has_bit(timetable->late[packet->from], packet->to)) {
            packet->due_ms = NEVER;
        } else if (older_ms != NEVER && packet->due_ms < older_ms) {
            packet->due_ms = older_ms;
        }
    }
}

int64_t timetable_find_next(const struct timetable *timetable, struct world *world, struct move *event)
{
    int64_t earliest_ms = NEVER;

    set_arrivals(timetable, world);
    for (size_t at = 0; at < world->packet_count && earliest_ms == NEVER; at++) {
        if (world->packets[at].due_ms != NEVER) {
            earliest_ms = world->packets[at].due_ms;
            *event = world_delivery(&world->packets[at]);
        }
    }
    for (int index = 0; index < world->trace.size; index++) {
        const struct world_node *node = &world->nodes[index];
        for (int i = 0; i < node->timer_count && !has_bit(timetable->resting, index); i++) {
            if (node->timers[i].low_ms < earliest_ms) {
                earliest_ms = node->timers[i].low_ms;
                *event = world_timeout(index, &node->timers[i]);
            }
        }
    }
    return earliest_ms;
}
