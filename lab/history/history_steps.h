/* Private to the history: the steps of history_complete, in their order. */
#ifndef ORDEM_HISTORY_STEPS_H
#define ORDEM_HISTORY_STEPS_H

#include "lab/history/history.h"

/* Sets the send and the sender of each command. (history_sends.c) */
void history_find_sends(struct history *history);

/* Converts all times to one clock, as far as the messages allow. (history_clocks.c) */
void history_set_clocks(struct history *history);

/* Splits the logs into lives, and finds how each life ended. (history_lives.c) */
void history_find_lives(struct history *history);

/* Finds the processes that stopped while they were cut off. (history_links.c) */
void history_find_cut_off(struct history *history);

/* Chooses among the repeated sends of a command, and numbers each sender's commands. (history_sends.c) */
void history_order_sends(struct history *history);

/* Records a problem for each log that may lack its beginning or its end. (history_gaps.c) */
void history_find_gaps(struct history *history);

#endif
