#include "course/engine/score/score.h"

#include "course/engine/exercise/algorithm.h"

int score_find_missing_outputs(const struct evaluation *evaluation)
{
    const struct exercise *exercise = evaluation->harness.exercise;

    for (int level = 0; algorithm_is_default(exercise) && level < exercise->level_count; level++) {
        for (int g = 0; g < exercise->guarantee_count; g++) {
            if (exercise->guarantees[g].decider == BY_ALGORITHM &&
                has_bit(evaluation->levels[level].broken, g)) {
                return level;
            }
        }
    }
    return -1;
}

struct score score_evaluation(const struct evaluation *evaluation)
{
    const struct exercise *exercise = evaluation->harness.exercise;
    struct score score = {};

    if (harness_has_fatal_error(&evaluation->harness)) {
        return score;
    }
    for (int level = 0; level < exercise->level_count; level++) {
        enum level_outcome outcome = evaluation->outcomes[level];
        score.passed |= outcome == LEVEL_PASSES ? BIT_OF(level) : 0;
        score.failed |= outcome == LEVEL_FAILS ? BIT_OF(level) : 0;
        score.too_slow |= outcome == LEVEL_TOO_SLOW ? BIT_OF(level) : 0;
    }
    unsigned within_reach = ladder_within_reach(exercise, score.failed | score.too_slow);
    score.is_known = (within_reach & ~score.passed) == 0 && score_find_missing_outputs(evaluation) < 0;
    score.earned = score.is_known ? within_reach : 0;
    for (int level = 0; level < exercise->level_count; level++) {
        score.points += score_of_level(&score, exercise, level);
    }
    return score;
}

int score_of_level(const struct score *score, const struct exercise *exercise, int level)
{
    return has_bit(score->earned, level) ? exercise->levels[level].points : 0;
}

int score_find_obstacle(const struct score *score, const struct exercise *exercise, int level)
{
    unsigned obstacles = exercise->levels[level].needed & (score->failed | score->too_slow);

    return obstacles != 0 ? __builtin_ctz(obstacles) : -1;
}
