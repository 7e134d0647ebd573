/* The question: a server has lost its disk. Why does it not help a candidate that lacks what it forgot?
 *
 * The rule: a server without a stored promise is *recovering* (as in Liskov and Cowling 2012, "Viewstamped
 * replication revisited"). Each change that it forgot is also at the primary that sent it, and each epoch at
 * the candidate that began it. So it first hears from all other servers, and notes where their logs end.
 * Until then it follows no primary. Afterwards it answers only a candidate whose log is as advanced as those.
 * It stores its promise once its own log is, so a restart in between begins the recovery again.
 *
 * A server with a promise recovers, too, if its folder is superseded (replication_folders.c), or if its
 * SERVERS have grown (membership.c).
 *
 * A recovering candidate needs the answers of all servers, and then a new epoch (replication_takeover.c). So
 * it leaves the election to the others if it can (candidacy.c).
 *
 * It guarantees: an acknowledged write is not lost as long as one server has kept it. With QUORUM=majority,
 * that holds while only a minority is recovering.
 *
 * It does not guarantee anything for an old copy of the current folder that still has its promise. It assumes
 * that a message from before the loss does not arrive after later messages of the same sender.
 *
 * The cost: such a server counts only after it has met every other server, or an operator has given that up.
 *
 * To break it: in replication_must_abstain, return false. */
#include "parte5-chat/rules/replication_parts.h"

static uint64_t unheard_peers(const struct replication *replication)
{
    return replication->options.peers & ~replication->recovery.heard;
}

/* Returns the peers whose logs were more advanced than this one. */
static uint64_t peers_ahead_of(const struct replication *replication, struct log_end end)
{
    uint64_t ahead = 0;

    for (unsigned peer = first_peer(replication); peer <= SERVERS_MAX; peer = next_peer(replication, peer)) {
        if (log_end_is_further(replication->recovery.logs[peer], end)) {
            ahead |= SERVER_BIT(peer);
        }
    }
    return ahead;
}

uint64_t replication_recovery_needs(const struct replication *replication)
{
    if (!replication->recovery.is_active) {
        return 0;
    }
    uint64_t unheard = unheard_peers(replication);
    return unheard != 0 ? unheard : peers_ahead_of(replication, replication_log_end(replication));
}

/* ---- hearing the peers ---- */

/* A candidate with an empty log is recovering, too, so it compares the logs of all servers. */
static bool is_ask_of_empty_server(const struct replication_message *message)
{
    return message->type == MESSAGE_ASK && message->seq == CHANGE_NO_SEQ;
}

/* An empty candidate leads in its epoch only if no server has a log. Then the chat is new, and there is
 * nothing to recover. So two backups that cannot reach each other still take part in a new chat. */
static void note_new_chat(struct replication *replication, const struct replication_message *message)
{
    struct recovery_state *recovery = &replication->recovery;

    if (is_ask_of_empty_server(message) && message->epoch % EPOCHS_APART == message->from) {
        recovery->empty_epoch = message->epoch;
    } else if (message->type == MESSAGE_PING && message->epoch == recovery->empty_epoch &&
               recovery->needs_generation) {
        recovery->heard = replication->options.peers;
        recovery->needs_generation = false;
    }
}

/* Each log that a peer has had since this server's start contains what the peer has sent to it before. The
 * least advanced one is the easiest to reach. */
void replication_note_peer(struct replication *replication, const struct replication_message *message)
{
    struct recovery_state *recovery = &replication->recovery;
    struct log_end *noted = &recovery->logs[message->from];
    struct log_end end = {message->seq, message->last_epoch};

    if (!recovery->is_active || message->type == MESSAGE_FETCH) { /* a FETCH may name an earlier change */
        return;
    }
    if (message->receiver_generation < replication->generation) {
        return; /* the peer may still take changes from an earlier folder of this server */
    }
    if (!(recovery->heard & SERVER_BIT(message->from)) || log_end_is_further(*noted, end)) {
        *noted = end;
    }
    recovery->heard |= SERVER_BIT(message->from);
    note_new_chat(replication, message);
    replication_take_generation(replication);
}

/* Each server replies to an ASK, with an ANSWER or a REFUSE. */
void replication_tick_recovery(struct replication *replication, struct replication_actions *out)
{
    replication_check_recovery(replication, out); /* the last message may have had an outdated epoch */
    uint64_t unheard = replication->recovery.is_active ? unheard_peers(replication) : 0;

    for (unsigned peer = first_peer(replication); peer <= SERVERS_MAX; peer = next_peer(replication, peer)) {
        if (unheard & SERVER_BIT(peer)) {
            replication_send(replication, peer, MESSAGE_ASK, out);
        }
    }
}

/* Without the refusal of a ping:
 *
 *     server1, the primary, is cut off; server2 and server3 take over, and acknowledge a post
 *     server3 loses its disk, and its promise with it
 *     it follows server1, and the two acknowledge another post under the same seq */
bool replication_must_abstain(const struct replication *replication, const struct replication_message *heard)
{
    struct log_end end = {heard->seq, heard->last_epoch};

    if (!replication->recovery.is_active || is_ask_of_empty_server(heard)) {
        return false;
    }
    if (heard->type == MESSAGE_ASK) {
        return unheard_peers(replication) != 0 || peers_ahead_of(replication, end) != 0;
    }
    return heard->type == MESSAGE_PING && unheard_peers(replication) != 0;
}

/* ---- the end of the recovery ---- */

void replication_end_recovery(struct replication *replication, struct replication_actions *out)
{
    if (!replication->recovery.is_active) {
        return;
    }
    replication_store_own_generation(replication, out);
    if (!replication->recovery.has_promise) {
        replication_store_list(replication, out);
        replication_add(out, REPLICATION_PROMISE, NULL)->epoch = replication->epoch;
    }
    replication->recovery = (struct recovery_state){0};
}

void replication_check_recovery(struct replication *replication, struct replication_actions *out)
{
    bool has_log = chat_last_seq(replication->chat) != CHANGE_NO_SEQ;

    if (replication->role == ROLE_BACKUP && has_log && replication_recovery_needs(replication) == 0) {
        replication_end_recovery(replication, out);
    }
}

bool replication_recover_without(struct replication *replication, struct text names)
{
    struct recovery_state *recovery = &replication->recovery;
    uint64_t needed =
        unheard_peers(replication) | peers_ahead_of(replication, replication_log_end(replication));
    bool was_waiting = false;

    while (recovery->is_active && names.length > 0) {
        unsigned peer = replication_find_server(replication, text_trim(text_take(&names, ',')));
        if (needed & SERVER_BIT(peer)) {
            recovery->heard |= SERVER_BIT(peer);
            recovery->given_up |= SERVER_BIT(peer);
            recovery->logs[peer] = (struct log_end){0};
            was_waiting = true;
        }
    }
    replication_take_generation(replication);
    return was_waiting;
}
