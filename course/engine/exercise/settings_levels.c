#include "course/engine/exercise/settings_levels.h"

#include "course/engine/base/source_text.h"
#include "course/engine/exercise/ladder.h"

#define DEFAULT_GENTLE_WORK 3

/* Makes room for a level, which the caller fills in. */
static int add_level(struct settings_reader *reader, struct text key, bool is_challenge)
{
    struct exercise *exercise = reader->exercise;
    bool opens_with_challenge = is_challenge && exercise->level_count == 0;
    bool follows_challenge = !is_challenge && reader->level->is_challenge;

    if (settings_check_key(reader, key, exercise_find_level(exercise, key) >= 0) != 0) {
        return ERROR_CONFIG;
    }
    if (opens_with_challenge || follows_challenge) {
        return error_set(reader->error, ERROR_CONFIG, "challenges must come after the other levels");
    }
    if (exercise->level_count == LEVELS_MAX) {
        return settings_refuse_more(reader, LEVELS_MAX);
    }
    reader->level = &exercise->levels[exercise->level_count++];
    return 0;
}

/* NAME [gentle|challenge]: English | Português */
static int read_level(struct settings_reader *reader, struct text rest)
{
    struct text head = text_take(&rest, ':');
    struct text key = source_take_word(&head);
    bool is_gentle = source_take_if(&head, "gentle");
    bool is_challenge = !is_gentle && source_take_if(&head, "challenge");

    if (head.length > 0) {
        return settings_refuse_form(reader, "level NAME [gentle|challenge]: English | Português");
    }
    if (add_level(reader, key, is_challenge) != 0) {
        return ERROR_CONFIG;
    }
    *reader->level = reader->defaults;
    reader->level->key = settings_string(key);
    reader->level->title = settings_read_wording(rest, key);
    reader->level->is_challenge = is_challenge;
    reader->level->is_gentle = is_gentle;
    reader->level->own_work_percent = is_gentle ? DEFAULT_GENTLE_WORK : 0;
    reader->has_own_clients = false;
    return 0;
}

/* Returns nullptr after an error. */
static const struct exercise_level *find_earlier_level(struct settings_reader *reader, struct text key)
{
    const struct exercise *exercise = reader->exercise;
    int index = exercise_find_level(exercise, key);

    if (index < 0 || &exercise->levels[index] == reader->level) {
        error_set(reader->error, ERROR_CONFIG, "%s is no earlier level", settings_quote(key));
        return nullptr;
    }
    return &exercise->levels[index];
}

/* Takes the runs of an earlier level, but not what it demands, earns and costs. */
static int read_like(struct settings_reader *reader, struct text rest)
{
    int in_base = reader->base != nullptr ? exercise_find_level(reader->base, rest) : -1;
    const struct exercise_level *model =
        in_base >= 0 ? &reader->base->levels[in_base] : find_earlier_level(reader, rest);
    struct exercise_level own = *reader->level;

    if (model == nullptr) {
        return ERROR_CONFIG;
    }
    if (!text_is(reader->previous, "level")) {
        return error_set(reader->error, ERROR_CONFIG, "like must be the first line after a level line");
    }
    *reader->level = *model;
    reader->level->key = own.key;
    reader->level->title = own.title;
    reader->level->is_challenge = own.is_challenge;
    reader->level->is_gentle = own.is_gentle;
    reader->level->demanded = own.demanded;
    reader->level->reported = own.reported;
    reader->level->own_work_percent = own.own_work_percent;
    reader->level->points = 0;
    reader->level->needed = 0;
    return 0;
}

/* ---- what a level demands, earns and costs ---- */

/* The level no longer demands these guarantees. Below a `keep` line, this applies to all levels of that line.
 */
static int waive_guarantees(struct settings_reader *reader, struct text rest, bool are_reported)
{
    struct exercise_level *first =
        settings_is_in_kept_level(reader) ? &reader->exercise->levels[reader->first_of_keep] : reader->level;

    while (rest.length > 0) {
        struct text key = source_take_word(&rest);
        int guarantee = exercise_find_guarantee(reader->exercise, key);
        if (guarantee <= NO_ERROR) {
            return error_set(reader->error, ERROR_CONFIG, "no guarantee line above defines %s",
                             settings_quote(key));
        }
        for (struct exercise_level *level = first; level <= reader->level; level++) {
            bool is_reported = are_reported && level_judges(level, guarantee);
            level->demanded &= ~BIT_OF(guarantee);
            level->reported &= ~BIT_OF(guarantee);
            level->reported |= is_reported ? BIT_OF(guarantee) : 0;
        }
    }
    return 0;
}

static int read_skip(struct settings_reader *reader, struct text rest)
{
    return waive_guarantees(reader, rest, false);
}

static int read_report(struct settings_reader *reader, struct text rest)
{
    return waive_guarantees(reader, rest, true);
}

static int check_required_level(struct settings_reader *reader, const char *setting)
{
    if (!settings_is_in_level(reader) || reader->level->is_challenge) {
        return error_set(reader->error, ERROR_CONFIG, "%s must follow a level line that is no challenge",
                         setting);
    }
    return 0;
}

static int read_points(struct settings_reader *reader, struct text rest)
{
    if (check_required_level(reader, "points") != 0) {
        return ERROR_CONFIG;
    }
    reader->exercise->has_ladder = true;
    return settings_read_number(reader, rest, 0, LADDER_POINTS, &reader->level->points);
}

/* LEVEL… */
static int read_needs(struct settings_reader *reader, struct text rest)
{
    if (check_required_level(reader, "needs") != 0) {
        return ERROR_CONFIG;
    }
    while (rest.length > 0) {
        const struct exercise_level *needed = find_earlier_level(reader, source_take_word(&rest));
        if (needed == nullptr) {
            return ERROR_CONFIG;
        }
        reader->level->needed |= BIT_OF(needed - reader->exercise->levels) | needed->needed;
    }
    return 0;
}

static int read_work(struct settings_reader *reader, struct text rest)
{
    if (settings_is_in_level(reader)) {
        return settings_read_number(reader, rest, 1, 1000, &reader->level->own_work_percent);
    }
    return settings_read_number(reader, rest, 1, 1000, &reader->exercise->work_percent);
}

/* ---- the exercise's levels in an algorithm ---- */

/* A kept level needs the algorithm's own levels, and the kept ones that it needed before. Without a ladder,
 * ladder_complete gives it its needs. */
static unsigned find_needs_of_kept(const struct settings_reader *reader, const struct exercise_level *model)
{
    const struct exercise *exercise = reader->exercise;
    unsigned needed = 0;

    for (int i = 0; i < exercise->level_count - 1; i++) {
        int in_base = exercise_find_level(reader->base, text_of(exercise->levels[i].key));
        if (!has_bit(reader->kept, i) || has_bit(model->needed, in_base)) {
            needed |= BIT_OF(i);
        }
    }
    return reader->base->has_ladder && !model->is_challenge ? needed : 0;
}

/* Checking the messages takes time, so the short search of a gentle level stays as it is. A challenge has
 * faults that the textbook's algorithm does not expect. */
static int keep_level(struct settings_reader *reader, const struct exercise_level *model)
{
    const struct exercise *base = reader->base;

    if (add_level(reader, text_of(model->key), model->is_challenge) != 0) {
        return ERROR_CONFIG;
    }
    *reader->level = *model;
    reader->level->points = base->has_ladder ? model->points : 0;
    reader->level->needed = find_needs_of_kept(reader, model);
    if (!model->is_gentle && !model->is_challenge) {
        reader->level->demanded |= ~(BIT_OF(base->guarantee_count) - 1);
    }
    reader->kept |= BIT_OF(reader->exercise->level_count - 1);
    reader->exercise->has_ladder |= base->has_ladder;
    return 0;
}

/* FIRST to LAST */
static int read_keep(struct settings_reader *reader, struct text rest)
{
    if (reader->base == nullptr) {
        return error_set(reader->error, ERROR_CONFIG, "keep belongs in the file of an algorithm");
    }
    int first = exercise_find_level(reader->base, source_take_word(&rest));
    int last =
        source_take_if(&rest, "to") ? exercise_find_level(reader->base, source_take_word(&rest)) : first;
    if (first < 0 || last < first || rest.length > 0) {
        return error_set(reader->error, ERROR_CONFIG,
                         "this line must look like: keep FIRST to LAST, with levels of exercise.txt");
    }
    reader->first_of_keep = reader->exercise->level_count;
    for (int i = first; i <= last; i++) {
        if (keep_level(reader, &reader->base->levels[i]) != 0) {
            return ERROR_CONFIG;
        }
    }
    return 0;
}

const struct setting settings_of_levels[] = {
    {"level", read_level}, {"like", read_like},     {"keep", read_keep},
    {"skip", read_skip},   {"report", read_report}, {"points", read_points},
    {"needs", read_needs}, {"work", read_work},     {0},
};
