/* Polls the status and the important log lines of all members once a second, while at least one page is open. Also
 * forwards single requests to members. */
#ifndef ORDEM_PAXOS_CLIENT_MEMBERS_H
#define ORDEM_PAXOS_CLIENT_MEMBERS_H

#include "paxos/process/process.h"
#include "paxos/wire/client_request.h"

/* The polled log lines of all members, in order of arrival. */
extern struct client_history client_members_lines;

/* Reads PROPOSERS, ACCEPTORS, LEARNERS, STORES and CLIENTS, each of which may be missing. */
void client_members_open(void);

/* Starts or prolongs the polling. Call it for each request of an open page. */
void client_members_watch(void);

/* Polls the members if that is due. */
void client_members_tick(uint64_t now_ms);

/* Adds an item for each member. */
void client_members_write(cJSON *list);

/* Handles GET /members/{id}/…: forwards the rest of the path to that member. */
process_handler client_members_forward;

#endif
