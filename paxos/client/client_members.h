/* Polls the status and the important log lines of all members once a second, while at least one page is open. Also
 * forwards single requests to members. */
#ifndef ORDEM_PAXOS_CLIENT_MEMBERS_H
#define ORDEM_PAXOS_CLIENT_MEMBERS_H

#include "common/clock.h"
#include "paxos/process/peers.h"
#include "paxos/wire/client_request.h"

#define MEMBERS_POLL_MS   1000
#define MEMBERS_LOOK_MS   4000  /* polling ends this long after a page's last request */
#define MEMBERS_WAIT_MS   1000  /* the time-out of a call */
#define MEMBERS_ASKED_MAX 64    /* forwarded requests under way */
#define MEMBERS_STATUS    16384 /* bytes; a larger status is ignored */

enum member_state { MEMBER_UNKNOWN, MEMBER_UP, MEMBER_DOWN };

struct polled_member {
    enum member_state state;
    struct buffer status; /* the last one, as JSON; kept while the member is down */
    uint64_t status_ms;   /* uv_now, when it arrived */
    bool awaits_status, awaits_log;
    char log_path[80];                     /* of the last request for lines */
    char log_after[CLOCK_TEXT_LENGTH + 1]; /* the time of the last line received */
};

struct member_role {
    struct peers peers;
    struct client_members *members;
    struct polled_member items[PAXOS_MEMBERS_MAX]; /* items[i] is number i + 1 */
};

struct client_members {
    struct paxos_process *process;
    struct member_role roles[ROLES];
    struct client_history lines;                        /* of all logs, in order of arrival */
    struct http_exchange *forwarded[MEMBERS_ASKED_MAX]; /* requests under way, by the tag of their call */
    uint64_t looked_ms, polled_ms;                      /* uv_now; 0 for never */
    struct json_object object;
};

/* Reads PROPOSERS, ACCEPTORS, LEARNERS, STORES and CLIENTS, each of which may be missing. ERROR_CONFIG. */
int client_members_open(struct client_members *members, struct paxos_process *process, struct error *error);

/* A page is open: starts or prolongs the polling. */
void client_members_look(struct client_members *members);

/* Call it on every tick. */
void client_members_tick(struct client_members *members);

/* Adds an item for each member. */
void client_members_write(const struct client_members *members, cJSON *list);

/* Forwards GET `path` (static) to the member that the request names. Returns 0. */
int client_members_ask(struct client_members *members, struct process_request *request, const char *path);

/* Returns this process's entry in CLIENTS, or NULL. */
const char *client_members_address(const struct client_members *members);

#endif
