#include "lab/engine/search/shard.h"

#include "common/random.h"

/* A level with more kinds of faults has more runs to try. Its runs include those of the easier levels. */
static unsigned weigh_level(const struct exercise *exercise, int index)
{
    const struct exercise_level *level = &exercise->levels[index];
    unsigned weight = 1 + (level->loses || level->duplicates);

    if (level_adds_only_minority(exercise, index)) { /* only its calm endings are new */
        return 1;
    }
    return level->crashes > 0 && !level->is_challenge ? 4 * weight : weight;
}

void shard_search(const struct shard *shard, struct testbed *testbed, struct level_result levels[LEVELS_MAX])
{
    const struct exercise *exercise = testbed->exercise;
    unsigned total = 0;

    for (int level = 0; level < exercise->level_count; level++) {
        total += weigh_level(exercise, level);
    }
    for (int level = 0; level < exercise->level_count; level++) {
        struct search_options options = {
            .level = level,
            .seed = random_mix(shard->seed, (uint64_t)level),
            .work = shard->work * weigh_level(exercise, level) / total,
            .wanted = shard->is_complete ? 0 : ~0U,
            .is_stopped = shard->is_stopped,
            .corpus = &shard->corpora[level],
        };
        if (has_bit(shard->levels, level)) {
            search_level(testbed, &options, &levels[level]);
        }
        if (!shard->is_complete && levels[level].broken != 0) {
            return;
        }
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
                trace_write(&report->levels[level].findings[guarantee].trace, exercise, out);
            }
        }
    }
}

static void search_in_worker(void *context, const volatile sig_atomic_t *is_cancelled, struct buffer *out)
{
    struct shard *shard = context;
    const struct testbed *model = shard->model;
    struct testbed testbed;
    struct report report = {0};

    shard->is_stopped = is_cancelled;
    testbed_open(&testbed, model->exercise, model->host.solution, model->host.mode);
    shard_search(shard, &testbed, report.levels);
    report.fatal_error = testbed.fatal_error;
    report.is_inconsistent = testbed.host.is_inconsistent;
    write_report(&report, model->exercise, out);
    testbed_close(&testbed);
    for (int level = 0; level < LEVELS_MAX; level++) {
        level_result_free(&report.levels[level]);
    }
}

void shard_start(struct shard *shard, struct testbed *testbed)
{
    shard->model = testbed;
    int number = worker_start(&shard->worker, search_in_worker, shard);
    if (number != 0) {
        error_set_errno(fatal_error_blame(&testbed->fatal_error, BLAME_MACHINE), ERROR_PROCESS, number,
                        "the search cannot start a process");
    }
}

/* Returns false if the report is cut short. */
static bool read_report(struct text text, struct testbed *testbed, struct level_result levels[LEVELS_MAX])
{
    const struct exercise *exercise = testbed->exercise;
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
    if (report.fatal_error.blame != BLAME_NONE && !testbed_has_fatal_error(testbed)) {
        *fatal_error_blame(&testbed->fatal_error, report.fatal_error.blame) = report.fatal_error.error;
        buffer_add(&testbed->fatal_error.details, text.bytes + sizeof report, details);
        testbed->host.is_inconsistent = report.is_inconsistent;
    }
    text = (struct text){text.bytes + sizeof report + details, text.length - sizeof report - details};
    for (int level = 0; level < exercise->level_count; level++) {
        struct level_result *result = &report.levels[level];
        for (int guarantee = 0; guarantee < GUARANTEES_MAX; guarantee++) {
            struct trace *trace = &result->findings[guarantee].trace;
            *trace = (struct trace){0};
            is_valid =
                is_valid && (!has_bit(result->broken, guarantee) || trace_read(trace, exercise, &text));
        }
        level_result_add(&levels[level], result);
        level_result_free(result);
    }
    return is_valid;
}

void shard_finish(struct shard *shard, struct testbed *testbed, struct level_result levels[LEVELS_MAX])
{
    struct buffer out = {0};

    worker_finish(&shard->worker, &out);
    if (!read_report(buffer_text(&out), testbed, levels)) {
        error_set(fatal_error_blame(&testbed->fatal_error, BLAME_MACHINE), ERROR_PROCESS,
                  "a process of the search ended without a result; is the machine out of memory?");
    }
    buffer_free(&out);
}
