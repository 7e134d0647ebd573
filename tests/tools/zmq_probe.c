/* Runs one ZeroMQ socket, for the tests of common/net/zmq/zmq_socket.
 *
 *     zmq_probe TYPE bind|connect ENDPOINT [NAME=NUMBER]...
 *
 * TYPE is router, dealer and so on. A NAME is a field of struct zmq_options (frame_max, high_water,
 * waiting_max, linger_ms, heartbeat_ms), and echo=1 sends every message back. It prints {"port":N}, and then
 * one JSON object for each received message. A long frame is shown by its length. It reads these commands:
 *
 *     send FRAME FRAME...    "-" is an empty frame; prints {"sent":true} or {"sent":false,"error":"full"}
 *     flood COUNT SIZE [T]   sends numbered messages with the topic T; prints {"flooded":ACCEPTED}
 *     subscribe TOPIC, unsubscribe TOPIC, connect ENDPOINT, disconnect ENDPOINT
 *     quiet                  stops printing messages
 *     counters               prints {"received":...,"sent":...,...}
 *
 * The end of its input closes the socket. */
#include "common/base/container_of.h"
#include "common/json/json.h"
#include "common/memory.h"
#include "common/net/zmq/zmq_socket.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define SHOWN_MAX 200 /* bytes of a frame */

static uv_loop_t loop;
static struct zmq_hub hub;
static struct zmq_socket probe;
static uv_pipe_t input;
static struct buffer line;
static bool echo, quiet;
static uint64_t received, malformed, accepted, refused, unreachable; /* messages */

/* ---- messages ---- */

static void print_message(const struct text *frames, size_t count)
{
    struct buffer out = {};

    buffer_add_string(&out, "{\"frames\":[");
    for (size_t i = 0; i < count; i++) {
        buffer_add_string(&out, i > 0 ? "," : "");
        if (frames[i].length > SHOWN_MAX || !text_is_utf8(frames[i])) {
            buffer_add_int(&out, (int64_t)frames[i].length);
        } else {
            json_write_string(&out, frames[i]);
        }
    }
    buffer_add_string(&out, "]}\n");
    fwrite(out.bytes, 1, out.length, stdout);
    fflush(stdout);
    buffer_free(&out);
}

static int send_counted(const struct text *frames, size_t count)
{
    int code = zmq_socket_send(&probe, frames, count, nullptr);

    accepted += code == 0;
    refused += code == ERROR_FULL;
    unreachable += code == ERROR_NETWORK;
    return code;
}

static void on_malformed(struct zmq_socket *, const struct text *, size_t)
{
    malformed++;
}

static void on_message(struct zmq_socket *, const struct text *frames, size_t count)
{
    received++;
    if (!quiet) {
        print_message(frames, count);
    }
    if (echo) {
        (void)send_counted(frames, count);
    }
}

static void on_closed(struct zmq_socket *)
{
    puts("{\"closed\":true}");
    fflush(stdout);
}

/* ---- commands ---- */

static void send_words(char *words)
{
    struct text frames[ZMQ_FRAMES_MAX];
    size_t count = 0;
    char *rest = nullptr;

    for (char *word = strtok_r(words, " ", &rest); word != nullptr && count < ZMQ_FRAMES_MAX;
         word = strtok_r(nullptr, " ", &rest)) {
        frames[count++] = text_of(strcmp(word, "-") == 0 ? "" : word);
    }
    int code = count > 0 ? send_counted(frames, count) : ERROR_COMMAND;
    if (code == 0) {
        puts("{\"sent\":true}");
    } else {
        printf("{\"sent\":false,\"error\":\"%s\"}\n", error_name(code));
    }
}

static void flood(const char *words)
{
    unsigned count = 0;
    size_t size = 0;
    char topic[64] = "";
    unsigned taken = 0;

    if (sscanf(words, "%u %zu %63s", &count, &size, topic) < 2) {
        return;
    }
    char *bytes = memory_new_zeroed(1, size + 16);
    for (unsigned i = 0; i < count; i++) {
        int length = snprintf(bytes, size + 16, "%u ", i);
        struct text frames[] = {text_of(topic), {bytes, MAX(size, (size_t)length)}};
        size_t first = topic[0] != '\0' ? 0 : 1; /* without a topic, the message has one frame */
        if (send_counted(frames + first, COUNT_OF(frames) - first) == 0) {
            taken++;
        }
    }
    free(bytes);
    printf("{\"flooded\":%u}\n", taken);
}

static void print_counters(void)
{
    printf("{\"received\":%" PRIu64 ",\"sent\":%" PRIu64 ",\"refused\":%" PRIu64 ",\"unreachable\":%" PRIu64
           ",\"overflowed\":%" PRIu64 ",\"malformed\":%" PRIu64 ",\"waiting\":%zu}\n",
           received, accepted - probe.waiting_count, refused, unreachable, probe.overflows, malformed,
           probe.waiting_count);
}

static void report_error(int code, const struct error *error)
{
    if (code != 0) {
        printf("{\"error\":\"%s\",\"text\":\"", error_name(code));
        printf("%s\"}\n", strchr(error->text, '"') == nullptr ? error->text : "");
    }
}

static void run_command(char *command)
{
    struct error error = {};
    char *rest = command + strcspn(command, " ");

    if (*rest != '\0') {
        *rest++ = '\0';
    }
    if (strcmp(command, "send") == 0) {
        send_words(rest);
    } else if (strcmp(command, "flood") == 0) {
        flood(rest);
    } else if (strcmp(command, "subscribe") == 0) {
        report_error(zmq_socket_subscribe(&probe, text_of(rest), &error), &error);
    } else if (strcmp(command, "unsubscribe") == 0) {
        report_error(zmq_socket_unsubscribe(&probe, text_of(rest), &error), &error);
    } else if (strcmp(command, "connect") == 0) {
        report_error(zmq_socket_connect(&probe, rest, &error), &error);
    } else if (strcmp(command, "disconnect") == 0) {
        zmq_socket_disconnect(&probe, rest);
    } else if (strcmp(command, "quiet") == 0) {
        quiet = true;
    } else if (strcmp(command, "counters") == 0) {
        print_counters();
    }
    fflush(stdout);
}

/* ---- reading standard input ---- */

static void on_alloc(uv_handle_t *, size_t, uv_buf_t *room)
{
    static char bytes[65536];

    *room = uv_buf_init(bytes, sizeof bytes);
}

static void on_input(uv_stream_t *stream, ssize_t length, const uv_buf_t *bytes)
{
    for (ssize_t i = 0; i < length; i++) {
        if (bytes->base[i] != '\n') {
            buffer_add_char(&line, bytes->base[i]);
            continue;
        }
        buffer_add_char(&line, '\0');
        run_command(line.bytes);
        buffer_clear(&line);
    }
    if (length < 0) {
        uv_close((uv_handle_t *)stream, nullptr);
        zmq_socket_close(&probe);
    }
}

/* ---- starting ---- */

static int find_type(const char *name)
{
    static const struct {
        const char *name;
        int type;
    } types[] = {{"router", ZMQ_ROUTER}, {"dealer", ZMQ_DEALER}, {"rep", ZMQ_REP},   {"req", ZMQ_REQ},
                 {"pub", ZMQ_PUB},       {"sub", ZMQ_SUB},       {"xpub", ZMQ_XPUB}, {"xsub", ZMQ_XSUB}};

    for (size_t i = 0; i < COUNT_OF(types); i++) {
        if (strcmp(types[i].name, name) == 0) {
            return types[i].type;
        }
    }
    return -1;
}

static void set_option(struct zmq_options *options, const char *argument)
{
    struct text value = text_of(argument);
    struct text name = text_take(&value, '=');
    int number = value.length > 0 ? atoi(value.bytes) : 0;

    if (text_is(name, "frame_max")) {
        options->frame_max = (size_t)number;
    } else if (text_is(name, "high_water")) {
        options->high_water = number;
    } else if (text_is(name, "waiting_max")) {
        options->waiting_max = (size_t)number;
    } else if (text_is(name, "linger_ms")) {
        options->linger_ms = number;
    } else if (text_is(name, "heartbeat_ms")) {
        options->heartbeat_ms = number;
    } else if (text_is(name, "echo")) {
        echo = number != 0;
    }
}

static int open_probe(int argc, char **argv, struct error *error)
{
    struct zmq_options options = {.type = find_type(argv[1])};

    for (int i = 4; i < argc; i++) {
        set_option(&options, argv[i]);
    }
    probe.on_message = on_message;
    probe.on_malformed = on_malformed;
    probe.on_closed = on_closed;
    int code = zmq_hub_open(&hub, &loop, error);
    if (code == 0) {
        code = zmq_socket_open(&probe, &hub, &options, error);
    }
    if (code != 0) {
        return code;
    }
    if (strcmp(argv[2], "bind") == 0) {
        return zmq_socket_bind(&probe, argv[3], error);
    }
    return zmq_socket_connect(&probe, argv[3], error);
}

int main(int argc, char **argv)
{
    struct error error = {};

    if (argc < 4) {
        fputs("zmq_probe TYPE bind|connect ENDPOINT [NAME=NUMBER]...\n", stderr);
        return EXIT_FAILURE;
    }
    uv_loop_init(&loop);
    if (open_probe(argc, argv, &error) != 0) {
        fprintf(stderr, "%s: %s\n", error_name(error.code), error.text);
        return EXIT_FAILURE;
    }
    printf("{\"port\":%u}\n", zmq_socket_port(&probe));
    fflush(stdout);

    uv_pipe_init(&loop, &input, 0);
    uv_pipe_open(&input, 0);
    uv_read_start((uv_stream_t *)&input, on_alloc, on_input);
    uv_run(&loop, UV_RUN_DEFAULT);
    zmq_hub_close(&hub);
    uv_loop_close(&loop);
    buffer_free(&line);
    return 0;
}
