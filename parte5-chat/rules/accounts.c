/* The question: how can a server slow down password guessing without slowing down other requests?
 *
 * The rule: after ACCOUNTS_FREE_TRIES wrong passwords for a name, each further one doubles the delay before
 * the next check, up to ACCOUNTS_WAIT_MAX_MS. The right password resets the count.
 *
 * It guarantees: bounded memory, because names are hashed into a fixed table; and answers that do not reveal
 * which users exist.
 *
 * It does not guarantee that only the guesser waits. The real user waits too, as do names with the same hash.
 * That is why the delay is short. A new leader starts counting at zero.
 *
 * To break it: count only names that exist. The delay then reveals them. */
#include "parte5-chat/rules/accounts.h"

#include "common/base/random.h"

#include <sys/param.h>

#define WAIT_BASE_MS  UINT64_C(500) /* the first delay is twice as long */
#define DOUBLINGS_MAX 16            /* more than enough to reach ACCOUNTS_WAIT_MAX_MS */

static unsigned slot_of(const struct accounts *accounts, struct text user)
{
    return (unsigned)(random_mix(accounts->seed, random_hash(user)) % ACCOUNTS_SLOTS);
}

uint64_t accounts_wait_ms(const struct accounts *accounts, struct text user, uint64_t now_ms)
{
    const struct accounts_slot *slot = &accounts->slots[slot_of(accounts, user)];

    return slot->free_ms > now_ms ? slot->free_ms - now_ms : 0;
}

void accounts_record(struct accounts *accounts, struct text user, bool right, uint64_t now_ms)
{
    struct accounts_slot *slot = &accounts->slots[slot_of(accounts, user)];

    if (right) {
        *slot = (struct accounts_slot){0};
        return;
    }
    slot->failures++;
    if (slot->failures > ACCOUNTS_FREE_TRIES) {
        uint64_t doublings = slot->failures - ACCOUNTS_FREE_TRIES;
        uint64_t wait_ms = WAIT_BASE_MS << MIN(doublings, DOUBLINGS_MAX);
        slot->free_ms = now_ms + MIN(wait_ms, ACCOUNTS_WAIT_MAX_MS);
    }
}
