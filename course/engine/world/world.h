/* One run: the nodes with their timers and disks, the network, and the clients.
 *
 *     struct world world = {0};
 *     world_begin(&world, &harness, &(struct trace){.level = 0, .size = 3});
 *     while (world_offer(&world) > 0) {
 *         world_take(&world, world.offers[…]);
 *     }
 *     unsigned broken = world_judge(&world);
 *     world_free(&world);
 *
 * The world makes no choices. A caller may read all fields. world_clock.h has its time, and world_request.h
 * its clients' requests. */
#ifndef ORDEM_ENGINE_WORLD_H
#define ORDEM_ENGINE_WORLD_H

#include "course/engine/world/harness.h"
#include "course/engine/world/trace.h"

#define TIMERS_MAX       32
#define KEYS_MAX         64
#define PACKETS_MAX      2000  /* messages under way */
#define OBSERVATIONS_MAX 10000 /* in one run */

/* A message in the network. */
struct packet {
    uint32_t number; /* from 1, in the order of sending */
    uint32_t origin; /* the label of the step that sent it */
    uint32_t step;   /* the number of steps, with that one, when it was sent */
    int8_t from, to;
    bool was_delivered; /* a network that duplicates keeps it */
    int64_t sent_ms;
    int64_t true_ms; /* the true time at which it was sent */
    int64_t due_ms;  /* see timetable.h; -1 until it is set */
    const struct symbol *type, *body;
};

struct world_node {
    struct node_memory memory;
    bool is_up, has_started;
    int64_t clock_ms; /* its own time, if the world has no common clock */

    /* The true time of its last event. It is later than that of all causes of the event: the node's event
     * before, the sending of the message, and the setting of the timer plus its time. The clock that a node
     * reads shows the true time plus its lead. At a level with a true time, that is the common clock, and
     * events may have equal times. */
    int64_t true_ms;
    uint32_t draws; /* the steps in which it has drawn random numbers */

    int script_at[CLIENTS_MAX];
    unsigned requests; /* also those before a crash */
    unsigned finals;   /* of these, the requests `finally` */
    int timer_count, key_count;
    struct node_timer {
        const struct symbol *name, *json; /* the name, and the same as the node wrote it */
        int64_t low_ms, high_ms;          /* it fires in this interval */
        int64_t true_ms;                  /* the earliest true time at which it fires */
    } timers[TIMERS_MAX];
    struct node_key {
        const struct symbol *name, *value; /* the value is JSON */
    } disk[KEYS_MAX];
};

/* A node's mistake that breaks no-error. It ends the run. */
struct node_fault {
    enum node_fault_kind {
        FAULT_NONE,
        FAULT_REPORTED, /* by the library: NODE_FAILS or NODE_FORBIDDEN */
        FAULT_NO_RECEIVER,
        FAULT_NO_TYPE,
        FAULT_UNKNOWN_OUTPUT,
        FAULT_MISSING_FIELD,
        FAULT_ACTIONS,
        FAULT_PACKETS,
        FAULT_TIMERS,
        FAULT_KEYS,
        FAULT_OUTPUTS,
    } kind;
    int node;
    const struct node_action *action;
    const char *field;
};

/* An entry of the journal, from which stories are told. */
struct happening {
    enum happening_kind {
        HAPPENED_MOVE,        /* its actions follow */
        HAPPENED_ACTION,      /* only those that took effect before a crash */
        HAPPENED_CRASH_POINT, /* the node crashed in the middle of the step */
        HAPPENED_LOSS,
        HAPPENED_CALM, /* the calm ending begins */
    } kind;
    int node;
    int64_t time_ms; /* -1 without a common clock */
    struct move move;
    const struct symbol *content; /* JSON, of a move: a body, a timer's name, or the disk at a start */
    bool is_missed;               /* the step finds its node down, or a partition drops what is sent */
    bool is_tick;                 /* of a move: see ticks.h */
    bool is_in_lull;              /* of a move */
    uint64_t step_kind;           /* of a move that has a reaction: see step_kind.h */
    int64_t clock_read_ms;        /* of a move: what the node has read on its clock; or 0 */
    struct node_event event;      /* of a move: what its node got; without `content` if it got nothing */
    const struct node_action *action;
    struct packet packet; /* that is sent, delivered or lost; or that is under way when a timer fires */
};

/* Initialise it with zeros. It may be begun many times. */
struct world {
    bool keeps_journal; /* set it before world_begin */
    unsigned ends_at;   /* likewise; the calm ending stops at a result that breaks one of these guarantees */
    struct last_requests {
        bool are_limited;
        unsigned nodes;
    } last_requests; /* likewise; with a limit, only these nodes get `finally`, and only in the first round */
    bool calm_delivers; /* set it before the calm ending: a network that loses then keeps its messages */
    struct happening *journal;
    size_t journal_count, journal_capacity;

    struct harness *harness;
    const struct exercise_level *level;
    struct trace trace; /* the steps so far, also those of the calm ending */
    size_t calm_from;   /* the first step of the calm ending */
    bool is_calm;
    bool is_in_lull;
    bool had_faults;   /* a crash, a loss, or a timer before the calm ending */
    size_t calm_steps; /* since the calm ending or the lull began */
    int lulls;
    uint32_t lull_events;  /* in all of them */
    struct move due;       /* the event before which the last lull ended; MOVE_WAIT if none was due */
    int64_t clock_ms;      /* if delays have a bound, in a lull, and in the calm ending */
    int64_t true_shift_ms; /* from that clock to the true time */
    int longest_timer_ms;
    int backoffs;                          /* how often a time-out has led to the longest timer so far */
    const struct node_action *short_timer; /* the shortest whose time may be meant in seconds, or nullptr */
    bool has_used_chance;                  /* a node has read its clock, or drawn a random number */
    int crashes;
    unsigned stopped, cut_off; /* the sets of nodes after MOVE_STOP and MOVE_CUT_OFF */
    unsigned requests;
    unsigned results; /* outputs that are not optional */
    uint32_t wait;    /* see calm.h */
    size_t settled;   /* the number of observations when a message of a crashed node last arrived */
    int scripts_begun[CLIENTS_MAX];
    uint32_t packets_sent;
    uint32_t packets_at_request;     /* packets_sent after the last step that the checker sees */
    uint32_t messages;               /* sent to another node */
    const struct reaction *reaction; /* to the last step; nullptr if no node reacted */
    bool was_tick;                   /* the last step was a MOVE_TIMER, and a tick */
    int ticks_fired;                 /* by the last MOVE_TICKS */
    struct node_fault fault;
    unsigned broken_reported; /* the level's reported guarantees that the last world_judge found broken */

    struct packet *packets; /* oldest first */
    size_t packet_count, packet_capacity;
    struct observations observations;
    struct move *offers;
    size_t offer_count, offer_capacity;
    struct world_node nodes[NODES_MAX];
    struct buffer scratch;
};

/* Starts the nodes. It uses all of `settings` but its steps and its ending. Where givens must be distinct, a
 * node whose given is taken gets the next free one. */
void world_begin(struct world *world, struct harness *harness, const struct trace *settings);

/* `to` is zeroed, or is another world, whose memory is reused. It gets neither offers nor a journal. */
void world_copy(struct world *to, const struct world *from);

/* Fills `offers` with the steps that the level allows now, and returns their number. (world_offer.c) */
size_t world_offer(struct world *world);

/* Takes a step. It need not be an offer, but it must be possible: the packet or the timer exists, and the
 * node is up (down for MOVE_START; a message to a node that is down is dropped). */
void world_take(struct world *world, struct move move);

/* True if world_take may take the step. */
bool world_is_possible(const struct world *world, struct move move);

/* Returns the node's reaction to such a step, without taking it; nullptr if no node reacts. */
const struct reaction *world_foresee(struct world *world, struct move move);

/* Returns true if the node's reaction is known. Otherwise it queues the question, which host_flush sends with
 * the others. */
bool world_prepare(struct world *world, struct move move);

/* True if no message is under way, and no timer is set. */
bool world_is_at_rest(const struct world *world);

/* The event with which the node would start now, from its disk. */
struct node_event world_start_event(struct world *world, int node);

/* True if the level allows this node to crash now. */
bool world_may_crash(const struct world *world, int node);

/* True if the level allows this MOVE_STOP or MOVE_CUT_OFF now. These steps are no offers: they belong just
 * before the calm ending. */
bool world_may_join_minority(const struct world *world, struct move move);

/* True if clients can reach the node: it is up, and not cut off for good. */
bool world_is_reachable(const struct world *world, int node);

/* Steps, for a caller that chooses without offers. */
struct move world_delivery(const struct packet *packet);
struct move world_timeout(int node, const struct node_timer *timer);

/* True if a client is in the middle of its script. */
bool world_has_open_script(const struct world *world);

/* True if the client's next item at this node is a request that it may make now. */
bool world_client_is_ready(const struct world *world, int client, int node);

/* Gives a node any request, a JSON object. No script moves on, and the trace does not record it. */
void world_request(struct world *world, int node, const struct symbol *body);

/* nullptr if it is not in the network. */
const struct packet *world_find_packet(const struct world *world, uint32_t number);

/* These take the number of a packet in the network. The copy gets the next number. */
void world_lose(struct world *world, uint32_t number);
void world_duplicate(struct world *world, uint32_t number);

/* Ends the faults: a network that loses drops all messages (but see `calm_delivers`), and all nodes get a
 * common clock. See calm.h. */
void world_become_calm(struct world *world);

/* For lull.c. Between these two calls all nodes have a common clock, and the steps that the world takes are
 * parts of the lull. The clocks of its resting nodes then go on from `began_ms`. */
void world_begin_lull(struct world *world, struct move lull);
void world_end_lull(struct world *world, int64_t began_ms, struct move due);

/* True after a fault or a fatal error. No step may follow. */
bool world_has_stopped(const struct world *world);

/* The guarantees of the level that the run has broken so far. Progress counts only in a calm world.
 * (world_judge.c) */
unsigned world_judge(struct world *world);

/* The same with reasons, in the user's language. */
void world_explain(struct world *world, struct ruling *ruling);

/* The guarantees of progress that the run would break if it ended now. */
unsigned world_unmet_progress(struct world *world);

/* The guarantees of safety that the run has broken, if more steps may follow. */
unsigned world_broken_safety(struct world *world);

/* For a calm world at a gentle level that skips all progress: true if the nodes still lack some. The ending
 * waits for it anyway, or a node would keep the level's guarantees of safety by answering late. */
bool world_owes_skipped_progress(struct world *world);

/* If all timers of the run were so short that their times may be meant in seconds, one of them; else nullptr.
 */
const struct node_action *world_find_seconds(const struct world *world);

void world_free(struct world *world);

#endif
