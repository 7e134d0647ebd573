/* What the notes below the guide's table say: which number the simulated network has delayed, which other
 * processes have delivered a write, and which process numbers the writes. No verdict depends on them.
 * Initialise each struct with zeros. */
#ifndef ORDEM_REPLICA_NOTES_H
#define ORDEM_REPLICA_NOTES_H

#include "common/base/recent.h"
#include "common/config.h"
#include "lab/judge/logs/log_record.h"

#define DELAYS_KEPT 64 /* numbers that wait in the simulated network, at each replica */
#define GUESTS_KEPT 8  /* names; the last one, "…", stands for all further guests */

/* The numbers that wait in the simulated network on their way to one replica. */
struct delays {
    int64_t seqs[DELAYS_KEPT]; /* each number is stored at its remainder */
};

/* These two count the replica's lines `fault` and `receive`. */
void delays_add_fault(struct delays *delays, const struct log_record *line);
void delays_add_arrival(struct delays *delays, const struct log_record *line);

/* Returns the number after `highest_seq`, if it is delayed and precedes `held_seq`. Else 0. */
int64_t delays_find_due(const struct delays *delays, int64_t highest_seq, int64_t held_seq);

/* A guest is a process that delivers, but is not one of the watched replicas. */
struct guests {
    char names[GUESTS_KEPT][CONFIG_NODE_ID_MAX + 1];
    struct recent writes; /* private: the ids that they have delivered, each with a bit for each guest */
};

void guests_add_delivery(struct guests *guests, struct text name, struct recent_key id);

/* Returns a bit for each index of `names` whose process has delivered the write with this id. */
unsigned guests_find(const struct guests *guests, struct recent_key id);

void guests_free(struct guests *guests);

/* The first process that has sent a command with a number. */
struct numberer {
    char name[CONFIG_NODE_ID_MAX + 1]; /* "" if there is none */
    bool has_rival;                    /* another process has done so, too */
};

/* Counts a process that has sent a command with a number. */
void numberer_add(struct numberer *numberer, struct text name);

#endif
