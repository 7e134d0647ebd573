/* The fatal errors of a student's program that gives no usable answer. Only host.c includes this file. */
#ifndef ORDEM_ENGINE_HOST_ERRORS_H
#define ORDEM_ENGINE_HOST_ERRORS_H

#include "lab/engine/program/host.h"

/* Reports a program that has ended, loops, waits, or writes too much. */
void host_refuse_silence(struct host *host, struct dialogue *program, enum dialogue_status status);

/* Returns false after it has reported a reaction that is stuck in an endless loop. */
bool host_accepts(struct host *host, const struct reaction *reaction);

/* Adds the event to the details of the fatal error. */
void host_quote_event(struct host *host, int node, struct node_event event);

#endif
