#include "lab/base/screen.h"

#include "common/base/buffer.h"
#include "common/base/words.h"

#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/param.h>

#define ROWS_MIN  24 /* a smaller window scrolls */
#define STEPS_MIN 3

struct omissions {
    bool empty_lines, details;
    size_t steps;
};

void screen_open(struct screen *screen, FILE *output, size_t used_rows)
{
    struct winsize size = {0};

    *screen = (struct screen){.out = output};
    if (ioctl(fileno(output), TIOCGWINSZ, &size) != 0 || size.ws_col == 0) {
        return;
    }
    FILE *draft = open_memstream(&screen->draft, &screen->draft_length);
    if (draft != NULL) {
        screen->out = draft;
        screen->terminal = output;
        screen->columns = size.ws_col;
        screen->rows = (size_t)MAX(size.ws_row, ROWS_MIN) - 1 - used_rows; /* one is for the shell's prompt */
    }
}

size_t screen_offset(const struct screen *screen)
{
    return screen->terminal != NULL ? (size_t)ftell(screen->out) : 0;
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

/* Replaces `out` by the draft without the omissions. Returns the number of its rows. */
static size_t shorten(const struct screen *screen, struct omissions omitted, struct buffer *out)
{
    size_t step = 0;
    size_t rows = 0;

    buffer_clear(out);
    for (struct text rest = {screen->draft, screen->draft_length}; rest.length > 0;) {
        struct text line = text_take(&rest, '\n');
        bool is_step = is_in(screen, screen->steps, line);
        size_t width = width_of(line);

        step += is_step;
        bool is_omitted =
            is_step ? step < omitted.steps : omitted.details && is_in(screen, screen->details, line);
        if (is_step && step == omitted.steps) {
            buffer_add_format(out, _("    (the first %zu lines are left out)\n"), step);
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

static size_t count_steps(const struct screen *screen)
{
    size_t count = 0;

    for (size_t at = screen->steps.start; at < screen->steps.end; at++) {
        count += screen->draft[at] == '\n';
    }
    return count;
}

void screen_close(struct screen *screen)
{
    struct omissions omitted = {0};
    struct buffer text = {0};

    if (screen->terminal == NULL) {
        return;
    }
    fclose(screen->out);
    while (shorten(screen, omitted, &text) > screen->rows) {
        if (!omitted.empty_lines) {
            omitted.empty_lines = true;
        } else if (!omitted.details) {
            omitted.details = true;
        } else if (omitted.steps + STEPS_MIN < count_steps(screen)) {
            omitted.steps++;
        } else {
            break;
        }
    }
    fputs(buffer_string(&text), screen->terminal);
    buffer_free(&text);
    free(screen->draft);
}
