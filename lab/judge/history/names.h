/* Interned strings: each text is stored once and has a number. */
#ifndef ORDEM_NAMES_H
#define ORDEM_NAMES_H

#include "common/base/text.h"

#define NAMES_NONE UINT32_MAX

struct name;

/* Initialise with zeros. */
struct names {
    struct name *table;  /* a uthash table, owned */
    struct name **order; /* by number */
    size_t count, capacity;
    uint32_t latest; /* the last result of names_number */
};

/* Returns the number of `text`, and stores a copy if it is new. NAMES_NONE for a nullptr text. */
uint32_t names_number(struct names *names, struct text text);

/* The number of `text`, NAMES_NONE if it is not there. */
uint32_t names_find(const struct names *names, struct text text);

/* The text of a number, followed by a NUL. NAMES_NONE has an empty text. */
struct text names_text(const struct names *names, uint32_t number);

/* Returns an array filled with NAMES_NONE. The caller frees it. */
uint32_t *names_new_none(size_t count);

void names_free(struct names *names);

#endif
