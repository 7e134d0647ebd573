/* Log transfer: how one server continues the log of another.
 *
 * After a crash or a partition, a server's log may end with changes that the new primary lacks. The server
 * finds the common prefix by binary search and keeps it. It removes a change only after the peer has sent a
 * different one with the same seq. An answer that merely lacks the change may be outdated. */
#include "parte5-chat/rules/replication_parts.h"

/* ---- sending changes ---- */

bool replication_answer_fetch(struct replication *replication, const struct replication_note *fetch,
                              struct replication_actions *out)
{
    const struct change_list *all = &replication->chat->changes;
    size_t most =
        replication->options.fetch_max > 0 ? replication->options.fetch_max : REPLICATION_CHANGES_MAX;
    bool has_change = chat_has(replication->chat, fetch->seq, fetch->last_epoch);
    struct replication_note *note = replication_send(replication, fetch->from, NOTE_CHANGES, out);

    note->whole = !has_change;
    if (has_change) {
        note->after_seq = fetch->seq;
        note->after_epoch = fetch->last_epoch;
    }
    for (size_t i = change_list_below(all, note->after_seq + 1); i < all->count && note->changes.count < most;
         i++) {
        change_list_add(&note->changes, all->items[i]);
    }
    return has_change;
}

/* ---- fetching changes ---- */

/* Returns the end of this log, or the midpoint of the search. */
static int64_t seq_to_ask(const struct replication *replication)
{
    if (replication->disputed == 0) {
        return chat_last_seq(replication->chat);
    }
    INVARIANT(replication->agreed < replication->disputed); /* the logs diverge between these two */
    return replication->agreed + (replication->disputed - replication->agreed) / 2;
}

void replication_fetch(struct replication *replication, unsigned from, struct replication_actions *out)
{
    const struct change_list *all = &replication->chat->changes;
    struct replication_note *note = replication_send(replication, from, NOTE_FETCH, out);

    note->seq = seq_to_ask(replication);
    size_t below = change_list_below(all, note->seq);
    note->last_epoch = below < all->count ? all->items[below]->epoch : 0;
}

/* Checks that the changes have no gap, and no epoch above the sender's. */
static bool is_valid(const struct replication_note *note)
{
    int64_t seq = note->after_seq;
    int64_t epoch = note->after_epoch;

    for (size_t i = 0; i < note->changes.count; i++) {
        const struct change *change = note->changes.items[i];
        if (change->seq - 1 != seq || change->epoch < epoch || change->epoch > note->epoch) {
            return false;
        }
        seq = change->seq;
        epoch = change->epoch;
    }
    bool from_the_beginning = note->after_seq == CHANGE_NO_SEQ && note->after_epoch == 0;
    return note->changes.count <= REPLICATION_CHANGES_MAX && seq < INT64_MAX &&
           (from_the_beginning || !note->whole);
}

/* Sets aside the changes after `seq`. */
static void cut(struct replication *replication, int64_t seq, struct replication_actions *out)
{
    const struct change_list *all = &replication->chat->changes;
    struct replication_note *note = &replication_add(out, REPLICATION_CUT, NULL)->note;

    note->seq = seq;
    change_list_copy(&note->changes, all, change_list_below(all, seq + 1));
    chat_cut(replication->chat, seq);
}

static void append(struct replication *replication, const struct change_list *changes, size_t from,
                   struct replication_actions *out)
{
    if (changes->items[from]->seq <= chat_last_seq(replication->chat)) {
        cut(replication, changes->items[from]->seq - 1, out);
    }
    for (size_t i = from; i < changes->count; i++) {
        replication_add(out, REPLICATION_RECORD, changes->items[i]);
        chat_apply(replication->chat, changes->items[i]);
    }
}

enum logs_relation replication_install(struct replication *replication, const struct replication_note *note,
                                       struct replication_actions *out)
{
    const struct chat *chat = replication->chat;
    const struct change_list *changes = &note->changes;
    int64_t shared = note->after_seq;
    size_t known = 0;

    INVARIANT(replication->role != ROLE_PRIMARY); /* a primary only appends its own changes */
    if (!is_valid(note) || !chat_has(chat, note->after_seq, note->after_epoch)) {
        return LOGS_APART;
    }
    if (note->whole) {
        replication->disputed = seq_to_ask(replication);
    }
    while (known < changes->count &&
           chat_has(chat, changes->items[known]->seq, changes->items[known]->epoch)) {
        shared = changes->items[known]->seq;
        known++;
    }
    if (known < changes->count) {
        append(replication, changes, known, out);
        shared = chat_last_seq(chat);
    }
    INVARIANT(chat_last_epoch(chat) <= replication->epoch); /* the log has no epoch above the promise */
    bool joined = shared == chat_last_seq(chat);
    replication->agreed = MAX(replication->agreed, shared);
    if (joined || replication->agreed >= replication->disputed) { /* the search is over */
        replication->agreed = replication->disputed = 0;
    }
    return joined ? LOGS_JOINED : LOGS_SEARCHING;
}
