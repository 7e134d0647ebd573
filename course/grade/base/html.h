/* The look of the HTML pages of `lab grade`. */
#ifndef ORDEM_GRADE_HTML_H
#define ORDEM_GRADE_HTML_H

#include "lab/base/diagram/html.h"

/* Appends the head of a page, and its heading. */
void html_start(struct buffer *out, const char *title);

#endif
