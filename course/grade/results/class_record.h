/* OUT/class.json: the options of a class, stored for grading one submission again. */
#ifndef ORDEM_CLASS_RECORD_H
#define ORDEM_CLASS_RECORD_H

#include "course/grade/class/student_list.h"
#include "course/grade/task/grading.h"

struct class_record {
    cJSON *json;                 /* nullptr unless a whole class was graded for this task */
    char other_task[80];         /* to which the results in OUT belong; "" if it is this one, or none */
    const char *submissions;     /* the folder or archive of the class; nullptr for none */
    char points[PATH_MAX];       /* the file with the points of the class */
    char level_copies[PATH_MAX]; /* the folder with a copy of each level's file */

    /* The points and needs of the exercise's levels; "" for a rule. Default points of different ladders must
     * not share a table. Version 1.3.0 had default points without a ladder. */
    const char *ladder;
    const char
        *earlier_ladder;   /* of the results in OUT; "" if they name none, nullptr without any of this task */
    bool has_other_ladder; /* the results in OUT are of this task, but were graded with another, or none */
};

/* The interface with which this task was graded into `out`; INTERFACES if it was not. */
enum interface class_record_interface(const char *out, const char *task);

void class_record_load(struct class_record *record, const struct grading *grading);

/* Sets `ladder` and `has_other_ladder`. Call it once the exercise's algorithm is chosen. */
void class_record_compare_ladders(struct class_record *record, const struct grading *grading);
void class_record_free(struct class_record *record);

/* True if OUT has results of this task for which no algorithm was demanded. Call it before one is chosen. */
bool class_record_lacks_algorithm(const struct class_record *record, const struct grading *grading);

/* True if the class has default points, which this version would count differently. */
bool class_record_is_outdated(const struct class_record *record, const struct grading *grading);

/* Fills in the options that the command line lacks, and the rubric's `copies`. They point into the record. */
void class_record_inherit(const struct class_record *record, struct grading *grading);

/* Loads the stored list, if there is one. ERROR_FILE. */
int class_record_students(const struct class_record *record, struct student_list *list, struct error *error);

/* Notes the task in a folder that has no record, so that the grades of another task cannot get into its
 * table. ERROR_FILE. */
int class_record_claim(const struct class_record *record, const struct grading *grading, struct error *error);

/* Writes class.json, the seed, the file with the points, and the copies of the levels' files. ERROR_FILE. */
int class_record_save(const struct class_record *record, const struct grading *grading,
                      const struct student_list *list, struct error *error);

#endif
