/* Turns the Markdown of an exercise's pages into HTML, because a browser shows a .md file as plain text.
 *
 * It knows what those pages use: headings, paragraphs, lists of one level, tables, fenced code, `code`,
 * **bold**, *italics*, links and pictures. Other text, including HTML, appears as it is written. A library
 * would add a package for all users of the lab, and for the servers that grade. */
#ifndef ORDEM_MARKDOWN_H
#define ORDEM_MARKDOWN_H

#include "common/base/buffer.h"

/* Appends the elements of the page. A link to NAME.md in the same folder leads to NAME.html. */
void markdown_add_html(struct buffer *out, struct text markdown);

#endif
