/* Text layout: styles, padding and word wrapping. On a terminal, lines fit its width. Otherwise the layout is
 * fixed. */
#ifndef ORDEM_REPORT_PAGE_H
#define ORDEM_REPORT_PAGE_H

#include "lab/report/report.h"

enum style { STYLE_PLAIN, STYLE_GOOD, STYLE_BAD, STYLE_DOUBT, STYLE_STRONG, STYLE_FAINT };

struct page {
    const struct report *report; /* only for report_text and report_print_counterexample */
    FILE *out;
    bool colour;
    size_t width; /* the terminal's columns; 0 if `out` is no terminal */
    struct buffer scratch;
};

struct page page_on(FILE *out, bool colour);

void page_set_style(const struct page *page, enum style style);
void page_print(const struct page *page, enum style style, const char *text);
void page_print_heading(const struct page *page, const char *text);

/* Prints `text`, and spaces up to `width` columns. It does not cut a longer text. */
void page_print_padded(const struct page *page, const char *text, size_t width);

/* Wraps `text`, which begins at `column`. Further lines are indented by `indent`. */
void page_print_wrapped(const struct page *page, struct text text, size_t column, size_t indent);

/* Prints a wrapped sentence on lines of its own. */
void page_print_sentence(const struct page *page, enum style style, const char *sentence);

/* As page_print_wrapped, but wraps only on a terminal. */
void page_print_line(const struct page *page, struct text text, size_t column, size_t indent);

/* Prints "  ✗ total order: " and a wrapped sentence with its full stop. `sign` is two columns wide. */
void page_print_entry(const struct page *page, enum style style, const char *sign, const char *title,
                      struct text sentence);

#endif
