/* Submits writes at the primary, and keeps their clients in a table until it can acknowledge them. */
#include "parte5-chat/server/server.h"

#include "parte5-chat/wire/refusal.h"

#include <stdlib.h>

#define PENDING_WRITES_MAX     20000
#define PENDING_WRITES_WAIT_MS 30000 /* by then the client has retried or left */

/* A client that waits for the acknowledgement of a write. */
struct pending_write {
    char request_id[UUID_LENGTH + 1];
    enum chat_service service;
    enum chat_encoding encoding;
    bool has_client_id; /* the client chose the id, so the answer repeats it */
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

/* Accepts nullptr. */
static void forget_pending(struct server *server, struct pending_write *pending)
{
    if (pending == nullptr) {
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

    while (pending != nullptr && (all || now_ms - pending->since_ms >= PENDING_WRITES_WAIT_MS)) {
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
    for (struct pending_write *pending = server->pending_writes; pending != nullptr;
         pending = pending->hh.next) {
        if (!server_has_applied(server, text_of(pending->request_id))) {
            struct chat_message answer = answer_to(pending);
            answer = chat_message_refusal(&answer, why);
            refusal_set_outcome(&answer, true); /* a backup may have the change */
            server_send(server, &server->clients, pending->frames, pending->count, &answer, CHAT_ANSWER);
        }
    }
    server_forget_pending_writes(server, true);
}

/* A retry takes the place of its first attempt. */
static bool has_room_for(const struct server *server, struct text request_id)
{
    return HASH_COUNT(server->pending_writes) < PENDING_WRITES_MAX ||
           find_pending(server, request_id) != nullptr;
}

/* Registers the client for the answer. */
static void add_pending(struct server *server, const struct client_request *request, struct text request_id)
{
    const struct chat_message *message = request->message;
    size_t count = request->count - 1;

    forget_pending(server, find_pending(server, request_id)); /* a retry may have a new envelope */
    struct pending_write *pending = memory_new(sizeof *pending + texts_length(request->frames, count));
    *pending = (struct pending_write){.service = message->service,
                                      .encoding = message->encoding,
                                      .has_client_id = message->request_id.length > 0,
                                      .since_ms = server_rules_ms(server),
                                      .count = count};
    memcpy(pending->request_id, request_id.bytes, UUID_LENGTH);
    texts_copy(pending->frames, (char *)(pending + 1), request->frames, count);
    HASH_ADD(hh, server->pending_writes, request_id, UUID_LENGTH, pending);
}

void server_answer_write(struct server *server, struct change *change)
{
    struct pending_write *pending = find_pending(server, change->request_id);
    struct token token;

    if (pending == nullptr) {
        return;
    }
    struct chat_message answer = answer_to(pending);
    server_trace_reply(server, change);
    if (change->type == CHANGE_LOGIN && server->accounts != nullptr) {
        answer.token = server_new_token(server, change->user, &token);
    }
    if (pending->has_client_id && (change->type == CHANGE_LOGIN || change->type == CHANGE_SUBSCRIBE)) {
        answer.seq = change->seq; /* the client's reader starts here */
        answer.after_id = id_before_change(&server->chat, change);
    }
    server_send(server, &server->clients, pending->frames, pending->count, &answer, CHAT_ANSWER);
    if (store_has_promised(&server->store)) { /* else an OK must also wait for a new SERVERS (membership.c) */
        server_depends_on(server, change->seq);
    }
    forget_pending(server, pending);
}

void server_submit_write(struct server *server, const struct client_request *request, struct change change)
{
    struct replication_actions actions = {};
    struct uuid id = client_request_id(request);
    struct error error;

    if (server->disk != DISK_WRITABLE) {
        server_refuse(server, request, server_refusal_reason(server));
        return;
    }
    change.request_id = text_of(id.text);
    if (!has_room_for(server, change.request_id)) {
        server_refuse(server, request, CHAT_TOO_MANY);
        return;
    }
    change.timestamp_ms = server_now_ms(server);
    change.clock = lamport_send(&server->process.clock);
    int code = replication_submit(&server->replication, &change, &actions, &error);
    if (code == 0) {
        add_pending(server, request, change.request_id);
    } else if (code == ERROR_REUSED_ID) {
        server_refuse_reused_id(server, request);
    } else {
        server_refuse(server, request, error.text);
    }
    server_do_replication(server, &actions);
}
