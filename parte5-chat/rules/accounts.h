/* The rate limit for password guesses; see accounts.c. The hashes are in the chat's state, and passwords.c
 * checks them. */
#ifndef ORDEM_ACCOUNTS_H
#define ORDEM_ACCOUNTS_H

#include "common/base/text.h"

#define ACCOUNTS_SLOTS       4096
#define ACCOUNTS_FREE_TRIES  3
#define ACCOUNTS_WAIT_MAX_MS 30000

struct accounts_slot {
    uint64_t failures;
    uint64_t free_ms; /* the earliest time for the next attempt */
};

/* Initialise with zeros, except for the seed. */
struct accounts {
    uint64_t seed;                              /* for the hash; must be unpredictable */
    struct accounts_slot slots[ACCOUNTS_SLOTS]; /* indexed by the hash of a name */
};

/* Returns the time until a password for this name may be checked. It does not depend on whether the user
 * exists. */
uint64_t accounts_wait_ms(const struct accounts *accounts, struct text user, uint64_t now_ms);

/* Records the result of a password check. */
void accounts_record(struct accounts *accounts, struct text user, bool right, uint64_t now_ms);

#endif
