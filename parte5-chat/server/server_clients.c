/* Requests of clients.
 *
 * The primary acknowledges a write once every in-sync backup has it. A server answers a read from its own
 * data, unless it may lack acknowledged changes; then it forwards the read to the primary. If it knows no
 * primary, it answers with possibly stale data, so reads continue while no server can write. */
#include "parte5-chat/server/server.h"

#include "parte5-chat/wire/refusal.h"
#include "parte5-chat/wire/ticket.h"

#include <stdlib.h>
#include <sys/param.h>

#define HISTORY_DEFAULT 50

struct uuid client_request_id(const struct client_request *request)
{
    struct ticket ticket;
    struct uuid id = {0};

    if (request->message->request_id.length > 0) {
        text_copy(id.text, sizeof id.text, request->message->request_id);
        return id;
    }
    return ticket_read(request->frames[0], &ticket) ? uuid_from_bytes(ticket.number) : uuid_new();
}

/* ---- refusals and reads ---- */

static void reply(struct server *server, const struct client_request *request, struct chat_message *answer)
{
    server_send(server, &server->clients, request->frames, request->count - 1, answer, CHAT_ANSWER);
}

/* Returns true if the request has an id, and a change with that id is in the chat. */
static bool is_applied(const struct server *server, struct text request_id)
{
    return request_id.length > 0 && chat_find_request(&server->chat, request_id) != NULL;
}

void server_refuse(struct server *server, const struct client_request *request, const char *why)
{
    struct chat_message refusal = chat_message_refusal(request->message, why);

    refusal_set_outcome(&refusal, is_applied(server, refusal.request_id));
    reply(server, request, &refusal);
}

/* Returns the channel or the user whose history is requested, or NULL. */
static const struct chat_topic *topic_of(const struct chat *chat, const struct chat_message *request)
{
    if (request->channel.length > 0) {
        return chat_find(chat->channels, request->channel);
    }
    return chat_find(chat->users, request->user);
}

/* Counts the changes that follow the one with this id; all of them if none has it. */
static size_t count_after(struct change *const *changes, size_t count, struct text id)
{
    size_t later = 0;

    while (later < count && !text_equal(changes[count - 1 - later]->request_id, id)) {
        later++;
    }
    return later;
}

static int64_t last_committed(const struct server *server)
{
    return MIN(server->replication.committed, chat_last_seq(&server->chat));
}

static void add_history(const struct server *server, const struct chat_message *request,
                        struct chat_message *answer)
{
    const struct chat_topic *topic = topic_of(&server->chat, request);
    size_t limit = request->limit > 0 ? (size_t)request->limit : HISTORY_DEFAULT;
    int64_t before = request->before;
    size_t count;

    if (chat_message_is_check(request)) { /* it replaces publications, so it gets only committed messages */
        answer->committed = last_committed(server);
        if (before == 0 || before > answer->committed) {
            before = answer->committed + 1;
        }
    }
    struct change *const *changes = chat_history(topic, limit, before, &count);
    size_t fitting = history_that_fits(changes, count, request->encoding, CHAT_MESSAGE_MAX);
    size_t wanted = count_after(changes, count, request->after_id);

    for (size_t i = count - MIN(fitting, wanted); i < count; i++) {
        change_list_add(&answer->messages, changes[i]);
    }
    if (request->channel.length > 0 && topic == NULL) {
        answer->description = text_of(CHAT_NO_CHANNEL);
    }
}

static void answer_read(struct server *server, const struct client_request *request)
{
    const struct chat_message *message = request->message;
    struct chat_message answer = chat_message_answer(message, STATUS_NONE);
    struct error error;

    if (message->service == SERVICE_HISTORY) {
        add_history(server, message, &answer);
    } else if (message->service == SERVICE_TIME) {
        answer.time = server_now_ms(server);
    } else if (message->service != SERVICE_USERS && message->service != SERVICE_CHANNELS) {
        error_set(&error, ERROR_FIELD_VALUE, "service: \"%s\" is not one for clients",
                  chat_service_name(message->service));
        answer = chat_message_refusal(message, error.text);
    } else if (names_answer(&server->chat, message, &answer, &error) != 0) {
        answer = chat_message_refusal(message, error.text);
    }
    reply(server, request, &answer);
    chat_message_free(&answer);
}

/* ---- pending writes ---- */

#define PENDING_WRITES_MAX     20000
#define PENDING_WRITES_WAIT_MS 30000 /* by then the client has retried or left */

/* A client that waits for the acknowledgement of a write. */
struct pending_write {
    char request_id[UUID_LENGTH + 1];
    enum chat_service service;
    enum chat_encoding encoding;
    bool has_client_id;                   /* the client chose the id, so the answer repeats it */
    char login_user[NAME_MAX_LENGTH + 1]; /* the user who gets a token in the answer, or "" */
    uint64_t since_ms;
    size_t count;
    struct text frames[ZMQ_FRAMES_MAX]; /* the bytes follow the struct */
    UT_hash_handle hh;
};

static struct pending_write *find_pending(const struct server *server, struct text request_id)
{
    struct pending_write *pending;

    HASH_FIND(hh, server->pending_writes, request_id.bytes, request_id.length, pending);
    return pending;
}

/* Accepts NULL. */
static void forget_pending(struct server *server, struct pending_write *pending)
{
    if (pending == NULL) {
        return;
    }
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): the analyzer misses that the last item frees the table */
    HASH_DEL(server->pending_writes, pending);
    free(pending);
}

void server_forget_pending_writes(struct server *server, bool all)
{
    uint64_t now_ms = server_rules_ms(server);
    struct pending_write *pending = server->pending_writes; /* the oldest is first */

    while (pending != NULL && (all || now_ms - pending->since_ms >= PENDING_WRITES_WAIT_MS)) {
        struct pending_write *next = pending->hh.next;
        forget_pending(server, pending);
        pending = next;
    }
}

static struct chat_message answer_to(const struct pending_write *pending)
{
    struct text request_id = {pending->request_id, pending->has_client_id ? UUID_LENGTH : 0};

    return (struct chat_message){.service = pending->service,
                                 .encoding = pending->encoding,
                                 .request_id = request_id,
                                 .status = STATUS_OK};
}

void server_refuse_pending_writes(struct server *server, const char *why)
{
    for (struct pending_write *pending = server->pending_writes; pending != NULL;
         pending = pending->hh.next) {
        if (!is_applied(server, text_of(pending->request_id))) {
            struct chat_message answer = answer_to(pending);
            answer = chat_message_refusal(&answer, why);
            refusal_set_outcome(&answer, true); /* a backup may have the change */
            server_send(server, &server->clients, pending->frames, pending->count, &answer, CHAT_ANSWER);
        }
    }
    server_forget_pending_writes(server, true);
}

/* Registers the client for the answer. Returns NULL if the table is full. */
static struct pending_write *add_pending(struct server *server, const struct client_request *request,
                                         struct text request_id)
{
    const struct chat_message *message = request->message;
    size_t count = request->count - 1;

    forget_pending(server, find_pending(server, request_id)); /* a retry may have a new envelope */
    if (HASH_COUNT(server->pending_writes) >= PENDING_WRITES_MAX) {
        return NULL;
    }
    struct pending_write *pending = memory_new(sizeof *pending + texts_length(request->frames, count));
    *pending = (struct pending_write){.service = message->service,
                                      .encoding = message->encoding,
                                      .has_client_id = message->request_id.length > 0,
                                      .since_ms = server_rules_ms(server),
                                      .count = count};
    memcpy(pending->request_id, request_id.bytes, UUID_LENGTH);
    if (message->service == SERVICE_LOGIN && server->accounts != NULL) {
        memcpy(pending->login_user, message->user.bytes, message->user.length);
    }
    texts_copy(pending->frames, (char *)(pending + 1), request->frames, count);
    HASH_ADD(hh, server->pending_writes, request_id, UUID_LENGTH, pending);
    return pending;
}

void server_answer_write(struct server *server, struct change *change)
{
    struct pending_write *pending = find_pending(server, change->request_id);
    struct token token;

    if (pending == NULL) {
        return;
    }
    struct chat_message answer = answer_to(pending);
    server_trace_reply(server, change);
    /* The token is for the user who logged in. change->user may differ, if a client has reused another user's
     * request id. */
    if (pending->login_user[0] != '\0') {
        answer.token = server_new_token(server, text_of(pending->login_user), &token);
    }
    if (pending->has_client_id && (change->type == CHANGE_LOGIN || change->type == CHANGE_SUBSCRIBE)) {
        answer.seq = change->seq; /* the client's reader starts here */
        answer.after_id = id_before_change(&server->chat, change);
    }
    server_send(server, &server->clients, pending->frames, pending->count, &answer, CHAT_ANSWER);
    server_depends_on(server, change->seq);
    forget_pending(server, pending);
}

/* ---- writes ---- */

void server_submit_write(struct server *server, const struct client_request *request, struct change change)
{
    struct replication_actions actions = {0};
    struct uuid id = client_request_id(request);
    struct error error;

    if (server->disk != DISK_WRITABLE) {
        server_refuse(server, request, server_refusal_reason(server));
        return;
    }
    change.request_id = text_of(id.text);
    struct pending_write *pending = add_pending(server, request, change.request_id);
    if (pending == NULL) {
        server_refuse(server, request, CHAT_TOO_MANY);
        return;
    }
    change.timestamp_ms = server_now_ms(server);
    change.clock = lamport_send(&server->process.clock);
    if (replication_submit(&server->replication, &change, &actions, &error) != 0) {
        forget_pending(server, pending);
        server_refuse(server, request, error.text);
    }
    server_do_replication(server, &actions);
}

bool server_leads(const struct server *server)
{
    return server->mode->may_serve(server) && replication_leads(&server->replication);
}

/* Forwards a request to the leader, unless a backup has forwarded it already. */
static bool forward(struct server *server, const struct client_request *request)
{
    return !request->forwarded && server->mode->forward(server, request->frames, request->count);
}

void server_forward_or_refuse(struct server *server, const struct client_request *request)
{
    if (!forward(server, request)) {
        server_refuse(server, request, server_refusal_reason(server));
    }
}

/* Without a known leader, the answer may be stale. */
static void forward_or_read(struct server *server, const struct client_request *request)
{
    if (forward(server, request)) {
        return;
    }
    if (server->replication.awaited != 0) { /* the leader may be about to reconnect */
        server_refuse(server, request, CHAT_NO_PRIMARY);
    } else {
        answer_read(server, request);
    }
}

/* A backup learns a little later than the primary that a message is committed. */
static bool backup_can_answer(const struct server *server, const struct chat_message *read)
{
    if (chat_message_is_check(read)) {
        size_t count;
        struct change *const *last = chat_history(topic_of(&server->chat, read), 1, read->before, &count);
        if (count > 0 && last[0]->seq > server->replication.committed) {
            return false;
        }
    }
    return replication_is_current(&server->replication, server_rules_ms(server));
}

static void answer_request(struct server *server, const struct client_request *request)
{
    struct change change;
    bool writes = change_from_request(request->message, &change);
    bool leads = server_leads(server);

    if (leads && !chat_message_is_check(request->message)) { /* an idle chat needs no clock rounds */
        server_count_message(server);
    }
    if (request->message->service == SERVICE_REGISTER) {
        server_refuse(server, request, CHAT_NO_PASSWORDS);
    } else if (writes && leads) {
        server_submit_write(server, request, change);
    } else if (writes) {
        server_forward_or_refuse(server, request);
    } else if (request->forwarded && !leads) { /* a newer primary may have later changes */
        server_refuse(server, request, CHAT_NO_PRIMARY);
    } else if (leads || backup_can_answer(server, request->message)) {
        answer_read(server, request);
    } else {
        forward_or_read(server, request);
    }
}

void server_hear_client(struct server *server, const struct text *frames, size_t count, bool forwarded)
{
    struct chat_message *message = &server->process.received;
    struct text marked[ZMQ_FRAMES_MAX];
    const struct client_request request = {message, marked, count, forwarded};
    struct ticket ticket;
    struct error error;

    memcpy(marked, frames, count * sizeof *frames);
    if (ticket_read(frames[0], &ticket)) { /* the answer tells the broker whether it may repeat requests */
        bool is_roll_call = ticket.mark == TICKET_ROLL_CALL;
        ticket.mark = server_leads(server) ? TICKET_PRIMARY : TICKET_BACKUP;
        marked[0] = ticket_frame(&ticket);
        if (is_roll_call) {
            process_answer(&server->clients, marked, count, text_of(""));
            return;
        }
    }
    if (process_decode(&server->process, CHAT_REQUEST, frames[count - 1], &error) != 0 ||
        process_follow_client(&server->process, frames[count - 1], &error) != 0) {
        process_discard(&server->process, &error, "a client");
        server_refuse(server, &request, error.text);
    } else if (!server->mode->followers_read && !server_leads(server)) {
        server_refuse(server, &request, CHAT_NO_PRIMARY);
    } else if (server_admit(server, &request)) {
        answer_request(server, &request);
    }
}
