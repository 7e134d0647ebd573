/* The file of --students: one name on each line, a table with a column of names, or Moodle's grading
 * worksheet. */
#ifndef ORDEM_STUDENT_LIST_H
#define ORDEM_STUDENT_LIST_H

#include "course/grade/base/csv.h"

#include <time.h>

#define STUDENT_NAME_MAX 200
#define STUDENTS_MAX     5000

/* Columns of Moodle's grading worksheet, in English and in Portuguese. */
#define MOODLE_ID      "Identifier|Identificador"
#define MOODLE_GRADE   "Grade|Nota"
#define MOODLE_MAXIMUM "Maximum grade|Nota máxima"

/* A text that the list does not have is "", and such a number or time is 0. */
struct student {
    char name[STUDENT_NAME_MAX];
    char group[STUDENT_NAME_MAX];
    char number[STUDENT_NAME_MAX]; /* of the enrolment */
    char login[STUDENT_NAME_MAX];  /* the user name, or the start of the e-mail address */
    unsigned long moodle_id;

    bool has_submitted; /* the list has a time of submission, even if it is unreadable */
    time_t submitted;
    time_t extension;                   /* this student's own deadline */
    char unread_date[STUDENT_NAME_MAX]; /* a date of this row that could not be read */
};

struct student_list {
    cJSON *table; /* owned; starts with the names of the columns; nullptr if there is no list */
    struct student *students;
    size_t count, capacity;
    bool is_worksheet;
    bool has_scale; /* the assignment in Moodle accepts only the words of a scale, not numbers */
};

/* These fill an empty list, and return ERROR_FILE with the cause. `name` is the file's name for messages. */
int student_list_read(struct student_list *list, const char *path, struct error *error);
int student_list_parse(struct student_list *list, const char *name, const char *text, struct error *error);

/* The same for a stored `table`, which the list then owns. */
int student_list_load(struct student_list *list, const char *name, cJSON *table, struct error *error);

void student_list_free(struct student_list *list);

/* The number in the worksheet's cell "Participant 100207"; 0 for a row without one. */
unsigned long worksheet_id(const cJSON *table, const cJSON *row);

#endif
