/* Finds the steps that a verdict speaks of, so that a diagram can highlight them. */
#ifndef ORDEM_ENGINE_CITATION_H
#define ORDEM_ENGINE_CITATION_H

#include "lab/engine/world/world.h"

/* Returns a flag for each entry of the journal, which the caller frees. All are false if the run keeps the
 * guarantee. */
bool *citation_find(struct world *world, int guarantee);

#endif
