/* A growing array of bytes. Initialise it with zeros. */
#ifndef ORDEM_BUFFER_H
#define ORDEM_BUFFER_H

#include "common/base/text.h"

#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct buffer {
    char *bytes; /* owned; NULL until the first byte is added; not NUL-terminated */
    size_t length;
    size_t capacity;
};

/* Frees the bytes; the buffer is empty afterwards and may be used again. */
void buffer_free(struct buffer *buffer);

/* Empties the buffer but keeps its memory, so that a reused buffer stops allocating. */
static inline void buffer_clear(struct buffer *buffer)
{
    buffer->length = 0;
}

static inline struct text buffer_text(const struct buffer *buffer)
{
    return (struct text){buffer->bytes, buffer->length};
}

/* Enlarges the memory, so that `more` bytes fit after the content. */
void buffer_grow(struct buffer *buffer, size_t more);

/* Reserves `more` bytes after the content; the caller writes them and increases `length`. This function and
 * the next ones are inline because every byte of a log passes through them. */
static inline char *buffer_reserve(struct buffer *buffer, size_t more)
{
    if (buffer->bytes == NULL || buffer->capacity - buffer->length < more) {
        buffer_grow(buffer, more);
    }
    return buffer->bytes + buffer->length;
}

static inline void buffer_add(struct buffer *buffer, const char *bytes, size_t length)
{
    if (length > 0) {
        memcpy(buffer_reserve(buffer, length), bytes, length);
        buffer->length += length;
    }
}

static inline void buffer_add_text(struct buffer *buffer, struct text text)
{
    buffer_add(buffer, text.bytes, text.length);
}

static inline void buffer_add_string(struct buffer *buffer, const char *string)
{
    buffer_add(buffer, string, strlen(string));
}

static inline void buffer_add_char(struct buffer *buffer, char c)
{
    *buffer_reserve(buffer, 1) = c;
    buffer->length++;
}

/* The content as a C string. The terminating NUL does not count in `length`. */
static inline char *buffer_string(struct buffer *buffer)
{
    *buffer_reserve(buffer, 1) = '\0';
    return buffer->bytes;
}

void buffer_add_utf8(struct buffer *buffer, uint32_t code_point);
void buffer_add_int(struct buffer *buffer, int64_t number);
void buffer_add_format(struct buffer *buffer, const char *format, ...) __attribute__((format(printf, 2, 3)));
void buffer_add_list(struct buffer *buffer, const char *format, va_list arguments)
    __attribute__((format(printf, 2, 0)));

#endif
