/* Replaces the acceptors of a stopped cluster. See succession.c for the rule. */
#ifndef ORDEM_PAXOS_SUCCESSION_H
#define ORDEM_PAXOS_SUCCESSION_H

#include "paxos/rules/acceptor.h"

#define SUCCESSION_TURNS 2

/* An acceptor that takes part in a change. */
struct heir {
    struct acceptor acceptor; /* read from its disk */
    bool was_member;          /* named in --from */
    bool stays;               /* named in --to */
    bool gives;               /* its state goes into the merged state; succession_judge sets this */
};

enum succession {
    SUCCESSION_READY,
    SUCCESSION_DONE,    /* the disks named in --to are the members already */
    SUCCESSION_FOREIGN, /* a disk has a history, and is not known to be an old member's */
    SUCCESSION_FEW,     /* the disks include no majority of the old members */
    SUCCESSION_EMPTY,   /* there is no history: a new cluster needs no change */
};

/* Checks the change. With SUCCESSION_READY, `all` is the state for every disk, and the caller frees it. With
 * SUCCESSION_FOREIGN, `culprit` is the index of the disk. */
enum succession succession_judge(struct heir *heirs, size_t count, struct acceptor *all, size_t *culprit);

/* Disks must be written in the order of their turns, from 0 to SUCCESSION_TURNS. */
unsigned succession_turn(const struct heir *heir);

/* Returns the records that replace the content of every disk. */
void succession_record(const struct acceptor *all, struct paxos_actions *out);

#endif
