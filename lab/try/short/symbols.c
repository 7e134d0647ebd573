#include "lab/try/short/symbols.h"

#include "lab/base/subprocess.h"
#include "lab/try/short/process.h"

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
        subprocess_run(&(struct subprocess){LIST_OF("nm", "-P", "--defined-only", process_program()),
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
    return (struct symbol){name, line.length > 0 ? strtoul(line.bytes, nullptr, 16) : 0};
}

static uintptr_t find_offset(const char *name)
{
    for (struct text table = read_table(); table.length > 0;) {
        struct symbol symbol = take_symbol(&table);

        if (text_is(symbol.name, name)) {
            return symbol.offset;
        }
    }
    return 0;
}

const char *symbol_name(uintptr_t distance, char name[SYMBOL_SIZE])
{
    uintptr_t offset = find_offset("inside_run") + distance;

    text_copy(name, SYMBOL_SIZE, text_of("?"));
    for (struct text table = read_table(); table.length > 0;) {
        struct symbol symbol = take_symbol(&table);

        if (symbol.offset == offset) {
            text_copy(name, SYMBOL_SIZE, symbol.name);
        }
    }
    return name;
}
