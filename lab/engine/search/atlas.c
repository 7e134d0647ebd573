#include "lab/engine/search/atlas.h"

#include "common/memory.h"

#include <stdlib.h>

#define PLACES_MAX 6000

/* A crash that a run has used up costs as much as so many steps. */
#define COST_OF_CRASH 8

/* A run that costs at most so much more than the cheapest may replace it. */
#define SLACK_MAX 16

/* Factors of a place's weight. Like the numbers in mix.c, they were tuned on known mistakes. */
#define FAVOUR_OF_AMNESIA 40
#define FAVOUR_OF_FEW     3 /* for three nodes or fewer */
static const double favour_of_conflict[] = {
    [CONFLICT_NONE] = 1, [CONFLICT_SENT] = 20, [CONFLICT_SAVED] = 50, [CONFLICT_OUTPUT] = 50};

struct place {
    struct course course;
    size_t least_cost; /* of all runs that reached it */
    struct situation situation;
    unsigned visits, departures;
    double weight;
};

/* The number of situations grows fast with their size, and a mistake nearly always shows in a small one. */
static void weigh(struct place *place)
{
    double size = place->situation.size + 2;
    double familiarity = 1 + place->departures + 3.0 * place->visits;

    place->weight = 1 / (familiarity * size * size * (double)(place->least_cost + 10));
    place->weight *= place->situation.has_amnesia ? FAVOUR_OF_AMNESIA : 1;
    place->weight *= favour_of_conflict[place->situation.conflict];
    place->weight *= place->course.size <= 3 ? FAVOUR_OF_FEW : 1;
}

static struct place *find_or_add(struct atlas *atlas, struct situation situation)
{
    size_t *index = table_get(&atlas->indexes, situation.hash);

    if (index != NULL) {
        return &atlas->places[*index];
    }
    if (atlas->count == PLACES_MAX) {
        return NULL;
    }
    index = memory_new(sizeof *index);
    *index = atlas->count;
    table_put(&atlas->indexes, situation.hash, index);
    *memory_add(atlas->places, atlas->count, atlas->capacity) =
        (struct place){.least_cost = SIZE_MAX, .situation = situation};
    return &atlas->places[*index];
}

/* Runs to one situation differ in what it leaves out, such as the messages under way. So a run that is nearly
 * as short as the shortest may replace the one that the atlas has. */
void atlas_visit(struct atlas *atlas, struct situation situation, const struct world *world,
                 struct random *random)
{
    struct place *place = find_or_add(atlas, situation);
    size_t cost = world->course.count + COST_OF_CRASH * (size_t)world->crashes;

    if (place == NULL) {
        return;
    }
    place->visits++;
    if (cost < place->least_cost || cost <= place->least_cost + random_below(random, SLACK_MAX)) {
        course_copy(&place->course, &world->course);
    }
    if (cost < place->least_cost) {
        place->least_cost = cost;
    }
    weigh(place);
}

const struct course *atlas_choose(struct atlas *atlas, struct random *random, struct situation *situation)
{
    struct place *place = atlas->places;
    double sum = 0;

    if (atlas->count == 0) {
        return NULL;
    }
    for (size_t i = 0; i < atlas->count; i++) {
        sum += atlas->places[i].weight;
    }
    sum *= random_unit(random);
    for (; place < atlas->places + atlas->count - 1 && sum > place->weight; place++) {
        sum -= place->weight;
    }
    place->departures++;
    weigh(place);
    *situation = place->situation;
    return &place->course;
}

void atlas_free(struct atlas *atlas)
{
    for (size_t i = 0; i < atlas->count; i++) {
        course_free(&atlas->places[i].course);
    }
    free(atlas->places);
    table_free(&atlas->indexes);
    *atlas = (struct atlas){0};
}
