/* This folder is linked with the student's short.c, and runs in each of its processes. It replaces:
 *
 *     loop.c      libuv's loop, timers and standard input
 *     group.c     common/short/broker.c and common/short/multicast.c
 *     zeromq.c    ZeroMQ
 *     system.c    the calls of the C library that would make a run unrepeatable
 *
 * The other files of common/short/ are the real ones. inside.c talks to the engine. */
#ifndef ORDEM_SHORT_INSIDE_H
#define ORDEM_SHORT_INSIDE_H

#include "lab/sim/short/mailbox.h"

#include <cjson/cJSON.h>

extern struct short_life inside_life;

/* ---- inside.c ---- */

/* Ends the process, because the simulation cannot do what it asks for. The report names the student's line.
 */
_Noreturn void inside_refuse(const char *reason);

/* Gets a message for a listener, with the `context` of inside_listen. */
typedef void inside_receiver(void *context, const char *bytes, size_t length, unsigned request);

/* Makes the engine pass the messages for an address to `receive`. Addresses with one `context` are one
 * listener, which gets each message once. */
void inside_listen(const char *address, inside_receiver *receive, void *context);
void inside_stop_listening(const void *context);

/* Returns the JSON of a message, which the caller frees. Refuses a message that has none. */
char *inside_print(const cJSON *message);

/* Reports an ACT_SEND or an ACT_DELIVER. The process may be killed just before or just after it. */
void inside_output(struct act act, const char *bytes);

/* Ends this step, and waits for the event of the next one. */
const struct step_event *inside_await_event(uint64_t timer_due_us);

/* Passes the message of an ON_MESSAGE to its listener. */
void inside_receive(const struct step_event *event);

/* ---- system.c ---- */

void inside_fill_randomly(void *bytes, size_t size);

#endif
