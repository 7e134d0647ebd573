#include "course/engine/base/terminal.h"

#include "common/base/buffer.h"
#include "lab/base/wrap.h"

#include <stdlib.h>

/* Takes a mark from the start of the text, and returns its plain form; or nullptr. */
static const char *take_mark(struct text *text)
{
    static const struct {
        const char *mark, *plain;
    } marks[] = {{"✓", "√"}, {"✗", "X"}, {"⇒", "»"}};

    for (size_t i = 0; i < COUNT_OF(marks); i++) {
        if (text_skip(text, marks[i].mark)) {
            return marks[i].plain;
        }
    }
    return nullptr;
}

void terminal_print(FILE *stream, const char *text)
{
    struct buffer out = {};

    if (!text_is(text_of(getenv(TERMINAL_MARKS_VARIABLE)), "plain")) {
        fputs(text, stream);
        return;
    }
    for (struct text rest = text_of(text); rest.length > 0;) {
        const char *plain = take_mark(&rest);
        if (plain != nullptr) {
            buffer_add_string(&out, plain);
        } else {
            buffer_add_char(&out, rest.bytes[0]);
            rest = (struct text){rest.bytes + 1, rest.length - 1};
        }
    }
    fputs(buffer_string(&out), stream);
    buffer_free(&out);
}

void terminal_print_paragraph(const char *head, const char *text)
{
    struct buffer out = {};

    wrap_paragraph(&out, head, text);
    terminal_print(stdout, buffer_string(&out));
    buffer_free(&out);
}
