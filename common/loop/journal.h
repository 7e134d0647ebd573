/* Group commit: all writes of one turn of the loop share a transaction and one fsync.
 *
 * The loop itself blocks on the disk, because a member cannot answer before the commit anyway. A writer
 * thread would cost two wake-ups for each commit, a third of the cost of a write. */
#ifndef ORDEM_JOURNAL_H
#define ORDEM_JOURNAL_H

#include "common/system/database.h"

#include <uv.h>

struct journal {
    struct database database; /* the owner opens and closes it */

    /* One of these is called at the end of a turn with writes: all are on disk, or all were rolled back.
     * After a `fatal` failure the content of the disk is unknown. */
    void (*on_written)(struct journal *);
    void (*on_failed)(struct journal *, const struct error *, bool fatal);

    bool writes; /* something was written in this turn */

    /* Private. */

    uv_check_t turn;
    uv_idle_t hurry;    /* keeps the loop from blocking before the commit */
    struct error error; /* the first error of this turn */
};

/* The owner sets the callbacks before this call. */
void journal_open(struct journal *journal, uv_loop_t *loop);

/* Call before each write. Returns the error to fill if the write fails; nullptr if this turn has failed. */
struct error *journal_begin(struct journal *journal);

/* Ends the turn now, if anything was written. */
void journal_commit(struct journal *journal);

/* Rolls back the writes of this turn, without a callback. */
void journal_drop(struct journal *journal);

/* Closes the journal's libuv handles. */
void journal_leave(struct journal *journal);

#endif
