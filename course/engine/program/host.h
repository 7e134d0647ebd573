/* Runs the student's program, which hosts the nodes.
 *
 * A node is a function: the same state and the same event give the same reaction. So the host asks the
 * program once, and remembers the answer. To ask for a new reaction, it needs a node in that state. A library
 * keeps many copies of nodes, and one may still be in it. Otherwise the host brings a copy there: by the
 * state's number, if the library gives numbers, or else by repeating the node's events.
 *
 * An event also has the time and a seed for random numbers. A reaction that used neither is remembered for
 * all their values. A time stamp in a print would make each reaction depend on the time, so the first mode
 * freezes the clock. It checks on a sample that a racing clock changes only prints. If the clock changes
 * more, the host reports an inconsistency, and the caller begins again in the next mode. */
#ifndef ORDEM_ENGINE_HOST_H
#define ORDEM_ENGINE_HOST_H

#include "course/engine/base/table.h"
#include "course/engine/exercise/exercise.h"
#include "course/engine/program/reaction.h"
#include "course/engine/program/solution.h"
#include "course/engine/system/patient_dialogue.h"

#define HOST_COPIES 256

struct node_event {
    enum node_event_kind { ON_START, ON_MESSAGE, ON_TIMER, ON_REQUEST } kind;
    int sender;
    const struct symbol *content; /* JSON: a body, a timer's name, or the members of a start */
    int64_t now_ms;               /* what the node's own clock shows, in milliseconds since 1970 */
    uint64_t seed;                /* of the random numbers that the node draws in this step */
};

struct node_state; /* nullptr is a node that has not started */

enum host_mode {
    HOST_FROZEN,    /* as HOST_NUMBERED, but all events have the same time */
    HOST_NUMBERED,  /* one process; it uses state numbers */
    HOST_REPEATING, /* one process; it ignores state numbers */
    HOST_APART,     /* a process for each node, which gets every event and is killed in a crash */
};

/* Set the first three fields, and the others to zero. Programs start when they are needed. */
struct host {
    const struct solution *solution;
    struct fatal_error *fatal_error;
    enum host_mode mode;

    bool is_verifying;    /* asks again for known reactions, and compares; change it only between runs */
    bool has_numbers;     /* the program has given a state number */
    bool is_inconsistent; /* the fatal error is that a node did not do the same twice */

    /* The other fields are private. */
    struct dialogue programs[NODES_MAX];
    enum dialogue_status silence; /* why the host has interrupted the program */
    struct host_copy {
        const struct node_state *state; /* nullptr if it is unknown, as during a question */
        int open_questions;
        bool is_recent;
    } copies[HOST_COPIES];
    int last_spare; /* the copy that was overwritten last */
    struct host_question *questions;
    size_t question_count, question_capacity;
    struct table transitions, numbered_states, reactions;
    struct buffer answer;
    const struct node_state *last_answer; /* of host_react */
    bool has_asked_for_clock;             /* a program without a library has used the time or the seed */
    size_t racing_events;                 /* that have checked the frozen clock */
    const struct node_state *
        *path; /* the events that are being repeated; of each question, the last one first */
    size_t path_length, path_capacity;
};

/* Gives the node an event, and advances `*state`. After a fatal error, the reaction is empty. */
const struct reaction *host_react(struct host *host, int node, const struct node_state **state,
                                  struct node_event event);

/* Many questions in one exchange cost less. This function returns true if host_react should be called at
 * once. Otherwise it has queued the question: call host_react after host_flush. */
bool host_prepare(struct host *host, int node, const struct node_state *state, struct node_event event);

/* Asks the queued questions, and remembers the answers. */
void host_flush(struct host *host);

/* Gives a new node these events, of which the first is its start. The reaction to the last one also has
 * actions NODE_RUNS_LINE: each line that runs in Python, and the lines that act in the other libraries. Call
 * it only between runs. Returns nullptr after a fatal error. */
const struct reaction *host_trace_lines(struct host *host, int node, const struct node_event *events,
                                        size_t count);

/* Changes HOST_FROZEN to HOST_NUMBERED, and no other mode. Call it only between runs. */
void host_thaw(struct host *host);

void host_crash(struct host *host, int node);

/* Reports a fatal error: a node did not do the same twice. */
void host_refuse_inconsistency(struct host *host);

void host_close(struct host *host);

#endif
