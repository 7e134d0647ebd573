#include "course/grade/base/inert.h"

#include <ctype.h>

void inert_add(struct buffer *out, struct text text)
{
    for (size_t i = 0; i < text.length; i++) {
        unsigned char byte = (unsigned char)text.bytes[i];
        unsigned char next = i + 1 < text.length ? (unsigned char)text.bytes[i + 1] : 0;

        if (byte == 0xC2 && next >= 0x80 && next <= 0x9F) { /* U+0080 to U+009F */
            buffer_add_char(out, '?');
            i++;
        } else if (byte == '\r' && next != '\n') {
            buffer_add_char(out, '\n');
        } else if ((byte < ' ' && !isspace(byte)) || byte == 0x7F) {
            buffer_add_char(out, '?');
        } else {
            buffer_add_char(out, text.bytes[i]);
        }
    }
}

bool inert_equal(const char *one, const char *other)
{
    struct buffer left = {};
    struct buffer right = {};

    inert_add(&left, text_of(one));
    inert_add(&right, text_of(other));
    bool is_equal = strcmp(buffer_string(&left), buffer_string(&right)) == 0;
    buffer_free(&left);
    buffer_free(&right);
    return is_equal;
}
