#include "course/engine/exercise/settings_exercise.h"

#include "course/engine/base/source_text.h"

static int read_title(struct settings_reader *reader, struct text rest)
{
    reader->exercise->title = settings_read_wording(rest, rest);
    return 0;
}

/* Returns BY_CHECKER for a word that names no order. */
static enum decider find_order(struct text word)
{
    static const char *const names[] = {[BY_FIFO] = "fifo",
                                        [BY_CAUSAL] = "causal",
                                        [BY_TOTAL] = "total",
                                        [BY_LINEARIZABLE] = "linearizable"};

    for (size_t decider = BY_FIFO; decider < COUNT_OF(names); decider++) {
        if (text_is(word, names[decider])) {
            return decider;
        }
    }
    return BY_CHECKER;
}

/* NAME safety|progress [judge ORDER]: English | Português */
static int read_guarantee(struct settings_reader *reader, struct text rest)
{
    struct exercise *exercise = reader->exercise;
    struct text head = text_take(&rest, ':');
    struct text key = source_take_word(&head);
    struct exercise_guarantee guarantee = {settings_string(key), settings_read_wording(rest, key),
                                           source_take_if(&head, "progress")};

    if (settings_check_key(reader, key, exercise_find_guarantee(exercise, key) >= 0) != 0) {
        return ERROR_CONFIG;
    }
    guarantee.decider = reader->base != nullptr ? BY_ALGORITHM : BY_CHECKER;
    bool has_kind = guarantee.is_progress || source_take_if(&head, "safety");
    if (source_take_if(&head, "judge")) {
        guarantee.decider = find_order(source_take_word(&head));
        if (guarantee.decider == BY_CHECKER) {
            return error_set(reader->error, ERROR_CONFIG,
                             "the judge knows fifo, causal, total and linearizable");
        }
    }
    if (!has_kind || head.length > 0) {
        return settings_refuse_form(reader, "guarantee NAME safety|progress: English | Português");
    }
    if (exercise->guarantee_count == GUARANTEES_MAX) {
        return settings_refuse_more(reader, GUARANTEES_MAX - 1);
    }
    exercise->guarantees[exercise->guarantee_count++] = guarantee;
    return 0;
}

static int add_output(struct settings_reader *reader, struct text rest, bool is_optional)
{
    struct exercise *exercise = reader->exercise;
    struct text type = source_take_word(&rest);
    struct exercise_output output = {.type = symbol_of(type), .is_optional = is_optional};

    if (settings_check_key(reader, type, exercise_find_output(exercise, output.type) != nullptr) != 0) {
        return ERROR_CONFIG;
    }
    while (rest.length > 0) {
        struct text field = source_take_word(&rest);
        if (settings_check_key(reader, field, false) != 0) {
            return ERROR_CONFIG;
        }
        if (output.field_count == FIELDS_MAX) {
            return settings_refuse_more(reader, FIELDS_MAX);
        }
        output.fields[output.field_count++] = settings_string(field);
    }
    if (exercise->output_count == OUTPUTS_MAX) {
        return settings_refuse_more(reader, OUTPUTS_MAX);
    }
    exercise->outputs[exercise->output_count++] = output;
    return 0;
}

static int read_output(struct settings_reader *reader, struct text rest)
{
    return add_output(reader, rest, false);
}

static int read_optional(struct settings_reader *reader, struct text rest)
{
    return add_output(reader, rest, true);
}

/* GUARANTEE OUTPUT [NODES] */
static int read_evidence(struct settings_reader *reader, struct text rest)
{
    struct exercise *exercise = reader->exercise;
    int index = exercise_find_guarantee(exercise, source_take_word(&rest));
    const struct symbol *type = symbol_of(source_take_word(&rest));

    if (index <= NO_ERROR || exercise_find_output(exercise, type) == nullptr) {
        return error_set(reader->error, ERROR_CONFIG,
                         "evidence must name a guarantee and an output of the lines above it");
    }
    struct exercise_guarantee *guarantee = &exercise->guarantees[index];
    guarantee->evidence = type;
    guarantee->witnesses = 1;
    return rest.length > 0
               ? settings_read_number(reader, text_trim(rest), 1, NODES_MAX, &guarantee->witnesses)
               : 0;
}

static int read_check(struct settings_reader *reader, struct text rest)
{
    const char **words =
        reader->base != nullptr ? reader->exercise->algorithm_check : reader->exercise->check;
    int count = 0;

    for (; rest.length > 0; count++) {
        if (count == CHECK_MAX) {
            return settings_refuse_more(reader, CHECK_MAX);
        }
        words[count] = settings_string(source_take_word(&rest));
    }
    words[count] = nullptr;
    return 0;
}

static int read_algorithm(struct settings_reader *reader, struct text rest)
{
    reader->exercise->default_algorithm = settings_string(text_trim(rest));
    return settings_check_key(reader, text_trim(rest), false);
}

const struct setting settings_of_exercise[] = {
    {"title", read_title, .is_for_all_levels = true},
    {"guarantee", read_guarantee, .is_for_all_levels = true},
    {"output", read_output, .is_for_all_levels = true},
    {"optional", read_optional, .is_for_all_levels = true},
    {"evidence", read_evidence, .is_for_all_levels = true},
    {"check", read_check, .is_for_all_levels = true},
    {"algorithm", read_algorithm, .is_for_all_levels = true},
    {0},
};
