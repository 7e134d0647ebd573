/* Detects retries: remembers client and timestamp of the last SESSIONS_MAX commands (van Renesse and
 * Altinbuken 2015, section 4: at most once). Timestamps may come in any order. An older retry counts as a new
 * command. This is part of the replicated state, so it must not depend on chance or time. */
#ifndef ORDEM_PAXOS_SESSIONS_H
#define ORDEM_PAXOS_SESSIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SESSIONS_MAX (UINT64_C(1) << 20) /* 28 MiB at most */

struct session {
    uint64_t client, timestamp;
};

/* Initialise with zeros. */
struct sessions {
    uint64_t noted;       /* the number of commands noted so far */
    uint64_t forgotten;   /* the number of old commands that were dropped */
    struct session *ring; /* command n is at (n - 1) % capacity; all arrays are owned */
    uint32_t *digests;    /* for each slot: the digest of its command, or 0 if that is unknown */
    uint32_t *next;       /* for each slot: 1 + the next slot of its bucket, or 0 */
    uint32_t *buckets;    /* 1 + the first slot of each bucket, or 0 */
    size_t capacity;      /* a power of two, or 0 */
};

/* Remembers a command. Returns false, and changes nothing, if the command is known already. */
bool sessions_note(struct sessions *sessions, uint64_t client, uint64_t timestamp);

/* True if the table remembers this command. */
bool sessions_has(const struct sessions *sessions, struct session session);

/* A digest of a command's content tells a retry from a different command with the same client and timestamp.
 * The first function does nothing for an unknown command. The second returns 0 if no digest was set:
 * a checkpoint from before version 2.0.0 has none. */
void sessions_set_digest(struct sessions *sessions, struct session session, uint32_t digest);
uint32_t sessions_get_digest(const struct sessions *sessions, struct session session);

/* Returns the command of that number, from `forgotten` + 1 to `noted`. */
struct session sessions_get(const struct sessions *sessions, uint64_t number);

/* Makes an empty table continue after command number `noted`. */
void sessions_forget(struct sessions *sessions, uint64_t noted);

void sessions_copy(struct sessions *to, const struct sessions *from);

void sessions_free(struct sessions *sessions);

#endif
