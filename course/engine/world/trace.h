/* The trace of a run: its settings and its steps. They suffice to repeat the run, in any process. */
#ifndef ORDEM_ENGINE_TRACE_H
#define ORDEM_ENGINE_TRACE_H

#include "course/engine/exercise/exercise.h"

enum move_kind {
    MOVE_DELIVER,
    MOVE_TIMER,
    MOVE_REQUEST, /* the next request of a client's script */
    MOVE_FINALLY, /* the request of the calm ending */
    MOVE_CRASH,
    MOVE_START,     /* the first start of a node, or a restart */
    MOVE_WAIT,      /* time passes, where delays have a bound */
    MOVE_STOP,      /* a node of the minority crashes, unless it is down, and never restarts */
    MOVE_CUT_OFF,   /* a node of the minority loses contact with the majority */
    MOVE_TICKS,     /* the timers on the node's clock fire while they are ticks (ticks.h) */
    MOVE_RECONNECT, /* the partition heals for a node that was cut off; only in a calm ending */
    MOVE_LULL,      /* a stretch of calm in the middle of a run (lull.h) */
    MOVE_KINDS
};

/* A step of a run. It describes its message in several ways, so that it keeps its meaning when the shrinker
 * removes other steps. */
struct move {
    enum move_kind kind;
    int8_t node;
    int8_t peer;          /* a message's sender, or a request's $other */
    int8_t client;        /* of a request */
    bool is_again;        /* the message was delivered before */
    uint16_t crash_point; /* if not 0, the node crashes after so many visible actions of this step */
    uint8_t resting;      /* the nodes that take no part in a lull */
    bool holds_messages;  /* of a lull */

    uint32_t label;   /* identifies the step, also in shrunk copies of the run; 0 until it is taken */
    uint32_t origin;  /* the label of the step that sent the message */
    uint32_t message; /* its number in this run */
    union {
        uint64_t name;     /* a hash of the message's type, or of the timer's name */
        uint64_t end_kind; /* of a lull: see lull.h */
    };
    uint64_t body; /* a hash of the message's body */
    bool is_tick;  /* the world sets it when it takes a MOVE_TIMER */
    union {
        uint16_t ticks;    /* the most that MOVE_TICKS fires */
        uint16_t end_rank; /* of a lull */
    };
    uint32_t events; /* of a lull */
};

/* True for a step in the middle of which the search lets a node crash. */
static inline bool move_may_crash(const struct move *move)
{
    return move->kind == MOVE_DELIVER || move->kind == MOVE_TIMER || move->kind == MOVE_REQUEST;
}

struct trace {
    int level, size;
    uint8_t givens[NODES_MAX];       /* indexes into the level's */
    int clock_leads_ms[NODES_MAX];   /* how far each node's clock is ahead of the true time at first */
    int clock_drifts_ppm[NODES_MAX]; /* how much faster it runs, at a level with a true time */
    int start_ms;                    /* at such a level: how much later than usual the run begins */
    uint32_t seed;                   /* of the nodes' random numbers */
    bool has_ordered_values;         /* $unique follows the order of all requests, as in version 1.2.0 */
    bool ends_calmly;   /* a calm ending follows the steps; it needs no steps of its own to be repeated */
    struct move *moves; /* owned; without the first starts */
    size_t count, capacity;
};

/* `to` is zeroed, or is another trace, whose memory is reused. */
void trace_copy(struct trace *to, const struct trace *from);

/* What a node's clock shows at a true time. Both count from the beginning of the run. */
int64_t trace_read_clock(const struct trace *trace, int node, int64_t true_ms);

/* The true time in which a node's clock advances by at least `clock_ms`. */
int64_t trace_true_duration(const struct trace *trace, int node, int64_t clock_ms);

/* True if the level allows the leads and drifts of the trace's clocks. */
bool trace_has_clocks_of(const struct trace *trace, const struct exercise_level *level);

void trace_insert(struct trace *trace, size_t at, struct move move);
void trace_remove(struct trace *trace, size_t at, size_t count);

/* Appends the trace as lines of text. trace_read takes them from `text`, and returns false if they are no
 * trace of this exercise. */
void trace_write(const struct trace *trace, const struct exercise *exercise, struct buffer *out);
bool trace_read(struct trace *trace, const struct exercise *exercise, struct text *text);

void trace_free(struct trace *trace);

#endif
