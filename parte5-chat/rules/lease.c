/* The question: how can there be at most one leader, even if a server is paused for any length of time?
 *
 * The rule: the leader holds a lease, leader.lock on the shared volume, and renews it. It stops serving if a
 * renewal is late. Only afterwards may another server take the lease (Gray and Cheriton 1989). A leader can
 * be paused between checking its clock and writing. So each owner begins the next epoch, and the volume
 * rejects writes of an earlier one: the epoch is a *fencing token*.
 *
 * It guarantees: at most one server may serve at any instant. Even with wrong clocks, no write of an earlier
 * leader counts after a later one has begun.
 *
 * It needs: an atomic compare-and-swap of leader.lock, and clock rates within drift_ppm. Clock readings need
 * not agree. The leader counts lease_ms from *before* its renewal. A follower counts a little longer, from
 * when it *saw* the renewal.
 *
 * It does not guarantee service: there is no leader while the volume is gone, or for one lease after a crash.
 *
 * To break it: in lease_may_serve, return lease->leading. A leader that wakes late then serves beside its
 * successor until its next tick, and only the fencing protects the files. To disable that too, return true
 * in lease_admits (for the real server: in owns_epoch of server_shared.c). */
#include "parte5-chat/rules/lease.h"

#include "common/invariant.h"

#define MILLION 1000000

void lease_init(struct lease *lease, const struct lease_options *options, uint64_t now_ms)
{
    *lease = (struct lease){.options = *options, .asked_ms = now_ms};
}

static void ask_to_read(struct lease *lease, uint64_t now_ms, struct coordinations *out)
{
    INVARIANT(lease->asked == LEASE_NOTHING); /* each answer of the volume belongs to one request */
    lease->asked = LEASE_READ;
    lease->asked_ms = now_ms;
    coordination_add(out, (struct coordination){.type = COORDINATION_READ_LOCK});
}

static void ask_to_swap(struct lease *lease, struct lock wanted, uint64_t now_ms, struct coordinations *out)
{
    INVARIANT(lease->asked == LEASE_NOTHING);
    INVARIANT(wanted.epoch >= lease->lock.epoch); /* the epoch never decreases */
    /* An epoch has one owner. */
    INVARIANT(wanted.epoch > lease->lock.epoch || lease->lock.owner == lease->options.self);
    lease->asked = LEASE_SWAP;
    lease->asked_ms = now_ms;
    lease->wanted = wanted;
    coordination_add(out, (struct coordination){.type = COORDINATION_SWAP_LOCK,
                                                .found = lease->lock,
                                                .wanted = wanted});
}

static void begin_epoch(struct lease *lease, struct coordinations *out)
{
    INVARIANT(!lease->leading && lease->lock.owner == lease->options.self);
    lease->leading = true;
    coordination_add(out, (struct coordination){.type = COORDINATION_LEAD, .epoch = lease->lock.epoch});
}

static void step_down(struct lease *lease, struct coordinations *out)
{
    if (lease->leading) {
        lease->leading = false;
        coordination_add(out, (struct coordination){.type = COORDINATION_STEP_DOWN});
    }
}

/* Returns how long the lock must stay unchanged before a follower takes it: one lease at the worst drift,
 * plus 2 ms for rounding. */
static uint64_t patience_ms(const struct lease_options *options)
{
    return options->lease_ms * (MILLION + options->drift_ppm) / (MILLION - options->drift_ppm) + 2;
}

/* A renewal counts from the moment of its request, and a late one is void. An ended epoch never resumes. */
static void hear_swapped(struct lease *lease, uint64_t now_ms, struct coordinations *out)
{
    bool taken = !lease->leading && lease->wanted.owner == lease->options.self;
    uint64_t valid_until_ms = lease->asked_ms + lease->options.lease_ms;

    if (taken && lease->wanted.beat == 0 && now_ms < valid_until_ms) {
        lease->valid_until_ms = valid_until_ms;
        begin_epoch(lease, out);
    } else if (lease->leading && now_ms < lease->valid_until_ms) {
        lease->valid_until_ms = valid_until_ms;
    } else {
        step_down(lease, out);
    }
}

static void hear_lock(struct lease *lease, const struct lock *lock, uint64_t now_ms,
                      struct coordinations *out)
{
    enum lease_question asked = lease->asked;

    lease->asked = LEASE_NOTHING;
    if (!lease->seen || !lock_equal(&lease->lock, lock)) {
        lease->seen = true;
        lease->lock = *lock;
        lease->seen_ms = now_ms;
    }
    if (asked == LEASE_SWAP && lock_equal(lock, &lease->wanted)) {
        hear_swapped(lease, now_ms, out);
    } else if (lock->owner != lease->options.self || lock->epoch != lease->wanted.epoch) {
        step_down(lease, out);
    }
}

void lease_hear(struct lease *lease, const struct coordination_message *message, uint64_t now_ms,
                struct coordinations *out)
{
    switch (message->type) {
    case MESSAGE_LOCK:
        if (lease->asked != LEASE_NOTHING) {
            hear_lock(lease, &message->lock, now_ms, out);
        }
        break;
    case MESSAGE_DEPOSED:
        step_down(lease, out);
        break;
    default: /* the other messages are for bully.c */
        break;
    }
}

/* The leader renews after a third of the lease, and steps down when it expires. */
static void renew(struct lease *lease, uint64_t now_ms, struct coordinations *out)
{
    if (now_ms >= lease->valid_until_ms) {
        step_down(lease, out);
    } else if (lease->asked == LEASE_NOTHING && now_ms - lease->asked_ms >= lease->options.lease_ms / 3) {
        struct lock wanted = lease->lock;
        wanted.beat++;
        ask_to_swap(lease, wanted, now_ms, out);
    }
}

/* A follower polls the lock, and takes it if it is free or has expired. */
static void watch(struct lease *lease, uint64_t now_ms, struct coordinations *out)
{
    bool free = lease->lock.owner == NO_SERVER || now_ms - lease->seen_ms >= patience_ms(&lease->options);

    if (lease->asked != LEASE_NOTHING) {
        return;
    }
    if (lease->seen && free && lease->lock.epoch < EPOCH_MAX) {
        ask_to_swap(lease, (struct lock){lease->options.self, lease->lock.epoch + 1, 0}, now_ms, out);
    } else {
        ask_to_read(lease, now_ms, out);
    }
}

void lease_tick(struct lease *lease, uint64_t now_ms, struct coordinations *out)
{
    if (lease->leading) {
        INVARIANT(lease->lock.owner == lease->options.self); /* a leader that sees another owner steps down */
        renew(lease, now_ms, out);
    } else {
        watch(lease, now_ms, out);
    }
}

bool lease_may_serve(const struct lease *lease, uint64_t now_ms)
{
    return lease->leading && now_ms < lease->valid_until_ms;
}

/* Releases the lock, so that the next leader need not wait. */
void lease_leave(struct lease *lease, uint64_t now_ms, struct coordinations *out)
{
    if (lease->leading && lease->asked == LEASE_NOTHING) {
        step_down(lease, out);
        ask_to_swap(lease, (struct lock){NO_SERVER, lease->lock.epoch, lease->lock.beat + 1}, now_ms, out);
    }
    step_down(lease, out);
}

bool lease_admits(int64_t *highest, int64_t epoch)
{
    if (epoch < *highest) {
        return false;
    }
    *highest = epoch;
    return true;
}
