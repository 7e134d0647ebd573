/* Calls a server, for the tests of common/net/http/http_client.
 *
 *     http_ask TARGET [CONNECTIONS [TIMEOUT_MS]]
 *
 * It reads lines "METHOD PATH [BODY]", and makes all these calls at once. The line "wait" waits for the
 * pending calls, and "sleep MS" waits that long. It prints one JSON object for each call that ends. */
#include "common/base/container_of.h"
#include "common/json/json.h"
#include "common/memory.h"
#include "common/net/http/http_client.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LINE_MAX_LENGTH 4096
#define SHOWN_MAX       200 /* bytes of a body */

struct numbered_call {
    struct http_call call;
    unsigned number;
};

static uv_loop_t *loop;
static struct http_client client;
static unsigned call_count, open_count;
static bool in_call; /* http_client_call is running, and must not call back */

static void on_done(struct http_call *call, const struct http_response *response)
{
    struct numbered_call *numbered_call = container_of(call, struct numbered_call, call);
    struct buffer out = {};
    struct text body = response->body;

    if (body.length > SHOWN_MAX) {
        body.length = SHOWN_MAX;
    }
    buffer_add_format(&out, "{\"call\":%u,\"status\":%d,\"length\":%zu,\"during\":%s,\"location\":",
                      numbered_call->number, response->status, response->body.length,
                      in_call ? "true" : "false");
    json_write_string(&out, response->location);
    buffer_add_string(&out, ",\"body\":");
    json_write_string(&out, body);
    buffer_add_string(&out, "}\n");
    fwrite(out.bytes, 1, out.length, stdout);
    fflush(stdout);
    buffer_free(&out);
    http_call_free(call);
    free(numbered_call);
    open_count--;
}

static void start_call(char *line, uint64_t timeout_ms)
{
    struct numbered_call *numbered_call = memory_new_zeroed(1, sizeof *numbered_call);
    char *rest = nullptr;
    const char *method = strtok_r(line, " ", &rest);
    const char *path = strtok_r(nullptr, " ", &rest);

    numbered_call->number = ++call_count;
    numbered_call->call.on_done = on_done;
    open_count++;
    in_call = true;
    struct text body = *rest != '\0' ? text_of(rest) : (struct text){};
    http_client_call(&client, &numbered_call->call, method, path != nullptr ? path : "/", body, timeout_ms);
    in_call = false;
}

static void on_slept(uv_timer_t *timer)
{
    uv_close((uv_handle_t *)timer, nullptr);
    uv_stop(loop);
}

static void sleep_for(unsigned long ms)
{
    uv_timer_t timer;

    uv_timer_init(loop, &timer);
    uv_timer_start(&timer, on_slept, ms, 0);
    uv_run(loop, UV_RUN_DEFAULT);
    uv_run(loop, UV_RUN_NOWAIT); /* runs the timer's close callback */
}

static void wait_for_calls(void)
{
    while (open_count > 0) {
        uv_run(loop, UV_RUN_ONCE);
    }
}

int main(int argc, char **argv)
{
    static char line[LINE_MAX_LENGTH];
    struct error error;
    size_t connections = argc > 2 ? strtoul(argv[2], nullptr, 10) : 0;
    uint64_t timeout_ms = argc > 3 ? strtoul(argv[3], nullptr, 10) : 10000;

    if (argc < 2) {
        fputs("http_ask: no target\n", stderr);
        return EXIT_FAILURE;
    }
    loop = uv_default_loop();
    if (http_client_init(&client, loop, argv[1], connections, &error) != 0) {
        fprintf(stderr, "http_ask: %s\n", error.text);
        return EXIT_FAILURE;
    }

    while (fgets(line, sizeof line, stdin) != nullptr) {
        line[strcspn(line, "\n")] = '\0';
        if (strncmp(line, "sleep ", 6) == 0) {
            sleep_for(strtoul(line + 6, nullptr, 10));
        } else if (strcmp(line, "wait") == 0) {
            wait_for_calls();
        } else {
            start_call(line, timeout_ms);
        }
    }

    wait_for_calls();
    http_client_close(&client);
    uv_run(loop, UV_RUN_DEFAULT);
    uv_loop_close(loop);
    return 0;
}
