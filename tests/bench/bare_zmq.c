/* The reference for the chat: libzmq alone, with its own zmq_proxy.
 *
 *     bare_zmq queue             ROUTER and DEALER, like the chat's broker
 *     bare_zmq forward           XSUB and XPUB, like the chat's proxy
 *     bare_zmq reply ENDPOINT    a REP socket at a queue's second port, which echoes every request
 *
 * The first two print "ready PORT PORT": for clients and servers (queue), or for publishers and subscribers
 * (forward). All three run until they are killed. */
#include "bench.h"

#include <zmq.h>

static void *open_socket(void *context, int type)
{
    void *socket = zmq_socket(context, type);

    if (socket == nullptr) {
        die("zmq_socket");
    }
    return socket;
}

/* Binds a new socket to a free port, and prints that port. */
static void *listen_somewhere(void *context, int type)
{
    char endpoint[64];
    size_t size = sizeof endpoint;
    void *socket = open_socket(context, type);

    if (zmq_bind(socket, "tcp://127.0.0.1:*") != 0 ||
        zmq_getsockopt(socket, ZMQ_LAST_ENDPOINT, endpoint, &size) != 0) {
        die("zmq_bind");
    }
    printf(" %s", strrchr(endpoint, ':') + 1);
    return socket;
}

static void proxy(void *context, int front_type, int back_type)
{
    printf("ready");
    void *front = listen_somewhere(context, front_type);
    void *back = listen_somewhere(context, back_type);

    end_line();
    zmq_proxy(front, back, nullptr);
    die("zmq_proxy");
}

static void reply(void *context, const char *endpoint)
{
    void *socket = open_socket(context, ZMQ_REP);
    zmq_msg_t message;

    if (zmq_connect(socket, endpoint) != 0) {
        die(endpoint);
    }
    for (;;) {
        zmq_msg_init(&message);
        if (zmq_msg_recv(&message, socket, 0) < 0 || zmq_msg_send(&message, socket, 0) < 0) {
            die("an echo");
        }
    }
}

int main(int argc, char **argv)
{
    void *context = zmq_ctx_new();

    if (context == nullptr) {
        die("zmq_ctx_new");
    }
    if (argc == 2 && strcmp(argv[1], "queue") == 0) {
        proxy(context, ZMQ_ROUTER, ZMQ_DEALER);
    } else if (argc == 2 && strcmp(argv[1], "forward") == 0) {
        proxy(context, ZMQ_XSUB, ZMQ_XPUB);
    } else if (argc == 3 && strcmp(argv[1], "reply") == 0) {
        reply(context, argv[2]);
    }
    fputs("usage: bare_zmq queue | forward | reply ENDPOINT\n", stderr);
    return 2;
}
