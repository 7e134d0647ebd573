/* Looks for another order of a run in which a student's own program breaks no safety guarantee.
 *
 * The lab sees an output some time after the program has decided on it, and the program takes a request some
 * time after the lab has written it. So an output may have come before all that the lab saw earlier,
 * except its node's own outputs, starts and crashes. Two nodes may also take their requests in either order.
 */
#ifndef ORDEM_ENGINE_OTHER_ORDERS_H
#define ORDEM_ENGINE_OTHER_ORDERS_H

#include "course/engine/real/real_run.h"

/* The length of the shortest prefix that breaks one of `guarantees`. All observations together must. */
size_t other_orders_first_failure(const struct real_run *run, const struct observations *observations,
                                  unsigned guarantees);

/* True if the search finds such an order, or if it is too long to finish. It repairs one failure after the
 * other, each by moving one event forward, together with all that certainly precedes it. */
bool other_orders_may_excuse(const struct real_run *run, const struct observations *observations);

#endif
