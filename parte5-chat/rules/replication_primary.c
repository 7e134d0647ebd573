/* The primary's half of the replication; the rule is in replication.c.
 *
 * To break it: in advance, delete the loop that lowers `least`. A client gets OK before the backups have its write. */
#include "parte5-chat/rules/replication_parts.h"

/* ---- taking writes ---- */

static void send_changes(struct replication *replication, struct change *change, int64_t after_seq,
                         int64_t after_epoch, struct replication_actions *out)
{
    for (unsigned peer = first_peer(replication); peer <= SERVERS_MAX; peer = next_peer(replication, peer)) {
        struct replication_note note = {.type = NOTE_CHANGES,
                                        .after_seq = after_seq,
                                        .after_epoch = after_epoch};
        if (replication->members[peer].state != MEMBER_OUT) {
            change_list_add(&note.changes, change);
            replication_send(replication, peer, note, out);
        }
    }
}

/* Acknowledge nothing until a server of the previous in-sync set has recorded this reign. Otherwise that set could
 * restart without knowing of it. */
static bool is_witnessed(struct replication *replication)
{
    for (unsigned peer = first_peer(replication); peer <= SERVERS_MAX; peer = next_peer(replication, peer)) {
        const struct replication_member *member = &replication->members[peer];
        if (!replication->witnessed && member->witness && member->acked >= replication->reign_seq) {
            replication->witnessed = replication->counts = true;
        }
    }
    return replication->witnessed;
}

static uint64_t in_sync_servers(const struct replication *replication)
{
    uint64_t counted = SERVER_BIT(replication->options.self);

    for (unsigned peer = first_peer(replication); peer <= SERVERS_MAX; peer = next_peer(replication, peer)) {
        counted |= replication->members[peer].state == MEMBER_COUNTED ? SERVER_BIT(peer) : 0;
    }
    return counted;
}

/* Acknowledges and publishes, in order, the changes that every in-sync backup has flushed. */
static void advance(struct replication *replication, struct replication_actions *out)
{
    const struct change_list *all = &replication->chat->changes;
    int64_t least = chat_last_seq(replication->chat);

    for (unsigned peer = first_peer(replication); peer <= SERVERS_MAX; peer = next_peer(replication, peer)) {
        const struct replication_member *member = &replication->members[peer];
        if (member->state == MEMBER_COUNTED && member->acked < least) {
            least = member->acked;
        }
    }
    if (least < replication->set_seq || least <= replication->committed || !is_witnessed(replication) ||
        !replication_is_enough(replication, in_sync_servers(replication))) {
        return; /* an ACK below set_seq may refer to the log of an earlier epoch */
    }
    for (size_t i = change_list_below(all, replication->committed + 1); i < all->count; i++) {
        if (all->items[i]->seq > least) {
            break;
        }
        replication_add(out, REPLICATION_ANSWER, all->items[i]);
        replication_add(out, REPLICATION_PUBLISH, all->items[i]);
    }
    replication->committed = least;
}

/* Sends before it records, so that all disks flush in parallel. If the primary dies in between, the write is
 * unacknowledged, and a successor may still adopt it. */
static void append_write(struct replication *replication, const struct change *fields,
                         struct replication_actions *out)
{
    int64_t after_seq = chat_last_seq(replication->chat);
    int64_t after_epoch = chat_last_epoch(replication->chat);
    struct change *change = change_number(fields, after_seq + 1, replication->epoch);

    chat_apply(replication->chat, change);
    send_changes(replication, change, after_seq, after_epoch, out);
    replication_add(out, REPLICATION_RECORD, change);
    change_unref(change);
    advance(replication, out);
}

/* Appends the current in-sync set to the log. */
static void append_in_sync_set(struct replication *replication, struct replication_actions *out)
{
    struct buffer set = {0};

    replication_add_names(replication, in_sync_servers(replication), ",", &set);
    replication->set_seq = chat_last_seq(replication->chat) + 1;
    append_write(replication, &(struct change){.type = CHANGE_REIGN, .body = buffer_text(&set)}, out);
    buffer_free(&set);
}

int replication_submit(struct replication *replication, const struct change *change,
                       struct replication_actions *out, struct error *error)
{
    if (replication->role != ROLE_PRIMARY) {
        return error_set(error, ERROR_NETWORK, "this server is not the primary");
    }
    struct change *known = chat_find_request(replication->chat, change->request_id);
    if (known != NULL) { /* a retry needs only the answer */
        if (known->seq <= replication->committed && replication->committed >= replication->reign_seq) {
            replication_add(out, REPLICATION_ANSWER, known);
        }
        return 0;
    }
    int code = chat_check(replication->chat, change, error);
    if (code == 0) {
        append_write(replication, change, out);
    }
    return code;
}

bool replication_leads(const struct replication *replication)
{
    return replication->role == ROLE_PRIMARY &&
           replication_is_enough(replication, in_sync_servers(replication));
}

/* ---- leading ---- */

static void ping(struct replication *replication, unsigned peer, struct replication_actions *out)
{
    const struct replication_member *member = &replication->members[peer];
    struct replication_note note = {.type = NOTE_PING,
                                    .committed = replication->committed,
                                    .counted = member->state != MEMBER_OUT,
                                    .said_ms = member->state == MEMBER_COUNTED ? member->said_ms : 0};

    replication_send(replication, peer, note, out);
}

/* The servers that answered form the new in-sync set. The epoch's first change makes this log more advanced than any
 * log of an earlier epoch. */
void replication_begin_reign(struct replication *replication, struct replication_actions *out)
{
    int64_t last_seq = chat_last_seq(replication->chat);
    uint64_t counted = replication_counted(replication, NULL);

    replication->role = ROLE_PRIMARY;
    replication->witnessed = replication->options.names == NULL || replication->options.majority ||
                             replication->gives_up || (counted & SERVER_BIT(replication->options.self));
    replication->counts = replication->witnessed;
    replication->gives_up = false;
    replication->reign_seq = last_seq + 1;
    replication->committed = replication->committed < last_seq ? replication->committed : last_seq;
    for (unsigned peer = first_peer(replication); peer <= SERVERS_MAX; peer = next_peer(replication, peer)) {
        enum member_state state = replication->answered & SERVER_BIT(peer) ? MEMBER_COUNTED : MEMBER_OUT;
        replication->members[peer] =
            (struct replication_member){state, .witness = counted & SERVER_BIT(peer)};
    }
    replication_add(out, REPLICATION_LEADING, NULL);
    append_in_sync_set(replication, out);
    for (unsigned peer = first_peer(replication); peer <= SERVERS_MAX; peer = next_peer(replication, peer)) {
        ping(replication, peer, out);
    }
}

static void hear_ack(struct replication *replication, const struct replication_note *note,
                     struct replication_actions *out)
{
    struct replication_member *member = &replication->members[note->from];

    if (note->seq > chat_last_seq(replication->chat)) {
        return; /* an impossible ACK */
    }
    bool counted = member->state == MEMBER_COUNTED && member->said_ms > 0;
    member->said_ms = note->said_ms;
    if (note->seq > member->acked) {
        member->acked = note->seq;
        member->waited_ms = 0;
    }
    if (member->state == MEMBER_JOINING && member->acked >= replication->committed &&
        member->acked >= replication->reign_seq) {
        member->state = MEMBER_COUNTED;
        replication_add(out, REPLICATION_RETURNED, NULL)->to = note->from;
        if (replication->options.names != NULL) {
            append_in_sync_set(replication, out);
        }
    }
    if (member->state == MEMBER_COUNTED && !counted) { /* it must know this before the first OK */
        ping(replication, note->from, out);
    }
    advance(replication, out);
}

/* Budhiraja et al.: a server that returns is given the state before it is a backup again. */
static void hear_fetch(struct replication *replication, const struct replication_note *note,
                       struct replication_actions *out)
{
    struct replication_member *member = &replication->members[note->from];
    bool has_change = replication_answer_fetch(replication, note, out);

    member->acked = has_change ? note->seq : CHANGE_NO_SEQ;
    member->waited_ms = 0;
    member->state = member->state == MEMBER_OUT ? MEMBER_JOINING : member->state;
}

void replication_hear_as_primary(struct replication *replication, const struct replication_note *note,
                                 struct replication_actions *out)
{
    if (note->type == NOTE_ACK) {
        hear_ack(replication, note, out);
    } else if (note->type == NOTE_FETCH) {
        hear_fetch(replication, note, out);
    }
}

/* Returns true if the peer has owed an acknowledgement for too long. */
static bool is_silent(struct replication *replication, struct replication_member *member, uint64_t passed_ms,
                      uint64_t slept_ms)
{
    bool owes = member->state != MEMBER_OUT && member->acked < chat_last_seq(replication->chat);

    member->waited_ms =
        owes && slept_ms < replication->options.patience_ms ? member->waited_ms + passed_ms : 0;
    return slept_ms == 0 && member->waited_ms >= replication->options.patience_ms &&
           !replication->options.never_drops;
}

void replication_tick_primary(struct replication *replication, uint64_t passed_ms, uint64_t slept_ms,
                              struct replication_actions *out)
{
    bool dropped = false;

    for (unsigned peer = first_peer(replication); peer <= SERVERS_MAX; peer = next_peer(replication, peer)) {
        struct replication_member *member = &replication->members[peer];
        if (is_silent(replication, member, passed_ms, slept_ms)) {
            if (!replication->witnessed && member->witness) { /* a needed witness cannot be dropped */
                replication_begin_takeover(replication, out);
                return;
            }
            dropped |= member->state == MEMBER_COUNTED;
            *member = (struct replication_member){.state = MEMBER_OUT, .witness = member->witness};
            replication_add(out, REPLICATION_DROPPED, NULL)->to = peer;
        }
        ping(replication, peer, out);
    }
    if (dropped && replication->options.names != NULL) {
        append_in_sync_set(replication, out);
    }
    advance(replication, out);
}
