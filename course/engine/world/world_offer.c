/* The steps that a level allows: this file defines what its network and its crashes may do. */
#include "course/engine/world/world.h"

#include "common/memory.h"
#include "course/engine/world/world_clock.h"

#define OFFERS_PER_WORK 40

static void offer(struct world *world, struct move move)
{
    *memory_add(world->offers, world->offer_count, world->offer_capacity) = move;
}

static void offer_deliveries(struct world *world)
{
    const struct exercise_level *level = world->level;
    unsigned busy[NODES_MAX] = {}; /* for each sender, the receivers that have an older message from it */

    for (const struct packet *packet = world->packets; packet < world->packets + world->packet_count;
         packet++) {
        bool must_wait = level->is_fifo && !packet->was_delivered && has_bit(busy[packet->from], packet->to);

        /* A message that may be lost anyway needs no step in which it misses its receiver. */
        bool is_pointless = !world->nodes[packet->to].is_up && (level->loses || packet->was_delivered);
        if (!must_wait && !world_is_overdue(world, packet) && !is_pointless) {
            offer(world, world_delivery(packet));
        }
        if (!packet->was_delivered) {
            busy[packet->from] |= BIT_OF(packet->to);
        }
    }
}

static bool has_open_script(const struct world *world, bool must_await)
{
    for (int node = 0; node < world->trace.size; node++) {
        for (int client = 0; client < world->level->client_count; client++) {
            int at = world->nodes[node].script_at[client];
            if (at > 0 && (!must_await || world->level->clients[client].script[at].awaited != nullptr)) {
                return true;
            }
        }
    }
    return false;
}

bool world_has_open_script(const struct world *world)
{
    return has_open_script(world, false);
}

/* A client waits only for the messages that were under way at the last request or output. If it waited for a
 * quiet network, a token that circles for ever would get no request. */
static bool may_begin_script(const struct world *world)
{
    const struct exercise_level *level = world->level;

    if (level->requests == REQUESTS_ANY) {
        return true;
    }
    if (level->requests != REQUESTS_SPACED && has_open_script(world, level->requests == REQUESTS_ANSWERED)) {
        return false;
    }
    if (level->loses || level->has_turns) { /* their messages need not arrive */
        return true;
    }
    for (size_t i = 0; i < world->packet_count && world->packets[i].number <= world->packets_at_request;
         i++) {
        if (!world->packets[i].was_delivered) {
            return false;
        }
    }
    return true;
}

/* How often the client may begin its script. Each round of a calm ending gives all nodes the request
 * `finally`. So after each lull, a client that makes such requests may ask them all again, too. */
static int count_scripts(const struct world *world, const struct exercise_client *client)
{
    bool is_like_finally = client->script[0].request.type == world->level->finally.type && !client->is_exact;

    return client->times + (is_like_finally ? world->lulls * world->trace.size : 0);
}

bool world_client_is_ready(const struct world *world, int client, int node)
{
    const struct exercise_client *settings = &world->level->clients[client];
    int at = world->nodes[node].script_at[client];

    if (!world_is_reachable(world, node) || settings->script[at].request.type == nullptr) {
        return false;
    }
    bool is_its_node = settings->node == ANY_NODE || settings->node == node;
    return at > 0 || (is_its_node && world->scripts_begun[client] < count_scripts(world, settings) &&
                      may_begin_script(world));
}

static void offer_requests(struct world *world, int node)
{
    for (int client = 0; client < world->level->client_count; client++) {
        if (!world_client_is_ready(world, client, node)) {
            continue;
        }
        int at = world->nodes[node].script_at[client];
        bool names_other = world->level->clients[client].script[at].request.names_other;
        for (int other = 0; other < world->trace.size; other++) {
            if (names_other == (other != node)) {
                offer(world, (struct move){MOVE_REQUEST, (int8_t)node, (int8_t)other, (int8_t)client});
            }
        }
    }
}

static void offer_timers(struct world *world, int index)
{
    const struct world_node *node = &world->nodes[index];
    int64_t horizon_ms = world_horizon(world, index);

    for (const struct node_timer *timer = node->timers; timer < node->timers + node->timer_count; timer++) {
        if (timer->low_ms <= horizon_ms) {
            offer(world, world_timeout(index, timer));
        }
    }
}

bool world_may_crash(const struct world *world, int node)
{
    int others_up = 0;

    for (int other = 0; other < world->trace.size; other++) {
        others_up += other != node && world->nodes[other].is_up;
    }
    return world->nodes[node].is_up && others_up > 0 && world->crashes < world->level->crashes &&
           !has_bit(world->level->spared, node);
}

bool world_may_join_minority(const struct world *world, struct move move)
{
    const struct exercise_level *level = world->level;
    unsigned minority = world->stopped | world->cut_off;
    bool is_allowed =
        move.kind == MOVE_STOP ? level->minority_stops : level->minority_is_cut_off || level->has_partition;
    bool has_room = __builtin_popcount(minority) < level_minority_max(level, world->trace.size);
    unsigned spared = level->has_partition ? 0 : level->spared;

    return is_allowed && has_room && move.node < world->trace.size &&
           !has_bit(minority | spared, move.node) && world_is_possible(world, move);
}

size_t world_offer(struct world *world)
{
    world->offer_count = 0;
    if (world_has_stopped(world)) {
        return 0;
    }
    offer_deliveries(world);
    if (world->level->has_true_time || (world->level->within_ms > 0 && world->packet_count > 0)) {
        int64_t horizon_ms = world_horizon(world, 0);
        if (horizon_ms > world->clock_ms && horizon_ms < INT64_MAX) {
            offer(world, (struct move){MOVE_WAIT});
        }
    }
    for (int node = 0; node < world->trace.size; node++) {
        if (world->nodes[node].is_up) {
            offer_timers(world, node);
            offer_requests(world, node);
        } else if (world->level->may_restart && !has_bit(world->stopped, node)) {
            offer(world, (struct move){MOVE_START, (int8_t)node});
        }
        if (world_may_crash(world, node)) {
            offer(world, (struct move){MOVE_CRASH, (int8_t)node});
        }
    }
    world->harness->work += world->offer_count / OFFERS_PER_WORK;
    return world->offer_count;
}
