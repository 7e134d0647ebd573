/* A chat server: connects the rules (chat.c, replication.c, and bully.c or lease.c) to sockets and a disk.
 *
 *     server.c           carries out the rules' actions; commits; start and stop
 *     server_clients.c   chooses what happens to a client's request
 *     server_reads.c     answers a read
 *     server_writes.c    submits a write, and acknowledges it
 *     server_accounts.c  passwords and tokens
 *     server_broker.c    the connection to the broker
 *     server_clocks.c    the server's clock and the Berkeley rounds
 *     server_log.c       the events that show who leads, and who is gone
 *
 * Each mode has its own state and files: see server_replicated.h and server_shared.h. */
#ifndef ORDEM_CHAT_SERVER_H
#define ORDEM_CHAT_SERVER_H

#include "parte5-chat/disk/store.h"
#include "parte5-chat/process/bad_network.h"
#include "parte5-chat/process/members.h"
#include "parte5-chat/rules/berkeley.h"
#include "parte5-chat/secrets/tokens.h"
#include "parte5-chat/wire/chat_message_change.h"

/* A server's connections end after the network has been down for this long. With the default timeouts, an
 * isolated server thus notices the loss of the broker before it has won an election. */
#define SERVER_OUTAGE_MS    2500
#define SERVER_RECONNECT_MS 4000 /* once the network is back, they return within this time */

struct server;

/* All that differs between server_replicated.c and server_shared.c. The first three functions exit on errors.
 */
struct server_mode {
    bool needs_servers;       /* without SERVERS, only the default NODE_ID is valid */
    bool followers_read;      /* a server that does not lead has data, too */
    bool epochs_name_leaders; /* an epoch names its leader: see EPOCHS_APART */

    /* Runs before the log is open. */
    void (*read_settings)(struct server *);
    /* Returns the folder if all servers share it, else nullptr. A signal may end it early. */
    const char *(*open_data)(struct server *);
    /* Starts the rules, and opens the sockets except the publisher. */
    void (*start)(struct server *);

    /* Called before each tick. Returns false if the server must skip it, as if it were paused. */
    bool (*check_presence)(struct server *, uint64_t passed_ms);
    void (*tick)(struct server *, uint64_t now_ms, struct coordinations *out);
    void (*hear)(struct server *, const struct coordination_message *, struct coordinations *out);
    /* Returns true if the election or the lease allows a write now. */
    bool (*may_serve)(const struct server *);
    /* Called before and after a commit. Returns false if this server must not acknowledge its writes. */
    bool (*owns_epoch)(const struct server *);

    /* Carry out COORDINATION_LEAD and COORDINATION_STEP_DOWN. */
    void (*lead)(struct server *, int64_t epoch);
    void (*step_down)(struct server *);
    /* Carries out another action of the election or the lease: a message, or an access to leader.lock. */
    void (*coordinate)(struct server *, const struct coordination *);
    /* Called after a failed commit. */
    void (*suspend)(struct server *);
    /* Called at shutdown, after a commit. */
    void (*leave)(struct server *, struct coordinations *out);

    /* These concern the peers. On a shared volume a server has none, and they do nothing. */

    /* Carries out an action of the replication that concerns other servers. */
    void (*do_member_action)(struct server *, const struct replication_action *);
    /* Does nothing if `to` is not another server. */
    void (*send_to_peer)(struct server *, unsigned to, struct chat_message *, enum chat_direction);
    /* Forwards a client's request to the leader. Returns false if none is known. */
    bool (*forward)(struct server *, const struct text *frames, size_t count);
    /* Returns the refusal for a client while this server waits for others, or nullptr. */
    const char *(*waiting_reason)(const struct server *);
    /* Called before a commit, and at the exit: send or drop the messages that are being collected. */
    void (*send_batches)(struct server *);
    void (*drop_batches)(struct server *);
};

extern const struct server_mode server_replicated, server_shared;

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

struct client_request {
    struct chat_message *message;
    const struct text *frames; /* the envelope, then the encoded message */
    size_t count;
    bool forwarded; /* it came through a backup */
};

enum server_disk {
    DISK_WRITABLE,
    DISK_FULL,
    DISK_LOST, /* the content of the disk is unknown: see store.h */
};

struct server {
    const struct server_mode *mode;
    struct replicated_state *replicated; /* nullptr unless COORDINATION=bully */
    struct shared_state *shared;         /* nullptr unless COORDINATION=lease */
    struct server_accounts *accounts;    /* nullptr unless ACCOUNTS=passwords */

    struct chat_process process;
    struct chat_members members;
    unsigned self; /* this server's number */
    uint64_t last_tick_ms;
    bool loading; /* this server is loading its files, or finding its volume */

    struct zmq_socket clients;   /* ZMQ_DEALER at the broker: [client][][request or answer] */
    struct zmq_socket publisher; /* ZMQ_PUB at the proxy: [topic][publication] */
    struct broker_link broker_link;
    struct bad_network network; /* applies to messages from other servers and the reference server */

    struct chat chat;
    struct replication replication;
    struct server_clock clock;

    struct chat_store store;
    enum server_disk disk;
    uint64_t disk_since_ms, next_try_ms;  /* the times of the failed commit and of the next probe for space */
    uv_prepare_t commit;                  /* commits before the loop waits */
    struct pending_write *pending_writes; /* a uthash table, by request id; owned */
    struct outgoing *outgoing;            /* a list of messages that wait for the commit; owned */
    struct change_list answered;          /* the changes that `outgoing` acknowledges */

    struct server_summary summary;
    struct {
        struct peer_watch leader, broker, proxy;
        bool awaits_broker; /* this leader has not logged yet that it accepts writes */
    } watches;
    char leader[NAME_MAX_LENGTH + 1]; /* the last leader that this server has logged */
    int64_t followed;                 /* that leader's epoch */
    uint64_t recorded;                /* the number of clients' changes since the start */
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

#define SERVER_VOLUME_IDS "data/volume-ids" /* has the default VOLUME_ID_DIR of each volume */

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

/* Passes a message to the election or the lease, and carries out the resulting actions. */
void server_hear_coordination(struct server *server, const struct coordination_message *message);

/* Copies the message and sends it after the next commit. */
void server_send_frames(struct server *server, struct zmq_socket *to, const struct text *frames,
                        size_t count);

/* Declares that the last message of server_send_frames depends only on the changes up to `seq`. If they are
 * flushed, the message is sent before the commit. */
void server_depends_on(struct server *server, int64_t seq);

/* Lets the last message of server_send_frames leave without waiting for the disk. */
void server_send_before_commit(struct server *server);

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

/* Returns the id by which a retry is recognised: the client's, or else that of the broker's ticket. Without
 * both, returns a new one. */
struct uuid client_request_id(const struct client_request *request);

/* Returns true if this server may accept writes now. */
bool server_leads(const struct server *server);

/* Returns true if the request has an id, and a change with that id is in the chat. */
bool server_has_applied(const struct server *server, struct text request_id);

/* Each of these ends the handling of a request. */
void server_reply(struct server *server, const struct client_request *request, struct chat_message *answer);
void server_forward_or_refuse(struct server *server, const struct client_request *request);
void server_refuse(struct server *server, const struct client_request *request, const char *why);

/* The same for a write whose id belongs to a different one. So this write has certainly not taken effect. */
void server_refuse_reused_id(struct server *server, const struct client_request *request);

/* ---- server_reads.c ---- */

/* Returns true if this backup has every acknowledged change that the read could return. */
bool server_backup_can_answer(const struct server *server, const struct chat_message *read);

void server_answer_read(struct server *server, const struct client_request *request);

/* ---- server_writes.c ---- */

/* Starts a write, or refuses it. Only the leader may call this. */
void server_submit_write(struct server *server, const struct client_request *request, struct change change);

/* Acknowledges a committed change, if a client waits for it. */
void server_answer_write(struct server *server, struct change *change);

/* Forgets all pending writes, or only the expired ones. Their clients retry. */
void server_forget_pending_writes(struct server *server, bool all);

/* Forgets all pending writes, and refuses those that are not in the chat. */
void server_refuse_pending_writes(struct server *server, const char *why);

/* ---- server_accounts.c ---- */

/* Reads ACCOUNTS, TOKEN_HOURS and JWT_SECRET, or exits. Without JWT_SECRET the secret is a file in `folder`.
 * If `folder` is nullptr, JWT_SECRET is required. */
void server_open_accounts(struct server *server, const char *folder);
void server_close_accounts(struct server *server);

/* Exits if a user of the chat has a password, and this server would not ask for it. */
void server_check_accounts(struct server *server);

/* Returns true if the request has a valid token, or the chat has no passwords. Otherwise it takes the request
 * over: it checks the password of a `register` or `login`, and refuses anything else. */
bool server_admit(struct server *server, const struct client_request *request);

/* Returns the text of `token`, or no text if libjwt fails. */
struct text server_new_token(struct server *server, struct text user, struct token *token);

/* ---- server_broker.c ---- */

/* Reads BROKER and opens the socket, or exits. It does not connect. */
void server_open_broker(struct server *server);

/* Connects or disconnects, unless that is done already. */
void server_use_broker(struct server *server, bool is_wanted);

/* Updates `broker_link`. */
void server_watch_broker(struct server *server, uint64_t passed_ms);

void server_log_no_broker(struct server *server);

/* ---- server_log.c ---- */

/* Adds `epoch` to the current event and, with elections, `term`. */
void server_add_epoch(struct server *server, int64_t epoch);

void server_log_epoch(struct server *server, const char *event, const char *state, int64_t epoch,
                      const char *message);

void server_log_leading(struct server *server);

/* Logs that this server follows `leader`, once for each epoch. */
void server_log_leader(struct server *server, const char *event, const char *state, int64_t epoch,
                       const char *leader);

/* Logs when the broker or the proxy is gone, and when it returns. */
void server_watch_relays(struct server *server, uint64_t passed_ms);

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
