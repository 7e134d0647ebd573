/* Text files as editors and spreadsheets save them: in UTF-8, CP1252 or UTF-16. */
#ifndef ORDEM_ENCODING_H
#define ORDEM_ENCODING_H

#include "common/base/buffer.h"

enum byte_order { NOT_UTF16, LOW_BYTE_FIRST, HIGH_BYTE_FIRST };

/* Detects UTF-16 by the byte-order mark at the start of a file. */
enum byte_order utf16_order(struct text start);
bool encoding_is_utf16(struct text bytes);

/* Returns true if the bytes hold several ASCII characters in UTF-16, with or without a byte-order mark. */
bool encoding_has_utf16(struct text bytes);

/* Appends characters from `rest` as UTF-8, without byte-order marks and NUL. Stops in front of one that is
 * invalid or incomplete. */
void utf16_convert(struct text *rest, enum byte_order order, struct buffer *out);

/* Converts text to UTF-8 without a byte-order mark and without NUL. The caller frees it. */
char *utf8_from(struct text bytes);

/* Reads a file of up to 4 MiB and converts it like utf8_from. Returns nullptr and sets errno if it cannot. */
char *utf8_from_file(const char *path);

#endif
