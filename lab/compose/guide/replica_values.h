/* The steps and values of a running group's replicas, as far as the group's log shows them. key_verdict.h
 * compares them, and replica_table.h prints them. The memory is bounded, whatever the group writes. */
#ifndef ORDEM_REPLICA_VALUES_H
#define ORDEM_REPLICA_VALUES_H

#include "lab/compose/guide/watched_replica.h"

/* Initialise with zeros. The index of a key is also that in each replica's arrays. */
struct replica_values {
    struct watched_replica replicas[REPLICAS_MAX];
    size_t replica_count;
    bool has_positions; /* set by the caller: the part numbers all its commands in one sequence */
    struct watched_key {
        char name[MESSAGE_KEY_MAX + 1];
        int64_t rank;  /* of its newest write */
        bool has_news; /* it has changed since replica_values_mark_shown */
    } keys[KEYS_KEPT];
    size_t key_count;
    bool has_news;         /* true if that of any key is */
    bool has_dropped_news; /* a key with news is no longer kept */
    int64_t changed_us;    /* the time of the latest change */

    struct guests guests;
    struct numberer numberer;

    /* Private. */

    uint64_t step_count;
    int64_t write_count;
    const char *hidden_key;       /* or nullptr */
    int64_t hidden_rank;          /* of the newest write when that key was hidden */
    struct recent ranks;          /* the writes, each with its rank */
    struct recent forgotten_keys; /* the digests of the keys that were not kept */
};

/* Adds a replica, if there is room for it. `name` must outlive the values. */
void replica_values_watch(struct replica_values *values, const char *name);

/* Counts a line of the group's log. The lines must come in their order. */
void replica_values_add(struct replica_values *values, const struct log_record *line);

void replica_values_mark_shown(struct replica_values *values);

/* Keeps this key out of the tables until it is written again. `name` must outlive the values. */
void replica_values_hide(struct replica_values *values, const char *name);

bool replica_values_is_hidden(const struct replica_values *values, size_t key);

/* Forgets the steps of this key, and keeps its values. */
void replica_values_forget_steps(struct replica_values *values, const char *name);

void replica_values_free(struct replica_values *values);

#endif
