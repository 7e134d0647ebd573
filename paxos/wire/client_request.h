/* A client's requests and their results as JSON, and its records of them: a history and latencies. */
#ifndef ORDEM_PAXOS_CLIENT_REQUEST_H
#define ORDEM_PAXOS_CLIENT_REQUEST_H

#include "common/document.h"
#include "common/json.h"
#include "common/uuid.h"

#define CLIENT_LANES     1025 /* operations of one identity that may be under way at once */
#define CLIENT_SHORT_MAX 240  /* bytes of a value in a history */

/* No timestamp is used twice, so (clientId, timestamp) identifies a command. */
struct client_identity {
    char id[80];         /* "client-1.5f1d7a70"; new at every start */
    const char *notify;  /* the "host:port" that learners notify, or NULL; not owned */
    uint64_t last_stamp; /* microseconds since the epoch, or one more than the last */
    bool busy[CLIENT_LANES];
};

/* The id is `name` and the start of a random UUID. */
void client_identity_init(struct client_identity *identity, const char *name, const struct uuid *uuid);

/* Paxos keeps the order of a client's commands only if each waits for the one before. So concurrent operations use different
 * lanes, and each lane has its own clientId. Returns the lowest free lane, which is busy until it is released. */
unsigned client_lane_take(struct client_identity *identity);
void client_lane_release(struct client_identity *identity, unsigned lane);

/* One command. It does not own its texts. */
struct client_operation {
    struct text operation; /* "SET", "GET", "PRINT", … */
    struct text resource;  /* JSON, or no bytes */
    struct text data;      /* likewise */
    bool stale;            /* a learner may answer without a check of the leadership */
    unsigned lane;
};

/* Reads {"operation", "resource", "data", "stale"}; the proposer validates the values. The texts point into `object`
 * and `scratch`. Errors: ERROR_FIELD_MISSING, ERROR_FIELD_TYPE. */
int client_operation_read(struct client_operation *operation, const struct json_object *object,
                          struct buffer *scratch, struct error *error);

/* Returns a static path with its query. */
const char *client_operation_path(const struct client_operation *operation);

/* Adds the body that a proposer takes, under a new timestamp: `now_us`, or one more than the last. */
void client_operation_write(struct buffer *out, struct client_identity *identity,
                            const struct client_operation *operation, int64_t now_us);

/* A proposer's answer, or the reason why none came. */
struct client_result {
    int status;           /* of HTTP */
    struct text body;     /* the proposer's, JSON */
    const char *error;    /* a sentence, in place of a body; NULL if there is one */
    const char *proposer; /* its address; NULL if none answered */
    unsigned tries;
    uint64_t latency_us;
};

/* Appends one JSON object: the proposer's answer or "error", and then "proposer", "tries" and "latencyUs". `brief`
 * cuts long values. `object` is scratch space. Returns whether the command was carried out. */
bool client_result_write(struct buffer *out, const struct client_result *result, bool brief,
                         struct json_object *object);

/* Appends JSON text. Text longer than CLIENT_SHORT_MAX is cut, and becomes a string. */
void client_write_brief(struct buffer *out, struct text json);

/* ---- the history ---- */

#define HISTORY_KEPT 512

/* The latest JSON items of a sequence, numbered from 1. Zeroed to start with. */
struct client_history {
    struct buffer items[HISTORY_KEPT]; /* a ring, by number */
    uint64_t count;                    /* the number of the last item */
};

/* Copies the item. */
void client_history_add(struct client_history *history, struct text json);

/* Returns {"next":…,"items":[…]} with the last `most` items after number `after`. `next` is the `after` for the next
 * call. A number from before a restart that is too high counts as 0. */
cJSON *client_history_page(const struct client_history *history, uint64_t after, size_t most);

/* ---- latencies ---- */

/* Counts latencies in bins that are at most 1/32 of their time wide: percentiles in constant memory. */

#define LATENCY_STEPS 32                   /* to each doubling of the time */
#define LATENCY_BINS  (33 * LATENCY_STEPS) /* in microseconds, up to more than an hour */

/* Zeroed to start with. */
struct latency_histogram {
    uint64_t count;
    uint32_t bins[LATENCY_BINS];
};

void latencies_add(struct latency_histogram *latencies, uint64_t us);

/* Accurate to one bin; 0 without samples. */
uint64_t latencies_percentile(const struct latency_histogram *latencies, unsigned percent);

#endif
