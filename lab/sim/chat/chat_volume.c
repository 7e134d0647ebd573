/* The simulated volume of the chat, with leader.lock and the files that the leader writes. */
#include "lab/sim/chat/chat_world.h"

#include <sys/param.h>

/* Reads the lock, or swaps it if it is as the server found it. The answer has the lock. */
static void handle_lock(struct chat_world *world, const struct chat_event *event)
{
    const struct coordination *action = &event->on_lock;
    struct lock *lock = &world->volume.lock;

    if (action->type == COORDINATION_SWAP_LOCK && lock_equal(lock, &action->found)) {
        if (action->wanted.fence < lock->fence) {
            recorder_violation(CHAT_ONE_LEADER, _("the fencing number went back to %lld"),
                               (long long)action->wanted.fence);
        }
        *lock = action->wanted;
        lease_admits(&world->volume.fence, lock->fence);
    }
    const struct chat_event answer = {.kind = EVENT_NOTICE, .notice = {.type = NOTICE_LOCK, .lock = *lock}};
    chat_send(world, VOLUME, event->from, &answer)->life = event->life; /* a crash since then loses it */
}

/* The volume stores a leader's changes as a backup would, unless the leader's fencing number is outdated. */
static void handle_note_at_volume(struct chat_world *world, const struct chat_event *event)
{
    struct chat_volume *volume = &world->volume;
    struct replication_actions actions = {0};
    struct replication_note note = event->note;
    size_t before = volume->chat.changes.count;

    replication_tick(&volume->replication, world->now_ms, &(struct replication_actions){0});
    if (world->options.variant == CHAT_NO_FENCING) {
        note.epoch = MAX(note.epoch, volume->replication.epoch);
        volume->replication.primary = event->from;
    } else if (!lease_admits(&volume->fence, note.epoch)) {
        note.epoch = -1; /* the writer is fenced off, so replication_hear must refuse its message */
    }
    replication_hear(&volume->replication, &note, world->now_ms, &actions);
    if (volume->chat.changes.count != before && event->note.epoch < volume->lock.fence) {
        recorder_violation(CHAT_ONE_LEADER,
                           _("server%u wrote with fencing number %lld after %lld was issued"), event->from,
                           (long long)event->note.epoch, (long long)volume->lock.fence);
    }
    for (size_t i = 0; i < actions.count; i++) {
        if (actions.items[i].type == REPLICATION_SEND && actions.items[i].to != VOLUME) {
            chat_send_note(world, VOLUME, &actions.items[i]);
        }
    }
    replication_actions_free(&actions);
}

void chat_volume_handle(struct chat_world *world, const struct chat_event *event)
{
    if (event->kind == EVENT_NOTE) {
        handle_note_at_volume(world, event);
    } else {
        handle_lock(world, event);
    }
}
