#include "lab/sim/short/symbols.h"

#include "lab/base/subprocess.h"

#include <errno.h>
#include <stdlib.h>

struct symbol {
    struct text name;
    uintptr_t offset;
};

/* Returns lines such as "propose t 5a3c 11f": a name, a type, an offset and a size. */
static struct text read_table(void)
{
    static struct buffer table;

    if (table.length == 0) {
        subprocess_run(&(struct subprocess){LIST_OF("nm", "-P", "--defined-only", program_invocation_name),
                                            .output = STREAM_CAPTURED, .errors = STREAM_DISCARDED,
                                            .captured = &table});
    }
    return text_of(buffer_string(&table));
}

static struct symbol take_symbol(struct text *table)
{
    struct text line = text_take(table, '\n');
    struct text name = text_take(&line, ' ');

    text_take(&line, ' ');
    return (struct symbol){name, line.length > 0 ? strtoul(line.bytes, NULL, 16) : 0};
}

/* Compares the address of one known function with its offset. */
static uintptr_t find_load_address(void)
{
    for (struct text table = read_table(); table.length > 0;) {
        struct symbol symbol = take_symbol(&table);

        if (text_is(symbol.name, "symbol_name")) {
            return (uintptr_t)symbol_name - symbol.offset;
        }
    }
    return 0;
}

const char *symbol_name(uintptr_t address, char name[SYMBOL_SIZE])
{
    uintptr_t offset = address - find_load_address();

    text_copy(name, SYMBOL_SIZE, text_of("?"));
    for (struct text table = read_table(); table.length > 0;) {
        struct symbol symbol = take_symbol(&table);

        if (symbol.offset == offset) {
            text_copy(name, SYMBOL_SIZE, symbol.name);
        }
    }
    return name;
}
