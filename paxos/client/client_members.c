#include "paxos/client/client_members.h"

#define LOG_PATH "/logs/important"

/* Tags of calls. Forwarded requests have lower ones. */
enum { TAG_STATUS = MEMBERS_ASKED_MAX, TAG_LOG };

static uint64_t now_of(const struct client_members *members)
{
    return uv_now(&members->process->runtime.loop);
}

/* ---- answers of members ---- */

/* Stores a status without its long list of peers. */
static void keep_status(struct client_members *members, struct polled_member *member,
                        const struct peer_reply *reply)
{

    if (reply->status != HTTP_OK || reply->body.length > MEMBERS_STATUS ||
        json_object_read(&members->object, reply->body, NULL) != 0) {
        return;
    }
    buffer_clear(&member->status);
    buffer_add_char(&member->status, '{');
    for (size_t i = 0; i < members->object.count; i++) {
        const struct json_member *item = &members->object.members[i];
        if (!text_is(item->name, "peers")) {
            json_add_string(&member->status, member->status.length > 1 ? "," : "", item->name);
            buffer_add_char(&member->status, ':');
            json_write_member(&member->status, item);
        }
    }
    buffer_add_char(&member->status, '}');
    member->status_ms = now_of(members);
}

/* Stores a log line if it is newer than `after`. */
static void keep_line(struct client_members *members, struct polled_member *member, struct text after,
                      struct text line)
{
    int64_t time_us;

    if (json_object_read(&members->object, line, NULL) != 0) {
        return;
    }
    const struct json_member *ts = json_object_get(&members->object, "ts");
    if (ts == NULL || ts->kind != JSON_STRING || !clock_parse(ts->text, &time_us) ||
        text_compare(ts->text, after) <= 0) {
        return;
    }
    text_copy(member->log_after, sizeof member->log_after, ts->text);
    client_history_add(&members->lines, line);
}

/* The answer has one event on each line (log_book_write). */
static void on_log(struct client_members *members, struct polled_member *member,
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
        keep_line(members, member, text_of(after), line);
    }
}

static void on_forwarded(struct http_exchange **exchange, const struct peer *peer,
                         const struct peer_reply *reply)
{
    char sentence[PROCESS_NAME_MAX + 40];

    if (reply->status > 0) {
        http_reply(*exchange, (enum http_status)reply->status, "application/json", reply->body);
    } else {
        snprintf(sentence, sizeof sentence, "%s does not answer", peer->name);
        http_fail(*exchange, HTTP_UNAVAILABLE, sentence);
    }
    *exchange = NULL;
}

static void on_reply(struct peer *peer, const struct peer_reply *reply)
{
    struct member_role *role = container_of(peer->peers, struct member_role, peers);
    struct polled_member *member = &role->items[peer->number - 1];

    if (reply->tag == TAG_STATUS) {
        member->awaits_status = false;
        member->state = reply->status == HTTP_OK ? MEMBER_UP : MEMBER_DOWN;
        keep_status(role->members, member, reply);
    } else if (reply->tag == TAG_LOG) {
        on_log(role->members, member, reply);
    } else {
        on_forwarded(&role->members->forwarded[reply->tag], peer, reply);
    }
}

/* ---- polling ---- */

static void poll_member(struct member_role *role, uint32_t number)
{
    struct polled_member *member = &role->items[number - 1];

    if (!member->awaits_status) {
        member->awaits_status =
            peers_call(&role->peers, members_bit(number), "/status", NULL, TAG_STATUS, MEMBERS_WAIT_MS);
        member->state = member->awaits_status ? member->state : MEMBER_DOWN; /* its circuit is open */
    }
    if (!member->awaits_log && member->state == MEMBER_UP) {
        snprintf(member->log_path, sizeof member->log_path, LOG_PATH "%s%s",
                 member->log_after[0] != '\0' ? "?after=" : "", member->log_after);
        member->awaits_log =
            peers_call(&role->peers, members_bit(number), member->log_path, NULL, TAG_LOG, MEMBERS_WAIT_MS);
    }
}

void client_members_tick(struct client_members *members)
{
    uint64_t now_ms = now_of(members);

    if (members->looked_ms != 0 && now_ms - members->looked_ms < MEMBERS_LOOK_MS &&
        now_ms - members->polled_ms >= MEMBERS_POLL_MS) {
        members->polled_ms = now_ms;
        for (size_t i = 0; i < ROLES; i++) {
            for (uint32_t number = 1; number <= members->roles[i].peers.count; number++) {
                poll_member(&members->roles[i], number);
            }
        }
    }
}

void client_members_look(struct client_members *members)
{
    members->looked_ms = now_of(members);
    client_members_tick(members);
}

/* Returns NULL for an unknown name. */
static struct peer *find_member(const struct client_members *members, struct text name)
{
    for (size_t i = 0; i < ROLES; i++) {
        const struct peers *peers = &members->roles[i].peers;
        for (uint32_t n = 0; n < peers->count; n++) {
            if (text_is(name, peers->items[n].name)) {
                return &peers->items[n];
            }
        }
    }
    return NULL;
}

int client_members_ask(struct client_members *members, struct process_request *request, const char *path)
{
    const struct peer *peer = find_member(members, request->id);
    unsigned tag = 0;

    if (peer == NULL) {
        return process_fail(request, HTTP_NOT_FOUND, "there is no member of that name");
    }
    while (tag < MEMBERS_ASKED_MAX && members->forwarded[tag] != NULL) {
        tag++;
    }
    if (tag == MEMBERS_ASKED_MAX) {
        return process_fail(request, HTTP_UNAVAILABLE, "too many requests to members are under way");
    }
    if (!peers_call(peer->peers, members_bit(peer->number), path, NULL, tag, MEMBERS_WAIT_MS)) {
        return process_fail(request, HTTP_UNAVAILABLE, "that member has not answered for a while");
    }
    members->forwarded[tag] = request->exchange;
    return 0;
}

/* ---- status ---- */

static void write_member(const struct client_members *members, const struct peer *peer,
                         const struct polled_member *member, cJSON *list)
{
    static const char *const states[] = {"unknown", "up", "down"};
    cJSON *item = document_add(list, NULL, cJSON_CreateObject());

    cJSON_AddStringToObject(item, "name", peer->name);
    cJSON_AddStringToObject(item, "role", peer->peers->role_name);
    document_add_unsigned(item, "number", peer->number);
    cJSON_AddStringToObject(item, "address", peer->client.target.authority);
    cJSON_AddStringToObject(item, "state", states[member->state]);
    cJSON_AddStringToObject(item, "error", member->state == MEMBER_DOWN ? peer->last_error : "");
    if (member->status.length > 0) {
        document_add_unsigned(item, "ageMs", now_of(members) - member->status_ms);
        document_add_json(item, "status", buffer_text(&member->status));
    } else {
        cJSON_AddNullToObject(item, "ageMs");
        cJSON_AddNullToObject(item, "status");
    }
}

void client_members_write(const struct client_members *members, cJSON *list)
{
    for (size_t i = 0; i < ROLES; i++) {
        const struct member_role *role = &members->roles[i];
        for (uint32_t n = 0; n < role->peers.count; n++) {
            write_member(members, &role->peers.items[n], &role->items[n], list);
        }
    }
}

const char *client_members_address(const struct client_members *members)
{
    const struct peers *clients = &members->roles[ROLE_CLIENT].peers;
    uint32_t id = members->process->id;

    return id <= clients->count ? clients->items[id - 1].client.target.authority : NULL;
}

int client_members_open(struct client_members *members, struct paxos_process *process, struct error *error)
{
    int code = 0;

    members->process = process;
    for (size_t i = 0; i < ROLES && code == 0; i++) {
        members->roles[i].members = members;
        members->roles[i].peers.on_reply = on_reply;
        code = peers_open(&members->roles[i].peers, process, (enum peer_role)i, false, error);
    }
    return code;
}
