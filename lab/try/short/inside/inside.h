/* This folder is linked with the student's short.c, and runs in each of its processes. It replaces:
 *
 *     loop.c      libuv's loop, timers and standard input
 *     group.c     common/short/broker.c and common/short/multicast.c
 *     zeromq.c    ZeroMQ
 *     system.c    the C library's clock and random numbers, which would make a run unrepeatable
 *     files.c     its calls for files, between which a process can be killed
 *     heap.c      malloc and free
 *     missing.c   the calls that the simulation cannot run
 *
 * The other files of common/short/ are the real ones. inside.c talks to the engine. */
#ifndef ORDEM_SHORT_INSIDE_H
#define ORDEM_SHORT_INSIDE_H

#include "lab/try/short/mailbox.h"

#include <cjson/cJSON.h>

/* The script `compile` finds the names that begin with __wrap_, and makes the linker send the short program's
 * calls to them. They need no prototypes. */
#pragma GCC diagnostic ignored "-Wmissing-prototypes"

extern struct short_incarnation inside_incarnation;

/* ---- inside.c ---- */

/* Both end the process, and the report names the student's line. After a mistake of the program, the run
 * fails. If the simulation lacks something, the program gets no verdict. */
[[noreturn]] void inside_refuse(const char *mistake);
[[noreturn]] void inside_give_up(const char *remedy);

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

/* Reports an act without an effect, if the run has a trace. */
void inside_remark(struct act act, const void *bytes);

/* Call it after a call that has changed a file. The process may be killed here. */
void inside_after_file_call(const char *call);

/* Ends this step, and waits for the event of the next one. */
const struct step_event *inside_await_event(uint64_t timer_due_us);

/* Passes the message of an ON_MESSAGE to its listener. */
void inside_receive(const struct step_event *event);

/* ---- system.c ---- */

void inside_fill_randomly(void *bytes, size_t size);

#endif
