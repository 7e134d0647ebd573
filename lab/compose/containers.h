/* The containers of a Compose project, as the group of a race (race/steps.h). The lab cannot signal them. It
 * reads their shared log, writes their faults file, and types at the part's own client.
 *
 * Each fault adds lines to the terminal of `docker compose up`. So the lab stages only the faults that the
 * result needs, and turns off those of the group's own NET_… variables meanwhile. */
#ifndef ORDEM_CONTAINERS_H
#define ORDEM_CONTAINERS_H

#include "lab/compose/excerpt.h"
#include "lab/compose/readiness.h"
#include "lab/compose/writer.h"
#include "lab/run/race/script.h"
#include "lab/run/run_host.h"

#define RACE_ANSWERS      "clients.txt" /* in the folder `out` */
#define RACE_REPLICAS_MAX 5             /* more columns would not fit the screen */

struct containers {
    const struct part_plan *plan;
    const char *folder; /* the group's */
    const char *out;
    struct arguments replicas; /* their names, whether they run or not */
    struct arguments members;  /* the replicas, and all others */
    struct run_host host;
    struct group_log log;
    struct readiness readiness;
    bool cannot_order; /* the sequencer, the leader of Parte 4, or the majority of Paxos is down */

    /* The results. */

    struct excerpt_period period; /* zeroed before the race */
    struct race race;
    enum run_experiment experiment;
    bool was_refused;                    /* the follower answered the third write with an error */
    const char *old_leader, *new_leader; /* of a failover; the new one is nullptr if none was elected */

    /* Private. */

    struct writer writers[RACE_WRITES];
    char targets[RACE_WRITES][PATH_MAX];
    char accounts[16]; /* the ACCOUNTS that the chat's servers have logged, or "" */
};

/* Waits until the members that run are ready, and adds them to the race. */
void containers_await(struct containers *group);

/* Runs the experiment, and restores the network. An error is left in `host`. */
void containers_race(struct containers *group);

/* The number of writes that a replica lacks, unless the experiment explains that. */
unsigned containers_count_missing(const struct containers *group);

#endif
