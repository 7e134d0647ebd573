/* A client of the cluster. It sends operations and logs them. Its prompt reads commands from a terminal, a
 * pipe or a file, sends them one at a time, and prints one line for each answer. */
#ifndef ORDEM_PAXOS_CLIENT_H
#define ORDEM_PAXOS_CLIENT_H

#include "common/base/random.h"
#include "common/net/http/http_cluster.h"
#include "common/system/clock.h"
#include "common/term/command_prompt.h"
#include "paxos/client/latencies.h"
#include "paxos/process/process.h"
#include "paxos/wire/client_history.h"
#include "paxos/wire/client_request.h"
#include "paxos/wire/command_json.h"

#define FORWARDED_MAX 64 /* forwarded requests under way */

struct load_settings {
    uint64_t rate;       /* operations a second */
    uint64_t operations; /* the total; with 0 the load runs until it is stopped */
    uint64_t keys;
    double read_share; /* from 0 to 1 */
    uint64_t size;     /* bytes of a value */
};

struct client_load {
    struct client_identity identity; /* without `notify` */
    struct load_settings settings;
    bool running;
    uint64_t sent, done, failed, left_out;
    struct latency_histogram latencies; /* counts only successful operations */

    uv_timer_t timer;
    uint64_t started_ns;
    uint64_t sampled_ms; /* when an operation was last added to the history */
    struct random random;
    unsigned in_flight;
    struct buffer value; /* a JSON string of settings.size bytes */
};

struct polled_member {
    enum { MEMBER_UNKNOWN, MEMBER_UP, MEMBER_DOWN } state;
    struct buffer status; /* the last status, as JSON; it is kept while the member is down */
    uint64_t status_ms;   /* when that status arrived */
    bool awaits_status, awaits_log;
    struct buffer log_path;                /* the path of the last request for lines */
    char log_after[CLOCK_TEXT_LENGTH + 1]; /* the time of the last line received */
};

/* The state of the other members, for the page. */
struct client_members {
    struct polled_member of[ROLES][PAXOS_MEMBERS_MAX + 1];
    struct client_history lines; /* the polled log lines of all members, in order of arrival */
    struct http_exchange *forwarded[FORWARDED_MAX];
    uint64_t watch_until_ms, poll_at_ms;
};

struct client_process {
    struct paxos_process process; /* a client with only a prompt uses just its runtime and its log */
    struct http_cluster cluster;
    struct client_identity identity;
    uint64_t timeout_ms; /* the time limit of one operation, including retries */

    /* Reused for each operation. */
    struct buffer request, scratch;
    struct command_reader reader;
    struct json_object object;

    /* The prompt. */
    struct command_prompt commands; /* client_main.c sets on_leave, and closes it */
    bool json;                      /* answers are JSON, not text for people */
    struct buffer output;
    enum command_type type; /* of the command under way */
    struct buffer key;

    /* The service. */
    bool is_service;
    struct http_server page_server; /* serves the same paths at PAGE_PORT */
    struct client_history history, notifications;
    unsigned operation_count; /* requests to /operation under way */
    struct client_load load;
    struct client_members members;
};

/* ---- client.c ---- */

/* An operation under way. The bytes of its texts follow this struct. */
struct client_call {
    struct client_process *client;
    struct client_identity *identity;
    struct client_operation operation;
    void (*on_done)(const struct client_call *, const struct cluster_answer *);
    void *context;          /* for on_done */
    struct cluster_ask ask; /* set by client_send */
};

/* Sends the operation of a call. The call and its texts are copied, and on_done receives the copy. */
void client_send(const struct client_call *call);

/* Adds an outcome to the history. `from` is "http", "prompt" or "load". */
void client_remember(struct client_process *client, const char *from,
                     const struct client_operation *operation, const struct cluster_answer *answer);

/* ---- client_cause.c ---- */

/* Appends the cause that a proposer's refusal names, in the user's language. Returns false if the cause is
 * not one that it knows; it then appends the cause untranslated. */
bool client_cause_add(struct text refusal, struct buffer *out);

/* Appends an answer as the JSON object that the page gets. After a failure with a known cause, the members
 * "cause" and "causeInPortuguese" name it. */
void client_write_result(struct client_process *client, const struct cluster_answer *answer,
                         enum answer_form form, struct buffer *out);

/* ---- client_prompt.c ---- */

/* Starts reading standard input. `name` is shown before "> ". Without standard input the prompt's source is
 * PROMPT_NONE. ERROR_PROCESS. */
int client_prompt_open(struct client_process *client, const char *name, struct error *error);

/* ---- client_load.c ---- */

/* Handle POST /start and POST /stop. */
process_handler client_load_post_start, client_load_post_stop;

/* Stops sending. Operations under way still get their answers. */
void client_load_stop(struct client_process *client);

/* Add the counters and settings to a page, and return them as a page of their own. */
void client_load_write(struct client_process *client, cJSON *page);
cJSON *client_load_describe(struct client_process *client);

/* ---- client_members.c ---- */

/* Reads PROPOSERS, ACCEPTORS, LEARNERS, STORES and CLIENTS, each of which may be missing. */
void client_members_open(struct client_process *client);

/* Starts or prolongs the polling. Call it for each request of an open page. */
void client_members_watch(struct client_process *client);

/* Polls the members if that is due. */
void client_members_tick(struct client_process *client, uint64_t now_ms);

/* Adds an item for each member. */
void client_members_write(struct client_process *client, cJSON *list);

/* Handles GET /members/{id}/…: forwards the rest of the path to that member. */
process_handler client_members_forward;

#endif
