/* Tells from the group's log whether its members are ready for commands. */
#ifndef ORDEM_READINESS_H
#define ORDEM_READINESS_H

#include "lab/base/arguments.h"
#include "lab/compose/group_log.h"
#include "lab/plan/part_plan.h"

enum member_state { MEMBER_IS_DOWN, MEMBER_IS_STARTING, MEMBER_IS_READY };

struct readiness {
    const struct part_plan *plan;
    const char *folder; /* the group's */
    const struct arguments *members;
    int64_t printed_us;  /* the time of the members' latest line above the level debug, logged or due */
    bool has_set_clocks; /* the chat has finished a round of Berkeley's algorithm */
    bool has_old_data;   /* a member has found the writes of an earlier start */

    /* Private. */

    int64_t recovered_us; /* the time by which a member that asks for a state would have asked again */
    int64_t earlier_seq;  /* the last number that the sequencer found at its start */
    struct member_report *reports;   /* for each member; owned */
    struct member_warning *warnings; /* the last of each member; owned */
    size_t leader;                   /* the member that won the latest election, or SIZE_MAX */
};

/* `members` must outlive the readiness. */
void readiness_open(struct readiness *readiness, const struct part_plan *plan, const char *folder,
                    const struct arguments *members);

/* Counts the log's latest line. The lines must come in their order, from the start of the log. */
void readiness_add(struct readiness *readiness, const struct group_log *log);

/* A member that has lost its connection to RabbitMQ is starting again. */
enum member_state readiness_of(const struct readiness *readiness, size_t member);

/* Returns the first member that is down and whose name begins with `prefix`, or nullptr. */
const char *readiness_find_dead(const struct readiness *readiness, const char *prefix);

/* Returns the latest warning or error of the members in this state, as a line of the log. It is empty if they
 * have logged none after `since_us`. */
struct text readiness_last_warning(const struct readiness *readiness, enum member_state state,
                                   int64_t since_us);

/* True if the member has logged its start, and is down now. */
bool readiness_has_exited(const struct readiness *readiness, size_t member);

/* True if the members have not started yet, because their RabbitMQ does not accept connections. */
bool readiness_awaits_broker(const struct readiness *readiness);

/* True if each member that runs has lost its connection to RabbitMQ, and no broker is starting. In the chat:
 * if its broker is down. */
bool readiness_has_lost_broker(const struct readiness *readiness);

/* True if at least half of the acceptors of Paxos are down. */
bool readiness_lacks_majority(const struct readiness *readiness);

/* False while a member that runs may still log the commands of an earlier start. */
bool readiness_has_caught_up(const struct readiness *readiness);

/* The winner of the latest election if it is still ready, or nullptr. */
const char *readiness_leader(const struct readiness *readiness);

/* True if there is such a leader, or if the part elects no leader. */
bool readiness_has_leader(const struct readiness *readiness);

/* Appends the names of the members in this state, with commas between names. Returns their number. */
size_t readiness_list(const struct readiness *readiness, enum member_state state, struct buffer *names);

/* Accepts a zeroed readiness. */
void readiness_close(struct readiness *readiness);

#endif
