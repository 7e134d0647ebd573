/* The question: a server has run in another folder for a while, and returns to its first one. That folder has
 * a promise, but lacks what the server has acknowledged since. Why does it not count?
 *
 * The rule: the folders of a server are numbered, and its peers store the latest number, its *generation*.
 * Each message has the generations of its sender and of its receiver. The peers refuse a server whose folder
 * is *superseded*, and that server recovers again (replication_recovery.c).
 *
 * A recovering server takes the next generation once it has heard all peers. It then hears them all again,
 * until each has stored that generation. So a start in a wrong folder that does not meet all peers supersedes
 * nothing. The folders of a new chat have the generation 0.
 *
 * It guarantees: with QUORUM=majority, a return to an earlier folder is no worse than the loss of a disk.
 *
 * It does not recognise an old copy of the current folder. A peer that was given up learns the generation
 * only when it meets the server. If the server leaves a folder whose generation only a backup has stored, the
 * next takeover reveals that generation. The server then recovers again, although it lacks nothing. */
#include "parte5-chat/rules/replication_parts.h"

static void store_generation(const struct replication *replication, unsigned server, int64_t generation,
                             struct replication_actions *out)
{
    struct replication_action *action = replication_add(out, REPLICATION_GENERATION, NULL);

    INVARIANT(generation <= replication->latest_generations[server]);
    action->to = server;
    action->generation = generation;
}

/* A server that was recovering already starts over. */
static void recover_again(struct replication *replication, uint64_t now_ms, struct replication_actions *out)
{
    bool has_promise = replication_has_promise(replication);

    replication->recovery =
        (struct recovery_state){.is_active = true, .has_promise = has_promise, .needs_generation = true};
    replication_stop_vouching(replication, now_ms);
    if (replication->role == ROLE_BACKUP) {
        replication_step_down(replication); /* it forgets its primary */
    } else {
        replication_resign(replication, out);
    }
}

bool replication_compare_folders(struct replication *replication, const struct replication_message *message,
                                 uint64_t now_ms, struct replication_actions *out)
{
    int64_t *latest = replication->latest_generations;
    unsigned self = replication->options.self;

    latest[self] = MAX(latest[self], message->receiver_generation);
    if (latest[self] > replication->generation && !replication->recovery.needs_generation) {
        recover_again(replication, now_ms, out);
    }
    if (message->generation > latest[message->from]) {
        latest[message->from] = message->generation;
        store_generation(replication, message->from, message->generation, out);
    }
    return message->generation == latest[message->from];
}

void replication_take_generation(struct replication *replication)
{
    struct recovery_state *recovery = &replication->recovery;
    int64_t *latest = &replication->latest_generations[replication->options.self];

    if (!recovery->needs_generation || recovery->heard != replication->options.peers) {
        return;
    }
    recovery->needs_generation = false;
    if (replication_joins_a_chat(replication) || *latest > 0) {
        replication->generation = ++*latest;
        recovery->heard = recovery->given_up;
    }
}

void replication_store_own_generation(struct replication *replication, struct replication_actions *out)
{
    if (replication->generation > 0) {
        store_generation(replication, replication->options.self, replication->generation, out);
    }
}

bool replication_joins_a_chat(const struct replication *replication)
{
    if (!replication->recovery.is_active) {
        return false;
    }
    for (unsigned peer = first_peer(replication); peer <= SERVERS_MAX; peer = next_peer(replication, peer)) {
        if (replication->recovery.logs[peer].seq != CHANGE_NO_SEQ) {
            return true;
        }
    }
    return false;
}
