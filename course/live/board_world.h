/* Shows the run of an exercise: on the board, and as a sequence diagram. */
#ifndef ORDEM_BOARD_WORLD_H
#define ORDEM_BOARD_WORLD_H

#include "course/engine/world/world.h"
#include "lab/base/diagram/diagram.h"
#include "lab/show/live/board.h"

/* The request that a client makes with one of the world's offers. */
const struct symbol *world_offered_request(const struct world *world, const struct move *offer);

/* Brings the board up to date with the world, whose journal it knows up to `from`. */
void board_read_world(struct board *board, struct world *world, size_t from);

struct journal_arrow {
    const struct packet *packet;
    size_t number; /* in the diagram */
};

/* The messages that one diagram has so far. It starts zeroed, and the caller frees its items. */
struct journal_arrows {
    struct journal_arrow *items;
    size_t count, capacity;
};

/* Draws the entries of the journal from `first` to before `end`. */
void journal_draw(const struct world *world, size_t first, size_t end, const bool *cited,
                  struct journal_arrows *arrows, struct diagram *diagram);

#endif
