/* One replica, as far as the group's log shows it: its values, its latest steps, and what it has done with
 * each write. replica_values.h fills it, and chooses the index `key` of each key.
 *
 * A step is a line `deliver`, `hold` or `discard` about a write. Relays and retries cause discards all the
 * time, so the discard of a further copy is not a step.
 *
 * A replica has settled a write once it has delivered any form of it, or has discarded this form. Two kinds
 * of discard settle nothing: that of a second copy while the first one waits, and that of a number which is
 * not due yet. Settled does not mean final: a rule such as go-back-N discards a write, and delivers a later
 * copy of it. A discard is final only if the write's position in the total order is taken.
 *
 * A value is the one that the replica has logged as `stored`, or else that of its latest write. The first
 * kind may depend on earlier writes, as a counter does: on all since the last write without `stored`.
 *
 * A delivery is also a step of each key in its `also_stored`. Whether it sets such a key may depend on any
 * earlier write, as a transfer depends on the balance. */
#ifndef ORDEM_WATCHED_REPLICA_H
#define ORDEM_WATCHED_REPLICA_H

#include "common/base/recent.h"
#include "common/message.h"
#include "lab/compose/guide/logged_write.h"
#include "lab/compose/guide/replica_notes.h"
#include "lab/judge/history/history.h"
#include "lab/judge/logs/log_record.h"

#define REPLICAS_MAX 12 /* further ones are named, but not compared */
#define KEYS_KEPT    64 /* those with the newest writes; up to half of them may be older ones that differ */
#define STEPS_KEPT   8  /* of each key, at each replica */

enum value_state {
    VALUE_NOT_SET,  /* no write has reached the key */
    VALUE_KNOWN,    /* a write has set or removed it */
    VALUE_UNKNOWN,  /* a command with EFFECT_UNKNOWN may have changed it, and its line has no `stored` */
    VALUE_IN_COPY,  /* it came with a snapshot or from the disk, and the log does not prove it */
    VALUE_IN_GAP,   /* the log lacks deliveries that may have changed it */
    VALUE_FORGOTTEN /* the key was not kept for a while */
};

/* Stands for any number of writes, in any order. */
struct write_set {
    size_t count;
    uint64_t digest; /* the sum of the hashes of their ids */
};

struct held_value {
    enum value_state state;

    /* If the value is known: */
    struct logged_write write; /* the latest */
    char json[VALUE_SIZE];     /* "" if the key has no value */
    bool is_stored;            /* it may depend on earlier writes */
    int64_t base_rank;         /* of the last write that has replaced the value; 0 if the log shows none */
    struct write_set all, since_base; /* the delivered writes of the key; the second includes the base */
    bool shows_all;                   /* the log shows each write of the key since the store was empty */
    bool has_repeat;                  /* since the base, the replica has delivered a write twice */
};

/* A replica's key-value store. */
struct store_view {
    int64_t seq, epoch; /* of the latest command in it */
    struct held_value values[KEYS_KEPT];
    enum value_state other_keys; /* the state of each key that the log has not named yet */
};

struct step {
    enum event_kind kind; /* EVENT_DELIVER, EVENT_HOLD or EVENT_DISCARD */
    struct logged_write write;
    bool settles;        /* the replica had settled the write after this step */
    bool is_repeat;      /* the replica had delivered the write before this step */
    uint64_t number;     /* orders the steps of different keys */
    int64_t delayed_seq; /* of a hold: the number that was due, if it waited in the simulated network; or 0 */
};

/* How a replica got the store to which it applies its deliveries. */
enum store_origin { ORIGIN_START, ORIGIN_COPY, ORIGIN_GAP };

/* The latest steps of one key at one replica since its origin, oldest first. */
struct steps {
    struct step items[STEPS_KEPT];
    size_t count;
    size_t total;        /* of commands that name this key, with those that are no longer kept */
    bool follows_origin; /* the store was replaced while the key was kept */
};

/* The writes that a replica has met since its origin. Only the functions of this module use these sets. */
struct write_memory {
    struct recent writes;    /* the ids in its steps, each with 1 if delivered */
    struct recent fates;     /* the forms, each with its enum fate */
    struct recent positions; /* the epoch and the seq of each delivery */
};

struct watched_replica {
    const char *name;
    struct store_view store;
    struct steps steps[KEYS_KEPT];

    enum store_origin origin;
    /* Writes up to this number may be in the store without a `deliver` line. It is 0 after a start, and
     * INT64_MAX after a gap whose end has no number. */
    int64_t origin_seq;

    struct write_set delivered; /* the writes of all keys since its origin */
    bool sets_other_keys;       /* one of its lines has had `also_stored` */

    struct store_view before_restart; /* what its disk may have */
    int64_t ordem_local;              /* of its latest delivery */
    int64_t highest_seq;              /* of the commands in its store; 0 if they have no numbers */
    struct write_memory memory;
    struct delays delays;
};

/* Returns the write that gave the key its value. nullptr if there is none, or if the log does not show it. */
const struct logged_write *watched_held_write(const struct watched_replica *replica, size_t key);

/* Returns the value as JSON, "" if the key is not set, and nullptr if the log does not show its value. */
const char *watched_value(const struct watched_replica *replica, size_t key);

/* True if the log shows that the replica has neither settled nor copied this write of that key. */
bool watched_lacks(const struct watched_replica *replica, size_t key, const struct logged_write *write);

bool watched_has_settled(const struct watched_replica *replica, size_t key, const struct logged_write *write);

/* True if the replica has settled this write of that key without delivering it. */
bool watched_has_discarded(const struct watched_replica *replica, size_t key,
                           const struct logged_write *write);

/* True if the replica has delivered a command with this write's epoch and number. */
bool watched_has_filled_position(const struct watched_replica *replica, const struct logged_write *write);

/* Counts a line `deliver` whose number is a position in the total order. */
void watched_fill_position(struct watched_replica *replica, const struct log_record *line);

/* Counts a line `receive`. */
void watched_add_arrival(struct watched_replica *replica, const struct log_record *line);

/* Counts the line of `step`, and sets its `settles` and `is_repeat`. Returns false if the line only discards
 * a further copy. `is_compared` says whether a verdict may depend on this form of the write. */
bool watched_take_step(struct watched_replica *replica, struct step *step, const struct log_record *line,
                       bool is_compared);

/* Forgets what the replica has received, delivered and discarded, and frees that memory. */
void watched_forget_writes(struct watched_replica *replica);

#endif
