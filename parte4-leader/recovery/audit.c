/* A leader that replaces another knows only what the followers tell it in time. That has two consequences,
 * and this file notices both.
 *
 * It may reuse an epoch and its numbers, so that a follower applies a mix of two leaders' updates. Followers
 * therefore compare a digest of their updates with the leader's. If it differs, the leader begins a new
 * epoch.
 *
 * It may lack updates that the old leader has acknowledged: the cost of asynchronous replication. A node that
 * has seen such an update logs the loss. */
#include "audit.h"

#include "common/base/min_max.h"
#include "common/base/random.h"
#include "common/base/words.h"
#include "common/memory.h"

#include <stdlib.h>

#define UNAPPLIED_MAX 4096

struct unapplied {
    struct recent_key id;
    int64_t epoch, seq;
};

/* ---- lost updates ---- */

/* The lowest and the highest number of some lost updates; zeros if there are none. */
struct loss {
    int64_t first, last;
};

/* Adds an update to `loss` if the store lacks it. That is unknown for an update before the store's
 * oldest id. */
static void check_update(const struct replica *replica, struct recent_key id, int64_t seq, struct loss *loss)
{
    int64_t oldest_seq = replica->applied_seq + 1;

    if (recent_count(&replica->applied) > 0) {
        recent_at(&replica->applied, 0, &oldest_seq);
    }
    if (seq >= oldest_seq && !recent_get(&replica->applied, id, NULL)) {
        loss->first = loss->first == 0 ? seq : MIN(loss->first, seq);
        loss->last = MAX(loss->last, seq);
    }
}

static void log_loss(struct replica *replica, struct loss loss)
{
    if (loss.first == 0) {
        return;
    }
    const char *numbers = loss.first == loss.last ? STRING_OF(N_("number %lld"), (long long)loss.first)
                                                  : STRING_OF(N_("numbers %lld to %lld"),
                                                              (long long)loss.first, (long long)loss.last);
    replica_log_loss(
        replica, LOG_ERROR,
        STRING_OF(N_("updates of an earlier leader are lost (%s), although clients may have got ok for them"),
                  numbers));
}

void audit_received(struct audit *audit, const struct message *update)
{
    if (update->epoch == audit->epoch && update->seq <= audit->verified_seq) {
        audit->verified_seq = 0; /* a new leader may have sent it: the next announcement tells */
    }
    if (update->epoch != MESSAGE_NO_EPOCH && audit->unapplied_count < UNAPPLIED_MAX) {
        struct unapplied entry = {recent_key_of(update->message_uuid), update->epoch, update->seq};
        *memory_add(audit->unapplied, audit->unapplied_count, audit->unapplied_capacity) = entry;
    }
}

/* Most updates are applied as they arrive. audit_tick removes the others. */
static void forget_if_newest(struct audit *audit, const struct message *update)
{
    size_t count = audit->unapplied_count;

    if (count > 0 && recent_key_equal(recent_key_of(update->message_uuid), audit->unapplied[count - 1].id)) {
        audit->unapplied_count--;
    }
}

/* True if the store has passed this update, and so will not get it later. */
static bool is_passed(const struct audit *audit, const struct unapplied *entry)
{
    return entry->epoch < audit->epoch || (entry->epoch == audit->epoch && entry->seq <= audit->verified_seq);
}

void audit_tick(struct audit *audit)
{
    struct loss loss = {0};
    size_t kept = 0;

    for (size_t i = 0; i < audit->unapplied_count; i++) {
        const struct unapplied *entry = &audit->unapplied[i];
        if (is_passed(audit, entry)) {
            check_update(audit->replica, entry->id, entry->seq, &loss);
        } else if (!recent_get(&audit->replica->applied, entry->id, NULL)) {
            audit->unapplied[kept++] = *entry;
        }
    }
    audit->unapplied_count = kept;
    log_loss(audit->replica, loss);
}

/* ---- the digest ---- */

/* A sum ignores the order of the updates. So a new epoch does not hide a rule that delivers out of order. */
static void add_to_digest(struct store_summary *store, struct text id)
{
    if (store->digest != SUMMARY_UNKNOWN) {
        store->digest = summary_add(store->digest, random_mix(random_hash(id), 0));
    }
}

static void check_claim(struct audit *audit)
{
    struct replica *replica = audit->replica;

    if (!audit->has_claim || replica->applied_seq < audit->claimed_seq) {
        return;
    }
    audit->has_claim = false;
    if (replica->applied_seq > audit->claimed_seq) {
        return; /* later updates have overtaken the announcement */
    }
    if (replica->links.recovery.store.digest == audit->claimed_digest) {
        audit->verified_seq = audit->claimed_seq;
    } else {
        recovery_dispute(&replica->links.recovery, audit->epoch, audit->claimed_seq);
    }
}

void audit_applied(struct audit *audit, const struct message *update)
{
    forget_if_newest(audit, update);
    add_to_digest(&audit->replica->links.recovery.store, update->message_uuid);
    check_claim(audit);
}

/* A lagging node keeps the earlier claim. It would never reach one that each announcement moves on. */
void audit_announcement(struct audit *audit, const struct recovery_note *note)
{
    bool has_digests = note->store.digest != SUMMARY_UNKNOWN &&
                       audit->replica->links.recovery.store.digest != SUMMARY_UNKNOWN;
    bool has_earlier_claim = audit->has_claim && audit->claimed_seq < note->seq;

    if (has_digests && note->epoch == audit->epoch && !has_earlier_claim) {
        audit->has_claim = true;
        audit->claimed_seq = note->seq;
        audit->claimed_digest = note->store.digest;
        check_claim(audit);
    }
}

/* ---- a new state ---- */

static void begin_state(struct audit *audit, int64_t epoch, int64_t digest)
{
    audit->epoch = epoch;
    audit->has_claim = false;
    audit->verified_seq = 0;
    audit->replica->links.recovery.store.digest = digest;
}

/* The log needs no digest, because followers copy the leader's with the state of each new epoch. */
void audit_own_state(struct audit *audit, int64_t epoch)
{
    struct replica *replica = audit->replica;
    int64_t seq;

    begin_state(audit, epoch, 0);
    for (size_t i = 0; i < recent_count(&replica->applied); i++) {
        struct uuid id = uuid_format(recent_at(&replica->applied, i, &seq).bytes);
        add_to_digest(&replica->links.recovery.store, text_of(id.text));
    }
}

void audit_peer_state(struct audit *audit, const struct recovery_note *state, const struct recent *earlier)
{
    struct loss loss = {0};
    int64_t seq;

    begin_state(audit, state->epoch, state->store.digest);
    for (size_t i = 0; i < recent_count(earlier); i++) {
        struct recent_key id = recent_at(earlier, i, &seq);
        check_update(audit->replica, id, seq, &loss);
    }
    log_loss(audit->replica, loss);
}

void audit_free(struct audit *audit)
{
    free(audit->unapplied);
}
