/* The load generator. It sends operations on random keys at a fixed rate, without waiting for answers (an
 * open loop). While LOAD_FLIGHT_MAX are under way, further ones are skipped and counted. */
#include "paxos/client/client.h"

#include "common/base/container_of.h"
#include "common/base/words.h"
#include "paxos/wire/fields.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#define LOAD_FLIGHT_MAX        256
#define LOAD_RATE_MAX          20000
#define LOAD_OPERATIONS_MAX    (UINT64_C(1) << 40)
#define LOAD_KEYS_MAX          1000000
#define LOAD_SIZE_MAX          65536
#define LOAD_TURN_MS           5   /* the period of the load's timer */
#define SERVICE_LOAD_SAMPLE_MS 100 /* the history samples a load at this interval */

/* ---- settings ---- */

static int read_share(const struct json_object *body, double *share, struct error *error)
{
    const struct json_member *member = json_object_get(body, "readShare");
    char digits[32];

    if (member == nullptr) {
        return 0;
    }
    text_copy(digits, sizeof digits, member->text);
    *share = strtod(digits, nullptr);
    if (member->kind != JSON_NUMBER || member->text.length >= sizeof digits || *share < 0 || *share > 1) {
        return error_set(error, ERROR_FIELD_VALUE, "readShare is %.*s: it must be a number from 0 to 1",
                         text_precision(member->text, 40), member->text.bytes);
    }
    return 0;
}

static int load_read(struct load_settings *settings, const struct json_object *body, struct error *error)
{
    if (field_optional(body, "rate", 1, LOAD_RATE_MAX, &settings->rate, error) != 0 ||
        field_optional(body, "operations", 0, LOAD_OPERATIONS_MAX, &settings->operations, error) != 0 ||
        field_optional(body, "keys", 1, LOAD_KEYS_MAX, &settings->keys, error) != 0 ||
        field_optional(body, "size", 1, LOAD_SIZE_MAX, &settings->size, error) != 0) {
        return error->code;
    }
    return read_share(body, &settings->read_share, error);
}

/* ---- sending ---- */

static void log_if_ended(struct client_process *client)
{
    bool has_ended = !client->load.running && client->load.in_flight == 0;

    if (has_ended && log_begin(&client->process.log, LOG_INFO, "load")) {
        log_string(&client->process.log, "message", N_("the load has ended"));
        log_int(&client->process.log, "done", (int64_t)client->load.done);
        log_int(&client->process.log, "failed", (int64_t)client->load.failed);
        log_end(&client->process.log);
    }
}

static void on_load_done(const struct client_call *call, const struct cluster_answer *answer)
{
    struct client_process *client = call->client;
    struct client_operation without_value = {call->operation.operation, call->operation.resource};

    if (answer->status >= 200 && answer->status < 300) {
        client->load.done++;
        latencies_add(&client->load.latencies, answer->latency_us);
    } else {
        client->load.failed++;
    }
    if (process_now(&client->process) - client->load.sampled_ms >= SERVICE_LOAD_SAMPLE_MS) {
        client->load.sampled_ms = process_now(&client->process);
        client_remember(client, "load", &without_value, answer);
    }
    client->load.in_flight--;
    log_if_ended(client);
}

static void ask_one(struct client_process *client)
{
    bool is_read = random_unit(&client->load.random) < client->load.settings.read_share;
    char key[32];
    char digits[24];

    snprintf(key, sizeof key, "\"key%" PRIu64 "\"",
             random_below(&client->load.random, client->load.settings.keys));
    struct client_operation operation = {text_of(is_read ? "GET" : "SET"), text_of(key)};
    client->load.sent++;
    client->load.in_flight++;
    if (!is_read) { /* values are distinct: each begins with the number of its operation */
        size_t length = (size_t)snprintf(digits, sizeof digits, "%" PRIu64 "-", client->load.sent);
        memcpy(client->load.value.bytes + 1, digits, MIN(length, client->load.settings.size));
        operation.data = buffer_text(&client->load.value);
    }
    client_send(&(struct client_call){.client = client,
                                      .identity = &client->load.identity,
                                      .operation = operation,
                                      .on_done = on_load_done});
}

void client_load_stop(struct client_process *client)
{
    if (client->load.running) {
        client->load.running = false;
        uv_timer_stop(&client->load.timer);
        log_if_ended(client);
    }
}

/* Sends the operations that are due by now, and counts those that find no room. */
static void on_load_timer(uv_timer_t *timer)
{
    struct client_process *client = container_of(timer, struct client_process, load.timer);
    struct client_load *load = &client->load;
    const struct load_settings *settings = &load->settings;
    bool is_limited = settings->operations > 0;
    uint64_t passed_us = (uv_hrtime() - load->started_ns) / 1000;
    /* Whole seconds and the rest are multiplied separately, so that a long load cannot overflow. */
    uint64_t due = passed_us / 1000000 * settings->rate + passed_us % 1000000 * settings->rate / 1000000 + 1;

    if (is_limited && due > settings->operations + load->left_out) {
        due = settings->operations + load->left_out;
    }
    while (load->sent + load->left_out < due && load->in_flight < LOAD_FLIGHT_MAX) {
        ask_one(client);
    }
    if (is_limited && load->sent >= settings->operations) {
        client_load_stop(client);
    } else if (load->sent + load->left_out < due) {
        load->left_out = due - load->sent;
    }
}

/* Resets the counters and starts. No load may be running. */
static void load_start(struct client_process *client, const struct load_settings *settings)
{
    client->load.settings = *settings;
    client->load.running = true;
    client->load.sent = client->load.done = client->load.failed = client->load.left_out = 0;
    client->load.latencies = (struct latency_histogram){};
    client->load.started_ns = uv_hrtime();
    client->load.random.state = client->load.started_ns;
    buffer_clear(&client->load.value);
    buffer_add_char(&client->load.value, '"');
    memset(buffer_reserve(&client->load.value, settings->size), 'x', settings->size);
    client->load.value.length += settings->size;
    buffer_add_char(&client->load.value, '"');
    uv_timer_start(&client->load.timer, on_load_timer, 0, LOAD_TURN_MS);
}

/* ---- requests ---- */

void client_load_write(struct client_process *client, cJSON *page)
{
    cJSON_AddBoolToObject(page, "running", client->load.running);
    document_add_unsigned(page, "sent", client->load.sent);
    document_add_unsigned(page, "done", client->load.done);
    document_add_unsigned(page, "failed", client->load.failed);
    document_add_unsigned(page, "leftOut", client->load.left_out);
    document_add_unsigned(page, "inFlight", client->load.in_flight);
    document_add_unsigned(page, "p50Us", latencies_percentile(&client->load.latencies, 50));
    document_add_unsigned(page, "p99Us", latencies_percentile(&client->load.latencies, 99));
    document_add_unsigned(page, "rate", client->load.settings.rate);
    document_add_unsigned(page, "operations", client->load.settings.operations);
    document_add_unsigned(page, "keys", client->load.settings.keys);
    document_add_unsigned(page, "size", client->load.settings.size);
    cJSON_AddNumberToObject(page, "readShare", client->load.settings.read_share);
}

cJSON *client_load_describe(struct client_process *client)
{
    cJSON *page = cJSON_CreateObject();

    cJSON_AddStringToObject(page, "role", "client");
    client_load_write(client, page);
    return page;
}

int client_load_post_start(struct process_request *request)
{
    struct client_process *client = request->owner;
    struct load_settings settings = {.rate = 50, .keys = 10, .read_share = 0.5, .size = 16};

    if (load_read(&settings, request->object, &request->error) != 0) {
        return request->error.code;
    }
    if (client->process.leaving || client->load.running || client->load.in_flight > 0) {
        return process_fail(request, HTTP_CONFLICT, "a load is running: POST /stop ends it");
    }
    log_say(&client->process.log, LOG_INFO, "load", "a load of %llu operations a second begins",
            (unsigned long long)settings.rate);
    load_start(client, &settings);
    return process_answer_page(request, client_load_describe(client));
}

int client_load_post_stop(struct process_request *request)
{
    struct client_process *client = request->owner;

    client_load_stop(client);
    return process_answer_page(request, client_load_describe(client));
}
