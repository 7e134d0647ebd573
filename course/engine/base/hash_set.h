/* A set of 64-bit hashes. Initialise it with zeros. See table.h for the chance of a collision. */
#ifndef ORDEM_ENGINE_HASH_SET_H
#define ORDEM_ENGINE_HASH_SET_H

#include <stddef.h>
#include <stdint.h>

struct hash_set {
    uint64_t *entries; /* 0 in a free entry */
    size_t count, capacity;
};

/* Returns true if the hash is new. */
bool hash_set_add(struct hash_set *set, uint64_t hash);

/* The set is empty afterwards. */
void hash_set_free(struct hash_set *set);

#endif
