/* The situations that a search has reached, each with a short run that leads to it. A deep mistake needs
 * several unlikely steps. Random runs seldom take them all, but a run that starts from the last situation on
 * the way needs only the next one (Go-Explore; Ecoffet et al. 2021). */
#ifndef ORDEM_ENGINE_CORPUS_H
#define ORDEM_ENGINE_CORPUS_H

#include "common/base/random.h"
#include "course/engine/search/situation.h"

/* Initialise it with zeros. */
struct corpus {
    struct place *places;
    size_t count, capacity;
    struct table indexes; /* by the hash of a situation */
};

/* A moment at which a run has reached a situation. */
struct corpus_visit {
    struct situation situation;
    size_t moves; /* of its trace so far */
    size_t steps; /* the same without those in which a node counts */
};

/* Records a visit of the run with this trace. */
void corpus_add(struct corpus *corpus, const struct corpus_visit *visit, const struct trace *trace);

/* Chooses a run to continue. It prefers conflicts, and simple situations that few runs have reached. The
 * visit is the end of the trace, which is valid until the next corpus_add. nullptr if the corpus is empty. */
const struct trace *corpus_choose(struct corpus *corpus, struct random *random, struct corpus_visit *visit);

/* `to` gets memory of its own. */
void corpus_copy(struct corpus *to, const struct corpus *from);

void corpus_free(struct corpus *corpus);

#endif
