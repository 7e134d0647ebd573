/* ZeroMQ, as far as a server of the short chat needs it: PUB and SUB sockets, and a REP socket that is
 * connected to the broker. */
#include "lab/try/short/inside/inside.h"

#include "common/short/chat_wire.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PORTS_MAX  8
#define TOPICS_MAX 8
#define TOPIC_SIZE 72

struct arrived {
    struct arrived *next;
    unsigned request;
    size_t length;
    char bytes[];
};

struct socket {
    int type;
    long ports[PORTS_MAX];
    size_t port_count;
    struct arrived *unread; /* the oldest first */

    char subscriptions[TOPICS_MAX][TOPIC_SIZE]; /* SUB */
    size_t subscription_count;
    char topic[TOPIC_SIZE]; /* PUB: the first frame of the message that is being sent */
    bool owes_answer;       /* REP: it takes no request before it has answered the last one */
    unsigned request;
};

static int fail(int number)
{
    errno = number;
    return -1;
}

const char *zmq_strerror(int errnum_)
{
    return strerror(errnum_);
}

int zmq_errno(void)
{
    return errno;
}

/* ---- sockets ---- */

void *zmq_ctx_new(void)
{
    return &inside_incarnation;
}

void *zmq_socket(void *, int type_)
{
    struct socket *socket = allocate(sizeof *socket);

    if (type_ != ZMQ_PUB && type_ != ZMQ_SUB && type_ != ZMQ_REP) {
        inside_give_up(_("In the simulation, servers must communicate through ZMQ_PUB and ZMQ_SUB."));
    }
    *socket = (struct socket){.type = type_};
    return socket;
}

static void on_message(void *context, const char *bytes, size_t length, unsigned request)
{
    struct socket *socket = context;
    struct arrived *message = allocate(sizeof *message + length);
    struct arrived **end = &socket->unread;

    *message = (struct arrived){.request = request, .length = length};
    memcpy(message->bytes, bytes, length);
    while (*end != nullptr) {
        end = &(*end)->next;
    }
    *end = message;
}

/* Tells the engine anew which messages this socket gets. */
static void listen_again(struct socket *socket)
{
    char address[ADDRESS_SIZE];

    inside_stop_listening(socket);
    if (socket->type == ZMQ_REP && socket->port_count > 0) {
        inside_listen(ADDRESS_REQUESTS, on_message, socket);
    }
    for (size_t p = 0; p < socket->port_count; p++) {
        for (size_t s = 0; s < socket->subscription_count; s++) {
            snprintf(address, sizeof address, ADDRESS_TOPIC "%d/%s*", (int)socket->ports[p],
                     socket->subscriptions[s]);
            inside_listen(address, on_message, socket);
        }
    }
}

static long port_of(const char *address)
{
    const char *colon = strrchr(address, ':');

    return colon != nullptr ? strtol(colon + 1, nullptr, 10) : 0;
}

int zmq_connect(void *s_, const char *addr_)
{
    struct socket *socket = s_;

    if (socket->port_count == PORTS_MAX) {
        return fail(EMFILE);
    }
    socket->ports[socket->port_count++] = port_of(addr_);
    listen_again(socket);
    return 0;
}

int zmq_bind(void *s_, const char *addr_)
{
    if (((struct socket *)s_)->type == ZMQ_REP) {
        inside_give_up(_("In the simulation, servers must communicate through ZMQ_PUB and ZMQ_SUB."));
    }
    return zmq_connect(s_, addr_);
}

int zmq_disconnect(void *s_, const char *addr_)
{
    struct socket *socket = s_;

    for (size_t p = 0; p < socket->port_count; p++) {
        if (socket->ports[p] == port_of(addr_)) {
            socket->ports[p] = socket->ports[--socket->port_count];
            socket->unread = nullptr;
            listen_again(socket);
            return 0;
        }
    }
    return fail(ENOENT);
}

int zmq_close(void *s_)
{
    struct socket *socket = s_;

    *socket = (struct socket){.type = socket->type};
    listen_again(socket);
    return 0;
}

int zmq_setsockopt(void *s_, int option_, const void *optval_, size_t optvallen_)
{
    struct socket *socket = s_;

    if (option_ != ZMQ_SUBSCRIBE) {
        return 0;
    }
    if (socket->subscription_count == TOPICS_MAX || optvallen_ >= TOPIC_SIZE) {
        return fail(EINVAL);
    }
    memcpy(socket->subscriptions[socket->subscription_count++], optval_, optvallen_);
    listen_again(socket);
    return 0;
}

static bool is_readable(const struct socket *socket)
{
    return socket->unread != nullptr && !socket->owes_answer;
}

/* NOLINTNEXTLINE(readability-non-const-parameter): ZeroMQ declares it so */
int zmq_getsockopt(void *s_, int option_, void *optval_, size_t *optvallen_)
{
    const struct socket *socket = s_;
    int value = 0;

    if (socket == nullptr || *optvallen_ < sizeof value) {
        return fail(EINVAL);
    }
    if (option_ == ZMQ_TYPE) {
        value = socket->type;
    } else if (option_ == ZMQ_EVENTS && is_readable(socket)) {
        value = ZMQ_POLLIN;
    }
    memcpy(optval_, &value, sizeof value);
    return 0;
}

/* ---- sending ---- */

static void publish(const struct socket *socket, const char *bytes, size_t length)
{
    struct act act = {ACT_SEND, .length = length};

    for (size_t p = 0; p < socket->port_count; p++) {
        snprintf(act.address, sizeof act.address, ADDRESS_TOPIC "%d/%s", (int)socket->ports[p],
                 socket->topic);
        inside_output(act, bytes);
    }
}

int zmq_send(void *s_, const void *buf_, size_t len_, int flags_)
{
    struct socket *socket = s_;

    if (socket == nullptr) {
        return fail(ENOTSOCK);
    }
    if ((flags_ & ZMQ_SNDMORE) != 0) {
        snprintf(socket->topic, sizeof socket->topic, "%.*s", (int)len_, (const char *)buf_);
    } else if (socket->type == ZMQ_PUB) {
        publish(socket, buf_, len_);
    } else if (socket->owes_answer) {
        socket->owes_answer = false;
        inside_output((struct act){ACT_SEND, socket->request, ADDRESS_ANSWERS, .length = len_}, buf_);
    } else {
        return fail(EFSM);
    }
    return (int)len_;
}

/* ---- receiving: a zmq_msg_t holds a pointer to the last frame of a message ---- */

static struct arrived *arrived_in(const zmq_msg_t *frame)
{
    void *message;

    memcpy(&message, frame, sizeof message);
    return message;
}

int zmq_msg_init(zmq_msg_t *msg_)
{
    memset(msg_, 0, sizeof *msg_);
    return 0;
}

int zmq_msg_close(zmq_msg_t *msg_)
{
    free(arrived_in(msg_));
    return zmq_msg_init(msg_);
}

void *zmq_msg_data(zmq_msg_t *msg_)
{
    return arrived_in(msg_) != nullptr ? arrived_in(msg_)->bytes : nullptr;
}

size_t zmq_msg_size(const zmq_msg_t *msg_)
{
    return arrived_in(msg_) != nullptr ? arrived_in(msg_)->length : 0;
}

int zmq_msg_more(const zmq_msg_t *)
{
    return 0;
}

int zmq_msg_recv(zmq_msg_t *msg_, void *s_, int)
{
    struct socket *socket = s_;
    void *message = socket->unread;

    if (!is_readable(socket)) {
        return fail(EAGAIN);
    }
    socket->owes_answer = socket->type == ZMQ_REP;
    socket->request = socket->unread->request;
    socket->unread = socket->unread->next;
    memcpy(msg_, &message, sizeof message);
    return (int)zmq_msg_size(msg_);
}

int zmq_msg_send(zmq_msg_t *msg_, void *s_, int flags_)
{
    return zmq_send(s_, zmq_msg_data(msg_), zmq_msg_size(msg_), flags_);
}

int zmq_poll(zmq_pollitem_t *items_, int nitems_, long timeout_)
{
    int ready = 0;

    for (int i = 0; i < nitems_; i++) {
        items_[i].revents = is_readable(items_[i].socket) ? ZMQ_POLLIN : 0;
        ready += items_[i].revents != 0;
    }
    if (ready == 0 && timeout_ != 0) {
        inside_give_up(_("The simulation cannot wait inside a function. Return, and continue in a handler."));
    }
    return ready;
}
