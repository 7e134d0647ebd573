/* One publisher and many subscribers, connected through a proxy.
 *
 *     fan_out SUBSCRIBERS MILLISECONDS WINDOW PUBLISHERS_ENDPOINT SUBSCRIBERS_ENDPOINT
 *
 * It repeats a chat publication of BODY_LENGTH bytes, and keeps at most WINDOW of them in transit. WINDOW
 * must be below the high-water mark, because the program would wait for a dropped publication for ever. It
 * works with the chat's proxy and with bare_zmq's, so both sides of a ratio pay for the same program.
 *
 * It prints "ready" once every subscription has reached the publisher. After a line of input it warms up for
 * WARM_MS, measures for MILLISECONDS, and prints "done DELIVERED SECONDS". Publications are numbered, and a
 * gap or a wrong order ends the program. */
#include "bench.h"
#include "common/base/container_of.h"
#include "common/base/uuid.h"
#include "common/memory.h"
#include "common/net/zmq/zmq_socket.h"
#include "parte5-chat/wire/chat_message.h"

#define WARM_MS       300
#define RETRY_MS      50
#define GIVE_UP_MS    60000
#define BODY_LENGTH   100
#define NUMBER_DIGITS 12 /* the last digits of a request id are the publication's number */
#define TOPIC         "bench"

struct subscriber {
    struct zmq_socket socket;
    uint64_t next; /* the number that it expects; 0 until it has received anything */
};

static struct fan_out {
    uv_loop_t loop;
    struct zmq_hub hub;
    uv_timer_t timer;
    struct zmq_socket publisher;
    struct subscriber *subscribers;
    size_t count, ready;

    struct buffer publication;
    size_t number_at;     /* the offset of the number in the publication */
    uint64_t number;      /* the next number to publish; 0 is repeated until all have received it */
    uint64_t lowest_open; /* every subscriber has received all lower numbers */
    size_t *received_by;  /* a ring, indexed by number: how many subscribers have received it */
    size_t window;

    bool running;
    uint64_t from_ns, until_ns; /* only deliveries in this interval are counted */
    uint64_t delivered;
} fan_out;

/* ---- publishing ---- */

static void prepare_publication(void)
{
    static char body[BODY_LENGTH];
    struct uuid id = uuid_new();
    struct chat_message publication = {.service = SERVICE_PUBLICATION,
                                       .timestamp_ms = 1,
                                       .clock = 1,
                                       .request_id = text_of(id.text),
                                       .user = text_of("ana"),
                                       .channel = text_of(TOPIC),
                                       .message = {body, BODY_LENGTH}};
    struct error error;

    memset(body, 'x', BODY_LENGTH);
    if (chat_message_encode(&publication, CHAT_REQUEST, CHAT_MESSAGEPACK, CHAT_MESSAGE_MAX,
                            &fan_out.publication, &error) != 0) {
        fail(error.text);
    }
    const char *start = fan_out.publication.bytes;
    const char *found = memmem(start, fan_out.publication.length, id.text, UUID_LENGTH);
    fan_out.number_at = (size_t)(found - start) + UUID_LENGTH - NUMBER_DIGITS;
}

static void publish(uint64_t number)
{
    struct text frames[] = {text_of(TOPIC), buffer_text(&fan_out.publication)};
    char digits[sizeof "18446744073709551615"];
    struct error error;

    snprintf(digits, sizeof digits, "%012llu", (unsigned long long)number);
    memcpy(fan_out.publication.bytes + fan_out.number_at, digits, NUMBER_DIGITS);
    if (zmq_socket_send(&fan_out.publisher, frames, 2, &error) != 0) {
        fail(error.text);
    }
}

static void fill_window(void)
{
    while (fan_out.number < fan_out.lowest_open + fan_out.window) {
        publish(fan_out.number++);
    }
}

/* ---- listening ---- */

/* Handles publication 0, which proves that the subscription has arrived. */
static void receive_first(struct subscriber *subscriber)
{
    if (subscriber->next == 0) {
        subscriber->next = 1;
        fan_out.ready++;
    }
}

static void receive_next(struct subscriber *subscriber, uint64_t number)
{
    size_t *received_by = &fan_out.received_by[number % fan_out.window];

    if (number != subscriber->next) {
        fail("a publication was lost, or came in the wrong order");
    }
    subscriber->next++;
    if (++*received_by ==
        fan_out.count) { /* each subscriber receives in order, so numbers complete in order */
        *received_by = 0;
        fan_out.lowest_open = number + 1;
        fill_window();
    }
}

static void on_publication(struct zmq_socket *socket, const struct text *frames, size_t count)
{
    struct subscriber *subscriber = container_of(socket, struct subscriber, socket);
    char digits[NUMBER_DIGITS + 1] = "";

    if (count != 2 || frames[1].length != fan_out.publication.length) {
        fail("a publication came that was not published");
    }
    memcpy(digits, frames[1].bytes + fan_out.number_at, NUMBER_DIGITS);
    uint64_t number = strtoull(digits, nullptr, 10);
    uint64_t now_ns = uv_hrtime();
    if (number == 0) {
        receive_first(subscriber);
    } else if (fan_out.running && now_ns >= fan_out.until_ns) {
        uv_stop(&fan_out.loop);
    } else {
        fan_out.delivered += now_ns >= fan_out.from_ns;
        receive_next(subscriber, number);
    }
}

static void on_nothing(struct zmq_socket *socket, const struct text *, size_t)
{
    (void)socket; /* a publisher receives nothing */
}

/* ---- starting ---- */

static void open_socket(struct zmq_socket *socket, int type, const char *endpoint)
{
    const struct zmq_options options = {.type = type};
    struct error error;

    if (zmq_socket_open(socket, &fan_out.hub, &options, &error) != 0 ||
        zmq_socket_connect(socket, endpoint, &error) != 0) {
        fail(error.text);
    }
}

static void open_all(const char *publishers, const char *subscribers)
{
    struct error error;

    fan_out.publisher.on_message = on_nothing;
    open_socket(&fan_out.publisher, ZMQ_PUB, publishers);
    fan_out.subscribers = memory_new_zeroed(fan_out.count, sizeof *fan_out.subscribers);
    for (size_t i = 0; i < fan_out.count; i++) {
        struct zmq_socket *socket = &fan_out.subscribers[i].socket;
        socket->on_message = on_publication;
        open_socket(socket, ZMQ_SUB, subscribers);
        if (zmq_socket_subscribe(socket, text_of(TOPIC), &error) != 0) {
            fail(error.text);
        }
    }
}

static void on_retry(uv_timer_t *)
{
    uv_stop(&fan_out.loop);
}

/* Repeats publication 0 until every subscriber has received it, because subscriptions arrive late. */
static void get_ready(void)
{
    uint64_t give_up_ns = uv_hrtime() + GIVE_UP_MS * UINT64_C(1000000);

    uv_timer_start(&fan_out.timer, on_retry, RETRY_MS, RETRY_MS);
    while (fan_out.ready < fan_out.count) {
        publish(0);
        uv_run(&fan_out.loop, UV_RUN_DEFAULT);
        if (uv_hrtime() > give_up_ns) {
            fail("not every subscriber hears what is published");
        }
    }
    uv_timer_stop(&fan_out.timer);
}

static void measure(unsigned long milliseconds)
{
    print_line("ready");
    if (getchar() == EOF) {
        exit(0);
    }
    fan_out.number = fan_out.lowest_open = 1;
    fan_out.from_ns = uv_hrtime() + WARM_MS * UINT64_C(1000000);
    fan_out.until_ns = fan_out.from_ns + milliseconds * 1000000;
    fan_out.running = true;
    fill_window();
    uv_run(&fan_out.loop, UV_RUN_DEFAULT);
    printf("done %llu %.6f", (unsigned long long)fan_out.delivered, (double)milliseconds / 1000);
    end_line();
}

int main(int argc, char **argv)
{
    struct error error;

    if (argc != 6) {
        fputs("usage: fan_out SUBSCRIBERS MILLISECONDS WINDOW PUBLISHERS_ENDPOINT SUBSCRIBERS_ENDPOINT\n",
              stderr);
        return 2;
    }
    fan_out.count = number_of(argv[1], 10000);
    fan_out.window = number_of(argv[3], 100000);
    fan_out.received_by = memory_new_zeroed(fan_out.window, sizeof *fan_out.received_by);
    uv_loop_init(&fan_out.loop);
    uv_timer_init(&fan_out.loop, &fan_out.timer);
    if (zmq_hub_open(&fan_out.hub, &fan_out.loop, &error) != 0) {
        fail(error.text);
    }
    prepare_publication();
    open_all(argv[4], argv[5]);
    get_ready();
    measure(number_of(argv[2], 3600000));
    wait_for_end_of_input();
    return 0;
}
