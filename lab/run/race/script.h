/* The experiment of `lab demo PART PART`, and of the service `demo` in Compose. It is as small as a race can
 * be:
 *
 *   two clients write to one key, and the second does not wait for the first one's ok
 *   the last replica gets the second write first, and the others get the first write first
 *   a third write may then show what sets the part apart (enum run_experiment)
 *
 * captions.h has the words for it. Each function returns false if a step was given up. A write that does not
 * arrive is no such step, but a result. */
#ifndef ORDEM_RACE_SCRIPT_H
#define ORDEM_RACE_SCRIPT_H

#include "lab/plan/run_options.h"
#include "lab/run/race/steps.h"

/* The lab chooses the order at each replica. Sets `was_reversed`. */
bool script_race_with_holds(struct race *race);

/* The network chooses the order. */
void script_race_freely(struct race *race);

/* Does nothing for EXPERIMENT_RACE. `sender` is the name of the replica at which the client writes. */
bool script_send_third_write(struct race *race, enum run_experiment experiment, const char *sender);

#endif
