/* Clients for the chat's benchmark. Each sends a request, waits for the answer, and sends the next.
 *
 *     chat_blaster echo|users|publish CLIENTS MILLISECONDS ENDPOINT
 *     chat_blaster idle CLIENTS ENDPOINT
 *
 * Each client has its own connection to the chat's broker or, for `echo`, to bare_zmq's queue. Both sides of
 * a ratio thus pay for the same client. Requests are encoded once, and only their id changes. A client checks
 * only that an answer has this id and no error. A publication has BODY_LENGTH bytes.
 *
 * Except for `echo`, each client first logs in under its own name, and retries until a server accepts. Then
 * the program prints "ready". `idle` only waits for the end of its input. The other modes start at a line of
 * input, warm up for WARM_MS, and measure for MILLISECONDS. They print "done ANSWERED SECONDS P50 P99", with
 * the percentiles in microseconds. */
#include "bench.h"
#include "common/base/container_of.h"
#include "common/base/uuid.h"
#include "common/memory.h"
#include "common/net/zmq/zmq_socket.h"
#include "parte5-chat/wire/chat_message.h"

#define SOCKETS_MAX  1000 /* libzmq allows 1023 in a process */
#define WARM_MS      300
#define RETRY_MS     100   /* between two attempts, until a server is ready */
#define GIVE_UP_MS   60000 /* the longest wait for a server */
#define CHANNEL      "bench"
#define BODY_LENGTH  100
#define COUNT_DIGITS 12 /* the last digits of a request id count the questions */

struct client {
    struct zmq_socket socket; /* a message is an empty frame and a body */
    char name[32];
    struct uuid request_id;
    struct buffer question;
    size_t id_at; /* the offset of the request id in the question */
    uint64_t asked_ns;
    bool answered, refused; /* used only before the measurement */
};

static struct blaster {
    uv_loop_t loop;
    struct zmq_hub hub;
    uv_timer_t timer;
    struct client *clients;
    size_t count;
    uint64_t number;            /* counts the questions of all clients */
    bool running;               /* each answer triggers the next question */
    uint64_t from_ns, until_ns; /* only answers in this interval are counted */
    uint32_t *waits_us;         /* the latency of each counted answer */
    size_t wait_count, wait_capacity;
} blaster;

/* ---- a question ---- */

static void prepare(struct client *client, struct chat_message *question)
{
    struct error error;

    client->request_id = uuid_new();
    question->request_id = text_of(client->request_id.text);
    question->timestamp_ms = 1;
    question->clock = 1;
    buffer_clear(&client->question);
    if (chat_message_encode(question, CHAT_REQUEST, CHAT_MESSAGEPACK, CHAT_MESSAGE_MAX, &client->question,
                            &error) != 0) {
        fail(error.text);
    }
    const char *id =
        memmem(client->question.bytes, client->question.length, client->request_id.text, UUID_LENGTH);
    client->id_at = (size_t)(id - client->question.bytes);
}

static void ask(struct client *client)
{
    struct text frames[] = {text_of(""), buffer_text(&client->question)};
    char digits[COUNT_DIGITS + 1];
    char *id_end = client->request_id.text + UUID_LENGTH - COUNT_DIGITS;
    struct error error;

    snprintf(digits, sizeof digits, "%012llx", (unsigned long long)blaster.number++);
    memcpy(id_end, digits, COUNT_DIGITS);
    memcpy(client->question.bytes + client->id_at, client->request_id.text, UUID_LENGTH);
    client->asked_ns = uv_hrtime();
    if (zmq_socket_send(&client->socket, frames, 2, &error) != 0) {
        fail(error.text);
    }
}

/* ---- answers ---- */

static void note_wait(uint64_t now_ns, uint64_t asked_ns)
{
    if (now_ns < blaster.from_ns || now_ns >= blaster.until_ns) {
        return;
    }
    blaster.waits_us = memory_grow(blaster.waits_us, &blaster.wait_capacity, blaster.wait_count + 1,
                                   sizeof *blaster.waits_us);
    blaster.waits_us[blaster.wait_count++] = (uint32_t)((now_ns - asked_ns) / 1000);
}

static bool contains(struct text text, const char *string)
{
    return memmem(text.bytes, text.length, string, strlen(string)) != nullptr;
}

static void on_answer(struct zmq_socket *socket, const struct text *frames, size_t count)
{
    struct client *client = container_of(socket, struct client, socket);
    struct text answer = frames[count - 1];
    uint64_t now_ns = uv_hrtime();

    if (!contains(answer, client->request_id.text)) {
        return; /* a late answer to an attempt from before the measurement */
    }
    bool refused = contains(answer, "erro");
    if (!blaster.running) {
        client->answered =
            !refused || contains(answer, "exists already"); /* an earlier run made the channel */
        client->refused = refused;
        uv_stop(&blaster.loop);
        return;
    }
    if (refused) {
        fail("a question was answered erro");
    }
    note_wait(now_ns, client->asked_ns);
    if (now_ns >= blaster.until_ns) {
        uv_stop(&blaster.loop);
    } else {
        ask(client);
    }
}

/* ---- getting ready ---- */

static void on_retry(uv_timer_t *)
{
    uv_stop(&blaster.loop);
}

static void wait_a_little(void)
{
    uv_timer_start(&blaster.timer, on_retry, RETRY_MS, 0);
    uv_run(&blaster.loop, UV_RUN_DEFAULT);
    uv_timer_stop(&blaster.timer);
}

/* Repeats a question until a server accepts it. */
static void ask_until_accepted(struct client *client, struct chat_message *question)
{
    uint64_t give_up_ns = uv_hrtime() + GIVE_UP_MS * UINT64_C(1000000);

    prepare(client, question);
    client->answered = client->refused = false;
    for (;;) {
        ask(client);
        wait_a_little();
        if (client->answered) {
            return;
        }
        if (uv_hrtime() > give_up_ns) {
            fail(client->refused ? "the servers refuse" : "no server answers");
        }
        if (client->refused) {
            wait_a_little();
        }
    }
}

static void open_client(struct client *client, const char *endpoint)
{
    const struct zmq_options options = {.type = ZMQ_DEALER};
    struct error error;

    client->socket.on_message = on_answer;
    if (zmq_socket_open(&client->socket, &blaster.hub, &options, &error) != 0 ||
        zmq_socket_connect(&client->socket, endpoint, &error) != 0) {
        fail(error.text);
    }
}

static void open_clients(size_t count, bool log_in, const char *endpoint)
{
    blaster.count = count;
    blaster.clients = memory_new_zeroed(count, sizeof *blaster.clients);
    for (size_t i = 0; i < count; i++) {
        struct client *client = &blaster.clients[i];
        snprintf(client->name, sizeof client->name, "client-%zu", i);
        open_client(client, endpoint);
        if (log_in) {
            ask_until_accepted(client, &(struct chat_message){.service = SERVICE_LOGIN,
                                                              .user = text_of(client->name)});
        }
    }
}

/* ---- measuring ---- */

static void prepare_all(enum chat_service service)
{
    static char body[BODY_LENGTH + 1];
    struct chat_message question = {.service = service};

    memset(body, 'x', BODY_LENGTH);
    if (service == SERVICE_PUBLISH) {
        ask_until_accepted(&blaster.clients[0],
                           &(struct chat_message){.service = SERVICE_CHANNEL, .channel = text_of(CHANNEL)});
        question.channel = text_of(CHANNEL);
        question.message = text_of(body);
    }
    for (size_t i = 0; i < blaster.count; i++) {
        if (service == SERVICE_PUBLISH) {
            question.user = text_of(blaster.clients[i].name);
        }
        prepare(&blaster.clients[i], &question);
    }
}

static int compare_waits(const void *a, const void *b)
{
    uint32_t first = *(const uint32_t *)a;
    uint32_t second = *(const uint32_t *)b;

    return (first > second) - (first < second);
}

static void measure(unsigned long milliseconds)
{
    print_line("ready");
    if (getchar() == EOF) {
        exit(0);
    }
    blaster.running = true;
    blaster.from_ns = uv_hrtime() + WARM_MS * UINT64_C(1000000);
    blaster.until_ns = blaster.from_ns + milliseconds * 1000000;
    for (size_t i = 0; i < blaster.count; i++) {
        ask(&blaster.clients[i]);
    }
    uv_run(&blaster.loop, UV_RUN_DEFAULT);
    if (blaster.wait_count == 0) {
        fail("nothing was answered in that time");
    }
    qsort(blaster.waits_us, blaster.wait_count, sizeof *blaster.waits_us, compare_waits);
    printf("done %zu %.6f %u %u", blaster.wait_count, (double)milliseconds / 1000,
           blaster.waits_us[blaster.wait_count / 2], blaster.waits_us[blaster.wait_count * 99 / 100]);
    end_line();
}

static int usage(void)
{
    fputs("usage: chat_blaster echo|users|publish CLIENTS MILLISECONDS ENDPOINT\n"
          "       chat_blaster idle CLIENTS ENDPOINT\n",
          stderr);
    return 2;
}

/* Returns SERVICE_COUNT for an unknown mode. The echo server ignores the service, so any will do. */
static enum chat_service service_of(const char *kind)
{
    if (strcmp(kind, "publish") == 0) {
        return SERVICE_PUBLISH;
    }
    if (strcmp(kind, "users") == 0 || strcmp(kind, "echo") == 0) {
        return SERVICE_USERS;
    }
    return SERVICE_COUNT;
}

int main(int argc, char **argv)
{
    struct error error;

    uv_loop_init(&blaster.loop);
    uv_timer_init(&blaster.loop, &blaster.timer);
    if (zmq_hub_open(&blaster.hub, &blaster.loop, &error) != 0) {
        fail(error.text);
    }
    if (argc == 5 && service_of(argv[1]) != SERVICE_COUNT) {
        open_clients(number_of(argv[2], SOCKETS_MAX), strcmp(argv[1], "echo") != 0, argv[4]);
        prepare_all(service_of(argv[1]));
        measure(number_of(argv[3], 3600000));
    } else if (argc == 4 && strcmp(argv[1], "idle") == 0) {
        open_clients(number_of(argv[2], SOCKETS_MAX), true, argv[3]);
        print_line("ready");
    } else {
        return usage();
    }
    wait_for_end_of_input();
    return 0;
}
