/* The Content-Security-Policy of the pages that contain their own style and script. */
#ifndef ORDEM_PAGE_POLICY_H
#define ORDEM_PAGE_POLICY_H

#include "common/base/buffer.h"

/* Appends the directives that allow this style, this script and the attributes of diagrams, and nothing else.
 * More directives may follow after a semicolon. */
void page_policy_add(struct buffer *out, const char *style, const char *script);

#endif
