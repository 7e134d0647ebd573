#include "tests/bench/pipeline.h"

#include "common/base/container_of.h"
#include "common/net/target.h"
#include "tests/bench/bench.h"

struct pipeline_connection {
    struct tcp_connection tcp;
    struct pipeline *pipeline;
};

static llhttp_settings_t settings;

static struct pipeline *pipeline_of(struct tcp_connection *tcp)
{
    return container_of(tcp, struct pipeline_connection, tcp)->pipeline;
}

[[noreturn]] static void give_up(const struct pipeline *pipeline, const char *why)
{
    fprintf(stderr, "%s: %s\n", pipeline->target, why);
    exit(1);
}

/* ---- answers ---- */

static int on_body(llhttp_t *parser, const char *bytes, size_t length)
{
    buffer_add(&container_of(parser, struct pipeline, parser)->body, bytes, length);
    return 0;
}

static int on_message_complete(llhttp_t *parser)
{
    struct pipeline *pipeline = container_of(parser, struct pipeline, parser);
    struct pipeline_ask *ask = pipeline->first;

    if (ask == nullptr) {
        give_up(pipeline, "an answer without a request");
    }
    pipeline->first = ask->next;
    ask->on_answer(ask, parser->status_code, buffer_text(&pipeline->body));
    buffer_clear(&pipeline->body);
    return 0;
}

static const char *read_bytes(struct tcp_connection *tcp, const char *bytes, size_t length)
{
    llhttp_t *parser = &pipeline_of(tcp)->parser;

    return llhttp_execute(parser, bytes, length) == HPE_OK ? nullptr : "the answer is not HTTP";
}

/* ---- requests ---- */

static void collect(struct tcp_connection *tcp, struct buffer *output)
{
    struct pipeline *pipeline = pipeline_of(tcp);

    buffer_add(output, pipeline->requests.bytes, pipeline->requests.length);
    buffer_clear(&pipeline->requests);
}

void pipeline_post(struct pipeline *pipeline, struct pipeline_ask *ask, const char *path, struct text body)
{
    struct buffer *out = &pipeline->requests;

    buffer_add_string(out, "POST ");
    buffer_add_string(out, path);
    buffer_add_string(out, " HTTP/1.1\r\nHost: ");
    buffer_add_string(out, pipeline->target);
    buffer_add_string(out, "\r\nContent-Type: application/json\r\nContent-Length: ");
    buffer_add_int(out, (int64_t)body.length);
    buffer_add_string(out, "\r\n\r\n");
    buffer_add(out, body.bytes, body.length);

    ask->next = nullptr;
    if (pipeline->first == nullptr) {
        pipeline->first = ask;
    } else {
        pipeline->last->next = ask;
    }
    pipeline->last = ask;
    tcp_touch(pipeline->tcp);
}

/* ---- the connection ---- */

static void on_lost(struct tcp_connection *tcp, const char *why)
{
    give_up(pipeline_of(tcp), why != nullptr ? why : "closed");
}

static const struct tcp_protocol protocol = {.on_open = tcp_touch,
                                             .read = read_bytes,
                                             .collect = collect,
                                             .on_lost = on_lost,
                                             .connection_size = sizeof(struct pipeline_connection)};

void pipeline_hub_open(struct tcp_hub *hub, uv_loop_t *loop)
{
    llhttp_settings_init(&settings);
    settings.on_body = on_body;
    settings.on_message_complete = on_message_complete;
    tcp_hub_open(hub, loop, &protocol);
}

void pipeline_open(struct pipeline *pipeline, struct tcp_hub *hub, const char *target)
{
    struct target where;
    struct sockaddr_in address;
    struct error error;

    pipeline->target = target;
    llhttp_init(&pipeline->parser, HTTP_RESPONSE, &settings);
    if (target_read(&where, target, &error) != 0) {
        give_up(pipeline, error.text);
    }
    int status = uv_ip4_addr(where.host, where.port, &address);
    if (status != 0) {
        give_up(pipeline, uv_strerror(status));
    }
    pipeline->tcp = tcp_connect(hub, (const struct sockaddr *)&address);
    container_of(pipeline->tcp, struct pipeline_connection, tcp)->pipeline = pipeline;
}
