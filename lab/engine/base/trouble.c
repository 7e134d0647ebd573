#include "lab/engine/base/trouble.h"

#include "lab/engine/base/body.h"

#include <assert.h>

#define QUOTED_LINES_MAX   30
#define QUOTED_COLUMNS_MAX 300

struct error *trouble_blame(struct trouble *trouble, enum blame blame)
{
    assert(blame != BLAME_NONE);
    if (trouble->blame != BLAME_NONE) {
        return NULL;
    }
    trouble->blame = blame;
    return &trouble->error;
}

void trouble_quote(struct trouble *trouble, struct text output)
{
    for (int lines = 0; output.length > 0 && lines < QUOTED_LINES_MAX; lines++) {
        body_show_text(&trouble->details, text_take(&output, '\n'), QUOTED_COLUMNS_MAX);
        buffer_add_char(&trouble->details, '\n');
    }
    if (output.length > 0) {
        buffer_add_string(&trouble->details, "…\n");
    }
}

void trouble_free(struct trouble *trouble)
{
    buffer_free(&trouble->details);
    *trouble = (struct trouble){0};
}
