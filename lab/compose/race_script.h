/* The experiment of the Compose demo. Two writes race, and a third one then shows what sets the part apart.
 *
 * Each fault adds lines to the terminal of `docker compose up`. So the lab stages only the faults that the
 * result needs, and turns off those of the group's own NET_… variables meanwhile. */
#ifndef ORDEM_RACE_SCRIPT_H
#define ORDEM_RACE_SCRIPT_H

#include "lab/compose/excerpt.h"
#include "lab/compose/readiness.h"
#include "lab/compose/tally.h"
#include "lab/compose/writer.h"
#include "lab/plan/faults_file.h"
#include "lab/plan/patience.h"
#include "lab/run/held.h"
#include "lab/run/run_host.h"

#define RACE_ANSWERS "clients.txt" /* in the folder `out` */

/* The situation that the lab stages for the third write. */
enum race_sequel {
    SEQUEL_NONE,     /* there is no third write */
    SEQUEL_LOSS,     /* the network loses its packet for the last replica */
    SEQUEL_FOLLOWER, /* a client sends it to the last replica, which is a follower */
    SEQUEL_FAILOVER  /* it is sent after a partition has deposed the leader */
};

struct race {
    const struct part_plan *plan;
    const char *folder; /* the group's */
    const char *out;
    char **names; /* of all replicas, whether they run or not */
    size_t name_count;
    const char *targets[RACE_REPLICAS_MAX]; /* where a client reaches each of them */
    size_t target_count;
    struct arguments members; /* the replicas, and all others */
    struct run_host host;
    struct group_log log;
    struct readiness readiness;
    bool cannot_order; /* the sequencer, the leader of Parte 4, or the majority of Paxos is down */

    /* The results. */

    struct excerpt_period period; /* zeroed before the race */
    struct tally tally;
    bool was_reversed; /* the last replica received the racing writes in the opposite order */
    enum race_sequel sequel;
    bool was_refused;                    /* the follower answered the third write with an error */
    const char *old_leader, *new_leader; /* of a failover; the new one is NULL if none was elected */

    /* Private. */

    struct faults_file network;
    struct held_list held;
    struct writer writers[RACE_WRITES];
    struct patience silence; /* since a replica last applied a write */
};

/* Waits until the members that run are ready, and puts the replicas among them into the tally. */
void race_await_group(struct race *race);

/* Runs the experiment, and restores the network. An error is left in `host`. */
void race_run(struct race *race);

/* The number of writes that a replica lacks, unless the sequel explains that. */
unsigned race_count_missing(const struct race *race);

#endif
