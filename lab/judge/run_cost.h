/* The messages that a run cost, as far as its logs count them. A message counts once for each receiver, and a
 * broker is a receiver too. */
#ifndef ORDEM_RUN_COST_H
#define ORDEM_RUN_COST_H

#include "lab/judge/history/history.h"

#define COST_ROWS_MAX 6
#define COST_UNLOGGED (-1)

/* How the members of a part exchange messages. That decides what their logs contain. */
enum transport { TRANSPORT_UNKNOWN, TRANSPORT_DATAGRAMS, TRANSPORT_BROKER, TRANSPORT_PAXOS, TRANSPORT_CHAT };

struct cost_row {
    const char *title; /* untranslated */
    int64_t messages;  /* or COST_UNLOGGED */
};

struct run_cost {
    enum transport transport;
    struct cost_row members[COST_ROWS_MAX]; /* the messages between the members, by their way */
    size_t member_count;
    int64_t total;                          /* their sum, or COST_UNLOGGED if one of them is */
    struct cost_row clients[COST_ROWS_MAX]; /* the messages from and to clients */
    size_t client_count;
    bool is_partial; /* some process ended without logging its count */
};

struct run_cost run_cost_of(const struct history *history);

#endif
