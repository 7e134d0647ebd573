/* Primary-backup replication; see replication.c. The identifiers use these terms:
 *
 *     note      a message of this protocol
 *     reign     the term of one primary, numbered by its epoch
 *     counted   in sync: the primary waits for this server before it acknowledges a write (replication_sets.c) */
#ifndef ORDEM_REPLICATION_H
#define ORDEM_REPLICATION_H

#include "common/buffer.h"
#include "parte5-chat/rules/chat.h"
#include "parte5-chat/rules/coordination.h"

#define REPLICATION_CHANGES_MAX 64 /* in one note: at most about a megabyte */

/* The peer number of a shared volume, which then acts as the only backup. */
#define VOLUME 0

enum replication_note_type {
    NOTE_ASK,     /* candidate to all: a new epoch begins; report your last change */
    NOTE_ANSWER,  /* the report, and a promise to reject earlier epochs */
    NOTE_FETCH,   /* requests the changes after `seq` */
    NOTE_CHANGES, /* answers a FETCH, or carries new changes to a backup */
    NOTE_ACK,     /* the backup has flushed all changes up to `seq` */
    NOTE_REFUSE,  /* the receiver's epoch is outdated */
    NOTE_PING,    /* the primary's heartbeat */
};

/* `epoch` is the sender's highest. (`seq`, `last_epoch`) is its last change, or in a FETCH the one that it asks
 * about. */
struct replication_note {
    enum replication_note_type type;
    unsigned from;
    int64_t epoch, seq, last_epoch;

    /* PING, ANSWER: the last change that was acknowledged to clients. */
    int64_t committed;
    /* PING: the receiver gets all changes. ANSWER: the sender has all acknowledged changes. */
    bool counted;
    /* ACK: the time of sending, by the backup's clock. PING: that time of the receiver's last ACK if it is in sync,
     * else 0. */
    int64_t said_ms;

    /* CHANGES: they start at the beginning, because the sender lacks the requested change. Otherwise they follow
     * `after_seq`. */
    bool whole;
    int64_t after_seq, after_epoch;
    struct change_list changes; /* at most REPLICATION_CHANGES_MAX, in sequence */
};

enum replication_action_type {
    REPLICATION_SEND,     /* send `note` to peer `to` */
    REPLICATION_CUT,      /* truncate the disk after `note.seq`; set `note.changes` aside */
    REPLICATION_RECORD,   /* flush `change` before any later action */
    REPLICATION_PROMISE,  /* flush `note.epoch` before any later action */
    REPLICATION_ANSWER,   /* acknowledge `change` to its client */
    REPLICATION_PUBLISH,  /* publish `change`, if it is a publication or a message */
    REPLICATION_WAITING,  /* the takeover waits for servers: see replication_missing */
    REPLICATION_LEADING,  /* the takeover is done: announce the coordinator */
    REPLICATION_DEPOSED,  /* `note.epoch` is newer: drop pending writes, notify the coordination */
    REPLICATION_DROPPED,  /* peer `to` timed out; the primary continues without it */
    REPLICATION_RETURNED, /* peer `to` has caught up and is in sync again */
};

struct replication_action {
    enum replication_action_type type;
    unsigned to;
    struct replication_note note; /* owned, with its changes */
    struct change *change;        /* a reference, or NULL */
};

/* Actions for the caller to carry out in order. Starts zeroed. */
struct replication_actions {
    struct replication_action *items; /* owned */
    size_t count, capacity;
};

enum replication_role { ROLE_BACKUP, ROLE_TAKING_OVER, ROLE_PRIMARY };

/* The primary's view of a peer. */
enum member_state {
    MEMBER_OUT,     /* it gets pings only */
    MEMBER_JOINING, /* it gets all changes, but the primary does not wait for it */
    MEMBER_COUNTED, /* no change is acknowledged to a client before this one has it */
};

struct replication_member {
    enum member_state state;
    int64_t acked;           /* it has all changes up to this one */
    uint64_t waited_ms;      /* how long it has owed an acknowledgement */
    int64_t said_ms;         /* the time of its last ACK, by its own clock */
    bool witness;            /* it was in sync before this reign */
    int64_t seq, last_epoch; /* takeover: its last change */
};

struct replication_options {
    unsigned self;
    uint64_t peers;       /* a set, without this server */
    uint64_t patience_ms; /* the time-out for a peer's answer */
    bool never_drops;     /* for a volume, which is indispensable */
    /* The names of all servers, by number; not owned. NULL with a volume. */
    const struct text *names;
    /* A write is acknowledged only when more than half of all servers have it. */
    bool majority;
    int64_t promised; /* the last REPLICATION_PROMISE on the disk; 0 for none */
};

struct replication {
    struct replication_options options;
    struct chat *chat; /* not owned */
    enum replication_role role;
    int64_t epoch; /* the highest known */
    uint64_t last_tick_ms;
    bool counts;       /* as far as it knows, this server has all acknowledged changes */
    uint64_t since_ms; /* only ACKs after this time can establish `counts` */
    uint64_t doubt_ms; /* after a pause: the time until `counts` is trusted again */

    /* primary */
    struct replication_member members[SERVERS_MAX + 1];
    int64_t reign_seq; /* the first change of this epoch */
    int64_t set_seq;   /* the change with the current in-sync set */
    bool witnessed;    /* a server of the previous in-sync set has recorded this reign */
    int64_t committed; /* the last change acknowledged to clients; pings carry it */

    /* taking over */
    uint64_t answered; /* the set of peers that have promised, and reported their last change */
    uint64_t vouching; /* those of them that have all acknowledged changes */
    unsigned source;   /* the peer to fetch from; its own number: none */
    uint64_t waited_ms;
    uint64_t waits_for; /* the set of the last REPLICATION_WAITING */
    bool gives_up;      /* the operator has given them up */

    /* the binary search for the point where two logs diverge */
    int64_t agreed, disputed; /* the peer has the first seq and lacks the second; 0: no search */

    /* backup */
    unsigned primary;         /* its own number while no primary is known */
    bool is_prefix;           /* this log is a prefix of the primary's */
    uint64_t fetching_ms;     /* the remaining time-out of a FETCH */
    uint64_t counts_until_ms; /* the primary cannot drop this backup before then */
};

/* `chat` holds the changes from the disk. */
void replication_init(struct replication *replication, const struct replication_options *options,
                      struct chat *chat, uint64_t now_ms);

/* Starts a takeover. REPLICATION_LEADING signals its end. */
void replication_lead(struct replication *replication, int64_t epoch, struct replication_actions *out);

/* Makes this server a backup. */
void replication_step_down(struct replication *replication);

/* Called after a failed commit has removed unacknowledged changes from the chat. Only for a primary without peers. */
void replication_rewind(struct replication *replication);

/* Returns true for a primary with enough in-sync servers. Before each write, ask the coordination too. */
bool replication_leads(const struct replication *replication);

/* Returns true if this backup certainly has all changes acknowledged so far. */
bool replication_is_current(const struct replication *replication, uint64_t now_ms);

/* Appends the absent servers of the last in-sync set to `names`. Returns false if there are none. */
bool replication_missing(const struct replication *replication, struct buffer *names);

/* Continues the takeover without these servers ("server2,server3"). Changes that only they have are lost.
 * ERROR_FIELD_VALUE: the takeover is not waiting, or also waits for others. */
int replication_give_up(struct replication *replication, struct text names, struct replication_actions *out,
                        struct error *error);

/* Submits a copy of a client's write or retry. After 0, REPLICATION_ANSWER follows now or later. Errors: those of
 * chat_check, or ERROR_NETWORK at a backup. */
int replication_submit(struct replication *replication, const struct change *change,
                       struct replication_actions *out, struct error *error);

/* Handles a peer's note, which the caller keeps. */
void replication_hear(struct replication *replication, const struct replication_note *note, uint64_t now_ms,
                      struct replication_actions *out);

/* `now_ms` comes from a monotonic clock. */
void replication_tick(struct replication *replication, uint64_t now_ms, struct replication_actions *out);

void replication_actions_free(struct replication_actions *actions);
void replication_note_free(struct replication_note *note);

#endif
