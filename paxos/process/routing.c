#include "paxos/process/routing.h"

#include "common/base/typed.h"
#include "common/net/http/http_header.h"
#include "common/system/clock.h"
#include "paxos/process/process.h"

#include <inttypes.h>

#define BODY_CAPACITY_MAX (1024 * 1024) /* a larger answer buffer is freed before reuse */

/* ---- reading requests ---- */

struct text process_query(struct process_request *request, const char *name)
{
    struct buffer *value = &request->process->query_value;

    buffer_clear(value);
    if (request->query.length == 0 || !http_query_get(request->query, name, value)) {
        return (struct text){};
    }
    return value->length > 0 ? buffer_text(value) : text_of("");
}

static uint64_t read_number(struct text text, const char *name, uint64_t low, uint64_t high,
                            uint64_t fallback, struct error *error)
{
    int64_t value = (int64_t)fallback;

    if (error->code == ERROR_NONE && !text_to_int(text, (int64_t)low, (int64_t)high, &value)) {
        error_set(error, ERROR_FIELD_VALUE,
                  "%s is \"%.*s\": it must be a whole number from %" PRIu64 " to %" PRIu64, name,
                  text_precision(text, 60), text.bytes, low, high);
    }
    return (uint64_t)value;
}

uint64_t process_query_number(struct process_request *request, const char *name, uint64_t low, uint64_t high,
                              uint64_t fallback)
{
    struct text value = process_query(request, name);

    if (value.bytes == nullptr) {
        return fallback;
    }
    return read_number(value, name, low, high, fallback, &request->error);
}

uint64_t process_path_instance(struct process_request *request)
{
    if (text_is(request->id, "0")) {
        error_set(&request->error, ERROR_FIELD_VALUE,
                  "instances begin at 1. No instance elects the leader: a proposer leads once a majority has "
                  "promised its ballot. See /status of a proposer");
        return 1;
    }
    return process_path_number(request, "the instance");
}

uint64_t process_path_number(struct process_request *request, const char *name)
{
    return read_number(request->id, name, 1, PAXOS_INSTANCE_MAX, 1, &request->error);
}

/* ---- answering ---- */

struct buffer *process_body(struct paxos_process *process)
{
    if (process->body.capacity > BODY_CAPACITY_MAX) {
        buffer_free(&process->body);
    }
    buffer_clear(&process->body);
    return &process->body;
}

struct buffer *process_format(struct paxos_process *process, const char *format, ...)
{
    struct buffer *body = process_body(process);
    va_list arguments;

    va_start(arguments, format);
    buffer_add_list(body, format, arguments);
    va_end(arguments);
    return body;
}

int process_reply(struct http_exchange *exchange, enum http_status status, struct buffer *body)
{
    buffer_add_char(body, '\n');
    http_reply(exchange, status, "application/json", buffer_text(body));
    return 0;
}

int process_reply_fixed(struct http_exchange *exchange, const char *json)
{
    http_reply(exchange, HTTP_OK, "application/json", text_of(json));
    return 0;
}

int process_answer(struct process_request *request, struct buffer *body)
{
    if (request->error.code != ERROR_NONE) {
        return request->error.code;
    }
    return process_reply(request->exchange, HTTP_OK, body);
}

int process_answer_page(struct process_request *request, cJSON *page)
{
    struct buffer *out = process_body(request->process);

    document_write(out, page);
    return process_answer(request, out);
}

void process_add_ballot(cJSON *page, const char *name, struct ballot ballot)
{
    if (ballot.round == 0) {
        cJSON_AddNullToObject(page, name);
        return;
    }
    cJSON *item = cJSON_AddObjectToObject(page, name);
    document_add_unsigned(item, "proposalNumber", ballot.round);
    document_add_unsigned(item, "proposerId", ballot.proposer);
}

int process_fail(struct process_request *request, enum http_status status, const char *sentence)
{
    if (request->error.code == ERROR_NONE) {
        http_fail(request->exchange, status, sentence);
    }
    return request->error.code;
}

/* ---- endpoints of every role ---- */

enum { LOGS_IMPORTANT, LOGS_ALL };

static int get_health(struct process_request *request)
{
    return process_reply_fixed(request->exchange, "{\"status\":\"healthy\"}\n");
}

static cJSON *begin_report(struct paxos_process *process)
{
    cJSON *page = cJSON_CreateObject();

    cJSON_AddStringToObject(page, "role", process->role->name);
    document_add_unsigned(page, "nodeId", process->id);
    document_add_unsigned(page, "uptimeMs", clock_monotonic_ms() - process->started_ms);
    return page;
}

static int get_status(struct process_request *request)
{
    struct paxos_process *process = request->process;
    cJSON *page = begin_report(process);

    if (process->cluster.value != 0) {
        document_add_unsigned(page, "cluster", process->cluster.value);
    }
    peers_write_status(&process->peers, cJSON_AddArrayToObject(page, "peers"));
    process->role->write_status(process->owner, page);
    return process_answer_page(request, page);
}

static int get_stats(struct process_request *request)
{
    struct paxos_process *process = request->process;
    cJSON *page = begin_report(process);

    document_add_unsigned(page, "requests", process->requests);
    document_add_unsigned(page, "connections", process->server.tcp.peer_count);
    if (process->role->write_stats != nullptr) {
        process->role->write_stats(process->owner, page);
    }
    return process_answer_page(request, page);
}

/* With ?after=2026-11-21T09:30:00.123456Z, answers only with later lines. */
static int get_logs(struct process_request *request)
{
    struct paxos_process *process = request->process;
    const struct log_book *book =
        request->route->type == LOGS_ALL ? &process->all_lines : &process->important_lines;
    struct buffer *out = process_format(process, "{\"logs\":");

    log_book_write(book, process_query(request, "after"), out);
    buffer_add_char(out, '}');
    return process_answer(request, out);
}

static const struct process_route common_routes[] = {
    {"GET", "/health", get_health},
    {"GET", "/status", get_status},
    {"GET", "/stats", get_stats},
    {"GET", "/logs", get_logs, LOGS_ALL,
     .without_debug = "only a process started with DEBUG=true keeps all its logs"},
    {"GET", "/logs/important", get_logs, LOGS_IMPORTANT},
    {nullptr},
};

/* ---- refusing a request ---- */

static void add_paths(cJSON *paths, const struct process_route *route)
{
    for (; route->path != nullptr; route++) {
        document_add_text(paths, nullptr, text_of(STRING_OF("%s %s", route->method, route->path)));
    }
}

/* A request that works. Its timestamp is new, because a repeated one would write nothing. */
static void add_example(const struct paxos_process *process, cJSON *page)
{
    const char *path = process->role->example_path;
    cJSON *example = cJSON_AddObjectToObject(page, "example");

    cJSON_AddStringToObject(example, "method", path != nullptr ? "POST" : "GET");
    cJSON_AddStringToObject(example, "path", path != nullptr ? path : "/status");
    if (path != nullptr) {
        cJSON *body = cJSON_AddObjectToObject(example, "body");
        cJSON_AddStringToObject(body, "clientId", "me");
        document_add_int(body, "timestamp", clock_wall_us() / 1000);
        cJSON_AddStringToObject(body, "operation", "SET");
        cJSON_AddStringToObject(body, "resource", "x");
        cJSON_AddStringToObject(body, "data", "1");
    }
}

/* Refuses a request that a person may have typed. An unknown path also gets the list of paths. */
static void fail_with_example(struct process_request *request, enum http_status status, const char *sentence)
{
    struct paxos_process *process = request->process;
    cJSON *page = cJSON_CreateObject();

    cJSON_AddStringToObject(page, "error", sentence);
    add_example(process, page);
    if (status == HTTP_NOT_FOUND) {
        cJSON *paths = cJSON_AddArrayToObject(page, "paths");
        add_paths(paths, process->role->routes);
        add_paths(paths, common_routes);
    }
    document_write(process_body(process), page);
    process_reply(request->exchange, status, &process->body);
}

/* Returns the likely reason why a body is not JSON, or nullptr. */
static const char *guess_mistake(struct text body)
{
    body = text_trim(body);
    if (body.length == 0) {
        return "the body is empty";
    }
    if (body.bytes[0] == '\'' || (body.bytes[0] == '{' && !text_contains(body, text_of("\"")))) {
        return "JSON needs double quotes: put the body in single quotes. On Windows, save it in a file, and "
               "send that with curl.exe -d '@FILE'";
    }
    bool is_form = body.bytes[0] != '{' && text_contains(body, text_of("="));
    return is_form ? "the body is a form, and must be JSON" : nullptr;
}

/* Answers a request whose handler has returned an error. */
static void refuse_request(struct process_request *request)
{
    const struct error *error = &request->error;
    const char *path = request->process->role->example_path;
    const char *mistake = error->code == ERROR_NOT_JSON ? guess_mistake(request->body) : nullptr;
    const char *sentence = mistake != nullptr ? STRING_OF("%s (%s)", mistake, error->text) : error->text;

    if (error->code == ERROR_TOO_LONG) {
        http_fail(request->exchange, HTTP_CONTENT_TOO_LARGE, sentence);
    } else if (path != nullptr && strcmp(request->route->path, path) == 0) {
        fail_with_example(request, HTTP_BAD_REQUEST, sentence);
    } else {
        http_fail(request->exchange, HTTP_BAD_REQUEST, sentence);
    }
}

/* ---- routing ---- */

/* On a match, `id` is the undecoded text in place of {id}. */
static bool path_matches(const char *pattern, struct text path, struct text *id)
{
    const char *brace = strchr(pattern, '{');

    *id = (struct text){};
    if (brace == nullptr) {
        return text_is(path, pattern);
    }
    struct text before = {pattern, (size_t)(brace - pattern)};
    struct text after = text_of(brace + strlen("{id}"));
    if (path.length <= before.length + after.length || memcmp(path.bytes, before.bytes, before.length) != 0 ||
        memcmp(path.bytes + path.length - after.length, after.bytes, after.length) != 0) {
        return false;
    }
    *id = (struct text){path.bytes + before.length, path.length - before.length - after.length};
    return memchr(id->bytes, '/', id->length) == nullptr;
}

/* HEAD matches GET; the server drops the body. */
static bool method_matches(const char *method, struct text asked)
{
    return text_is(asked, method) || (text_is(asked, "HEAD") && strcmp(method, "GET") == 0);
}

/* Parses the body if the route asks for that, and calls the handler. */
static int handle_request(struct process_request *request, struct text id)
{
    struct paxos_process *process = request->process;
    static const struct json_object empty;
    const struct process_route *route = request->route;

    buffer_clear(&process->path_id);
    if (id.bytes != nullptr && !http_decode(id, false, &process->path_id)) {
        return process_fail(request, HTTP_BAD_REQUEST, "the path has invalid percent-encoding");
    }
    if (route->without_debug != nullptr && !process->debug) {
        return process_fail(request, HTTP_FORBIDDEN, route->without_debug);
    }
    request->id = buffer_text(&process->path_id);
    request->object = route->reads_json ? &process->request_object : &empty;
    if (route->reads_json &&
        json_object_read(&process->request_object, request->body, &request->error) != 0) {
        return request->error.code;
    }
    return route->handle(request);
}

/* Returns the route for a request, or nullptr. Adds the other methods of its path to `allowed`. */
static const struct process_route *find_route(const struct process_route *route,
                                              const struct http_request *asked, struct text *id,
                                              struct buffer *allowed)
{
    for (; route->path != nullptr; route++) {
        if (!path_matches(route->path, asked->path, id)) {
            continue;
        }
        if (method_matches(route->method, asked->method)) {
            return route;
        }
        buffer_add_format(allowed, "%s%s", allowed->length > 0 ? ", " : "", route->method);
    }
    return nullptr;
}

/* Members exchange their data by POST. */
static bool is_barred_by_quarantine(const struct paxos_process *process, const struct process_route *route)
{
    return process->peers.is_quarantined && route != nullptr && strcmp(route->method, "POST") == 0 &&
           !route->checks_quarantine;
}

/* A member calls another at its address in the role's list, and the Host header repeats that address. If it
 * is at another position than NODE_ID, either this process has another member's id, or the caller has
 * resolved the name before two members swapped their IP addresses. The request does not show which. */
static void check_own_id(struct paxos_process *process, const struct http_request *asked)
{
    enum peer_role role = peers_find_role(process->role->name);
    const struct peer_group *group = &process->peers.of[role];

    if (process->id > group->count) {
        return; /* for example, this role does not read its own list */
    }
    for (uint32_t i = 1; i <= group->count; i++) {
        const char *address = group->items[i].client.target.authority;
        if (i != process->id && text_is(asked->host, address) && cluster_id_is_sent(asked->headers)) {
            log_condition_say(&process->log, &process->wrong_id, LOG_WARNING, "fault",
                              "a request for %s, position %u in %s, has reached this member, whose "
                              "NODE_ID=%u stands for %s",
                              address, i, peer_role_variables[role], process->id,
                              group->items[process->id].client.target.authority);
        }
    }
}

static bool is_listed_name(struct text name)
{
    struct target listed;

    for (enum peer_role role = 0; role < ROLES; role++) {
        for (uint32_t number = 1; peers_read_address(role, number, &listed); number++) {
            if (text_is_caseless(name, listed.host)) {
                return true;
            }
        }
    }
    return false;
}

/* A web site can make its own name resolve to this machine (DNS rebinding). The browser then takes this
 * member for a part of that site, and only the header Host shows the difference. */
static bool is_for_foreign_name(const struct http_request *asked)
{
    if (!http_is_from_browser(asked->headers)) {
        return false;
    }
    struct text rest = asked->host;
    bool is_ipv6 = text_skip(&rest, "[");
    struct text name = text_take(&rest, is_ipv6 ? ']' : ':');
    char host[TARGET_HOST_MAX];
    struct in6_addr address;

    text_copy(host, sizeof host, name);
    bool is_address = uv_inet_pton(is_ipv6 ? AF_INET6 : AF_INET, host, &address) == 0;
    return !is_address && !text_is_caseless(name, "localhost") && !is_listed_name(name);
}

void process_serve(struct paxos_process *process, struct http_exchange *exchange,
                   const struct http_request *asked)
{
    struct process_request request = {.process = process,
                                      .owner = process->owner,
                                      .exchange = exchange,
                                      .host = asked->host,
                                      .query = asked->query,
                                      .body = typed_without_mark(asked->body)};
    struct buffer *allowed = process_body(process);
    struct text id;

    process->requests++;
    check_own_id(process, asked);
    request.route = find_route(process->role->routes, asked, &id, allowed);
    if (request.route == nullptr) {
        request.route = find_route(common_routes, asked, &id, allowed);
    }
    if (asked->is_other_site) {
        http_fail(exchange, HTTP_FORBIDDEN, "requests from a page of another site are not allowed");
    } else if (is_for_foreign_name(asked)) {
        http_fail(exchange, HTTP_FORBIDDEN,
                  "a browser must use an IP address, localhost, or a name from the lists of members");
    } else if (cluster_id_differs(&process->cluster, asked->headers)) {
        http_fail(exchange, HTTP_PRECONDITION_FAILED, "this member belongs to another cluster");
    } else if (cluster_id_may_differ(process, asked->headers)) {
        http_fail(exchange, HTTP_UNAVAILABLE, "the sender or this member does not know its cluster id yet");
    } else if (is_barred_by_quarantine(process, request.route)) {
        http_fail(exchange, HTTP_UNAVAILABLE, CLUSTER_ID_UNCONFIRMED);
    } else if (request.route == nullptr && allowed->length > 0) {
        http_add_header(exchange, "Allow", buffer_text(allowed));
        fail_with_example(&request, HTTP_METHOD_NOT_ALLOWED, "this path does not support that method");
    } else if (request.route == nullptr && text_is(asked->path, "/propose")) {
        fail_with_example(&request, HTTP_NOT_FOUND,
                          STRING_OF("this is %s: a client needs the port of a proposer", process->name));
    } else if (request.route == nullptr) {
        fail_with_example(&request, HTTP_NOT_FOUND, "there is no such path here");
    } else if (handle_request(&request, id) != 0) {
        refuse_request(&request);
    }
}
