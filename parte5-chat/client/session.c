#include "parte5-chat/client/session.h"

#include "common/base/container_of.h"
#include "common/base/words.h"
#include "common/net/bind_host.h"
#include "common/system/clock.h"
#include "parte5-chat/wire/chat_message_change.h"
#include "parte5-chat/wire/foreign_refusal.h"
#include "parte5-chat/wire/refusal.h"
#include "parte5-chat/wire/ticket.h"

#include <stdio.h>

#define FIRST_DEFAULT_PORT  5555
#define WAIT_FOR_PRIMARY_MS 200
#define REQUEST_ROOM        4096 /* bytes; avoids a realloc that would leave a copy of a password */

/* ---- requests ---- */

/* Every retry sends the same bytes. */
static void send_request(struct chat_session *session, uint64_t now_ms)
{
    struct text frames[] = {text_of(""), buffer_text(&session->request)};

    session->retry_at_ms = now_ms + session->timeout_ms;
    (void)zmq_socket_send(&session->requests, frames, 2, nullptr); /* after a failure, the client retries */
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

void session_tick(struct chat_session *session, uint64_t now_ms)
{
    if (!session->asking) {
        return;
    }
    bool is_overdue = clock_monotonic_us() - session->asked_us >= session->timeout_ms * 1000;
    if (is_overdue && !session->reported_wait && session->on_wait != nullptr) {
        session->reported_wait = true;
        /* Without a broker, the request is still in the socket's queue: see `immediate` below. */
        session->on_wait(session, session->requests.waiting_count == 0);
    }
    if (now_ms >= session->retry_at_ms && now_ms < session->give_up_at_ms) {
        send_request(session, now_ms);
    } else if (now_ms >= session->retry_at_ms) {
        forget_request(session);
        session->on_answer(session, nullptr);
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
                           STRING_OF(_("cannot read the server's answer, so only the proxy was told: %s"),
                                     session->unreadable.words));
        return true;
    }
    if (answer->status == STATUS_ERROR && !refusal_has_reason(answer)) {
        session->on_notice(session, _("the server refused without a reason, so only the proxy was told"));
        return true;
    }
    return answer->status == STATUS_ERROR && refusal_is_of_service(answer);
}

void session_suggest_port(struct chat_session *session, const char *variable, const char *usual)
{
    static const char *const owners[] = {N_("the broker's port for clients"),
                                         N_("the broker's port for servers"),
                                         N_("the proxy's port for servers"),
                                         N_("the proxy's port for clients"),
                                         N_("the reference server's port"),
                                         N_("a server's port")};
    struct target given;
    struct target right;

    if (target_read(&given, config_text(variable, usual), nullptr) != 0 ||
        target_read(&right, usual, nullptr) != 0) {
        return;
    }
    size_t index = (size_t)given.port - FIRST_DEFAULT_PORT;
    if (given.port != right.port && index < COUNT_OF(owners)) {
        session->on_notice(session, STRING_OF(_("by default, %u is %s, and %s needs %u"), given.port,
                                              _(owners[index]), variable, right.port));
    } else if (bind_host_is_needed_at(given.authority)) {
        session->on_notice(session, _("it accepts other machines only if it runs with BIND_HOST=0.0.0.0"));
    }
}

bool session_leave_servers_port(struct chat_session *session, const struct text *frames)
{
    struct ticket ticket;

    if (!ticket_read(frames[0], &ticket)) {
        return false;
    }
    process_leave(session->process); /* it also removes the prompt from the screen */
    if (!session->is_at_servers_port) {
        session->is_at_servers_port = true;
        fprintf(stderr,
                _("parte5: BROKER=%s is the broker's port for servers.\n"
                  "Clients and bots need its CLIENTS_PORT, by default 5555.\n"),
                config_text("BROKER", SESSION_BROKER));
    }
    return true;
}

static void on_answer(struct zmq_socket *socket, const struct text *frames, size_t count)
{
    struct chat_session *session = container_of(socket, struct chat_session, requests);
    const struct chat_message *received = &session->process->received;

    if (session_leave_servers_port(session, frames)) {
        return;
    }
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
    /* The last refusal is the answer, so that the user learns its reason. */
    if (refusal_is_temporary(received) && now_ms + 2 * WAIT_FOR_PRIMARY_MS < session->give_up_at_ms) {
        session->retry_at_ms = now_ms + WAIT_FOR_PRIMARY_MS;
        return;
    }
    forget_request(session);
    update_token(session);
    session->on_answer(session, received);
}

/* ---- the log ---- */

void session_log_invoke(struct chat_session *session, const struct chat_message *request)
{
    struct log *log = &session->process->log;
    struct change write;

    if (change_from_request(request, &write) && log_begin(log, LOG_INFO, "invoke")) {
        process_log_write(log, &write);
        log_end(log);
    }
}

void session_log_complete(struct chat_session *session, enum write_outcome outcome)
{
    static const char *const statuses[] = {[WRITE_DONE] = "ok",
                                           [WRITE_REFUSED] = "error",
                                           [WRITE_POSSIBLY_DONE] = "unknown"};
    struct log *log = &session->process->log;

    if (log_begin(log, LOG_INFO, "complete")) {
        log_text(log, "message_uuid", text_of(session->request_id.text));
        log_string(log, "status", statuses[outcome]);
        log_end(log);
    }
}

/* ---- opening and closing ---- */

void session_open(struct chat_session *session, struct chat_process *process)
{
    static const char *const encodings[] = {[CHAT_MESSAGEPACK] = "messagepack",
                                            [CHAT_JSON] = "json",
                                            nullptr};
    /* Without a connection, requests stay in the socket's own queue. That reveals a missing broker. */
    const struct zmq_options requests = {.type = ZMQ_DEALER,
                                         .immediate = true,
                                         .outage_ms = PROCESS_OUTAGE_MS};

    session->process = process;
    session->encoding = (enum chat_encoding)process_read_choice(process, "ENCODING", encodings);
    session->timeout_ms = (uint64_t)process_read_int(process, "REQUEST_TIMEOUT_MS", 10, 3600000, 1000);
    session->requests.on_message = on_answer;
    process_connect(process, &session->requests, requests, "BROKER", SESSION_BROKER);
}

void session_free(struct chat_session *session)
{
    explicit_bzero(&session->token, sizeof session->token);
    buffer_free(&session->request);
}
