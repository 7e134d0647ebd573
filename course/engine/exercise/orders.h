/* Judges orders of delivery and linearizability, for exercises that ask for them instead of a checker.
 *
 * The definitions are those of lab/judge. Its search for a linearization is used here as it is. Its orders
 * need the readers of logs, with their libraries, so this file has them again for short runs, and
 * a unit test compares the two. */
#ifndef ORDEM_ENGINE_ORDERS_H
#define ORDEM_ENGINE_ORDERS_H

#include "course/engine/exercise/checker.h"

enum order_outcome {
    ORDER_HOLDS,
    ORDER_IS_BROKEN,
    ORDER_IS_UNDECIDED, /* the search for a linearization gave up */
};

/* If the run breaks the order, it appends why, in the user's language. For linearizability it also adds the
 * requests and answers of which that sentence speaks to the empty `proof`.
 *
 * The three orders read requests `broadcast` and outputs `deliver`, each with a `value`. They allow gaps, and
 * hold within one life of a node. Linearizability reads requests `write` (with `value`) and `read`, which may
 * have a `key`. A node's outputs `answer` complete its requests in their order. */
enum order_outcome orders_judge(enum decider order, const struct observations *observations,
                                struct buffer *why, struct run_proof *proof);

#endif
