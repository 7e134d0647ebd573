#include "course/engine/search/shard.h"

#include "common/base/random.h"

#include <assert.h>

#define SHARD_WORK 1200000 /* with `work 100` */

uint64_t shard_work(int percent)
{
    return SHARD_WORK * (uint64_t)percent / 100;
}

/* A level with more kinds of faults has more runs to try. Its runs include those of the easier levels, so
 * the hardest level that a pass requires gets most. */
static unsigned weigh_level(const struct exercise *exercise, int index)
{
    const struct exercise_level *level = &exercise->levels[index];
    unsigned weight = 1 + (level->loses || level->duplicates);
    bool is_hard = level->crashes > 0 || index == exercise_last_required(exercise);

    if (level_adds_only_minority(exercise, index)) { /* only its calm endings are new */
        return 1;
    }
    return is_hard && !level->is_challenge ? 4 * weight : weight;
}

/* `work` is that of a shard of the exercise. */
static uint64_t work_of_level(const struct exercise *exercise, int level, uint64_t work)
{
    int own_percent = exercise->levels[level].own_work_percent;
    unsigned total = 0;

    if (own_percent > 0) {
        return work * (uint64_t)own_percent / (uint64_t)exercise->work_percent;
    }
    for (int each = 0; each < exercise->level_count; each++) {
        total += exercise->levels[each].own_work_percent == 0 ? weigh_level(exercise, each) : 0;
    }
    assert(total > 0);
    return work * weigh_level(exercise, level) / total;
}

/* Gentle levels are not counted, so that adding one does not change the runs of the others. */
static uint64_t seed_of_level(const struct shards *shards, const struct exercise *exercise, int level)
{
    int position = __builtin_popcount((BIT_OF(level) - 1) & ~exercise_gentle_levels(exercise));

    return random_mix(random_mix(shards->seed, (uint64_t)shards->first), (uint64_t)position);
}

void shards_search_level(const struct shards *shards, struct harness *harness, int level,
                         struct level_result *result)
{
    struct experience copy = shards->experiences[level];
    struct search_options options = {
        .level = level,
        .seed = seed_of_level(shards, harness->exercise, level),
        .work = work_of_level(harness->exercise, level, shards->work),
        .wanted = shards->is_complete ? 0 : ~0U,
        .is_stopped = shards->is_stopped,
        .experience = shards->first == 0 ? &shards->experiences[level] : &copy,
    };
    corpus_copy(&copy.corpus, &shards->experiences[level].corpus);
    search_level(harness, &options, result);
    corpus_free(&copy.corpus);
}

/* Searches the first of the shards. Returns false if no other should follow. */
static bool search_one(const struct shards *shards, struct harness *harness,
                       struct level_result levels[LEVELS_MAX])
{
    harness_forget(harness);
    for (int level = 0; level < harness->exercise->level_count; level++) {
        struct level_result result = {};
        if (has_bit(shards->levels, level)) {
            shards_search_level(shards, harness, level, &result);
        }
        bool has_ended = !shards->is_complete && result.broken != 0;
        level_result_add(&levels[level], &result);
        level_result_free(&result);
        if (has_ended) {
            return harness->exercise->levels[level].is_challenge;
        }
    }
    return true;
}

void shards_search(const struct shards *shards, struct harness *harness,
                   struct level_result levels[LEVELS_MAX])
{
    struct shards rest = *shards;

    for (; rest.count > 0 && search_one(&rest, harness, levels); rest.count--) {
        rest.first++;
    }
}

/* ---- in a worker ---- */

/* The worker sends this struct before the details of its fatal error and its failing runs. Both processes are
 * the same program, so it is sent as it is. The pointers in it mean nothing to the parent. */
struct report {
    struct level_result levels[LEVELS_MAX];
    struct fatal_error fatal_error;
    bool is_inconsistent;
};

static void write_report(const struct report *report, const struct exercise *exercise, struct buffer *out)
{
    buffer_add(out, (const char *)report, sizeof *report);
    buffer_add_text(out, buffer_text(&report->fatal_error.details));
    for (int level = 0; level < exercise->level_count; level++) {
        for (int guarantee = 0; guarantee < exercise->guarantee_count; guarantee++) {
            if (has_bit(report->levels[level].broken, guarantee)) {
                trace_write(&report->levels[level].counterexamples[guarantee].trace, exercise, out);
            }
        }
    }
}

static void search_in_worker(void *context, const volatile sig_atomic_t *is_cancelled, struct buffer *out)
{
    struct shards *shards = context;
    const struct harness *model = shards->model;
    struct harness harness;
    struct report report = {};

    shards->is_stopped = is_cancelled;
    harness_open(&harness, model->exercise, model->host.solution, model->host.mode);
    shards_search(shards, &harness, report.levels);
    report.fatal_error = harness.fatal_error;
    report.is_inconsistent = harness.host.is_inconsistent;
    write_report(&report, model->exercise, out);
    harness_close(&harness);
    for (int level = 0; level < LEVELS_MAX; level++) {
        level_result_free(&report.levels[level]);
    }
}

void shards_start(struct shards *shards, struct harness *harness)
{
    shards->model = harness;
    int number = worker_start(&shards->worker, search_in_worker, shards);
    if (number != 0) {
        error_set_errno(fatal_error_blame(&harness->fatal_error, BLAME_MACHINE), ERROR_PROCESS, number,
                        "the search cannot start a process");
    }
}

/* Returns false if the report is cut short. */
static bool read_report(struct text text, struct harness *harness, struct level_result levels[LEVELS_MAX])
{
    const struct exercise *exercise = harness->exercise;
    struct report report;
    bool is_valid = true;

    if (text.length < sizeof report) {
        return false;
    }
    memcpy(&report, text.bytes, sizeof report);
    size_t details = report.fatal_error.details.length;
    if (text.length < sizeof report + details) {
        return false;
    }
    if (report.fatal_error.blame != BLAME_NONE && !harness_has_fatal_error(harness)) {
        *fatal_error_blame(&harness->fatal_error, report.fatal_error.blame) = report.fatal_error.error;
        buffer_add(&harness->fatal_error.details, text.bytes + sizeof report, details);
        harness->host.is_inconsistent = report.is_inconsistent;
    }
    text = (struct text){text.bytes + sizeof report + details, text.length - sizeof report - details};
    for (int level = 0; level < exercise->level_count; level++) {
        struct level_result *result = &report.levels[level];
        result->slowest = (struct trace){};
        for (int guarantee = 0; guarantee < GUARANTEES_MAX; guarantee++) {
            struct trace *trace = &result->counterexamples[guarantee].trace;
            *trace = (struct trace){};
            is_valid =
                is_valid && (!has_bit(result->broken, guarantee) || trace_read(trace, exercise, &text));
        }
        level_result_add(&levels[level], result);
        level_result_free(result);
    }
    return is_valid;
}

void shards_finish(struct shards *shards, struct harness *harness, struct level_result levels[LEVELS_MAX])
{
    struct buffer out = {};

    worker_finish(&shards->worker, &out);
    if (!read_report(buffer_text(&out), harness, levels)) {
        error_set(fatal_error_blame(&harness->fatal_error, BLAME_MACHINE), ERROR_PROCESS,
                  "a process of the search ended without a result; is the machine out of memory?");
    }
    buffer_free(&out);
}
