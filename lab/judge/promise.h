/* The promises of the table of parts (plan/parts.c): their names, and how the lab measures each. */
#ifndef ORDEM_PROMISE_H
#define ORDEM_PROMISE_H

#include "lab/judge/judge.h"
#include "lab/plan/run_options.h"

/* A promise as a column of the guarantee matrix. */
struct promise_column {
    enum run_kind kind;       /* of the runs that measure it */
    enum guarantee guarantee; /* only for RUN_NETWORK */
    const char *title, *name; /* nullptr if they are the guarantee's title and name */
};

extern const struct promise_column promise_columns[PROMISE_COUNT];

/* "no duplicates", for people and to be translated by _(); "no_duplicates", for programs. */
const char *promise_title(enum promise promise);
const char *promise_name(enum promise promise);

/* The column of a guarantee, or PROMISE_COUNT, which no part keeps or breaks. */
enum promise promise_of(enum guarantee guarantee);

bool part_promises(const struct part_plan *plan, enum guarantee guarantee);

/* Returns a violated guarantee that the part promises, other than `excused`; or GUARANTEE_COUNT. */
enum guarantee part_broken_promise(const struct part_plan *plan, const struct judgement *judgement,
                                   enum guarantee excused);

#endif
