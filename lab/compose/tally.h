/* The writes of a race, and the order in which each replica applied them, according to the group's log. */
#ifndef ORDEM_TALLY_H
#define ORDEM_TALLY_H

#include "lab/compose/group_log.h"

/* The first two writes race for one key. The third has another key. */
enum race_write { WRITE_FIRST, WRITE_SECOND, WRITE_THIRD, RACE_WRITES };

#define RACE_REPLICAS_MAX 5 /* more columns would not fit the screen */
#define RACE_CHANNEL      "demo"

struct tally_replica {
    const char *name;
    const char *target; /* where a client reaches it, or NULL */
    bool has_applied[RACE_WRITES];
    bool has_lost[RACE_WRITES]; /* the network lost a packet with that write */
    bool has_held_back;         /* its rule made a write wait */
    unsigned *order;            /* the writes that it applied, with repetitions; owned */
    size_t count, capacity;
    bool knows_network; /* it has logged new settings of the network since the owner cleared this */
};

/* Initialise with zeros, and name the replicas. */
struct tally {
    struct tally_replica replicas[RACE_REPLICAS_MAX];
    size_t replica_count;
    bool is_shared; /* the servers have one copy of the data, which is replicas[0] */
    bool is_sent[RACE_WRITES];
    unsigned answers;         /* that clients have logged for writes of the racing key */
    int64_t seq[RACE_WRITES]; /* the place in the total order; 0 if unknown */
};

/* The writes are k1 = A, k1 = B and k2 = C. Both results are static. */
const char *race_key(enum race_write write);
const char *race_value(enum race_write write);

/* Counts the log's latest line. Returns true if a replica has applied one more write. */
bool tally_add(struct tally *tally, const struct group_log *log);

/* The number of writes that were sent. */
unsigned tally_count_sent(const struct tally *tally);

/* True if all replicas have applied the write. */
bool tally_has_arrived(const struct tally *tally, enum race_write write);

/* The value of the racing write that a replica applied last, or NULL. */
const char *tally_winner(const struct tally_replica *replica);

/* True if all replicas have applied both racing writes, and end with different values. */
bool tally_has_diverged(const struct tally *tally);

static inline const struct tally_replica *tally_last_replica(const struct tally *tally)
{
    return &tally->replicas[tally->replica_count - 1];
}

void tally_free(struct tally *tally);

#endif
