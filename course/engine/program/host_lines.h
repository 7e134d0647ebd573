/* The lines between the host and the student's program: writes events, reads answers, and reports a program
 * that gives none. Only host.c includes this file. */
#ifndef ORDEM_ENGINE_HOST_LINES_H
#define ORDEM_ENGINE_HOST_LINES_H

#include "course/engine/program/host.h"

/* The members of an event that only a library gets. A zero is not written.
 *
 * With "ticks", a library adds ["more"] to a step that only sets a timer and prints, and fires the timer
 * again. With "lines", it adds actions such as ["line","raft.py:12"]. */
struct host_hints {
    int copy;         /* which of the program's copies of nodes gets the event */
    uint64_t number;  /* the event begins in this state */
    int ticks;        /* an idle timer may fire so many times */
    bool wants_lines; /* the answer names the lines that run */
};

/* A program that speaks the protocol itself may refuse members that it does not know. */
static inline bool host_has_library(const struct host *host)
{
    return host->solution->language != LANGUAGE_UNKNOWN;
}

static inline bool host_sends_clock(const struct host *host)
{
    return host_has_library(host) || host->has_asked_for_clock;
}

/* Starts the node's program, unless it runs. Returns false after a fatal error. */
bool host_start(struct host *host, int node);

/* The program gets the line with the next host_read. */
void host_write(struct host *host, int node, struct node_event event, struct host_hints hints);

/* Reads the answer to `event`, and its state number or 0. Returns nullptr after a fatal error. */
const struct reaction *host_read(struct host *host, int node, struct node_event event, uint64_t *number);

/* Adds the event to the details of the fatal error. */
void host_quote_event(struct host *host, int node, struct node_event event);

#endif
