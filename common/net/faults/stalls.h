/* Streams on a bad network. A stream never loses, duplicates or reorders a message. Instead, a delay stalls
 * all later messages of the same sender. A loss stalls them until the retransmission, and a partition until
 * it heals.
 *
 * A transport calls stalls_decide for each message, and stalls_add if the message must wait. */
#ifndef ORDEM_STALLS_H
#define ORDEM_STALLS_H

#include "common/net/faults/faults.h"

#include <uv.h>

#define STALLS_RETRANSMIT_MS 200 /* TCP's shortest retransmission time-out (Linux; RFC 6298 asks for 1 s) */

/* A stalled message; embedded in the transport's own structure. */
struct stalled {
    struct stalled *prev, *next;
    uint64_t due_ms;      /* uv_now of the delivery, unless earlier messages are still stalled */
    uint64_t patience_ms; /* uv_now at which on_late is called */
};

struct stalled_stream;

/* All incoming streams of one receiver. */
struct stalls {
    struct faults *faults;
    struct stalled_stream *streams; /* a list of the streams with stalled messages; owned */
    uv_timer_t timer;

    void (*on_due)(struct stalls *, struct stalled *);  /* hands a message back for delivery */
    void (*on_late)(struct stalls *, struct stalled *); /* hands back a timed-out message; may be nullptr */
};

/* The fate of the next message of a stream. */
struct stall {
    const char *fault; /* for the log: "delay", "loss", "partition", or nullptr */
    int64_t delay_ms;  /* -1 during a partition */
    uint64_t due_ms;   /* uv_now at which the delay ends */
    bool overtaken;    /* the sender's next message must arrive first */
};

/* The owner sets the callbacks before this call. It may change `faults` at any time. */
void stalls_open(struct stalls *stalls, uv_loop_t *loop, struct faults *faults);

/* Decides the fate of the next message from `sender`. True if it is delayed, or its stream is stalled. */
bool stalls_decide(struct stalls *stalls, struct text sender, struct stall *stall);

void stalls_add(struct stalls *stalls, struct text sender, struct stalled *stalled, uint64_t due_ms);

/* The newest stalled message of a sender, or nullptr. */
struct stalled *stalls_last(const struct stalls *stalls, struct text sender);

/* Delivers the messages that are due. Call it after `faults` has changed. */
void stalls_release(struct stalls *stalls);

/* Removes the oldest message of any stream. nullptr if there is none. */
struct stalled *stalls_take(struct stalls *stalls);

/* Call it after stalls_take has removed all messages. */
void stalls_close(struct stalls *stalls);

#endif
