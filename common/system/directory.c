#include "common/system/directory.h"

#include "common/system/file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define COPIED_FILE_MAX  (1024 * 1024)
#define OPEN_FOLDERS_MAX 16 /* descriptors that nftw may use */

static int make_with_parents(const char *path, mode_t mode, const char *setting, struct error *error)
{
    char part[PATH_MAX];

    if (snprintf(part, sizeof part, "%s", path) >= (int)sizeof part) {
        return error_set_errno(error, ERROR_FILE, ENAMETOOLONG, "%.60s…", path);
    }
    size_t root = path[0] == '/' ? 1 : 0;
    for (size_t end = root;; end++) {
        end += strcspn(path + end, "/");
        part[end] = '\0';
        bool is_last = path[end + strspn(path + end, "/")] == '\0';
        if (mkdir(part, is_last ? mode : 0777) != 0 && errno != EEXIST) {
            return error_set_errno(error, ERROR_FILE, errno,
                                   "cannot create the folder %.200s (choose another with %s)", part, setting);
        }
        if (is_last) {
            return 0;
        }
        part[end] = '/';
    }
}

int directory_make(const char *path, const char *setting, struct error *error)
{
    return make_with_parents(path, 0777, setting, error);
}

int directory_make_private(const char *path, const char *setting, struct error *error)
{
    return make_with_parents(path, 0700, setting, error);
}

static int remove_one(const char *path, const struct stat *, int, struct FTW *)
{
    return remove(path);
}

int directory_remove(const char *path, struct error *error)
{
    if (nftw(path, remove_one, OPEN_FOLDERS_MAX, FTW_DEPTH | FTW_PHYS) != 0 && errno != ENOENT) {
        return error_set_errno(error, ERROR_FILE, errno, "%.200s", path);
    }
    return 0;
}

/* file_replace would flush each file, and a copy need not survive a power failure. */
static bool copy_file(const char *from, const char *to, struct buffer *content)
{
    if (file_read(from, COPIED_FILE_MAX, content) != 0) {
        return false;
    }
    int copy = open(to, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
    if (copy < 0) {
        return false;
    }
    bool is_written = file_write(copy, buffer_text(content)) == 0;
    close(copy);
    return is_written;
}

bool directory_copy(const char *from, const char *pattern, const char *to)
{
    DIR *folder = opendir(from);
    struct buffer content = {};
    const struct dirent *entry;

    if (folder == nullptr) {
        return false;
    }
    bool is_copied = directory_make(to, "", nullptr) == 0;
    while (is_copied && (entry = readdir(folder)) != nullptr) {
        const char *name = entry->d_name;
        if (fnmatch(pattern, name, FNM_PERIOD) == 0) {
            is_copied = copy_file(PATH_OF("%s/%s", from, name), PATH_OF("%s/%s", to, name), &content);
        }
    }
    closedir(folder);
    buffer_free(&content);
    return is_copied;
}
