/* A scripted run that keeps every guarantee: three nodes, numbered commands, one client with one request at a
 * time, a crash and a new epoch. Tests change a line to break a guarantee. */
#ifndef ORDEM_MADE_RUN_H
#define ORDEM_MADE_RUN_H

#include "common/base/random.h"
#include "tests/sim/judge/made_expect.h"

#define RUN_COMMANDS 30
#define RUN_CRASH    12 /* node3 is killed after this many commands; the next epoch begins */
#define RUN_RETURN   18 /* node3 returns with a state before this command */
#define RUN_KEYS     4

/* The facts about the run that a mutation needs. */
struct made_run {
    struct made_logs made;
    struct made_command commands[RUN_COMMANDS]; /* number 1 first */
    char keys[RUN_COMMANDS][8], values[RUN_COMMANDS][8];
    const char *last[RUN_KEYS]; /* the last value of each key, or nullptr */
};

void made_run_begin(struct made_run *run, uint64_t seed);

/* Makes many good runs, changes each, and expects a violation of that guarantee. `mutate` returns false if it
 * found nothing to change. */
void made_run_expect_often(bool (*mutate)(struct made_run *, struct random *), enum guarantee guarantee);

#endif
