/* The events that a checker gets: requests, outputs and faults. For an algorithm, also the messages. */
#ifndef ORDEM_ENGINE_OBSERVATIONS_H
#define ORDEM_ENGINE_OBSERVATIONS_H

#include "course/engine/exercise/exercise.h"

struct observation {
    enum observation_kind {
        OBSERVED_LEVEL,
        OBSERVED_START,
        OBSERVED_REQUEST,
        OBSERVED_FINALLY,
        OBSERVED_OUTPUT,
        OBSERVED_CRASH,
        OBSERVED_END,
        OBSERVED_CUT_OFF,
        OBSERVED_RECONNECT,
    } kind;
    int node;                  /* -1 for the level and the end */
    const struct symbol *type; /* of a request or an output */
    const struct symbol *body;
    int64_t true_ms; /* since 1970, at a level with a true time; else 0 */
};

/* The sending or the arrival of a message. */
struct exchange {
    bool is_arrival;
    int8_t node, peer;
    uint32_t number;           /* of the message */
    uint32_t position;         /* the number of observations before it */
    const struct symbol *body; /* nullptr for an arrival */
    int64_t true_ms;
};

/* The messages, for the checker of an algorithm. It is empty unless the level is watched. */
struct traffic {
    bool is_watched;
    int clock_leads_ms[REAL_NODES_MAX]; /* at a level with a true time */
    struct exchange *items;
    size_t count, capacity;
    uint64_t hash; /* of the leads and all items */
};

struct observations {
    struct observation *items;
    size_t count, capacity;
    uint64_t hash; /* of all items */
    struct traffic traffic;
};

void observations_add(struct observations *observations, struct observation item);

/* Empties the traffic for a new run, and keeps its memory. `clock_leads_ms` has `count` items. */
void traffic_begin(struct traffic *traffic, const struct exercise_level *level, const int *clock_leads_ms,
                   int count);

/* Sets the item's position. It does nothing unless the level is watched. */
void observations_add_exchange(struct observations *observations, struct exchange item);

/* The hash of all that the checker of an algorithm sees. */
uint64_t observations_hash_with_traffic(const struct observations *observations);

#endif
