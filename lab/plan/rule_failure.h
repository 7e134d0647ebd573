/* Why a user's rule has failed. The rule's program knows the line, and its node may know the problem, so
 * both append events to one file:
 *
 *     {"at":"chain.py:12","problem":"KeyError: 'vector'"}
 *     {"problem":"the program has ended: a crash, an exit or an endless loop"}
 *
 * The first event that has a member decides that member. */
#ifndef ORDEM_RULE_FAILURE_H
#define ORDEM_RULE_FAILURE_H

#include "common/base/error.h"
#include "common/base/text.h"

#define RULE_FAILURE_VARIABLE                                                                                \
    "ORDEM_RULE_FAILURE"                  /* the path of that file; without it, there are no events */
#define RULE_FAILURE_EXTENSION ".failure" /* it follows a node's name, or that of a search */

/* Appends an event. `place` is FILE:LINE, or empty. */
void rule_failure_record(struct text place, const char *problem);

/* Returns false if the file has no event. Otherwise `error` gets "FILE:LINE: problem", or the known half. */
bool rule_failure_read(const char *path, struct error *error);

/* The same for the first of a run's nodes whose rule has failed. */
bool rule_failure_find(const char *run_folder, unsigned node_count, struct error *error);

#endif
