/* Private to the history: the steps of history_complete, in their order, and their helpers. */
#ifndef ORDEM_HISTORY_STEPS_H
#define ORDEM_HISTORY_STEPS_H

#include "lab/judge/history/history.h"

/* Sets the send and the sender of each command. (history_sends.c) */
void history_find_sends(struct history *history);

/* Converts all times to one clock, as far as the messages allow. (history_clocks.c) */
void history_set_clocks(struct history *history);

/* Records a problem for each log that repeats lines. (history_gaps.c) */
void history_find_repeats(struct history *history);

/* Splits the logs into incarnations, and finds how each incarnation ended. (history_incarnations.c) */
void history_find_incarnations(struct history *history);

/* Chooses among the repeated sends of a command, and numbers each sender's commands. (history_sends.c) */
void history_order_sends(struct history *history);

/* Finds the clients and sequencers among the processes that state no such role. (history_roles.c) */
void history_find_roles(struct history *history);

/* Finds the links that were down when their processes stopped. (history_links.c) */
void history_find_lost_links(struct history *history);

/* Finds the lost link, if any, at which each missing command may have waited. (history_waits.c) */
void history_apply_lost_links(struct history *history);

/* Records a problem for each log that may lack its beginning or its end. (history_gaps.c) */
void history_find_gaps(struct history *history);

/* Lists the stuck replicas, and the files and processes without any event. (history_roles.c) */
void history_find_left_out(struct history *history);

/* Finds out whether a log that the processes share has lost its beginning. (history_gaps.c) */
void history_check_beginning(struct history *history);

/* ---- a helper of several steps ---- */

/* One side of a partition such as "node1,node2|node3". */
struct side {
    unsigned number;  /* from 1; 0 if the partition does not name the process */
    bool is_majority; /* it has more than half of the processes that the partition names */
};

/* Returns the side of the partition that the process is on. (history_links.c) */
struct side partition_find_side(struct text partition, struct text process);

#endif
