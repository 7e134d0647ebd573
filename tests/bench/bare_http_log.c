/* The reference for Paxos's acceptors: a server that appends each request's body to a file, flushes the file,
 * and answers.
 *
 *     bare_http_log FILE          prints "ready PORT", and serves until it is killed
 *
 * It does not parse the bodies. All requests of one turn of the loop share one fdatasync, as at an
 * acceptor. */
#include "bench.h"
#include "common/base/buffer.h"
#include "common/memory.h"
#include "common/net/http/http_server.h"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

static struct http_server server;
static int file;
static struct buffer batch; /* the bodies that are not written yet */

/* A request that waits for the flush of `batch`. */
struct waiting_request {
    struct http_exchange *exchange;
};

static struct waiting_request *waiting;
static size_t waiting_count, waiting_capacity;

static void on_request(struct http_server *, struct http_exchange *exchange,
                       const struct http_request *request)
{
    buffer_add(&batch, request->body.bytes, request->body.length);
    buffer_add_char(&batch, '\n');
    waiting = memory_grow(waiting, &waiting_capacity, waiting_count + 1, sizeof *waiting);
    waiting[waiting_count++].exchange = exchange;
}

static void write_batch(void)
{
    size_t written = 0;

    while (written < batch.length) {
        ssize_t now = write(file, batch.bytes + written, batch.length - written);
        if (now < 0) {
            die("write");
        }
        written += (size_t)now;
    }
    if (fdatasync(file) != 0) {
        die("fdatasync");
    }
    buffer_clear(&batch);
}

/* Runs after the loop has read all available requests. Flushes their bodies, and answers them. */
static void on_turn(uv_check_t *)
{
    if (waiting_count == 0) {
        return;
    }
    write_batch();
    for (size_t i = 0; i < waiting_count; i++) {
        http_reply(waiting[i].exchange, HTTP_OK, "application/json", text_of("{}"));
    }
    waiting_count = 0;
}

int main(int argc, char **argv)
{
    static struct log log;
    struct log_options options;
    struct error error;
    uv_check_t turn;
    uv_loop_t *loop = uv_default_loop();

    if (argc != 2) {
        fputs("usage: bare_http_log FILE\n", stderr);
        return 2;
    }
    signal(SIGPIPE, SIG_IGN);
    file = open(argv[1], O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (file < 0) {
        die(argv[1]);
    }
    server.on_request = on_request;
    if (log_options_read(&options, "bare", &error) != 0 || log_open(&log, &options, &error) != 0 ||
        http_server_open(&server, loop, &log, "127.0.0.1", 0, &error) != 0) {
        fprintf(stderr, "%s\n", error.text);
        return 1;
    }
    uv_check_init(loop, &turn);
    uv_check_start(&turn, on_turn);
    printf("ready %u", (unsigned)server.tcp.port);
    end_line();
    uv_run(loop, UV_RUN_DEFAULT);
    return 0;
}
