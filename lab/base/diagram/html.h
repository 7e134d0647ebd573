/* The head and the elements of the HTML pages without scripts. */
#ifndef ORDEM_DIAGRAM_HTML_H
#define ORDEM_DIAGRAM_HTML_H

#include "common/base/buffer.h"

/* Appends the head of a page in the current language. It has the CSS of `style`, and that of diagrams. */
void html_add_head(struct buffer *out, const char *title, const char *style);

/* Appends <TAG>TEXT</TAG>. It escapes the text, and leaves out a last line break. The tag may have
 * attributes. */
void html_add_element(struct buffer *out, const char *tag, const char *text);

#endif
