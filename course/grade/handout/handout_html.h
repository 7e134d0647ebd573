/* Turns a handout's pages into HTML, because a browser shows a .md file as plain text. Only this file needs
 * md4c, and a grading server does not build it (templates/autograde.mk.in). */
#ifndef ORDEM_HANDOUT_HTML_H
#define ORDEM_HANDOUT_HTML_H

#include "course/grade/task/grading.h"

/* Adds NAME.html for each page NAME.md in HANDOUT_PAGES. HTML in a page appears as it is written, apart from
 * comments. */
void handout_add_html_pages(struct bundle *out, const struct grading *grading);

#endif
