/* The simulations of Paxos, of the chat and of the short programs, for `lab try` and `make sim`.
 *
 * An engine runs the real rules of a whole cluster, and reports events and violations to `recorder`. The
 * search tries short scripts first, because they shrink to a few lines. Long random schedules then add the
 * remaining faults. */
#ifndef ORDEM_CLUSTER_H
#define ORDEM_CLUSTER_H

#include "common/base/words.h"
#include "lab/base/diagram/diagram.h"
#include "lab/try/builder/try_cluster.h"

#include <stdio.h>

/* ---- recorder.c: the current run ---- */

#define RECORDER_TRACE_LINES 15
#define RECORDER_WHOLE_LINES 100 /* of a trace that is to show all steps */

/* A trace never shows details. If it is too long, it leaves out messages before main events.
 * Evidence is an act of a member that a check relies on. A trace shows it if the finding names that member,
 * and then never leaves it out. Nor does it leave out an input, without which a reader is lost. */
enum recorder_level { RECORD_DETAIL, RECORD_MESSAGE, RECORD_MAIN, RECORD_EVIDENCE, RECORD_INPUT };

extern struct recorder {
    bool on;    /* events are recorded */
    FILE *echo; /* recorded events are also printed here; may be NULL */

    unsigned tolerated; /* a bit for each property whose violation does not end the run */
    unsigned violated;  /* a bit for each violated property */
    bool failed;        /* a violation has ended the run */
    unsigned property;  /* the property that this violation broke */
    char finding[400];

    bool may_hurry, has_hurried; /* see recorder_hurries */

    /* A failed INVARIANT of a rule is only recorded, so that the run can show the violation that follows. */
    char failed_invariant[200]; /* the first of this run, or "" */
    bool invariants_end_run;    /* for tests: it is a violation, of the property CLUSTER_PROPERTIES */
} recorder;

/* Forgets the previous run, and takes over the handling of failed invariants. */
void recorder_begin(bool on);

/* An engine calls this function before a long wait that seldom changes the result. If it returns true, the
 * engine omits that wait. The search repeats such a run in full before it believes a violation. */
bool recorder_hurries(void);

/* Records a sentence. If it starts with a member's name, the picture shows it at that member. */
#define RECORD(level, ...) (recorder.on ? recorder_event(level, __VA_ARGS__) : (void)0)
void recorder_event(enum recorder_level level, const char *format, ...) __attribute__((format(printf, 2, 3)));
void recorder_act(enum recorder_level level, const char *member, const char *sentence); /* for any name */

/* The current moment of the run: the number of events that are recorded so far. */
size_t recorder_now(void);

/* Record the arrival and the loss of a message. Its arrow starts at the moment `sent`. */
void recorder_message(enum recorder_level level, const char *from, const char *to, struct text text,
                      size_t sent);
void recorder_loss(enum recorder_level level, const char *from, const char *to, struct text text,
                   size_t sent);

/* Draws a crash, a restart, or the start or the end of a partition. Call it after the sentence that says so.
 */
void recorder_mark(const char *member, enum diagram_mark mark);

/* Highlights the last event before that moment in the picture, because the finding speaks of it. It does
 * nothing after recorder_violation. */
void recorder_cite(size_t moment);

/* Sets the end of the line of the last event before that moment, such as " (3 times)". */
void recorder_annotate(size_t moment, const char *note);

/* Leaves all events so far out of the trace, except for the crashes, whose effects last. The picture keeps
 * them. */
void recorder_fold(void);

/* Records the action of `lab live` that causes the following events. */
void recorder_scene(const char *format, ...) __attribute__((format(printf, 1, 2)));

void recorder_violation(unsigned property, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* The number of lines that the unabridged trace has. */
size_t recorder_length(void);

struct trace_style {
    size_t lines_max;
    size_t ending;       /* this many last lines are never left out */
    bool favours_named;  /* a message of a member that the finding names ranks as a main event */
    bool wraps_messages; /* otherwise a long one is cut */
};

#define RECORDER_USUAL_TRACE {RECORDER_TRACE_LINES, .ending = 3, .favours_named = true}

/* These append the run as a trace, as a page with a sequence diagram, and as the
 * steps of a scene. */
void recorder_add_trace(struct buffer *out, struct trace_style style);
void recorder_add_picture(struct buffer *out, const char *title, const char *legend);
void recorder_add_scene(struct buffer *out);

/* ---- engines ---- */

#define CLUSTER_STAGES 5
#define CLUSTER_STEPS  120

/* Names an action by its content, so that it keeps its meaning when other steps are removed. */
struct cluster_step {
    unsigned kind, message, from, to;
};

struct cluster_run {
    unsigned stage;
    uint64_t seed;
    unsigned variant; /* one of the engine's known bugs, or 0 */
    bool replays;     /* if false, the engine chooses the steps and stores them */
    size_t count;
    struct cluster_step steps[CLUSTER_STEPS];
};

struct cluster_engine {
    /* Simulates a run. Returns a bit for each property that the run checks. */
    unsigned (*run)(struct cluster_run *run);

    unsigned runs[CLUSTER_STAGES];
    unsigned first_stage;      /* only earlier releases made runs of the stages below this one */
    unsigned scripted_stages;  /* runs of the stages below this one have steps; `lab live` can play stage 0 */
    unsigned scene_properties; /* a bit for each violation that a scene can show */
    const char *scene_head;    /* the lines of a scene that choose the part and its settings */
    const char *legend;        /* explains the notation of traces, in English; may be NULL */
};

/* Ends the search without a verdict, because the engine cannot make this run. The rule is not at fault. */
_Noreturn void cluster_give_up(const char *reason);

/* Writes the reason for a fork that has just failed. */
void cluster_explain_fork(char reason[SHORT_STRING_MAX]);

extern const struct cluster_engine paxos_engine, parte5_engine;

/* The whole program (search.c): try-NAME TASK --text|--json|--status|--again=PROPERTY RULE SEED [VARIANT].
 * It refuses a rule that `is_impure`. Exit status: 0 all properties held, 1 one is violated, 2 the rule
 * crashed. For tests, VARIANT inserts a known bug, and --status prints nothing and stops at the first
 * violation. */
int cluster_main(const struct cluster_engine *engine, bool is_impure, int argc, char **argv);

#endif
