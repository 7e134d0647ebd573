/* The messages and actions of the two rules that choose a leader, bully.c and lease.c.
 *
 * Servers are numbered from 1 to SERVERS_MAX by their positions in SERVERS, which are also their first
 * ranks. */
#ifndef ORDEM_COORDINATION_H
#define ORDEM_COORDINATION_H

#include "common/memory.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>

#define SERVERS_MAX 63 /* a set of servers must fit into a uint64_t */
#define NO_SERVER   0

/* Sets of servers are bit masks. */
#define SERVER_BIT(server) (UINT64_C(1) << (server))

/* An epoch is the time in which one server leads, and its number. Epochs grow, and no two servers use the
 * same one. With elections, epoch % EPOCHS_APART is the leader's number. */
#define EPOCHS_APART   (SERVERS_MAX + 1)
#define EPOCH_MAX      (INT64_C(1) << 62) /* far beyond any real count of epochs */
#define EPOCH_JUMP_MAX (INT64_C(1000000) * EPOCHS_APART)

/* Rejects an epoch more than a million elections above `known`. Epochs never go back, so one near EPOCH_MAX
 * would prevent all later elections. A server that knows no epoch yet must accept a larger jump. */
static inline bool epoch_is_credible(int64_t known, int64_t claimed)
{
    if (known == 0) {
        return claimed <= EPOCH_MAX / 2;
    }
    return claimed - known <= EPOCH_JUMP_MAX && claimed < EPOCH_MAX - EPOCH_JUMP_MAX;
}

/* One tick adds at most this to a time-out. A process that was paused must not conclude that the others were
 * silent. */
#define TICK_MAX_MS 100

enum coordination_message_type {
    MESSAGE_LIST,        /* from the reference server: the live servers */
    MESSAGE_ELECTION,    /* a weaker server holds an election */
    MESSAGE_ELECTION_OK, /* a stronger server answers the election */
    MESSAGE_COORDINATOR, /* the sender leads */
    MESSAGE_DEPOSED,     /* from the replication: a higher epoch exists */
    MESSAGE_LOCK,        /* from the volume: the content of leader.lock */
};

/* The content of leader.lock. */
struct lock {
    unsigned owner; /* NO_SERVER: there is no such file yet, or its owner has left */
    int64_t epoch;  /* the owner's; the file calls it `fence` */
    int64_t beat;   /* grows with every renewal */
};

static inline bool lock_equal(const struct lock *a, const struct lock *b)
{
    return a->owner == b->owner && a->epoch == b->epoch && a->beat == b->beat;
}

struct coordination_message {
    enum coordination_message_type type;
    unsigned from;
    int64_t epoch;       /* MESSAGE_COORDINATOR: the sender's epoch; MESSAGE_DEPOSED: the higher epoch */
    uint64_t servers;    /* MESSAGE_LIST: the set of live servers */
    uint64_t swapped;    /* MESSAGE_LIST: see stronger_servers */
    struct lock lock;    /* MESSAGE_LOCK: the content of the file */
    uint64_t timeout_ms; /* MESSAGE_LIST: all on the list were alive within this time; 0 if that is unknown */
};

/* Returns the servers with a lower rank than `self`. At first, these are the ones with a lower number. A
 * server that returns with a new rank changes places with others, and `swapped` has those that have changed
 * places with `self`. Example: server1 returns with rank 4. Then server3's `swapped` is {1}, and its result
 * is {2}. */
static inline uint64_t stronger_servers(unsigned self, uint64_t swapped)
{
    uint64_t lower_numbers = SERVER_BIT(self) - 1;

    return lower_numbers ^ swapped;
}

enum coordination_type {
    COORDINATION_SEND,      /* send `message` to server `to` */
    COORDINATION_READ_LOCK, /* read leader.lock; answer with MESSAGE_LOCK */
    COORDINATION_SWAP_LOCK, /* atomically replace `found` by `wanted`; answer with MESSAGE_LOCK */
    COORDINATION_LEAD,      /* take over with the unique `epoch` */
    COORDINATION_STEP_DOWN, /* stop taking writes */
};

struct coordination {
    enum coordination_type type;
    unsigned to;
    struct coordination_message message;
    struct lock found, wanted;
    int64_t epoch;
};

/* Actions for the caller to carry out in order. Initialise with zeros. */
struct coordinations {
    struct coordination *items; /* owned */
    size_t count, capacity;
};

static inline void coordination_add(struct coordinations *list, struct coordination action)
{
    *memory_add(list->items, list->count, list->capacity) = action;
}

static inline void coordination_free(struct coordinations *list)
{
    free(list->items);
    *list = (struct coordinations){0};
}

#endif
