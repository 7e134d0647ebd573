#include "course/engine/system/cache.h"

#include "course/engine/base/symbol.h"
#include "course/engine/system/system.h"

#include <inttypes.h>
#include <stdlib.h>

#define VERSION_FILE   ".version" /* it is also the lock, and its time is that of the last use */
#define NO_VERSION     UINT64_MAX
#define UNUSED_SECONDS (14 * 24 * 3600)

static bool is_usable(const char *variable, const char *below, char cache[PATH_MAX])
{
    const char *top = variable != nullptr ? getenv(variable) : ".";

    if (top == nullptr || top[0] == '\0') {
        return false;
    }
    const char *path = PATH_OF("%s/%s", top, below);
    return directory_make(path, "HOME", nullptr) == 0 && system_is_writable(path) &&
           system_resolve(path, cache);
}

static void remove_unused(const char *cache)
{
    struct arguments names = {};

    system_list(cache, &names);
    for (size_t i = 0; i < names.count; i++) {
        const char *path = PATH_OF("%s/%s", cache, names.items[i]);
        if (system_age_seconds(PATH_OF("%s/" VERSION_FILE, path)) > UNUSED_SECONDS) {
            directory_remove(path, nullptr);
        }
    }
    arguments_free(&names);
}

const char *cache_folder(uint64_t key)
{
    char cache[PATH_MAX];

    if (is_usable("XDG_CACHE_HOME", "ordem", cache) || is_usable("HOME", ".cache/ordem", cache) ||
        is_usable("LOCALAPPDATA", "ordem", cache) || is_usable(nullptr, "runs/.cache", cache)) {
        remove_unused(cache);
    } else {
        path_format(cache, "runs/.cache"); /* the first write will report that it cannot be made */
    }
    return symbol_of_string(PATH_OF("%s/%016" PRIx64, cache, key))->string;
}

static void empty(const char *path)
{
    struct arguments names = {};

    system_list(path, &names);
    for (size_t i = 0; i < names.count; i++) {
        directory_remove(PATH_OF("%s/%s", path, names.items[i]), nullptr);
    }
    arguments_free(&names);
}

static void write_version(FILE *file, uint64_t version)
{
    if (file != nullptr && fseek(file, 0, SEEK_SET) == 0) {
        fwrite(&version, sizeof version, 1, file);
        fflush(file);
    }
}

bool cache_enter(struct cache_entry *entry, const char *folder, uint64_t version)
{
    uint64_t found = NO_VERSION;

    directory_make(folder, "HOME", nullptr);
    *entry = (struct cache_entry){folder, version, system_open_locked(PATH_OF("%s/" VERSION_FILE, folder))};
    if (entry->lock != nullptr && fread(&found, sizeof found, 1, entry->lock) == 1 && found == version) {
        return true;
    }
    write_version(entry->lock, NO_VERSION);
    empty(folder);
    return false;
}

void cache_leave(struct cache_entry *entry, bool is_complete)
{
    if (is_complete) {
        write_version(entry->lock, entry->version);
    }
    if (entry->lock != nullptr) {
        fclose(entry->lock);
    }
}
