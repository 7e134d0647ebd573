/* Tells the user that the lab runs another program than they may think. Each command asks before its run, and
 * again beside its result. */
#ifndef ORDEM_PROGRAM_NOTICE_H
#define ORDEM_PROGRAM_NOTICE_H

#include "lab/plan/part_plan.h"

/* A command that is about to use a part's full program. */
struct program_use {
    const struct part_plan *plan;
    bool is_rebuilt;  /* the command compiles the sources itself */
    bool names_rule;  /* the user has named a file or a command in place of the part's rule */
    bool takes_short; /* the same command line works with --short */
};

/* Warns on standard error if the program is older than its sources, or if the user works on the part's
 * short.c. Returns true if it has printed anything. */
bool program_notice_print(const struct program_use *use);

#endif
