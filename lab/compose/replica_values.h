/* The values that the replicas of a running group hold, as far as the group's log shows them. The guide
 * prints them in the terminal of `docker compose up`:
 *
 *     node1       node2       node3
 *     x is 2      x is 2      x is 1
 *     ✗ the replicas differ now
 *
 * This is not a verdict: a write may still be on its way. The memory is fixed, whatever the group writes. */
#ifndef ORDEM_REPLICA_VALUES_H
#define ORDEM_REPLICA_VALUES_H

#include "common/message.h"
#include "lab/compose/containers.h"
#include "lab/report/report_page.h"

#define VALUES_KEYS_MAX 64 /* a further key replaces the one that was written longest ago */

struct held_value {
    enum { VALUE_UNKNOWN, VALUE_NOT_SET, VALUE_KNOWN } state;
    uint64_t hash;      /* of the whole value */
    char beginning[96]; /* as a user types it; more than a column shows */
};

struct watched_key {
    char name[MESSAGE_KEY_MAX + 1];
    uint64_t change; /* the number of its latest change */
    struct held_value values[RACE_REPLICAS_MAX];
};

struct watched_replica {
    const char *name;
    int64_t deliveries;    /* its latest ordem_local */
    int64_t seq, epoch;    /* of the latest command in its store; LOG_RECORD_NO_NUMBER if unknown */
    bool lacks_other_keys; /* the log shows that it holds no key outside the list */
};

/* Initialise with zeros. */
struct replica_values {
    int64_t changed_us; /* the time of the latest change */

    /* Private. */

    struct watched_replica replicas[RACE_REPLICAS_MAX];
    size_t replica_count;
    struct watched_key keys[VALUES_KEYS_MAX];
    size_t key_count;
    uint64_t changes, printed_changes;
};

/* Adds a column, if the screen has room for it. `name` must outlive the table. */
void replica_values_watch(struct replica_values *table, const char *name);

/* Counts a line of the group's log. The lines must come in their order. */
void replica_values_add(struct replica_values *table, const struct log_record *line);

/* Prints the keys that have changed since the last call, and older ones that still differ. Prints nothing if
 * no key has changed. `folder` is the group's. */
void replica_values_print(struct replica_values *table, const char *folder, const struct page *page);

#endif
