/* Uses idle processors for a list of independent computations.
 *
 * The caller works through the list from its first item. Worker processes compute items from the last one
 * backwards, until they meet the caller. The caller computes each item that is not ready. So its result does
 * not depend on the number of workers, and a worker may crash. */
#ifndef ORDEM_LOOKAHEAD_H
#define ORDEM_LOOKAHEAD_H

#include <stddef.h>

/* Forks the workers. Each calls `compute`, which writes a result of `size` bytes. Workers print nothing, and
 * end with their parent at the latest. A process has one such list. */
void lookahead_start(size_t count, size_t size, void (*compute)(void *context, size_t index, void *result),
                     void *context);

/* Returns the result of this item, or nullptr if no worker has computed it. The workers then skip all items
 * up to this one. */
const void *lookahead_take(size_t index);

#endif
