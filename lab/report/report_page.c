#include "lab/report/report_page.h"

#include "common/system/terminal.h"
#include "lab/base/program_image.h"
#include "lab/base/wrap.h"
#include <unistd.h>

#define LINE_WIDTH 100 /* if `out` is not a terminal */

#define USUAL_WIDTH 80

struct page page_on(FILE *out, bool colour)
{
    struct page page = {.out = out, .colour = colour, .width = terminal_size(fileno(out)).columns};

    /* Docker gives a terminal its size only after the container has started. */
    if (page.width == 0 && isatty(fileno(out)) && program_is_in_part_image()) {
        page.width = USUAL_WIDTH;
    }
    return page;
}

void page_set_style(const struct page *page, enum style style)
{
    static const char *const codes[] = {
        [STYLE_PLAIN] = "\x1b[0m",  [STYLE_GOOD] = "\x1b[32m", /* green */
        [STYLE_BAD] = "\x1b[31m",                              /* red */
        [STYLE_DOUBT] = "\x1b[33m",                            /* yellow */
        [STYLE_STRONG] = "\x1b[1m", [STYLE_FAINT] = "\x1b[2m",
    };

    if (page->colour) {
        fputs(codes[style], page->out);
    }
}

void page_print(const struct page *page, enum style style, const char *text)
{
    page_set_style(page, style);
    fputs(text, page->out);
    page_set_style(page, STYLE_PLAIN);
}

void page_print_heading(const struct page *page, const char *text)
{
    fputs("\n  ", page->out);
    page_print(page, STYLE_STRONG, text);
    fputc('\n', page->out);
}

void page_print_padded(const struct page *page, const char *text, size_t width)
{
    size_t used = text_width(text_of(text));
    fprintf(page->out, "%s%*s", text, used < width ? (int)(width - used) : 0, "");
}

/* Prints words from `column` on. A word that would pass `limit` starts a new line at `indent`. */
static void print_between(const struct page *page, struct text text, size_t column, size_t indent,
                          size_t limit)
{
    struct buffer lines = {};

    wrap_text(&lines, text, (struct wrapping){column, indent, limit});
    fputs(buffer_string(&lines), page->out);
    buffer_free(&lines);
}

/* The last column stays free: some terminals would wrap a space there into an empty line. */
void page_print_wrapped(const struct page *page, struct text text, size_t column, size_t indent)
{
    print_between(page, text, column, indent, page->width > 0 ? page->width - 1 : LINE_WIDTH);
}

void page_print_sentence(const struct page *page, enum style style, const char *sentence)
{
    page_set_style(page, style);
    page_print_wrapped(page, text_of(sentence), 0, 0);
    page_set_style(page, STYLE_PLAIN);
    fputc('\n', page->out);
}

void page_print_line(const struct page *page, struct text text, size_t column, size_t indent)
{
    print_between(page, text, column, indent, page->width > 0 ? page->width - 1 : SIZE_MAX);
}

void page_print_entry(const struct page *page, enum style style, const char *sign, const char *title,
                      struct text sentence)
{
    fputs("  ", page->out);
    page_print(page, style, sign);
    page_print(page, STYLE_STRONG, title);
    fputs(": ", page->out);
    page_print_wrapped(page, sentence, text_width(text_of("  ✗ : ")) + text_width(text_of(title)), 4);
    fputs(".\n", page->out);
}
