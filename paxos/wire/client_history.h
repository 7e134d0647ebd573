/* A ring of the latest answers, notifications or log lines that a client has received. */
#ifndef ORDEM_PAXOS_CLIENT_HISTORY_H
#define ORDEM_PAXOS_CLIENT_HISTORY_H

#include "common/base/buffer.h"
#include "common/json/document.h"

#define HISTORY_MAX 512

/* The latest JSON items of a sequence, numbered from 1. Initialise with zeros. */
struct client_history {
    struct buffer items[HISTORY_MAX]; /* a ring, by number */
    uint64_t count;                   /* the number of the last item */
};

/* Copies the item. */
void client_history_add(struct client_history *history, struct text json);

/* Returns {"next":…,"items":[…]} with the last `most` items after number `after`. `next` is the `after` for
 * the next call. An `after` above the last number comes from before a restart, and counts as 0. */
cJSON *client_history_page(const struct client_history *history, uint64_t after, size_t most);

#endif
