/* Private to the runs of the chat: their steps (chat.c), the clients (chat_clients.c), and the choice of the
 * steps (chat_choice.c). */
#ifndef ORDEM_SHORT_CHAT_H
#define ORDEM_SHORT_CHAT_H

#include "lab/try/short/world.h"

#define CLIENTS 2
#define SETTLED (8000 * MS) /* after a start, until a server must have all posts */

/* The kinds of a struct cluster_step. */
enum {
    DO_POST,          /* the client `from` types a post, and sends it */
    DO_RECEIVE,       /* the oldest message for the server `to` arrives */
    DO_WAIT,          /* `message` milliseconds pass */
    DO_AWAIT,         /* time passes until all posts are acknowledged */
    DO_KILL,          /* the server `to` is killed, and at the level restart also the others */
    DO_SCHEDULE_KILL, /* the same, within the next step; `message` is the event's `dies_at` */
    DO_CUT,           /* the server `to` is cut off */
    DO_HEAL,          /* the dead servers start again, and the cut ends */
    DO_POST_AGAIN,    /* the user of the first post types its text again */
};

/* ---- chat.c ---- */

/* Takes a step, and appends it to the run. An impossible step does nothing. Returns true if the kill
 * scheduled before it has killed a server. */
bool chat_take(struct cluster_step step);

/* True if the level allows a kill now. */
bool chat_may_kill(void);

/* Call it after each step of a server. */
void chat_after_step(unsigned server, enum step_end end);

/* ---- chat_clients.c ---- */

void clients_begin(void);

/* Gets the servers' acts, and judges their answers. */
void clients_on_act(unsigned server, const struct act *act, struct text bytes);

/* Returns the server that gets the next request, or NO_PROCESS if none is connected to the broker. */
unsigned clients_next_server(void);

/* A client waits for one answer at a time. The last post is kept for the end of the run. */
bool clients_can_post(unsigned client);
void clients_post(unsigned client);
void clients_ask_for_history(const char *channel);

/* One post of a run may repeat a text, once all requests have their answers. */
bool clients_can_post_again(void);

/* The user of the first or of the last post types its text again. Returns its channel. */
enum repeated_post { REPEAT_FIRST, REPEAT_LAST };
const char *clients_post_again(enum repeated_post which);

/* Returns the time at which a client asks again, or NO_TIMER if all have their answers. */
uint64_t clients_next_asking_us(void);
void clients_ask_again(void);

/* Fails the run, because a request has got no OK. */
void clients_fail_with_stall(void);

/* ---- chat_choice.c ---- */

/* Chooses the steps of a new run from its seed, and takes them. */
void chat_choose(void);

#endif
