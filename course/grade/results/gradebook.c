#include "course/grade/results/gradebook.h"

#include "common/base/words.h"
#include "course/grade/base/spelling.h"
#include "course/grade/task/solution_list.h"
#include "lab/base/encoding.h"

#include <inttypes.h>
#include <stdlib.h>

static const char *const state_names[] = {[GRADE_PENDING] = "not_graded",    [GRADE_SLOW] = "slow",
                                          [GRADE_REFUSED] = "not_graded",    [GRADE_TRIED] = "tried",
                                          [GRADE_MISSING] = "missing",       [GRADE_NO_RULE] = "no_rule",
                                          [GRADE_NO_PROGRAM] = "no_program", [GRADE_STOPPED] = "stopped"};

cJSON *gradebook_new(void)
{
    return csv_parse("name", ',');
}

/* Versions before 1.2.0 have only the name of the row. In 1.1.0 that is Moodle's whole entry. */
static void add_student_column(cJSON *gradebook)
{
    for (cJSON *line = csv_first_row(gradebook); line != nullptr; line = line->next) {
        const char *name = csv_cell(gradebook, line, "name");
        size_t length = moodle_id_of(name) != 0 ? strcspn(name, "_") : strlen(name);
        csv_set(gradebook, line, "student", STRING_OF("%.*s", (int)length, name));
    }
}

cJSON *gradebook_read(const char *out)
{
    char *text = utf8_from_file(PATH_OF("%s/grades.csv", out));
    cJSON *gradebook;

    if (text != nullptr && strstr(text, "name") != nullptr) {
        /* Excel saves with semicolons where the comma is the decimal mark. */
        bool has_semicolons = text[strcspn(text, ",;\n")] == ';';
        gradebook = csv_parse(text, has_semicolons ? ';' : ',');
    } else {
        gradebook = gradebook_new();
    }
    if (csv_column(gradebook, "student") < 0) {
        add_student_column(gradebook);
    }
    free(text);
    return gradebook;
}

int gradebook_write(const cJSON *gradebook, const char *out, struct error *error)
{
    return csv_write(gradebook, PATH_OF("%s/grades.csv", out), false, error);
}

/* ---- finding rows ---- */

/* Version 1.1.0 has Moodle's number only inside the name. */
unsigned long gradebook_moodle_id(const cJSON *gradebook, const cJSON *line)
{
    unsigned long id = strtoul(csv_cell(gradebook, line, "moodle_id"), nullptr, 10);

    if (id == 0) {
        id = moodle_id_of(csv_cell(gradebook, line, "name"));
    }
    return id;
}

enum grade_state gradebook_state(const cJSON *gradebook, const cJSON *line)
{
    for (enum grade_state state = 0; state < COUNT_OF(state_names); state++) {
        if (strcmp(csv_cell(gradebook, line, "state"), state_names[state]) == 0) {
            return state;
        }
    }
    return GRADE_PENDING;
}

const char *gradebook_shown_name(const cJSON *gradebook, const cJSON *line)
{
    const char *name = csv_cell(gradebook, line, "student");

    return name[0] != '\0' ? name : csv_cell(gradebook, line, "name");
}

static bool is_line_of(const cJSON *gradebook, const cJSON *line, const struct student *student, bool exactly)
{
    unsigned long id = gradebook_moodle_id(gradebook, line);

    if (id != 0 && student->moodle_id != 0) {
        return id == student->moodle_id;
    }
    const char *name = csv_cell(gradebook, line, "student");
    const char *number = csv_cell(gradebook, line, "number");
    if (exactly) {
        return name[0] != '\0' && strcmp(name, student->name) == 0 && strcmp(number, student->number) == 0;
    }
    return number[0] == '\0' && names_equal(gradebook_shown_name(gradebook, line), student->name);
}

static bool has_exact_line(const cJSON *gradebook, const struct student *student)
{
    for (const cJSON *line = csv_first_row(gradebook); line != nullptr; line = line->next) {
        if (is_line_of(gradebook, line, student, true)) {
            return true;
        }
    }
    return false;
}

cJSON *gradebook_find(const cJSON *gradebook, const struct student *student)
{
    bool exactly = has_exact_line(gradebook, student);
    cJSON *found = nullptr;

    for (cJSON *line = csv_first_row(gradebook); line != nullptr; line = line->next) {
        if (is_line_of(gradebook, line, student, exactly)) {
            if (found != nullptr) {
                return nullptr;
            }
            found = line;
        }
    }
    return found;
}

cJSON *gradebook_find_earlier(const cJSON *gradebook, const struct roster_row *row)
{
    cJSON *own_line = gradebook_find(gradebook, &row->student);

    if (own_line != nullptr && has_exact_line(gradebook, &row->student)) {
        return own_line;
    }
    for (cJSON *line = csv_first_row(gradebook); line != nullptr; line = line->next) {
        unsigned long id = gradebook_moodle_id(gradebook, line);
        bool is_other_student = id != 0 && row->student.moodle_id != 0 && id != row->student.moodle_id;
        if (!is_other_student && strcmp(csv_cell(gradebook, line, "name"), row->name) == 0) {
            return line;
        }
    }
    return nullptr;
}

bool gradebook_lacks_owner(const cJSON *gradebook, const cJSON *line, const struct student_list *list)
{
    if (list->count == 0 || csv_cell(gradebook, line, "student")[0] != '\0') {
        return false;
    }
    for (size_t i = 0; i < list->count; i++) { /* the line may be older than the list */
        if (gradebook_find(gradebook, &list->students[i]) == line) {
            return false;
        }
    }
    return true;
}

cJSON *gradebook_of_students(const cJSON *gradebook, const struct student_list *list)
{
    cJSON *students = cJSON_CreateArray();

    cJSON_AddItemToArray(students, cJSON_Duplicate(gradebook->child, true));
    for (const cJSON *line = csv_first_row(gradebook); line != nullptr; line = line->next) {
        if (!gradebook_lacks_owner(gradebook, line, list)) {
            cJSON_AddItemToArray(students, cJSON_Duplicate(line, true));
        }
    }
    return students;
}

static void copy_cell(char *room, size_t size, const char *cell)
{
    text_copy(room, size, text_cut(text_of(cell), size - 1));
}

/* Copies a listed student into the rows that came from that student's lines. Returns false if the gradebook
 * has no such line. The rows are in the order of the lines. */
static bool update_rows(const cJSON *gradebook, const struct student *listed, struct roster_row *rows)
{
    bool exactly = has_exact_line(gradebook, listed);
    bool has_line = false;
    struct roster_row *row = rows;

    for (const cJSON *line = csv_first_row(gradebook); line != nullptr; line = line->next, row++) {
        if (is_line_of(gradebook, line, listed, exactly)) {
            unsigned long id = listed->moodle_id != 0 ? listed->moodle_id : row->student.moodle_id;
            row->student = *listed;
            row->student.moodle_id = id;
            has_line = true;
        }
    }
    return has_line;
}

void gradebook_fill_roster(const cJSON *gradebook, const struct student_list *list, struct roster *roster)
{
    for (const cJSON *line = csv_first_row(gradebook); line != nullptr; line = line->next) {
        struct student student = {.moodle_id = gradebook_moodle_id(gradebook, line)};
        copy_cell(student.name, sizeof student.name, gradebook_shown_name(gradebook, line));
        copy_cell(student.group, sizeof student.group, csv_cell(gradebook, line, "group"));
        copy_cell(student.number, sizeof student.number, csv_cell(gradebook, line, "number"));
        struct roster_row *row = roster_add(roster, &student, csv_cell(gradebook, line, "name"));
        copy_cell(row->earlier_entry, sizeof row->earlier_entry, csv_cell(gradebook, line, "submission"));
    }
    for (size_t i = 0; i < list->count; i++) {
        if (!update_rows(gradebook, &list->students[i], roster->rows)) {
            roster_add(roster, &list->students[i], "");
        }
    }
}

/* ---- writing rows ---- */

static const char *verdict_of(const struct check *check)
{
    if (check->holds && !check->is_idle) {
        return "holds";
    }
    return check->broken > 0 ? "violated" : "unknown";
}

static const char *verdict_of_level(const struct score *score, int level)
{
    if (has_bit(score->passed, level)) {
        return "holds";
    }
    return has_bit(score->failed, level) ? "violated" : "unknown";
}

/* A column for each request with which a client of the first full level starts. */
static void set_costs(cJSON *gradebook, cJSON *line, const struct exercise_level *level,
                      const struct result *result)
{
    for (int c = 0; c < level->client_count; c++) {
        const struct symbol *request = level->clients[c].script[0].request.type;
        if (request == nullptr) {
            continue;
        }
        char messages[32] = "";
        for (int i = 0; i < result->cost_count; i++) {
            if (strcmp(result->costs[i].request, request->string) == 0) {
                snprintf(messages, sizeof messages, "%.3g", result->costs[i].messages);
            }
        }
        csv_set(gradebook, line, STRING_OF(MESSAGES_COLUMN "%s", request->string), messages);
    }
}

/* Returns the file of the known solution with this code, or "". Grading one student again does not try the
 * solution, so this function also compares with the lines that are already marked as its copies. */
static const char *find_known_solution(const cJSON *gradebook, const struct grading *grading,
                                       uint64_t structure)
{
    const char *listed =
        grading->interface == INTERFACE_NODE ? solution_list_find(&grading->exercise, structure) : nullptr;

    if (listed != nullptr) {
        return listed;
    }
    for (const cJSON *line = csv_first_row(gradebook); line != nullptr; line = line->next) {
        const char *solution = csv_cell(gradebook, line, "same_as_solution");
        if (solution[0] != '\0' &&
            strcmp(csv_cell(gradebook, line, "structure"), STRING_OF("x%016" PRIx64, structure)) == 0) {
            return symbol_of_string(solution)->string;
        }
    }
    return structure == grading->solution_structure ? grading->solution_name : "";
}

void gradebook_set(cJSON *gradebook, cJSON *line, const struct grading *grading, const struct grade *grade)
{
    const struct roster_row *row = grade->row;
    const struct result *result = grade->result;
    unsigned long id = row->student.moodle_id;
    bool is_own_work = result->fingerprint != 0 && !grading_is_skeleton(grading, result->fingerprint);

    csv_set(gradebook, line, "name", row->name);
    csv_set(gradebook, line, "points", state_is_graded(grade->state) ? STRING_OF("%g", grade->points) : "");
    csv_set(gradebook, line, "most", STRING_OF("%g", grading->rubric.total_points));
    csv_set(gradebook, line, "state", state_names[grade->state]);
    csv_set(gradebook, line, "late", grade->is_late ? "yes" : "no");
    for (size_t c = 0; c < grading->rubric.count; c++) {
        const struct criterion *criterion = &grading->rubric.criteria[c];
        if (rubric_grades(&grading->rubric, criterion) || grading->interface == INTERFACE_RULE) {
            csv_set(gradebook, line, criterion->name, verdict_of(&result->checks[c]));
        }
    }
    csv_set(gradebook, line, "submission", row->submission != nullptr ? row->submission->entry : "");
    csv_set(gradebook, line, "moodle_id", id != 0 ? STRING_OF("%lu", id) : "");
    csv_set(gradebook, line, "fingerprint",
            is_own_work ? STRING_OF("x%016" PRIx64, result->fingerprint) : "");
    csv_set(gradebook, line, "same_as", "");
    csv_set(gradebook, line, "student", row->student.name);
    csv_set(gradebook, line, "number", row->student.number);
    csv_set(gradebook, line, "group", row->student.group);
    csv_set(gradebook, line, "reason", grade->reason);
    csv_set(gradebook, line, "language", result->file[0] != '\0' ? language_folder(result->language) : "");
    if (grading->interface == INTERFACE_NODE) {
        set_costs(gradebook, line, &grading->exercise.levels[exercise_first_full(&grading->exercise)],
                  result);
    }
    csv_set(gradebook, line, "remark", grade_remark(grading, grade));
    for (int level = 0; level < grading_level_count(grading); level++) {
        csv_set(gradebook, line, STRING_OF(LEVELS_COLUMN "%s", grading->exercise.levels[level].key),
                verdict_of_level(&result->score, level));
    }
    const char *solution = is_own_work ? find_known_solution(gradebook, grading, result->structure) : "";
    csv_set(gradebook, line, "structure", is_own_work ? STRING_OF("x%016" PRIx64, result->structure) : "");
    csv_set(gradebook, line, "same_as_solution", solution);
}
