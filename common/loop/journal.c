#include "common/loop/journal.h"

#include "common/base/container_of.h"
#include "common/base/words.h"

#include <sqlite3.h>

void journal_open(struct journal *journal, uv_loop_t *loop)
{
    uv_check_init(loop, &journal->turn);
    uv_idle_init(loop, &journal->hurry);
}

/* Runs after the loop has read all available input. */
static void on_turn(uv_check_t *turn)
{
    journal_commit(container_of(turn, struct journal, turn));
}

/* An active idle handle keeps the loop from blocking; its callback has nothing to do. */
static void on_hurry(uv_idle_t *)
{
}

struct error *journal_begin(struct journal *journal)
{
    if (!journal->writes) {
        journal->writes = true;
        journal->error = (struct error){};
        uv_check_start(&journal->turn, on_turn);
        uv_idle_start(&journal->hurry, on_hurry);
        (void)database_run(&journal->database, "BEGIN", N_("beginning"), &journal->error);
    }
    return journal->error.code == ERROR_NONE ? &journal->error : nullptr;
}

static void end_turn(struct journal *journal)
{
    journal->writes = false;
    uv_check_stop(&journal->turn);
    uv_idle_stop(&journal->hurry);
}

/* After a failed fsync the content of the disk is unknown, and a retry can falsely succeed (Rebello et al.
 * 2020, "Can Applications Recover from fsync Failures?"). */
static bool is_fatal(const struct journal *journal)
{
    int status = sqlite3_extended_errcode(journal->database.sqlite);
    return status == SQLITE_IOERR_FSYNC || status == SQLITE_IOERR_DIR_FSYNC ||
           (status & 0xFF) == SQLITE_CORRUPT;
}

void journal_commit(struct journal *journal)
{
    if (!journal->writes) {
        return;
    }
    end_turn(journal);
    if (journal->error.code == ERROR_NONE &&
        database_run(&journal->database, "COMMIT", N_("committing"), &journal->error) == 0) {
        journal->on_written(journal);
        return;
    }
    struct error error = journal->error;
    bool fatal = is_fatal(journal);
    database_roll_back(&journal->database);
    journal->on_failed(journal, &error, fatal);
}

void journal_drop(struct journal *journal)
{
    end_turn(journal);
    database_roll_back(&journal->database);
}

void journal_leave(struct journal *journal)
{
    uv_close((uv_handle_t *)&journal->turn, nullptr);
    uv_close((uv_handle_t *)&journal->hurry, nullptr);
}
