/* Text files as editors and spreadsheets save them: in UTF-8, CP1252 or UTF-16. */
#ifndef ORDEM_ENCODING_H
#define ORDEM_ENCODING_H

#include "common/base/text.h"

bool encoding_is_utf16(struct text bytes);

/* Converts text to UTF-8 without a byte-order mark and without NUL. The caller frees it. */
char *utf8_from(struct text bytes);

/* Reads a file of up to 4 MiB and converts it like utf8_from. Returns NULL and sets errno if it cannot. */
char *utf8_from_file(const char *path);

#endif
