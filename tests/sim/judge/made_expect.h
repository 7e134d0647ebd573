/* Verdicts that a test expects of the judge, for made logs. */
#ifndef ORDEM_MADE_EXPECT_H
#define ORDEM_MADE_EXPECT_H

#include "tests/sim/judge/made_logs.h"

/* Judges the logs, and expects that outcome of one guarantee. */
void made_expect(struct made_logs *made, enum guarantee guarantee, enum outcome outcome);

/* The same for a violation, whose explanation must contain those words. */
void made_expect_violated(struct made_logs *made, enum guarantee guarantee, const char *words);

/* The same for every guarantee that the judge decides. */
void made_expect_all(struct made_logs *made, enum outcome outcome);

#endif
