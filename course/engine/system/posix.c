/* system.h on Linux and macOS. */
#include "common/system/program.h"
#include "course/engine/system/system.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#ifdef __APPLE__
#include <mach-o/dyld.h>
#endif

/* ---- files ---- */

bool system_is_file(const char *path)
{
    struct stat status;

    return stat(path, &status) == 0 && S_ISREG(status.st_mode);
}

bool system_is_folder(const char *path)
{
    struct stat status;

    return stat(path, &status) == 0 && S_ISDIR(status.st_mode);
}

bool system_is_link(const char *path)
{
    struct stat status;

    return lstat(path, &status) == 0 && S_ISLNK(status.st_mode);
}

bool system_is_writable(const char *path)
{
    return access(path, W_OK) == 0;
}

bool system_resolve(const char *path, char resolved[PATH_MAX])
{
    return realpath(path, resolved) != nullptr;
}

/* Unlike alphasort, this order does not depend on the locale. */
static int compare_entries(const struct dirent **a, const struct dirent **b)
{
    return strcmp((*a)->d_name, (*b)->d_name);
}

void system_list(const char *folder, struct arguments *names)
{
    struct dirent **entries = nullptr;
    int count = scandir(folder, &entries, nullptr, compare_entries);

    for (int i = 0; i < count; i++) {
        if (entries[i]->d_name[0] != '.') {
            arguments_add(names, LIST_OF(entries[i]->d_name));
        }
        free(entries[i]);
    }
    free(entries);
}

int64_t system_age_seconds(const char *path)
{
    struct stat status;

    return stat(path, &status) == 0 ? time(nullptr) - status.st_mtime : 0;
}

FILE *system_open_locked(const char *path)
{
    int descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0666);

    if (descriptor < 0) {
        return nullptr;
    }
    (void)!lockf(descriptor, F_LOCK, 0);
    return fdopen(descriptor, "r+b");
}

/* ---- programs ---- */

#ifdef __APPLE__
#define PROGRAM_MAGIC "\xCF\xFA\xED\xFE" /* Mach-O */
#else
#define PROGRAM_MAGIC "\177ELF"
#endif

/* On a disk of Windows every file is executable, so this also reads its first bytes. */
bool system_is_program(const char *path)
{
    char start[4] = "";
    int descriptor = system_is_file(path) && access(path, X_OK) == 0 ? open(path, O_RDONLY | O_CLOEXEC) : -1;

    if (descriptor >= 0) {
        (void)!read(descriptor, start, sizeof start);
        close(descriptor);
    }
    return memcmp(start, "#!", 2) == 0 || memcmp(start, PROGRAM_MAGIC, sizeof start) == 0;
}

bool system_has_command(const char *name)
{
    const char *path = getenv("PATH");

    for (struct text rest = text_of(path != nullptr ? path : "/usr/bin:/bin"); rest.length > 0;) {
        struct text folder = text_take(&rest, ':');
        if (access(PATH_OF("%.*s/%s", (int)folder.length, folder.bytes, name), X_OK) == 0) {
            return true;
        }
    }
    return false;
}

int system_hand_over(const struct subprocess *subprocess)
{
    for (const char *const *change = subprocess->environment; change != nullptr && *change != nullptr;
         change++) {
        if (strchr(*change, '=') != nullptr) {
            size_t length = strcspn(*change, "=");
            setenv(STRING_OF("%.*s", (int)length, *change), *change + length + 1, 1);
        } else {
            unsetenv(*change);
        }
    }
    fflush(nullptr);
    if (subprocess->folder == nullptr || chdir(subprocess->folder) == 0) {
        execvp(subprocess->arguments[0], (char *const *)subprocess->arguments);
    }
    return -errno;
}

#ifdef __APPLE__
const char *system_program_name(void)
{
    return getprogname();
}

bool system_program_path(char path[PATH_MAX])
{
    char given[PATH_MAX];
    uint32_t size = sizeof given;

    return _NSGetExecutablePath(given, &size) == 0 && system_resolve(given, path);
}
#else
const char *system_program_name(void)
{
    return program_invocation_name;
}

bool system_program_path(char path[PATH_MAX])
{
    return system_resolve(PROGRAM_SELF, path);
}
#endif

void system_set_variable(const char *name, const char *value)
{
    setenv(name, value, 1);
}

const char *system_signal_name(int signal)
{
    return strsignal(signal);
}
