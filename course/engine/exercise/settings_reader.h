/* The state of the reader of exercise.txt, and the words that all settings share. Only the files settings*.c
 * include this. A function that returns an int returns 0, or ERROR_CONFIG with the reader's error. */
#ifndef ORDEM_ENGINE_SETTINGS_READER_H
#define ORDEM_ENGINE_SETTINGS_READER_H

#include "course/engine/exercise/exercise.h"

struct settings_reader {
    struct exercise *exercise;
    const struct exercise *base; /* for an algorithm, the exercise without it; else nullptr */
    unsigned kept;               /* the levels that come from `base` */
    int first_of_keep;           /* the first level of the last `keep` line */
    struct exercise_level defaults;
    struct exercise_level *level; /* the one that is being read; `defaults` before the first */
    bool has_own_clients;         /* the level has replaced the default clients */
    struct text previous;         /* the name of the setting before */
    struct error *error;
};

/* The first word of a line, and the function that reads the rest. */
struct setting {
    const char *name; /* nullptr at the end of a table */
    int (*read)(struct settings_reader *reader, struct text rest);
    bool is_for_all_levels; /* it must come before the first level */
};

static inline bool settings_is_in_level(const struct settings_reader *reader)
{
    return reader->level != &reader->defaults;
}

static inline bool settings_is_in_kept_level(const struct settings_reader *reader)
{
    return settings_is_in_level(reader) && has_bit(reader->kept, reader->exercise->level_count - 1);
}

/* A copy that lives as long as the exercise. */
const char *settings_string(struct text text);

/* The same, but short enough for a message. */
const char *settings_quote(struct text word);

int settings_read_number(struct settings_reader *reader, struct text word, int least, int most, int *number);

/* "English | Português". `fallback` replaces an empty text. */
struct wording settings_read_wording(struct text text, struct text fallback);

/* Refuses a key that is no name, or that an earlier line has defined. */
int settings_check_key(struct settings_reader *reader, struct text key, bool is_known);

/* Appends a word as JSON. Numbers, true, false and null stand for themselves, and all other words are
 * strings. */
void settings_add_literal(struct buffer *out, struct text word);

/* These always fail: the line does not look like the example, or a list is full. */
int settings_refuse_form(struct settings_reader *reader, const char *example);
int settings_refuse_more(struct settings_reader *reader, int most);

#endif
