/* The chat's messages, as bytes and as a struct.
 *
 * A message is a map in MessagePack or JSON. The first byte shows the encoding.
 *
 *     {"service": "publish",
 *      "data": {"timestamp": 1763689000250, "clock": 42, "request_id": "5f1d7a70-9f0d-…",
 *               "user": "ana", "channel": "geral", "message": "bom dia"}}
 *
 * An answer has the service of its request. chat_message_table.c lists the fields of each service. Other
 * fields are ignored, null counts as absent, and the last of two equal names wins. A whole float counts as an
 * integer, because JavaScript writes large numbers that way. A `timestamp` may have a fraction, or be an ISO
 * 8601 string. A missing `clock` is 0, and so is a `timestamp` that is missing or unreadable. */
#ifndef ORDEM_CHAT_MESSAGE_H
#define ORDEM_CHAT_MESSAGE_H

#include "common/base/buffer.h"
#include "common/base/error.h"
#include "parte5-chat/rules/change.h"

#define CHAT_MESSAGE_MAX      (1024 * 1024)     /* bytes, to and from clients */
#define CHAT_QUESTION_MAX     (192 * 1024)      /* bytes: fits the longest text, fully escaped */
#define CHAT_PEER_MESSAGE_MAX (2 * 1024 * 1024) /* bytes, between servers: fits the largest batch */
#define CHAT_PASSWORD_MAX     1024              /* bytes */
#define CHAT_TOKEN_MAX        4096              /* bytes */
#define CHAT_REASON_MAX       1024              /* bytes of a description */

/* Clients compare the following texts, so they must not change. */

/* A takeover is in progress: retry a little later. */
#define CHAT_NO_PRIMARY "no primary at this moment: try again"

/* The broker has no server to forward a request to: retry a little later. */
#define CHAT_NO_SERVER "no server takes questions now"

/* The only answer of a server that is still loading. */
#define CHAT_READS_FILES "this server reads its files"

/* The broker's refusal of an unanswered request that has no id. */
#define CHAT_NO_ANSWER "no server answers: it may have taken effect, or not"

/* No server can write. */
#define CHAT_NO_MAJORITY "nothing is written until more than half of all servers are there"
#define CHAT_DISK_FULL   "the disk is full: nothing is written until there is room again"
#define CHAT_DISK_LOST   "the disk fails: nothing is written any more"

/* The names of the servers follow. */
#define CHAT_MISSING_SERVERS                                                                                 \
    "nothing is written until these are back, which may have what was acknowledged last: "

/* A majority runs, but the first server does not count until it has met those that are named after it. */
#define CHAT_RECOVERING "nothing is written until %s has recovered its data; it waits for: %s"

/* The server is overloaded. */
#define CHAT_TOO_MANY  "too many wait already"
#define CHAT_NO_MEMORY "no memory for that at this moment"

/* The description of an empty history. It is not a refusal: a client that ignores it shows no posts. */
#define CHAT_NO_CHANNEL "this channel does not exist"

/* Only with ACCOUNTS=passwords. */
#define CHAT_PASSWORD_NEEDED "a password is needed"
#define CHAT_WRONG_PASSWORD  "wrong user or password"
#define CHAT_LOGIN_AGAIN     "no valid token: log in" /* the token is missing, invalid or expired */
#define CHAT_FOREIGN_TOKEN   "the token is another user's"
#define CHAT_LOGIN_TOO_LONG  "far more than a name and a password"
#define CHAT_THROTTLED       "too many wrong passwords: try again in " /* "3 s" follows */

/* Only without passwords: the refusal of `register`. */
#define CHAT_NO_PASSWORDS "this chat has no passwords: login is all"

/* The `outcome` of a refused write. After CHAT_POSSIBLY_DONE, a client must repeat the write with the same
 * request id. */
#define CHAT_NOT_DONE      "not done"
#define CHAT_POSSIBLY_DONE "possibly done"

enum chat_encoding { CHAT_MESSAGEPACK, CHAT_JSON };

/* Publications use CHAT_REQUEST. */
enum chat_direction { CHAT_REQUEST, CHAT_ANSWER };

enum chat_service {
    /* Writes of clients. */
    SERVICE_REGISTER,
    SERVICE_LOGIN,
    SERVICE_CHANNEL,
    SERVICE_SUBSCRIBE,
    SERVICE_LEAVE,
    SERVICE_PUBLISH,
    SERVICE_MESSAGE,
    /* Reads of clients. */
    SERVICE_USERS,
    SERVICE_CHANNELS,
    SERVICE_HISTORY,
    SERVICE_TIME,
    /* Publications of servers. */
    SERVICE_PUBLICATION,
    SERVICE_PRIVATE_MESSAGE,
    SERVICE_PRIVATE_NOTICE, /* replaces it with ACCOUNTS=passwords, and names only the receiver */
    SERVICE_SERVERS,
    /* Requests to the reference server. */
    SERVICE_RANK,
    SERVICE_LIST,
    SERVICE_HEARTBEAT,
    /* Requests to a server, from another server or from `parte5 give-up`. */
    SERVICE_CLOCK,
    SERVICE_CORRECT,
    SERVICE_ELECTION,
    SERVICE_GIVE_UP,
    /* Replication messages, which get no answer. */
    SERVICE_REPLICATE_LOGIN,
    SERVICE_REPLICATE_CHANNEL,
    SERVICE_REPLICATE_PUBLISH,
    SERVICE_REPLICATE_MESSAGE,
    SERVICE_REPLICATE_CHANGES, /* several changes, or one of another type */
    SERVICE_REPLICATE_ASK,
    SERVICE_REPLICATE_ANSWER,
    SERVICE_REPLICATE_FETCH,
    SERVICE_REPLICATE_ACK,
    SERVICE_REPLICATE_REFUSE,
    SERVICE_REPLICATE_PING,
    SERVICE_ERROR, /* the refusal of an unknown service */
    SERVICE_COUNT,
};

enum chat_status {
    STATUS_NONE,
    STATUS_OK,    /* "sucesso" or "OK", depending on the service */
    STATUS_ERROR, /* "erro" */
};

/* An entry of the reference server's list. */
struct chat_rank {
    struct text name;
    int64_t rank;
};

struct chat_names {
    struct text *items; /* owned; the texts are not */
    size_t count, capacity;
};

struct chat_ranks {
    struct chat_rank *items; /* owned; the texts are not */
    size_t count, capacity;
};

/* An optional field is absent if it is empty, 0 or false. A decoded message owns its lists.
 * change.h, replication.h, coordination.h and berkeley.h explain the fields. */
struct chat_message {
    enum chat_service service;
    enum chat_encoding encoding; /* an answer uses the encoding of its request */

    int64_t timestamp_ms, clock; /* in every message */
    struct text request_id;      /* a UUID; the same in every retry and in the answer */
    struct text token;           /* the answer to a login has it; later requests repeat it */

    struct text user, channel, source, receiver, password;
    struct text message;   /* the text; in an answer, the reason of a refusal */
    int64_t limit, before; /* history: at most `limit` messages with a seq below `before` */
    struct text after;     /* users, channels: start after this name */
    struct text after_id;  /* the request id of the previous message in a topic: see rules/reader.c */

    enum chat_status status;
    struct text description;
    struct text outcome; /* a refused write: CHAT_NOT_DONE or CHAT_POSSIBLY_DONE */
    struct chat_names users, channels;
    bool more;                   /* another page of names follows */
    struct change_list messages; /* a history: publications and private messages */

    int64_t time, round, add; /* Berkeley's rounds; `time` and `add` are milliseconds */
    struct text election;     /* "OK" */
    struct text coordinator;  /* a server's name */
    struct text name;
    int64_t rank;
    struct chat_ranks list;

    int64_t to_rank; /* the server that the sender wants to reach */
    int64_t from, epoch, seq, last_epoch, committed, ack_ms, after_seq, after_epoch; /* of the replication */
    int64_t lacked_seq, generation, to_generation, list_digest;
    bool counted, whole;
    int64_t idle_epoch, idle_seq, idle_set; /* the lowest bit of `idle_set` is the first server */
    int64_t timeout_ms;                     /* of a list: see struct coordination_message */
    struct change_list changes;

    struct text chat_id;      /* between servers; see identity.h */
    int64_t standing;         /* a greeting: an enum chat_standing */
    int64_t waits_for;        /* a greeting: a set of servers, like `idle_set` */
    bool has_broker, blocked; /* a greeting; see server_links.c */

    enum change_type type; /* only in an item of `changes`, as are the next three */
    struct text target, body;
    bool majority;

    struct buffer unpacked; /* a JSON message as MessagePack; the texts point into it */
};

const char *chat_service_name(enum chat_service service);

/* Decodes at most `limit` bytes into a message that is zeroed or was decoded before. The texts point into
 * `bytes` or `unpacked`. They are valid until the next decode or chat_message_free.
 *
 * Errors name the field: ERROR_TOO_LONG, ERROR_NOT_MESSAGEPACK, ERROR_NOT_JSON, ERROR_NOT_UTF8,
 * ERROR_FIELD_MISSING, ERROR_FIELD_TYPE, ERROR_FIELD_VALUE. The message then keeps only the fields for
 * chat_message_refusal: the encoding, the service (or SERVICE_ERROR) and a valid request id. */
int chat_message_decode(struct chat_message *message, enum chat_direction direction, struct text bytes,
                        size_t limit, struct error *error);

/* Appends the message to `out`. ERROR_TOO_LONG: it exceeds `limit`, and `out` is unchanged. */
int chat_message_encode(const struct chat_message *message, enum chat_direction direction,
                        enum chat_encoding encoding, size_t limit, struct buffer *out, struct error *error);

void chat_message_free(struct chat_message *message);

/* Returns true for a request with which a client looks for missed messages, and for the answer to it. */
bool chat_message_is_check(const struct chat_message *message);

/* Return an answer with the service, the encoding and the id of the request. The texts are not copied. */
struct chat_message chat_message_answer(const struct chat_message *request, enum chat_status status);
struct chat_message chat_message_refusal(const struct chat_message *request, const char *reason);

#endif
