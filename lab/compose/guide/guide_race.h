/* The race that the guide runs at each start: SET KEY 1 and SET KEY 2, at the same moment.
 *
 * In parts 1 to 3, the writes go to two nodes, and a lag lets each of them get its own write first. The lag
 * ends with the race, or at a user's first command. In Parte 4 and Paxos, two clients write to the leader, so
 * the race needs no lag. A group of short programs has a lag of its own. */
#ifndef ORDEM_GUIDE_RACE_H
#define ORDEM_GUIDE_RACE_H

#include "common/log/group_folder.h"
#include "lab/base/arguments.h"
#include "lab/compose/group_log.h"
#include "lab/compose/writer.h"

#define GUIDE_RACE_WRITES 2

/* Initialise with zeros, and set the first three fields. */
struct guide_race {
    const struct part_plan *plan;
    const char *folder;               /* the group's */
    const struct arguments *replicas; /* their names */

    bool has_users_network; /* the user has configured a fault, or a lag */
    bool has_lag;           /* the race's own lag is in force */

    /* Private. */

    uint64_t
        with_settings; /* a bit for each member that has logged settings of the network since its start */
    struct group_seat seat;
    struct tracker tracker;
    char targets[GUIDE_RACE_WRITES][PATH_MAX];
    struct writer writers[GUIDE_RACE_WRITES];
    bool has_left[GUIDE_RACE_WRITES]; /* a node has logged that it sent this write */
    bool has_met_user;                /* a node has sent a user's command during the lag */
};

/* A user's data must survive the race, so a full group gets a key that no page asks a user to write. */
const char *guide_race_key(const struct part_plan *plan);

/* True if each of the first two replicas gets one write. */
bool guide_race_writes_at_two_nodes(const struct part_plan *plan);

/* Counts the log's latest line. The lines must come in their order, from the start of the log. */
void guide_race_add(struct guide_race *race, const struct group_log *log);

/* Takes the seat GROUP_RACE_SEAT, and starts the clients. ERROR_PROCESS if a demo is running. Close the race
 * after an error, too. */
int guide_race_open(struct guide_race *race, uv_loop_t *loop, struct error *error);

/* Sets the lag, if the race needs one and the user has not configured the network. ERROR_FILE. */
int guide_race_begin_lag(struct guide_race *race, struct error *error);

void guide_race_send(struct guide_race *race);

/* True if each replica has delivered or discarded both writes. */
bool guide_race_is_over(const struct guide_race *race);

/* Counts each write once at each replica that has delivered it. */
unsigned guide_race_count_deliveries(const struct guide_race *race);

/* True if the lag has had its effect, and now delays a user's command. */
bool guide_race_hinders_user(const struct guide_race *race);

void guide_race_end_lag(struct guide_race *race);

/* Ends the lag, stops the clients, and frees the seat. Run the loop while guide_race_has_clients. */
void guide_race_close(struct guide_race *race);

bool guide_race_has_clients(const struct guide_race *race);

void guide_race_free(struct guide_race *race);

#endif
