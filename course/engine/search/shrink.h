/* Makes a failing run small. The result is short, but not proven to be the shortest. */
#ifndef ORDEM_ENGINE_SHRINK_H
#define ORDEM_ENGINE_SHRINK_H

#include "course/engine/world/world.h"

/* Replaces `trace`, which breaks the guarantee, by a simpler one that does. It stops after about `work`. */
void shrink_trace(struct harness *harness, struct trace *trace, int guarantee, uint64_t work);

/* How hard a run is to read. */
size_t shrink_weight(const struct trace *trace);

#endif
