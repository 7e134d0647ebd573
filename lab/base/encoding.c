/* This file converts by hand, because Windows and browsers have no iconv. */
#include "lab/base/encoding.h"

#include "common/base/typed.h"
#include "common/system/file.h"

#include <errno.h>

#define FILE_MAX (4 * 1024 * 1024)

#define BYTE_ORDER_MARK 0xFEFF

/* ---- CP1252 ---- */

/* CP1252 has the codes of Unicode, except in the 32 bytes from 0x80. Five of these are unassigned. */
static uint32_t cp1252_code(unsigned char byte)
{
    static const uint16_t codes[32] = {0x20AC, '?',    0x201A, 0x0192, 0x201E, 0x2026, 0x2020, 0x2021,
                                       0x02C6, 0x2030, 0x0160, 0x2039, 0x0152, '?',    0x017D, '?',
                                       '?',    0x2018, 0x2019, 0x201C, 0x201D, 0x2022, 0x2013, 0x2014,
                                       0x02DC, 0x2122, 0x0161, 0x203A, 0x0153, '?',    0x017E, 0x0178};

    return byte >= 0x80 && byte < 0xA0 ? codes[byte - 0x80] : byte;
}

/* ---- UTF-16 ---- */

enum byte_order utf16_order(struct text start)
{
    if (text_skip(&start, "\xFF\xFE")) {
        return LOW_BYTE_FIRST;
    }
    return text_skip(&start, "\xFE\xFF") ? HIGH_BYTE_FIRST : NOT_UTF16;
}

bool encoding_is_utf16(struct text bytes)
{
    return utf16_order(bytes) != NOT_UTF16;
}

bool encoding_has_utf16(struct text bytes)
{
    enum { CHARACTERS = 8 };
    size_t alternating = 0; /* bytes that are NUL and not NUL in turn */

    for (size_t i = 1; i < bytes.length && alternating < 2 * CHARACTERS; i++) {
        bool alternates = (bytes.bytes[i] == '\0') != (bytes.bytes[i - 1] == '\0');
        alternating = alternates ? alternating + 1 : 0;
    }
    return alternating == 2 * CHARACTERS;
}

static bool take_unit(struct text *rest, enum byte_order order, uint32_t *unit)
{
    const unsigned char *bytes = (const unsigned char *)rest->bytes;

    if (rest->length < 2) {
        return false;
    }
    *unit = order == LOW_BYTE_FIRST ? bytes[1] << 8 | bytes[0] : bytes[0] << 8 | bytes[1];
    *rest = (struct text){rest->bytes + 2, rest->length - 2};
    return true;
}

/* Takes one unit, or a pair of surrogates. Returns false if the text is invalid there. */
static bool take_character(struct text *rest, enum byte_order order, uint32_t *code)
{
    enum { HIGH = 0xD800, LOW = 0xDC00, BITS = 0x3FF };
    uint32_t second;

    if (!take_unit(rest, order, code) || (*code & ~BITS) == LOW) {
        return false;
    }
    if ((*code & ~BITS) != HIGH) {
        return true;
    }
    if (!take_unit(rest, order, &second) || (second & ~BITS) != LOW) {
        return false;
    }
    *code = 0x10000 + ((*code & BITS) << 10 | (second & BITS));
    return true;
}

void utf16_convert(struct text *rest, enum byte_order order, struct buffer *out)
{
    uint32_t code;

    for (struct text ahead = *rest; take_character(&ahead, order, &code); *rest = ahead) {
        if (code != 0 && code != BYTE_ORDER_MARK) {
            buffer_add_utf8(out, code);
        }
    }
}

/* ---- any encoding ---- */

/* The length of the UTF-8 sequence that this byte would begin. */
static size_t sequence_length(unsigned char first)
{
    if (first >= 0xF0) {
        return 4;
    }
    if (first >= 0xE0) {
        return 3;
    }
    return first >= 0xC0 ? 2 : 1;
}

/* Chooses the encoding for each character: a compiler quotes lines in CP1252 inside messages in UTF-8. */
char *utf8_from(struct text bytes)
{
    struct buffer out = {};
    struct text rest = bytes;

    if (encoding_is_utf16(bytes)) {
        utf16_convert(&rest, utf16_order(bytes), &out);
        buffer_add_string(&out, rest.length > 0 ? "?" : ""); /* for all after an invalid character */
        return buffer_string(&out);
    }
    rest = typed_without_mark(rest);
    while (rest.length > 0) {
        unsigned char first = (unsigned char)rest.bytes[0];
        struct text character = {rest.bytes, sequence_length(first)};
        if (first == '\0') { /* it would end the string */
            character.length = 1;
        } else if (character.length <= rest.length && text_is_utf8(character)) {
            buffer_add_text(&out, character);
        } else {
            character.length = 1;
            buffer_add_utf8(&out, cp1252_code(first));
        }
        rest = (struct text){rest.bytes + character.length, rest.length - character.length};
    }
    return buffer_string(&out);
}

char *utf8_from_file(const char *path)
{
    struct buffer bytes = {};
    int number = file_read(path, FILE_MAX, &bytes);
    char *text = number == 0 ? utf8_from(buffer_text(&bytes)) : nullptr;

    buffer_free(&bytes);
    errno = number;
    return text;
}
