#include "course/engine/exercise/ladder.h"

static int add_up(const struct exercise *exercise, int level_count)
{
    int sum = 0;

    for (int i = 0; i < level_count; i++) {
        sum += exercise->levels[i].points;
    }
    return sum;
}

void ladder_fill_last(struct exercise *exercise)
{
    int last = exercise_last_required(exercise);
    int rest = LADDER_POINTS - add_up(exercise, last);

    exercise->levels[last].points = rest > 0 ? rest : 0;
}

int ladder_check(const struct exercise *exercise, struct error *error)
{
    int last = exercise_last_required(exercise);
    int sum = add_up(exercise, exercise->level_count);

    if (!exercise->has_ladder) {
        return 0;
    }
    if (sum != LADDER_POINTS) {
        return error_set(error, ERROR_CONFIG, "the points of the levels add up to %d, but must add up to %d",
                         sum, LADDER_POINTS);
    }
    if (exercise->levels[last].points == 0) {
        return error_set(error, ERROR_CONFIG,
                         "the last required level, %s, needs points: a program that fails must not get all",
                         exercise->levels[last].key);
    }
    return 0;
}

static void share_equally(struct exercise *exercise, int level_count)
{
    for (int i = 0; i < level_count; i++) {
        exercise->levels[i].points = LADDER_POINTS / level_count;
        exercise->levels[i].needed = BIT_OF(i) - 1;
    }
}

void ladder_complete(struct exercise *exercise)
{
    int last = exercise_last_required(exercise);

    if (!exercise->has_ladder) {
        share_equally(exercise, last + 1);
    }
    ladder_fill_last(exercise);
    exercise->levels[last].needed = BIT_OF(last) - 1;
}

unsigned ladder_within_reach(const struct exercise *exercise, unsigned failed)
{
    unsigned within_reach = 0;

    for (int i = 0; i < exercise->level_count; i++) {
        unsigned way = exercise->levels[i].needed | BIT_OF(i);
        if (exercise->levels[i].points > 0 && (way & failed) == 0) {
            within_reach |= way;
        }
    }
    return within_reach;
}
