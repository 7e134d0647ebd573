/* Helpers for the HTML pages of `lab grade`, which have no scripts. */
#ifndef ORDEM_GRADE_HTML_H
#define ORDEM_GRADE_HTML_H

#include "common/buffer.h"

/* Appends the head of a page, and its heading. */
void html_start(struct buffer *out, const char *title);

/* Appends <TAG>TEXT</TAG>. It escapes the text. */
void html_add_element(struct buffer *out, const char *tag, const char *text);

#endif
