#include "common/net/zmq/zmq_socket.h"

#include "common/base/container_of.h"
#include "common/memory.h"
#include "common/system/program.h"

#include <errno.h>
#include <stdlib.h>
#include <utlist.h>

#define RECONNECT_MAX_MS 2000 /* without `outage_ms`, the delay before a reconnect doubles up to this */
#define KEEPALIVE_S      60   /* idle time before TCP keepalive probes */
#define PROBE_S          1    /* the same with `outage_ms`, and the interval between probes */
#define CONNECT_MS       6000 /* with `outage_ms`, the limit for one attempt to connect */
#define BACKLOG          1024

#ifndef ZMQ_ZERO_COPY_RECV /* zmq.h defines it only with ZMQ_BUILD_DRAFT_API */
#define ZMQ_ZERO_COPY_RECV 10
#endif

/* A message that waits to be sent. */
struct zmq_message {
    struct zmq_message *prev, *next;
    size_t count;
    struct text frames[ZMQ_FRAMES_MAX]; /* the bytes follow the struct */
};

static int set_option(const struct zmq_socket *socket, int option, int value)
{
    return zmq_setsockopt(socket->raw, option, &value, sizeof value);
}

/* Returns ZMQ_POLLIN, ZMQ_POLLOUT or both. The call also makes libzmq process the commands from its I/O
 * thread, which a send does not always do. */
static int poll_events(const struct zmq_socket *socket)
{
    int events = 0;
    size_t size = sizeof events;

    while (zmq_getsockopt(socket->raw, ZMQ_EVENTS, &events, &size) != 0) {
        if (errno != EINTR) {
            return 0;
        }
    }
    return events;
}

/* ---- receiving ---- */

static bool receive_frame(const struct zmq_socket *socket, zmq_msg_t *frame)
{
    zmq_msg_init(frame);
    while (zmq_msg_recv(frame, socket->raw, ZMQ_DONTWAIT) < 0) {
        if (errno != EINTR) {
            zmq_msg_close(frame);
            return false;
        }
    }
    return true;
}

/* Receives one message, or returns false with errno set. libzmq delivers all frames of a message together. */
static bool receive(struct zmq_socket *socket)
{
    zmq_msg_t parts[ZMQ_FRAMES_MAX + 1]; /* the last one takes the surplus frames */
    struct text frames[ZMQ_FRAMES_MAX];
    size_t count = 0;
    bool more = true;
    bool too_many = false;

    while (more && receive_frame(socket, &parts[count])) {
        more = zmq_msg_more(&parts[count]);
        too_many = count == ZMQ_FRAMES_MAX;
        if (too_many) {
            zmq_msg_close(&parts[count]);
        } else {
            frames[count] = (struct text){zmq_msg_data(&parts[count]), zmq_msg_size(&parts[count])};
            count++;
        }
    }
    if (count == 0) {
        return false;
    }
    zmq_frames_fn *callback = too_many || more ? socket->on_malformed : socket->on_message;
    if (callback != nullptr) {
        callback(socket, frames, count);
    }
    for (size_t i = 0; i < count; i++) {
        zmq_msg_close(&parts[i]);
    }
    return true;
}

/* ---- sending ---- */

static int send_frame(const struct zmq_socket *socket, struct text frame, bool more)
{
    int flags = ZMQ_DONTWAIT | (more ? ZMQ_SNDMORE : 0);

    while (zmq_send(socket->raw, frame.bytes, frame.length, flags) < 0) {
        if (errno != EINTR) {
            return errno;
        }
    }
    return 0;
}

/* Returns 0 or an errno. If the only peer vanishes in the middle of a message, libzmq discards frames up to
 * the last one. So all frames must be sent before a retry. */
static int send_frames(const struct zmq_socket *socket, const struct text *frames, size_t count)
{
    int status = 0;

    for (size_t i = 0; i < count; i++) {
        int reason = send_frame(socket, frames[i], i + 1 < count);
        if (reason != 0 && i == 0) {
            return reason;
        }
        if (status == 0) {
            status = reason;
        }
    }
    return status;
}

/* libzmq silently drops publications for a slow subscriber. With ZMQ_XPUB_NODROP it reports the full queue,
 * but then sends to no subscriber. So this function first detects the overflow, and then serves the other
 * subscribers. */
static int send_now(struct zmq_socket *socket, const struct text *frames, size_t count)
{
    bool publishes = socket->options.type == ZMQ_PUB || socket->options.type == ZMQ_XPUB;
    int status = send_frames(socket, frames, count);

    /* libzmq's count of a queue may be a millisecond old. Reading the events applies the latest. */
    if (status == EAGAIN && publishes) {
        (void)poll_events(socket);
        status = send_frames(socket, frames, count);
    }
    if (status == EAGAIN && publishes) {
        socket->overflows++;
        (void)set_option(socket, ZMQ_XPUB_NODROP, 0);
        status = send_frames(socket, frames, count);
        (void)set_option(socket, ZMQ_XPUB_NODROP, 1);
    }
    return status;
}

static int enqueue(struct zmq_socket *socket, const struct text *frames, size_t count, struct error *error)
{
    if (socket->waiting_count == socket->options.waiting_max) {
        return error_set(error, ERROR_FULL, "%zu messages are already waiting to be sent",
                         socket->waiting_count);
    }
    struct zmq_message *message = memory_new(sizeof *message + texts_length(frames, count));
    message->count = count;
    texts_copy(message->frames, (char *)(message + 1), frames, count);
    DL_APPEND(socket->waiting, message);
    socket->waiting_count++;
    return 0;
}

static void forget_first(struct zmq_socket *socket)
{
    struct zmq_message *first = socket->waiting;

    DL_DELETE(socket->waiting, first);
    socket->waiting_count--;
    free(first);
}

/* Returns true if a message has left the queue. */
static bool send_waiting(struct zmq_socket *socket)
{
    const struct zmq_message *first = socket->waiting;

    if (socket->closing || first == nullptr || !(poll_events(socket) & ZMQ_POLLOUT) ||
        send_now(socket, first->frames, first->count) == EAGAIN) {
        return false;
    }
    forget_first(socket);
    return true;
}

/* ---- a turn ---- */

/* Receives messages and sends queued ones, at most ZMQ_TURN_MAX each. Returns false if no work is left; the
 * descriptor then signals new work. A callback may close the socket. */
static bool run_turn(struct zmq_socket *socket)
{
    unsigned received = 0;
    unsigned sent = 0;

    while (received < ZMQ_TURN_MAX && !socket->closing && receive(socket)) {
        received++;
    }
    /* After EAGAIN, libzmq signals the next message on the descriptor. */
    bool drained =
        received < ZMQ_TURN_MAX && !socket->closing && errno == EAGAIN && socket->waiting == nullptr;
    while (sent < ZMQ_TURN_MAX && send_waiting(socket)) {
        sent++;
    }
    if (socket->closing || drained) {
        return false;
    }
    /* Read both events in one call: a second call could consume a signal that libzmq does not repeat. */
    int events = poll_events(socket);
    return (events & ZMQ_POLLIN) || (socket->waiting != nullptr && (events & ZMQ_POLLOUT));
}

/* ---- the hub ---- */

int zmq_hub_open(struct zmq_hub *hub, uv_loop_t *loop, struct error *error)
{
    program_raise_file_limit();
    *hub = (struct zmq_hub){.loop = loop, .context = zmq_ctx_new()};
    if (hub->context == nullptr) {
        return error_set_because(error, ERROR_PROCESS, zmq_strerror(errno), "cannot start ZeroMQ");
    }
    return 0;
}

/* Zero-copy receiving keeps reference counts after each connection's buffer, which touches one more page. A
 * libzmq without this option just uses that page. */
void zmq_hub_copy_received(struct zmq_hub *hub)
{
    (void)zmq_ctx_set(hub->context, ZMQ_ZERO_COPY_RECV, 0);
}

void zmq_hub_close(struct zmq_hub *hub)
{
    while (zmq_ctx_term(hub->context) != 0 && errno == EINTR) {
    }
    hub->context = nullptr;
}

/* ---- opening ---- */

static int set_by_type(const struct zmq_socket *socket)
{
    switch (socket->options.type) {
    case ZMQ_ROUTER: /* report undeliverable messages */
        return set_option(socket, ZMQ_ROUTER_MANDATORY, 1);
    case ZMQ_REQ: /* allow a new request after a lost answer */
        return set_option(socket, ZMQ_REQ_RELAXED, 1) | set_option(socket, ZMQ_REQ_CORRELATE, 1);
    case ZMQ_PUB:
    case ZMQ_XPUB: /* see send_now */
        return set_option(socket, ZMQ_XPUB_NODROP, 1);
    default:
        return 0;
    }
}

/* Keep-alive probes test an idle connection. ZMQ_TCP_MAXRT limits how long probes or data may stay
 * unacknowledged. */
static int set_outage_limit(const struct zmq_socket *socket)
{
    int status = set_option(socket, ZMQ_TCP_MAXRT, socket->options.outage_ms);

    status |= set_option(socket, ZMQ_TCP_KEEPALIVE_IDLE, PROBE_S);
    status |= set_option(socket, ZMQ_TCP_KEEPALIVE_INTVL, PROBE_S);
    status |= set_option(socket, ZMQ_RECONNECT_IVL_MAX, ZMQ_RECONNECT_MS);
    /* An attempt to connect keeps its source address, even if the machine gets another one. */
    return status | set_option(socket, ZMQ_CONNECT_TIMEOUT, CONNECT_MS);
}

/* These types drop a message if the peer's queue is full. libzmq learns only after every half of its limit
 * that messages have left a queue (compute_lwm in its pipe.cpp). So it needs twice the limit to hold
 * `high_water` messages at any time. */
static int send_limit_of(const struct zmq_options *options)
{
    bool drops = options->type == ZMQ_PUB || options->type == ZMQ_XPUB || options->type == ZMQ_ROUTER;

    return drops ? 2 * options->high_water : options->high_water;
}

/* Returns 0, or -1 if libzmq refuses any of the options. */
static int set_all(const struct zmq_socket *socket)
{
    const struct zmq_options *options = &socket->options;
    int64_t frame_max = (int64_t)options->frame_max;
    int status = zmq_setsockopt(socket->raw, ZMQ_MAXMSGSIZE, &frame_max, sizeof frame_max);

    status |= set_option(socket, ZMQ_SNDHWM, send_limit_of(options));
    status |= set_option(socket, ZMQ_RCVHWM, options->high_water);
    status |= set_option(socket, ZMQ_LINGER, options->linger_ms);
    status |= set_option(socket, ZMQ_IPV6, 1);
    status |= set_option(socket, ZMQ_BACKLOG, BACKLOG);
    status |= set_option(socket, ZMQ_TCP_KEEPALIVE, 1);
    status |= set_option(socket, ZMQ_TCP_KEEPALIVE_IDLE, KEEPALIVE_S);
    status |= set_option(socket, ZMQ_IMMEDIATE, options->immediate);
    status |= set_option(socket, ZMQ_RECONNECT_IVL, ZMQ_RECONNECT_MS);
    status |= set_option(socket, ZMQ_RECONNECT_IVL_MAX, RECONNECT_MAX_MS);
    if (options->outage_ms > 0) {
        status |= set_outage_limit(socket);
    }
    if (options->heartbeat_ms > 0) {
        status |= set_option(socket, ZMQ_HEARTBEAT_IVL, options->heartbeat_ms);
        status |= set_option(socket, ZMQ_HEARTBEAT_TIMEOUT, 3 * options->heartbeat_ms);
        status |= set_option(socket, ZMQ_RCVHWM, 0);
    }
    return status | set_by_type(socket);
}

static void on_turn(uv_idle_t *handle)
{
    struct zmq_socket *socket = container_of(handle, struct zmq_socket, turn);

    if (!run_turn(socket) && !socket->closing) {
        uv_idle_stop(handle);
    }
}

/* Makes the loop poll the socket before it waits. */
static void schedule_turn(struct zmq_socket *socket)
{
    uv_idle_start(&socket->turn, on_turn);
}

static void on_readable(uv_poll_t *handle, int, int)
{
    schedule_turn(container_of(handle, struct zmq_socket, poll));
}

static void on_peers_used(struct zmq_peers *peers)
{
    schedule_turn(container_of(peers, struct zmq_socket, peers));
}

/* Starts watching libzmq's descriptor. Returns false on failure. */
static bool watch(struct zmq_socket *socket)
{
    int descriptor = -1;
    size_t size = sizeof descriptor;

    if (zmq_getsockopt(socket->raw, ZMQ_FD, &descriptor, &size) != 0 ||
        uv_poll_init(socket->hub->loop, &socket->poll, descriptor) != 0) {
        return false;
    }
    (void)uv_poll_start(&socket->poll, UV_READABLE, on_readable); /* fails only on a closing handle */
    uv_idle_init(socket->hub->loop, &socket->turn);
    schedule_turn(socket);
    return true;
}

int zmq_socket_open(struct zmq_socket *socket, struct zmq_hub *hub, const struct zmq_options *options,
                    struct error *error)
{
    *socket = (struct zmq_socket){.hub = hub,
                                  .options = *options,
                                  .on_message = socket->on_message,
                                  .on_malformed = socket->on_malformed,
                                  .on_closed = socket->on_closed};
    socket->options.frame_max = options->frame_max > 0 ? options->frame_max : ZMQ_FRAME_MAX;
    socket->options.high_water = options->high_water > 0 ? options->high_water : ZMQ_HIGH_WATER;
    socket->options.waiting_max = options->waiting_max > 0 ? options->waiting_max : ZMQ_WAITING_MAX;
    socket->raw = zmq_socket(hub->context, options->type);
    socket->peers = (struct zmq_peers){.loop = hub->loop,
                                       .context = hub->context,
                                       .socket = socket->raw,
                                       .on_used = on_peers_used};
    if (socket->raw != nullptr && set_all(socket) == 0 && watch(socket)) {
        if (options->is_watched) {
            zmq_peers_watch(&socket->peers);
        }
        return 0;
    }
    error_set_because(error, ERROR_PROCESS, zmq_strerror(errno), "cannot create a ZeroMQ socket");
    if (socket->raw != nullptr) {
        zmq_close(socket->raw);
    }
    return ERROR_PROCESS;
}

/* ---- endpoints ---- */

/* Returns the "host:port" of tcp://host:port, or nullptr. */
static const char *address_of(const char *endpoint)
{
    struct text rest = text_of(endpoint);

    return rest.length < ZMQ_ENDPOINT_LENGTH && text_skip(&rest, "tcp://") ? rest.bytes : nullptr;
}

/* `reason` is libzmq's errno. */
static int refuse_endpoint(const char *endpoint, int reason, struct error *error)
{
    if (reason == EINVAL) {
        return error_set(error, ERROR_CONFIG, "\"%.200s\" is not an endpoint such as tcp://127.0.0.1:5555",
                         endpoint);
    }
    return error_set_errno(error, ERROR_NETWORK, reason, "cannot use %.200s", endpoint);
}

/* libzmq would truncate port 99999 to 34463. */
static bool is_port(const char *text)
{
    int64_t port;

    return strcmp(text, "*") == 0 || text_to_int(text_of(text), 0, UINT16_MAX, &port);
}

int zmq_socket_bind(struct zmq_socket *socket, const char *endpoint, struct error *error)
{
    if (address_of(endpoint) == nullptr || !is_port(strrchr(endpoint, ':') + 1)) {
        return refuse_endpoint(endpoint, EINVAL, error);
    }
    schedule_turn(socket);
    if (zmq_bind(socket->raw, endpoint) != 0) {
        return refuse_endpoint(endpoint, errno, error);
    }
    return 0;
}

unsigned zmq_socket_port(const struct zmq_socket *socket)
{
    char endpoint[ZMQ_ENDPOINT_LENGTH] = "";
    size_t size = sizeof endpoint;

    (void)zmq_getsockopt(socket->raw, ZMQ_LAST_ENDPOINT, endpoint, &size);
    const char *colon = strrchr(endpoint, ':');
    return colon != nullptr ? (unsigned)strtoul(colon + 1, nullptr, 10) : 0;
}

int zmq_socket_connect(struct zmq_socket *socket, const char *endpoint, struct error *error)
{
    struct target target;

    if (address_of(endpoint) == nullptr || target_read(&target, address_of(endpoint), nullptr) != 0) {
        return refuse_endpoint(endpoint, EINVAL, error);
    }
    int reason = zmq_peers_add(&socket->peers, &target);
    if (reason != 0) {
        return refuse_endpoint(endpoint, reason, error);
    }
    return 0;
}

void zmq_socket_disconnect(struct zmq_socket *socket, const char *endpoint)
{
    if (address_of(endpoint) != nullptr) {
        zmq_peers_remove(&socket->peers, address_of(endpoint));
    }
}

struct zmq_connections zmq_socket_connections(struct zmq_socket *socket)
{
    struct zmq_connections connections = zmq_peers_connections(&socket->peers);

    (void)poll_events(socket); /* so that the next send knows each peer that was counted */
    schedule_turn(socket);
    return connections;
}

/* ---- closing ---- */

static void on_handles_closed(struct closing *handles)
{
    struct zmq_socket *socket = container_of(handles, struct zmq_socket, handles);
    if (socket->on_closed != nullptr) {
        socket->on_closed(socket);
    }
}

void zmq_socket_close(struct zmq_socket *socket)
{
    if (socket->closing) {
        return;
    }
    socket->closing = true;
    while (socket->waiting != nullptr) {
        forget_first(socket);
    }
    zmq_peers_close(&socket->peers);
    socket->handles = (struct closing){.on_closed = on_handles_closed};
    /* Stop polling before libzmq closes the descriptor. */
    closing_add(&socket->handles, (uv_handle_t *)&socket->poll);
    closing_add(&socket->handles, (uv_handle_t *)&socket->turn);
    zmq_close(socket->raw);
    socket->raw = nullptr;
}

/* ---- messages ---- */

static int set_topic(struct zmq_socket *socket, int option, struct text topic, struct error *error)
{
    schedule_turn(socket);
    if (zmq_setsockopt(socket->raw, option, topic.length > 0 ? topic.bytes : "", topic.length) == 0) {
        return 0;
    }
    return error_set_because(error, ERROR_PROCESS, zmq_strerror(errno), "cannot subscribe to this topic");
}

int zmq_socket_subscribe(struct zmq_socket *socket, struct text topic, struct error *error)
{
    return set_topic(socket, ZMQ_SUBSCRIBE, topic, error);
}

int zmq_socket_unsubscribe(struct zmq_socket *socket, struct text topic, struct error *error)
{
    return set_topic(socket, ZMQ_UNSUBSCRIBE, topic, error);
}

int zmq_socket_send(struct zmq_socket *socket, const struct text *frames, size_t count, struct error *error)
{
    if (socket->closing) {
        return error_set(error, ERROR_NETWORK, "the peer has disconnected");
    }
    schedule_turn(socket);
    int status = socket->waiting == nullptr ? send_now(socket, frames, count) : EAGAIN;
    if (status == 0) {
        return 0;
    }
    if (status == EAGAIN && socket->options.type != ZMQ_ROUTER) {
        return enqueue(socket, frames, count, error);
    }
    if (status == EAGAIN) {
        return error_set(error, ERROR_FULL, "the peer's queue is full");
    }
    if (status == EHOSTUNREACH) {
        return error_set(error, ERROR_NETWORK, "the peer has disconnected");
    }
    return error_set_because(error, ERROR_NETWORK, zmq_strerror(status), "cannot send a message");
}
