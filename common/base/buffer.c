#include "common/base/buffer.h"

#include "common/memory.h"

#include <stdio.h>
#include <stdlib.h>

void buffer_free(struct buffer *buffer)
{
    free(buffer->bytes);
    *buffer = (struct buffer){};
}

void buffer_grow(struct buffer *buffer, size_t more)
{
    buffer->bytes = memory_grow(buffer->bytes, &buffer->capacity, buffer->length + more, 1);
}

void buffer_add_utf8(struct buffer *buffer, uint32_t code_point)
{
    static const unsigned char first_bits[] = {0x00, 0xC0, 0xE0, 0xF0};
    /* The bytes after the first, with 6 bits each. */
    int following = (code_point >= 0x80) + (code_point >= 0x800) + (code_point >= 0x10000);

    buffer_add_char(buffer, (char)(first_bits[following] | code_point >> 6 * following));
    while (following-- > 0) {
        buffer_add_char(buffer, (char)(0x80 | (code_point >> 6 * following & 0x3F)));
    }
}

void buffer_add_int(struct buffer *buffer, int64_t number)
{
    char digits[20];
    size_t at = sizeof digits;
    uint64_t left = number < 0 ? 0 - (uint64_t)number : (uint64_t)number;

    do {
        digits[--at] = (char)('0' + left % 10);
        left /= 10;
    } while (left > 0);
    if (number < 0) {
        buffer_add_char(buffer, '-');
    }
    buffer_add(buffer, digits + at, sizeof digits - at);
}

void buffer_add_list(struct buffer *buffer, const char *format, va_list arguments)
{
    char first_try[256]; /* most texts fit, and are formatted only once */
    va_list again;

    va_copy(again, arguments);
    int length = vsnprintf(first_try, sizeof first_try, format, arguments);
    if (length >= (int)sizeof first_try) {
        vsnprintf(buffer_reserve(buffer, (size_t)length + 1), (size_t)length + 1, format, again);
        buffer->length += (size_t)length;
    } else if (length > 0) {
        buffer_add(buffer, first_try, (size_t)length);
        buffer_string(buffer);
    }
    va_end(again);
}

void buffer_add_format(struct buffer *buffer, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    buffer_add_list(buffer, format, arguments);
    va_end(arguments);
}
