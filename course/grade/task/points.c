#include "course/grade/task/points.h"

#include "common/base/words.h"

#include <math.h>

/* True if the criterion demands progress, and the rule breaks it too often for other guarantees to count. */
static bool mostly_fails_to_progress(const struct criterion *criterion, const struct check *check)
{
    if (!criterion->is_progress) {
        return false;
    }
    if (check->promised) {
        return check->broken * 2 > check->runs;
    }
    /* Parte 1 does not promise delivery, but a correct rule delivers everything in some runs. */
    return check->broken > 0 && check->broken >= check->runs;
}

const char *grade_forfeit(const struct grading *grading, const struct grade *grade)
{
    const struct rubric *rubric = &grading->rubric;
    bool is_rule = grading->interface == INTERFACE_RULE;
    bool can_improve = false; /* true if the skeleton breaks a guarantee that earns points */
    bool improves =
        rubric->default_points > 0 && (grade->result->score.earned & ~grading->levels_of_skeleton) != 0;

    for (size_t c = 0; c < rubric->count; c++) {
        const struct criterion *criterion = &rubric->criteria[c];
        const struct check *check = &grade->result->checks[c];
        if (is_rule && mostly_fails_to_progress(criterion, check)) {
            return _("No points: the rule leaves its work unfinished in more than half of the runs. The "
                     "other guarantees do not count then, because doing nothing keeps them too.");
        }
        if (rubric_grades(rubric, criterion) && !criterion->holds_in_skeleton) {
            can_improve = true;
            improves = improves || (check->holds && !check->is_idle);
        }
    }
    if (can_improve && !improves && (is_rule || grading->options.skeleton != nullptr)) {
        return _("No points: the rule keeps only guarantees that the skeleton already keeps. "
                 "They count as soon as it keeps one more.");
    }
    return nullptr;
}

double grade_points_for(const struct grading *grading, const struct grade *grade, size_t criterion)
{
    const struct check *check = &grade->result->checks[criterion];
    bool earned = grade->state == GRADE_TRIED && check->holds && !check->is_idle &&
                  grade_forfeit(grading, grade) == nullptr;

    return earned ? grading->rubric.criteria[criterion].points : 0;
}

double grade_default_points(const struct grading *grading, const struct grade *grade)
{
    bool counts = grade->state == GRADE_TRIED && grade_forfeit(grading, grade) == nullptr;

    return counts ? grading->rubric.default_points * ((double)grade->result->score.points / LADDER_POINTS)
                  : 0;
}

double grade_level_most(const struct grading *grading, int level)
{
    return grading->rubric.default_points * grading->exercise.levels[level].points / LADDER_POINTS;
}

double grade_level_points(const struct grading *grading, const struct grade *grade, int level)
{
    bool is_earned = grade_default_points(grading, grade) > 0 && has_bit(grade->result->score.earned, level);

    return is_earned ? grade_level_most(grading, level) : 0;
}

bool grade_has_empty_file(const struct grade *grade)
{
    return state_is_graded(grade->state) && grade->result->file[0] != '\0' && grade->result->fingerprint == 0;
}

const char *grade_remark(const struct grading *grading, const struct grade *grade)
{
    const struct result *result = grade->result;

    if (grade_has_empty_file(grade)) {
        return _("the file contains no code");
    }
    if (grade->state != GRADE_TRIED) {
        return "";
    }
    if (grading_is_skeleton(grading, result->fingerprint)) {
        return _("the unchanged skeleton");
    }
    return grade_forfeit(grading, grade) != nullptr ? _("does too little for any points") : "";
}

struct grade grade_of(const struct grading *grading, const struct roster_row *row,
                      const struct result *result)
{
    static const struct result missing = {.state = GRADE_MISSING};
    const struct student *student = &row->student;
    struct grade grade = {.row = row, .result = result != nullptr ? result : &missing};

    if (row->problem[0] != '\0') {
        return (struct grade){row, &missing, GRADE_REFUSED, .reason = row->problem};
    }
    grade.state = grade.result->state;
    grade.reason = grade.result->reason;
    if (result != nullptr) {
        grade.submitted = student->submitted != 0 ? student->submitted : result->submitted;
    }
    /* Like --due, an extension includes its last minute. */
    bool is_within_extension = student->extension != 0 && grade.submitted < student->extension + 60;
    grade.is_late = grading->due != 0 && grade.submitted > grading->due && !is_within_extension;
    grade.points = grade_default_points(grading, &grade);
    for (size_t c = 0; c < grading->rubric.count; c++) {
        grade.points += grade_points_for(grading, &grade, c);
    }
    if (grade.is_late) {
        grade.points = fmax(0, grade.points - grading->rubric.late_penalty);
    }
    return grade;
}

const char *grade_state_words(enum grade_state state)
{
    static const char *const words[] = {[GRADE_PENDING] = N_("not graded"),
                                        [GRADE_SLOW] = N_("not graded: timed out"),
                                        [GRADE_REFUSED] = N_("not graded"),
                                        [GRADE_MISSING] = N_("nothing was handed in"),
                                        [GRADE_NO_RULE] = N_("no solution found"),
                                        [GRADE_NO_PROGRAM] = N_("does not compile"),
                                        [GRADE_STOPPED] = N_("fails while running")};

    return state != GRADE_TRIED ? _(words[state]) : "";
}

const char *grade_words(const struct grade *grade)
{
    bool cannot_run = grade->state != GRADE_TRIED && grade_has_empty_file(grade);

    return cannot_run ? _("the file contains no code") : grade_state_words(grade->state);
}
