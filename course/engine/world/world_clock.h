/* The time of a world: the nodes' clocks, the time of each event, and the timers. */
#ifndef ORDEM_ENGINE_WORLD_CLOCK_H
#define ORDEM_ENGINE_WORLD_CLOCK_H

#include "course/engine/world/world.h"

/* The true time at the beginning of a run: noon of 1 January 2026, in UTC. */
#define WORLD_EPOCH_MS INT64_C(1767268800000)

/* True if the message is older than the level's bound on delays, and so can no longer arrive. */
static inline bool world_is_overdue(const struct world *world, const struct packet *packet)
{
    return world->level->within_ms > 0 && packet->sent_ms + world->level->within_ms < world->clock_ms;
}

/* True in a lull and in the calm ending: see timetable.h. */
static inline bool world_follows_timetable(const struct world *world)
{
    return world->is_calm || world->is_in_lull;
}

static inline bool world_has_common_clock(const struct world *world)
{
    return world_follows_timetable(world) || world->level->within_ms > 0;
}

/* The clock by which a node's timers fire. Without a bound on delays each node has its own, so a timer may
 * fire at any moment. */
int64_t world_clock(const struct world *world, int node);

/* The time since 1970 that the checker gets for an event now; 0 at a level without a true time. */
int64_t world_true_time(const struct world *world);

/* The latest time that this clock may reach before a timer must fire or a message must arrive. */
int64_t world_horizon(const struct world *world, int node);

/* A node that doubles its time-out would overflow after some thirty, which only the lab fires in a row. This
 * function returns true if a time-out has grown so long that the faults must end. */
bool world_has_backed_off(const struct world *world);

/* Gives an event the time and the seed that it would have at this node now. */
struct node_event world_stamp(const struct world *world, int node, struct node_event event);

/* ---- for world.c, which takes the steps ---- */

/* As world_stamp, for the arrival of a message. */
struct node_event world_stamp_message(const struct world *world, const struct packet *packet,
                                      struct node_event event);

/* A timer is known by the hash of its name. Returns its index at the node, or -1. */
int world_find_timer(const struct world_node *node, uint64_t name);

/* The event that a timer would give its node now. The timer must exist. */
struct node_event world_timer_event(const struct world *world, int index, uint64_t name);

/* Returns false if the node has TIMERS_MAX other timers. */
bool world_set_timer(struct world *world, const struct move *move, const struct node_action *action);

void world_cancel_timer(struct world_node *node, uint64_t name);

/* Advances the node's clock to the timer of this MOVE_TIMER, and removes that timer. */
void world_fire_timer(struct world *world, const struct move *move);

/* Moves all timers to the common clock, before a lull or the calm ending. */
void world_share_clock(struct world *world);

#endif
