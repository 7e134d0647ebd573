/* Decides which guarantees a run breaks. It asks the exercise's checker and the orders of orders.h, which
 * see what clients can observe. The checker of an algorithm also sees the messages. None sees variables. */
#ifndef ORDEM_ENGINE_CHECKER_H
#define ORDEM_ENGINE_CHECKER_H

#include "course/engine/base/fatal_error.h"
#include "course/engine/base/table.h"
#include "course/engine/exercise/observations.h"
#include "course/engine/system/patient_dialogue.h"

/* The observations that prove a violation, by their indexes. A checker's program names none. */
struct run_proof {
    uint32_t observations[4];
    int count;
};

struct ruling {
    unsigned broken;                    /* a set of guarantees */
    struct wording why[GUARANTEES_MAX]; /* for each broken one */
    struct run_proof proofs[GUARANTEES_MAX];
    unsigned undecided; /* these are not known to be broken, and not known to hold */
};

/* The two sets of a ruling, without its reasons. */
struct brief_ruling {
    unsigned broken, undecided;
};

/* Set the first two fields, and the others to zero. */
struct checker {
    const struct exercise *exercise;
    struct fatal_error *fatal_error;

    /* The other fields are private. */
    struct dialogue program, algorithm_program;
    struct table rulings;
};

/* Both sets are empty after a fatal error. Equal observations are judged once. */
struct brief_ruling checker_judge(struct checker *checker, const struct observations *observations);

/* Also gives the reasons. Those of orders.h are in the user's language only. */
void checker_explain(struct checker *checker, const struct observations *observations, struct ruling *ruling);

void checker_close(struct checker *checker);

#endif
