/* Plays the clients of a level in a real run. Their scripts begin in bursts, so that requests are concurrent.
 * A node gets its next request only after it has taken the last one.
 *
 * Where nodes announce that they lead, as in Raft, a client sends its request to the leader. It tries again
 * if it gets no answer. Each attempt has new values, so the checker sees it as another request. */
#ifndef ORDEM_ENGINE_REAL_CLIENTS_H
#define ORDEM_ENGINE_REAL_CLIENTS_H

#include "common/base/random.h"
#include "course/engine/real/real_options.h"
#include "course/engine/real/stage.h"

#define REAL_NO_LEADER (-1)

/* One attempt of a request that has no answer yet. */
struct real_attempt {
    size_t event, first; /* indexes of the stage's events: of this attempt, and of the request's first one */
    int client, number;  /* the first attempt has the number 0 */
    int elections;       /* before it */
    const struct symbol *awaited; /* the type of the output that the script waits for next; or nullptr */
    bool is_lost;                 /* its node has crashed */
    bool is_repeated;
};

struct real_clients {
    unsigned asked;    /* the nodes that have a request, and have not taken it yet */
    unsigned answered; /* the nodes that have answered one */
    int leader;        /* the node that the last output `leader` names or comes from; or REAL_NO_LEADER */

    /* The other fields are private. */
    const struct exercise *exercise;
    const struct exercise_level *level;
    const struct real_options *options;
    struct stage *stage;
    int size;
    struct random random;
    struct planned_script {
        int client;
        int favourite; /* the node that gets it, if that is free */
        int64_t due_us;
    } *planned; /* those that have not begun, by time; owned */
    size_t planned_count, planned_capacity;
    struct client_seat {
        int script_at[CLIENTS_MAX];
        int64_t resumes_us;         /* a client thinks for a moment after an output */
        struct real_attempt asking; /* while the node is among `asked` */
        unsigned requests;
        unsigned finals; /* of these, the requests `finally` */
    } seats[REAL_NODES_MAX];
    struct real_attempt *open; /* owned */
    size_t open_count, open_capacity;
    unsigned requests;
    int elections;
    int64_t term;         /* the highest one of an output `leader` */
    size_t first_finally; /* the index of its event; 0 before it */
    bool has_reaction;    /* a node has given an output since the first request */
};

/* The nodes that are up, and those of them that can take a request now. */
struct real_presence {
    unsigned running, ready;
};

/* True if the exercise's output `leader` names a node. Otherwise a node outputs it when it leads. */
bool real_leader_is_named(const struct exercise *exercise);

void real_clients_open(struct real_clients *clients, const struct exercise *exercise,
                       const struct exercise_level *level, const struct real_options *options, int size,
                       struct stage *stage);

/* Plans the scripts from `first_us` to `last_us`, or longer if --rate demands it. Returns the time of the
 * last. */
int64_t real_clients_plan(struct real_clients *clients, uint64_t seed, int64_t first_us, int64_t last_us);

/* True if --ops changes a client of this level. */
bool real_clients_can_repeat(const struct exercise_level *level);

/* True if a client sends its requests to the leader. */
bool real_clients_seek_leader(const struct real_clients *clients);

/* Queues the requests that are due. */
void real_clients_ask(struct real_clients *clients, struct real_presence presence);

/* Queues the request `finally` for each ready node. The first one goes only to the leader, if it is known. */
void real_clients_ask_finally(struct real_clients *clients, struct real_presence presence);

/* Call it with the index of each event, in their order. */
void real_clients_observe(struct real_clients *clients, size_t index);

/* True if no further script begins or continues unless a node gives an output. */
bool real_clients_are_idle(const struct real_clients *clients, struct real_presence presence);

/* True if a script waits for an output. */
bool real_clients_are_waiting(const struct real_clients *clients);

/* True if a node still owes an answer for which no script waits. */
bool real_clients_expect_answer(const struct real_clients *clients);

void real_clients_free(struct real_clients *clients);

#endif
