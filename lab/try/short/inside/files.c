/* The calls for files. The files are real, and a process can be killed after each call that changes one. */
#include "lab/try/short/inside/inside.h"

#include "common/short/short.h"

#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

FILE *__real_fopen(const char *path, const char *mode);
FILE *__real_freopen(const char *path, const char *mode, FILE *file);
int __real_open(const char *path, int flags, ...);
int __real_chdir(const char *path);
int __real_fflush(FILE *file);
int __real_fclose(FILE *file);
ssize_t __real_write(int file, const void *bytes, size_t size);
int __real_ftruncate(int file, off_t size);
int __real_truncate(const char *path, off_t size);
int __real_rename(const char *from, const char *to);
int __real_remove(const char *path);
int __real_unlink(const char *path);

/* ---- opening ---- */

/* Gives up on a path outside the run's folder, because other runs would share that file. */
static void check_path(const char *path)
{
    bool leaves_folder = path[0] == '/' || strstr(path, "../") != nullptr || strcmp(path, "..") == 0;

    if (leaves_folder && strcmp(path, "/dev/null") != 0) {
        inside_give_up(_("Each run has a folder of its own. Name the file without / or .. before it."));
    }
}

FILE *__wrap_fopen(const char *path, const char *mode)
{
    check_path(path);
    FILE *file = __real_fopen(path, mode);
    if (mode[0] == 'w') {
        inside_after_file_call("fopen(…, \"w\")");
    }
    return file;
}

FILE *__wrap_freopen(const char *path, const char *mode, FILE *file)
{
    if (path != nullptr) {
        check_path(path);
    }
    file = __real_freopen(path, mode, file);
    if (mode[0] == 'w') {
        inside_after_file_call("freopen(…, \"w\")");
    }
    return file;
}

int __wrap_open(const char *path, int flags, ...)
{
    va_list arguments;

    va_start(arguments, flags);
    mode_t mode = (flags & O_CREAT) != 0 ? va_arg(arguments, mode_t) : 0;
    va_end(arguments);
    check_path(path);
    int file = __real_open(path, flags, mode);
    if ((flags & O_TRUNC) != 0) {
        inside_after_file_call("open(…, O_TRUNC)");
    }
    return file;
}

int __wrap_creat(const char *path, mode_t mode)
{
    return __wrap_open(path, O_WRONLY | O_CREAT | O_TRUNC, mode);
}

int __wrap_chdir(const char *path)
{
    check_path(path);
    return __real_chdir(path);
}

/* ---- writing ---- */

/* False for the screen, the log and a file that is only read. To save time, also false in a step without a
 * kill. */
static bool is_written_file(int file)
{
    struct stat status;

    if (inside_incarnation.mailbox->event.dies_at <= AFTER_FILE_CALL || file <= STDERR_FILENO) {
        return false;
    }
    return fstat(file, &status) == 0 && S_ISREG(status.st_mode) &&
           (fcntl(file, F_GETFL) & O_ACCMODE) != O_RDONLY;
}

int __wrap_fflush(FILE *file)
{
    bool changes = file == nullptr || is_written_file(fileno(file));
    int result = __real_fflush(file);

    if (changes) {
        inside_after_file_call("fflush");
    }
    return result;
}

int __wrap_fclose(FILE *file)
{
    bool changes = is_written_file(fileno(file));
    int result = __real_fclose(file);

    if (changes) {
        inside_after_file_call("fclose");
    }
    return result;
}

ssize_t __wrap_write(int file, const void *bytes, size_t size)
{
    bool changes = is_written_file(file);
    ssize_t result = __real_write(file, bytes, size);

    if (changes) {
        inside_after_file_call("write");
    }
    return result;
}

int __wrap_ftruncate(int file, off_t size)
{
    int result = __real_ftruncate(file, size);

    inside_after_file_call("ftruncate");
    return result;
}

int __wrap_truncate(const char *path, off_t size)
{
    int result = __real_truncate(path, size);

    inside_after_file_call("truncate");
    return result;
}

int __wrap_rename(const char *from, const char *to)
{
    int result = __real_rename(from, to);

    inside_after_file_call("rename");
    return result;
}

int __wrap_remove(const char *path)
{
    int result = __real_remove(path);

    inside_after_file_call("remove");
    return result;
}

int __wrap_unlink(const char *path)
{
    int result = __real_unlink(path);

    inside_after_file_call("unlink");
    return result;
}

/* kill -9 loses only what the process has not passed to the kernel, so fsync changes nothing. */
int __wrap_fsync(int)
{
    return 0;
}

int __wrap_fdatasync(int file)
{
    return __wrap_fsync(file);
}
