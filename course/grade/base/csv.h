/* Tables in CSV (RFC 4180). In memory a table is a cJSON array of rows, and a row is an array of strings. The
 * first row names the columns.
 *
 * A `column` argument lists alternative names, as in "Grade|Nota". The comparison ignores case, accents and
 * punctuation. */
#ifndef ORDEM_CSV_H
#define ORDEM_CSV_H

#include "common/base/error.h"
#include "common/json/document.h"

/* Skips empty lines. With the separator '\0', each line is one cell. The caller deletes the table. */
cJSON *csv_parse(const char *text, char separator);

/* Return -1 if there is no such cell. */
int csv_index_in(const cJSON *row, const char *column);
int csv_column(const cJSON *table, const char *column);

/* The row after the names of the columns; nullptr for none. */
cJSON *csv_first_row(const cJSON *table);

/* Return "" for a cell that does not exist. */
const char *csv_cell_at(const cJSON *row, int index);
const char *csv_cell(const cJSON *table, const cJSON *row, const char *column);

/* Accepts a decimal comma. Returns 0 for a cell without a number. */
double csv_number(const cJSON *table, const cJSON *row, const char *column);

cJSON *csv_add_row(cJSON *table);
void csv_add_cell(cJSON *row, const char *text);

/* Adds the column if it is new. */
void csv_set(cJSON *table, cJSON *row, const char *column, const char *text);

/* Excel needs a byte-order mark to show accents; scripts do not expect one. ERROR_FILE. */
int csv_write(const cJSON *table, const char *path, bool for_excel, struct error *error);

#endif
