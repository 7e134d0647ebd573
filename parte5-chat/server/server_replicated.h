/* The state of a server with COORDINATION=bully. Only these files see it:
 *
 *     server_replicated.c  the mode's functions (struct server_mode)
 *     server_peers.c       sockets and messages of other servers and of the reference server
 *     server_links.c       the connections to other servers, also through a firewall
 *     server_members.c     servers that lead, or are missing, dropped or back
 *     server_presence.c    when this server stands back */
#ifndef ORDEM_CHAT_SERVER_REPLICATED_H
#define ORDEM_CHAT_SERVER_REPLICATED_H

#include "common/net/own_address.h"
#include "parte5-chat/rules/candidacy.h"
#include "parte5-chat/rules/identity.h"
#include "parte5-chat/server/server.h"

#define SERVER_HEARTBEATS_PER_TIMEOUT 6
#define SERVER_ANSWER_FRAME           "answer" /* see server_peers.c */
#define SERVER_RETURN_FRAME           "return" /* begins a message on a return path (server_links.c) */

/* The connections between this server and one peer. */
struct server_link {
    bool is_up;                /* this server's own connection */
    uint64_t quiet_ms;         /* the time since the peer's last message */
    uint64_t return_path_ms;   /* how long this server has been using the return path */
    uint64_t next_greeting_ms; /* the time until this server greets again */
    struct peer_watch backup;  /* used while this server is the primary */

    /* From the peer's greetings. */
    char address[ENVELOPE_ADDRESS_MAX]; /* that of the peer's connection at the listener */
    size_t address_length;
    uint64_t greetings; /* how many came from that address */
    uint64_t greeting_age_ms;
    bool has_broker;
    bool peer_is_blocked; /* the peer cannot connect to this server */
    uint64_t waits_for;   /* the peer's server_recovery_misses */
};

/* The socket and the first frames of a message to a peer. */
struct server_route {
    struct zmq_socket *socket;
    size_t count;
    struct text frames[ZMQ_FRAMES_MAX];
};

/* The chat that is being served, according to the reference server. */
struct served_chat {
    bool is_known;       /* the reference server has answered */
    struct uuid id;      /* empty if it knows of no chat */
    uint64_t foreign_ms; /* how long neither this server nor a peer has held that chat */
    bool was_ours;       /* it has named this server's chat, so no later answer stops this server */
    bool is_reported;    /* the log says that this server waits */
};

struct replicated_state {
    struct text names[SERVERS_MAX + 1]; /* the members' names, by number */
    bool majority;                      /* false with QUORUM=none */
    uint64_t timeout_ms, patience_ms;   /* HEARTBEAT_TIMEOUT_MS, REPLICATION_TIMEOUT_MS */
    struct candidacy candidacy;
    int64_t led_epoch; /* the last one that this server began; at a step-down, the rules have a later one */

    struct zmq_socket reference; /* ZMQ_DEALER at the reference server: [][request] */
    struct peer_watch reference_watch;
    uint64_t next_heartbeat_ms;
    bool ranked;                         /* the reference server has confirmed the rank */
    char lists_warning[CHAT_REASON_MAX]; /* the reference server's last warning about SERVERS */

    struct zmq_socket listener;                /* ZMQ_ROUTER: from other servers */
    struct zmq_socket peers[SERVERS_MAX + 1];  /* ZMQ_DEALER, by number: to other servers */
    struct server_link links[SERVERS_MAX + 1]; /* by number */
    struct replication_message
        batches[SERVERS_MAX + 1];      /* the message that is being collected for each peer */
    uint64_t batched;                  /* the set of peers that have a batch */
    int64_t sent_seq[SERVERS_MAX + 1]; /* the last change sent to each peer */

    uint64_t waits_since_ms; /* when this server began to wait for missing servers; else 0 */
    bool waits_for_majority; /* else it waits for certain servers */
    char wait_refusal[300];  /* names these servers */
    uint64_t loading_peers;  /* the set of peers that are loading their files */

    uint64_t recovery_wait_ms;  /* how long this recovering backup has had no primary */
    uint64_t recovery_reported; /* the set of peers for which the log says that it waits */
    char recovery_refusal[300]; /* for clients, while a running server cannot recover; else "" */

    struct own_address address; /* this server's entry in SERVERS; watched only if peers connect to it */
    struct identity identities[SERVERS_MAX + 1]; /* by number, including this server's */
    uint64_t foreign_ms;                         /* how long this server has yielded to another chat */
    struct served_chat served;
    uint64_t awake_ms; /* the time since the start, without pauses */
};

/* After a failed commit, a server takes no part in elections and replication. */
static inline bool server_is_mute(const struct server *server)
{
    return server->disk != DISK_WRITABLE;
}

/* ---- server_peers.c ---- */

/* Open the listener, and the sockets to the other servers and the reference server. Both exit on errors. */
void server_listen(struct server *server);
void server_connect_peers(struct server *server);

/* If it is time, asks the reference server for its list. A server that is fit to lead first sends a
 * heartbeat. */
void server_ask_reference(struct server *server, uint64_t now_ms);

/* Copies the message and sends it after the next commit, possibly in a batch. */
void server_send_replication(struct server *server, unsigned to, const struct replication_message *message);

/* See struct server_mode. */
void server_send_coordination(struct server *server, const struct coordination *action);
void server_send_to_peer(struct server *server, unsigned to, struct chat_message *message,
                         enum chat_direction direction);
bool server_forward(struct server *server, const struct text *frames, size_t count);
void server_send_batches(struct server *server);
void server_drop_batches(struct server *server);

/* ---- server_links.c ---- */

struct server_route server_route_to(struct server *server, unsigned peer);
struct fitness_links server_describe_links(const struct server *server);

/* Returns the peers that this server needs for its recovery, and does not reach. A new chat has none. */
uint64_t server_recovery_misses(const struct server *server);

/* Handles the frames that arrive at the listener. Returns false if they are not a greeting. */
bool server_hear_greeting(struct server *server, const struct text *frames, size_t count);

void server_tick_links(struct server *server, uint64_t passed_ms);

/* Logs that server `from` cannot connect to the port of server `to`. */
void server_log_unreachable(struct server *server, unsigned from, unsigned to);

/* ---- server_members.c ---- */

/* Logs the primary of a backup. Call it after the replication has handled a message of server `from`. */
void server_hear_primary(struct server *server, unsigned from);

/* Logs when the primary, a backup or the reference server falls silent, and what a recovery waits for. */
void server_watch_members(struct server *server, uint64_t passed_ms);

/* See struct server_mode. */
void server_do_member_action(struct server *server, const struct replication_action *action);
const char *server_waiting_reason(const struct server *server);

/* ---- server_replicated.c ---- */

/* Sets aside a log that has no clients' writes, and restarts the rules. */
void server_start_afresh(struct server *server);

/* ---- server_presence.c ---- */

/* Takes the id of the served chat from the reference server's list. */
void server_hear_served_chat(struct server *server, const struct chat_message *list);

/* See `check_presence` in struct server_mode. */
bool server_check_presence(struct server *server, uint64_t passed_ms);

/* Runs candidacy_tick, and joins or leaves the broker as the links require. */
void server_tick_candidacy(struct server *server, uint64_t now_ms, struct coordinations *out);

#endif
