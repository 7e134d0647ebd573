/* Holds and releases the messages of a part's real processes, for `lab live` and `lab play`. An order goes
 * into the group's faults file, and the board learns of its effect from the logs.
 *
 * The functions block until that effect, so a callback of the loop must not call them. They return false if
 * `wait_more` does, and on a failure, whose reason is then in `notice`. */
#ifndef ORDEM_STEERING_H
#define ORDEM_STEERING_H

#include "lab/run/group.h"
#include "lab/show/live/board.h"

struct steering {
    struct group *group;
    struct board *board;
    struct error *notice;

    /* These run the loop and bring the board up to date: for one turn, and until the board is quiet. */
    bool (*wait_more)(struct steering *);
    bool (*settle)(struct steering *);
};

/* Holds the comma-separated kinds of messages. An empty list ends the hold. */
bool steering_hold(struct steering *steering, const char *kinds);

/* Releases, loses or duplicates a message in transit. */
bool steering_move(struct steering *steering, const struct board_item *message, enum cue_verb verb);

/* Lets the timer of a process fire once. */
bool steering_time_out(struct steering *steering, int card);

/* Waits until each running process has logged the current hold and partition. */
bool steering_wait_for_settings(struct steering *steering);

/* Call it before a restart: the new process numbers its messages from 1, and would follow the last order. */
bool steering_withdraw_order(struct steering *steering);

#endif
