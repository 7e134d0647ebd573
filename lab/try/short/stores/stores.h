/* Private to the runs of parts 1 to 4 and of Paxos. stores.c has the course of a run, and each section below
 * belongs to another file. */
#ifndef ORDEM_SHORT_STORES_H
#define ORDEM_SHORT_STORES_H

#include "lab/try/short/world.h"

#define CHOSEN_SETS_MAX (SETS_MAX - 16) /* the others are for the ending */
#define FLOOD_SETS      130             /* more than an array of 100 or 128 holds */
#define SECOND_SET 1001 /* the `message` of the DO_SET that repeats the text of the first delivered SET */
#define LAST_SET   1000 /* that of the SET that follows the faults */

#define LONGEST_FAULT    (3600 * SECOND) /* a delay, an outage or a silence */
#define TIMERS_MAX       20000 /* of one wait; so timers of less than 10 ms get less than a minute */
#define CROWD_OF_PACKETS 100   /* with so many in transit, the lab lets no further timer add to them */

/* The kinds of a struct cluster_step. Its `to` is the process that takes it. Saved runs contain these
 * numbers. */
enum {
    DO_SET,     /* the user types a SET; `message` tells it from the other SETs of the run */
    DO_RECEIVE, /* the message with the name `message` arrives from `from` */
    DO_TIMER,
    DO_RESTART,       /* the process is killed, and starts again */
    DO_SCHEDULE_KILL, /* the same, within the process's next step; `message` is the event's `dies_at` */
    DO_LOSE,          /* all messages in transit are lost */
    DO_DROP_INCOMING, /* an outage of at least `message` seconds, with a budget of `from` steps */
    DO_DUPLICATE,     /* the message of a DO_RECEIVE with the same fields will arrive twice */
    DO_KILL_FOR_GOOD, /* the process is killed, and stays dead */
    DO_WAIT,          /* up to `message` milliseconds pass; see takeover_wait */
    DO_DROP,          /* the message of a DO_RECEIVE with the same fields is lost */
    DO_DELAY,         /* that message stays in transit while time passes */
    DO_PASS,          /* up to `message` milliseconds pass, with a budget of `from` steps */
    DO_SLOW_DOWN,     /* `message` becomes `slow_links`, and `from` becomes `has_jitter` */
    DO_LINES,         /* the lines of a level's file are taken, up to the one with the index `message` */
    DO_FLOOD,         /* FLOOD_SETS SETs; the first stays in transit to `from`, or all do if `message` is 1 */
};

struct set {
    unsigned id;
    unsigned typist; /* the process that has read it */
    unsigned place;  /* in `sequence`, from 1; 0 until a node delivers it */
    unsigned first_node;
    uint64_t uuid;                                     /* the hash of its message_uuid at that node */
    size_t typing, sending, deliveries[PROCESSES_MAX]; /* moments, for recorder_cite */

    /* For stores_causes.c. */
    bool is_sent;
    struct set_mask causes;      /* the level's order puts these before it */
    struct set_mask own_earlier; /* its typist has delivered these before it */
};

extern struct stores {
    struct set sets[SETS_MAX]; /* the value of sets[0] is A */
    unsigned set_count;
    unsigned first_owed; /* the first SET that no fault excuses */
    unsigned second_set; /* the index of SECOND_SET; 0 until it is typed */
    bool accepts_sets[PROCESSES_MAX];

    unsigned sequence[SETS_MAX]; /* indices of `sets`, in the order of their first deliveries */
    unsigned sequence_length;
    struct set_mask delivered[PROCESSES_MAX]; /* by each process, in its current incarnation */
    uint64_t last_progress_us;
    uint64_t timed_steps; /* that the processes have taken while time passed in a fault */

    /* In a takeover: a LINK_BIT for each link whose messages take almost TAKEOVER_DELAY_MS. With jitter, they
     * take any time up to that. */
    unsigned slow_links;
    bool has_jitter;

    struct cluster_step scheduled_kill; /* waits for the next step, if its `message` is not 0 */
    size_t dropped_steps;               /* that did not fit into the run */
    struct random chance;
} stores;

static inline bool has_delivered(unsigned process, unsigned set)
{
    return mask_has(stores.delivered[process], set);
}

static inline unsigned deliveries_of(unsigned process)
{
    return mask_count(stores.delivered[process]);
}

#define LINK_BIT(from, to) (1U << ((from) * PROCESSES_MAX + (to)))

/* ---- stores.c ---- */

/* Runs the timers while a follower has a SET that it has not sent, because it may send it from a timer. */
void stores_await_followers(void);

/* Runs the timers until stores_are_complete, and otherwise fails the run. */
void stores_await_deliveries(void);

/* The random numbers of a new run, from its seed. Draw at most one in a list of arguments or initializers,
 * because compilers evaluate those in different orders. */
unsigned stores_below(unsigned bound);
bool stores_happens(unsigned percent);
#define ONE_OF(...) ((unsigned[]){__VA_ARGS__})[stores_below(COUNT_OF(((unsigned[]){__VA_ARGS__})))]

/* ---- stores_choice.c, stores_duel.c: these choose the steps of a new run, and take them ---- */

void stores_choose(void);
void stores_choose_for_file(void);
void stores_choose_duel(void);

/* ---- stores_steps.c ---- */

/* Takes a step, and appends it to the run. An impossible step does nothing. */
void stores_take(struct cluster_step step);

/* The same for the timer that expires first, however far away it is. There must be one. */
void stores_take_next_timer(void);

/* Lets all messages arrive, in the order in which they were sent. */
void stores_receive_all(void);

/* Starts a process that was killed. */
void stores_restart(unsigned process);

/* True if the process has a timer that may expire next. */
bool stores_can_run_timer(unsigned process);

/* True if the process may be killed within its next step. */
bool stores_may_kill(unsigned process);

/* Returns the step in which a packet arrives. */
struct cluster_step stores_arrival_of(size_t packet);

/* True if the kind of a packet, such as SET or prepare, is one of these words. It also fills in the
 * packet's `set` and `ballot`. */
bool stores_has_kind(size_t packet, const char *kinds);

/* ---- stores_time.c: time passes ---- */

/* Time passes for `least_us`, and then up to `most_us` while the processes have taken fewer than `budget`
 * steps. So a program with few timers gets much time, and a busy one costs no more. */
struct passage {
    uint64_t least_us, most_us;
    unsigned budget;
    bool (*ends_early)(void); /* may be nullptr */
};

/* Timers expire on time, and each message arrives as soon as it can, unless a DO_DELAY holds it. */
void time_pass(struct passage passage);

/* The same for up to LONGEST_FAULT, while all messages for one process are lost. */
void time_pass_in_outage(unsigned process, uint64_t least_us, unsigned budget);

/* Returns NO_TIMER if no process has a timer. */
uint64_t time_of_next_timer(void);

/* How long the lab waits for a group without faults. */
struct patience {
    uint64_t last_step; /* of its budget */
    unsigned timers;    /* that have run */
};

struct patience patience_begin(void);

/* True if the lab still waits for the next timer. `progress_us` is when the group last came closer to its
 * goal. */
bool patience_allows_timer(struct patience *patience, uint64_t progress_us);

/* Says what the group still waits for. Returns how long the lab has waited. */
uint64_t patience_give_up(uint64_t progress_us);

/* ---- stores_judge.c: the SETs of a built-in level ---- */

/* "SET x A", or "the second SET x A" */
#define WORDS_OF(set) stores_describe(set, (char[SHORT_STRING_MAX]){})
const char *stores_describe(unsigned set, char words[SHORT_STRING_MAX]);

/* Returns the first SET with this value, or set_count if it was never typed. */
unsigned stores_set_with(const char *value);

/* These check a DO_SET, and carry it out. */
bool stores_can_type(struct cluster_step step);
enum step_end stores_type(struct cluster_step step);

/* True if SECOND_SET is possible now. It needs a later SET that has overwritten the first one at each node.
 * Its loss then leaves a wrong value. */
bool stores_can_repeat_text(void);

/* Follows the sends, and judges the deliveries. */
void stores_judge_act(unsigned process, const struct act *act, struct text bytes);

/* True if a follower has read a SET, and has not accepted any so far. */
bool stores_have_unaccepted_set(void);

/* True if each node that runs has delivered all that it must. */
bool stores_are_complete(void);

void stores_fail_with_stall(uint64_t waited_us);

/* ---- stores_causes.c: what must come before a delivery, at the level of a project ---- */

/* Notes that a SET's typist sends it for the first time. */
void causes_note_send(unsigned set);

/* Judges a node's first delivery of a SET. Call it before `delivered` has that SET. */
void causes_judge_delivery(unsigned process, unsigned set);

/* ---- stores_takeover.c: a level that `kills_for_good` ---- */

void takeover_begin(void);
void takeover_note_send(unsigned process, struct text message);

/* True if the process's timer may expire now: no other timer is due before it, and no message gets too late.
 */
bool takeover_allows_timer(unsigned process);

/* Takes a DO_KILL_FOR_GOOD. Returns false if a process is dead already. */
bool takeover_kill(unsigned process);

/* Lets time pass. Stops early when a process sends a kind of message for the first time, because a takeover
 * may begin with it. */
void takeover_wait(unsigned ms);

/* Gives the survivors time, and fails the run if none of them accepts a SET afterwards. */
void takeover_await_leader(void);

/* ---- stores_file.c: a level that is a file ---- */

void file_begin(void);
void file_note_act(unsigned process, const struct act *act, struct text bytes);

/* Returns the index of the first line that is not taken yet. */
unsigned file_next_line(void);

/* True if that line kills or restarts this process. */
bool file_kills_next(unsigned process);

/* Takes the lines up to this index. Returns false if they were taken already. */
bool file_take_lines(unsigned last);

#endif
