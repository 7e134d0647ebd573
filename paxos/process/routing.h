/* Routes an HTTP request to its handler, and helps the handler to read and answer it. Every process answers
 * GET /health, /status, /stats, /logs and /logs/important. Its role adds further routes. */
#ifndef ORDEM_PAXOS_ROUTING_H
#define ORDEM_PAXOS_ROUTING_H

#include "common/json/document.h"
#include "common/json/json.h"
#include "common/net/http/http_server.h"
#include "paxos/rules/messages.h"

struct paxos_process;

/* A request, while its handler runs. */
struct process_request {
    struct paxos_process *process;
    void *owner;                    /* the state of the role */
    struct http_exchange *exchange; /* for the answer, now or later */
    const struct process_route *route;
    struct text host, query, body;
    const struct json_object *object; /* the parsed body; empty unless the route has `reads_json` */
    struct text id;                   /* the decoded {id} of the path, if it has one */
    struct error error;               /* the reason for a refusal */
};

/* Either answers the request exactly once, now or later, and returns 0; or sets request->error and returns
 * its code. The process then answers 400, or 413 for ERROR_TOO_LONG. */
typedef int process_handler(struct process_request *request);

struct process_route {
    const char *method; /* "POST" */
    const char *path;   /* "/prepare"; "/instance/{id}"; "/members/{id}/status" */
    process_handler *handle;
    int type;                  /* distinguishes routes that share a handler */
    bool reads_json;           /* the process parses the body for the handler */
    bool checks_quarantine;    /* the handler decides what a quarantined member answers */
    const char *without_debug; /* the refusal, if the route needs DEBUG=true */
};

/* Passes a request to the handler of its route, or refuses it. */
void process_serve(struct paxos_process *process, struct http_exchange *exchange,
                   const struct http_request *asked);

/* ---- reading requests ---- */

/* Returns the decoded query parameter `name`, or an absent text. It is valid until the next call. */
struct text process_query(struct process_request *request, const char *name);

/* Returns the query parameter `name`, a whole number from `low` to `high`, or `fallback` if it is missing.
 * For an invalid one, it returns `fallback` too, and sets request->error unless that is set already. */
uint64_t process_query_number(struct process_request *request, const char *name, uint64_t low, uint64_t high,
                              uint64_t fallback);

/* Returns the {id} of the path as the number of an instance or a write. For an invalid one, it returns 1 and
 * sets request->error. `name` is for the error message. */
uint64_t process_path_number(struct process_request *request, const char *name);
uint64_t process_path_instance(struct process_request *request);

/* ---- answering ---- */

/* Both return the process's one buffer for bodies. The first empties it, the second fills it with a formatted
 * text. */
struct buffer *process_body(struct paxos_process *process);
struct buffer *process_format(struct paxos_process *process, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Answers with JSON text, and ends it with a newline. Returns 0. */
int process_reply(struct http_exchange *exchange, enum http_status status, struct buffer *body);

/* Answers 200 with exactly these bytes of JSON. Returns 0. */
int process_reply_fixed(struct http_exchange *exchange, const char *json);

/* These end a handler. They answer 200 with JSON text, 200 with a document (and free it), and `status` with
 * {"error":…}. If request->error is set, they return its code instead. So a handler that changes nothing need
 * not check for errors. */
int process_answer(struct process_request *request, struct buffer *body);
int process_answer_page(struct process_request *request, cJSON *page);
int process_fail(struct process_request *request, enum http_status status, const char *sentence);

/* Adds {"proposalNumber","proposerId"} to a page; null for round 0. */
void process_add_ballot(cJSON *page, const char *name, struct ballot ballot);

#endif
