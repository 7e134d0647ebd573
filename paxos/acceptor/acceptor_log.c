#include "paxos/acceptor/acceptor_log.h"

#include "common/base/words.h"
#include "common/json/json_scan.h"
#include "common/system/file.h"
#include "paxos/wire/message_json.h"

#include <inttypes.h>
#include <sqlite3.h>
#include <stdio.h>
#include <sys/stat.h>

/* The file grows in steps of this size. New rows reuse the space of forgotten ones. */
#define CHUNK (16 * 1024 * 1024)

/* `acceptor` and `membership` have one row each. A value is JSON, as on the wire; nullptr is a no-op. */
static const char schema[] =
    "BEGIN IMMEDIATE;"
    "CREATE TABLE IF NOT EXISTS acceptor (id INTEGER PRIMARY KEY, round INTEGER NOT NULL,"
    " proposer INTEGER NOT NULL, forgotten INTEGER NOT NULL);"
    "CREATE TABLE IF NOT EXISTS accepted (instance INTEGER PRIMARY KEY, round INTEGER NOT NULL,"
    " proposer INTEGER NOT NULL, value BLOB);"
    "CREATE TABLE IF NOT EXISTS membership (identity INTEGER PRIMARY KEY, standing INTEGER NOT NULL,"
    " generation INTEGER, members TEXT);"
    "COMMIT;";

/* A commit that extends the WAL takes 1.5 times as long as one that overwrites it. So grow the WAL in
 * advance, to SQLite's limit plus one transaction. */
static const char make_room[] = "CREATE TABLE IF NOT EXISTS room (bytes BLOB);"
                                "INSERT INTO room VALUES (zeroblob(6500000));"
                                "DELETE FROM room;"
                                "PRAGMA wal_checkpoint(RESTART);";

/* ?1 is an instance or a standing, ?2 and ?3 are a ballot, ?4 is JSON, and ?5 is a generation. */
static const struct {
    const char *sql, *doing;
} statements[ACCEPTOR_STATEMENTS] = {
    [PUT_PROMISE] = {"UPDATE acceptor SET round = ?2, proposer = ?3", N_("writing a promise")},
    [PUT_ACCEPTED] = {"INSERT OR REPLACE INTO accepted VALUES (?1, ?2, ?3, ?4)",
                      N_("writing an accepted value")},
    [PUT_FORGOTTEN] = {"UPDATE acceptor SET forgotten = ?1, round = ?2, proposer = ?3",
                       N_("recording forgotten instances")},
    [DROP_ACCEPTED] = {"DELETE FROM accepted WHERE instance <= ?1", N_("forgetting")},
    [PUT_MEMBERS] = {"UPDATE membership SET standing = ?1, generation = coalesce(?5, generation), members = "
                     "coalesce(?4, members)",
                     N_("writing the member list")},
};

/* ---- opening ---- */

static int take_owner(void *log, sqlite3_stmt *row, struct error *)
{
    ((struct acceptor_log *)log)->owner = (uint32_t)sqlite3_column_int64(row, 0);
    return 0;
}

/* A file belongs to one acceptor. With the file of another, an acceptor would break its own promises. But a
 * file without a promise, a vote or a member list has no owner yet: a start with a wrong NODE_ID may have
 * left it. */
static int check_owner(struct acceptor_log *log, const char *folder, uint32_t id, struct error *error)
{
    struct database *database = &log->journal.database;
    const char *sql = STRING_OF("INSERT INTO acceptor SELECT %" PRIu32
                                ", 0, 0, 0 WHERE NOT EXISTS (SELECT * FROM acceptor);"
                                "UPDATE acceptor SET id = %" PRIu32 " WHERE id <> %" PRIu32
                                " AND round = 0 AND forgotten = 0"
                                " AND NOT EXISTS (SELECT * FROM accepted)"
                                " AND NOT EXISTS (SELECT * FROM membership WHERE standing >= %d)",
                                id, id, id, STANDING_NAMED);

    if ((id != ACCEPTOR_ANY && database_run(database, sql, N_("initialising"), error) != 0) ||
        database_each(database, "SELECT id FROM acceptor", take_owner, log, error) != 0) {
        return error->code;
    }
    if (id != ACCEPTOR_ANY && log->owner != id) {
        return error_set(error, ERROR_FILE, "%s belongs to acceptor %" PRId64 ", but NODE_ID is %" PRIu32,
                         PATH_OF("%s/acceptor.db", folder), (int64_t)log->owner, id);
    }
    return 0;
}

int acceptor_log_open(struct acceptor_log *log, const char *folder, uint32_t id, struct error *error)
{
    struct database *database = &log->journal.database;

    error_set(&database->subject, ERROR_FILE, "the acceptor's file");
    int code = database_open(database, folder, "acceptor.db", schema, CHUNK, error);
    if (code == 0) {
        code = check_owner(log, folder, id, error);
    }
    for (size_t i = 0; code == 0 && i < ACCEPTOR_STATEMENTS; i++) {
        code = database_prepare(database, statements[i].sql, &log->statements[i], error);
    }
    return code;
}

void acceptor_log_make_room(struct acceptor_log *log)
{
    struct error ignored; /* a failure only makes commits slower */

    (void)database_run(&log->journal.database, make_room, N_("making room"), &ignored);
}

void acceptor_log_close(struct acceptor_log *log)
{
    database_close(&log->journal.database);
    buffer_free(&log->value);
}

static uint64_t size_of(const char *path)
{
    struct stat status;
    return path != nullptr && stat(path, &status) == 0 ? (uint64_t)status.st_size : 0;
}

uint64_t acceptor_log_size(const struct acceptor_log *log)
{
    const char *path = sqlite3_db_filename(log->journal.database.sqlite, "main");
    return size_of(path) + size_of(sqlite3_filename_wal(path));
}

/* ---- writing ---- */

/* Binds ?1 to ?3, and runs the statement. Binding a parameter that the statement lacks has no effect. */
static int run(struct acceptor_log *log, enum acceptor_statement which, uint64_t number, struct ballot ballot,
               struct error *error)
{
    sqlite3_stmt *statement = log->statements[which];

    sqlite3_bind_int64(statement, 1, (sqlite3_int64)number);
    sqlite3_bind_int64(statement, 2, (sqlite3_int64)ballot.round);
    sqlite3_bind_int64(statement, 3, ballot.proposer);
    return database_step(&log->journal.database, statement, statements[which].doing, error);
}

static int write_record(struct acceptor_log *log, const struct paxos_record *record, struct error *error)
{
    struct buffer *json = &log->value;

    buffer_clear(json);
    if (ballot_compare(record->ballot, log->promised) > 0) {
        log->promised = record->ballot;
    }
    switch (record->type) {
    case RECORD_PROMISE:
        return run(log, PUT_PROMISE, 0, log->promised, error);
    case RECORD_ACCEPTED:
        if (record->value != nullptr) {
            message_json_write_value(json, record->value);
            sqlite3_bind_blob(log->statements[PUT_ACCEPTED], 4, json->bytes, (int)json->length,
                              SQLITE_STATIC);
        }
        return run(log, PUT_ACCEPTED, record->instance, record->ballot, error);
    case RECORD_FORGET: /* accepted rows imply a promise, so store the promise before deleting them */
        if (run(log, PUT_FORGOTTEN, record->instance, log->promised, error) != 0) {
            return error->code;
        }
        return run(log, DROP_ACCEPTED, record->instance, log->promised, error);
    case RECORD_MEMBERS:
        message_json_write_members(json, record->members);
        sqlite3_bind_text(log->statements[PUT_MEMBERS], 4, json->bytes, (int)json->length, SQLITE_STATIC);
        sqlite3_bind_int64(log->statements[PUT_MEMBERS], 5, record->members->generation);
        return run(log, PUT_MEMBERS, STANDING_NAMED, log->promised, error);
    case RECORD_BEGUN:
        return run(log, PUT_MEMBERS, STANDING_BEGUN, log->promised, error);
    default:
        return 0; /* a proposer's record */
    }
}

void acceptor_log_append(struct acceptor_log *log, const struct paxos_record *record)
{
    struct error *error = journal_begin(&log->journal);

    log->records++;
    if (error != nullptr) {
        (void)write_record(log, record, error);
    }
}

int acceptor_log_replace(struct acceptor_log *log, const struct paxos_actions *actions, struct error *error)
{
    struct database *database = &log->journal.database;
    int code = database_run(database, "BEGIN; DELETE FROM accepted", N_("beginning"), error);

    for (size_t i = 0; code == 0 && i < actions->count; i++) {
        code = write_record(log, &actions->items[i].record, error);
    }
    if (code == 0) {
        code = database_run(database, "COMMIT", N_("committing"), error);
    }
    if (code != 0) {
        database_roll_back(database);
    }
    return code;
}

/* ---- reading ---- */

/* Gives a new file, or one from before member lists, a random identity. */
static const char make_membership[] =
    "INSERT INTO membership SELECT 1 + abs(random() % 4294967295),"
    " EXISTS (SELECT * FROM acceptor WHERE round > 0) OR EXISTS (SELECT * FROM accepted), NULL, NULL"
    " WHERE NOT EXISTS (SELECT * FROM membership)";

/* Returns an empty list if the text is not a valid one. */
static struct membership read_members(uint32_t generation, struct text text)
{
    struct json_scan scan = json_scan_of(text);
    uint32_t identities[PAXOS_MEMBERS_MAX];
    uint32_t count = 0;
    uint64_t identity;

    json_scan_enter(&scan, '[');
    while (json_scan_item(&scan) && json_scan_number(&scan, &identity) && count < PAXOS_MEMBERS_MAX) {
        identities[count++] = (uint32_t)identity;
    }
    if (!json_scan_end(&scan) || count == 0) {
        return (struct membership){};
    }
    return membership_of(generation, identities, count);
}

static int take_membership(void *owner, sqlite3_stmt *row, struct error *error)
{
    struct acceptor *acceptor = owner;

    acceptor_init(acceptor, acceptor->id, acceptor->learners, (uint32_t)sqlite3_column_int64(row, 0),
                  (enum standing)sqlite3_column_int(row, 1));
    acceptor->members = read_members((uint32_t)sqlite3_column_int64(row, 2), database_text(row, 3));
    bool needs_list = acceptor->standing >= STANDING_NAMED;
    bool has_list = acceptor->members.count > 0;
    if (needs_list != has_list || acceptor->standing >= STANDINGS) {
        return error_set(error, ERROR_FILE,
                         "the acceptor's file is damaged: its list of members cannot be read");
    }
    return 0;
}

/* Reads the columns `round` and `proposer`, which follow an instance. */
static struct ballot read_ballot(sqlite3_stmt *row)
{
    return (struct ballot){(uint64_t)sqlite3_column_int64(row, 1), (uint32_t)sqlite3_column_int64(row, 2)};
}

static int take_promise(void *owner, sqlite3_stmt *row, struct error *)
{
    struct acceptor *acceptor = owner;

    proposal_map_forget(&acceptor->accepted, (uint64_t)sqlite3_column_int64(row, 0));
    acceptor->promised = read_ballot(row);
    return 0;
}

/* An accepted proposal implies a promise of its ballot. */
static int take_accepted(void *owner, sqlite3_stmt *row, struct error *error)
{
    struct acceptor *acceptor = owner;
    int64_t instance = sqlite3_column_int64(row, 0);
    struct ballot ballot = read_ballot(row);
    struct text text = {sqlite3_column_blob(row, 3), (size_t)sqlite3_column_bytes(row, 3)};
    bool is_noop = sqlite3_column_type(row, 3) == SQLITE_NULL;
    struct value *value = nullptr;

    if (!ballot_is_valid(ballot) ||
        (!is_noop && message_json_read_value(text, "value", &value, error) != 0)) {
        return error_set(error, ERROR_FILE,
                         "the acceptor's file is damaged: the row of instance %" PRId64 " is invalid",
                         instance);
    }
    proposal_map_put(&acceptor->accepted, (uint64_t)instance, ballot, value);
    value_release(value);
    if (ballot_compare(ballot, acceptor->promised) > 0) {
        acceptor->promised = ballot;
    }
    return 0;
}

/* Reads `forgotten` before the accepted rows, or they would be too far ahead. */
int acceptor_log_read(struct acceptor_log *log, unsigned learners, struct acceptor *acceptor,
                      struct error *error)
{
    struct database *database = &log->journal.database;
    const char *membership = "SELECT identity, standing, generation, members FROM membership";
    const char *promise = "SELECT forgotten, round, proposer FROM acceptor";
    const char *accepted = "SELECT instance, round, proposer, value FROM accepted ORDER BY instance";

    *acceptor = (struct acceptor){.id = log->owner, .learners = learners};
    if (database_run(database, make_membership, N_("initialising"), error) != 0 ||
        database_each(database, membership, take_membership, acceptor, error) != 0 ||
        database_each(database, promise, take_promise, acceptor, error) != 0 ||
        database_each(database, accepted, take_accepted, acceptor, error) != 0) {
        return error->code;
    }
    log->promised = acceptor->promised;
    return 0;
}
