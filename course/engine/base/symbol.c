#include "course/engine/base/symbol.h"

#include "common/base/words.h"
#include "common/memory.h"
#include "course/engine/base/table.h"

#include <stdatomic.h>

/* This table is the engine's only global variable. On Windows, workers are threads that share it. A thread
 * holds the lock for one look-up, so the others wait in a loop. */
static struct table symbols;
static atomic_flag is_locked = ATOMIC_FLAG_INIT;

/* Every answer of a program is hashed, so this function mixes eight bytes at a time. The result does
 * not depend on the machine's byte order. */
uint64_t symbol_hash_of(struct text text)
{
    uint64_t hash = text.length;
    uint64_t word = 0;

    for (size_t i = 0; i < text.length; i++) {
        word = word << 8 | (unsigned char)text.bytes[i];
        if (i % sizeof word == sizeof word - 1) {
            hash = hash_add(hash, word);
        }
    }
    return hash_add(hash, word);
}

const struct symbol *symbol_of(struct text text)
{
    uint64_t hash = symbol_hash_of(text);

    while (atomic_flag_test_and_set_explicit(&is_locked, memory_order_acquire)) {
    }
    struct symbol *symbol = table_get(&symbols, hash);
    if (symbol == nullptr) {
        symbol = memory_new(sizeof *symbol + text.length + 1);
        symbol->hash = hash;
        symbol->length = text.length;
        if (text.length > 0) {
            memcpy(symbol->string, text.bytes, text.length);
        }
        symbol->string[text.length] = '\0';
        table_put(&symbols, hash, symbol);
    }
    atomic_flag_clear_explicit(&is_locked, memory_order_release);
    return symbol;
}

const struct symbol *symbol_take(struct buffer *buffer)
{
    const struct symbol *symbol = symbol_of(buffer_text(buffer));

    buffer_free(buffer);
    return symbol;
}

const char *wording_choose(struct wording wording)
{
    return words_are_portuguese() ? wording.portuguese : wording.english;
}
