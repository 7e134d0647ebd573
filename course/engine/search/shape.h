/* A JSON value as the search sees it: its shape, and a list of its numbers and strings. */
#ifndef ORDEM_ENGINE_SHAPE_H
#define ORDEM_ENGINE_SHAPE_H

#include "course/engine/base/symbol.h"
#include "course/engine/base/table.h"

#define TOKENS_MAX 16 /* of one value; later ones do not count */

struct shape {
    uint64_t hash; /* of the type, and of the kinds of the tokens */
    int count;
    struct token {
        bool is_number;
        int64_t value; /* the number, or the first bytes of a string; 0 for the name of any node */
    } tokens[TOKENS_MAX];
};

/* `hash` is symbol_hash_of(json). The table owns the result, and parses each value only once. */
const struct shape *shape_of(struct table *shapes, struct text json, uint64_t hash);

/* The set with the request whose $unique value the token is: bit 0 for "a". It is empty for other tokens. */
unsigned token_requests(struct token token);

#endif
