#include "lab/engine/search/share.h"

#include "common/random.h"

/* A level with more kinds of faults has more runs to try. Its runs include those of the easier levels. */
static unsigned weigh_level(const struct exercise_level *level)
{
    unsigned weight = 1 + (level->loses || level->duplicates);

    return level->crashes > 0 && !level->is_challenge ? 4 * weight : weight;
}

void share_search(const struct share *share, struct testbed *testbed, struct level_result levels[LEVELS_MAX])
{
    const struct exercise *exercise = testbed->exercise;
    unsigned total = 0;

    for (int level = 0; level < exercise->level_count; level++) {
        total += weigh_level(&exercise->levels[level]);
    }
    for (int level = 0; level < exercise->level_count; level++) {
        struct search_options options = {
            .level = level,
            .seed = random_mix(share->seed, (uint64_t)level),
            .work = share->work * weigh_level(&exercise->levels[level]) / total,
            .wanted = share->is_complete ? 0 : ~0U,
            .is_stopped = share->is_stopped,
            .atlas = &share->atlases[level],
        };
        if (has_bit(share->levels, level)) {
            search_level(testbed, &options, &levels[level]);
        }
        if (!share->is_complete && levels[level].broken != 0) {
            return;
        }
    }
}

/* ---- on a testbed of its own ---- */

/* The child sends this struct before the details of its trouble and its failing runs. Both processes are the
 * same program, so it is sent as it is. The pointers in it mean nothing to the parent. */
struct report {
    struct level_result levels[LEVELS_MAX];
    struct trouble trouble;
    bool is_inconsistent;
};

static void write_report(const struct report *report, const struct exercise *exercise, struct buffer *out)
{
    buffer_add(out, (const char *)report, sizeof *report);
    buffer_add_text(out, buffer_text(&report->trouble.details));
    for (int level = 0; level < exercise->level_count; level++) {
        for (int guarantee = 0; guarantee < exercise->guarantee_count; guarantee++) {
            if (has_bit(report->levels[level].broken, guarantee)) {
                course_write(&report->levels[level].findings[guarantee].course, exercise, out);
            }
        }
    }
}

void share_work(const struct share *share, const struct testbed *model, struct buffer *out)
{
    struct testbed testbed;
    struct report report = {0};

    testbed_open(&testbed, model->exercise, model->host.solution, model->host.mode);
    share_search(share, &testbed, report.levels);
    report.trouble = testbed.trouble;
    report.is_inconsistent = testbed.host.is_inconsistent;
    write_report(&report, model->exercise, out);
    testbed_close(&testbed);
    for (int level = 0; level < LEVELS_MAX; level++) {
        level_result_free(&report.levels[level]);
    }
}

bool share_read_report(struct text text, struct testbed *testbed, struct level_result levels[LEVELS_MAX])
{
    const struct exercise *exercise = testbed->exercise;
    struct report report;
    bool is_valid = true;

    if (text.length < sizeof report) {
        return false;
    }
    memcpy(&report, text.bytes, sizeof report);
    size_t details = report.trouble.details.length;
    if (text.length < sizeof report + details) {
        return false;
    }
    if (report.trouble.blame != BLAME_NONE && !testbed_has_trouble(testbed)) {
        *trouble_blame(&testbed->trouble, report.trouble.blame) = report.trouble.error;
        buffer_add(&testbed->trouble.details, text.bytes + sizeof report, details);
        testbed->host.is_inconsistent = report.is_inconsistent;
    }
    text = (struct text){text.bytes + sizeof report + details, text.length - sizeof report - details};
    for (int level = 0; level < exercise->level_count; level++) {
        struct level_result *result = &report.levels[level];
        for (int guarantee = 0; guarantee < GUARANTEES_MAX; guarantee++) {
            struct course *course = &result->findings[guarantee].course;
            *course = (struct course){0};
            is_valid =
                is_valid && (!has_bit(result->broken, guarantee) || course_read(course, exercise, &text));
        }
        level_result_add(&levels[level], result);
        level_result_free(result);
    }
    return is_valid;
}
