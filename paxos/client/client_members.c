/* Polls the status and the important log lines of all members once a second, while at least one page is open.
 * Also forwards single requests to members. */
#include "common/system/clock.h"
#include "paxos/client/client.h"

#define POLL_MS    1000
#define WATCH_MS   20000 /* polling outlasts a page's last request, and that request's timeout */
#define WAIT_MS    1000  /* the time-out of a call */
#define STATUS_MAX 16384 /* bytes; a larger status is ignored */

/* The tags of polling calls. The tag of a forwarded request is its index in `forwarded`. */
enum { TAG_STATUS = FORWARDED_MAX, TAG_LOG };

/* ---- answers of members ---- */

/* Stores a status without its long list of peers. */
static void store_status(struct client_process *client, struct polled_member *member,
                         const struct peer_reply *reply)
{
    if (reply->status != HTTP_OK || reply->body.length > STATUS_MAX ||
        json_object_read(&client->object, reply->body, nullptr) != 0) {
        return;
    }
    buffer_clear(&member->status);
    buffer_add_char(&member->status, '{');
    for (size_t i = 0; i < client->object.count; i++) {
        const struct json_member *item = &client->object.members[i];
        if (!text_is(item->name, "peers")) {
            json_add_string(&member->status, member->status.length > 1 ? "," : "", item->name);
            buffer_add_char(&member->status, ':');
            json_write_member(&member->status, item);
        }
    }
    buffer_add_char(&member->status, '}');
    member->status_ms = process_now(&client->process);
}

/* Stores a log line if it is newer than `after`. */
static void store_line(struct client_process *client, struct polled_member *member, struct text after,
                       struct text line)
{
    int64_t time_us;

    if (json_object_read(&client->object, line, nullptr) != 0) {
        return;
    }
    const struct json_member *ts = json_object_get(&client->object, "ts");
    if (ts == nullptr || ts->kind != JSON_STRING || !clock_parse(ts->text, &time_us) ||
        text_compare(ts->text, after) <= 0) {
        return;
    }
    text_copy(member->log_after, sizeof member->log_after, ts->text);
    client_history_add(&client->members.lines, line);
}

/* The answer has one event on each line (log_book_write). */
static void on_log(struct client_process *client, struct polled_member *member,
                   const struct peer_reply *reply)
{
    struct text rest = reply->body;
    char after[sizeof member->log_after]; /* a copy: several lines may have the same time */

    memcpy(after, member->log_after, sizeof after);
    member->awaits_log = false;
    while (reply->status == HTTP_OK && rest.length > 0) {
        struct text line = text_take(&rest, '\n');
        if (rest.length == 0 && line.length >= 2) {
            line.length -= 2; /* the end of the array, and of the object around it */
        } else if (line.length > 0 && line.bytes[line.length - 1] == ',') {
            line.length--;
        }
        store_line(client, member, text_of(after), line);
    }
}

static void on_forwarded(struct http_exchange **exchange, const struct peer_reply *reply)
{
    char sentence[PEER_NAME_MAX + 40];

    if (reply->status > 0) {
        http_reply(*exchange, (enum http_status)reply->status, "application/json", reply->body);
    } else {
        snprintf(sentence, sizeof sentence, "%s does not answer", reply->peer->name);
        http_fail(*exchange, HTTP_UNAVAILABLE, sentence);
    }
    *exchange = nullptr;
}

static void on_reply(const struct peer_reply *reply)
{
    struct client_process *client = reply->owner;
    struct polled_member *member = &client->members.of[reply->peer->role][reply->peer->number];

    if (reply->tag == TAG_STATUS) {
        member->awaits_status = false;
        member->state = reply->status == HTTP_OK ? MEMBER_UP : MEMBER_DOWN;
        store_status(client, member, reply);
    } else if (reply->tag == TAG_LOG) {
        on_log(client, member, reply);
    } else {
        on_forwarded(&client->members.forwarded[reply->tag], reply);
    }
}

/* ---- polling ---- */

static void poll_member(struct client_process *client, const struct peer *peer)
{
    struct polled_member *member = &client->members.of[peer->role][peer->number];
    uint32_t bit = members_bit(peer->number);

    if (!member->awaits_status) {
        member->awaits_status =
            peers_call(&client->process.peers, peer->role, bit, "/status", nullptr, TAG_STATUS, WAIT_MS);
        if (!member->awaits_status) {
            member->state = MEMBER_DOWN; /* its circuit is open */
        }
    }
    if (!member->awaits_log && member->state == MEMBER_UP) {
        buffer_clear(&member->log_path);
        buffer_add_format(&member->log_path, "/logs/important%s%s",
                          member->log_after[0] != '\0' ? "?after=" : "", member->log_after);
        member->awaits_log = peers_call(&client->process.peers, peer->role, bit,
                                        buffer_string(&member->log_path), nullptr, TAG_LOG, WAIT_MS);
    }
}

void client_members_tick(struct client_process *client, uint64_t now_ms)
{
    if (now_ms < client->members.watch_until_ms && now_ms >= client->members.poll_at_ms) {
        client->members.poll_at_ms = now_ms + POLL_MS;
        for (const struct peer *peer = client->process.peers.list; peer != nullptr; peer = peer->next) {
            poll_member(client, peer);
        }
    }
}

/* Any member may have died or restarted while none was polled. */
static void forget_states(struct client_process *client)
{
    for (const struct peer *peer = client->process.peers.list; peer != nullptr; peer = peer->next) {
        client->members.of[peer->role][peer->number].state = MEMBER_UNKNOWN;
    }
}

void client_members_watch(struct client_process *client)
{
    uint64_t now_ms = clock_monotonic_ms();

    if (now_ms >= client->members.watch_until_ms) {
        forget_states(client);
    }
    client->members.watch_until_ms = now_ms + WATCH_MS;
    client_members_tick(client, now_ms);
}

int client_members_forward(struct process_request *request)
{
    struct client_process *client = request->owner;
    const char *path = request->route->path + strlen("/members/{id}");
    const struct peer *peer = client->process.peers.list;
    unsigned tag = 0;

    while (peer != nullptr && !text_is(request->id, peer->name)) {
        peer = peer->next;
    }
    if (peer == nullptr) {
        return process_fail(request, HTTP_NOT_FOUND, "there is no member of that name");
    }
    while (tag < FORWARDED_MAX && client->members.forwarded[tag] != nullptr) {
        tag++;
    }
    if (tag == FORWARDED_MAX) {
        return process_fail(request, HTTP_UNAVAILABLE, "too many requests to members are under way");
    }
    if (!peers_call(&client->process.peers, peer->role, members_bit(peer->number), path, nullptr, tag,
                    WAIT_MS)) {
        return process_fail(request, HTTP_UNAVAILABLE, "that member has not answered for a while");
    }
    client->members.forwarded[tag] = request->exchange;
    return 0;
}

/* ---- status ---- */

static void write_member(struct client_process *client, const struct peer *peer, cJSON *list)
{
    static const char *const states[] = {"unknown", "up", "down"};
    const struct polled_member *member = &client->members.of[peer->role][peer->number];
    cJSON *item = document_add(list, nullptr, cJSON_CreateObject());

    cJSON_AddStringToObject(item, "name", peer->name);
    cJSON_AddStringToObject(item, "role", peer_role_names[peer->role]);
    document_add_unsigned(item, "number", peer->number);
    cJSON_AddStringToObject(item, "address", peer->client.target.authority);
    cJSON_AddStringToObject(item, "state", states[member->state]);
    cJSON_AddStringToObject(item, "error", member->state == MEMBER_DOWN ? peer->last_error : "");
    if (member->status.length > 0) {
        document_add_unsigned(item, "ageMs", process_now(&client->process) - member->status_ms);
        document_add_json(item, "status", buffer_text(&member->status));
    } else {
        cJSON_AddNullToObject(item, "ageMs");
        cJSON_AddNullToObject(item, "status");
    }
}

void client_members_write(struct client_process *client, cJSON *list)
{
    for (const struct peer *peer = client->process.peers.list; peer != nullptr; peer = peer->next) {
        write_member(client, peer, list);
    }
}

void client_members_open(struct client_process *client)
{
    for (enum peer_role role = 0; role < ROLES; role++) {
        process_open_peers(&client->process, role, false, on_reply);
    }
}
