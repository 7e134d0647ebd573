/* A client's requests: one at a time, with retries. */
#ifndef ORDEM_CHAT_SESSION_H
#define ORDEM_CHAT_SESSION_H

#include "common/base/uuid.h"
#include "parte5-chat/process/process.h"
#include "parte5-chat/secrets/tokens.h"

#define SESSION_BROKER "127.0.0.1:5555" /* the default of BROKER */
#define SESSION_TRIES  10               /* timeouts before a request is given up */

struct chat_session {
    struct chat_process *process; /* not owned */
    struct zmq_socket requests;   /* ZMQ_DEALER at the broker: [][request], [][answer] */
    enum chat_encoding encoding;
    uint64_t timeout_ms; /* the time until a retry */

    bool asking;
    struct uuid request_id; /* the same in every retry */
    enum chat_service service;
    uint64_t retry_at_ms, give_up_at_ms;
    bool is_at_servers_port; /* the process leaves, and must exit with a failure */
    bool reported_wait;      /* on_wait was called for this request */
    struct error unreadable; /* why the last answer to it could not be decoded; else ERROR_NONE */
    struct buffer request;   /* the encoded request */
    uint64_t asked_us;       /* the time of the first attempt, by the monotonic clock */
    struct token token;      /* from the last login; "" without passwords */

    /* `answer` is nullptr after the last timeout. The callback may send the next request. */
    void (*on_answer)(struct chat_session *, const struct chat_message *answer);
    /* Called once for a request that has timed out for the first time. May be nullptr. */
    void (*on_wait)(struct chat_session *, bool reached_broker);
    /* Gets a sentence for the user about a subscription or a port. A bot needs none. */
    void (*on_notice)(struct chat_session *, const char *sentence);
};

/* Reads BROKER, ENCODING and REQUEST_TIMEOUT_MS, and connects, or exits. The caller has set the
 * callbacks. */
void session_open(struct chat_session *session, struct chat_process *process);

/* Sends a request; no other may be pending. Sets its timestamp, clock and token, and its id unless it has
 * one. ERROR_TOO_LONG. */
int session_ask(struct chat_session *session, struct chat_message *request, struct error *error);

enum write_outcome { WRITE_DONE, WRITE_REFUSED, WRITE_POSSIBLY_DONE };

/* Log the current write for the judge: its beginning, and its outcome. Call each at most once for one
 * request id. */
void session_log_invoke(struct chat_session *session, const struct chat_message *request);
void session_log_complete(struct chat_session *session, enum write_outcome outcome);

/* The broker puts a ticket before the requests that it sends to servers. So a client that gets one is
 * connected to the servers' port, and takes other users' requests. If the frames show that, this function
 * says so, makes the process leave, and returns true. */
bool session_leave_servers_port(struct chat_session *session, const struct text *frames);

/* For a peer that does not answer. If the setting has another of the chat's default ports than `usual` has,
 * or names another machine, passes a sentence about that to on_notice. */
void session_suggest_port(struct chat_session *session, const char *variable, const char *usual);

void session_tick(struct chat_session *session, uint64_t now_ms);

/* Call it after the loop has ended. */
void session_free(struct chat_session *session);

#endif
