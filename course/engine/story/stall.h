/* Shrinks the requests of a calm ending in which the nodes make no progress. */
#ifndef ORDEM_ENGINE_STALL_H
#define ORDEM_ENGINE_STALL_H

#include "course/engine/world/world.h"

/* Returns the fewest requests `finally` with which the run breaks this guarantee of progress for the same
 * reason as with all of them. They have no limit if none can be omitted. */
struct last_requests stall_limit_requests(struct harness *harness, const struct trace *trace, int guarantee);

#endif
