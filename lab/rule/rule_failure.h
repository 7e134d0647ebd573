/* Why a user's rule has ended its node, according to the screen files of the run. */
#ifndef ORDEM_RULE_FAILURE_H
#define ORDEM_RULE_FAILURE_H

#include "lab/plan/run_options.h"

/* Returns false if no node has given up on its rule's program. Otherwise `error` gets the problem, with the
 * rule's line if the program has printed one. */
bool rule_failure_find(const struct run_options *run, struct error *error);

#endif
