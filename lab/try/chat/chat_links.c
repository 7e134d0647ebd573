/* Lost links in the simulated chat: a partition, a firewall, and a minority that never recovers. */
#include "lab/try/chat/chat_world.h"

#include <sys/param.h>

#define PARTITION_MIN_MS   100
#define PARTITION_RANGE_MS 3000
#define FOREVER            UINT64_MAX

/* ---- the state of the links ---- */

/* All clients share the broker's connection to a server. */
bool chat_link_is_down(const struct chat_world *world, unsigned from, unsigned to)
{
    return world->now_ms < world->down_until_ms[MIN(from, CHAT_BROKER)][MIN(to, CHAT_BROKER)];
}

bool chat_are_linked(const struct chat_world *world, unsigned a, unsigned b)
{
    return !chat_link_is_down(world, a, b) && !chat_link_is_down(world, b, a);
}

bool chat_misses_broker(const struct chat_world *world, unsigned server)
{
    return world->now_ms >= world->parted_ms + CHAT_OUTAGE_MS &&
           chat_link_is_down(world, server, CHAT_BROKER);
}

/* Which peers the server reaches, and which servers reach the broker. A real server learns that from its
 * sockets, and from the greetings of its peers. */
struct fitness_links chat_describe_links(const struct chat_world *world, const struct chat_server *server)
{
    struct fitness_links links = {};

    for (unsigned i = 1; i <= world->options.servers; i++) {
        const struct chat_server *peer = &world->servers[i];
        if (peer != server && peer->up && !peer->paused && chat_are_linked(world, server->number, i)) {
            links.in_touch |= SERVER_BIT(i);
        }
        if (!chat_misses_broker(world, i)) {
            links.with_broker |= SERVER_BIT(i);
        }
    }
    return links;
}

/* ---- faults ---- */

/* Drops the messages from each process of one set to each process of another. */
void chat_drop(struct chat_world *world, uint64_t senders, uint64_t receivers, uint64_t until_ms)
{
    for (unsigned from = 1; from <= CHAT_BROKER; from++) {
        for (unsigned to = 1; to <= CHAT_BROKER; to++) {
            if ((senders & SERVER_BIT(from)) && (receivers & SERVER_BIT(to))) {
                world->down_until_ms[from][to] = until_ms;
            }
        }
    }
}

/* After a partition, each connection returns at a time of its own. */
static uint64_t reconnect_time(struct chat_world *world, uint64_t healed_ms)
{
    bool has_ended = healed_ms >= world->parted_ms + CHAT_OUTAGE_MS + CHAT_TICK_MS;

    return healed_ms + random_below(&world->random, has_ended ? CHAT_RECONNECT_MS / 2 : CHAT_DELAY_MS);
}

/* Two servers have one connection for each direction. */
static void disconnect(struct chat_world *world, unsigned process, uint64_t servers, uint64_t healed_ms)
{
    for (unsigned i = 1; i <= world->options.servers; i++) {
        if (servers & SERVER_BIT(i)) {
            uint64_t until_ms = reconnect_time(world, healed_ms);
            world->down_until_ms[i][process] = until_ms;
            world->down_until_ms[process][i] =
                chat_is_server(process) ? reconnect_time(world, healed_ms) : until_ms;
        }
    }
}

uint64_t chat_partition(struct chat_world *world)
{
    uint64_t all = chat_all_servers(world);
    uint64_t away = (1 + random_below(&world->random, all / 2 - 1)) * 2; /* some servers, but not all */
    uint64_t length_ms = PARTITION_MIN_MS + random_below(&world->random, PARTITION_RANGE_MS);
    uint64_t healed_ms = world->now_ms + length_ms;
    const uint64_t sides[] = {away, all & ~away, 0};
    size_t broker_choices = world->options.partition == PARTITION_ANY ? COUNT_OF(sides) : 1;

    world->parted_ms = world->now_ms;
    world->away = away;
    if (world->options.partition == PARTITION_FIREWALL) { /* until the others use the return paths */
        chat_drop(world, all & ~away, away, world->now_ms + CHAT_OUTAGE_MS);
        return length_ms;
    }
    for (unsigned i = 1; i <= world->options.servers; i++) {
        if (away & SERVER_BIT(i)) {
            RECORD(RECORD_MAIN, _("server%u is cut off from the other servers"), i);
            disconnect(world, i, all & ~away, healed_ms);
        }
    }
    disconnect(world, CHAT_REFERENCE, sides[random_below(&world->random, COUNT_OF(sides))], healed_ms);
    disconnect(world, CHAT_BROKER, sides[random_below(&world->random, broker_choices)], healed_ms);
    return length_ms;
}

void chat_lose_links(struct chat_world *world, uint64_t minority)
{
    uint64_t others = chat_all_servers(world) & ~minority;

    if (world->options.lasting == LASTING_NO_INPUT) {
        chat_drop(world, others, minority, FOREVER);
    } else if (world->options.lasting == LASTING_NO_OUTPUT) {
        chat_drop(world, minority, others, FOREVER);
    } else if (world->options.lasting == LASTING_NO_BROKER) {
        chat_drop(world, minority, SERVER_BIT(CHAT_BROKER), FOREVER);
        chat_drop(world, SERVER_BIT(CHAT_BROKER), minority, FOREVER);
    }
}
