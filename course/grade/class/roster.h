/* The table of the class: for each student the group, the submission and its time. It is made once, before
 * grading, and every output uses it.
 *
 * A submission belongs to one student, or to the members of one group. If the names do not decide whose it
 * is, the row gets a problem instead of a submission, and the student gets no grade. */
#ifndef ORDEM_ROSTER_H
#define ORDEM_ROSTER_H

#include "course/grade/class/student_list.h"
#include "course/grade/class/submissions.h"

#define ROW_NAME_MAX 100
#define PROBLEM_MAX  600

/* How a row got its submission. */
enum match {
    MATCH_NONE,
    MATCH_EXACT,   /* by Moodle's number, the group, or a name with the same spelling */
    MATCH_SIMILAR, /* by a name that is spelt differently, or has additions */
    MATCH_UNLISTED /* the submission belongs to no listed student, so it has a row of its own */
};

struct roster_row {
    char name[ROW_NAME_MAX]; /* unique; names the row in grades.csv, and the folder in pages/ */
    struct student student;
    const struct submission *submission; /* nullptr for none */
    enum match match;
    char problem[PROBLEM_MAX]; /* why the student cannot be graded; "" for none */

    char earlier_entry[NAME_MAX + 1]; /* the submission that an earlier run graded for this row */
};

struct roster {
    struct roster_row *rows;
    size_t count, capacity;
    bool has_list;      /* the rows came from a list or from earlier results, not only from the submissions */
    bool has_worksheet; /* the list is Moodle's, so the numbers in the names of folders are not needed */
    bool has_bare_groups; /* Moodle's folders name groups, but no worksheet has their members */
};

/* The name on the class list, or that of an unlisted submission. */
static inline const char *roster_shown_name(const struct roster_row *row)
{
    return row->student.name[0] != '\0' ? row->student.name : row->name;
}

/* Adds a row without a submission. `name` is that of an earlier run; roster_match replaces "". */
struct roster_row *roster_add(struct roster *roster, const struct student *student, const char *name);

/* Gives each submission to its rows, or to a new one, and names all rows. For a class it sorts the rows; for
 * one submission it keeps only the rows concerned. With `needs_times`, an unreadable date is a problem. */
void roster_match(struct roster *roster, const struct submissions *submissions, bool needs_times);

/* Names the rows that have no name yet. */
void roster_name_rows(struct roster *roster);

/* True if the submission would get an existing row. */
bool roster_knows(const struct roster *roster, const struct submission *submission);

/* Keeps one student or group, with all rows that share the submission. ERROR_CONFIG. */
int roster_keep_only(struct roster *roster, const char *name, struct error *error);

void roster_free(struct roster *roster);

#endif
