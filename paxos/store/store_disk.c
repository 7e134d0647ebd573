#include "paxos/store/store_disk.h"

#include "common/base/words.h"
#include "common/system/clock.h"
#include "paxos/learner/learner_disk.h"

#include <sqlite3.h>

static const char schema[] =
    "BEGIN IMMEDIATE;"
    "CREATE TABLE IF NOT EXISTS counters (one INTEGER PRIMARY KEY CHECK (one = 1),"
    " complete INTEGER NOT NULL);"
    "CREATE TABLE IF NOT EXISTS resources (name TEXT PRIMARY KEY, data TEXT NOT NULL,"
    " version INTEGER NOT NULL, timestamp INTEGER NOT NULL) WITHOUT ROWID;"
    "CREATE TABLE IF NOT EXISTS pendings (number INTEGER PRIMARY KEY, name TEXT NOT NULL,"
    " data TEXT NOT NULL, timestamp INTEGER NOT NULL);"
    "CREATE INDEX IF NOT EXISTS pendings_by_name ON pendings (name, number);"
    "INSERT OR IGNORE INTO counters VALUES (1, 0);"
    "COMMIT;";

/* One or two statements for each record. ?1 to ?4 are number, name, data and timestamp.
 * A write is prepared only once; with an index, REPLACE would cost a statement journal. */
static const char *const record_sql[STORE_RECORDS][STORE_RECORD_STATEMENTS] = {
    [STORE_RECORD_READY] = {"INSERT OR IGNORE INTO pendings VALUES (?1, ?2, ?3, ?4)"},
    [STORE_RECORD_COMMITTED] = {"REPLACE INTO resources VALUES (?2, ?3, ?1, ?4)",
                                "DELETE FROM pendings WHERE name = ?2 AND number <= ?1"},
    [STORE_RECORD_ABORTED] = {"DELETE FROM pendings WHERE number = ?1"},
    [STORE_RECORD_COMPLETE] = {"UPDATE counters SET complete = ?1"},
};

/* ---- reading ---- */

static int take_resource(void *store, sqlite3_stmt *row, struct error *)
{
    struct resource write = resource_from_row(row);

    store_synchronize(store, &write);
    return 0;
}

static int take_pending(void *store, sqlite3_stmt *row, struct error *)
{
    struct resource write = resource_from_row(row);

    store_prepare(store, &write, clock_monotonic_ms());
    return 0;
}

static int take_complete(void *store, sqlite3_stmt *row, struct error *)
{
    store_completed(store, 1, (uint64_t)sqlite3_column_int64(row, 0));
    return 0;
}

int store_disk_read(struct store_disk *disk, struct store *store, struct error *error)
{
    struct database *database = &disk->journal.database;

    if (database_each(database, "SELECT name, data, version, timestamp FROM resources ORDER BY version",
                      take_resource, store, error) != 0 ||
        database_each(database, "SELECT name, data, number, timestamp FROM pendings ORDER BY number",
                      take_pending, store, error) != 0 ||
        database_each(database, "SELECT complete FROM counters", take_complete, store, error) != 0) {
        return error->code;
    }
    return 0;
}

int store_disk_open(struct store_disk *disk, const char *folder, struct store *store, struct error *error)
{
    struct database *database = &disk->journal.database;

    error_set(&database->subject, ERROR_FILE, "the store's file");
    int code = database_open(database, folder, "store.db", schema, 0, error);
    if (code == 0) {
        code = store_disk_read(disk, store, error);
    }
    for (size_t type = 0; type < STORE_RECORDS; type++) {
        for (size_t i = 0; code == 0 && i < STORE_RECORD_STATEMENTS && record_sql[type][i] != nullptr; i++) {
            code = database_prepare(database, record_sql[type][i], &disk->statements[type][i], error);
        }
    }
    return code;
}

/* ---- writing ---- */

void store_disk_append(struct store_disk *disk, enum store_record type, const struct resource *write)
{
    disk->records++;
    for (int i = 0; i < STORE_RECORD_STATEMENTS && disk->statements[type][i] != nullptr; i++) {
        sqlite3_stmt *statement = disk->statements[type][i];
        struct error *error = journal_begin(&disk->journal);
        if (error == nullptr) {
            return;
        }
        /* Binding a parameter that the statement lacks has no effect. */
        sqlite3_bind_int64(statement, 1, (sqlite3_int64)write->version);
        sqlite3_bind_text64(statement, 2, write->name.bytes, write->name.length, SQLITE_STATIC, SQLITE_UTF8);
        sqlite3_bind_text64(statement, 3, write->data.bytes, write->data.length, SQLITE_STATIC, SQLITE_UTF8);
        sqlite3_bind_int64(statement, 4, (sqlite3_int64)write->timestamp);
        (void)database_step(&disk->journal.database, statement, N_("writing"), error);
    }
}

void store_disk_close(struct store_disk *disk)
{
    database_close(&disk->journal.database);
}
