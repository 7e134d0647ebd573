#include "course/engine/exercise/settings_finish.h"

#include "course/engine/exercise/ladder.h"

/* Refuses lines of a level that do not fit together. */
static int check_combination(const struct exercise_level *level, struct error *error)
{
    int size_max = level->sizes[level->size_count - 1];

    if (level_has_minority(level) && level->crashes > 0 && !level->must_restart) {
        return error_set(
            error, ERROR_CONFIG,
            "the level %s has a minority line, so other nodes must come back: crashes %d restart", level->key,
            level->crashes);
    }
    if (level_has_minority(level) && size_max < 3) {
        return error_set(error, ERROR_CONFIG, "the level %s has a minority line, so it needs 3 nodes or more",
                         level->key);
    }
    if (level_has_minority(level) && level->has_partition) {
        return error_set(error, ERROR_CONFIG, "the level %s may have a minority or a partition, but not both",
                         level->key);
    }
    if (level->has_true_time && level->within_ms == 0) {
        return error_set(error, ERROR_CONFIG,
                         "the level %s has a clocks line, so it needs a line such as: network within=100",
                         level->key);
    }
    if (level->has_distinct_givens && level->given_count < size_max) {
        return error_set(error, ERROR_CONFIG, "the level %s has %d nodes, but only %d distinct values",
                         level->key, size_max, level->given_count);
    }
    return 0;
}

static int check_clients(const struct exercise *exercise, const struct exercise_level *level,
                         struct error *error)
{
    for (const struct exercise_client *client = level->clients; client < level->clients + level->client_count;
         client++) {
        if (client->node >= level->sizes[0]) {
            return error_set(error, ERROR_CONFIG, "the level %s has a client at %s, but a run with %d nodes",
                             level->key, node_name(client->node), level->sizes[0]);
        }
        for (int i = 0; i < client->length; i++) {
            const struct symbol *awaited = client->script[i].awaited;
            if (awaited != nullptr && exercise->output_count > 0 &&
                !exercise_find_output(exercise, awaited)) {
                return error_set(error, ERROR_CONFIG, "a client awaits %s, which no output line defines",
                                 awaited->string);
            }
        }
    }
    return 0;
}

static int finish_level(const struct exercise *exercise, struct exercise_level *level, struct error *error)
{
    level->demanded &= BIT_OF(exercise->guarantee_count) - 1;
    level->is_watched = false;
    for (int i = 0; i < exercise->guarantee_count; i++) {
        level->is_watched |= level_judges(level, i) && exercise->guarantees[i].decider == BY_ALGORITHM;
    }
    if (level->size_count == 0) {
        return error_set(error, ERROR_CONFIG, "the level %s needs a line such as: nodes 3", level->key);
    }
    if (level->needed != 0 && !exercise->has_ladder) {
        return error_set(error, ERROR_CONFIG, "the level %s has a needs line, but no level has a points line",
                         level->key);
    }
    if (check_combination(level, error) != 0) {
        return ERROR_CONFIG;
    }
    return check_clients(exercise, level, error);
}

int settings_finish(struct settings_reader *reader, const int *level_lines, int *line)
{
    struct exercise *exercise = reader->exercise;

    *line = 0;
    if (exercise->guarantee_count == 1) {
        return error_set(reader->error, ERROR_CONFIG, "an exercise needs a guarantee line");
    }
    for (int i = 0; i < exercise->guarantee_count; i++) {
        enum decider decider = exercise->guarantees[i].decider;
        if ((decider == BY_CHECKER && exercise->check[0] == nullptr) ||
            (decider == BY_ALGORITHM && exercise->algorithm_check[0] == nullptr)) {
            return error_set(reader->error, ERROR_CONFIG,
                             "the guarantee %s needs a checker, in a line such as: check check.py",
                             exercise->guarantees[i].key);
        }
    }
    if (exercise->level_count == 0 && reader->base != nullptr) {
        return error_set(reader->error, ERROR_CONFIG, "an algorithm needs a level line or a keep line");
    }
    if (exercise->level_count == 0) {
        exercise->levels[exercise->level_count++] = reader->defaults;
    }
    for (int i = 0; i < exercise->level_count; i++) {
        *line = level_lines[i];
        if (finish_level(exercise, &exercise->levels[i], reader->error) != 0) {
            return ERROR_CONFIG;
        }
    }
    *line = 0;
    if (reader->base != nullptr) {
        ladder_fill_last(exercise);
    }
    if (ladder_check(exercise, reader->error) != 0) {
        return ERROR_CONFIG;
    }
    ladder_complete(exercise);
    return 0;
}
