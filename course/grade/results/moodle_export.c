#include "course/grade/results/moodle_export.h"

#include "common/base/words.h"
#include "course/grade/base/files.h"
#include "course/grade/results/gradebook.h"

#include <unistd.h>

static bool has_points(const cJSON *gradebook, const cJSON *line)
{
    return csv_cell(gradebook, line, "points")[0] != '\0';
}

static const cJSON *find_graded(const cJSON *gradebook, const struct student_list *list, unsigned long id)
{
    for (size_t i = 0; i < list->count; i++) {
        const struct student *student = &list->students[i];
        if (student->moodle_id == id) {
            const cJSON *line = gradebook_find(gradebook, student);
            return has_points(gradebook, line) ? line : nullptr;
        }
    }
    return nullptr;
}

/* The teacher's worksheet, with the points scaled to the assignment's maximum grade. */
static cJSON *fill_worksheet(const cJSON *gradebook, const struct student_list *list)
{
    cJSON *sheet = cJSON_Duplicate(list->table, true);

    for (cJSON *row = csv_first_row(sheet); row != nullptr && !list->has_scale; row = row->next) {
        const cJSON *line = find_graded(gradebook, list, worksheet_id(sheet, row));
        if (line != nullptr) {
            double maximum = csv_number(sheet, row, MOODLE_MAXIMUM);
            double scale = maximum > 0 ? maximum / csv_number(gradebook, line, "most") : 1;
            csv_set(sheet, row, MOODLE_GRADE,
                    STRING_OF("%.2f", scale * csv_number(gradebook, line, "points")));
        }
    }
    return sheet;
}

/* Moodle requires three of these columns, named in the teacher's language. A submission from Moodle has its
 * owner's number, also if the list lacks that student. */
static cJSON *make_worksheet(const cJSON *gradebook, const struct student_list *list)
{
    cJSON *sheet = csv_parse(_("Identifier,Full name,Grade,Maximum grade,Last modified (grade)"), ',');

    for (const cJSON *line = csv_first_row(gradebook); line != nullptr; line = line->next) {
        if (gradebook_lacks_owner(gradebook, line, list) && gradebook_moodle_id(gradebook, line) == 0) {
            continue;
        }
        cJSON *row = csv_add_row(sheet);
        csv_add_cell(row, STRING_OF(_("Participant %lu"), gradebook_moodle_id(gradebook, line)));
        csv_add_cell(row, gradebook_shown_name(gradebook, line));
        csv_add_cell(row, csv_cell(gradebook, line, "points"));
        csv_add_cell(row, csv_cell(gradebook, line, "most"));
        csv_add_cell(row, "-");
    }
    return sheet;
}

/* Moodle takes the text after the first underscore of a folder's name as the student's number. */
static void add_pages(struct bundle *zip, const char *out, const char *name, unsigned long id)
{
    struct bundle pages = {};

    bundle_read(&pages, PATH_OF("%s/pages/%s", out, name),
                PATH_OF("%.*s_%lu_assignsubmission_file_", (int)strcspn(name, "_"), name, id), 0);
    for (size_t i = 0; i < pages.count; i++) {
        if (path_matches(pages.files[i].path, "*.html")) {
            bundle_add(zip, pages.files[i].path, pages.files[i].bytes);
        }
    }
    bundle_free(&pages);
}

static int write_feedback_zip(const cJSON *gradebook, const char *out, struct error *error)
{
    const char *path = PATH_OF("%s/moodle-feedback.zip", out);
    struct bundle zip = {};

    for (const cJSON *line = csv_first_row(gradebook); line != nullptr; line = line->next) {
        unsigned long id = gradebook_moodle_id(gradebook, line);
        if (id != 0 && has_points(gradebook, line)) {
            add_pages(&zip, out, csv_cell(gradebook, line, "name"), id);
        }
    }
    unlink(path);
    int code = zip.count > 0 ? bundle_write_zip(&zip, "", path, error) : 0;
    bundle_free(&zip);
    return code;
}

int moodle_export(const cJSON *gradebook, const struct student_list *list, const char *out,
                  struct error *error)
{
    cJSON *sheet = list->is_worksheet ? fill_worksheet(gradebook, list) : make_worksheet(gradebook, list);
    int code = csv_write(sheet, PATH_OF("%s/moodle.csv", out), true, error);

    cJSON_Delete(sheet);
    if (code != 0) {
        return code;
    }
    return write_feedback_zip(gradebook, out, error);
}
