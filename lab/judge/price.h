/* The messages that a run cost, as far as its logs count them. A message counts once for each receiver, and a
 * broker is a receiver too. */
#ifndef ORDEM_PRICE_H
#define ORDEM_PRICE_H

#include "lab/history/history.h"

#define PRICE_ROWS_MAX 6
#define PRICE_UNLOGGED (-1)

/* How the members of a part exchange messages. That decides what their logs contain. */
enum transport { TRANSPORT_UNKNOWN, TRANSPORT_DATAGRAMS, TRANSPORT_BROKER, TRANSPORT_PAXOS, TRANSPORT_CHAT };

struct price_row {
    const char *title; /* untranslated */
    int64_t messages;  /* or PRICE_UNLOGGED */
};

struct price {
    enum transport transport;
    struct price_row members[PRICE_ROWS_MAX]; /* the messages between the members, by their way */
    size_t member_count;
    int64_t total;                            /* their sum, or PRICE_UNLOGGED if one of them is */
    struct price_row clients[PRICE_ROWS_MAX]; /* the messages from and to clients */
    size_t client_count;
    bool is_partial; /* some process ended without logging its count */
};

struct price price_of(const struct history *history);

#endif
