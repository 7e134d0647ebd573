/* The parts that all roles of the chat share: a name, a log, an event loop, a Lamport clock and sockets. */
#ifndef ORDEM_CHAT_PROCESS_H
#define ORDEM_CHAT_PROCESS_H

#include "common/config.h"
#include "common/log/event.h"
#include "common/log/log_condition.h"
#include "common/loop/runtime.h"
#include "common/net/target.h"
#include "common/net/zmq/zmq_socket.h"
#include "parte5-chat/process/members.h"
#include "parte5-chat/rules/coordination.h"
#include "parte5-chat/rules/lamport.h"
#include "parte5-chat/wire/chat_message.h"

#define PROCESS_ENDPOINT_MAX (TARGET_HOST_MAX + 20)
#define PROCESS_LINGER_MS    1000 /* how long the last messages may take to leave at exit */

/* How long a connection outlasts a network outage. After that, TCP retransmits too rarely, and a new
 * connection is faster. Clients repeat their requests, and fetch the posts that they have missed. */
#define PROCESS_OUTAGE_MS 6000

#define PROCESS_CONNECT_MS 1000 /* a connection that works is up after this time */

/* The reference server's name in NET_PARTITION, whatever its NODE_ID. */
#define NAME_OF_REFERENCE "reference"

struct chat_process {
    const char *role;                /* not owned */
    char id[CONFIG_NODE_ID_MAX + 1]; /* NODE_ID; its default is the initial value, or else the role */
    struct log log;
    struct runtime runtime;
    struct zmq_hub hub;
    struct lamport clock;
    int64_t ahead_us; /* added to timestamps; set by sync_time */
    struct discards discards;
    struct peer_watch servers;          /* see process_watch_servers */
    int64_t acked_seq[SERVERS_MAX + 1]; /* by server: the seq of its last logged acknowledgement */
    const struct chat_members *members; /* names a server's peers in the log; else nullptr */
    uv_timer_t tick;
    struct chat_message received;                /* the last decoded message */
    struct buffer encoded;                       /* the last encoded message */
    struct zmq_socket *sockets[SERVERS_MAX + 4]; /* not owned */
    unsigned socket_count;
    bool quiet; /* do not log to the screen; set before opening */
    bool running, leaving;

    /* Set before opening; may be nullptr. */
    void (*on_tick)(struct chat_process *, uint64_t now_ms);
    void (*on_leave)(struct chat_process *); /* called before the sockets are closed */
};

/* ---- starting ---- */

/* A process cannot start after an error, so these functions print it and exit with status 1. */

void process_require(struct chat_process *process, int code, const struct error *error);

/* Return a setting, as config_int and config_choice read it. The first choice is the default. */
int64_t process_read_int(struct chat_process *process, const char *variable, int64_t low, int64_t high,
                         int64_t fallback);
int process_read_choice(struct chat_process *process, const char *variable, const char *const *choices);

void process_read_id(struct chat_process *process);

/* Turns the "host:port" in a setting into an endpoint for zmq_socket_connect. */
void process_read_endpoint(struct chat_process *process, const char *variable, const char *fallback,
                           char endpoint[PROCESS_ENDPOINT_MAX]);

/* Reads NODE_ID and the log settings, and logs the start. The caller has set the role and the callbacks. */
void process_open(struct chat_process *process);

/* The caller has set on_message. */
void process_open_socket(struct chat_process *process, struct zmq_socket *socket, struct zmq_options options);

/* Opens a socket and binds it to BIND_HOST and the port in a setting. Port 0 means any free port. */
void process_listen(struct chat_process *process, struct zmq_socket *socket, struct zmq_options options,
                    const char *variable, uint16_t fallback);

/* Open a socket and connect it to the "host:port" in a setting, or to a target. */
void process_connect(struct chat_process *process, struct zmq_socket *socket, struct zmq_options options,
                     const char *variable, const char *fallback);
void process_connect_to(struct chat_process *process, struct zmq_socket *socket, struct zmq_options options,
                        const struct target *target);

/* ---- running ---- */

/* Logs `ready` and runs the loop until the process has left. */
void process_run(struct chat_process *process);

/* Begins the shutdown, or during the start-up leaves that to process_run. Further calls do nothing. */
void process_leave(struct chat_process *process);

/* For the broker and the proxy, at each tick: logs when no server is connected to the watched socket, and
 * when one returns. */
void process_watch_servers(struct chat_process *process, struct zmq_socket *servers, const char *loss);

/* Logs a rate-limited warning about an invalid message. */
void process_discard(struct chat_process *process, const struct error *error, const char *from);

/* Sets the timestamp and the Lamport clock of an outgoing message. */
void process_stamp(struct chat_process *process, struct chat_message *message);

/* Stamps a message that fits CHAT_MESSAGE_MAX, and encodes it in its `encoding`. The bytes are valid until
 * the next call. */
struct text process_encode(struct chat_process *process, struct chat_message *message,
                           enum chat_direction direction);

/* Sends the answer with the envelope of the request in `frames`. Ignores a client that is gone. */
void process_answer(struct zmq_socket *socket, const struct text *frames, size_t count, struct text answer);

/* Decodes a message into `received`. Errors as for chat_message_decode. */
int process_decode(struct chat_process *process, enum chat_direction direction, struct text bytes,
                   struct error *error);

/* Advances the clock for the `received` message of a server, and traces it. */
void process_follow(struct chat_process *process, struct text bytes);

/* Like process_follow, for the message of a client. ERROR_FIELD_VALUE: its clock is implausible. */
int process_follow_client(struct chat_process *process, struct text bytes, struct error *error);

/* Calls process_decode and process_follow. Returns false after discarding an invalid message. */
bool process_receive(struct chat_process *process, enum chat_direction direction, struct text bytes,
                     const char *from);

/* Logs an outgoing message as the debug event `send`. Its receiver logs `receive` with the same `message_id`,
 * a digest of the bytes. Heartbeats, pings, clients' checks and their answers are left out. */
void process_trace_sent(struct chat_process *process, const struct chat_message *message, struct text bytes);

/* Adds a client's write to the current event, without any password or private text. */
void process_log_write(struct log *log, const struct change *change);

/* ---- roles ---- */

/* The entry points of the roles. Each returns the exit status. */
int broker_main(void);
int proxy_main(void);
int reference_main(void);
int server_main(void);
int client_main(void);
int bot_main(void);
int give_up_main(char *const names[], size_t count); /* `parte5 give-up server3` */

/* ---- envelopes ---- */

/* The envelope is the frames before a request. They route the answer back to the client.
 *
 *     [address]…[][request]     each ROUTER on the way prepends an address; a REQ socket adds the empty frame
 *     [address][request]        a DEALER may omit the empty frame; the answer then omits it too
 *
 * A server keeps the envelope until it answers, so the size is limited. */

#define ENVELOPE_FRAMES_MAX  8
#define ENVELOPE_ADDRESS_MAX 255 /* bytes; the limit of a ROUTER */

static_assert(ENVELOPE_FRAMES_MAX + 1 < ZMQ_FRAMES_MAX, "a truncated message must fail envelope_check");

/* Returns the number of envelope frames, even for a malformed message. The first is the address from our own
 * ROUTER. */
size_t envelope_length(const struct text *frames, size_t count);

/* Checks that the message is one request in an envelope of legal size. ERROR_FIELD_VALUE, ERROR_TOO_LONG. */
int envelope_check(const struct text *frames, size_t count, struct error *error);

#endif
