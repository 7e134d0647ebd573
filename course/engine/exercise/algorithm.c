#include "course/engine/exercise/algorithm.h"

#include "course/engine/base/source_text.h"
#include "course/engine/system/system.h"

#define NAME_LENGTH_MAX 40

void algorithm_list(const struct exercise *exercise, struct arguments *names)
{
    struct arguments files = {};

    system_list(PATH_OF("%s/algorithms", exercise->folder), &files);
    for (size_t i = 0; i < files.count; i++) {
        struct text ending = text_of(files.items[i]);
        struct text name = text_take(&ending, '.');
        if (text_is(ending, "txt") && text_is_name(name, NAME_LENGTH_MAX, "-_")) {
            arguments_add(names, LIST_OF(symbol_of(name)->string));
        }
    }
    arguments_free(&files);
}

static int check_name(const struct exercise *exercise, const char *name, struct error *error)
{
    struct arguments names = {};
    struct buffer list = {};
    bool is_known = false;

    algorithm_list(exercise, &names);
    for (size_t i = 0; i < names.count; i++) {
        is_known |= strcmp(names.items[i], name) == 0;
        buffer_add_format(&list, "%s%s", i > 0 ? ", " : "", names.items[i]);
    }
    if (names.count == 0) {
        error_set(error, ERROR_CONFIG, "%.60s has no named algorithms: leave out --algorithm",
                  exercise->name);
    } else if (!is_known) {
        error_set(error, ERROR_CONFIG, "%s is \"%.40s\", but the exercise has: %s", "--algorithm", name,
                  buffer_string(&list));
    }
    arguments_free(&names);
    buffer_free(&list);
    return is_known ? 0 : ERROR_CONFIG;
}

int algorithm_apply(struct exercise *exercise, const char *name, struct error *error)
{
    struct buffer settings = {};

    if (name == nullptr || strcmp(name, ALGORITHM_ANY) == 0) {
        return 0;
    }
    if (check_name(exercise, name, error) != 0) {
        return ERROR_CONFIG;
    }
    exercise->algorithm = symbol_of_string(name)->string;
    const char *shown = PATH_OF("%s/" ALGORITHM_SETTINGS, exercise->name, name);
    int number =
        source_read(PATH_OF("%s/" ALGORITHM_SETTINGS, exercise->folder, name), SETTINGS_MAX, &settings);
    int code = number != 0 ? error_set_errno(error, ERROR_CONFIG, number, "%s cannot be read", shown)
                           : exercise_parse_algorithm(exercise, buffer_text(&settings), shown, error);
    buffer_free(&settings);
    return code;
}

bool algorithm_is_default(const struct exercise *exercise)
{
    return exercise->algorithm != nullptr &&
           text_is(text_of(exercise->default_algorithm), exercise->algorithm);
}

const char *algorithm_solutions_file(const struct exercise *exercise)
{
    return exercise->algorithm != nullptr ? STRING_KEPT("solutions-%s.txt", exercise->algorithm)
                                          : "solutions.txt";
}
