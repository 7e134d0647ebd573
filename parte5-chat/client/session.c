#include "parte5-chat/client/session.h"

#include "common/base/container_of.h"
#include "common/base/words.h"
#include "common/memory.h"
#include "common/system/clock.h"
#include "parte5-chat/wire/refusal.h"

#include <stdlib.h>

#define WAIT_FOR_PRIMARY_MS 200
#define WAIT_FOR_PROXY_MS   3000 /* for the first connection, after the first subscription */
#define REQUEST_ROOM        4096 /* bytes; avoids a realloc that would leave a copy of a password */

/* ---- requests ---- */

/* Every retry sends the same bytes. */
static void send_request(struct chat_session *session, uint64_t now_ms)
{
    struct text frames[] = {text_of(""), buffer_text(&session->request)};

    session->retry_at_ms = now_ms + session->timeout_ms;
    (void)zmq_socket_send(&session->requests, frames, 2, NULL); /* after a failure, the client retries */
}

/* Ends the request, and wipes it because it may contain a password. */
static void forget_request(struct chat_session *session)
{
    if (session->request.length > 0) {
        explicit_bzero(session->request.bytes, session->request.length);
    }
    buffer_clear(&session->request);
    session->asking = false;
}

int session_ask(struct chat_session *session, struct chat_message *request, struct error *error)
{
    if (request->request_id.length > 0) {
        memcpy(session->request_id.text, request->request_id.bytes, UUID_LENGTH);
    } else {
        session->request_id = uuid_new();
    }
    session->service = request->service;
    request->request_id = text_of(session->request_id.text);
    bool has_password = request->service == SERVICE_LOGIN || request->service == SERVICE_REGISTER;
    request->token = text_of(has_password ? "" : session->token.text);
    process_stamp(session->process, request);
    forget_request(session);
    buffer_reserve(&session->request, REQUEST_ROOM);
    int code = chat_message_encode(request, CHAT_REQUEST, session->encoding, CHAT_MESSAGE_MAX,
                                   &session->request, error);
    if (code == 0) {
        process_trace_sent(session->process, request, buffer_text(&session->request));
        uint64_t now_ms = clock_monotonic_ms();
        session->asking = true;
        session->reported_wait = false;
        session->unreadable.code = ERROR_NONE;
        session->asked_us = clock_monotonic_us();
        session->give_up_at_ms = now_ms + SESSION_TRIES * session->timeout_ms;
        send_request(session, now_ms);
    }
    return code;
}

static void tick_request(struct chat_session *session, uint64_t now_ms)
{
    if (!session->asking) {
        return;
    }
    bool is_overdue = clock_monotonic_us() - session->asked_us >= session->timeout_ms * 1000;
    if (is_overdue && !session->reported_wait && session->on_wait != NULL) {
        session->reported_wait = true;
        /* Without a broker, the request is still in the socket's queue: see `immediate` below. */
        session->on_wait(session, session->requests.waiting_count == 0);
    }
    if (now_ms >= session->retry_at_ms && now_ms < session->give_up_at_ms) {
        send_request(session, now_ms);
    } else if (now_ms >= session->retry_at_ms) {
        forget_request(session);
        session->on_answer(session, NULL);
    }
}

/* Stores the token of a login, and forgets a rejected one. */
static void update_token(struct chat_session *session)
{
    const struct chat_message *received = &session->process->received;
    bool refused = received->status == STATUS_ERROR;

    if (received->service == SERVICE_LOGIN && !refused) {
        text_copy(session->token.text, sizeof session->token.text, received->token);
    } else if (refused && text_is(refusal_reason(received), CHAT_LOGIN_AGAIN)) {
        session->token.text[0] = '\0';
    }
}

/* Third-party servers may not repeat the request id. Then the service must match, or be that of an error. */
static bool is_ours(const struct chat_session *session, const struct chat_message *answer)
{
    if (answer->request_id.length > 0) {
        return text_is(answer->request_id, session->request_id.text);
    }
    return answer->service == session->service ||
           (answer->service == SERVICE_ERROR && answer->status != STATUS_OK);
}

/* The assignment has no `subscribe` or `leave`: its clients only tell the proxy. So a third-party server may
 * not know these services, and the client then subscribes without its consent. Returns true in that case.
 * `code` is the result of decoding the answer. */
static bool subscribes_alone(struct chat_session *session, const struct chat_message *answer, int code)
{
    bool is_subscription = session->service == SERVICE_SUBSCRIBE || session->service == SERVICE_LEAVE;

    if (!session->asking || !is_subscription || answer->request_id.length > 0 || !is_ours(session, answer)) {
        return false;
    }
    if (code != 0) {
        session->on_notice(session,
                           STRING_OF(_("done only at the proxy: the server's answer is not understood: %s"),
                                     session->unreadable.words));
        return true;
    }
    if (answer->status == STATUS_ERROR && !refusal_has_reason(answer)) {
        session->on_notice(session, _("done only at the proxy: the server refuses it, and gives no reason"));
        return true;
    }
    return answer->status == STATUS_ERROR && refusal_is_of_service(answer);
}

static void on_answer(struct zmq_socket *socket, const struct text *frames, size_t count)
{
    struct chat_session *session = container_of(socket, struct chat_session, requests);
    const struct chat_message *received = &session->process->received;
    int code = process_decode(session->process, CHAT_ANSWER, frames[count - 1], &session->unreadable);

    if (subscribes_alone(session, received, code)) {
        forget_request(session);
        session->on_answer(session, &(struct chat_message){session->service, .status = STATUS_OK});
        return;
    }
    if (code != 0) {
        process_discard(session->process, &session->unreadable, "a server");
        return;
    }
    process_follow(session->process, frames[count - 1]);
    if (!session->asking || !is_ours(session, received)) {
        return; /* a late answer */
    }
    uint64_t now_ms = clock_monotonic_ms();
    bool during_takeover =
        received->status == STATUS_ERROR && text_is(refusal_reason(received), CHAT_NO_PRIMARY);
    if (during_takeover && now_ms < session->give_up_at_ms) {
        session->retry_at_ms = now_ms + WAIT_FOR_PRIMARY_MS;
        return;
    }
    forget_request(session);
    update_token(session);
    session->on_answer(session, received);
}

/* ---- publications ---- */

/* Returns the index of a subscription, or their count. */
static size_t find_topic(const struct chat_session *session, struct text topic)
{
    size_t i = 0;

    while (i < session->topic_count && !text_is(topic, session->topics[i])) {
        i++;
    }
    return i;
}

bool session_is_subscribed(const struct chat_session *session, struct text topic)
{
    return find_topic(session, topic) < session->topic_count;
}

void session_subscribe(struct chat_session *session, struct text topic)
{
    if (name_check(topic, "topic", NULL) != 0 || session_is_subscribed(session, topic)) {
        return;
    }
    if (zmq_socket_subscribe(&session->publications, topic, NULL) == 0) {
        char *name = *memory_add(session->topics, session->topic_count, session->topic_capacity);
        text_copy(name, sizeof *session->topics, topic);
    }
}

void session_unsubscribe(struct chat_session *session, struct text topic)
{
    size_t index = find_topic(session, topic);

    if (index < session->topic_count) {
        (void)zmq_socket_unsubscribe(&session->publications, topic, NULL);
        session->topic_count--;
        memmove(session->topics[index], session->topics[session->topic_count], sizeof *session->topics);
    }
}

/* Decodes a publication into the process's `received`. */
static int read_publication(struct chat_session *session, const struct text *frames, size_t count,
                            struct error *error)
{
    if (count == 1) {
        return error_set(error, ERROR_FIELD_VALUE, "it is one frame, but the topic needs a frame of its own");
    }
    int code = process_decode(session->process, CHAT_REQUEST, frames[count - 1], error);
    if (code != 0) {
        return code;
    }
    process_follow(session->process, frames[count - 1]);
    /* Third-party servers may publish a message under the service of its request. */
    enum chat_service service = session->process->received.service;
    bool is_post = service == SERVICE_PUBLICATION || service == SERVICE_PUBLISH;
    bool is_private = service == SERVICE_PRIVATE_MESSAGE || service == SERVICE_MESSAGE;
    if (!is_post && !is_private) {
        return error_set(error, ERROR_FIELD_VALUE, "its service is \"%s\"", chat_service_name(service));
    }
    return 0;
}

/* Tells the user once about each run of publications with the same fault. */
static void report_unshown(struct chat_session *session, const struct error *why)
{
    process_discard(session->process, why, "a server");
    if (strcmp(why->text, session->unshown.text) != 0) {
        session->unshown = *why;
        session->on_notice(session, STRING_OF(_("a publication cannot be shown: %s"), why->words));
        session->on_notice(session, _("this client reads two frames: the topic, and a map such as"));
        session->on_notice(session,
                           "{\"service\":\"publication\",\"data\":{\"user\":…,\"channel\":…,\"message\":…}}");
    }
}

static void on_publication(struct zmq_socket *socket, const struct text *frames, size_t count)
{
    struct chat_session *session = container_of(socket, struct chat_session, publications);
    struct error error;

    /* libzmq also delivers topics that only begin with a subscription. */
    if (count > 1 && !session_is_subscribed(session, frames[0])) {
        return;
    }
    if (read_publication(session, frames, count, &error) == 0) {
        session->on_publication(session, &session->process->received);
    } else {
        report_unshown(session, &error);
    }
}

/* The proxy keeps no publications for a client that is away. So a subscriber is told when it has no
 * connection, and when it has one again. */
static void tick_proxy(struct chat_session *session, uint64_t now_ms)
{
    struct zmq_connections connection = zmq_socket_connections(&session->publications);
    bool was_lost = connection.losses > session->proxy_losses;

    session->proxy_losses = connection.losses;
    if (session->topic_count == 0) {
        session->proxy_due_ms = now_ms + WAIT_FOR_PROXY_MS;
        return;
    }
    bool is_missing = was_lost || (!connection.is_up && now_ms >= session->proxy_due_ms);
    if (is_missing && !session->reported_proxy) {
        session->reported_proxy = true;
        session->on_notice(session, STRING_OF(_("no proxy at %s (PROXY): messages do not arrive"),
                                              config_text("PROXY", SESSION_PROXY)));
    }
    if (connection.is_up && session->reported_proxy) {
        session->reported_proxy = false;
        session->on_notice(session,
                           _("connected to the proxy: history shows the messages that you have missed"));
    }
}

void session_tick(struct chat_session *session, uint64_t now_ms)
{
    tick_proxy(session, now_ms);
    tick_request(session, now_ms);
}

/* ---- opening and closing ---- */

void session_open(struct chat_session *session, struct chat_process *process)
{
    static const char *const encodings[] = {[CHAT_MESSAGEPACK] = "messagepack", [CHAT_JSON] = "json", NULL};
    /* Without a connection, requests stay in the socket's own queue. That reveals a missing broker. */
    const struct zmq_options requests = {.type = ZMQ_DEALER,
                                         .immediate = true,
                                         .outage_ms = PROCESS_OUTAGE_MS};
    /* Without a limit, a socket that only receives never notices that its connection is dead. */
    const struct zmq_options publications = {.type = ZMQ_SUB,
                                             .outage_ms = PROCESS_PUBLICATIONS_OUTAGE_MS,
                                             .is_watched = true};

    session->process = process;
    session->encoding = (enum chat_encoding)process_read_choice(process, "ENCODING", encodings);
    session->timeout_ms = (uint64_t)process_read_int(process, "REQUEST_TIMEOUT_MS", 10, 3600000, 1000);
    session->proxy_due_ms = clock_monotonic_ms() + WAIT_FOR_PROXY_MS;
    session->requests.on_message = on_answer;
    session->publications.on_message = on_publication;
    process_connect(process, &session->requests, requests, "BROKER", SESSION_BROKER);
    process_connect(process, &session->publications, publications, "PROXY", SESSION_PROXY);
}

void session_free(struct chat_session *session)
{
    free(session->topics);
    explicit_bzero(&session->token, sizeof session->token);
    buffer_free(&session->request);
}
