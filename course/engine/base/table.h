/* A hash table from 64-bit hashes to pointers. Initialise it with zeros.
 *
 * The engine must build with the C library alone, so it cannot use uthash. Two things with the same hash
 * count as the same thing: a search has about a million, so the chance of a collision is below 1e-7. */
#ifndef ORDEM_ENGINE_TABLE_H
#define ORDEM_ENGINE_TABLE_H

#include <stddef.h>
#include <stdint.h>

struct table {
    struct table_entry {
        uint64_t key;
        void *value; /* nullptr in a free entry */
    } *entries;
    size_t count, capacity;
};

/* Returns nullptr if the key is absent. */
void *table_get(const struct table *table, uint64_t key);

/* Adds a key that is absent. `value` is not nullptr. */
void table_put(struct table *table, uint64_t key, void *value);

/* Frees the table, and each value with free(). The table is empty afterwards. */
void table_free(struct table *table);

/* Combines a hash and a number into a hash. */
static inline uint64_t hash_add(uint64_t hash, uint64_t number)
{
    hash = (hash ^ (hash >> 29)) * 0xBF58476D1CE4E5B9ULL + number + 0x9E3779B97F4A7C15ULL;
    hash = (hash ^ (hash >> 32)) * 0x94D049BB133111EBULL;
    return hash ^ (hash >> 29);
}

#endif
