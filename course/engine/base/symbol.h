/* Texts that are stored once: bodies of messages, saved values, names. Two symbols are equal if their
 * pointers are. They live until the process ends, so nothing owns them. */
#ifndef ORDEM_ENGINE_SYMBOL_H
#define ORDEM_ENGINE_SYMBOL_H

#include "common/base/buffer.h"

struct symbol {
    uint64_t hash; /* of the bytes, so it is the same in every process */
    size_t length;
    char string[]; /* ends with a NUL */
};

const struct symbol *symbol_of(struct text text);

/* Returns the symbol of a buffer's content, and frees the buffer. */
const struct symbol *symbol_take(struct buffer *buffer);

static inline const struct symbol *symbol_of_string(const char *string)
{
    return symbol_of(text_of(string));
}

static inline struct text symbol_text(const struct symbol *symbol)
{
    return (struct text){symbol->string, symbol->length};
}

/* As STRING_OF, but the string lives until the process ends. */
#define STRING_KEPT(...) symbol_of_string(STRING_OF(__VA_ARGS__))->string

/* 0 for nullptr. */
static inline uint64_t symbol_hash(const struct symbol *symbol)
{
    return symbol != nullptr ? symbol->hash : 0;
}

/* The hash that a symbol with this text has. */
uint64_t symbol_hash_of(struct text text);

/* A text of an exercise in both languages. Both strings belong to symbols. */
struct wording {
    const char *english, *portuguese;
};

/* The one in the user's language (common/base/words.h). */
const char *wording_choose(struct wording wording);

#endif
