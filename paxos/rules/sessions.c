#include "paxos/rules/sessions.h"

#include "common/invariant.h"
#include "common/memory.h"

#include <stdlib.h>
#include <string.h>

#define CAPACITY_MIN 16

/* ---- the hash table: its chains link the slots of the ring ---- */

/* Mixes the bits as SplitMix64 does, so that consecutive timestamps fall into different buckets. */
static size_t bucket_of(const struct sessions *sessions, struct session session)
{
    uint64_t mixed = session.client + session.timestamp * UINT64_C(0x9E3779B97F4A7C15);

    mixed = (mixed ^ mixed >> 30) * UINT64_C(0xBF58476D1CE4E5B9);
    mixed = (mixed ^ mixed >> 27) * UINT64_C(0x94D049BB133111EB);
    return (size_t)(mixed ^ mixed >> 31) & (sessions->capacity - 1);
}

static size_t slot_of(const struct sessions *sessions, uint64_t number)
{
    return (size_t)(number - 1) & (sessions->capacity - 1);
}

static void link_in(struct sessions *sessions, size_t slot)
{
    uint32_t *bucket = &sessions->buckets[bucket_of(sessions, sessions->ring[slot])];

    sessions->next[slot] = *bucket;
    *bucket = (uint32_t)slot + 1;
}

static void unlink_oldest(struct sessions *sessions, size_t slot)
{
    uint32_t *link = &sessions->buckets[bucket_of(sessions, sessions->ring[slot])];

    while (*link != slot + 1) {
        link = &sessions->next[*link - 1];
    }
    *link = sessions->next[slot];
}

/* Returns 1 + the slot of a command, or 0 if it is not known. */
static uint32_t find_place(const struct sessions *sessions, struct session session)
{
    if (sessions->capacity == 0) {
        return 0;
    }
    uint32_t place = sessions->buckets[bucket_of(sessions, session)];
    while (place != 0 && (sessions->ring[place - 1].client != session.client ||
                          sessions->ring[place - 1].timestamp != session.timestamp)) {
        place = sessions->next[place - 1];
    }
    return place;
}

/* Doubles the ring. Its entries keep their places, because the ring wraps around only at its full size. */
static void grow(struct sessions *sessions)
{
    size_t old = sessions->capacity;
    size_t capacity = old == 0 ? CAPACITY_MIN : 2 * old;

    sessions->ring = memory_resize(sessions->ring, capacity * sizeof *sessions->ring);
    sessions->digests = memory_resize(sessions->digests, capacity * sizeof *sessions->digests);
    sessions->next = memory_resize(sessions->next, capacity * sizeof *sessions->next);
    free(sessions->buckets);
    sessions->buckets = memory_new_zeroed(capacity, sizeof *sessions->buckets);
    sessions->capacity = capacity;
    for (uint64_t i = sessions->forgotten + 1; i <= sessions->noted; i++) {
        link_in(sessions, slot_of(sessions, i));
    }
}

/* ---- commands ---- */

bool sessions_note(struct sessions *sessions, uint64_t client, uint64_t timestamp)
{
    struct session session = {client, timestamp};

    if (find_place(sessions, session) != 0) {
        return false;
    }
    while (sessions->noted >= sessions->capacity && sessions->capacity < SESSIONS_MAX) {
        grow(sessions);
    }
    size_t slot = slot_of(sessions, sessions->noted + 1);
    if (sessions->noted - sessions->forgotten == SESSIONS_MAX) {
        unlink_oldest(sessions, slot);
        sessions->forgotten++;
    }
    sessions->noted++;
    sessions->ring[slot] = session;
    sessions->digests[slot] = 0;
    link_in(sessions, slot);
    /* No remembered command is overwritten. */
    INVARIANT(sessions->noted - sessions->forgotten <= sessions->capacity);
    return true;
}

bool sessions_has(const struct sessions *sessions, struct session session)
{
    return find_place(sessions, session) != 0;
}

void sessions_set_digest(struct sessions *sessions, struct session session, uint32_t digest)
{
    uint32_t place = find_place(sessions, session);

    if (place != 0) {
        sessions->digests[place - 1] = digest;
    }
}

uint32_t sessions_get_digest(const struct sessions *sessions, struct session session)
{
    uint32_t place = find_place(sessions, session);

    return place != 0 ? sessions->digests[place - 1] : 0;
}

struct session sessions_get(const struct sessions *sessions, uint64_t number)
{
    return sessions->ring[slot_of(sessions, number)];
}

void sessions_forget(struct sessions *sessions, uint64_t noted)
{
    sessions->noted = sessions->forgotten = noted;
}

/* ---- copies ---- */

void sessions_copy(struct sessions *to, const struct sessions *from)
{
    sessions_free(to);
    if (from->capacity > 0) {
        to->ring = memory_new(from->capacity * sizeof *to->ring);
        to->digests = memory_new(from->capacity * sizeof *to->digests);
        to->next = memory_new(from->capacity * sizeof *to->next);
        to->buckets = memory_new(from->capacity * sizeof *to->buckets);
        memcpy(to->ring, from->ring, from->capacity * sizeof *to->ring);
        memcpy(to->digests, from->digests, from->capacity * sizeof *to->digests);
        memcpy(to->next, from->next, from->capacity * sizeof *to->next);
        memcpy(to->buckets, from->buckets, from->capacity * sizeof *to->buckets);
    }
    to->capacity = from->capacity;
    to->noted = from->noted;
    to->forgotten = from->forgotten;
}

void sessions_free(struct sessions *sessions)
{
    free(sessions->ring);
    free(sessions->digests);
    free(sessions->next);
    free(sessions->buckets);
    *sessions = (struct sessions){0};
}
