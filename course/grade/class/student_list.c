#include "course/grade/class/student_list.h"

#include "common/memory.h"
#include "course/grade/base/dates.h"
#include "course/grade/base/files.h"
#include "course/grade/base/spelling.h"
#include "lab/base/encoding.h"

#include <errno.h>
#include <stdlib.h>

#define DIGITS         "0123456789"
#define TITLE_ROWS_MAX 20
#define COLUMNS_MAX    500

#define COLUMN_FULL_NAME                                                                                     \
    "Full name|Nome completo|Student name|Nome do aluno|Nome do estudante|Nome do discente"
#define COLUMN_NAME                                                                                          \
    COLUMN_FULL_NAME "|Name|Nome|First name|Names|Nomes|Student|Students|Aluno|Aluno(a)|Alunos|Estudante|"   \
                     "Estudantes|Discente|Discentes"
#define COLUMN_SURNAME "Last name|Surname|Sobrenome"
#define COLUMN_GROUP   "Group|Grupo|Team|Equipe|Dupla"
#define COLUMN_NUMBER                                                                                        \
    "Matrícula|ID number|Número de identificação|Student ID|SID|RA|DRE|NUSP|Número USP|Number|Número|ID"
#define COLUMN_LOGIN     "Username|Login|Usuário|Identificação de usuário|GitHub|GitHub username"
#define COLUMN_EMAIL     "Email address|Endereço de email|Email"
#define COLUMN_STATUS    "Status|Estado"
#define COLUMN_SUBMITTED "Last modified (submission)|Última modificação (envio)"
#define COLUMN_DUE       "Due date|Data de entrega"
#define COLUMN_SCALE     "Scale|Escala"

/* How the first line of a plain list starts or ends if it is a title. */
#define TITLES "*: turma?* lista?* alunos?* disciplina?* class[!a-z]* list[!a-z]* students?* course?*"

/* The indexes of the columns; -1 for one that the table lacks. */
struct columns {
    int name, surname, group, number, login, email;
    int id, status, submitted, due, maximum;
    bool is_portuguese;
};

/* ---- finding the table in the text ---- */

static bool is_worksheet_head(const cJSON *row)
{
    return csv_index_in(row, MOODLE_ID) >= 0 && csv_index_in(row, MOODLE_GRADE) >= 0;
}

/* Returns the index of the row that names the columns, or -1. */
static int find_head(const cJSON *table)
{
    int index = 0;

    for (const cJSON *row = table->child; row != nullptr && index < TITLE_ROWS_MAX;
         row = row->next, index++) {
        bool is_narrower = cJSON_GetArraySize(row) == 1 && cJSON_GetArraySize(row->next) > 2;
        if (is_worksheet_head(row) || (csv_index_in(row, COLUMN_NAME) >= 0 && !is_narrower)) {
            return index;
        }
    }
    return -1;
}

/* A comma alone does not make a table: "Lima, Ana" is a name. */
static bool has_columns(const cJSON *table, char separator)
{
    for (const cJSON *row = table->child; row != nullptr; row = row->next) {
        int cells = cJSON_GetArraySize(row);
        if (cells > 2 || (cells == 2 && separator != ',')) {
            return true;
        }
        for (int i = 0; cells == 2 && i < cells; i++) {
            const char *cell = csv_cell_at(row, i);
            bool is_number = cell[strspn(cell, DIGITS)] == '\0';
            if (is_number || strchr(cell, '@') != nullptr) {
                return true;
            }
        }
    }
    return false;
}

/* Prefers the separator with which the names of the columns appear. */
static char find_separator(const char *text)
{
    char without_head = '\0';

    for (const char *separator = "\t;|,"; *separator != '\0'; separator++) {
        cJSON *table = csv_parse(text, *separator);
        bool has_head = cJSON_GetArraySize(cJSON_GetArrayItem(table, find_head(table))) > 1;
        if (without_head == '\0' && has_columns(table, *separator)) {
            without_head = *separator;
        }
        cJSON_Delete(table);
        if (has_head) {
            return *separator;
        }
    }
    return without_head;
}

/* ---- a table that does not name its columns ---- */

/* Returns the name for a column, from its cells: "Name", "Number", "Email", or "" if it is empty. */
static const char *guess_column(const cJSON *table, int index)
{
    const char *kind = "";

    for (const cJSON *row = table->child; row != nullptr; row = row->next) {
        const char *cell = csv_cell_at(row, index);
        if (strchr(cell, '@') != nullptr) {
            kind = "Email";
        } else if (cell[strspn(cell, DIGITS "./- ")] != '\0') {
            return "Name";
        } else if (cell[0] != '\0') {
            kind = "Number";
        }
    }
    return kind;
}

static bool starts_with_title(const cJSON *table)
{
    const cJSON *first = table->child;
    bool is_alone = csv_cell_at(first, 1)[0] == '\0';

    if (first == nullptr || first->next == nullptr || !is_alone) {
        return false;
    }
    bool is_above_columns = csv_cell_at(first->next, 1)[0] != '\0';
    const char *text = csv_cell_at(first, 0);
    return is_above_columns || text[0] == '\0' ||
           (path_matches(text, TITLES) && strpbrk(text, " :") != nullptr);
}

/* Returns false unless exactly one column has names. */
static bool add_head(cJSON *table)
{
    cJSON *head = cJSON_CreateArray();
    int name_columns = 0;

    while (starts_with_title(table)) {
        cJSON_DeleteItemFromArray(table, 0);
    }
    int columns = cJSON_GetArraySize(table->child);
    for (int i = 0; i < columns; i++) {
        const char *kind = columns == 1 ? "Name" : guess_column(table, i);
        name_columns += strcmp(kind, "Name") == 0;
        csv_add_cell(head, kind);
    }
    cJSON_AddItemToArray(table, head);
    while (table->child != head) { /* moves the head to the front */
        cJSON_AddItemToArray(table, cJSON_DetachItemFromArray(table, 0));
    }
    return name_columns == 1 || columns == 0;
}

/* ---- the students ---- */

unsigned long worksheet_id(const cJSON *table, const cJSON *row)
{
    const char *id = csv_cell(table, row, MOODLE_ID);

    return strtoul(id + strcspn(id, DIGITS), nullptr, 10);
}

static struct columns find_columns(const cJSON *table)
{
    bool has_full_name = csv_column(table, COLUMN_FULL_NAME) >= 0;

    return (struct columns){.name = csv_column(table, COLUMN_NAME),
                            .surname = has_full_name ? -1 : csv_column(table, COLUMN_SURNAME),
                            .group = csv_column(table, COLUMN_GROUP),
                            .number = csv_column(table, COLUMN_NUMBER),
                            .login = csv_column(table, COLUMN_LOGIN),
                            .email = csv_column(table, COLUMN_EMAIL),
                            .id = csv_column(table, MOODLE_ID),
                            .status = csv_column(table, COLUMN_STATUS),
                            .submitted = csv_column(table, COLUMN_SUBMITTED),
                            .due = csv_column(table, COLUMN_DUE),
                            .maximum = csv_column(table, MOODLE_MAXIMUM),
                            .is_portuguese = csv_column(table, "Identificador") >= 0};
}

static void copy_text(char room[STUDENT_NAME_MAX], struct text text)
{
    text_copy(room, STUDENT_NAME_MAX, text_cut(text_trim(text), STUDENT_NAME_MAX - 1));
    text_make_printable(room);
}

static bool is_blank(const char *cell)
{
    return cell[strspn(cell, " -")] == '\0';
}

static time_t read_date(const struct columns *columns, struct text text, struct student *student)
{
    char date[STUDENT_NAME_MAX];

    copy_text(date, text);
    time_t time = date_parse(date, columns->is_portuguese);
    if (time == 0 && !is_blank(date)) {
        copy_text(student->unread_date, text_of(date));
    }
    return time;
}

/* The status is a list such as "Submitted for grading - Extension granted until: DATE - Graded". */
static time_t read_extension(const struct columns *columns, const cJSON *row, struct student *student)
{
    static const char *const starts[] = {"Extension granted until", "Prorrogação concedida até"};

    for (size_t i = 0; i < COUNT_OF(starts); i++) {
        const char *start = strcasestr(csv_cell_at(row, columns->status), starts[i]);
        if (start != nullptr) {
            start += strlen(starts[i]);
            start += strspn(start, ": ");
            const char *end = strstr(start, " - ");
            size_t length = end != nullptr ? (size_t)(end - start) : strlen(start);
            return read_date(columns, (struct text){start, length}, student);
        }
    }
    return 0;
}

/* Returns the deadline of the class, which is the earliest one. The worksheet has a column of due dates only
 * if some students have their own. */
static time_t earliest_due(const cJSON *table, const struct columns *columns)
{
    time_t earliest = 0;

    for (const cJSON *row = csv_first_row(table); row != nullptr; row = row->next) {
        time_t due = read_date(columns, text_of(csv_cell_at(row, columns->due)), &(struct student){});
        if (due != 0 && (earliest == 0 || due < earliest)) {
            earliest = due;
        }
    }
    return earliest;
}

static void read_times(const struct columns *columns, const cJSON *row, time_t class_due,
                       struct student *student)
{
    student->submitted = read_date(columns, text_of(csv_cell_at(row, columns->submitted)), student);
    student->has_submitted = student->submitted != 0 || student->unread_date[0] != '\0';

    time_t due = read_date(columns, text_of(csv_cell_at(row, columns->due)), student);
    student->extension = read_extension(columns, row, student);
    if (due > class_due && due > student->extension) {
        student->extension = due;
    }
}

static void read_names(const struct columns *columns, const cJSON *row, struct student *student)
{
    struct text email = text_of(csv_cell_at(row, columns->email));
    struct buffer name = {};

    buffer_add_format(&name, "%s %s", csv_cell_at(row, columns->name), csv_cell_at(row, columns->surname));
    copy_text(student->name, text_of(buffer_string(&name)));
    copy_text(student->number, text_of(csv_cell_at(row, columns->number)));
    copy_text(student->login, text_of(csv_cell_at(row, columns->login)));
    if (student->login[0] == '\0') {
        copy_text(student->login, text_take(&email, '@'));
    }
    if (!is_blank(csv_cell_at(row, columns->group))) {
        copy_text(student->group, text_of(csv_cell_at(row, columns->group)));
    }
    buffer_free(&name);
}

/* False for an empty row, a comment, a sum, and the names of the columns on a further page. */
static bool is_student(const struct student_list *list, const cJSON *row, const struct student *student)
{
    const char *first = csv_cell_at(row, 0);
    bool is_comment = first[0] == '#' && csv_cell_at(row, 1)[0] == '\0';
    bool is_remark = is_comment || path_matches(first, "total total[!a-z]*");

    if (list->is_worksheet) {
        return student->moodle_id != 0 && !is_remark;
    }
    return student->name[0] != '\0' && !is_remark && !cJSON_Compare(row, list->table->child, true);
}

static void read_students(struct student_list *list)
{
    const cJSON *table = list->table;
    struct columns columns = find_columns(table);
    time_t class_due = earliest_due(table, &columns);

    list->is_worksheet = is_worksheet_head(table->child);
    list->has_scale = list->is_worksheet && csv_column(table, COLUMN_SCALE) >= 0;
    for (const cJSON *row = csv_first_row(table); row != nullptr; row = row->next) {
        struct student student = {.moodle_id = list->is_worksheet ? worksheet_id(table, row) : 0};
        read_names(&columns, row, &student);
        read_times(&columns, row, class_due, &student);
        if (!is_student(list, row, &student)) {
            continue;
        }
        if (student.name[0] == '\0') { /* anonymous marking */
            copy_text(student.name, text_of(csv_cell_at(row, columns.id)));
        }
        if (list->is_worksheet && columns.maximum >= 0) {
            list->has_scale = list->has_scale || csv_number(table, row, MOODLE_MAXIMUM) <= 0;
        }
        *memory_add(list->students, list->count, list->capacity) = student;
    }
}

static bool is_too_large(const cJSON *table)
{
    for (const cJSON *row = table->child; row != nullptr; row = row->next) {
        if (cJSON_GetArraySize(row) > COLUMNS_MAX) {
            return true;
        }
    }
    return cJSON_GetArraySize(table) > STUDENTS_MAX;
}

int student_list_load(struct student_list *list, const char *name, cJSON *table, struct error *error)
{
    list->table = table;
    if (is_too_large(table)) {
        return error_set(error, ERROR_FILE, "%s has more than %d rows or %d columns", name, STUDENTS_MAX,
                         COLUMNS_MAX);
    }
    int head = find_head(table);
    for (int i = 0; i < head; i++) {
        cJSON_DeleteItemFromArray(table, 0);
    }
    if (head < 0 && !add_head(table)) {
        return error_set(error, ERROR_FILE,
                         "%s: the column of names was not found. Call it Name or Nome in the first row, or "
                         "use Moodle's grading worksheet in English or Portuguese",
                         name);
    }
    read_students(list);
    return 0;
}

/* Recognises .xlsx and .ods, .xls (after its conversion to UTF-8), and PDF. */
static bool is_binary(const char *content)
{
    struct text start = text_of(content);

    return text_skip(&start, "PK\x03\x04") || text_skip(&start, "ÐÏ\x11") || text_skip(&start, "%PDF");
}

int student_list_parse(struct student_list *list, const char *name, const char *text, struct error *error)
{
    if (is_binary(text)) {
        return error_set(error, ERROR_FILE, "%s is not a text file: save it as CSV", name);
    }
    const char *unquoted = text[0] == '"' ? text + 1 : text;
    if (strncasecmp(unquoted, "sep=", strlen("sep=")) == 0) { /* a hint for Excel */
        text += strcspn(text, "\r\n");
    }
    if (student_list_load(list, name, csv_parse(text, find_separator(text)), error) != 0) {
        return ERROR_FILE;
    }
    if (list->count == 0) {
        return error_set(error, ERROR_FILE, "%s has no student's name: fill it in, or leave out --students",
                         name);
    }
    return 0;
}

int student_list_read(struct student_list *list, const char *path, struct error *error)
{
    char *text = utf8_from_file(path);

    if (text == nullptr) {
        return error_set_errno(error, ERROR_FILE, errno, "%s cannot be read", path);
    }
    int code = student_list_parse(list, path, text, error);
    free(text);
    return code;
}

void student_list_free(struct student_list *list)
{
    cJSON_Delete(list->table);
    free(list->students);
    *list = (struct student_list){};
}
