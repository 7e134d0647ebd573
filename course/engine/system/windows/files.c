/* The engine's functions of file.h and directory.h, on Windows. */
#include "course/engine/system/system.h"
#include "course/engine/system/windows/last_error.h"

#include <errno.h>
#include <windows.h>

#define SHARE_ALL (FILE_SHARE_READ | FILE_SHARE_WRITE | FILE_SHARE_DELETE)

/* A virus scanner opens each new file for a moment. The file cannot be renamed in that time. */
#define RENAME_ATTEMPTS 20
#define RENAME_PAUSE_MS 50

int file_read(const char *path, size_t most, struct buffer *out)
{
    HANDLE file = CreateFileA(path, GENERIC_READ, SHARE_ALL, nullptr, OPEN_EXISTING, 0, nullptr);
    DWORD length = 0;

    buffer_clear(out);
    if (file == INVALID_HANDLE_VALUE) {
        int reason = last_error_as_errno();
        return system_is_folder(path) ? EISDIR : reason;
    }
    bool is_read = ReadFile(file, buffer_reserve(out, most + 1), most + 1, &length, nullptr);
    int reason = is_read ? 0 : last_error_as_errno();
    CloseHandle(file);
    if (length > most) {
        return EFBIG;
    }
    out->length = is_read ? length : 0;
    return reason;
}

static int write_fresh(const char *path, struct text content)
{
    HANDLE file = CreateFileA(path, GENERIC_WRITE, SHARE_ALL, nullptr, CREATE_ALWAYS, 0, nullptr);
    DWORD length;

    if (file == INVALID_HANDLE_VALUE) {
        return last_error_as_errno();
    }
    bool is_written =
        WriteFile(file, content.bytes, content.length, &length, nullptr) && FlushFileBuffers(file);
    int reason = is_written ? 0 : last_error_as_errno();
    CloseHandle(file);
    return reason;
}

static int rename_over(const char *from, const char *to)
{
    for (int attempt = 1; !MoveFileExA(from, to, MOVEFILE_REPLACE_EXISTING | MOVEFILE_WRITE_THROUGH);
         attempt++) {
        int reason = last_error_as_errno();
        if (reason != EACCES || attempt == RENAME_ATTEMPTS) {
            return reason;
        }
        Sleep(RENAME_PAUSE_MS);
    }
    return 0;
}

/* The file gets the access list of its folder. */
int file_replace(const char *path, struct text content, unsigned)
{
    const char *fresh = PATH_OF("%s.new", path);
    int reason = write_fresh(fresh, content);

    if (reason == 0) {
        reason = rename_over(fresh, path);
    }
    if (reason != 0) {
        DeleteFileA(fresh);
    }
    return reason;
}

/* It goes up only to the first folder that exists, because the start of a network path is no folder. */
int directory_make(const char *path, const char *setting, struct error *error)
{
    const char *parent = FOLDER_OF(path);

    if (system_is_folder(path)) {
        return 0;
    }
    if (strlen(parent) < strlen(path) && directory_make(parent, setting, error) != 0) {
        return ERROR_FILE;
    }
    int reason = CreateDirectoryA(path, nullptr) ? 0 : last_error_as_errno();
    if (reason != 0 && reason != EEXIST) {
        return error_set_errno(error, ERROR_FILE, reason,
                               "cannot create the folder %.200s (choose another with %s)", path, setting);
    }
    return 0;
}

/* Unlike system_list, this also finds the names that begin with a point. */
static void remove_content(const char *folder)
{
    WIN32_FIND_DATAA entry;
    HANDLE search = FindFirstFileA(PATH_OF("%s/*", folder), &entry);

    if (search == INVALID_HANDLE_VALUE) {
        return;
    }
    do {
        if (!text_is_one_of(text_of(entry.cFileName), ". ..")) {
            directory_remove(PATH_OF("%s/%s", folder, entry.cFileName), nullptr);
        }
    } while (FindNextFileA(search, &entry));
    FindClose(search);
}

int directory_remove(const char *path, struct error *error)
{
    bool is_folder = system_is_folder(path);

    if (is_folder && !system_is_link(path)) {
        remove_content(path);
    }
    bool is_removed = is_folder ? RemoveDirectoryA(path) : DeleteFileA(path);
    int reason = is_removed ? 0 : last_error_as_errno();
    if (reason != 0 && reason != ENOENT) {
        return error_set_errno(error, ERROR_FILE, reason, "%.200s", path);
    }
    return 0;
}
