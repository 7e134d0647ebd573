#include "lab/try/order_search/screen.h"

#include "common/base/buffer.h"
#include "common/base/words.h"
#include "common/system/terminal.h"

#include <stdlib.h>
#include <sys/param.h>

#define ROWS_MIN  24 /* a smaller window scrolls */
#define STEPS_MIN 3

struct omissions {
    bool empty_lines, details;
    size_t steps;
};

void screen_open(struct screen *screen, FILE *output, size_t used_rows)
{
    struct terminal_size size = terminal_size(fileno(output));

    *screen = (struct screen){.out = output};
    if (size.columns == 0) {
        return;
    }
    FILE *draft = open_memstream(&screen->draft, &screen->draft_length);
    if (draft != nullptr) {
        screen->out = draft;
        screen->terminal = output;
        screen->columns = size.columns;
        screen->rows = (size_t)MAX(size.rows, ROWS_MIN) - 1 - used_rows; /* one is for the shell's prompt */
    }
}

size_t screen_offset(const struct screen *screen)
{
    return screen->terminal != nullptr ? (size_t)ftell(screen->out) : 0;
}

/* A colour, such as "\x1b[31m", takes no room. */
static size_t width_of(struct text line)
{
    size_t width = 0;

    while (line.length > 0) {
        width += text_width(text_take(&line, '\x1b'));
        text_take(&line, 'm');
    }
    return width;
}

static bool is_in(const struct screen *screen, struct screen_span span, struct text line)
{
    return line.bytes >= screen->draft + span.start && line.bytes < screen->draft + span.end;
}

static const char *notice_of(struct omissions omitted)
{
    if (omitted.steps > 0) {
        return _("    (the first lines are left out; to see all, add | cat or enlarge the window)\n");
    }
    return _("  (there is more; to see it, add | cat or enlarge the window)\n");
}

/* Replaces `out` by the draft without the omissions. A notice takes the place of the first omitted line.
 * Returns the number of rows. */
static size_t shorten(const struct screen *screen, struct omissions omitted, struct buffer *out)
{
    bool has_notice = false;
    size_t step = 0;
    size_t rows = 0;

    buffer_clear(out);
    for (struct text rest = {screen->draft, screen->draft_length}; rest.length > 0;) {
        struct text line = text_take(&rest, '\n');
        bool is_step = is_in(screen, screen->steps, line);
        size_t width = width_of(line);

        step += is_step;
        bool is_omitted =
            is_step ? step <= omitted.steps : omitted.details && is_in(screen, screen->details, line);
        if (is_omitted && !has_notice) {
            buffer_add_string(out, notice_of(omitted));
            has_notice = true;
            rows++;
        } else if (width == 0 && omitted.empty_lines) {
            buffer_add_text(out, line); /* its colour */
        } else if (!is_omitted) {
            buffer_add_text(out, line);
            buffer_add_char(out, '\n');
            rows += MAX(howmany(width, screen->columns), 1); /* the terminal wraps a long line */
        }
    }
    return rows;
}

static size_t count_lines(const struct screen *screen, struct screen_span span)
{
    size_t count = 0;

    for (size_t at = span.start; at < span.end; at++) {
        count += screen->draft[at] == '\n';
    }
    return count;
}

void screen_close(struct screen *screen)
{
    struct omissions omitted = {};
    struct buffer text = {};

    if (screen->terminal == nullptr) {
        return;
    }
    fclose(screen->out);
    const size_t steps = count_lines(screen, screen->steps);
    /* A single line would only make room for the notice. */
    const bool saves_rows = count_lines(screen, screen->details) > 1 || steps > STEPS_MIN;

    while (shorten(screen, omitted, &text) > screen->rows) {
        if (!omitted.empty_lines) {
            omitted.empty_lines = true;
        } else if (!omitted.details && saves_rows) {
            omitted.details = true;
        } else if (omitted.steps + STEPS_MIN < steps) {
            omitted.steps++;
        } else {
            break;
        }
    }
    fputs(buffer_string(&text), screen->terminal);
    buffer_free(&text);
    free(screen->draft);
}
