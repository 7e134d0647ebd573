/* The tactics of this file, each with a mistake that needs it (tactic.h):
 *
 *   conflict    raft/figure-8+mute at new-leader
 *   forgetting  raft/log-is-not-saved at disk
 */
#include "course/engine/search/corpus.h"

#include "common/memory.h"
#include "course/engine/nemesis/tactic.h"

#include <stdlib.h>

#define PLACES_MAX 6000

/* Factors of a place's weight. */
#define FAVOUR_OF_FORGETTING 40
#define FAVOUR_OF_CONFLICT   50

struct place {
    struct trace trace;
    size_t steps; /* of the trace, without those in which a node counts */
    struct situation situation;
    unsigned visits, departures;
    double weight;
};

/* The number of situations grows fast with their size, and a mistake nearly always shows in a small one. */
static void weigh(struct place *place)
{
    double size = place->situation.size + 2;
    double familiarity = 1 + place->departures + 3.0 * place->visits;

    place->weight = 1 / (familiarity * size * size * (double)(place->steps + 10));
    place->weight *= place->situation.has_forgotten && tactic_is_on("forgetting") ? FAVOUR_OF_FORGETTING : 1;
    place->weight *= place->situation.has_conflict && tactic_is_on("conflict") ? FAVOUR_OF_CONFLICT : 1;
}

static struct place *find_or_add(struct corpus *corpus, struct situation situation)
{
    size_t *index = table_get(&corpus->indexes, situation.hash);

    if (index != nullptr) {
        return &corpus->places[*index];
    }
    if (corpus->count == PLACES_MAX) {
        return nullptr;
    }
    index = memory_new(sizeof *index);
    *index = corpus->count;
    table_put(&corpus->indexes, situation.hash, index);
    *memory_add(corpus->places, corpus->count, corpus->capacity) =
        (struct place){.steps = SIZE_MAX, .situation = situation};
    return &corpus->places[*index];
}

void corpus_add(struct corpus *corpus, const struct corpus_visit *visit, const struct trace *trace)
{
    struct place *place = find_or_add(corpus, visit->situation);
    struct trace way = *trace;

    if (place == nullptr) {
        return;
    }
    place->visits++;
    if (visit->steps <= place->steps) {
        way.count = visit->moves;
        trace_copy(&place->trace, &way);
        place->steps = visit->steps;
    }
    weigh(place);
}

const struct trace *corpus_choose(struct corpus *corpus, struct random *random, struct corpus_visit *visit)
{
    struct place *place = corpus->places;
    double sum = 0;

    if (corpus->count == 0) {
        return nullptr;
    }
    for (size_t i = 0; i < corpus->count; i++) {
        sum += corpus->places[i].weight;
    }
    sum *= random_unit(random);
    for (; place < corpus->places + corpus->count - 1 && sum > place->weight; place++) {
        sum -= place->weight;
    }
    place->departures++;
    weigh(place);
    *visit = (struct corpus_visit){place->situation, place->trace.count, place->steps};
    return &place->trace;
}

void corpus_copy(struct corpus *to, const struct corpus *from)
{
    *to = (struct corpus){};
    for (const struct place *original = from->places; to->count < from->count; original++) {
        struct place *place = find_or_add(to, original->situation);
        *place = *original;
        place->trace = (struct trace){};
        trace_copy(&place->trace, &original->trace);
    }
}

void corpus_free(struct corpus *corpus)
{
    for (size_t i = 0; i < corpus->count; i++) {
        trace_free(&corpus->places[i].trace);
    }
    free(corpus->places);
    table_free(&corpus->indexes);
    *corpus = (struct corpus){};
}
