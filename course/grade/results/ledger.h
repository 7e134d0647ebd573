/* Keeps the folder of the results true while a class is graded. Each finished grade is written at once, so
 * it survives the end of the process. The table never has grades of two gradings of the whole class. */
#ifndef ORDEM_LEDGER_H
#define ORDEM_LEDGER_H

#include "course/grade/results/class_record.h"
#include "course/grade/task/points.h"
#include "course/grade/task/rubric_levels.h"

/* The files and folders in OUT that hold the results, and the folder to which earlier ones move. */
#define LEDGER_RESULTS                                                                                       \
    "moodle.csv", "moodle-feedback.zip", "index.html", "pages", "grades.csv", "class-points.txt",            \
        "class.json", "seed", "defence", "sources", LEVEL_COPIES
#define LEDGER_EARLIER "earlier"

/* Set the first five fields, and the others to zero. */
struct ledger {
    const struct grading *grading;
    const struct class_record *record;
    const struct student_list *list;
    const struct roster *roster;
    bool is_whole; /* false if only some rows of an earlier table are graded */

    /* The other fields are private. */
    cJSON *gradebook;
    struct ledger_entry {
        cJSON *line;
        bool has_earlier_grade, is_entered;
    } *entries; /* for each row of the roster */
};

/* All of these return ERROR_FILE. */

/* Gives each row a line. For a whole class, it first moves earlier results to OUT/earlier/N. */
int ledger_open(struct ledger *ledger, struct error *error);

/* Writes the page and sets the line of a grade, unless that is done. */
int ledger_enter(struct ledger *ledger, const struct grade *grade, struct error *error);

/* Writes grades.csv. */
int ledger_save(const struct ledger *ledger, struct error *error);

/* Writes grades.csv and the files that are derived from it. */
int ledger_finish(struct ledger *ledger, struct error *error);

void ledger_free(struct ledger *ledger);

#endif
