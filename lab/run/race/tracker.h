/* The writes of a race, and the order in which each replica applied them, according to the logs. */
#ifndef ORDEM_TRACKER_H
#define ORDEM_TRACKER_H

#include "common/json/json.h"

/* The first two writes race for one key. The third has another key. */
enum race_write { WRITE_FIRST, WRITE_SECOND, WRITE_THIRD, RACE_WRITES };

/* The command SET key value. In the chat, the key is a channel. */
struct race_set {
    const char *key, *value;
};

struct tracked_replica {
    const char *name;
    bool has_applied[RACE_WRITES];
    bool has_discarded[RACE_WRITES]; /* its rule has refused that write */
    bool has_lost[RACE_WRITES];      /* the network lost a packet with that write */
    unsigned steps;                  /* how often it has received, held back or delivered any command */
    unsigned *order;                 /* the writes that it applied, with repetitions; owned */
    size_t count, capacity;
};

/* Initialise with zeros, set `sets`, and add the replicas. */
struct tracker {
    const struct race_set *sets;      /* one for each write */
    struct tracked_replica *replicas; /* owned */
    size_t replica_count, replica_capacity;
    bool is_shared; /* the servers have one copy of the data, which is replicas[0] */
    bool is_sent[RACE_WRITES];
    unsigned answers;         /* that clients have logged for writes of the racing key */
    int64_t seq[RACE_WRITES]; /* the place in the total order; 0 if unknown */
};

/* `name` must outlive the tracker. */
void tracker_add_replica(struct tracker *tracker, const char *name);

/* Counts a log line. */
void tracker_add(struct tracker *tracker, const struct json_object *line);

/* The number of writes that were sent. */
unsigned tracker_count_sent(const struct tracker *tracker);

/* True if all replicas have applied the write. */
bool tracker_has_arrived(const struct tracker *tracker, enum race_write write);

/* True if each replica has applied or discarded each write that was sent. */
bool tracker_is_final(const struct tracker *tracker);

/* The value of the racing write that a replica applied last, or nullptr. */
const char *tracker_winner(const struct tracker *tracker, const struct tracked_replica *replica);

/* True if all replicas have applied both racing writes, and end with different values. */
bool tracker_has_diverged(const struct tracker *tracker);

static inline const struct tracked_replica *tracker_last_replica(const struct tracker *tracker)
{
    return &tracker->replicas[tracker->replica_count - 1];
}

void tracker_free(struct tracker *tracker);

#endif
