/* The situations that a search has reached, each with a short run that leads to it. A deep mistake needs
 * several unlikely steps. Random runs seldom take them all, but a run that starts from the last situation on
 * the way needs only the next one (Go-Explore; Ecoffet et al. 2021). */
#ifndef ORDEM_ENGINE_CORPUS_H
#define ORDEM_ENGINE_CORPUS_H

#include "common/random.h"
#include "lab/engine/search/situation.h"

/* Initialise it with zeros. */
struct corpus {
    struct place *places;
    size_t count, capacity;
    struct table indexes; /* by the hash of a situation */
};

/* Records that the world's run has just reached the situation. */
void corpus_visit(struct corpus *corpus, struct situation situation, const struct world *world,
                  struct random *random);

/* Chooses a run to continue. It prefers conflicts, and simple situations that few runs have reached. The
 * trace is valid until the next visit. NULL if the corpus is empty. */
const struct trace *corpus_choose(struct corpus *corpus, struct random *random, struct situation *situation);

void corpus_free(struct corpus *corpus);

#endif
