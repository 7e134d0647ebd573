/* Folders in the user's cache, in which the lab keeps what it has compiled. */
#ifndef ORDEM_ENGINE_CACHE_H
#define ORDEM_ENGINE_CACHE_H

#include <stdint.h>
#include <stdio.h>

/* The absolute path of the folder for `key`, as a symbol's string. The cache is $XDG_CACHE_HOME/ordem,
 * ~/.cache/ordem, %LOCALAPPDATA%/ordem, or else runs/.cache. Folders that were not used for two weeks are
 * removed. */
const char *cache_folder(uint64_t key);

/* A folder whose content was made from inputs with a hash, its `version`. */
struct cache_entry {
    const char *folder;
    uint64_t version;
    FILE *lock; /* nullptr if the folder cannot be written */
};

/* Makes the folder, and waits until no other process fills it. Returns true if it has this version.
 * Otherwise it empties the folder, and the caller fills it. */
bool cache_enter(struct cache_entry *entry, const char *folder, uint64_t version);

/* Releases the folder, and records its version if it `is_complete`. */
void cache_leave(struct cache_entry *entry, bool is_complete);

#endif
