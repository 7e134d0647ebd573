/* The questions of system.h about files, on Windows. */
#include "course/engine/system/system.h"

#include <fcntl.h>
#include <io.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <windows.h>

static bool has_attribute(const char *path, DWORD attribute)
{
    DWORD attributes = GetFileAttributesA(path);

    return attributes != INVALID_FILE_ATTRIBUTES && (attributes & attribute) != 0;
}

static bool exists(const char *path)
{
    return GetFileAttributesA(path) != INVALID_FILE_ATTRIBUTES;
}

bool system_is_file(const char *path)
{
    return exists(path) && !system_is_folder(path);
}

bool system_is_folder(const char *path)
{
    return has_attribute(path, FILE_ATTRIBUTE_DIRECTORY);
}

/* Files in OneDrive are reparse points, too. Only links and junctions stand for another name. */
bool system_is_link(const char *path)
{
    WIN32_FIND_DATAA entry;

    if (!has_attribute(path, FILE_ATTRIBUTE_REPARSE_POINT)) {
        return false;
    }
    HANDLE search = FindFirstFileA(path, &entry);
    if (search == INVALID_HANDLE_VALUE) {
        return false;
    }
    FindClose(search);
    return IsReparseTagNameSurrogate(entry.dwReserved0);
}

/* Only opening a file checks its access list. */
bool system_is_writable(const char *path)
{
    HANDLE file = CreateFileA(path, FILE_WRITE_DATA, FILE_SHARE_READ | FILE_SHARE_WRITE | FILE_SHARE_DELETE,
                              nullptr, OPEN_EXISTING, FILE_FLAG_BACKUP_SEMANTICS, nullptr);

    return file != INVALID_HANDLE_VALUE && CloseHandle(file);
}

/* It follows no link: that would turn a university's drive H: into a network path. */
bool system_resolve(const char *path, char resolved[PATH_MAX])
{
    char full[PATH_MAX];
    size_t length = GetFullPathNameA(path, sizeof full, full, nullptr);

    if (length == 0 || length >= sizeof full || !exists(full)) {
        return false;
    }
    for (char *at = strchr(full, '\\'); at != nullptr; at = strchr(at, '\\')) {
        *at = '/';
    }
    if (length > strlen("C:/") && full[length - 1] == '/') {
        full[length - 1] = '\0';
    }
    path_format(resolved, "%s", full);
    return true;
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

void system_list(const char *folder, struct arguments *names)
{
    size_t first = names->count;
    WIN32_FIND_DATAA entry;
    HANDLE search = FindFirstFileA(PATH_OF("%s/*", folder), &entry);

    if (search == INVALID_HANDLE_VALUE) {
        return;
    }
    do {
        if (entry.cFileName[0] != '.') {
            arguments_add(names, LIST_OF(entry.cFileName));
        }
    } while (FindNextFileA(search, &entry));
    FindClose(search);
    if (names->count > first) {
        qsort(names->items + first, names->count - first, sizeof *names->items, compare_names);
    }
}

int64_t system_age_seconds(const char *path)
{
    struct stat status;

    return stat(path, &status) == 0 ? time(nullptr) - status.st_mtime : 0;
}

FILE *system_open_locked(const char *path)
{
    int descriptor = open(path, O_RDWR | O_CREAT | O_BINARY | O_NOINHERIT, S_IREAD | S_IWRITE);

    if (descriptor < 0) {
        return nullptr;
    }
    LockFileEx((HANDLE)_get_osfhandle(descriptor), LOCKFILE_EXCLUSIVE_LOCK, 0, 1, 0, &(OVERLAPPED){});
    return fdopen(descriptor, "r+b");
}
