/* The writes of a race, and the order in which each replica applied them, according to the logs. */
#ifndef ORDEM_TALLY_H
#define ORDEM_TALLY_H

#include "common/json/json.h"

/* The first two writes race for one key. The third has another key. */
enum race_write { WRITE_FIRST, WRITE_SECOND, WRITE_THIRD, RACE_WRITES };

/* The command SET key value. In the chat, the key is a channel. */
struct race_set {
    const char *key, *value;
};

struct tally_replica {
    const char *name;
    bool has_applied[RACE_WRITES];
    bool has_discarded[RACE_WRITES]; /* its rule has refused that write */
    bool has_lost[RACE_WRITES];      /* the network lost a packet with that write */
    unsigned steps;                  /* how often it has received, held back or delivered any command */
    unsigned *order;                 /* the writes that it applied, with repetitions; owned */
    size_t count, capacity;
};

/* Initialise with zeros, set `sets`, and add the replicas. */
struct tally {
    const struct race_set *sets;    /* one for each write */
    struct tally_replica *replicas; /* owned */
    size_t replica_count, replica_capacity;
    bool is_shared; /* the servers have one copy of the data, which is replicas[0] */
    bool is_sent[RACE_WRITES];
    unsigned answers;         /* that clients have logged for writes of the racing key */
    int64_t seq[RACE_WRITES]; /* the place in the total order; 0 if unknown */
};

/* `name` must outlive the tally. */
void tally_add_replica(struct tally *tally, const char *name);

/* Counts a log line. */
void tally_add(struct tally *tally, const struct json_object *line);

/* The number of writes that were sent. */
unsigned tally_count_sent(const struct tally *tally);

/* True if all replicas have applied the write. */
bool tally_has_arrived(const struct tally *tally, enum race_write write);

/* True if each replica has applied or discarded each write that was sent. */
bool tally_is_final(const struct tally *tally);

/* The value of the racing write that a replica applied last, or NULL. */
const char *tally_winner(const struct tally *tally, const struct tally_replica *replica);

/* True if all replicas have applied both racing writes, and end with different values. */
bool tally_has_diverged(const struct tally *tally);

static inline const struct tally_replica *tally_last_replica(const struct tally *tally)
{
    return &tally->replicas[tally->replica_count - 1];
}

void tally_free(struct tally *tally);

#endif
