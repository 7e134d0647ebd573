#include "course/engine/command/answer_json.h"

#include "common/json/json.h"

#include <stdio.h>

static void print_buffer(struct buffer *out)
{
    puts(buffer_string(out));
    buffer_free(out);
}

static void add_flag(struct buffer *out, const char *before, bool flag)
{
    json_add_value(out, before, text_of(flag ? "true" : "false"));
}

/* A file's name may have any bytes. */
static void add_name(struct buffer *out, const char *before, const char *name)
{
    char *copy = STRING_OF("%s", name);

    text_make_printable(copy);
    json_add_string(out, before, text_of(copy));
}

static void add_guarantees(struct buffer *out, const struct evaluation *evaluation, int level)
{
    const struct exercise *exercise = evaluation->harness.exercise;
    const struct level_result *result = &evaluation->levels[level];
    const char *comma = "";

    for (int i = 0; i < exercise->guarantee_count; i++) {
        uint64_t runs = exercise->guarantees[i].is_progress ? result->calm_runs : result->runs;
        uint64_t broken = result->counterexamples[i].runs;
        const char *outcome = runs > 0 ? "holds" : "unknown";
        if (!level_judges(&exercise->levels[level], i)) {
            continue;
        }
        json_add_string(out, comma, text_of(exercise->guarantees[i].key));
        json_add_string(out, ":{\"outcome\":", text_of(broken > 0 ? "violated" : outcome));
        json_add_int(out, ",\"held\":", (int64_t)(runs - broken));
        json_add_int(out, ",\"broken\":", (int64_t)broken);
        buffer_add_char(out, '}');
        comma = ",";
    }
}

static void add_complete_sizes(struct buffer *out, const struct level_result *result)
{
    buffer_add_string(out, ",\"complete\":[");
    for (int i = 0; i < result->complete_count; i++) {
        const struct complete_size *size = &result->complete[i];
        json_add_int(out, i > 0 ? ",{\"nodes\":" : "{\"nodes\":", size->nodes);
        json_add_int(out, ",\"requests\":", size->requests);
        if (size->faults != ANY_FAULTS) {
            json_add_int(out, ",\"faults\":", size->faults);
        }
        buffer_add_char(out, '}');
    }
    buffer_add_char(out, ']');
}

static void add_level_points(struct buffer *out, const struct score *score, const struct exercise *exercise,
                             int level)
{
    const char *comma = "";

    json_add_int(out, ",\"points\":{\"earned\":", score_of_level(score, exercise, level));
    json_add_int(out, ",\"most\":", exercise->levels[level].points);
    buffer_add_string(out, ",\"needs\":[");
    for (int i = 0; i < level; i++) {
        if (has_bit(exercise->levels[level].needed, i)) {
            json_add_string(out, comma, text_of(exercise->levels[i].key));
            comma = ",";
        }
    }
    buffer_add_string(out, "]}");
}

static void add_levels(struct buffer *out, const struct exercise_answer *answer)
{
    static const char *const outcomes[] = {[LEVEL_NOT_TRIED] = "unknown",
                                           [LEVEL_PASSES] = "holds",
                                           [LEVEL_PASSES_SO_FAR] = "holds_so_far",
                                           [LEVEL_FAILS] = "violated",
                                           [LEVEL_TOO_SLOW] = "unknown"};
    const struct evaluation *evaluation = answer->evaluation;
    const struct exercise *exercise = evaluation->harness.exercise;

    for (int i = 0; i < exercise->level_count; i++) {
        json_add_string(out, i > 0 ? "," : ",\"levels\":{", text_of(exercise->levels[i].key));
        json_add_string(out, ":{\"outcome\":", text_of(outcomes[evaluation->outcomes[i]]));
        add_flag(out, ",\"challenge\":", exercise->levels[i].is_challenge);
        add_flag(out, ",\"gentle\":", exercise->levels[i].is_gentle);
        if (answer->has_score) {
            add_level_points(out, &answer->score, exercise, i);
        }
        json_add_int(out, ",\"runs\":", (int64_t)evaluation->levels[i].runs);
        add_complete_sizes(out, &evaluation->levels[i]);
        buffer_add_string(out, ",\"guarantees\":{");
        add_guarantees(out, evaluation, i);
        buffer_add_string(out, "}}");
    }
    buffer_add_char(out, '}');
}

static void add_totals(struct buffer *out, const struct exercise_answer *answer)
{
    uint64_t runs = 0;
    uint64_t steps = 0;

    for (int level = 0; level < LEVELS_MAX; level++) {
        runs += answer->evaluation->levels[level].runs;
        steps += answer->evaluation->levels[level].steps;
    }
    json_add_int(out, ",\"runs\":", (int64_t)runs);
    json_add_int(out, ",\"steps\":", (int64_t)steps);
}

static void add_costs(struct buffer *out, const struct costs *costs)
{
    json_add_int(out, ",\"messages\":{\"nodes\":", costs->nodes);
    add_flag(out, ",\"never_rests\":", costs->never_rests);
    buffer_add_string(out, ",\"per_request\":{");
    for (int i = 0; i < costs->count; i++) {
        json_add_string(out, i > 0 ? "," : "", text_of(costs->items[i].request));
        buffer_add_char(out, ':');
        json_write_double(out, costs->items[i].messages);
    }
    buffer_add_string(out, "}}");
}

static void add_score(struct buffer *out, const struct score *score)
{
    json_add_int(out, ",\"points\":{\"earned\":", score->points);
    json_add_int(out, ",\"most\":", LADDER_POINTS);
    buffer_add_char(out, '}');
}

static void add_failure(struct buffer *out, const struct exercise_answer *answer)
{
    const struct exercise *exercise = answer->evaluation->harness.exercise;
    const struct trace *trace =
        &answer->evaluation->levels[answer->level].counterexamples[answer->guarantee].trace;

    json_add_string(out, ",\"failure\":{\"level\":", text_of(exercise->levels[answer->level].key));
    json_add_string(out, ",\"guarantee\":", text_of(exercise->guarantees[answer->guarantee].key));
    json_add_string(out, ",\"why\":", text_of(answer->story.why));
    json_add_int(out, ",\"nodes\":", trace->size);
    json_add_int(out, ",\"steps\":", (int64_t)answer->story.steps);
    json_add_string(out, ",\"story\":", buffer_text(&answer->story.lines));
    if (answer->diagram != nullptr) {
        add_name(out, ",\"diagram\":", answer->diagram);
    }
    if (answer->scene != nullptr) {
        add_name(out, ",\"scene\":", answer->scene);
    }
    buffer_add_char(out, '}');
}

void exercise_answer_print_json(const struct exercise_answer *answer)
{
    const struct evaluation *evaluation = answer->evaluation;
    struct buffer out = {};

    json_add_string(&out, "{\"outcome\":", text_of(answer->passes ? "holds" : "violated"));
    add_name(&out, ",\"exercise\":", evaluation->harness.exercise->name);
    if (evaluation->harness.exercise->algorithm != nullptr) {
        add_name(&out, ",\"algorithm\":", evaluation->harness.exercise->algorithm);
    }
    add_name(&out, ",\"file\":", answer->solution->main);
    json_add_string(&out, ",\"language\":", text_of(language_folder(answer->solution->language)));
    json_add_int(&out, ",\"seed\":", (int64_t)answer->seed);
    add_totals(&out, answer);
    add_levels(&out, answer);
    add_costs(&out, &evaluation->costs);
    if (answer->has_score) {
        add_score(&out, &answer->score);
    }
    if (answer->level >= 0) {
        add_failure(&out, answer);
    }
    buffer_add_char(&out, '}');
    print_buffer(&out);
}

void exercise_print_fatal_error_json(const struct fatal_error *fatal_error)
{
    static const char *const causes[] = {[BLAME_STUDENT] = "solution",
                                         [BLAME_WAITING] = "waiting",
                                         [BLAME_MACHINE] = "machine",
                                         [BLAME_EXERCISE] = "exercise"};
    struct text details = buffer_text(&fatal_error->details);
    struct buffer out = {};

    json_add_string(&out, "{\"outcome\":\"unknown\",\"cause\":", text_of(causes[fatal_error->blame]));
    json_add_string(&out, ",\"error\":", text_of(fatal_error->error.text));
    json_add_string(&out, ",\"details\":", details.length > 0 ? details : text_of(""));
    buffer_add_char(&out, '}');
    print_buffer(&out);
}
