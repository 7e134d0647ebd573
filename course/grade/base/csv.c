#include "course/grade/base/csv.h"

#include "course/grade/base/files.h"
#include "course/grade/base/spelling.h"

#include <ctype.h>
#include <math.h>
#include <stdlib.h>

#define BYTE_ORDER_MARK "\xEF\xBB\xBF"

/* True if a spreadsheet would run the cell as a formula. Some cells hold names that students chose. */
static bool is_formula(const char *text)
{
    return text[0] != '\0' && strchr("=+-@", text[0]) != nullptr && strcmp(text, "-") != 0;
}

cJSON *csv_add_row(cJSON *table)
{
    return document_add(table, nullptr, cJSON_CreateArray());
}

void csv_add_cell(cJSON *row, const char *text)
{
    document_add(row, nullptr, cJSON_CreateString(text));
}

/* ---- reading ---- */

/* `at` is behind the opening quote. Returns the position behind the closing one. */
static const char *parse_quoted(const char *at, struct buffer *text)
{
    for (; *at != '\0'; at++) {
        if (at[0] == '"' && at[1] != '"') {
            return at + 1;
        }
        if (at[0] == '"') {
            at++;
        }
        buffer_add_char(text, *at);
    }
    return at;
}

/* Adds one cell to `row`. Returns the end of its text. */
static const char *parse_cell(const char *at, char separator, cJSON *row)
{
    const char ends[] = {'\r', '\n', separator, '\0'};
    struct buffer text = {};

    at += strspn(at, " ");
    if (*at == '"') {
        at = parse_quoted(at + 1, &text);
    }
    size_t length = strcspn(at, ends);
    buffer_add_text(&text, text_trim((struct text){at, length}));
    const char *string = buffer_string(&text);
    bool is_escaped_formula = string[0] == '\'' && is_formula(string + 1);
    csv_add_cell(row, is_escaped_formula ? string + 1 : string);
    buffer_free(&text);
    return at + length;
}

cJSON *csv_parse(const char *text, char separator)
{
    cJSON *table = cJSON_CreateArray();

    for (const char *at = text + strspn(text, "\r\n"); *at != '\0'; at += strspn(at, "\r\n")) {
        cJSON *row = csv_add_row(table);
        at = parse_cell(at, separator, row);
        while (*at != '\0' && *at == separator) {
            at = parse_cell(at + 1, separator, row);
        }
    }
    return table;
}

/* ---- cells ---- */

/* Most titles differ in their first letter, which is quicker to see than their spelling. */
static bool is_title(const char *cell, const char *name)
{
    unsigned char first = (unsigned char)cell[0];
    unsigned char wanted = (unsigned char)name[0];
    bool differs_at_once = isalnum(first) && isalnum(wanted) && tolower(first) != tolower(wanted);

    if (first == '\0' || differs_at_once) {
        return false;
    }
    return strcmp(cell, name) == 0 || names_equal(cell, name);
}

int csv_index_in(const cJSON *row, const char *column)
{
    for (struct text rest = text_of(column); row != nullptr && rest.length > 0;) {
        char name[SPELLING_MAX];
        int index = 0;
        text_copy(name, sizeof name, text_take(&rest, '|'));
        for (const cJSON *cell = row->child; cell != nullptr; cell = cell->next, index++) {
            if (cJSON_IsString(cell) && is_title(cell->valuestring, name)) {
                return index;
            }
        }
    }
    return -1;
}

int csv_column(const cJSON *table, const char *column)
{
    return csv_index_in(cJSON_GetArrayItem(table, 0), column);
}

cJSON *csv_first_row(const cJSON *table)
{
    return cJSON_GetArrayItem(table, 1);
}

const char *csv_cell_at(const cJSON *row, int index)
{
    const char *text = cJSON_GetStringValue(cJSON_GetArrayItem(row, index));

    return text != nullptr ? text : "";
}

const char *csv_cell(const cJSON *table, const cJSON *row, const char *column)
{
    return csv_cell_at(row, csv_column(table, column));
}

double csv_number(const cJSON *table, const cJSON *row, const char *column)
{
    char text[64];
    char *end;

    text_copy(text, sizeof text, text_trim(text_of(csv_cell(table, row, column))));
    char *comma = strchr(text, ',');
    if (comma != nullptr) {
        *comma = '.';
    }
    double number = strtod(text, &end);
    return *end == '\0' && isfinite(number) ? number : 0;
}

void csv_set(cJSON *table, cJSON *row, const char *column, const char *text)
{
    int index = csv_column(table, column);

    if (index < 0) {
        index = cJSON_GetArraySize(table->child);
        csv_add_cell(table->child, column);
    }
    while (cJSON_GetArraySize(row) <= index) {
        csv_add_cell(row, "");
    }
    cJSON_ReplaceItemInArray(row, index, cJSON_CreateString(text));
}

/* ---- writing ---- */

static void write_cell(struct buffer *out, const char *text, bool always_quoted)
{
    if (!always_quoted && !is_formula(text) && strpbrk(text, ",;\"\r\n") == nullptr) {
        buffer_add_string(out, text);
        return;
    }
    buffer_add_string(out, is_formula(text) ? "\"'" : "\"");
    for (; *text != '\0'; text++) {
        if (*text == '"') {
            buffer_add_char(out, '"');
        }
        buffer_add_char(out, *text);
    }
    buffer_add_char(out, '"');
}

int csv_write(const cJSON *table, const char *path, bool for_excel, struct error *error)
{
    int columns = cJSON_GetArraySize(table->child);
    struct buffer out = {};

    if (for_excel) {
        buffer_add_string(&out, BYTE_ORDER_MARK);
    }
    for (const cJSON *row = table->child; row != nullptr; row = row->next) {
        for (int i = 0; i < columns; i++) {
            bool is_row_name = i == 0 && row != table->child;
            write_cell(&out, csv_cell_at(row, i), is_row_name);
            buffer_add_char(&out, i + 1 < columns ? ',' : '\n');
        }
    }
    int code = path_replace(path, buffer_text(&out), 0666, error);
    buffer_free(&out);
    return code;
}
