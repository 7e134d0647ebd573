/* Text that no terminal obeys. Students choose their files' names and contents, and a compiler quotes both.
 */
#ifndef ORDEM_GRADE_INERT_H
#define ORDEM_GRADE_INERT_H

#include "common/base/buffer.h"

/* Appends the text with a question mark for each control character that is not white space. A carriage return
 * without a line feed becomes one, so that no line can hide another. All other bytes stay. */
void inert_add(struct buffer *out, struct text text);

/* True if inert_add makes the same text of both. */
bool inert_equal(const char *one, const char *other);

#endif
