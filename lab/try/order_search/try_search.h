/* Chooses the runs of a search, counts their findings, and shrinks the runs that fail. */
#ifndef ORDEM_TRY_SEARCH_H
#define ORDEM_TRY_SEARCH_H

#include "lab/try/order_search/try_state.h"

/* Tries the saved runs, then all orders of two commands, and then the random runs. */
void search_all_runs(struct search *search);

/* Removes steps while the run still fails, first many at a time and then fewer ("delta debugging": Zeller and
 * Hildebrandt 2002). */
void search_shrink(struct search *search, struct try_run *run, unsigned finding);

/* Shrinking can end at a run that is still long. This function shrinks a few other runs with two or three
 * commands, and keeps the one with the shortest log. */
void search_simpler(struct search *search, struct try_run *best, unsigned finding);

/* Makes the smallest run of a finding the current one. */
void search_replay_smallest(struct search *search, unsigned finding);

#endif
