/* grades.csv, in memory as a table of csv.h. It is also the record of earlier runs: grading one submission
 * again replaces its rows. The other tables are derived from the whole gradebook. */
#ifndef ORDEM_GRADEBOOK_H
#define ORDEM_GRADEBOOK_H

#include "course/grade/task/points.h"

#define MESSAGES_COLUMN "messages." /* followed by the type of a request */
#define LEVELS_COLUMN   "levels."   /* followed by the key of a level */

/* The caller deletes the table. A missing file is an empty gradebook. */
cJSON *gradebook_new(void);
cJSON *gradebook_read(const char *out);

/* ERROR_FILE. */
int gradebook_write(const cJSON *gradebook, const char *out, struct error *error);

/* Adds a row to the roster for each row of the gradebook, and for each listed student who has none. */
void gradebook_fill_roster(const cJSON *gradebook, const struct student_list *list, struct roster *roster);

/* Returns the only row of this student, or nullptr. */
cJSON *gradebook_find(const cJSON *gradebook, const struct student *student);

/* Returns the row that this grade replaces, or nullptr. */
cJSON *gradebook_find_earlier(const cJSON *gradebook, const struct roster_row *row);

/* True if the class has a list, and the row is that of a submission that belongs to no listed student. */
bool gradebook_lacks_owner(const cJSON *gradebook, const cJSON *line, const struct student_list *list);

/* Returns a copy without such rows, which the caller deletes. */
cJSON *gradebook_of_students(const cJSON *gradebook, const struct student_list *list);

void gradebook_set(cJSON *gradebook, cJSON *line, const struct grading *grading, const struct grade *grade);

enum grade_state gradebook_state(const cJSON *gradebook, const cJSON *line);

/* The name on the class list, or that of an unlisted submission. */
const char *gradebook_shown_name(const cJSON *gradebook, const cJSON *line);

/* 0 for none. */
unsigned long gradebook_moodle_id(const cJSON *gradebook, const cJSON *line);

#endif
