/* `lab grade` and `lab handout`: a task from the handout to the grades.
 *
 * A submission is untrusted C. It is compiled and run in a sandbox, as a program that answers events with actions
 * (common/rule_program.h). The simulated network and the judge run outside, in another process.
 * The exercises of Paxos are an exception: their whole simulation runs in the sandbox.
 *
 * Each file below calls only the ones above it. */
#ifndef ORDEM_GRADE_H
#define ORDEM_GRADE_H

#include "common/document.h"
#include "common/lab/grade/bundle.h"
#include "common/lab/judge/judge.h"
#include "common/lab/try/try_cluster.h"

#include <time.h>

#define GRADE_NAME_MAX 100
#define CRITERIA_MAX   GUARANTEE_STORE_END

/* A guarantee that can earn points. */
struct criterion {
    const char *name, *title;
    double points;
    bool given;       /* the skeleton keeps it already */
    bool is_progress; /* a rule that does nothing breaks only this kind */
};

/* A part or an exercise, and how it is graded. */
struct task {
    const char *name;
    const char *folder;    /* of the part whose headers the rule uses */
    const char *rule_file; /* "order.c" */
    const char *function;  /* every solution defines it: identifies a rule under another file name */
    bool is_exercise;
    const struct cluster_task *cluster; /* an exercise of Paxos; else NULL */
    char parts[PATH_MAX];               /* Ordem's sources, or their installed copy */
    struct criterion criteria[CRITERIA_MAX];
    size_t criterion_count;
    double total_points;
    double late_penalty; /* not negative */
};

enum sandbox { SANDBOX_BUBBLEWRAP, SANDBOX_OTHER_USER, SANDBOX_NONE };

/* One run of `lab grade` or `lab handout`. */
struct grading {
    struct grade_options {
        const char *points, *students, *solution, *skeleton, *due, *only, *out; /* NULL if not given */
        int64_t seed, jobs;
        bool unsafe, help;
    } options;
    struct task task;
    char submissions[PATH_MAX], out[PATH_MAX]; /* absolute paths */
    char scratch[64];
    enum sandbox sandbox;
    time_t due;      /* 0: no deadline */
    cJSON *students; /* the rows of --students; NULL for none */
    uint64_t skeleton_fingerprint;

    cJSON *class;        /* OUT/class.json of an earlier run, if it has the same task */
    bool has_other_task; /* it has another task */
    bool copied;         /* the times of the files are those of a copy */
    bool is_retry;       /* this is the second attempt, after a time-out */
    bool interrupted;
};

enum grade_state {
    GRADE_PENDING, /* not graded: interrupted, or the grader failed */
    GRADE_SLOW,    /* not graded: a time limit expired */
    GRADE_TRIED,
    GRADE_MISSING,    /* a listed student without a submission */
    GRADE_NO_RULE,    /* no file looks like the rule */
    GRADE_NO_PROGRAM, /* it does not compile */
    GRADE_STOPPED     /* it crashes, loops or gives an invalid answer */
};

/* One student's result. Worker processes fill it in shared memory. */
struct grade {
    char name[GRADE_NAME_MAX];
    char entry[NAME_MAX + 1]; /* the name of the submission in `folder`; "" for none */
    char folder[PATH_MAX];
    unsigned long moodle_id; /* 0: none; else all entries with this number are one submission */
    char work[96];           /* its scratch folder */
    pid_t worker;            /* 0: none is running */

    char file[200];       /* the graded file inside the submission */
    uint64_t fingerprint; /* of its code without comments and white space; 0: none */
    time_t submitted;     /* 0: unknown */
    bool is_file_time;    /* `submitted` is only a file's modification time */

    enum grade_state state;
    struct grade_result {
        bool promised, holds;
        uint64_t broken, runs;
    } results[CRITERIA_MAX];
};

static inline const char *string_in(const cJSON *object, const char *name)
{
    return cJSON_GetStringValue(cJSON_GetObjectItem(object, name));
}

/* ---- task.c: tasks and points ---- */

/* ERROR_CONFIG. */
int task_find(struct task *task, const char *name, struct error *error);

/* The code that students start with; the caller frees it. */
char *task_skeleton(const struct task *task);

/* Returns false if the solution is not installed. */
bool task_find_solution(const struct task *task, char path[PATH_MAX]);

/* Reads lines such as "total_order 5" and "late -2". ERROR_FILE, ERROR_CONFIG. */
int task_read_points(struct task *task, const char *path, struct error *error);
int task_write_points(const struct task *task, const char *path, struct error *error);

bool grade_is_final(const struct grade *grade);
bool grade_is_late(const struct grading *grading, const struct grade *grade);

/* Returns NULL if the guarantees that held earn points, or else the reason as a sentence. */
const char *grade_forfeit(const struct task *task, const struct grade *grade);
double grade_points_of(const struct task *task, const struct grade *grade, size_t criterion);
double grade_points(const struct grading *grading, const struct grade *grade);

/* "does not compile"; "" for GRADE_TRIED. */
const char *grade_state_words(const struct grade *grade);

/* ---- trial.c: untrusted code ---- */

/* Chooses the sandbox and builds the simulation in `scratch`. ERROR_PROCESS. */
int trial_prepare(struct grading *grading, struct error *error);

/* The time of the last commit that changed this file or a header; 0 if git fails. */
time_t trial_commit_time(const struct grading *grading, const char *repository, const char *file);

/* Compiles and tries the files in WORK/rule. Leaves explanations in WORK/details, and findings in WORK/found. */
enum grade_state trial_run(const struct grading *grading, struct grade *grade);

/* ---- gradebook.c: tables, as cJSON arrays of arrays of strings ---- */

/* Splits "Ana Souza_100207_assignsubmission_file_". Returns the number, or 0 for another kind of name. */
unsigned long moodle_id_of(const char *entry, size_t *name_length);

/* Reads a list of names, or Moodle's grading worksheet. Returns NULL with ERROR_FILE. */
cJSON *students_read(const char *path, struct error *error);

/* Fills in the name, and from a worksheet Moodle's number and the time. Returns false for a row without a student. */
bool students_get(const cJSON *students, const cJSON *row, struct grade *student);

/* Ignores letter case, accents and punctuation. */
bool names_match(const char *a, const char *b);

/* If grades.csv has this submission or this student, copies the name from there. */
void gradebook_recall(const struct grading *grading, struct grade *grade);

/* Writes grades.csv and the files for Moodle, and prints which submissions are identical. Other rows of an earlier
 * grades.csv stay if `merge` is set. ERROR_FILE. */
int gradebook_write(const struct grading *grading, const struct grade *grades, size_t count, bool merge,
                    struct error *error);

/* ---- submissions.c: finding students and their rules ---- */

struct roster {
    struct grade *grades; /* owned; sorted by name */
    size_t count, capacity;
    bool is_class; /* false: one submission, named alone */
};

/* Lists a folder of submissions, Moodle's archive, or one submission. ERROR_FILE. */
int roster_read(struct roster *roster, const struct grading *grading, struct error *error);

/* Takes names and times from the list of students, adds the missing students, and makes all names unique. */
void roster_name(struct roster *roster, const struct grading *grading);

/* Adds one file or folder, given by its absolute path, and returns its grade. */
struct grade *roster_add(struct roster *roster, const char *path);

/* Copies the rule and the headers beside it to WORK/rule, and finds the time of the submission. */
void submission_collect(const struct grading *grading, struct grade *grade);

/* ---- feedback.c: the files for one student, in OUT/pages/NAME ---- */

/* ERROR_FILE. */
int feedback_write(const struct grading *grading, const struct grade *grade, struct error *error);

/* ---- grade.c and handout.c: the commands; argv[0] is the command's name ---- */

/* Reads the options, and leaves `optind` at the first other argument. ERROR_CONFIG. */
int grade_read_options(struct grade_options *options, int argc, char **argv, struct error *error);

/* Creates `out` and `scratch`. The caller removes `scratch`. ERROR_FILE. */
int grade_make_folders(struct grading *grading, const char *out, struct error *error);

/* Chooses the seed and the points, and checks that the solution earns all of them. */
int grade_calibrate(struct grading *grading, struct error *error);

int grade_command(int argc, char **argv);
int handout_command(int argc, char **argv);

#endif
