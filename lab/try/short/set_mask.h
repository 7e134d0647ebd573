/* A bit for each SET of a run. */
#ifndef ORDEM_SHORT_SET_MASK_H
#define ORDEM_SHORT_SET_MASK_H

#include <stdint.h>

#define MASK_WORDS 3
#define SETS_MAX   (64 * MASK_WORDS)

struct set_mask {
    uint64_t words[MASK_WORDS];
};

static inline bool mask_has(struct set_mask mask, unsigned set)
{
    return (mask.words[set / 64] >> set % 64 & 1) != 0;
}

static inline void mask_add(struct set_mask *mask, unsigned set)
{
    mask->words[set / 64] |= UINT64_C(1) << set % 64;
}

static inline void mask_add_all(struct set_mask *mask, struct set_mask more)
{
    for (unsigned i = 0; i < MASK_WORDS; i++) {
        mask->words[i] |= more.words[i];
    }
}

static inline unsigned mask_count(struct set_mask mask)
{
    unsigned count = 0;

    for (unsigned i = 0; i < MASK_WORDS; i++) {
        count += (unsigned)__builtin_popcountll(mask.words[i]);
    }
    return count;
}

#endif
