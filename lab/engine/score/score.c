#include "lab/engine/score/score.h"

#include "common/words.h"

#include <math.h>

/* A program that repeats so many percent of a baseline's failures is no better than it. The rest allows for
 * chance: two ways to write one program meet different orders of messages. */
#define NO_BETTER_PERCENT 90

static double share_of(int some, const struct sample *sample)
{
    return sample->runs > 0 ? (double)some / sample->runs : 0;
}

static double share_clean(const struct sample *sample)
{
    return 1 - share_of(sample->failing_runs, sample);
}

/* A level needs the algorithm if each baseline fails there. If no level does, all required ones count. */
static unsigned find_counted_levels(const struct exercise *exercise, const struct baselines *baselines)
{
    unsigned required = 0;
    unsigned easy = 0;

    for (int level = 0; level < exercise->level_count; level++) {
        required |= exercise->levels[level].is_challenge ? 0 : BIT_OF(level);
        for (size_t i = 0; i < baselines->count; i++) {
            easy |= baselines->items[i].samples[level].failing_runs == 0 ? BIT_OF(level) : 0;
        }
    }
    return (required & ~easy) != 0 ? required & ~easy : required;
}

/* One clean run is worth a point. */
static int percent_clean(const struct score *score)
{
    double clean = 0;
    int count = 0;

    for (int level = 0; level < LEVELS_MAX; level++) {
        if (has_bit(score->counted_levels, level)) {
            clean += share_clean(&score->samples[level]);
            count++;
        }
    }
    return clean > 0 ? (int)fmax(1, round(100 * clean / count)) : 0;
}

/* Compares how often the two programs break each guarantee, at each level and pace. */
static int percent_repeated(const struct sample samples[LEVELS_MAX], const struct baseline *baseline)
{
    double failures = 0;
    double repeated = 0;

    for (int level = 0; level < LEVELS_MAX; level++) {
        const struct sample *own = &samples[level];
        const struct sample *other = &baseline->samples[level];
        for (enum pace pace = 0; pace < PACES; pace++) {
            for (int guarantee = 0; guarantee < GUARANTEES_MAX; guarantee++) {
                double failure = share_of(other->broken[pace][guarantee], other);
                failures += failure;
                repeated += fmin(failure, share_of(own->broken[pace][guarantee], own));
            }
        }
    }
    return failures > 0 ? (int)round(100 * repeated / failures) : 0;
}

static int points_if_repeating(int percent)
{
    return percent < NO_BETTER_PERCENT ? SCORE_MOST * (NO_BETTER_PERCENT - percent) / NO_BETTER_PERCENT : 0;
}

static void find_nearest_baseline(struct score *score, const struct baselines *baselines)
{
    for (size_t i = 0; i < baselines->count; i++) {
        int percent = percent_repeated(score->samples, &baselines->items[i]);
        if (percent > score->repeated_percent) {
            score->repeated_percent = percent;
            memcpy(score->baseline, baselines->items[i].name, sizeof score->baseline);
        }
    }
}

static void lower_to(struct score *score, int points, enum score_limit limit)
{
    if (points < score->points) {
        score->points = points;
        score->limit = limit;
    }
}

struct score score_evaluation(struct evaluation *evaluation, struct baselines *baselines)
{
    struct testbed *testbed = &evaluation->testbed;
    const struct exercise *exercise = testbed->exercise;
    struct score score = {.points = SCORE_MOST, .clean_percent = 100};
    bool has_messages = false;

    if (evaluation_passes(evaluation) || testbed_has_fatal_error(testbed)) {
        return score;
    }
    for (int level = 0; level < exercise->level_count; level++) {
        if (!exercise->levels[level].is_challenge && evaluation->outcomes[level] != LEVEL_PASSES) {
            score.samples[level] = sample_level(testbed, level);
            has_messages = has_messages || score.samples[level].has_messages;
        }
    }
    lower_to(&score, SCORE_IF_FAILING, LIMIT_FAILURE);
    if (!has_messages) {
        score.clean_percent = 0;
        lower_to(&score, 0, LIMIT_NO_MESSAGES);
    } else if (!testbed_has_fatal_error(testbed) &&
               baselines_measure(baselines, exercise, &testbed->fatal_error)) {
        score.counted_levels = find_counted_levels(exercise, baselines);
        score.clean_percent = percent_clean(&score);
        lower_to(&score, score.clean_percent, LIMIT_RUNS);
        find_nearest_baseline(&score, baselines);
        lower_to(&score, points_if_repeating(score.repeated_percent), LIMIT_BASELINE);
    }
    return score;
}

static void explain_runs(const struct score *score, const struct exercise *exercise, struct buffer *out)
{
    struct buffer levels = {0};

    for (int level = 0; level < exercise->level_count; level++) {
        if (has_bit(score->counted_levels, level)) {
            buffer_add_format(&levels, "%s%s %.0f%%", levels.length > 0 ? ", " : "",
                              exercise->levels[level].key, round(100 * share_clean(&score->samples[level])));
        }
    }
    buffer_add_format(out, _("It keeps all guarantees in %d%% of the test runs that count (%s).\n"),
                      score->clean_percent, buffer_string(&levels));
    buffer_free(&levels);
}

void score_explain(const struct score *score, const struct exercise *exercise, struct buffer *out)
{
    if (score->limit == LIMIT_NONE) {
        buffer_add_format(out, "%s\n", _("No run fails at a required level."));
        return;
    }
    if (score->limit == LIMIT_NO_MESSAGES) {
        buffer_add_format(out, "%s\n", _("It fails, and its nodes send each other no message."));
        return;
    }
    explain_runs(score, exercise, out);
    if (score->limit == LIMIT_FAILURE) {
        buffer_add_format(out, _("But the search has found a failing run, so it gets at most %d.\n"),
                          SCORE_IF_FAILING);
    } else if (score->limit == LIMIT_BASELINE) {
        buffer_add_format(
            out,
            _("But it repeats %d%% of the failures of a baseline, a program without the algorithm: \"%s\". "
              "The points fall to 0 at %d%%.\n"),
            score->repeated_percent, score->baseline, NO_BETTER_PERCENT);
    }
}
