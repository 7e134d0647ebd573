/* An acceptor's file: SQLite, with one transaction for each turn of the loop (journal.h). It holds the
 * promise, and one row for each accepted instance that is not forgotten. */
#ifndef ORDEM_PAXOS_ACCEPTOR_LOG_H
#define ORDEM_PAXOS_ACCEPTOR_LOG_H

#include "common/base/buffer.h"
#include "common/loop/journal.h"
#include "paxos/rules/acceptor.h"

#define ACCEPTOR_ANY 0 /* as `id`: open the file of any acceptor */

enum acceptor_statement {
    PUT_PROMISE,
    PUT_ACCEPTED,
    PUT_FORGOTTEN,
    DROP_ACCEPTED,
    PUT_MEMBERS,
    ACCEPTOR_STATEMENTS
};

struct acceptor_log {
    struct journal journal; /* opened by the caller */
    uint32_t owner;         /* the acceptor's number */
    uint64_t records;       /* the number of records appended so far */

    /* Private. */

    struct sqlite3_stmt *statements[ACCEPTOR_STATEMENTS];
    struct ballot promised; /* the highest ballot of all records */
    struct buffer value;
};

/* Opens or creates the file in `folder`. Fails with ERROR_FILE, also if the file is in use or belongs to
 * another acceptor. acceptor_log_close may be called after a failure. */
int acceptor_log_open(struct acceptor_log *log, const char *folder, uint32_t id, struct error *error);

/* Grows the file to its working size, which makes commits faster. Call it after reading. */
void acceptor_log_make_room(struct acceptor_log *log);

/* Restores `acceptor` from the file. No transaction may be open. ERROR_FILE. */
int acceptor_log_read(struct acceptor_log *log, unsigned learners, struct acceptor *acceptor,
                      struct error *error);

/* The journal commits the record at the end of this turn of the loop. */
void acceptor_log_append(struct acceptor_log *log, const struct paxos_record *record);

/* Replaces all accepted values by these records, in one transaction. Needs no loop. */
int acceptor_log_replace(struct acceptor_log *log, const struct paxos_actions *actions, struct error *error);

uint64_t acceptor_log_size(const struct acceptor_log *log);

void acceptor_log_close(struct acceptor_log *log);

#endif
