#include "course/grade/trial/probes.h"

#include "common/base/words.h"
#include "course/grade/base/files.h"
#include "course/grade/task/skeletons.h"
#include "lab/base/encoding.h"

#include <stdio.h>
#include <stdlib.h>

static bool awaits_trial(const struct result *result, enum language language)
{
    return result->file[0] != '\0' && !state_is_final(result->state) && result->language == language;
}

static bool is_used(const struct batch *batch, enum language language)
{
    for (size_t i = 0; i < batch->count; i++) {
        if (awaits_trial(&batch->results[i], language)) {
            return true;
        }
    }
    return false;
}

static void add_probe(const struct grading *grading, enum language language, struct submissions *probes)
{
    const char *folder = PATH_OF("%s/%s", grading->scratch, language_folder(language));
    struct bundle skeleton = {};

    skeletons_add_plain(&skeleton, grading, language);
    bundle_write_folder(&skeleton, folder, nullptr);
    submissions_add(probes, folder);
    bundle_free(&skeleton);
}

/* Refuses the submissions in this language, with the first line of the probe's failure as the cause. */
static void refuse_language(struct batch *batch, enum language language, const struct result *probe)
{
    char *details = utf8_from_file(PATH_OF("%s/details", probe->work));
    struct text lines = text_trim(text_of(probe->reason[0] != '\0' ? probe->reason : details));
    struct text cause = text_cut(text_take(&lines, '\n'), 200);

    for (struct result *result = batch->results; result < batch->results + batch->count; result++) {
        if (awaits_trial(result, language)) {
            result->state = GRADE_REFUSED;
            snprintf(result->reason, sizeof result->reason,
                     _("%s is not installed below /usr, or does not run on this machine (%.*s)"),
                     language_title(language), (int)cause.length, cause.length > 0 ? cause.bytes : "");
            text_make_printable(result->reason);
        }
    }
    free(details);
}

void probe_languages(struct grading *grading, struct batch *batch)
{
    struct batch probes = batch_new(grading, LANGUAGE_UNKNOWN, "probe");
    struct submissions skeletons = {};
    enum language languages[LANGUAGE_UNKNOWN];

    for (enum language language = 0; language < LANGUAGE_UNKNOWN; language++) {
        bool is_calibrated = grading->interface != INTERFACE_NODE && language == LANGUAGE_C;
        if (!is_calibrated && is_used(batch, language)) {
            languages[skeletons.count] = language;
            add_probe(grading, language, &skeletons);
        }
    }
    for (size_t i = 0; i < skeletons.count; i++) {
        batch_add(&probes, &skeletons.items[i])->is_probe = true;
    }
    batch_collect(grading, &probes);
    batch_try(grading, &probes);
    for (size_t i = 0; i < probes.count && !grading->interrupted; i++) {
        if (probes.results[i].state != GRADE_TRIED) {
            refuse_language(batch, languages[i], &probes.results[i]);
        }
    }
    batch_free(&probes);
    submissions_free(&skeletons);
}
