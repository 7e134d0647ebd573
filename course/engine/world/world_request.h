/* The clients of a world: where each is in its script, and the values of its requests. */
#ifndef ORDEM_ENGINE_WORLD_REQUEST_H
#define ORDEM_ENGINE_WORLD_REQUEST_H

#include "course/engine/world/world.h"

/* The form of a MOVE_REQUEST or a MOVE_FINALLY. It has no type while the client awaits an output. */
const struct request_form *world_request_form(const struct world *world, const struct move *move);

/* The request that a form gives a node now. `other` is the node for $other. */
const struct symbol *world_make_request(const struct world *world, const struct request_form *form, int node,
                                        int other);

/* The client omits the rest of its script at this node. The trace does not record that. */
void world_end_script(struct world *world, int client, int node);

/* ---- for world.c, which takes the steps ---- */

/* Counts the request of such a step, and advances its client's script. */
void world_count_request(struct world *world, const struct move *move);

/* Advances the script of each client that awaits an output of this type from the node. */
void world_answer_clients(struct world *world, int node, const struct symbol *output);

#endif
