/* The simulated volume of the chat, with leader.lock and the files that the leader writes.
 *
 * As in server_shared.c, the leader's replication has no peers. The leader loads the files when it takes
 * over, and answers a client only after the volume has stored the change in the current epoch. */
#include "lab/try/chat/chat_world.h"

/* Reads the lock, or swaps it if it is as the server found it. The answer has the lock. */
static void handle_lock(struct chat_world *world, const struct chat_event *event)
{
    const struct coordination *action = &event->on_lock;
    struct lock *lock = &world->volume.lock;

    if (action->type == COORDINATION_SWAP_LOCK && lock_equal(lock, &action->found)) {
        if (action->wanted.epoch < lock->epoch) {
            recorder_violation(CHAT_ONE_LEADER, _("the epoch of leader.lock went back to %lld"),
                               (long long)action->wanted.epoch);
        }
        *lock = action->wanted;
        lease_admits(&world->volume.epoch, lock->epoch);
    }
    const struct chat_event answer = {.kind = EVENT_COORDINATION,
                                      .coordination = {.type = MESSAGE_LOCK, .lock = *lock}};
    chat_send(world, CHAT_VOLUME, event->from, &answer)->incarnation =
        event->incarnation; /* a crash since then loses it */
}

void chat_volume_load(const struct chat_world *world, struct chat_server *server)
{
    change_list_free(&server->folder.changes);
    change_list_copy(&server->folder.changes, &world->volume.chat.changes, 0);
}

/* Sends the actions to the volume, and empties `list`. A commit may be slow, and may arrive after the server
 * has crashed. */
void chat_volume_commit(struct chat_world *world, struct chat_server *server,
                        struct replication_actions *list)
{
    const struct chat_event event = {.kind = EVENT_COMMIT, .commit = {server->replication.epoch, *list}};

    if (list->count > 0) {
        chat_send(world, server->number, CHAT_VOLUME, &event);
    }
    *list = (struct replication_actions){};
}

static void store(struct chat_world *world, const struct chat_event *event, struct change *change)
{
    struct chat_volume *volume = &world->volume;

    if (event->commit.epoch < volume->lock.epoch) {
        recorder_violation(CHAT_ONE_LEADER, _("server%u wrote in epoch %lld after epoch %lld had begun"),
                           event->from, (long long)event->commit.epoch, (long long)volume->lock.epoch);
    } else {
        chat_apply(&volume->chat, change);
    }
}

/* Stores the changes and returns the actions to the server, or deposes a server that is fenced off. */
static void handle_commit(struct chat_world *world, struct chat_event *event)
{
    struct replication_actions *actions = &event->commit.actions;
    struct chat_event answer = {.kind = EVENT_COORDINATION,
                                .coordination = {.type = MESSAGE_DEPOSED, .epoch = event->commit.epoch}};

    if (lease_admits(&world->volume.epoch, event->commit.epoch) ||
        world->options.variant == CHAT_NO_FENCING) {
        for (size_t i = 0; i < actions->count; i++) {
            if (actions->items[i].type == REPLICATION_RECORD) {
                store(world, event, actions->items[i].change);
            }
        }
        answer = (struct chat_event){.kind = EVENT_COMMIT, .commit = event->commit};
        *actions = (struct replication_actions){};
    }
    chat_send(world, CHAT_VOLUME, event->from, &answer)->incarnation = event->incarnation;
}

void chat_volume_handle(struct chat_world *world, struct chat_event *event)
{
    if (event->kind == EVENT_COMMIT) {
        handle_commit(world, event);
    } else {
        handle_lock(world, event);
    }
}
