/* Reads exercise.txt, and the file of an algorithm, line by line. The first word of a line names a setting in
 * one of three tables. */
#include "course/engine/exercise/exercise.h"

#include "common/memory.h"
#include "course/engine/base/source_text.h"
#include "course/engine/exercise/settings_exercise.h"
#include "course/engine/exercise/settings_finish.h"
#include "course/engine/exercise/settings_levels.h"
#include "course/engine/exercise/settings_runs.h"

#include <stdlib.h>

#define DEFAULT_STEPS   60
#define DEFAULT_CALM_MS 2000

static const struct setting *const tables[] = {settings_of_exercise, settings_of_levels, settings_of_runs,
                                               nullptr};

/* nullptr for an unknown name. */
static const struct setting *find_setting(struct text name)
{
    for (size_t i = 0; tables[i] != nullptr; i++) {
        for (const struct setting *setting = tables[i]; setting->name != nullptr; setting++) {
            if (text_is(name, setting->name)) {
                return setting;
            }
        }
    }
    return nullptr;
}

static int refuse_setting(struct settings_reader *reader, struct text name)
{
    struct buffer names = {};

    for (size_t i = 0; tables[i] != nullptr; i++) {
        for (const struct setting *setting = tables[i]; setting->name != nullptr; setting++) {
            buffer_add_format(&names, "%s%s", names.length > 0 ? ", " : "", setting->name);
        }
    }
    error_set(reader->error, ERROR_CONFIG, "%s is no setting: use one of %s", settings_quote(name),
              buffer_string(&names));
    buffer_free(&names);
    return ERROR_CONFIG;
}

static int read_setting(struct settings_reader *reader, struct text name, struct text rest)
{
    const struct setting *setting = find_setting(name);

    if (setting == nullptr) {
        return refuse_setting(reader, name);
    }
    if (rest.length == 0) {
        return error_set(reader->error, ERROR_CONFIG, "%s needs a value", setting->name);
    }
    if (setting->is_for_all_levels && settings_is_in_level(reader)) {
        return error_set(reader->error, ERROR_CONFIG, "%s must come before the first level", setting->name);
    }
    if (settings_is_in_kept_level(reader) && !text_is_one_of(name, "keep level skip report")) {
        return error_set(reader->error, ERROR_CONFIG,
                         "a kept level cannot be changed: write a level line, and like below it");
    }
    int code = setting->read(reader, rest);
    reader->previous = name;
    return code;
}

static int read_line(struct settings_reader *reader, struct text line)
{
    if (!text_is_utf8(line)) {
        return error_set(reader->error, ERROR_CONFIG, "this line is not text");
    }
    struct text rest = text_take(&line, '#');
    struct text name = source_take_word(&rest);

    if (name.length == 0) {
        return 0;
    }
    for (struct text others = rest; others.length > 0;) {
        if (text_has_control(source_take_word(&others))) {
            return error_set(reader->error, ERROR_CONFIG, "this line is not text");
        }
    }
    return read_setting(reader, name, rest);
}

static int read_file(struct settings_reader *reader, struct text content, const char *path,
                     struct error *error)
{
    struct exercise *exercise = reader->exercise;
    struct error cause;
    int level_lines[LEVELS_MAX] = {};
    int line = 0;
    int code = 0;

    reader->level = &reader->defaults;
    reader->error = &cause;
    while (code == 0 && content.length > 0) {
        int levels = exercise->level_count;
        line++;
        code = read_line(reader, text_take(&content, '\n'));
        while (levels < exercise->level_count) {
            level_lines[levels++] = line;
        }
    }
    exercise->defaults = reader->defaults;
    if (code == 0) {
        code = settings_finish(reader, level_lines, &line);
    }
    reader->error = nullptr;
    if (code == 0) {
        return 0;
    }
    error_set(error, ERROR_CONFIG, "%.120s%s", path, line > 0 ? STRING_OF(":%d", line) : "");
    error_because_of(error, &cause);
    return ERROR_CONFIG;
}

int exercise_parse(struct exercise *exercise, struct text content, const char *path, struct error *error)
{
    struct settings_reader reader = {
        .exercise = exercise,
        .defaults = {"main",
                     {"all runs", "todas as execuções"},
                     .demanded = ~0U,
                     .steps = DEFAULT_STEPS,
                     .calm_ms = DEFAULT_CALM_MS},
    };

    *exercise = (struct exercise){
        .guarantees = {{"no-error",
                        {"the program runs without an error", "o programa roda sem erros"},
                        .decider = BY_ENGINE}},
        .guarantee_count = 1,
        .work_percent = 100,
    };
    return read_file(&reader, content, path, error);
}

int exercise_parse_algorithm(struct exercise *exercise, struct text content, const char *path,
                             struct error *error)
{
    struct exercise *base = memory_new(sizeof *base);
    struct settings_reader reader = {.exercise = exercise, .base = base, .defaults = exercise->defaults};
    struct wording *title = &exercise->title;

    *base = *exercise;
    *title = (struct wording){exercise->algorithm, exercise->algorithm};
    exercise->level_count = 0;
    exercise->has_ladder = false;
    int code = read_file(&reader, content, path, error);
    *title = (struct wording){STRING_KEPT("%s (%s)", base->title.english, title->english),
                              STRING_KEPT("%s (%s)", base->title.portuguese, title->portuguese)};
    free(base);
    return code;
}
