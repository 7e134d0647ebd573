#include "course/grade/base/files.h"

#include "common/system/directory.h"
#include "course/grade/base/inert.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <unistd.h>

bool path_matches(const char *path, const char *patterns)
{
    for (struct text rest = text_of(patterns); rest.length > 0;) {
        char pattern[NAME_MAX + 1];
        text_copy(pattern, sizeof pattern, text_take(&rest, ' '));
        if (fnmatch(pattern, path, FNM_CASEFOLD) == 0) {
            return true;
        }
    }
    return false;
}

bool path_exists(const char *path)
{
    return access(path, F_OK) == 0;
}

bool path_is_folder(const char *path)
{
    return path_exists(PATH_OF("%s/.", path));
}

bool path_is_below(const char *path, const char *folder)
{
    size_t length = strlen(folder);

    return length > 0 && strncmp(path, folder, length) == 0 && path[length] == '/';
}

/* `number` is an errno, or 0 for success. */
static int check_write(int number, const char *path, struct error *error)
{
    if (number != 0) {
        return error_set_errno(error, ERROR_FILE, number, "%s cannot be written", path);
    }
    return 0;
}

int path_write(const char *path, struct text bytes, struct error *error)
{
    const char *folder = PATH_OF("%.*s.", (int)(basename(path) - path), path);

    if (directory_make(folder, "--out", error) != 0) {
        return ERROR_FILE;
    }
    FILE *file = fopen(path, "w");
    if (file == nullptr) {
        return check_write(errno, path, error);
    }
    int number = file_write(fileno(file), bytes);
    if (fclose(file) != 0) {
        number = errno;
    }
    return check_write(number, path, error);
}

int path_write_inert(const char *path, struct text text, struct error *error)
{
    struct buffer inert = {};

    inert_add(&inert, text);
    int code = path_write(path, buffer_text(&inert), error);
    buffer_free(&inert);
    return code;
}

int path_replace(const char *path, struct text text, mode_t mode, struct error *error)
{
    struct buffer inert = {};

    inert_add(&inert, text);
    int number = file_replace(path, buffer_text(&inert), mode);
    buffer_free(&inert);
    return check_write(number, path, error);
}
