/* A client's incoming posts: connects the reader (rules/reader.c) to the proxy and to the history. */
#ifndef ORDEM_CHAT_FEED_H
#define ORDEM_CHAT_FEED_H

#include "parte5-chat/client/session.h"
#include "parte5-chat/rules/reader.h"

#define FEED_PROXY "127.0.0.1:5558" /* the default of PROXY */

struct chat_feed {
    struct chat_session *session; /* has the process and the token; not owned */
    struct reader reader;

    struct zmq_socket publications; /* ZMQ_SUB at the proxy: [topic][publication] */
    uint64_t proxy_due_ms;          /* a proxy that is still missing at this time is reported */
    uint64_t proxy_losses;          /* the lost connections to it that were seen so far */
    bool reported_proxy;            /* the user was told that it is missing */
    struct error unshown;           /* why the last unreadable publication was not shown */

    /* ZMQ_DEALER at the broker. It is not the session's socket, so a fetch never delays a command. */
    struct zmq_socket pages;
    struct uuid request_id; /* of the page that is wanted; the same in every retry */
    unsigned attempts;      /* to get that page; 0 while none is wanted */
    uint64_t retry_at_ms;
    bool reported_delay; /* the user was told that posts wait for that page */

    void (*on_post)(struct chat_feed *, const struct change *post);
    void (*on_notice)(struct chat_feed *, const char *sentence);
};

/* Reads PROXY and BROKER, and connects, or exits. The caller has set the callbacks. */
void feed_open(struct chat_feed *feed, struct chat_session *session);

/* Subscribes to a channel, or to a user's private messages. `answer` has accepted the join or the login. */
void feed_subscribe(struct chat_feed *feed, struct text name, const struct chat_message *answer);
void feed_unsubscribe(struct chat_feed *feed, struct text name);
bool feed_is_subscribed(const struct chat_feed *feed, struct text name);

void feed_tick(struct chat_feed *feed, uint64_t now_ms);

/* Call it after the loop has ended. */
void feed_free(struct chat_feed *feed);

#endif
