/* paxos client: a prompt. With NODE_ID it is also a service: it accepts operations over HTTP, generates load, and serves the
 * page that shows the cluster. */
#include "common/config.h"
#include "common/random.h"
#include "common/words.h"
#include "paxos/client/client.h"
#include "paxos/client/client_members.h"
#include "paxos/wire/fields.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#define LOAD_FLIGHT_MAX          256
#define LOAD_RATE_MAX            20000
#define LOAD_OPERATIONS_MAX      (UINT64_C(1) << 40)
#define LOAD_KEYS_MAX            1000000
#define LOAD_SIZE_MAX            65536
#define LOAD_TURN_MS             5       /* the period of the load's timer */
#define READ_UNIT                1000000 /* a share of reads is drawn in millionths */
#define PAGE_PORT                8081
#define SERVICE_OPERATIONS_MAX   (CLIENT_LANES - 1) /* concurrent requests to /operation */
#define SERVICE_LOAD_SAMPLE_MS   100                /* the history samples a load at this interval */
#define SERVICE_NOTIFICATION_MAX 4096               /* bytes */

struct client_options {
    const char *targets;  /* --target or PROPOSERS, or NULL; not owned */
    const char *variable; /* which of them, for errors */
    bool service;         /* NODE_ID is set, and there is no --target */
    bool json;            /* --json, or standard output is not a terminal */
    uint64_t timeout_ms;  /* for one command, including retries */
};

struct client_load_settings {
    uint64_t rate;       /* operations a second */
    uint64_t operations; /* altogether; 0: until it is stopped */
    uint64_t keys;
    double read_share; /* from 0 to 1 */
    uint64_t size;     /* bytes of a value */
};

struct client_load {
    struct client_identity identity; /* without `notify` */
    struct client_load_settings settings;
    bool running;
    uint64_t sent, done, failed, left_out;
    struct latency_histogram latencies; /* of successful operations */

    uv_timer_t timer;
    uint64_t started_ns;
    struct random random;
    unsigned in_flight;
    struct buffer value; /* of settings.size, a JSON string */
};

struct client_service {
    struct paxos_process process;
    struct http_server page_server; /* the same paths at PAGE_PORT */
    struct paxos_client client;
    struct client_members members;
    struct client_load load;
    struct client_history history;       /* of operations */
    struct client_history notifications; /* from learners */
    unsigned operation_count;
    uint64_t load_sampled_ms;
    struct buffer scratch, entry;
    struct json_object object;
};

static struct client_service *service_of(struct paxos_process *process)
{
    return container_of(process, struct client_service, process);
}

/* ---- the history ---- */

static void add_json(struct buffer *out, const char *name, struct text json)
{
    if (json.bytes != NULL) {
        buffer_add_format(out, ",\"%s\":", name);
        client_write_brief(out, json);
    }
}

/* Adds an outcome to the history. `from` is "http", "prompt" or "load". */
static void service_remember(struct client_service *service, const char *from,
                             const struct client_operation *operation, const struct client_result *result)
{
    struct buffer *out = &service->entry;
    char time[CLOCK_TEXT_LENGTH + 1];

    clock_format(clock_wall_us(), time);
    buffer_clear(out);
    buffer_add_format(out, "{\"number\":%" PRIu64 ",\"ts\":\"%s\",\"from\":\"%s\",\"operation\":",
                      service->history.count + 1, time, from);
    buffer_clear(&service->scratch);
    json_write_string(&service->scratch, operation->operation);
    client_write_brief(out, buffer_text(&service->scratch));
    add_json(out, "resource", operation->resource);
    add_json(out, "data", operation->data);
    buffer_add_format(out, ",\"stale\":%s,\"status\":%d,\"result\":", operation->stale ? "true" : "false",
                      result->status);
    client_result_write(out, result, true, &service->object);
    buffer_add_char(out, '}');
    client_history_add(&service->history, buffer_text(out));
}

/* ---- the load generator ---- */

/* Sends operations on random keys at a fixed rate, without waiting for answers (an open loop). While LOAD_FLIGHT_MAX
 * are under way, further ones are skipped and counted. */

static int read_share(const struct json_object *object, double *share, struct error *error)
{
    const struct json_member *member = json_object_get(object, "readShare");
    char digits[32];

    if (member == NULL) {
        return 0;
    }
    text_copy(digits, sizeof digits, member->text);
    *share = strtod(digits, NULL);
    if (member->kind != JSON_NUMBER || member->text.length >= sizeof digits || *share < 0 || *share > 1) {
        return error_set(error, ERROR_FIELD_VALUE, "readShare is %.*s: a number from 0 to 1 is allowed",
                         (int)(member->text.length < 40 ? member->text.length : 40), member->text.bytes);
    }
    return 0;
}

static int client_load_read(struct client_load_settings *settings, const struct json_object *object,
                            struct error *error)
{
    if (field_optional(object, "rate", 1, LOAD_RATE_MAX, &settings->rate, error) != 0 ||
        field_optional(object, "operations", 0, LOAD_OPERATIONS_MAX, &settings->operations, error) != 0 ||
        field_optional(object, "keys", 1, LOAD_KEYS_MAX, &settings->keys, error) != 0 ||
        field_optional(object, "size", 1, LOAD_SIZE_MAX, &settings->size, error) != 0) {
        return error->code;
    }
    return read_share(object, &settings->read_share, error);
}

static void log_if_ended(struct client_load *load)
{
    struct log *log = &container_of(load, struct client_service, load)->process.log;

    if (!load->running && load->in_flight == 0 && log_begin(log, LOG_INFO, "load")) {
        log_string(log, "message", "the load has ended");
        log_int(log, "done", (int64_t)load->done);
        log_int(log, "failed", (int64_t)load->failed);
        log_end(log);
    }
}

static void on_load_done(const struct client_call *call, const struct client_result *result)
{
    struct client_service *service = container_of(call->client, struct client_service, client);
    struct client_load *load = &service->load;
    struct client_operation without_value = {call->operation.operation, call->operation.resource};
    uint64_t now_ms = uv_now(load->timer.loop);

    if (result->status >= 200 && result->status < 300) {
        load->done++;
        latencies_add(&load->latencies, result->latency_us);
    } else {
        load->failed++;
    }
    if (now_ms - service->load_sampled_ms >= SERVICE_LOAD_SAMPLE_MS) {
        service->load_sampled_ms = now_ms;
        service_remember(service, "load", &without_value, result);
    }
    load->in_flight--;
    log_if_ended(load);
}

static void ask_one(struct client_load *load)
{
    struct paxos_client *client = &container_of(load, struct client_service, load)->client;
    bool is_read = random_below(&load->random, READ_UNIT) < (uint64_t)(load->settings.read_share * READ_UNIT);
    char key[32];
    char digits[24];

    snprintf(key, sizeof key, "\"key%" PRIu64 "\"", random_below(&load->random, load->settings.keys));
    struct client_operation operation = {text_of(is_read ? "GET" : "SET"), text_of(key)};
    load->sent++;
    load->in_flight++;
    if (!is_read) { /* values are distinct: each begins with the number of its operation */
        size_t length = (size_t)snprintf(digits, sizeof digits, "%" PRIu64 "-", load->sent);
        memcpy(load->value.bytes + 1, digits, length < load->settings.size ? length : load->settings.size);
        operation.data = buffer_text(&load->value);
    }
    client_send(&(struct client_call){client, &load->identity, operation, on_load_done});
}

/* Operations under way are still answered. */
static void client_load_stop(struct client_load *load)
{
    if (load->running) {
        load->running = false;
        uv_timer_stop(&load->timer);
        log_if_ended(load);
    }
}

static void on_load_timer(uv_timer_t *timer)
{
    struct client_load *load = container_of(timer, struct client_load, timer);
    const struct client_load_settings *settings = &load->settings;
    uint64_t passed_us = (uv_hrtime() - load->started_ns) / 1000;
    uint64_t due = passed_us / 1000000 * settings->rate + passed_us % 1000000 * settings->rate / 1000000 + 1;

    if (settings->operations > 0 && due > settings->operations + load->left_out) {
        due = settings->operations + load->left_out;
    }
    while (load->sent + load->left_out < due && load->in_flight < LOAD_FLIGHT_MAX) {
        ask_one(load);
    }
    if (settings->operations > 0 && load->sent >= settings->operations) {
        client_load_stop(load);
    } else if (load->sent + load->left_out < due) {
        load->left_out = due - load->sent;
    }
}

/* Resets the counters and starts. No load may be running. */
static void client_load_start(struct client_load *load, const struct client_load_settings *settings)
{
    load->settings = *settings;
    load->running = true;
    load->sent = load->done = load->failed = load->left_out = 0;
    load->latencies = (struct latency_histogram){0};
    load->started_ns = uv_hrtime();
    load->random.state = load->started_ns;
    buffer_clear(&load->value);
    buffer_add_char(&load->value, '"');
    memset(buffer_reserve(&load->value, settings->size), 'x', settings->size);
    load->value.length += settings->size;
    buffer_add_char(&load->value, '"');
    uv_timer_start(&load->timer, on_load_timer, 0, LOAD_TURN_MS);
}

static void client_load_write(const struct client_load *load, cJSON *page)
{
    cJSON_AddBoolToObject(page, "running", load->running);
    document_add_unsigned(page, "sent", load->sent);
    document_add_unsigned(page, "done", load->done);
    document_add_unsigned(page, "failed", load->failed);
    document_add_unsigned(page, "leftOut", load->left_out);
    document_add_unsigned(page, "inFlight", load->in_flight);
    document_add_unsigned(page, "p50Us", latencies_percentile(&load->latencies, 50));
    document_add_unsigned(page, "p99Us", latencies_percentile(&load->latencies, 99));
    document_add_unsigned(page, "rate", load->settings.rate);
    document_add_unsigned(page, "operations", load->settings.operations);
    document_add_unsigned(page, "keys", load->settings.keys);
    document_add_unsigned(page, "size", load->settings.size);
    cJSON_AddNumberToObject(page, "readShare", load->settings.read_share);
}

/* ---- one operation ---- */

static void on_operation_done(const struct client_call *call, const struct client_result *result)
{
    struct client_service *service = container_of(call->client, struct client_service, client);
    struct buffer *out = process_body(&service->process);

    client_result_write(out, result, false, &service->object);
    process_reply(call->context, (enum http_status)result->status, out);
    service_remember(service, "http", &call->operation, result);
    service->operation_count--;
}

static int post_operation(struct process_request *request)
{
    struct client_service *service = service_of(request->process);
    struct client_call call = {&service->client, &service->client.identity, .on_done = on_operation_done,
                               .context = request->exchange};

    if (client_operation_read(&call.operation, request->object, &service->scratch, &request->error) != 0) {
        return request->error.code;
    }
    if (service->process.leaving || service->operation_count >= SERVICE_OPERATIONS_MAX) {
        return process_fail(request, HTTP_UNAVAILABLE, "too many operations are under way already");
    }
    service->operation_count++;
    client_send(&call);
    return 0;
}

/* ---- other requests ---- */

static cJSON *describe_load(const struct client_service *service)
{
    cJSON *page = cJSON_CreateObject();

    cJSON_AddStringToObject(page, "role", "client");
    client_load_write(&service->load, page);
    return page;
}

static int post_start(struct process_request *request)
{
    struct client_service *service = service_of(request->process);
    struct client_load_settings settings = {.rate = 50, .keys = 10, .read_share = 0.5, .size = 16};

    if (client_load_read(&settings, request->object, &request->error) != 0) {
        return request->error.code;
    }
    if (request->process->leaving || service->load.running || service->load.in_flight > 0) {
        return process_fail(request, HTTP_CONFLICT, "a load is running: POST /stop ends it");
    }
    log_say(&request->process->log, LOG_INFO, "load", "a load of %" PRIu64 " operations a second begins",
            settings.rate);
    client_load_start(&service->load, &settings);
    return process_reply_page(request, describe_load(service));
}

static int post_stop(struct process_request *request)
{
    struct client_service *service = service_of(request->process);

    client_load_stop(&service->load);
    return process_reply_page(request, describe_load(service));
}

static int post_notification(struct process_request *request)
{
    if (request->body.length > SERVICE_NOTIFICATION_MAX) {
        return process_fail(request, HTTP_CONTENT_TOO_LARGE, "a notification is at most 4096 bytes long");
    }
    client_history_add(&service_of(request->process)->notifications, request->body);
    return process_reply_fixed(request->exchange, "{}\n");
}

static int get_history(struct process_request *request)
{
    struct client_service *service = service_of(request->process);
    uint64_t after = 0;
    uint64_t count = HISTORY_KEPT;

    if (process_query_number(request, "after", 0, INT64_MAX, &after) != 0 ||
        process_query_number(request, "count", 0, HISTORY_KEPT, &count) != 0) {
        return request->error.code;
    }
    cJSON *page = cJSON_CreateObject();
    document_add(page, "operations", client_history_page(&service->history, after, count));
    document_add(page, "notifications", client_history_page(&service->notifications, 0, count));
    return process_reply_page(request, page);
}

/* Answers with everything that the page draws. ?operations= and ?lines= skip items that it already has. */
static int get_cluster(struct process_request *request)
{
    struct client_service *service = service_of(request->process);
    uint64_t operations = 0;
    uint64_t lines = 0;

    if (process_query_number(request, "operations", 0, INT64_MAX, &operations) != 0 ||
        process_query_number(request, "lines", 0, INT64_MAX, &lines) != 0) {
        return request->error.code;
    }
    client_members_look(&service->members);
    cJSON *page = cJSON_CreateObject();
    cJSON_AddStringToObject(page, "name", request->process->name);
    cJSON_AddBoolToObject(page, "clusterStore", request->process->cluster_store);
    client_members_write(&service->members, cJSON_AddArrayToObject(page, "members"));
    document_add(page, "load", describe_load(service));
    document_add(page, "operations", client_history_page(&service->history, operations, HISTORY_KEPT));
    document_add(page, "lines", client_history_page(&service->members.lines, lines, HISTORY_KEPT));
    return process_reply_page(request, page);
}

static int get_member(struct process_request *request)
{
    const char *path = request->route->path + strlen("/members/{id}");

    return client_members_ask(&service_of(request->process)->members, request, path);
}

/* ---- the page ---- */

/* The route types of the page's files. */
enum { PAGE_HTML, PAGE_STYLE, PAGE_SCRIPT };

extern const char client_page_html_bytes[], client_page_style_bytes[], client_page_script_bytes[];
extern const uint64_t client_page_html_length, client_page_style_length, client_page_script_length;

/* The page may load nothing but its own files. */
static const char policy[] =
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

static int get_page_file(struct process_request *request)
{
    const struct {
        const char *type;
        struct text bytes;
    } files[] = {
        [PAGE_HTML] = {"text/html; charset=utf-8", {client_page_html_bytes, client_page_html_length}},
        [PAGE_STYLE] = {"text/css; charset=utf-8", {client_page_style_bytes, client_page_style_length}},
        [PAGE_SCRIPT] = {"text/javascript; charset=utf-8",
                         {client_page_script_bytes, client_page_script_length}},
    };
    int file = request->route->type;

    http_add_header(request->exchange, "Content-Security-Policy", text_of(policy));
    http_add_header(request->exchange, "X-Content-Type-Options", text_of("nosniff"));
    http_add_header(request->exchange, "Cache-Control", text_of("no-cache"));
    http_reply(request->exchange, HTTP_OK, files[file].type, files[file].bytes);
    return 0;
}

static const struct process_route routes[] = {
    {"GET", "/", get_page_file, PAGE_HTML},
    {"GET", "/page.css", get_page_file, PAGE_STYLE},
    {"GET", "/page.js", get_page_file, PAGE_SCRIPT},
    {"POST", "/operation", post_operation, .reads_json = true},
    {"POST", "/start", post_start, .reads_json = true},
    {"POST", "/stop", post_stop},
    {"POST", "/notification", post_notification, .reads_json = true},
    {"GET", "/history", get_history},
    {"GET", "/cluster", get_cluster},
    {"GET", "/members/{id}/status", get_member},
    {"GET", "/members/{id}/stats", get_member},
    {"GET", "/members/{id}/health", get_member},
    {"GET", "/members/{id}/logs", get_member},
    {"GET", "/members/{id}/logs/important", get_member},
    {NULL},
};

/* ---- callbacks ---- */

static void write_status(struct paxos_process *process, cJSON *page)
{
    struct client_service *service = service_of(process);

    client_load_write(&service->load, page);
    document_add_unsigned(page, "pagePort", service->page_server.tcp.port);
    cJSON_AddStringToObject(page, "leader", http_cluster_leader(&service->client.cluster));
}

static void on_prompt_answer(struct paxos_client *client, const struct client_operation *operation,
                             const struct client_result *result)
{
    service_remember(container_of(client, struct client_service, client), "prompt", operation, result);
}

/* EXIT stops the service; the end of piped input does not. */
static void on_prompt_end(struct paxos_client *client)
{
    if (client->commands.prompt.source == PROMPT_TERMINAL || !client->commands.ended) {
        process_leave(&container_of(client, struct client_service, client)->process);
    }
}

static void on_page_request(struct http_server *server, struct http_exchange *exchange,
                            const struct http_request *request)
{
    struct client_service *service = container_of(server, struct client_service, page_server);
    struct http_server *main = &service->process.server;

    main->on_request(main, exchange, request);
}

static void on_tick(struct paxos_process *process, uint64_t now_ms)
{
    (void)now_ms;
    client_members_tick(&service_of(process)->members);
}

static void on_leave(struct paxos_process *process)
{
    struct client_service *service = service_of(process);

    command_prompt_close(&service->client.commands);
    client_load_stop(&service->load);
    http_cluster_close(&service->client.cluster);
    uv_close((uv_handle_t *)&service->load.timer, NULL);
    http_server_close(&service->page_server, PROCESS_GRACE_MS);
}

/* ---- starting the service ---- */

static int open_service(struct client_service *service, const struct client_options *options,
                        struct error *error)
{
    struct paxos_process *process = &service->process;
    struct paxos_client *client = &service->client;
    uv_loop_t *loop = &process->runtime.loop;
    const struct uuid uuid = uuid_new();
    const struct uuid load_uuid = uuid_new();
    int64_t port = 0;

    if (process_open(process, error) != 0 ||
        http_cluster_open(&client->cluster, loop, options->targets, options->variable, error) != 0 ||
        client_members_open(&service->members, process, error) != 0 ||
        config_int("PAGE_PORT", 0, UINT16_MAX, PAGE_PORT, &port, error) != 0 ||
        http_server_open(&service->page_server, loop, &process->log, config_text("HOST", "0.0.0.0"),
                         (uint16_t)port, error) != 0) {
        return error->code;
    }
    uv_timer_init(loop, &service->load.timer);
    client_identity_init(&service->load.identity, process->name, &load_uuid);
    client_identity_init(&client->identity, process->name, &uuid);
    client->identity.notify = client_members_address(&service->members);
    return client_prompt_open(client, loop, process->name, error);
}

static int run_service(const struct client_options *options)
{
    static struct client_service service = {
        .process = {.role = "client",
                    .routes = routes,
                    .write_status = write_status,
                    .on_tick = on_tick,
                    .on_leave = on_leave},
        .page_server.on_request = on_page_request,
    };
    struct error error;

    service.client = (struct paxos_client){.log = &service.process.log,
                                           .timeout_ms = options->timeout_ms,
                                           .json = options->json,
                                           .on_end = on_prompt_end,
                                           .on_answer = on_prompt_answer};
    if (open_service(&service, options, &error) != 0) {
        return process_refuse_start(&service.process, &error);
    }
    process_make_ready(&service.process);
    log_say(&service.process.log, LOG_INFO, "ready", "the page is at port %u",
            (unsigned)service.page_server.tcp.port);
    process_run(&service.process);
    return 0;
}

/* ---- a client with only a prompt ---- */

struct console {
    struct runtime runtime;
    struct log log; /* written to a file only: the screen shows the answers */
    struct paxos_client client;
    bool leaving;
};

/* Prints why the client cannot start. Returns the exit status. */
static int refuse(const char *sentence)
{
    fprintf(stderr, "paxos client: %s\n", sentence);
    return EXIT_ARGUMENTS;
}

static void on_console_end(struct paxos_client *client)
{
    struct console *console = container_of(client, struct console, client);

    if (!console->leaving) {
        console->leaving = true;
        command_prompt_close(&client->commands);
        http_cluster_close(&client->cluster);
        runtime_close(&console->runtime);
    }
}

static void on_console_signal(struct runtime *runtime, const char *name)
{
    struct paxos_client *client = &container_of(runtime, struct console, runtime)->client;

    (void)name;
    client->commands.failed |= command_prompt_waits(&client->commands);
    on_console_end(client);
}

/* Returns the exit status: 0; 1 if a command from a pipe or a file failed; 2 if the client cannot start. */
static int run_console(const struct client_options *options)
{
    static struct console console = {.runtime.on_signal = on_console_signal};
    struct paxos_client *client = &console.client;
    uv_loop_t *loop = &console.runtime.loop;
    const struct log_options log_options = {.node = client->identity.id,
                                            .level = LOG_INFO,
                                            .screen = -1,
                                            .file = config_text("PROMPT_LOG_FILE", NULL)};
    const struct uuid uuid = uuid_new();
    struct error error;

    *client = (struct paxos_client){.log = &console.log,
                                    .timeout_ms = options->timeout_ms,
                                    .json = options->json,
                                    .on_end = on_console_end};
    client_identity_init(&client->identity, "client", &uuid);
    if (log_open(&console.log, &log_options, &error) != 0 ||
        runtime_open(&console.runtime, &console.log, &error) != 0 ||
        http_cluster_open(&client->cluster, loop, options->targets, options->variable, &error) != 0 ||
        client_prompt_open(client, loop, "paxos", &error) != 0) {
        return refuse(error.words);
    }
    if (client->commands.prompt.source == PROMPT_NONE) {
        return refuse(_("standard input holds no commands (docker exec needs -i for that)"));
    }
    bool typed = client->commands.prompt.source == PROMPT_TERMINAL;
    if (typed) {
        prompt_answer(&client->commands.prompt, _("%s: type HELP for the commands\n"),
                      http_cluster_leader(&client->cluster));
    }
    runtime_run(&console.runtime);
    log_close(&console.log);
    return client->commands.failed && !typed ? 1 : 0;
}

/* ---- the command line ---- */

static int usage(FILE *out, int status)
{
    fputs(_("usage: paxos client [--target HOST:PORT[,…]] [--timeout SECONDS] [--json]\n"
            "With --target, or without NODE_ID: a prompt. Type HELP there. It also reads\n"
            "commands from a pipe or a file.\n"
            "With NODE_ID: a service with a page that shows the cluster, on PORT and\n"
            "PAGE_PORT. paxos --help lists the settings.\n"
            "  --target HOST:PORT   the proposers to try, in turn [PROPOSERS]\n"
            "  --timeout SECONDS    the time limit of a command, including retries [10]\n"
            "  --json               prints JSON at a terminal too\n"),
          out);
    return status;
}

int client_main(int argc, char **argv)
{
    int first = argc > 1 && strcmp(argv[1], "client") == 0 ? 2 : 1;
    struct client_options options = {.targets = config_text("PROPOSERS", NULL),
                                     .variable = "PROPOSERS",
                                     .service = config_text("NODE_ID", NULL) != NULL,
                                     .json = !isatty(STDOUT_FILENO),
                                     .timeout_ms = COMMAND_TIMEOUT_MS};

    for (int i = first; i < argc; i++) {
        bool has_value = i + 1 < argc;
        if (strcmp(argv[i], "--help") == 0) {
            return usage(stdout, 0);
        }
        if (strcmp(argv[i], "--target") == 0 && has_value) {
            options.targets = argv[++i];
            options.variable = "--target";
            options.service = false;
        } else if (strcmp(argv[i], "--json") == 0) {
            options.json = true;
        } else if (strcmp(argv[i], "--timeout") == 0 && has_value) {
            if (!command_timeout_read(argv[++i], &options.timeout_ms)) {
                return refuse(_("--timeout takes seconds, from 0.001 to 86400"));
            }
        } else {
            return usage(stderr, EXIT_ARGUMENTS);
        }
    }
    if (options.targets == NULL) {
        return refuse(_("no proposer given: use --target HOST:PORT, or set PROPOSERS"));
    }
    return options.service ? run_service(&options) : run_console(&options);
}
