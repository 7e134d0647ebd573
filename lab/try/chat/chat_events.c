/* The queue of events in the simulated chat, and the messages in it. */
#include "lab/try/chat/chat_world.h"

#include "common/memory.h"

#include <stdlib.h>
#include <sys/param.h>
#include <utlist.h>

bool chat_once_in(struct chat_world *world, unsigned times)
{
    return random_below(&world->random, times) == 0;
}

/* True once in `times` calls, as long as random faults happen. */
bool chat_fails(struct chat_world *world, unsigned times)
{
    return world->faulty && chat_once_in(world, times);
}

bool chat_is_server(unsigned process)
{
    return process >= 1 && process <= CHAT_SERVERS_MAX;
}

static int compare_times(const struct chat_event *queued, const struct chat_event *added)
{
    return queued->at_ms <= added->at_ms ? -1 : 1;
}

void chat_enqueue(struct chat_world *world, struct chat_event *event, uint64_t delay_ms)
{
    event->at_ms = world->now_ms + delay_ms;
    DL_INSERT_INORDER(world->events, event, compare_times);
}

void chat_free_events(struct chat_event *events)
{
    for (struct chat_event *event = events, *next; event != nullptr; event = next) {
        next = event->next;
        change_list_free(&event->replication.changes.list);
        replication_actions_free(&event->commit.actions);
        change_unref(event->change);
        free(event);
    }
}

struct chat_event *chat_later(struct chat_world *world, uint64_t delay_ms, const struct chat_event *event)
{
    struct chat_event *copy = memory_new(sizeof *copy);

    *copy = *event;
    chat_enqueue(world, copy, delay_ms);
    return copy;
}

void chat_return_later(struct chat_world *world, const struct chat_server *server, uint64_t delay_ms)
{
    chat_later(world, delay_ms, &(struct chat_event){.kind = EVENT_RETURN, .from = server->number});
}

/* Messages on one connection keep their order. */
struct chat_event *chat_send(struct chat_world *world, unsigned from, unsigned to,
                             const struct chat_event *event)
{
    /* A write to the volume can take longer than a lease. */
    bool is_slow = event->kind == EVENT_COMMIT && to == CHAT_VOLUME && chat_fails(world, 50);
    bool is_quick =
        world->quick_lock && event->kind != EVENT_COMMIT && (from == CHAT_VOLUME || to == CHAT_VOLUME);
    uint64_t at_ms = world->now_ms + 1 + random_below(&world->random, is_quick ? 2 : CHAT_DELAY_MS);
    uint64_t *last_ms = &world->last_ms[from][to];

    if (is_slow) {
        at_ms += random_below(&world->random, 3 * CHAT_LEASE_MS);
    }
    at_ms += chat_is_server(to) ? world->servers[to].late_ms : 0;
    *last_ms = MAX(at_ms, *last_ms);
    struct chat_event *sent = chat_later(world, *last_ms - world->now_ms, event);
    sent->from = from;
    sent->to = to;
    sent->incarnation = world->servers[chat_is_server(to) ? to : from].incarnation;
    sent->sender_incarnation = chat_is_server(from) ? world->servers[from].incarnation : 0;
    sent->moment = recorder_now();
    sent->clock = lamport_send(&world->clocks[from]);
    return sent;
}

void chat_send_replication(struct chat_world *world, unsigned from, struct replication_action *action)
{
    chat_send(world, from, action->to,
              &(struct chat_event){.kind = EVENT_REPLICATION, .replication = action->message});
    action->message = (struct replication_message){}; /* the event owns it now */
}
