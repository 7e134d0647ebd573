/* The deliveries and values of a running group's replicas, as far as the group's log shows them.
 * replica_table.h prints them. The memory is bounded, whatever the group writes. */
#ifndef ORDEM_REPLICA_VALUES_H
#define ORDEM_REPLICA_VALUES_H

#include "common/base/recent.h"
#include "common/message.h"
#include "lab/logs/log_record.h"

#define REPLICAS_MAX    5    /* more columns would not fit the screen */
#define KEYS_KEPT       64   /* a further key replaces the one that was written longest ago */
#define DELIVERIES_KEPT 4    /* of each key, at each replica */
#define VALUE_KEPT      1024 /* bytes; a digest stands for the rest */

/* Two SETs of the same value are two writes. */
struct write {
    struct uuid id;
    int64_t age_rank; /* writes count from 1, in the order of their first delivery at any replica */
    int64_t seq;      /* LOG_RECORD_NO_NUMBER if the rule gives none */
    char value[VALUE_KEPT + sizeof " 0123456789abcdef"]; /* as a user types it */
};

enum value_state {
    VALUE_NOT_SET,
    VALUE_KNOWN,
    VALUE_IN_COPY,  /* it came with a snapshot or from the disk, and the log does not prove it */
    VALUE_IN_GAP,   /* the log lacks deliveries that may have changed it */
    VALUE_FORGOTTEN /* it may be that of a key that is no longer kept */
};

struct held_value {
    enum value_state state;
    struct write write; /* if the value is known */
};

/* A replica's key-value store. */
struct store_view {
    int64_t seq, epoch; /* of the latest command in it */
    struct held_value values[KEYS_KEPT];
    enum value_state other_keys; /* the state of each key that is not kept */
};

struct delivery {
    struct write write;
    uint64_t change; /* orders the deliveries of different keys */
    bool is_repeat;  /* this replica had delivered the write before */
};

/* How a replica got the store to which it applies its deliveries. */
enum store_origin { ORIGIN_START, ORIGIN_COPY, ORIGIN_GAP };

/* The latest deliveries of one key at one replica, oldest first. */
struct deliveries {
    struct delivery items[DELIVERIES_KEPT];
    size_t count;
    bool follows_origin; /* the store was replaced while the key was kept, and `items` has all since then */
};

struct watched_replica {
    const char *name;
    struct store_view store;
    struct store_view before_restart; /* what its disk may have */
    struct deliveries deliveries[KEYS_KEPT];
    int64_t ordem_local;

    enum store_origin origin;
    int64_t origin_seq;      /* writes up to this number may be in the store without a `deliver` line */
    struct recent delivered; /* the writes since the origin, each with its age_rank */
};

/* Initialise with zeros. The index of a key is also that in each replica's arrays. */
struct replica_values {
    struct watched_replica replicas[REPLICAS_MAX];
    size_t replica_count;
    struct watched_key {
        char name[MESSAGE_KEY_MAX + 1];
        uint64_t change; /* the number of its latest change */
        bool has_news;   /* it has changed since replica_values_mark_shown */
    } keys[KEYS_KEPT];
    size_t key_count;
    bool has_news;      /* true if that of any key is */
    int64_t changed_us; /* the time of the latest change */

    /* Private. */

    uint64_t changes;
    int64_t writes;
};

/* Adds a replica, if there is room for it. `name` must outlive the values. */
void replica_values_watch(struct replica_values *values, const char *name);

/* Counts a line of the group's log. The lines must come in their order. */
void replica_values_add(struct replica_values *values, const struct log_record *line);

void replica_values_mark_shown(struct replica_values *values);

void replica_values_free(struct replica_values *values);

/* True if the log shows that the replica has delivered this write of that key, since its origin. */
bool replica_has_delivered(const struct watched_replica *replica, size_t key, const struct write *write);

/* True if the log shows that the replica has neither delivered nor copied it. Both functions may be false. */
bool replica_lacks(const struct watched_replica *replica, size_t key, const struct write *write);

#endif
