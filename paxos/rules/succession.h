/* Replaces the acceptors of a stopped cluster. See succession.c for the rule. */
#ifndef ORDEM_PAXOS_SUCCESSION_H
#define ORDEM_PAXOS_SUCCESSION_H

#include "paxos/rules/acceptor.h"

#define SUCCESSION_TURNS 2

/* The disk of an old or a new member. */
struct change_disk {
    struct acceptor acceptor; /* the content of the disk */
    bool was_member;          /* named in --from */
    bool stays;               /* named in --to */
    bool is_merged;           /* its state goes into the merged state; succession_judge sets this */
};

enum succession {
    SUCCESSION_READY,
    SUCCESSION_DONE,    /* the disks named in --to are the members already */
    SUCCESSION_FOREIGN, /* a disk has a history, and is not known to be an old member's */
    SUCCESSION_FEW,     /* the disks include no majority of the old members */
    SUCCESSION_EMPTY,   /* there is no history: a new cluster needs no change */
};

/* Checks the change. With SUCCESSION_READY, `all` is the state for every disk, and the caller frees it. With
 * SUCCESSION_FOREIGN, `foreign` is the index of the disk. */
enum succession succession_judge(struct change_disk *disks, size_t count, struct acceptor *all,
                                 size_t *foreign);

/* Disks must be written in the order of their turns, from 0 to SUCCESSION_TURNS. */
unsigned succession_turn(const struct change_disk *disk);

/* Returns the records that replace the content of every disk. */
void succession_record(const struct acceptor *all, struct paxos_actions *out);

#endif
