/* The signs that a submission is a student's, from the strongest to the weakest. */
#ifndef ORDEM_MATCHING_H
#define ORDEM_MATCHING_H

#include "course/grade/base/spelling.h"
#include "course/grade/class/student_list.h"
#include "course/grade/class/submissions.h"

enum sign {
    SIGN_GROUP,         /* the submission has the name of the student's group */
    SIGN_GROUP_SPELT,   /* the same, in another spelling */
    SIGN_MOODLE_NUMBER, /* Moodle's number, and a name that fits */
    SIGN_EARLIER_ENTRY, /* an earlier run graded a submission of this name for the student */
    SIGN_NAME,          /* the name, the enrolment number or the login */
    SIGN_NAME_SPELT,    /* the same, in another spelling */
    SIGN_DECORATED,     /* the same, with additions such as "_final" */
    SIGN_DOCUMENT,      /* any of these, on a file such as ana.pdf; the student's code comes first */
    SIGN_RESEMBLANCE,   /* too weak for a grade, but too strong for a 0 */
    SIGN_NONE
};

/* A student's names, prepared for many comparisons. */
struct student_names {
    const struct student *student;
    const char *earlier_entry;
    struct spelling name, group, number, login;
    char digits[SPELLING_MAX]; /* the value of the enrolment number; "" if it has none, or has letters */
};

/* The same for a submission. */
struct submission_names {
    const struct submission *submission;
    struct spelling name;
    struct spelling login;     /* VPL's folders have one */
    char digits[SPELLING_MAX]; /* the value of the name or of that login, if it is a number; or "" */
    bool is_clone;
    bool is_document; /* `name` lacks its ending, such as .pdf */
};

struct student_names student_names_of(const struct student *student, const char *earlier_entry);
struct submission_names submission_names_of(const struct submission *submission);

/* Returns the strongest sign. */
enum sign sign_between(const struct student_names *listed, const struct submission_names *found);

#endif
