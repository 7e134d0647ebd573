/* The clients of a scene. Unlike those of `lab run` they have no workload and no deadline: each sends one
 * command and retries until it is answered, however long the class thinks. */
#ifndef ORDEM_USERS_H
#define ORDEM_USERS_H

#include "lab/run/clients.h"
#include "lab/show/live/board.h"

struct users;

/* The clients log to clients.jsonl in the group's directory. Returns nullptr on failure. */
struct users *users_open(struct group *group, struct board *board, struct error *error);

/* Starts the request of a cue. */
void users_request(struct users *users, const struct cue *cue);

/* Sends the requests that are due. */
void users_turn(struct users *users);

/* True while the latest request has no answer. */
bool users_are_waiting(const struct users *users);

/* Adds an object for each request to an array. */
void users_describe(const struct users *users, cJSON *array);

/* Runs the loop until all connections are closed, and frees `users`. */
void users_close(struct users *users);

#endif
