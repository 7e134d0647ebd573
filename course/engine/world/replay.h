/* Repeats the trace of a run. The trace may have been changed, and so may the student's program.
 *
 * A trace is a list of planned steps (trace.h). At each moment the world offers the steps that are possible
 * (world.h). A replay takes the offer that is most like the next planned step, and skips a planned step that
 * no offer fits.
 *
 * A run may have a calm ending, in which nothing fails and the nodes must make progress (calm.h). A replay
 * plays that ending anew, and `patience` limits its length. The harness runs the exercise's checker and the
 * student's program (harness.h). */
#ifndef ORDEM_ENGINE_REPLAY_H
#define ORDEM_ENGINE_REPLAY_H

#include "course/engine/world/calm.h"

/* Begins the world, takes each step that is still possible, and adds the calm ending if the trace has one.
 * Returns the broken guarantees. */
unsigned replay_trace(struct world *world, struct harness *harness, const struct trace *trace,
                      enum patience patience);

/* Takes the offer that fits a planned step best. Returns false if none fits. */
bool replay_move(struct world *world, const struct move *planned);

/* Copies the world's trace without the steps of its calm ending. */
void replay_record(const struct world *world, struct trace *trace);

#endif
