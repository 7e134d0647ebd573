/* A client's requests and their answers as JSON. */
#ifndef ORDEM_PAXOS_CLIENT_REQUEST_H
#define ORDEM_PAXOS_CLIENT_REQUEST_H

#include "common/base/uuid.h"
#include "common/json/json.h"

#define CLIENT_LANES     1025 /* operations of one identity that may be under way at once */
#define CLIENT_SHORT_MAX 240  /* bytes of a value in a history */

/* No timestamp is used twice, so (clientId, timestamp) identifies a command. Paxos keeps the order of a
 * client's commands only if each waits for the one before. So concurrent operations use different lanes, and
 * each lane has its own clientId. */
struct client_identity {
    char id[80];             /* "client-1.5f1d7a70"; new at every start */
    const char *notify;      /* the "host:port" that learners notify, or nullptr; not owned */
    uint64_t last_stamp;     /* the timestamp of the last command */
    bool busy[CLIENT_LANES]; /* the lanes in use */
};

/* The id is `name` and the start of a random UUID. */
void client_identity_init(struct client_identity *identity, const char *name, const struct uuid *uuid);

/* One command. It does not own its texts. */
struct client_operation {
    struct text operation; /* "SET", "GET", "PRINT", … */
    struct text resource;  /* JSON, or no bytes */
    struct text data;      /* JSON, or no bytes */
    bool stale;            /* a learner may answer without a check of the leadership */
    unsigned lane;
};

/* Reads {"operation", "resource", "data", "stale"}; the proposer validates the values. The texts point into
 * `object` and `scratch`. Errors: ERROR_FIELD_MISSING, ERROR_FIELD_TYPE. */
int client_operation_read(struct client_operation *operation, const struct json_object *object,
                          struct buffer *scratch, struct error *error);

/* Returns a static path with its query. */
const char *client_operation_path(const struct client_operation *operation);

/* Appends the body of POST /propose. Its timestamp is `now_us`, or the last timestamp plus 1 if that is
 * higher. */
void client_operation_write(struct buffer *out, struct client_identity *identity,
                            const struct client_operation *operation, int64_t now_us);

struct cluster_answer; /* a proposer's answer, or the reason why none came (common/net/http/http_cluster.h) */

enum answer_form {
    ANSWER_WHOLE,
    ANSWER_BRIEF,     /* long values are cut */
    ANSWER_TRANSLATED /* the reason for a missing answer is in the user's language */
};

/* Appends one JSON object: the proposer's answer or "error", and then "proposer", "tries" and "latencyUs".
 * `object` is scratch space. Returns whether the command was carried out. */
bool client_answer_write(struct buffer *out, const struct cluster_answer *answer, enum answer_form form,
                         struct json_object *object);

/* Appends JSON text. Text longer than CLIENT_SHORT_MAX is cut, and becomes a string. */
void client_write_brief(struct buffer *out, struct text json);

#endif
