/* The whole chat in one process: servers with the real rules, the reference server or the volume, clients and
 * a subscriber. A seed chooses delays and faults. In the end the faults stop, and all servers must become
 * equal. */
#ifndef ORDEM_CHAT_WORLD_H
#define ORDEM_CHAT_WORLD_H

#include "common/base/random.h"
#include "lab/try/cluster_search/cluster.h"
#include "parte5-chat/rules/candidacy.h"
#include "parte5-chat/rules/lamport.h"
#include "parte5-chat/rules/lease.h"
#include "parte5-chat/rules/reference.h"
#include "parte5-chat/rules/replication.h"

#define CHAT_SERVERS_MAX 5
#define CHAT_CLIENTS     3
#define CHAT_REQUESTS    80 /* requests of each client */

/* Processes; the servers count from 1. */
#define CHAT_VOLUME     0
#define CHAT_REFERENCE  (CHAT_SERVERS_MAX + 1)
#define CHAT_SUBSCRIBER (CHAT_SERVERS_MAX + 2)
#define CHAT_CLIENT     (CHAT_SERVERS_MAX + 3)
#define CHAT_BROKER     CHAT_CLIENT /* in a link, it stands for all clients */
#define CHAT_PROCESSES  (CHAT_CLIENT + CHAT_CLIENTS)

#define CHAT_DELAY_MS     40   /* the longest normal delay, one way */
#define CHAT_SETTLE_MS    2000 /* the time in which the chat recovers from one fault */
#define CHAT_TICK_MS      50
#define CHAT_PATIENCE_MS  250
#define CHAT_TIMEOUT_MS   600
#define CHAT_LEASE_MS     600
#define CHAT_OUTAGE_MS    500 /* until a server notices that a connection is lost */
#define CHAT_RECONNECT_MS 1000
#define CHAT_DRIFT_PPM    100000

/* Known bugs, which the tests must find. */
enum chat_variant {
    CHAT_RIGHT,
    CHAT_ANSWERS_EARLY,     /* the primary acknowledges before the backups have the change */
    CHAT_FORGETS_REQUESTS,  /* a retry has a new request id */
    CHAT_NO_FENCING,        /* the volume accepts every write */
    CHAT_CHECKS_LEASE_LATE, /* a server accepts a write without checking its lease */
    CHAT_IMPATIENT_LEASE,   /* a follower ignores clock drift */
    CHAT_CLOCK_STAYS,       /* receiving does not advance the Lamport clock */
    CHAT_SKIPS_FETCH,       /* a new primary does not fetch the changes that it lacks */
    CHAT_TRUSTS_PINGS,      /* a backup measures its right to serve reads from a ping's arrival */
    CHAT_IGNORES_IN_SYNC,   /* a new primary does not wait for the last in-sync servers */
    CHAT_TRUSTS_ALL_CLOCKS, /* the average includes a broken clock */
    CHAT_TRUSTS_SLOW,       /* Berkeley's coordinator accepts slow answers */
    CHAT_CORRECTS_TWICE,    /* a duplicated correction is added twice */
    CHAT_RECORDS_IDLE,      /* an epoch enters the log although a server is missing and no client writes */
    CHAT_IGNORES_BROKER,    /* a server that had lost the broker accepts writes as soon as it is back */
    CHAT_ALWAYS_FIT,        /* a server leads whichever of its links are down */
};

/* The only fault of a run: some servers are cut off from the others for a while. The reference server is on
 * one side, or on both. */
enum chat_partition {
    PARTITION_NONE,
    PARTITION_ISOLATES, /* these servers also lose the broker */
    PARTITION_ANY,      /* the broker is on one side, or on both */
    PARTITION_FIREWALL, /* they only stop receiving; some of the missed messages arrive much later */
};

/* The fault that a minority of the servers keeps after all others have stopped. */
enum chat_lasting {
    LASTING_NONE,
    LASTING_CRASH,
    LASTING_NO_INPUT,  /* it receives nothing from the other servers */
    LASTING_NO_OUTPUT, /* they receive nothing from it */
    LASTING_NO_BROKER,
    LASTING_KINDS
};

struct chat_options {
    uint64_t seed;
    unsigned servers;
    bool leased;   /* a shared volume and a lease; else a reference server, elections and backups */
    bool calm;     /* nothing fails */
    bool scripted; /* clients wait for the steps of a script */
    bool majority; /* QUORUM=majority */
    bool split;    /* once, the primary is cut off from the servers and from the reference server */
    bool
        uneven_timeouts; /* each process has timeouts of its own, and the reference server may be very slow */
    enum chat_partition partition;
    bool restarts; /* a server that is cut off restarts during the partition */
    enum chat_lasting lasting;
    size_t fetch_max; /* see struct replication_options */
    enum chat_variant variant;
};

/* A client's request, or the answer to it. */
struct chat_request {
    unsigned client, number;
    unsigned attempt; /* part of the request id only with CHAT_FORGETS_REQUESTS */
    unsigned hops;    /* how often it was forwarded */
};

enum chat_event_kind {
    EVENT_TICK,         /* at a server */
    EVENT_REPLICATION,  /* at a server */
    EVENT_COORDINATION, /* at a server */
    EVENT_REQUEST,      /* at a server */
    EVENT_HEARTBEAT,    /* at the reference server */
    EVENT_LOCK,         /* at the volume */
    EVENT_COMMIT,       /* at the volume, and then back at the server */
    EVENT_ANSWER,       /* at a client */
    EVENT_RETRY,        /* a client's time-out */
    EVENT_PUBLICATION,  /* at the subscriber */

    /* The kinds above have a receiver, `to`. Those from here on act on the world: see has_receiver. */
    EVENT_FAULT,
    EVENT_STALL,  /* the whole machine pauses */
    EVENT_RETURN, /* server `from` restarts, resumes or is reconnected */
};

/* A leader's actions that wait for the volume: its changes, and the answers that depend on them. */
struct chat_commit {
    int64_t epoch;
    struct replication_actions actions; /* owned */
};

struct chat_event {
    struct chat_event *prev, *next;
    uint64_t at_ms;
    enum chat_event_kind kind;
    unsigned from, to;           /* processes */
    unsigned incarnation;        /* the server's incarnation; an event for an earlier incarnation is lost */
    unsigned sender_incarnation; /* of a message from a server */
    int64_t clock;               /* the Lamport time of a message under way; otherwise 0 */
    size_t moment;               /* at which a message left; see recorder_now */
    struct coordination_message coordination;
    struct replication_message replication; /* owned, with its changes */
    struct coordination on_lock;            /* EVENT_LOCK: the read or the swap */
    struct chat_commit commit;
    struct chat_request request;
    struct change *change; /* a reference, or nullptr */
};

/* A server's files. */
struct chat_folder {
    struct change_list changes;
    int64_t promised;                     /* an epoch */
    struct change *idle_set;              /* a reference, or nullptr */
    int64_t generations[SERVERS_MAX + 1]; /* by number */
    uint64_t servers;                     /* the stored SERVERS, as a set */
};

struct chat_server {
    unsigned number;
    char name[16];
    unsigned incarnation; /* grows with each crash */
    bool up, paused;
    bool cut;          /* cut off from the other servers; in a split also from the reference server */
    bool full;         /* the disk is full, so the current event is undone */
    int64_t drift_ppm; /* how fast its clock gains time */
    uint64_t timeout_ms, patience_ms;
    uint64_t late_ms;         /* the extra delay of the messages that it receives */
    struct chat_event *inbox; /* the events that wait until it runs again */
    struct chat_folder folder;
    struct chat_folder other_folder; /* the one that it does not use now */
    struct chat chat;
    struct candidacy candidacy;
    struct lease lease;
    struct replication replication;
};

struct chat_volume {
    struct lock lock;
    int64_t epoch;    /* the highest that it has seen */
    struct chat chat; /* the content of its files */
};

struct chat_client {
    unsigned requests; /* the number of requests that it makes */
    unsigned number;   /* its current request */
    unsigned attempt;  /* how often it has sent that request */
    unsigned server;   /* the server that it asked last */
};

struct chat_world {
    struct chat_options options;
    struct random random;
    uint64_t now_ms;
    struct chat_event *events;                        /* ordered by time, then by insertion */
    uint64_t last_ms[CHAT_PROCESSES][CHAT_PROCESSES]; /* keeps each connection FIFO */
    struct lamport clocks[CHAT_PROCESSES];
    uint64_t listed;       /* SERVERS, as a set; it changes only while all servers are down */
    bool faulty;           /* random faults happen */
    unsigned fault_gap_ms; /* the longest time between two faults */
    bool quick_lock;       /* the volume answers at once, so that only the rule separates two leases */
    bool reference_down;
    uint64_t cut_until_ms; /* until then, a reconnected server may still be catching up */
    struct reference reference;
    struct chat_volume volume;
    struct chat_server servers[CHAT_SERVERS_MAX + 1];
    struct chat_client clients[CHAT_CLIENTS];
    bool acknowledged[CHAT_CLIENTS][CHAT_REQUESTS]; /* a server has acknowledged it */
    bool refused[CHAT_CLIENTS][CHAT_REQUESTS];      /* a server has refused it; the client then continues */
    int64_t acknowledged_seq;                       /* the highest acknowledged seq */
    int64_t received_seq;                           /* the last publication that the subscriber received */
    unsigned next_published[CHAT_CLIENTS];          /* for each client, its last published request plus 1 */
    /* The last step was a fault. A scene must not hold messages now, or the election would stop. */
    bool after_fault;
    bool loses_copies, repeats_requests; /* faults that last for one scripted step */
    int64_t last_epoch;                  /* the highest epoch that had a primary */
    unsigned takeovers;                  /* how often a server has become the primary */
    bool two_primaries;

    uint64_t down_until_ms[CHAT_PROCESSES][CHAT_PROCESSES]; /* when each link returns */
    uint64_t parted_ms;                                     /* when the partition began; 0 before */
    uint64_t away;                                          /* the set of servers on one of its sides */
    uint64_t writers; /* the set of servers that have accepted a write since, without the other side */
};

/* Runs one schedule; the result is in `recorder`. Returns true if two servers accepted writes at once. */
bool chat_world_run(const struct chat_options *options);
/* Runs Berkeley's rounds alone; the result is in `recorder`. */
void chat_clocks_run(uint64_t seed, enum chat_variant variant);

/* ---- shared by the files chat_*.c; each calls only the files above it ---- */

static inline uint64_t chat_all_servers(const struct chat_world *world)
{
    return SERVER_BIT(world->options.servers + 1) - SERVER_BIT(1);
}

/* chat_events.c. chat_send schedules a message, chat_later another event. Both take over the event's
 * references, and return the queued copy. */
bool chat_once_in(struct chat_world *world, unsigned times);
bool chat_fails(struct chat_world *world, unsigned times);
bool chat_is_server(unsigned process);
void chat_enqueue(struct chat_world *world, struct chat_event *event, uint64_t delay_ms);
void chat_free_events(struct chat_event *events);
struct chat_event *chat_later(struct chat_world *world, uint64_t delay_ms, const struct chat_event *event);
void chat_return_later(struct chat_world *world, const struct chat_server *server, uint64_t delay_ms);
struct chat_event *chat_send(struct chat_world *world, unsigned from, unsigned to,
                             const struct chat_event *event);
void chat_send_replication(struct chat_world *world, unsigned from, struct replication_action *action);

/* chat_state.c */
uint64_t chat_local_ms(const struct chat_world *world, const struct chat_server *server);
bool chat_may_serve(const struct chat_world *world, const struct chat_server *server);
bool chat_accepts_writes(const struct chat_world *world, const struct chat_server *server);
bool chat_server_runs(const struct chat_server *server);
bool chat_any_server_is_cut(const struct chat_world *world);
const struct chat_server *chat_sole_primary(const struct chat_world *world);
bool chat_may_need_all_servers(const struct chat_world *world);
bool chat_may_have_two_primaries(const struct chat_world *world);
bool chat_tolerates_crash(const struct chat_world *world);

/* chat_links.c. chat_partition returns the length of the partition. */
bool chat_link_is_down(const struct chat_world *world, unsigned from, unsigned to);
bool chat_are_linked(const struct chat_world *world, unsigned a, unsigned b);
bool chat_misses_broker(const struct chat_world *world, unsigned server);
struct fitness_links chat_describe_links(const struct chat_world *world, const struct chat_server *server);
void chat_drop(struct chat_world *world, uint64_t senders, uint64_t receivers, uint64_t until_ms);
uint64_t chat_partition(struct chat_world *world);
void chat_lose_links(struct chat_world *world, uint64_t minority);

/* chat_clients.c */
struct change *chat_request_change(const struct chat_world *world, const struct chat_request *request);
bool chat_request_of(const struct change *change, struct chat_request *request);
void chat_client_ask(struct chat_world *world, unsigned number);
void chat_client_handle(struct chat_world *world, const struct chat_event *event);
void chat_subscriber_handle(struct chat_world *world, const struct change *change);

/* chat_checks.c */
void chat_count_writer(struct chat_world *world, const struct chat_server *server);
void chat_check_requests(const struct chat_world *world, const struct chat_server *server);
void chat_check_lease(const struct chat_world *world);
void chat_check_reader(const struct chat_world *world, const struct chat_server *server);
void chat_check_end(const struct chat_world *world);
void chat_check_sole_writer(struct chat_world *world, const struct chat_server *server);
void chat_check_lamport(struct chat_world *world, const struct chat_event *event);

/* chat_volume.c */
void chat_volume_load(const struct chat_world *world, struct chat_server *server);
void chat_volume_commit(struct chat_world *world, struct chat_server *server,
                        struct replication_actions *list);
void chat_volume_handle(struct chat_world *world, struct chat_event *event);

/* chat_members.c */
void chat_folder_empty(struct chat_folder *folder);
/* The server stays down if SERVERS lacks it, or contradicts its folder. */
void chat_server_start(struct chat_world *world, struct chat_server *server);
void chat_server_crash(struct chat_server *server);
void chat_handle(struct chat_world *world, struct chat_event *event);

/* chat_faults.c */
void chat_pause(struct chat_server *server);
void chat_erase(struct chat_server *server);
void chat_swap_folders(struct chat_server *server);
void chat_cause_fault(struct chat_world *world);
void chat_stall(struct chat_world *world);
void chat_bring_back(struct chat_world *world, struct chat_server *server);
void chat_heal(struct chat_world *world);
void chat_cause_lasting_fault(struct chat_world *world);

/* chat_world.c */
void chat_run_for(struct chat_world *world, uint64_t time_ms);
void chat_world_begin(struct chat_world *world, const struct chat_options *options);
void chat_world_finish(struct chat_world *world, uint64_t timeout_ms);

#endif
