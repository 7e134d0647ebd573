#include "common/base/text.h"

#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

int text_compare(struct text a, struct text b)
{
    size_t shorter = a.length < b.length ? a.length : b.length;
    int order = shorter > 0 ? memcmp(a.bytes, b.bytes, shorter) : 0;
    if (order != 0) {
        return order;
    }
    return (a.length > b.length) - (a.length < b.length);
}

/* The length of the well-formed sequence that starts at `s`, 0 if there is none (Unicode 15, table 3-7). */
static size_t utf8_sequence(const unsigned char *s, size_t left)
{
    unsigned char low = 0x80;
    unsigned char high = 0xBF;
    size_t length;

    if (s[0] < 0x80) {
        return 1;
    }
    if (s[0] >= 0xC2 && s[0] <= 0xDF) {
        length = 2;
    } else if (s[0] >= 0xE0 && s[0] <= 0xEF) {
        length = 3;
        low = s[0] == 0xE0 ? 0xA0 : 0x80;  /* excludes overlong forms */
        high = s[0] == 0xED ? 0x9F : 0xBF; /* excludes surrogates */
    } else if (s[0] >= 0xF0 && s[0] <= 0xF4) {
        length = 4;
        low = s[0] == 0xF0 ? 0x90 : 0x80;
        high = s[0] == 0xF4 ? 0x8F : 0xBF; /* excludes code points above U+10FFFF */
    } else {
        return 0;
    }
    if (left < length || s[1] < low || s[1] > high) {
        return 0;
    }
    for (size_t i = 2; i < length; i++) {
        if (s[i] < 0x80 || s[i] > 0xBF) {
            return 0;
        }
    }
    return length;
}

bool text_is_utf8(struct text text)
{
    const unsigned char *s = (const unsigned char *)text.bytes;
    size_t left = text.length;

    while (left > 0) {
        uint64_t eight;
        if (left >= sizeof eight) {
            /* Most text is ASCII: test eight bytes at once. */
            memcpy(&eight, s, sizeof eight);
            if ((eight & 0x8080808080808080ULL) == 0) {
                s += sizeof eight;
                left -= sizeof eight;
                continue;
            }
        }
        size_t length = utf8_sequence(s, left);
        if (length == 0) {
            return false;
        }
        s += length;
        left -= length;
    }
    return true;
}

static bool is_plain(unsigned char c)
{
    return c >= 0x20 && c < 0x7F && c != '"' && c != '\\';
}

#define EACH_BYTE(byte) (0x0101010101010101ULL * (byte))

/* Tests eight bytes at once. A byte's top bit gets set if it is below 0x20, ", \, 0x7F or not ASCII. A borrow
 * can cause a false positive after such a byte, but no false negative. */
static uint64_t mark_special(uint64_t eight)
{
    uint64_t quote = eight ^ EACH_BYTE('"');
    uint64_t backslash = eight ^ EACH_BYTE('\\');
    uint64_t del = eight ^ EACH_BYTE(0x7F);
    uint64_t found = (eight - EACH_BYTE(0x20)) | (quote - EACH_BYTE(1)) | (backslash - EACH_BYTE(1)) |
                     (del - EACH_BYTE(1)) | eight;
    return found & EACH_BYTE(0x80);
}

size_t text_plain_length(struct text text)
{
    size_t i = 0;
    uint64_t eight;

    for (; text.length - i >= sizeof eight; i += sizeof eight) {
        memcpy(&eight, text.bytes + i, sizeof eight);
        uint64_t marks = mark_special(eight);
        if (marks != 0 && __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__) {
            return i + (size_t)__builtin_ctzll(marks) / 8; /* the lowest mark is never a false positive */
        }
        if (marks != 0) {
            break;
        }
    }
    while (i < text.length && is_plain((unsigned char)text.bytes[i])) {
        i++;
    }
    return i;
}

bool text_has_control(struct text text)
{
    for (size_t i = text_plain_length(text); i < text.length; i++) {
        unsigned char c = (unsigned char)text.bytes[i];
        if (c < 0x20 || c == 0x7F) {
            return true;
        }
        /* U+0080 to U+009F are C2 80 to C2 9F. */
        if (c == 0xC2 && i + 1 < text.length && (unsigned char)text.bytes[i + 1] < 0xA0) {
            return true;
        }
    }
    return false;
}

/* False for a continuation byte. */
static bool begins_character(char c)
{
    return ((unsigned char)c & 0xC0) != 0x80;
}

struct text text_cut(struct text text, size_t most)
{
    if (text.length > most) {
        while (most > 0 && !begins_character(text.bytes[most])) {
            most--;
        }
        text.length = most;
    }
    return text;
}

size_t text_width(struct text text)
{
    size_t width = 0;
    for (size_t i = 0; i < text.length; i++) {
        width += begins_character(text.bytes[i]);
    }
    return width;
}

struct text text_of_width(struct text text, size_t columns)
{
    size_t width = 0;

    for (size_t i = 0; i < text.length; i++) {
        width += begins_character(text.bytes[i]);
        if (width > columns) {
            return (struct text){text.bytes, i};
        }
    }
    return text;
}

void text_make_printable(char *string)
{
    size_t left = strlen(string);
    char *out = string;

    for (const char *c = string; left > 0;) {
        size_t length = utf8_sequence((const unsigned char *)c, left);
        size_t step = length > 0 ? length : 1; /* skip an invalid byte alone */
        if (length == 0 || text_has_control((struct text){c, length})) {
            *out++ = '?';
        } else {
            memmove(out, c, length);
            out += length;
        }
        c += step;
        left -= step;
    }
    *out = '\0';
}

struct text text_take(struct text *rest, char mark)
{
    if (rest->length == 0) { /* its bytes may be nullptr */
        return *rest;
    }
    const char *at = memchr(rest->bytes, mark, rest->length);
    struct text taken = {rest->bytes, at != nullptr ? (size_t)(at - rest->bytes) : rest->length};
    size_t used = taken.length + (at != nullptr);

    *rest = (struct text){rest->bytes + used, rest->length - used};
    return taken;
}

bool text_is_one_of(struct text text, const char *words)
{
    for (struct text rest = text_of(words); rest.length > 0;) {
        if (text_equal(text, text_take(&rest, ' '))) {
            return true;
        }
    }
    return false;
}

bool text_unescape(struct text text, size_t *at, char *byte)
{
    if (*at + 2 >= text.length) {
        return false;
    }
    int high = text_hex_digit(text.bytes[*at + 1]);
    int low = text_hex_digit(text.bytes[*at + 2]);
    if (high < 0 || low < 0) {
        return false;
    }
    *byte = (char)(high * 16 + low);
    *at += 2;
    return true;
}

bool text_is_name(struct text text, size_t most, const char *more)
{
    for (size_t i = 0; i < text.length; i++) {
        char c = text.bytes[i];
        bool is_alphanumeric = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
        if (!is_alphanumeric && (c == '\0' || strchr(more, c) == nullptr)) {
            return false;
        }
    }
    return text.length > 0 && text.length <= most;
}

void text_copy(char *room, size_t size, struct text text)
{
    snprintf(room, size, "%.*s", text_precision(text, size), text.length > 0 ? text.bytes : "");
}

char *string_format(char string[SHORT_STRING_MAX], const char *format, ...)
{
    static const char ellipsis[] = "…";
    va_list arguments;

    va_start(arguments, format);
    bool is_cut = vsnprintf(string, SHORT_STRING_MAX, format, arguments) >= SHORT_STRING_MAX;
    va_end(arguments);
    if (is_cut) {
        struct text beginning = text_cut(text_of(string), SHORT_STRING_MAX - sizeof ellipsis);
        memcpy(string + beginning.length, ellipsis, sizeof ellipsis);
    }
    return string;
}

size_t texts_length(const struct text *texts, size_t count)
{
    size_t length = 0;

    for (size_t i = 0; i < count; i++) {
        length += texts[i].length;
    }
    return length;
}

void texts_copy(struct text *copies, char *room, const struct text *texts, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        copies[i] = (struct text){room, texts[i].length};
        if (texts[i].length > 0) { /* an empty one may be nullptr */
            memcpy(room, texts[i].bytes, texts[i].length);
            room += texts[i].length;
        }
    }
}

static bool is_space(char c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

struct text text_trim(struct text text)
{
    while (text.length > 0 && is_space(text.bytes[0])) {
        text.bytes++;
        text.length--;
    }
    while (text.length > 0 && is_space(text.bytes[text.length - 1])) {
        text.length--;
    }
    return text;
}

bool text_to_int(struct text text, int64_t least, int64_t most, int64_t *number)
{
    bool negative = least < 0 && text.length > 0 && text.bytes[0] == '-';
    uint64_t largest = negative ? (uint64_t)INT64_MAX + 1 : INT64_MAX;
    size_t first_digit = negative ? 1 : 0;
    uint64_t size = 0;

    for (size_t i = first_digit; i < text.length; i++) {
        unsigned digit = (unsigned)text.bytes[i] - '0'; /* characters below '0' wrap around */
        if (digit > 9 || size > (largest - digit) / 10) {
            return false;
        }
        size = size * 10 + digit;
    }
    int64_t value = (int64_t)(negative ? 0 - size : size);
    if (text.length == first_digit || value < least || value > most) {
        return false;
    }
    *number = value;
    return true;
}

bool text_contains(struct text text, struct text part)
{
    for (size_t at = 0; at + part.length <= text.length; at++) {
        if (part.length == 0 || memcmp(text.bytes + at, part.bytes, part.length) == 0) {
            return true;
        }
    }
    return false;
}

const char *text_find_last(struct text text, char mark)
{
    for (size_t end = text.length; end > 0; end--) {
        if (text.bytes[end - 1] == mark) {
            return text.bytes + end - 1;
        }
    }
    return nullptr;
}
