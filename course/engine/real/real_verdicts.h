/* Decides what a real run proves. A guarantee is violated only if the checker says so, the run kept the
 * level's assumptions, and neither the order of events nor a slow machine can explain it. It holds
 * only if the nodes gave outputs that could have broken it. */
#ifndef ORDEM_ENGINE_REAL_VERDICTS_H
#define ORDEM_ENGINE_REAL_VERDICTS_H

#include "course/engine/real/real_run.h"

/* A later one is worse. */
enum real_outcome { REAL_NOT_TRIED, REAL_HOLDS, REAL_UNKNOWN, REAL_VIOLATED };

struct real_verdict {
    enum real_outcome outcome;
    const char *finding; /* printable, in the user's language; "" if it holds */
    size_t shown_count;  /* the events up to the one that broke it; 0 if the checker has no objection */
};

/* Fills in a verdict for each guarantee of the exercise. */
void real_verdicts_decide(const struct real_run *run, struct real_verdict verdicts[GUARANTEES_MAX]);

#endif
