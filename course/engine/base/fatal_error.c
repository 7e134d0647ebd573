#include "course/engine/base/fatal_error.h"

#include "course/engine/base/body.h"

#include <assert.h>

#define QUOTED_LINES_MAX   30
#define QUOTED_COLUMNS_MAX 300

struct error *fatal_error_blame(struct fatal_error *fatal_error, enum blame blame)
{
    assert(blame != BLAME_NONE);
    if (fatal_error->blame != BLAME_NONE) {
        return nullptr;
    }
    fatal_error->blame = blame;
    return &fatal_error->error;
}

void fatal_error_quote(struct fatal_error *fatal_error, struct text output)
{
    for (int lines = 0; output.length > 0 && lines < QUOTED_LINES_MAX; lines++) {
        struct text line = text_take(&output, '\n');
        if (line.length > 0 && line.bytes[line.length - 1] == '\r') { /* from a program on Windows */
            line.length--;
        }
        body_show_text(&fatal_error->details, line, QUOTED_COLUMNS_MAX);
        buffer_add_char(&fatal_error->details, '\n');
    }
    if (output.length > 0) {
        buffer_add_string(&fatal_error->details, "…\n");
    }
}

void fatal_error_free(struct fatal_error *fatal_error)
{
    buffer_free(&fatal_error->details);
    *fatal_error = (struct fatal_error){};
}
