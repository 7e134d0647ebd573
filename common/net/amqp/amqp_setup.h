/* Private to this folder: runs the steps of a link on a new session, and then keeps its locks and queues. */
#ifndef ORDEM_AMQP_SETUP_H
#define ORDEM_AMQP_SETUP_H

#include "common/net/amqp/amqp_session.h"

/* The channel that publishes and consumes. Steps use other channels, because a refusal closes a channel. */
#define AMQP_MAIN_CHANNEL 1

struct amqp_setup;

/* Goes on after a wait. Returns 0, or ERROR_BROKER to end the session. */
typedef int amqp_then_fn(struct amqp_setup *);

/* The one thing that the setup waits for: an answer or a time-out. */
struct amqp_wait {
    amqp_channel_t channel;
    amqp_method_number_t answer;
    amqp_then_fn *on_answer;
    int refusal; /* a reply code that is no failure */
    amqp_then_fn *on_refusal;
    unsigned waited_ms, limit_ms;
    amqp_then_fn *on_timeout;
};

/* The state of an AMQP_LOCK step with quorum queues. */
struct amqp_lock {
    bool held;
    bool asked;         /* a token has not come back yet */
    unsigned waited_ms; /* how long the token has been under way */
};

struct amqp_setup {
    /* The owner sets these once. */
    struct amqp_session *session;
    struct amqp_step *steps;
    struct amqp_lock *locks; /* one for each step */
    size_t step_count;
    void (*on_note)(struct amqp_setup *, const char *message); /* for the log */
    void (*on_ready)(struct amqp_setup *);                     /* the main channel is open, in confirm mode */

    bool queue_made;              /* see amqp_connection_state; the owner clears it */
    const char *held_lock;        /* the same */
    bool is_queue_taken;          /* the same */
    bool old_connection_may_live; /* the broker may not have noticed its end; the owner sets this */

    /* Private. */

    size_t step;            /* the index of the current step */
    amqp_channel_t channel; /* the current channel for steps */
    bool has_lock_channel;
    struct amqp_wait wait;
    const amqp_method_t *answer; /* valid during on_answer */
    uint32_t unread;             /* AMQP_LOOK: deliveries that are still to come */
    bool looked;                 /* AMQP_LOOK: all deliveries have come */
    unsigned look_ms;            /* AMQP_LOOK: how long the queue has had a consumer */
    unsigned renewed_ms;         /* time since the link last published its tokens */
    unsigned checked_ms;         /* time since the link last checked its queues */
};

/* Call amqp_setup_reset before the session opens, and amqp_setup_begin after its login. */
void amqp_setup_reset(struct amqp_setup *setup);
int amqp_setup_begin(struct amqp_setup *setup);

/* Calls on_ready at once. The owner does that if a delivery arrives before the broker has confirmed the last
 * consumer. */
void amqp_setup_finish(struct amqp_setup *setup);

/* Handles a method that is neither a delivery for the owner nor a confirm. */
int amqp_setup_receive(struct amqp_setup *setup, amqp_channel_t channel, const amqp_method_t *method);

/* The broker has closed a channel that publishes or consumes. Sets the session's error, and returns it. */
int amqp_setup_refused(struct amqp_setup *setup, const amqp_method_t *close);

/* True if the owner must treat deliveries on this channel as those of AMQP_LOOK. It calls amqp_setup_looked
 * after each. */
bool amqp_setup_is_looking(const struct amqp_setup *setup, amqp_channel_t channel);
int amqp_setup_looked(struct amqp_setup *setup);

/* Returns the index of the step that a delivery belongs to, or -1. */
int64_t amqp_setup_find_step(const struct amqp_setup *setup, const amqp_basic_deliver_t *deliver);

/* Checks the time-outs of the steps. Call it periodically until on_ready. */
int amqp_setup_tick(struct amqp_setup *setup, unsigned elapsed_ms);

/* Renews and checks the locks. Call it periodically after on_ready. `blocked`: the broker takes no publishes
 * for now. */
int amqp_setup_keep_locks(struct amqp_setup *setup, unsigned elapsed_ms, bool blocked);

/* Asks whether the consumed queues still exist; if one does not, amqp_setup_receive fails. Call it
 * periodically after on_ready. */
void amqp_setup_check_queues(struct amqp_setup *setup, unsigned elapsed_ms);

/* Returns a channel that the setup does not use. Valid from on_ready on. */
amqp_channel_t amqp_setup_free_channel(const struct amqp_setup *setup);

#endif
