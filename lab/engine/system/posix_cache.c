#include "lab/engine/system/cache.h"

#include "lab/engine/base/symbol.h"

#include "lab/engine/system/system.h"
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define VERSION_FILE   ".version" /* it is also the lock, and its time is that of the last use */
#define UNUSED_SECONDS (14 * 24 * 3600)

static bool is_usable(const char *variable, const char *below, char cache[PATH_MAX])
{
    const char *top = variable != NULL ? getenv(variable) : ".";

    if (top == NULL || top[0] == '\0') {
        return false;
    }
    const char *path = PATH_OF("%s/%s", top, below);
    return directory_make(path, "HOME", NULL) == 0 && access(path, W_OK) == 0 &&
           realpath(path, cache) != NULL;
}

static void remove_unused(const char *cache)
{
    struct arguments names = {0};

    system_list(cache, &names);
    for (size_t i = 0; i < names.count; i++) {
        const char *path = PATH_OF("%s/%s", cache, names.items[i]);
        struct stat status;
        if (stat(PATH_OF("%s/" VERSION_FILE, path), &status) == 0 &&
            time(NULL) - status.st_mtime > UNUSED_SECONDS) {
            directory_remove(path, NULL);
        }
    }
    arguments_free(&names);
}

const char *cache_folder(uint64_t key)
{
    char cache[PATH_MAX];

    if (is_usable("XDG_CACHE_HOME", "ordem", cache) || is_usable("HOME", ".cache/ordem", cache) ||
        is_usable(NULL, "runs/.cache", cache)) {
        remove_unused(cache);
    } else {
        path_format(cache, "runs/.cache"); /* the first write will report that it cannot be made */
    }
    return symbol_of_string(PATH_OF("%s/%016" PRIx64, cache, key))->string;
}

static void empty(const char *path)
{
    struct arguments names = {0};

    system_list(path, &names);
    for (size_t i = 0; i < names.count; i++) {
        directory_remove(PATH_OF("%s/%s", path, names.items[i]), NULL);
    }
    arguments_free(&names);
}

/* A file system without locks only loses the protection against two labs at once. */
bool cache_enter(struct cache_entry *entry, const char *folder, uint64_t version)
{
    uint64_t found = 0;

    directory_make(folder, "HOME", NULL);
    *entry = (struct cache_entry){folder, version};
    entry->lock = open(PATH_OF("%s/" VERSION_FILE, folder), O_RDWR | O_CREAT | O_CLOEXEC, 0666);
    (void)!lockf(entry->lock, F_LOCK, 0);
    if (pread(entry->lock, &found, sizeof found, 0) == sizeof found && found == version) {
        return true;
    }
    (void)!ftruncate(entry->lock, 0);
    empty(folder);
    return false;
}

void cache_leave(struct cache_entry *entry, bool is_complete)
{
    if (entry->lock < 0) {
        return;
    }
    if (is_complete) {
        (void)!pwrite(entry->lock, &entry->version, sizeof entry->version, 0);
    }
    close(entry->lock);
}
