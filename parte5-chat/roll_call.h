/* Tells the broker whether every connected server recognises a repeated request (wire/ticket.h).
 *
 * A DEALER socket sends to its peers in turn. It cannot choose one, and does not say which one has answered.
 * So the broker calls the roll: with N servers connected, it sends N harmless reads in a row, and counts the
 * tickets that return with a mark. This module only does the counting. */
#ifndef ORDEM_CHAT_ROLL_CALL_H
#define ORDEM_CHAT_ROLL_CALL_H

#include "common/net/zmq/zmq_peers.h"

/* Initialise with zeros. */
struct roll_call {
    struct zmq_connections seen; /* at the last update */
    int64_t connected;           /* the number of servers */
    int64_t confirmed;           /* at least this many of them recognise repetitions */
    uint64_t number;             /* rises whenever a server connects or disconnects */
    bool is_called;              /* the roll was called under this number */
    int64_t replies;             /* the marked answers to that call */
};

/* Counts new and closed connections. Returns true if the last confirmed server may have left. */
bool roll_call_update(struct roll_call *roll, struct zmq_connections now);

/* Counts an answer with a mark: to the roll call, or to a client's request. `number` is that of the roll when
 * the request was sent. */
void roll_call_count(struct roll_call *roll, uint64_t number, bool is_reply_to_call);

/* True if there are servers, and all are confirmed. */
bool roll_call_is_complete(const struct roll_call *roll);

#endif
