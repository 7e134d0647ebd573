/* The state of a server with COORDINATION=lease. Only these files see it:
 *
 *     server_shared.c  the mode's functions (struct server_mode)
 *     server_volume.c  finds the volume at the start */
#ifndef ORDEM_CHAT_SERVER_SHARED_H
#define ORDEM_CHAT_SERVER_SHARED_H

#include "parte5-chat/disk/volume.h"
#include "parte5-chat/rules/lease.h"
#include "parte5-chat/server/server.h"

/* A new leader reads the volume in another thread, so that it can renew its lease meanwhile. */
struct takeover {
    uv_work_t work; /* its `data` is the server */
    bool busy;
    int64_t epoch; /* the new one */

    /* Owned by the thread while `busy` is set. */
    struct chat_store store;
    struct chat chat;
    int code;
    struct error error;
};

/* A server's knowledge of the identity of the shared volume. */
struct volume_search {
    struct zmq_socket proxy;  /* ZMQ_XPUB at the proxy: [the id, or the question for it] */
    bool proxy_listens;       /* the proxy has subscribed to the volume's id */
    bool proxy_answered;      /* the proxy has sent the id, or that it knows none */
    char id[UUID_LENGTH + 1]; /* empty until it is known */
    uint64_t next_round_ms;
    unsigned rounds;         /* since the start */
    unsigned disputed_until; /* until this round, the proxy's objection to the id holds */
};

struct shared_state {
    struct volume_search volume;
    uint64_t foreign_ms; /* how long the proxy has named another volume */

    struct lease lease;
    int64_t yielded_epoch; /* the last lease that it gave up for lack of the broker; else 0 */
    struct takeover takeover;
    uint64_t next_links_ms; /* when the leader renews the links to its files */

    struct lock_file lock;
    bool lock_failed;               /* the last operation on leader.lock failed */
    struct coordination lock_retry; /* the operation to try after a failure */
    struct log_limit lock_failures;
    struct log_condition problem; /* the last failure of the volume */
};

/* ---- server_volume.c ---- */

/* Waits for the chat's volume, or creates it, and opens `lock`. Returns the folder, or nullptr if the server
 * must stop first. Exits after an error. */
const char *server_open_volume(struct server *server);

/* Repeats the volume's id to the proxy. Returns false while the proxy may know another volume, and exits if
 * that lasts. */
bool server_confirm_volume(struct server *server, uint64_t passed_ms);

#endif
