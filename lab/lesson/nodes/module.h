/* The functions between a WebAssembly module of the lesson and ui/lesson/cluster.js, which is the module's
 * network and its clients. Processes count from 0: three nodes, and then the broker or the sequencer. */
#ifndef ORDEM_PAGE_LESSON_MODULE_H
#define ORDEM_PAGE_LESSON_MODULE_H

#include "lab/lesson/nodes/linkage.h"

#define LESSON_NODES 3

enum lesson_message {
    LESSON_UPKEEP,  /* a heartbeat, a check of the member list, or a learner's request for votes */
    LESSON_UPDATE,  /* a write for a replica; in Paxos, an accept */
    LESSON_FORWARD, /* a write for the broker or the sequencer */
    LESSON_PREPARE,
    LESSON_PROMISE,
    LESSON_VOTE,
    LESSON_REFUSAL,
};

/* An event has a write's digit and its number, unless its comment says otherwise. */
enum lesson_event {
    LESSON_HOLDS,
    LESSON_DELIVERS,   /* with the digit 0, the number changes nothing */
    LESSON_REFUSES,    /* only a digit: the node does not take this write from its client */
    LESSON_ANSWERS,    /* the node tells the client that this write is done */
    LESSON_LEADS,      /* neither */
    LESSON_STEPS_DOWN, /* neither */
    LESSON_PROMISES,   /* the number is a ballot */
};

EXPORT(start) void lesson_start(void);

/* A client sends a write with this value to a node. The page chooses its key. */
EXPORT(write) void lesson_write(int node, int digit);

EXPORT(receive) void lesson_receive(int process, void *message);

/* Only Paxos has the next three. The timeout of this node's proposer fires. */
EXPORT(timeOut) void lesson_time_out(int node);

/* If this node's learner knows that it is behind, it asks the acceptors for their votes. */
EXPORT(catchUp) void lesson_catch_up(int node);

/* Removes the earlier votes from a promise that is in transit. */
EXPORT(emptyPromise) void lesson_empty_promise(void *message);

/* The imports must not call the module. `digit` and `seq` describe the message's write, or the last one that
 * a promise reports. Without a number, `seq` is below 1. Only Paxos has a `ballot` above 0. */
IMPORT(send)
void lesson_send(int from, int to, enum lesson_message kind, void *message, int digit, int seq, int ballot);

IMPORT(note) void lesson_note(int process, enum lesson_event event, int digit, int number);

/* builder/lesson_code.js puts a call before each statement that the lesson shows. */
IMPORT(mark) void lesson_mark(int line);

#endif
