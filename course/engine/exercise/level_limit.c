#include "course/engine/exercise/level_limit.h"

#include "course/engine/exercise/ladder.h"

static bool has_full_level_with_lasting_fault(const struct exercise *exercise)
{
    for (int i = 0; i < exercise->level_count; i++) {
        if (!exercise->levels[i].is_gentle && level_has_lasting_fault(&exercise->levels[i])) {
            return true;
        }
    }
    return false;
}

/* An early gentle level may have such a fault, so that a single server earns no later points. */
static void remove_lasting_faults(struct exercise *exercise)
{
    for (struct exercise_level *level = exercise->levels; level < exercise->levels + exercise->level_count;
         level++) {
        level->minority_stops = level->minority_is_cut_off = level->has_partition = false;
    }
}

int exercise_limit_levels(struct exercise *exercise, const char *key, struct error *error)
{
    bool had_lasting_fault = has_full_level_with_lasting_fault(exercise);

    if (key == nullptr) {
        return 0;
    }
    int last = exercise_read_level(exercise, "--up-to", text_of(key), error);
    if (last < 0) {
        return ERROR_CONFIG;
    }
    exercise->levels[exercise_last_required(exercise)].points = 0; /* the new last level gets them */
    exercise->level_count = last + 1;
    for (int i = 0; i <= last; i++) {
        exercise->levels[i].is_challenge = false;
    }
    if (!exercise->levels[last].is_gentle && had_lasting_fault &&
        !has_full_level_with_lasting_fault(exercise)) {
        remove_lasting_faults(exercise);
    }
    ladder_complete(exercise);
    return 0;
}
