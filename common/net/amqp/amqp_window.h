/* Bookkeeping of publishes and acknowledgements. Pure. */
#ifndef ORDEM_AMQP_WINDOW_H
#define ORDEM_AMQP_WINDOW_H

#include "common/base/text.h"

#include <stddef.h>
#include <stdint.h>

/* ---- publishes ---- */

/* At most `size` publishes are sent and unconfirmed; the others wait in order. After a disconnect, the sent
 * ones return to the front of the queue.
 *
 * The broker rejects a bad publish by closing the channel, without naming it. The window then resends the
 * unconfirmed ones one at a time to find it. */

/* One publish, with a copy of its texts. */
struct amqp_job {
    struct amqp_job *prev, *next;
    struct amqp_publish *publish;
    uint64_t tag;       /* set when the job is sent */
    unsigned waited_ms; /* how long it has been the oldest sent job */
    int code;           /* set when the job is done */
    size_t size;        /* bytes, including the texts */
    struct text exchange, routing_key, reply_to, body;
};

/* Initialise with zeros, except for `size`. The owner appends jobs to `waiting`, and takes them from `done`
 * (utlist). */
struct amqp_window {
    unsigned size;
    struct amqp_job *waiting, *sent, *done;
    uint64_t last_tag;
    size_t suspects; /* number of jobs to send one at a time */
};

/* Returns a job for the caller to free. */
struct amqp_job *amqp_job_new(struct text exchange, struct text routing_key, struct text reply_to,
                              struct text body);

/* Marks the next job as sent and returns it. nullptr if there is none or the window is full. */
struct amqp_job *amqp_window_send(struct amqp_window *window);

/* Completes the job with `tag`, or with `multiple` all jobs up to it. `code` is 0 for a confirm. */
void amqp_window_confirm(struct amqp_window *window, uint64_t tag, bool multiple, int code);

/* Lets time pass. Returns how long the oldest sent job has waited for its confirm, or 0 if there is none. A
 * job waits from the moment at which it becomes the oldest. */
unsigned amqp_window_wait(struct amqp_window *window, unsigned elapsed_ms);

/* Requeues the sent jobs after a disconnect. `blamed`: one of them caused it. */
void amqp_window_rewind(struct amqp_window *window, bool blamed);

/* Completes all waiting jobs with `code`. */
void amqp_window_fail(struct amqp_window *window, int code);

/* ---- acknowledgements ---- */

/* One basic.ack with `multiple` covers all earlier deliveries. So it may replace the single acknowledgements
 * only for a delivery that is the oldest unacknowledged one. */

enum amqp_ack { AMQP_ACK_NONE, AMQP_ACK_SINGLE, AMQP_ACK_MULTIPLE };

/* The unacknowledged deliveries of a connection. Initialise with zeros. */
struct amqp_acks {
    struct amqp_unacked *by_tag; /* uthash, oldest first */
};

void amqp_acks_expect(struct amqp_acks *acks, uint64_t tag);

/* Returns how to acknowledge a delivery: not at all if that has happened before. */
enum amqp_ack amqp_acks_settle(struct amqp_acks *acks, uint64_t tag);

void amqp_acks_clear(struct amqp_acks *acks);

#endif
