/* A chat server: connects the rules (chat.c, replication.c, and bully.c or lease.c) to sockets and a disk.
 *
 *     server.c             carries out the rules' actions; commits; start and stop
 *     server_clients.c     reads, writes, passwords and tokens
 *     server_peers.c       sockets and messages of other servers and of the reference server
 *     server_links.c       the connections to other servers, also through a firewall
 *     server_broker.c      the connection to the broker
 *     server_clocks.c      the server's clock and the Berkeley rounds
 *     server_replicated.c  COORDINATION=bully: every server has its own data
 *     server_presence.c    COORDINATION=bully: when a server stands back
 *     server_shared.c      COORDINATION=lease: the servers share a volume
 *     server_volume.c      COORDINATION=lease: finds that volume at the start */
#ifndef ORDEM_CHAT_SERVER_H
#define ORDEM_CHAT_SERVER_H

#include "common/net/own_address.h"
#include "parte5-chat/disk/volume.h"
#include "parte5-chat/process/bad_network.h"
#include "parte5-chat/rules/accounts.h"
#include "parte5-chat/rules/berkeley.h"
#include "parte5-chat/rules/bully.h"
#include "parte5-chat/rules/fitness.h"
#include "parte5-chat/rules/identity.h"
#include "parte5-chat/rules/lease.h"
#include "parte5-chat/secrets/passwords.h"
#include "parte5-chat/secrets/tokens.h"
#include "parte5-chat/wire/chat_message_change.h"

/* A server's connections end after the network has been down for this long. With the default timeouts, an
 * isolated server thus notices the loss of the broker before it has won an election. */
#define SERVER_OUTAGE_MS    2500
#define SERVER_RECONNECT_MS 4000 /* once the network is back, they return within this time */

#define SERVER_HEARTBEATS_PER_TIMEOUT 6
#define SERVER_ANSWER_FRAME           "answer" /* see server_peers.c */
#define SERVER_RETURN_FRAME           "return" /* begins a message on a return path (server_links.c) */

struct server;

/* The functions in which server_replicated.c and server_shared.c differ. The first three exit on errors. */
struct server_mode {
    /* Runs before the log is open. */
    void (*read_settings)(struct server *);
    /* Returns the folder if all servers share it, else NULL. A signal may end it early. */
    const char *(*open_data)(struct server *);
    /* Starts the rules, and opens the sockets except the publisher. */
    void (*start)(struct server *);

    /* Called before each tick. Returns false if the server must skip it, as if it were paused. */
    bool (*check_presence)(struct server *, uint64_t passed_ms);
    void (*tick)(struct server *, uint64_t now_ms, struct coordinations *out);
    void (*hear)(struct server *, const struct notice *, struct coordinations *out);
    /* Returns true if the election or the lease allows a write now. */
    bool (*may_serve)(const struct server *);
    /* Called before and after a commit. Returns false if this server must not acknowledge its writes. NULL if
     * no other server writes to its disk. */
    bool (*holds_fence)(const struct server *);

    /* Carry out COORDINATION_LEAD and COORDINATION_STEP_DOWN. */
    void (*lead)(struct server *, int64_t epoch);
    void (*step_down)(struct server *);
    /* Called after a failed commit. */
    void (*suspend)(struct server *);
    /* Called at shutdown, after a commit. */
    void (*leave)(struct server *, struct coordinations *out);
};

extern const struct server_mode server_replicated, server_shared;

/* A new leader reads the volume in another thread, so that it can renew its lease meanwhile. */
struct takeover {
    uv_work_t work;
    bool busy;
    int64_t fence; /* the number of the new reign */

    /* Owned by the thread while `busy` is set. */
    struct chat_store store;
    struct chat chat;
    int code;
    struct error error;
};

/* A server's knowledge of the identity of the shared volume. */
struct volume_search {
    struct zmq_socket proxy;  /* ZMQ_XPUB at the proxy: [the id, or the question for it] */
    bool proxy_listens;       /* the proxy has subscribed to the volume's id */
    bool proxy_answered;      /* the proxy has sent the id, or that it knows none */
    char id[UUID_LENGTH + 1]; /* empty until it is known */
    uint64_t next_round_ms;
    unsigned rounds;         /* since the start */
    unsigned disputed_until; /* until this round, the proxy's objection to the id holds */
};

/* The connections between this server and one peer. */
struct server_link {
    bool is_up;                /* this server's own connection */
    uint64_t quiet_ms;         /* the time since the peer's last message */
    uint64_t return_path_ms;   /* how long this server has been using the return path */
    uint64_t next_greeting_ms; /* the time until this server greets again */

    /* From the peer's greetings. */
    char address[ENVELOPE_ADDRESS_MAX]; /* that of the peer's connection at the listener */
    size_t address_length;
    uint64_t greetings; /* how many came from that address */
    uint64_t greeting_age_ms;
    bool has_broker;
    bool peer_is_blocked; /* the peer cannot connect to this server */
};

/* The socket and the first frames of a message to a peer. */
struct server_route {
    struct zmq_socket *socket;
    size_t count;
    struct text frames[ZMQ_FRAMES_MAX];
};

struct broker_link {
    char endpoint[PROCESS_ENDPOINT_MAX];
    bool is_wanted, is_up;
    bool was_lost;    /* the connection has ended: since the last tick, or without returning */
    uint64_t losses;  /* how often it has ended */
    uint64_t down_ms; /* how long the server has been trying to connect */
};

/* The machine's clock, plus a deliberate error (CLOCK_DRIFT_MS, CLOCK_DRIFT_PPM), plus Berkeley's
 * corrections. */
struct server_clock {
    int64_t drift_ms;  /* the error at the start */
    int64_t drift_ppm; /* microseconds gained per second */
    int64_t since_us;
    struct berkeley_member member;
    int64_t epoch, round;   /* the round of the last correction */
    struct berkeley rounds; /* used while this server is the coordinator */
};

/* The counts of a server's work since its last `summary` event. */
struct server_summary {
    uint64_t since_ms; /* 0 before the first tick */
    bool has_logged;
    int64_t changes, heartbeats, clock_rounds;
};

struct server_accounts {
    bool on;
    int64_t token_s; /* the lifetime of a token */
    struct token_key key;
    struct passwords passwords;
    struct accounts tries;
    struct password_request *hashing;     /* a list; owned */
    char token_user[NAME_MAX_LENGTH + 1]; /* the user of the current request's token */
};

enum server_disk {
    DISK_WRITABLE,
    DISK_FULL,
    DISK_LOST, /* the content of the disk is unknown: see store.h */
};

struct server {
    const struct server_mode *mode;
    struct chat_process process;
    struct chat_members members;
    struct text names[SERVERS_MAX + 1]; /* the members' names, by number */
    unsigned self;                      /* this server's number */
    bool majority;                      /* QUORUM=majority */
    uint64_t timeout_ms, patience_ms;   /* HEARTBEAT_TIMEOUT_MS, REPLICATION_TIMEOUT_MS */

    struct zmq_socket clients;                /* ZMQ_DEALER at the broker: [client][][request or answer] */
    struct zmq_socket publisher;              /* ZMQ_PUB at the proxy: [topic][publication] */
    struct zmq_socket reference;              /* ZMQ_DEALER at the reference server: [][request] */
    struct zmq_socket listener;               /* ZMQ_ROUTER: from other servers */
    struct zmq_socket peers[SERVERS_MAX + 1]; /* ZMQ_DEALER, by number: to other servers */

    struct own_address address; /* this server's entry in SERVERS; watched only if peers connect to it */
    struct broker_link broker_link;
    struct server_link links[SERVERS_MAX + 1];   /* by number */
    struct identity identities[SERVERS_MAX + 1]; /* by number, including this server's */
    uint64_t foreign_ms;                         /* how long this server has yielded to another chat */
    uint64_t last_tick_ms;
    uint64_t awake_ms; /* the time since the start, without pauses */

    struct chat chat;
    struct bully bully;
    struct fitness fitness;
    struct replication replication;
    struct chat_store store;
    enum server_disk disk;
    bool mute; /* after a failed commit: takes no part in elections and replication */
    uint64_t disk_since_ms, next_try_ms; /* the times of the failed commit and of the next probe for space */
    uint64_t waits_since_ms;             /* when this server began to wait for missing servers; else 0 */
    struct server_clock clock;
    struct server_summary summary;
    int64_t followed;           /* the epoch of the last leader that this server has logged */
    uint64_t recorded;          /* the number of clients' changes since the start */
    uv_prepare_t commit;        /* commits before the loop waits */
    struct bad_network network; /* applies to messages from other servers and the reference server */
    uint64_t next_heartbeat_ms;
    char wait_refusal[300];              /* the refusal that names the missing servers */
    bool ranked;                         /* the reference server has confirmed the rank */
    char lists_warning[CHAT_REASON_MAX]; /* the reference server's last warning about SERVERS */
    bool loading;                        /* this server is loading its files, or finding its volume */
    uint64_t loading_peers;              /* the set of peers that are loading their files */

    struct pending_write *pending_writes;             /* a uthash table, by request id; owned */
    struct outgoing *outgoing;                        /* a list of messages that wait for the commit; owned */
    struct change_list answered;                      /* the changes that `outgoing` acknowledges */
    struct replication_note batches[SERVERS_MAX + 1]; /* the note that is being collected for each peer */
    uint64_t batched;                                 /* the set of peers that have a batch */
    int64_t sent_seq[SERVERS_MAX + 1];                /* the last change sent to each peer */

    struct server_accounts accounts;

    /* With a shared volume. */
    struct volume_search volume;
    struct lease lease;
    struct lock_file lock;
    struct log_limit lock_failures;
    struct takeover takeover;
    struct coordination lock_retry; /* the operation to try after a failure */
    bool lock_failed;               /* the last operation on leader.lock failed */
    int64_t yielded_fence;          /* the last lease that it gave up for lack of the broker; else 0 */
};

/* Returns the time for time-outs. It stops while NET_HOLD holds messages. */
static inline uint64_t server_rules_ms(const struct server *server)
{
    return fault_watch_now(&server->network.watch);
}

static inline bool server_is_peer(const struct server *server, unsigned number)
{
    return number != NO_SERVER && number <= server->members.count && number != server->self;
}

#define SERVER_BROKER "127.0.0.1:5556" /* the default of BROKER */
#define SERVER_PROXY  "127.0.0.1:5557" /* the default of PROXY */

/* ---- server.c ---- */

/* Logs the error, and exits with status 1. */
void server_exit(struct server *server, const struct error *error);

/* Carries out the actions of the election or the lease, and frees their list. */
void server_do_coordination(struct server *server, struct coordinations *list);

/* Advances the Lamport clock to that of the stored changes. */
void server_restore_clock(struct server *server);

/* Returns the sentence that explains why this server accepts no write now. */
const char *server_refusal_reason(const struct server *server);

/* Carries out the actions of the replication, and frees their list. */
void server_do_replication(struct server *server, struct replication_actions *list);

/* Passes a notice to the election or the lease, and carries out the resulting actions. */
void server_hear_notice(struct server *server, const struct notice *notice);

/* Copies the message and sends it after the next commit. */
void server_send_frames(struct server *server, struct zmq_socket *to, const struct text *frames,
                        size_t count);

/* Declares that the last message of server_send_frames depends only on the changes up to `seq`. If they are
 * flushed, the message is sent before the commit. */
void server_depends_on(struct server *server, int64_t seq);

/* Stamps and encodes the message, and passes it to server_send_frames after `frames`. */
void server_send(struct server *server, struct zmq_socket *to, const struct text *frames, size_t count,
                 struct chat_message *message, enum chat_direction direction);

/* Logs the acknowledgement of a change, once the change is on disk. */
void server_trace_reply(struct server *server, struct change *change);

/* Drops the messages that wait for the commit. */
void server_drop_outgoing(struct server *server);

/* ---- server_clients.c ---- */

/* Handles a request: the last frame, after its envelope. `forwarded`: it came through a backup. */
void server_hear_client(struct server *server, const struct text *frames, size_t count, bool forwarded);

/* Acknowledges a committed change, if a client waits for it. */
void server_answer_write(struct server *server, struct change *change);

/* Forgets all pending writes, or only the expired ones. Their clients retry. */
void server_forget_pending_writes(struct server *server, bool all);

/* Forgets all pending writes, and refuses those that are not in the chat. */
void server_refuse_pending_writes(struct server *server, const char *why);

/* Reads ACCOUNTS, TOKEN_HOURS and JWT_SECRET, or exits. Without JWT_SECRET the secret is a file in `folder`.
 * If `folder` is NULL, JWT_SECRET is required. */
void server_open_accounts(struct server *server, const char *folder);

/* ---- server_peers.c ---- */

/* Open the listener, and the sockets to the other servers and the reference server. Both exit on errors. */
void server_listen(struct server *server);
void server_connect_peers(struct server *server);

/* Does nothing if `to` is not another server. */
void server_send_to_peer(struct server *server, unsigned to, struct chat_message *message,
                         enum chat_direction direction);

void server_send_notice(struct server *server, unsigned to, const struct notice *notice);

/* Asks the reference server for its list. A server that is fit to lead first sends a heartbeat. */
void server_ask_reference(struct server *server);

/* Forwards a client's request to the elected leader. Returns false if none is known. */
bool server_forward(struct server *server, const struct text *frames, size_t count);

/* Copies the note and sends it after the next commit, possibly in a batch. */
void server_send_note(struct server *server, unsigned to, const struct replication_note *note);

void server_drop_batches(struct server *server);

/* Sends the batches that need not wait for an acknowledgement. */
void server_send_batches(struct server *server);

/* ---- server_links.c ---- */

struct server_route server_route_to(struct server *server, unsigned peer);
struct fitness_links server_describe_links(const struct server *server);

/* Handles the frames that arrive at the listener. Returns false if they are not a greeting. */
bool server_hear_greeting(struct server *server, const struct text *frames, size_t count);

void server_tick_links(struct server *server, uint64_t passed_ms);

/* Logs that server `from` cannot connect to the port of server `to`. */
void server_log_unreachable(struct server *server, unsigned from, unsigned to);

/* ---- server_broker.c ---- */

/* Reads BROKER and opens the socket, or exits. It does not connect. */
void server_open_broker(struct server *server);

/* Connects or disconnects, unless that is done already. */
void server_use_broker(struct server *server, bool is_wanted);

/* Updates `broker_link`. */
void server_watch_broker(struct server *server, uint64_t passed_ms);

void server_log_no_broker(struct server *server);

/* ---- server_replicated.c ---- */

/* Sets aside a log that has no clients' writes, and restarts the rules. */
void server_start_afresh(struct server *server);

/* ---- server_presence.c ---- */

/* See `check_presence` in struct server_mode. */
bool server_check_presence(struct server *server, uint64_t passed_ms);

/* ---- server_shared.c ---- */

/* Reads or swaps leader.lock and passes the result to the lease. */
void server_ask_lock(struct server *server, const struct coordination *action);

/* ---- server_volume.c ---- */

/* Waits for the chat's volume, or creates it, and opens `lock`. Returns the folder, or NULL if the server
 * must stop first. Exits after an error. */
const char *server_open_volume(struct server *server);

/* Repeats the volume's id to the proxy. Returns false while the proxy may know another volume, and exits if
 * that lasts. */
bool server_confirm_volume(struct server *server, uint64_t passed_ms);

/* ---- server_log.c ---- */

/* Adds `epoch` to the current event and, with elections, `term`. */
void server_add_epoch(struct server *server, int64_t epoch);

void server_log_epoch(struct server *server, const char *event, const char *state, int64_t epoch);

/* Logs the primary of a backup, once for each epoch. */
void server_log_primary(struct server *server);

/* Logs a summary, if one is due. */
void server_tick_summary(struct server *server, uint64_t now_ms);

/* ---- server_clocks.c ---- */

void server_read_clock_settings(struct server *server);

/* Returns this server's corrected time, in milliseconds since 1970. */
int64_t server_now_ms(const struct server *server);

/* Called when this server becomes the leader. */
void server_begin_clock_rounds(struct server *server);

/* Counts a request at the leader, and starts a round when one is due. */
void server_count_message(struct server *server);

/* Handles a peer's message. Returns false if it is not about clocks. */
bool server_hear_clock(struct server *server, const struct chat_message *message,
                       enum chat_direction direction);

void server_tick_clocks(struct server *server);

/* Logs the clock's error at shutdown. */
void server_log_clock(struct server *server);

#endif
