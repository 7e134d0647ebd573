/* Lists the submissions in a folder or an archive: plain entries, Moodle's download, or that of VPL. It does
 * not decide whose they are (roster.h), nor which files in them are graded (code_search.h). */
#ifndef ORDEM_SUBMISSIONS_H
#define ORDEM_SUBMISSIONS_H

#include "course/grade/base/bundle.h"

#include <time.h>

enum layout { LAYOUT_PLAIN, LAYOUT_MOODLE, LAYOUT_VPL };

struct submission {
    enum layout layout;
    char name[NAME_MAX + 1];  /* in UTF-8: the entry without its ending, and without Moodle's additions */
    char entry[NAME_MAX + 1]; /* the file or folder as it is named on disk */
    char *folder;             /* contains the entry; owned */

    unsigned long moodle_id; /* of a student or of a group; 0 for none */
    char attempt[32];        /* VPL: the entry's folder with the newest attempt */
    time_t submitted;        /* VPL: the time of that attempt */
    bool may_have_commits;   /* false if the files were downloaded or unpacked */
};

struct submissions {
    struct submission *items;
    size_t count, capacity;
    bool is_class; /* false if the teacher named one submission */
};

/* With these facts, submissions_read distinguishes a class from one student's work. */
struct class_hints {
    const char *own_files;    /* patterns for files that only a submission has at its top, such as order.c */
    const char *class_folder; /* of an earlier run; nullptr for none */
    bool is_named_after_student;

    /* True for an entry that is a submission by itself, and no part of one. */
    bool (*stands_alone)(const struct submission *entry, const void *context);
    const void *context;

    const char *out;     /* the folder of the results, which is no submission */
    const char *scratch; /* for unpacking */
};

/* `path` is absolute. ERROR_FILE. */
int submissions_read(struct submissions *list, const char *path, const struct class_hints *hints,
                     struct error *error);

/* Adds one file or folder, given by its absolute path. */
void submissions_add(struct submissions *list, const char *path);

void submissions_free(struct submissions *list);

/* Lists the entries of a submission as files without bytes; `origin` is the name on disk. Moodle's download
 * has one entry for each plugin, or one for each file if it was made without folders. */
struct bundle submission_entries(const struct submission *submission);

/* Reads all files, and unpacks archives. Each path starts with one folder that names the submission. */
void submission_read_files(const struct submission *submission, struct bundle *files);

/* The length of a file's name without an ending such as .c or .tar.gz. */
size_t submission_name_length(const char *entry);

/* The number in "Ana Souza_100207_assignsubmission_file_"; 0 for another kind of name. */
unsigned long moodle_id_of(const char *entry);

#endif
