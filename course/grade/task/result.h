/* The result of trying one submission. A worker process fills it in shared memory. */
#ifndef ORDEM_RESULT_H
#define ORDEM_RESULT_H

#include "course/engine/program/solution.h"
#include "course/engine/score/score.h"
#include "course/grade/class/submissions.h"
#include "course/grade/task/rubric.h"

enum grade_state {
    GRADE_PENDING, /* not graded: interrupted, or the grader failed */
    GRADE_SLOW,    /* not graded: a time limit expired */
    GRADE_REFUSED, /* not graded, for a reason that another try does not change */
    GRADE_TRIED,
    GRADE_MISSING,    /* a listed student without a submission */
    GRADE_NO_RULE,    /* no file looks like a solution */
    GRADE_NO_PROGRAM, /* the code does not compile */
    GRADE_STOPPED     /* the program crashes, loops or gives an invalid answer */
};

/* One criterion. */
struct check {
    bool promised, holds;
    bool is_idle; /* at this level the node does too little for any guarantee to count */
    uint64_t broken, runs;
};

/* A guarantee that held only because the program did too little is unknown. */
static inline const char *check_mark(const struct check *check)
{
    if (check->broken > 0) {
        return "✗";
    }
    return check->holds && !check->is_idle ? "✓" : "?";
}

static inline const char *level_mark(const struct score *score, int level)
{
    if (has_bit(score->failed, level)) {
        return "✗";
    }
    if (has_bit(score->too_slow, level)) {
        return "?";
    }
    return has_bit(score->passed, level) ? "✓" : "·";
}

struct result {
    const struct submission *submission;
    pid_t worker; /* the process that works on it; 0 for none */

    /* Its scratch folder. `rule/` has the code; `clone/` the files for a compiler (code_copy.h); `details`
     * the text of a compiler or of a crash; `found` the findings of the simulation; `defence` the questions
     * for the student. */
    char work[96];

    char file[200];          /* the graded file inside the submission; "" for none */
    char main[NAME_MAX + 1]; /* its copy in `rule/` */
    char home[PATH_MAX];     /* the folder of its copy in `clone/`, with the last slash */
    enum language language;
    bool is_probe;        /* only shows that the language works on this machine */
    bool is_reference;    /* the skeleton or the solution */
    uint64_t fingerprint; /* a hash of the code without comments and white space; 0 for none */
    uint64_t structure;   /* the same without names: see code_structure.h */
    time_t submitted;     /* from a commit, or from VPL; 0: unknown */

    enum grade_state state;
    char reason[400]; /* for GRADE_REFUSED */
    struct check checks[CRITERIA_MAX];
    struct score score; /* for a node */

    /* For a node: how many messages a request causes when nothing fails. */
    struct request_cost {
        char request[64];
        double messages;
    } costs[CLIENTS_MAX];
    int cost_count, cost_nodes;
};

/* True if the state gives points, even if they are 0. */
static inline bool state_is_graded(enum grade_state state)
{
    return state != GRADE_PENDING && state != GRADE_SLOW && state != GRADE_REFUSED;
}

/* True if no further try can change the state. */
static inline bool state_is_final(enum grade_state state)
{
    return state != GRADE_PENDING && state != GRADE_SLOW;
}

#endif
