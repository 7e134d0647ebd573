/* The steps from which the lab builds a race, so that its result does not depend on the machine's speed: hold
 * the messages, start a write, release one message at a time, and wait until the logs show the effect.
 *
 * The group may be the lab's own processes (run/staged_race.c), or containers (compose/containers.c).
 * Each step runs the loop, and returns false if it was given up. */
#ifndef ORDEM_RACE_STEPS_H
#define ORDEM_RACE_STEPS_H

#include "lab/plan/faults_file.h"
#include "lab/plan/part_plan.h"
#include "lab/run/race/held.h"
#include "lab/run/race/tracker.h"
#include "lab/run/stopwatch.h"

#define RACE_STEP_MS    10000 /* the longest wait for a step, on a machine that is not slow */
#define RACE_IN_VAIN_MS 2000  /* the wait for a write that the group is not expected to deliver */
#define RACE_SILENCE_MS 100   /* after which no message is in transit */
#define RACE_FLOW_MS    1000  /* the longest wait for that silence, where messages may never end */

struct race;

/* The operations that a group implements for a race. */
struct race_group {
    /* Runs the loop for a moment, passes each new log line to race_read_log_line, and sets `now_ms` and
     * `is_stalled`. Returns false after an interrupt or an error. */
    bool (*turn)(struct race *);

    /* Writes `network` into the faults file. */
    void (*write_faults)(struct race *);

    /* Lets a client send this write of the tracker. It does not wait for the answer. */
    void (*start_write)(struct race *, enum race_write);

    /* True while a client waits for an answer that must come. */
    bool (*awaits_answer)(struct race *);

    /* Takes the leader or the sequencer out of the group. */
    bool (*remove_leader)(struct race *);
};

/* Initialise with zeros. The owner sets the first fields, and adds the members and the tracker's replicas. */
struct race {
    const struct race_group *group;
    const struct part_plan *plan;
    struct tracker tracker;
    const char *leader; /* the replica that sends all writes, and so receives none; or nullptr */
    unsigned copies;    /* of a write that a replica receives: a learner gets one from each acceptor */
    bool has_own_rule;  /* the nodes may run any algorithm; their logs can also show that */
    bool hides_logs;    /* no terminal shows the members' lines */
    uint64_t step_ms;   /* the usual limit of a step */
    uint64_t now_ms;
    bool is_stalled; /* a member is stopped, or waits for a disk */

    /* The results. */

    struct faults_file network;
    bool was_reversed; /* the last replica received the racing writes in the opposite order */
    bool was_too_slow; /* the machine delayed the members until the lab gave up */

    /* Properties of the rule. race_read_log_line finds them in the logs. */

    bool is_indirect; /* in parts 1 and 2: it does not broadcast each write at once */
    bool uses_timer;

    /* For the scripts. */

    struct race_member {
        const char *name;
        bool is_unaware; /* it has not logged the latest settings of the network */
    } *members;          /* owned */
    size_t member_count, member_capacity;
    struct held_list held;
    struct stopwatch stopwatch;
    uint64_t limit_ms; /* of `stopwatch` */
};

/* Settings of the network: no faults at all, and the same while all messages wait in transit. */
extern const struct faults_file race_calm, race_holding;

/* Adds a member that reads the faults file. `name` must outlive the race. */
void race_add_member(struct race *race, const char *name);

void race_read_log_line(struct race *race, const struct json_object *line);

/* Accepts a zeroed race. */
void race_free(struct race *race);

/* ---- waiting ---- */

void race_begin_step(struct race *race, uint64_t limit_ms);

/* Passes new orders on, and runs the loop for a moment. Returns false if the step must be given up. */
bool race_turn(struct race *race);

bool race_await_answers(struct race *race);

/* Waits until the tracker is final. */
bool race_await_writes(struct race *race, uint64_t limit_ms);

/* ---- the network ---- */

/* Waits until each member has logged the new settings. They must differ from the current ones. */
bool race_change_network(struct race *race, struct faults_file network);

/* The same in pieces, for a change that the owner writes itself. */
void race_expect_change(struct race *race);
bool race_all_are_aware(const struct race *race);

/* Waits until a write is in transit to a replica. */
bool race_await_held(struct race *race, const struct tracked_replica *replica, struct race_set set);

/* Lets a write reach a replica, and waits until the replica has handled it. */
bool race_pass_write(struct race *race, const struct tracked_replica *replica, struct race_set set);

/* Releases messages until none is left, apart from one write at each replica. That is the write of the value
 * `late_there` at the replica `there`, and that of `late_elsewhere` at the others. Either may be nullptr. */
void race_let_flow(struct race *race, const struct tracked_replica *there, const char *late_there,
                   const char *late_elsewhere);

/* Lets the replica `there` get two values in the opposite order of all others, as far as the rule allows. */
void race_swap_writes(struct race *race, const struct tracked_replica *there, const char *first,
                      const char *second);

#endif
