#include "paxos/learner/learner_disk.h"

#include "common/base/container_of.h"
#include "common/base/words.h"
#include "common/memory.h"

#include <endian.h>
#include <inttypes.h>
#include <sqlite3.h>
#include <stdlib.h>
#include <sys/param.h>

#define SESSIONS_PER_ROW 1024 /* the rows hold sessions 1 to 1024, 1025 to 2048, … */
#define SESSION_ROWS     (SESSIONS_MAX / SESSIONS_PER_ROW + 1) /* the rows are a ring */

/* The `entries` of a row are an array of struct session, in little-endian byte order. The row of `digests` at
 * the same place has a uint32_t for each. A file from before version 2.0.0 gets that table empty. */
static_assert(sizeof(struct session) == 16, "the format of the file");

static const char schema[] =
    "BEGIN IMMEDIATE;"
    "CREATE TABLE IF NOT EXISTS counters (one INTEGER PRIMARY KEY CHECK (one = 1),"
    " instance INTEGER NOT NULL, commands INTEGER NOT NULL, writes INTEGER NOT NULL,"
    " noted INTEGER NOT NULL, forgotten INTEGER NOT NULL);"
    "CREATE TABLE IF NOT EXISTS resources (name TEXT PRIMARY KEY, data TEXT NOT NULL,"
    " version INTEGER NOT NULL, timestamp INTEGER NOT NULL) WITHOUT ROWID;"
    "CREATE TABLE IF NOT EXISTS sessions (place INTEGER PRIMARY KEY, first INTEGER NOT NULL,"
    " entries BLOB NOT NULL);"
    "CREATE TABLE IF NOT EXISTS digests (place INTEGER PRIMARY KEY, first INTEGER NOT NULL,"
    " entries BLOB NOT NULL);"
    "INSERT OR IGNORE INTO counters VALUES (1, 0, 0, 0, 0, 0);"
    "COMMIT;";

/* ---- opening ---- */

int learner_disk_open(struct learner_disk *disk, const char *folder, struct snapshot *snapshot,
                      struct error *error)
{
    struct database *database = &disk->database;

    error_set(&database->subject, ERROR_FILE, "the learner's checkpoint");
    if (database_open(database, folder, "learner.db", schema, 0, error) != 0 ||
        learner_disk_read(disk, snapshot, error) != 0 ||
        database_prepare(database, "INSERT OR REPLACE INTO resources VALUES (?, ?, ?, ?)",
                         &disk->put_resource, error) != 0 ||
        database_prepare(database, "INSERT OR REPLACE INTO sessions VALUES (?, ?, ?)", &disk->put_sessions,
                         error) != 0 ||
        database_prepare(database, "INSERT OR REPLACE INTO digests VALUES (?, ?, ?)", &disk->put_digests,
                         error) != 0) {
        return error->code;
    }
    return 0;
}

/* ---- writing, on the thread ---- */

static int write_resources(struct learner_disk *disk, struct error *error)
{
    const struct checkpoint *next = &disk->next;
    const char *bytes = next->bytes.bytes;
    int code = 0;

    for (size_t i = 0; code == 0 && i < next->row_count; i++) {
        const struct checkpoint_row *row = &next->rows[i];
        sqlite3_bind_text64(disk->put_resource, 1, bytes, row->name_length, SQLITE_STATIC, SQLITE_UTF8);
        bytes += row->name_length;
        sqlite3_bind_text64(disk->put_resource, 2, bytes, row->data_length, SQLITE_STATIC, SQLITE_UTF8);
        bytes += row->data_length;
        sqlite3_bind_int64(disk->put_resource, 3, (sqlite3_int64)row->version);
        sqlite3_bind_int64(disk->put_resource, 4, (sqlite3_int64)row->timestamp);
        code = database_step(&disk->database, disk->put_resource, N_("writing"), error);
    }
    return code;
}

/* Writes a row of `sessions` or `digests`. `before` is the number of the session before its first. */
static int write_row(struct learner_disk *disk, sqlite3_stmt *put, uint64_t before, const void *entries,
                     size_t size, struct error *error)
{
    sqlite3_bind_int64(put, 1, (sqlite3_int64)(before / SESSIONS_PER_ROW % SESSION_ROWS));
    sqlite3_bind_int64(put, 2, (sqlite3_int64)before + 1);
    sqlite3_bind_blob64(put, 3, entries, size, SQLITE_STATIC);
    return database_step(&disk->database, put, N_("writing"), error);
}

static int write_sessions(struct learner_disk *disk, struct error *error)
{
    const struct checkpoint *next = &disk->next;

    for (size_t done = 0; done < next->session_count;) {
        uint64_t before = next->noted - next->session_count + done;
        size_t count = MIN(SESSIONS_PER_ROW - before % SESSIONS_PER_ROW, next->session_count - done);
        if (write_row(disk, disk->put_sessions, before, next->sessions + done, count * sizeof *next->sessions,
                      error) != 0 ||
            write_row(disk, disk->put_digests, before, next->digests + done, count * sizeof *next->digests,
                      error) != 0) {
            return error->code;
        }
        done += count;
    }
    return 0;
}

static void write_checkpoint(uv_work_t *work)
{
    struct learner_disk *disk = container_of(work, struct learner_disk, work);
    const struct checkpoint *next = &disk->next;
    const char *begin =
        next->whole ? "BEGIN; DELETE FROM resources; DELETE FROM sessions; DELETE FROM digests;" : "BEGIN;";
    char end[320];

    snprintf(end, sizeof end,
             "UPDATE counters SET instance = %" PRIu64 ", commands = %" PRIu64 ", writes = %" PRIu64
             ", noted = %" PRIu64 ", forgotten = %" PRIu64 "; COMMIT;",
             next->instance, next->commands, next->writes, next->noted, next->forgotten);
    if (database_run(&disk->database, begin, N_("beginning"), &disk->error) != 0 ||
        write_resources(disk, &disk->error) != 0 || write_sessions(disk, &disk->error) != 0 ||
        database_run(&disk->database, end, N_("committing"), &disk->error) != 0) {
        database_roll_back(&disk->database);
    }
}

/* ---- checkpoints, on the loop ---- */

static void on_written(uv_work_t *work, int status)
{
    struct learner_disk *disk = container_of(work, struct learner_disk, work);

    (void)status; /* the work is never cancelled */
    disk->writing = false;
    if (disk->error.code != ERROR_NONE) {
        disk->on_failed(disk, &disk->error);
        disk->failing = true;
        return;
    }
    disk->failing = false;
    disk->instance = disk->next.instance;
    disk->writes = disk->next.writes;
    disk->noted = disk->next.noted;
    if (disk->next.whole) { /* later checkpoints need much less memory */
        buffer_free(&disk->next.bytes);
        free(disk->next.rows);
        free(disk->next.sessions);
        free(disk->next.digests);
        disk->next = (struct checkpoint){};
    }
    if (disk->on_saved != nullptr) {
        disk->on_saved(disk);
    }
}

/* Copies the resources that were written after `version`. */
static void gather_resources(struct checkpoint *next, const struct resources *resources, uint64_t version)
{
    const struct resource *resource = resources_after(resources, version, text_of(""));

    next->row_count = 0;
    buffer_clear(&next->bytes);
    for (; resource != nullptr; resource = resource->next) {
        *memory_add(next->rows, next->row_count, next->row_capacity) =
            (struct checkpoint_row){resource->name.length, resource->data.length, resource->version,
                                    resource->timestamp};
        buffer_add_text(&next->bytes, resource->name);
        buffer_add_text(&next->bytes, resource->data);
    }
}

/* Copies the sessions after number `noted`. Starts at a row boundary: a row is replaced as a whole. */
static void gather_sessions(struct checkpoint *next, const struct sessions *sessions, uint64_t noted)
{
    uint64_t first = MAX(noted - noted % SESSIONS_PER_ROW, sessions->forgotten) + 1;

    next->session_count = 0;
    next->digest_count = 0;
    for (uint64_t i = first; noted < sessions->noted && i <= sessions->noted; i++) {
        struct session session = sessions_get(sessions, i);
        *memory_add(next->sessions, next->session_count, next->session_capacity) =
            (struct session){htole64(session.client), htole64(session.timestamp)};
        *memory_add(next->digests, next->digest_count, next->digest_capacity) =
            htole32(sessions_get_digest(sessions, session));
    }
}

bool learner_disk_save(struct learner_disk *disk, uint64_t instance, const struct learner_state *state,
                       const struct sessions *sessions, bool whole)
{
    struct checkpoint *next = &disk->next;

    if (disk->writing) {
        return false;
    }
    disk->error.code = ERROR_NONE;
    next->whole = whole;
    next->instance = instance;
    next->commands = state->commands;
    next->writes = state->writes;
    next->noted = sessions->noted;
    next->forgotten = sessions->forgotten;
    gather_resources(next, &state->resources, whole ? 0 : disk->writes);
    gather_sessions(next, sessions, whole ? 0 : disk->noted);
    disk->writing = uv_queue_work(disk->loop, &disk->work, write_checkpoint, on_written) == 0;
    return disk->writing;
}

void learner_disk_close(struct learner_disk *disk)
{
    database_close(&disk->database);
}

/* ---- reading ---- */

static int refuse_damaged(const char *what, struct error *error)
{
    return error_set_because(error, ERROR_FILE, what, "the learner's checkpoint is damaged");
}

struct resource resource_from_row(sqlite3_stmt *row)
{
    return (struct resource){.name = database_text(row, 0),
                             .data = database_text(row, 1),
                             .version = (uint64_t)sqlite3_column_int64(row, 2),
                             .timestamp = (uint64_t)sqlite3_column_int64(row, 3)};
}

/* `owner` is an array with a pointer for each column. */
static int take_counters(void *owner, sqlite3_stmt *row, struct error *error)
{
    uint64_t *const *counters = owner;

    for (int i = 0; i < sqlite3_column_count(row); i++) {
        if (sqlite3_column_int64(row, i) < 0) {
            return refuse_damaged(N_("a number is negative"), error);
        }
        *counters[i] = (uint64_t)sqlite3_column_int64(row, i);
    }
    return 0;
}

static int take_resource(void *owner, sqlite3_stmt *row, struct error *error)
{
    struct learner_state *state = owner;
    struct resource resource = resource_from_row(row);

    if (resource.version <= resources_version(&state->resources) || resource.version > state->writes) {
        return refuse_damaged(N_("a version is out of order"), error);
    }
    resources_set(&state->resources, &resource);
    return 0;
}

static int take_sessions(void *owner, sqlite3_stmt *row, struct error *error)
{
    struct sessions *sessions = owner;
    uint64_t number = (uint64_t)sqlite3_column_int64(row, 0);
    const char *bytes = sqlite3_column_blob(row, 1);
    struct session session;
    size_t count = (size_t)sqlite3_column_bytes(row, 1) / sizeof session;
    const char *digests = sqlite3_column_blob(row, 2);
    uint32_t digest;
    size_t digest_count = (size_t)sqlite3_column_bytes(row, 2) / sizeof digest;

    for (size_t i = 0; i < count; i++, number++) {
        if (number <= sessions->noted) {
            continue; /* the learner has forgotten this session since it wrote the row */
        }
        memcpy(&session, bytes + i * sizeof session, sizeof session);
        session = (struct session){le64toh(session.client), le64toh(session.timestamp)};
        if (number != sessions->noted + 1 || !sessions_note(sessions, session.client, session.timestamp)) {
            return refuse_damaged(N_("the list of recent commands has a gap or a duplicate"), error);
        }
        if (i < digest_count) {
            memcpy(&digest, digests + i * sizeof digest, sizeof digest);
            sessions_set_digest(sessions, session, le32toh(digest));
        }
    }
    return 0;
}

int learner_disk_read(struct learner_disk *disk, struct snapshot *snapshot, struct error *error)
{
    struct database *database = &disk->database;
    uint64_t forgotten = 0;
    uint64_t *counters[] = {&disk->instance, &snapshot->state.commands, &disk->writes, &disk->noted,
                            &forgotten};
    int code = database_each(database, "SELECT instance, commands, writes, noted, forgotten FROM counters",
                             take_counters, counters, error);

    snapshot->whole = true;
    snapshot->instance = disk->instance;
    snapshot->state.writes = disk->writes;
    sessions_forget(&snapshot->sessions, forgotten);
    if (code != 0 ||
        database_each(database, "SELECT name, data, version, timestamp FROM resources ORDER BY version",
                      take_resource, &snapshot->state, error) != 0 ||
        database_each(database,
                      "SELECT first, sessions.entries, digests.entries"
                      " FROM sessions LEFT JOIN digests USING (place, first) ORDER BY first",
                      take_sessions, &snapshot->sessions, error) != 0) {
        return error->code;
    }
    if (snapshot->sessions.noted != disk->noted) {
        return refuse_damaged(N_("the list of recent commands is incomplete"), error);
    }
    return 0;
}
