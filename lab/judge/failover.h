/* Judges a failover test, a run in which the lab kills a member. The clients must be served while it is down,
 * and no acknowledged command may be lost. tables/matrix.h defines what it means to survive. */
#ifndef ORDEM_FAILOVER_H
#define ORDEM_FAILOVER_H

#include "lab/judge/judge.h"
#include "lab/plan/run_options.h"

/* Fills the verdict; the caller frees its explanation. Returns nullptr, or the reason why the failover test
 * shows nothing. */
const char *failover_judge(const struct run_options *run, const struct history *history,
                           const struct judgement *judgement, struct verdict *verdict);

/* Returns the clients' operations. Parte 1 has no clients: there an operation lasts from the send of a
 * command to its delivery at the sender. The caller frees the array. */
struct operation *failover_list_requests(const struct history *history, size_t *count);

#endif
