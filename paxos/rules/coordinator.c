/* When is a write done?
 *
 * Rule: when every live store has committed it, after all of them have prepared it (Gray 1978; Bernstein,
 * Hadzilacos and Goodman 1987, chapter 8, write-all-available). A store that does not answer in time is left
 * out, and takes part again when it has copied the writes that it missed.
 *
 * Guarantees: every live store has every write that was finished, also after a crash of either. Does not
 * guarantee: that a write ends while no store is live, nor that a store knows that it was left out: a read
 * must name the last write that it has to see (store_may_read). The coordinator needs no disk, because the
 * writes are in the Paxos log. After a crash any learner sends the same writes with the same numbers, and
 * stores apply each once. Two coordinators may run at the same time, with different live stores.
 *
 * See "Why two-phase commit does not block here" in paxos/how-it-works.md.
 *
 * To break it: let coordinator_rejoin accept a store without comparing its last write. */
#include "paxos/rules/coordinator.h"

#include "common/invariant.h"

void coordinator_init(struct coordinator *coordinator, unsigned stores, uint64_t finished,
                      uint64_t timeout_ms)
{
    *coordinator = (struct coordinator){.stores = stores, .finished = finished, .timeout_ms = timeout_ms};
}

bool coordinator_begin(struct coordinator *coordinator, uint64_t number, uint64_t now_ms)
{
    if (coordinator->phase != COORDINATOR_IDLE || number <= coordinator->finished ||
        now_ms < coordinator->held_until_ms) {
        return false;
    }
    coordinator->phase = COORDINATOR_PREPARES;
    coordinator->number = number;
    coordinator->answered = 0;
    coordinator->deadline_ms = now_ms + coordinator->timeout_ms;
    return true;
}

uint32_t coordinator_unanswered(const struct coordinator *coordinator)
{
    return coordinator->phase == COORDINATOR_IDLE ? 0 : coordinator->live & ~coordinator->answered;
}

static bool end_phase(struct coordinator *coordinator, uint64_t now_ms)
{
    if (coordinator->live == 0 || coordinator_unanswered(coordinator) != 0) {
        return false;
    }
    /* A phase ends only when every live store has answered, and `finished` only grows. */
    INVARIANT((coordinator->live & ~coordinator->answered) == 0);
    INVARIANT(coordinator->number > coordinator->finished);
    coordinator->answered = 0;
    coordinator->deadline_ms = now_ms + coordinator->timeout_ms;
    if (coordinator->phase == COORDINATOR_PREPARES) {
        coordinator->phase = COORDINATOR_COMMITS;
    } else {
        coordinator->phase = COORDINATOR_IDLE;
        coordinator->finished = coordinator->number;
    }
    return true;
}

/* "Ready" ends phase 1 for a store, "done" ends phase 2, "unknown" leaves it out. If the first answer comes
 * after the deadline, as after a partition, the other stores get a new time-out. */
bool coordinator_answer(struct coordinator *coordinator, uint32_t store, uint64_t number,
                        enum store_answer answer, uint64_t now_ms)
{
    enum store_answer wanted = coordinator->phase == COORDINATOR_PREPARES ? STORE_READY : STORE_DONE;

    if (store == 0 || store > coordinator->stores || coordinator->phase == COORDINATOR_IDLE ||
        number != coordinator->number || !members_contain(coordinator->live, store)) {
        return false;
    }
    if (answer == STORE_UNKNOWN) {
        coordinator->live &= ~members_bit(store);
    } else if (answer == wanted) {
        if (coordinator->answered == 0 && now_ms >= coordinator->deadline_ms) {
            coordinator->deadline_ms = now_ms + coordinator->timeout_ms;
        }
        coordinator->answered |= members_bit(store);
    }
    return end_phase(coordinator, now_ms);
}

/* Leaves out the stores that missed the deadline, unless all did: at least one store stays live. */
bool coordinator_tick(struct coordinator *coordinator, uint64_t now_ms)
{
    if (coordinator->phase == COORDINATOR_IDLE || now_ms < coordinator->deadline_ms ||
        (coordinator->live & coordinator->answered) == 0) {
        return false;
    }
    coordinator->live &= coordinator->answered;
    INVARIANT(coordinator->live != 0);
    return end_phase(coordinator, now_ms);
}

bool coordinator_is_committed(const struct coordinator *coordinator, uint64_t number)
{
    return number <= coordinator->finished ||
           (number <= coordinator->number && coordinator->phase == COORDINATOR_COMMITS);
}

/* A store that rejoins during phase 2 missed phase 1. So it must already have the batch, and counts as having
 * answered. */
bool coordinator_rejoin(struct coordinator *coordinator, uint32_t store, uint64_t synchronized)
{
    bool commits = coordinator->phase == COORDINATOR_COMMITS;

    if (store == 0 || store > coordinator->stores ||
        synchronized < (commits ? coordinator->number : coordinator->finished)) {
        return false;
    }
    INVARIANT(synchronized >= coordinator->finished); /* every live store has every finished write */
    coordinator->live |= members_bit(store);
    if (commits) {
        coordinator->answered |= members_bit(store);
    }
    coordinator->held_until_ms = 0;
    return true;
}

void coordinator_hold(struct coordinator *coordinator, uint64_t now_ms)
{
    if (coordinator->held_until_ms == 0 || coordinator->held_at != coordinator->finished) {
        coordinator->held_until_ms = now_ms + coordinator->timeout_ms;
        coordinator->held_at = coordinator->finished;
    }
}
