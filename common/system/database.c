#include "common/system/database.h"

#include "common/base/words.h"
#include "common/system/directory.h"
#include "common/system/file.h"

#include <errno.h>
#include <fcntl.h>
#include <sqlite3.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

static const char settings[] = "PRAGMA locking_mode = EXCLUSIVE;"
                               "PRAGMA journal_mode = WAL;"
                               "PRAGMA synchronous = FULL;";

static bool is_empty(const char *path)
{
    struct stat status;
    return stat(path, &status) != 0 || status.st_size == 0;
}

/* SQLite treats an empty file as a new database and discards its write-ahead log. Refuse that. */
static int check_lost(const char *path, struct error *error)
{
    if (is_empty(path) && !is_empty(PATH_OF("%s-wal", path))) {
        return error_set(error, ERROR_FILE,
                         "%.140s is missing or empty: put it back; or set another DATA_DIR, to start without "
                         "this folder's writes and promises",
                         path);
    }
    return 0;
}

/* SQLite reports ENOLCK (NFS without a lock service) as a lock that another process holds. This function
 * tries a lock on the first byte, which SQLite never locks. */
static bool lacks_locks(const char *path)
{
    struct flock first_byte = {.l_type = F_RDLCK, .l_len = 1};
    int file = open(path, O_RDONLY | O_CLOEXEC);

    if (file < 0) {
        return false;
    }
    bool lacks = fcntl(file, F_SETLK, &first_byte) != 0 && errno != EAGAIN && errno != EACCES;
    close(file);
    return lacks;
}

int database_open(struct database *database, const char *folder, const char *file, const char *schema,
                  int chunk, struct error *error)
{
    char path[4096 + 32];

    snprintf(path, sizeof path, "%s/%s", folder, file);
    if (directory_make_private(folder, "DATA_DIR", error) != 0 || check_lost(path, error) != 0) {
        return ERROR_FILE;
    }
    int status = sqlite3_open(path, &database->sqlite);
    if (status == SQLITE_OK && chunk > 0) {
        sqlite3_file_control(database->sqlite, "main", SQLITE_FCNTL_CHUNK_SIZE, &chunk);
    }
    if (status == SQLITE_OK) {
        status = sqlite3_exec(database->sqlite, settings, nullptr, nullptr, nullptr);
    }
    if (status == SQLITE_OK) {
        status = sqlite3_exec(database->sqlite, schema, nullptr, nullptr, nullptr);
    }
    if ((status == SQLITE_BUSY || status == SQLITE_IOERR) && lacks_locks(path)) {
        return error_set(error, ERROR_FILE,
                         "%s: its file system has no locks; choose a local folder with DATA_DIR", path);
    }
    if (status == SQLITE_BUSY) {
        return error_set(error, ERROR_FILE,
                         "%s: another process has it open; give each process its own DATA_DIR", path);
    }
    if (status != SQLITE_OK) {
        return error_set_because(error, ERROR_FILE, sqlite3_errmsg(database->sqlite), "%s", path);
    }
    return 0;
}

/* Sets ERROR_FILE with the failed operation and SQLite's reason, and returns it. */
static int database_refuse(const struct database *database, const char *doing, struct error *error)
{
    *error = database->subject;
    error_because(error, doing);
    error_because(error, sqlite3_errmsg(database->sqlite));
    return ERROR_FILE;
}

int database_run(struct database *database, const char *sql, const char *doing, struct error *error)
{
    if (sqlite3_exec(database->sqlite, sql, nullptr, nullptr, nullptr) == SQLITE_OK) {
        return 0;
    }
    return database_refuse(database, doing, error);
}

int database_prepare(struct database *database, const char *sql, struct sqlite3_stmt **statement,
                     struct error *error)
{
    if (sqlite3_prepare_v2(database->sqlite, sql, -1, statement, nullptr) == SQLITE_OK) {
        return 0;
    }
    return database_refuse(database, N_("preparing a statement"), error);
}

int database_step(struct database *database, struct sqlite3_stmt *statement, const char *doing,
                  struct error *error)
{
    int status = sqlite3_step(statement);

    sqlite3_reset(statement);
    sqlite3_clear_bindings(statement);
    if (status != SQLITE_DONE) {
        return database_refuse(database, doing, error);
    }
    return 0;
}

int database_each(struct database *database, const char *sql,
                  int (*take)(void *owner, struct sqlite3_stmt *row, struct error *error), void *owner,
                  struct error *error)
{
    sqlite3_stmt *row = nullptr;
    int code = database_prepare(database, sql, &row, error);
    int status = SQLITE_DONE;

    while (code == 0 && (status = sqlite3_step(row)) == SQLITE_ROW) {
        code = take(owner, row, error);
    }
    if (code == 0 && status != SQLITE_DONE) {
        code = database_refuse(database, N_("reading"), error);
    }
    sqlite3_finalize(row);
    return code;
}

struct text database_text(struct sqlite3_stmt *row, int column)
{
    const char *bytes = (const char *)sqlite3_column_text(row, column);
    return (struct text){bytes != nullptr ? bytes : "", (size_t)sqlite3_column_bytes(row, column)};
}

void database_roll_back(struct database *database)
{
    if (!sqlite3_get_autocommit(database->sqlite)) {
        sqlite3_exec(database->sqlite, "ROLLBACK", nullptr, nullptr, nullptr);
    }
}

void database_close(struct database *database)
{
    sqlite3_stmt *statement;

    while (database->sqlite != nullptr &&
           (statement = sqlite3_next_stmt(database->sqlite, nullptr)) != nullptr) {
        sqlite3_finalize(statement);
    }
    sqlite3_close(database->sqlite);
    database->sqlite = nullptr;
}
