#include "course/grade/results/ledger.h"

#include "common/base/words.h"
#include "common/memory.h"
#include "common/system/directory.h"
#include "course/engine/base/symbol.h"
#include "course/grade/base/files.h"
#include "course/grade/base/inert.h"
#include "course/grade/results/authorship.h"
#include "course/grade/results/class_page.h"
#include "course/grade/results/copies.h"
#include "course/grade/results/feedback.h"
#include "course/grade/results/gradebook.h"
#include "course/grade/results/moodle_export.h"
#include "course/grade/results/renewal.h"
#include "course/grade/results/screen.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

/* The earlier table may have the teacher's corrections. Its folder stays usable as --out. */
static int move_earlier_results(const struct grading *grading, struct error *error)
{
    static const char *const names[] = {LEDGER_RESULTS};
    int number = 1;

    while (path_exists(PATH_OF("%s/" LEDGER_EARLIER "/%d", grading->out, number))) {
        number++;
    }
    const char *folder = PATH_OF("%s/" LEDGER_EARLIER "/%d", grading->out, number);
    if (directory_make(folder, "--out", error) != 0) {
        return ERROR_FILE;
    }
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        const char *target = PATH_OF("%s/%s", folder, names[i]);
        if (rename(PATH_OF("%s/%s", grading->out, names[i]), target) != 0 && errno != ENOENT) {
            return error_set_errno(error, ERROR_FILE, errno, "%s cannot be written", target);
        }
    }
    screen_print_note(
        STRING_OF(_("The earlier results are now in %s/earlier/%d."), grading->options.out, number));
    return 0;
}

static int start_class(const struct ledger *ledger, struct error *error)
{
    const struct grading *grading = ledger->grading;

    if (path_exists(PATH_OF("%s/grades.csv", grading->out)) && move_earlier_results(grading, error) != 0) {
        return ERROR_FILE;
    }
    return class_record_save(ledger->record, grading, ledger->list, error);
}

static int refuse_to_drop_others(const struct ledger *ledger, struct error *error)
{
    cJSON *earlier = gradebook_read(ledger->grading->out);
    const char *other = renewal_find_other(&(struct renewal){earlier, ledger->roster});
    int code = 0;

    if (other != nullptr) {
        code =
            error_set(error, ERROR_CONFIG,
                      "no grade was changed. %.80s has points of another scale in this table: choose another "
                      "--out",
                      other);
    }
    cJSON_Delete(earlier);
    return code;
}

/* A table of single submissions cannot be graded again as a whole, so one with other default points is
 * set aside. That must not remove the grade of another student. */
static int continue_table(const struct ledger *ledger, struct error *error)
{
    const struct grading *grading = ledger->grading;
    const struct class_record *record = ledger->record;

    if (record->json == nullptr && record->has_other_ladder && grading->rubric.default_points > 0) {
        if (refuse_to_drop_others(ledger, error) != 0) {
            return ERROR_CONFIG;
        }
        screen_print_note(
            _("The earlier grades have points of another scale, so this one starts a new table."));
        if (move_earlier_results(grading, error) != 0 || grading_save_seed(grading, error) != 0) {
            return ERROR_FILE;
        }
    }
    return class_record_claim(record, grading, error);
}

static cJSON *add_ungraded_line(struct ledger *ledger, const struct roster_row *row)
{
    static const struct result pending = {.state = GRADE_PENDING};
    struct grade grade = grade_of(ledger->grading, row, &pending);
    cJSON *line = csv_add_row(ledger->gradebook);

    gradebook_set(ledger->gradebook, line, ledger->grading, &grade);
    return line;
}

/* A listed student has a line also if only the submissions of other students were graded so far. */
static void add_remaining_students(struct ledger *ledger)
{
    struct roster all = {};
    size_t lines = (size_t)cJSON_GetArraySize(ledger->gradebook) - 1;

    gradebook_fill_roster(ledger->gradebook, ledger->list, &all);
    roster_name_rows(&all);
    for (size_t r = lines; r < all.count; r++) {
        add_ungraded_line(ledger, &all.rows[r]);
    }
    roster_free(&all);
}

int ledger_open(struct ledger *ledger, struct error *error)
{
    const struct roster *roster = ledger->roster;
    int code = ledger->is_whole ? start_class(ledger, error) : continue_table(ledger, error);

    if (code != 0) {
        return code;
    }
    ledger->gradebook = gradebook_read(ledger->grading->out);
    ledger->entries = memory_new_zeroed(roster->count + 1, sizeof *ledger->entries);
    for (size_t r = 0; r < roster->count; r++) {
        const struct roster_row *row = &roster->rows[r];
        cJSON *earlier = ledger->is_whole ? nullptr : gradebook_find_earlier(ledger->gradebook, row);
        ledger->entries[r].has_earlier_grade = earlier != nullptr;
        ledger->entries[r].line = earlier != nullptr ? earlier : add_ungraded_line(ledger, row);
    }
    return ledger_save(ledger, error);
}

/* ---- a submission that gets its owner ---- */

/* Removes the page and the other files of a row's former name, unless a line still has that name. The name
 * comes from a table that the teacher may have edited, so it must not lead out of the results. */
static int remove_files(const struct ledger *ledger, const char *name, struct error *error)
{
    const cJSON *gradebook = ledger->gradebook;

    if (name[0] == '\0' || name[0] == '.' || strchr(name, '/') != nullptr) {
        return 0;
    }
    for (const cJSON *line = csv_first_row(gradebook); line != nullptr; line = line->next) {
        if (strcasecmp(csv_cell(gradebook, line, "name"), name) == 0) {
            return 0;
        }
    }
    if (directory_remove(PATH_OF("%s/pages/%s", ledger->grading->out, name), error) != 0) {
        return ERROR_FILE;
    }
    return authorship_remove(ledger->grading, name, error);
}

/* True if `unowned` is the line of a submission that is now the student's of `line`. Either the list has a
 * new student, or the submission has a new name: it is gone, and the student's has the same code. */
static bool is_claimed(const struct ledger *ledger, const cJSON *unowned, const cJSON *line,
                       const struct submission *submission)
{
    const cJSON *gradebook = ledger->gradebook;
    const char *entry = csv_cell(gradebook, unowned, "submission");
    const char *class_folder = ledger->record->submissions;

    if (inert_equal(entry, submission->entry)) {
        return true;
    }
    bool is_inexact = strchr(entry, '?') != nullptr; /* it may stand for a control character */
    bool still_exists = is_inexact || path_exists(PATH_OF("%s/%s", submission->folder, entry)) ||
                        (class_folder != nullptr && path_exists(PATH_OF("%s/%s", class_folder, entry)));
    return !still_exists &&
           strcmp(csv_cell(gradebook, unowned, "fingerprint"), csv_cell(gradebook, line, "fingerprint")) == 0;
}

static bool is_entry(const struct ledger *ledger, const cJSON *line)
{
    for (size_t r = 0; r < ledger->roster->count; r++) {
        if (ledger->entries[r].line == line) {
            return true;
        }
    }
    return false;
}

/* The line without an owner would make the student a copy of their own work. */
static int remove_claimed_line(struct ledger *ledger, const cJSON *line, const struct submission *submission,
                               struct error *error)
{
    cJSON *gradebook = ledger->gradebook;

    for (cJSON *other = csv_first_row(gradebook); other != nullptr; other = other->next) {
        if (gradebook_lacks_owner(gradebook, other, ledger->list) && !is_entry(ledger, other) &&
            is_claimed(ledger, other, line, submission)) {
            const char *name = symbol_of_string(csv_cell(gradebook, other, "name"))->string;
            cJSON_Delete(cJSON_DetachItemViaPointer(gradebook, other));
            return remove_files(ledger, name, error);
        }
    }
    return 0;
}

/* Equal for lines with the same submission and the same code. */
static const struct symbol *work_of(const cJSON *gradebook, const cJSON *line)
{
    return symbol_of_string(STRING_OF("%s/%s", csv_cell(gradebook, line, "submission"),
                                      csv_cell(gradebook, line, "fingerprint")));
}

/* Sets a line, and removes what the table has about its submission under other names. */
static int set_line(struct ledger *ledger, cJSON *line, const struct grade *grade, struct error *error)
{
    const struct submission *submission = grade->row->submission;
    const char *former_name = symbol_of_string(csv_cell(ledger->gradebook, line, "name"))->string;
    const struct symbol *former_work = work_of(ledger->gradebook, line);

    gradebook_set(ledger->gradebook, line, ledger->grading, grade);
    if (ledger->is_whole) {
        return 0;
    }
    bool has_new_work = submission != nullptr && work_of(ledger->gradebook, line) != former_work;
    if (has_new_work && remove_claimed_line(ledger, line, submission, error) != 0) {
        return ERROR_FILE;
    }
    return remove_files(ledger, former_name, error);
}

/* ---- grades ---- */

int ledger_enter(struct ledger *ledger, const struct grade *grade, struct error *error)
{
    struct ledger_entry *entry = &ledger->entries[grade->row - ledger->roster->rows];
    bool keeps_earlier_grade = entry->has_earlier_grade && grade->state == GRADE_PENDING;

    if (entry->is_entered || keeps_earlier_grade) {
        return 0;
    }
    entry->is_entered = true;
    if (set_line(ledger, entry->line, grade, error) != 0) {
        return ERROR_FILE;
    }
    bool has_sources = !copies_has_earlier_partner(ledger->gradebook, entry->line);
    if (authorship_write(ledger->grading, grade, has_sources, error) != 0) {
        return ERROR_FILE;
    }
    return feedback_write(ledger->grading, grade, error);
}

int ledger_save(const struct ledger *ledger, struct error *error)
{
    return gradebook_write(ledger->gradebook, ledger->grading->out, error);
}

int ledger_finish(struct ledger *ledger, struct error *error)
{
    const struct grading *grading = ledger->grading;

    if (!ledger->is_whole) {
        add_remaining_students(ledger);
    }
    copies_mark(ledger->gradebook);
    if (ledger_save(ledger, error) != 0 ||
        moodle_export(ledger->gradebook, ledger->list, grading->out, error) != 0) {
        return ERROR_FILE;
    }
    return class_page_write(grading, ledger->gradebook, ledger->list, error);
}

void ledger_free(struct ledger *ledger)
{
    cJSON_Delete(ledger->gradebook);
    free(ledger->entries);
}
