#include "course/grade/results/renewal.h"

#include "common/base/words.h"
#include "course/engine/base/symbol.h"
#include "course/grade/results/gradebook.h"

#include <inttypes.h>

#define ROUNDING    1e-3 /* of points: grades.csv has six digits */
#define NO_DEADLINE ((time_t)1 << 40)

static bool is_graded_other(const struct renewal *renewal, const cJSON *line)
{
    for (size_t r = 0; r < renewal->requested->count; r++) {
        if (gradebook_find_earlier(renewal->earlier, &renewal->requested->rows[r]) == line) {
            return false;
        }
    }
    bool has_points = csv_cell(renewal->earlier, line, "points")[0] != '\0';
    bool has_submitted = gradebook_state(renewal->earlier, line) != GRADE_MISSING;
    return has_points && (has_submitted || csv_number(renewal->earlier, line, "points") > 0);
}

static bool was_late(const struct renewal *renewal, const cJSON *line)
{
    return strcmp(csv_cell(renewal->earlier, line, "late"), "yes") == 0;
}

void renewal_keep_extensions(const struct renewal *renewal, struct roster *roster)
{
    for (struct roster_row *row = roster->rows; row < roster->rows + roster->count; row++) {
        const cJSON *line = gradebook_find_earlier(renewal->earlier, row);
        if (line != nullptr && is_graded_other(renewal, line) && !was_late(renewal, line)) {
            row->student.extension = NO_DEADLINE;
        }
    }
}

/* Returns what the new grade would take away from the student of `line`, or nullptr. `grade` may be nullptr.
 */
static const char *find_loss(const struct renewal *renewal, const cJSON *line, const struct grading *grading,
                             const struct grade *grade)
{
    const char *fingerprint = csv_cell(renewal->earlier, line, "fingerprint");
    double points = csv_number(renewal->earlier, line, "points");

    if (grade == nullptr || grade->state == GRADE_MISSING) {
        return STRING_KEPT(_("the submission is no longer in %.100s"), path_name(grading->submissions));
    }
    if (!state_is_graded(grade->state)) {
        return _("the submission cannot be graded now");
    }
    if (fingerprint[0] != '\0' &&
        strcmp(fingerprint, STRING_OF("x%016" PRIx64, grade->result->fingerprint)) != 0) {
        return _("the class's folder has other code than the one that was graded");
    }
    /* Up to 2.0.0, the date of a file could make a student late. Such a submission now has no time. */
    if (grade->submitted != 0 && grade->is_late != was_late(renewal, line)) {
        return _("the submission had another date or deadline");
    }
    if (grade->points < points - ROUNDING) {
        return STRING_KEPT(_("the points would fall from %g to %g"), points, grade->points);
    }
    return nullptr;
}

int renewal_check(const struct renewal *renewal, const struct grading *grading, const struct roster *roster,
                  const struct grade *grades, struct error *error)
{
    for (const cJSON *line = csv_first_row(renewal->earlier); line != nullptr; line = line->next) {
        const struct grade *grade = nullptr;
        for (size_t r = 0; r < roster->count; r++) {
            if (gradebook_find_earlier(renewal->earlier, &roster->rows[r]) == line) {
                grade = &grades[r];
            }
        }
        const char *loss =
            is_graded_other(renewal, line) ? find_loss(renewal, line, grading, grade) : nullptr;
        if (loss != nullptr) {
            return error_set(error, ERROR_CONFIG,
                             "no grade was changed. %.80s: %.150s. Grade the whole class again, or choose "
                             "another --out",
                             csv_cell(renewal->earlier, line, "name"), loss);
        }
    }
    return 0;
}

const char *renewal_find_other(const struct renewal *renewal)
{
    for (const cJSON *line = csv_first_row(renewal->earlier); line != nullptr; line = line->next) {
        if (is_graded_other(renewal, line)) {
            return csv_cell(renewal->earlier, line, "name");
        }
    }
    return nullptr;
}
