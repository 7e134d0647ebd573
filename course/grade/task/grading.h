/* One run of `lab grade` or `lab handout`: its options, its task and its folders. */
#ifndef ORDEM_GRADING_H
#define ORDEM_GRADING_H

#include "course/engine/program/solution.h"
#include "course/grade/base/sandbox.h"
#include "course/grade/task/code_text.h"
#include "course/grade/task/rubric.h"

#include <time.h>

#define JOBS_MAX          64
#define LEVEL_OPTIONS_MAX 32

struct grade_options {
    /* Each is nullptr if it is not given. */
    const char *points, *students, *solution, *skeleton, *due, *only, *algorithm, *up_to, *out;
    const char *levels[LEVEL_OPTIONS_MAX + 1]; /* ends with nullptr */

    enum interface interface; /* INTERFACES if not given */
    enum language language;   /* LANGUAGE_UNKNOWN for all */
    int64_t seed, jobs;
    bool unsafe;
    enum { HELP_NONE, HELP_COMMON, HELP_ALL } help;
};

/* What the results say if a grading `has_weak_isolation`. */
#define WEAK_ISOLATION                                                                                       \
    N_("This system cannot keep the nodes from each other's files, so a program that shares a file instead " \
       "of sending messages may earn points. Read the code, or grade in the sandbox on Linux 5.13 or "       \
       "later.")

struct grading {
    struct grade_options options;
    struct task task;
    enum interface interface;
    struct exercise exercise; /* only for INTERFACE_NODE */
    bool has_both_interfaces; /* the task's name means a rule and a node */
    struct bundle skeletons;  /* what students start with, one file for each language */
    struct rubric rubric;
    struct sandbox sandbox;
    char submissions[PATH_MAX], out[PATH_MAX]; /* absolute paths */
    char scratch[64];
    time_t due; /* 0: no deadline */
    uint64_t skeleton_fingerprints[LANGUAGE_UNKNOWN];
    uint64_t own_skeleton_fingerprint; /* of --skeleton */
    uint64_t solution_structure;       /* of the solution that was tried before the class */
    char solution_name[NAME_MAX + 1];
    unsigned levels_of_skeleton; /* that earn their points with --skeleton */
    bool has_weak_isolation;     /* the nodes of a short program could share files */
    bool interrupted;
};

/* The number of levels, from the first on, that decide about the default points. */
static inline int grading_level_count(const struct grading *grading)
{
    return grading->rubric.default_points > 0 ? exercise_last_required(&grading->exercise) + 1 : 0;
}

/* argv[0] is "grade" or "handout". Leaves `optind` at the first other argument. ERROR_CONFIG. */
int grading_read_options(struct grade_options *options, int argc, char **argv, struct error *error);

/* Creates `out` and `scratch`. ERROR_FILE. */
int grading_make_folders(struct grading *grading, const char *out, struct error *error);

/* Writes OUT/seed, which only the teacher may read. ERROR_FILE. */
int grading_save_seed(const struct grading *grading, struct error *error);

/* True for the fingerprint of unchanged code. */
bool grading_is_skeleton(const struct grading *grading, uint64_t fingerprint);

/* "rule", "node" or "short", as in --interface. */
const char *interface_name(enum interface interface);

/* The reverse. Returns INTERFACES for another name, and for nullptr. */
enum interface interface_find(const char *name);

/* Removes `scratch`. */
void grading_close(struct grading *grading);

#endif
