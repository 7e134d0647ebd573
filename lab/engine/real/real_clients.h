/* Plays the clients of a level in a real run. Their scripts begin in bursts, so that requests are concurrent.
 * A node gets its next request only after it has taken the last one. */
#ifndef ORDEM_ENGINE_REAL_CLIENTS_H
#define ORDEM_ENGINE_REAL_CLIENTS_H

#include "common/random.h"
#include "lab/engine/real/real_options.h"
#include "lab/engine/real/stage.h"

struct real_clients {
    unsigned asked; /* the nodes that have a request, and have not taken it yet */

    /* The other fields are private. */
    const struct exercise_level *level;
    int size;
    struct random random;
    struct planned_script {
        int client;
        int favourite; /* the node that gets it, if that is free */
        int64_t due_us;
    } * planned; /* those that have not begun, by time; owned */
    size_t planned_count, planned_capacity;
    struct client_seat {
        int script_at[CLIENTS_MAX];
        int64_t resumes_us; /* a client thinks for a moment after an output */
        int asking_client;
        unsigned requests;
    } seats[NODES_MAX];
    unsigned requests;
};

/* The nodes that are up, and those of them that can take a request now. */
struct real_presence {
    unsigned running, ready;
};

/* Plans the scripts from `first_us` to `last_us`, or longer if --rate demands it. Returns the time of the
 * last. */
int64_t real_clients_open(struct real_clients *clients, const struct exercise_level *level, int size,
                          const struct real_options *options, int64_t first_us, int64_t last_us);

/* True if --ops changes a client of this level. */
bool real_clients_can_repeat(const struct exercise_level *level);

/* Queues the requests that are due. */
void real_clients_ask(struct real_clients *clients, struct stage *stage, struct real_presence presence);

/* Queues the request `finally` for each ready node. */
void real_clients_ask_finally(struct real_clients *clients, struct stage *stage,
                              struct real_presence presence);

/* Call it for each event, in their order. */
void real_clients_observe(struct real_clients *clients, struct real_event *event);

/* True if no further request comes unless a node gives an output. */
bool real_clients_are_idle(const struct real_clients *clients, struct real_presence presence);

/* True if a script waits for an output. */
bool real_clients_are_waiting(const struct real_clients *clients);

void real_clients_free(struct real_clients *clients);

#endif
