/* A borrowed slice of text.
 *
 * External text is not a C string: it has a length, may contain NUL, and may not be UTF-8. */
#ifndef ORDEM_TEXT_H
#define ORDEM_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#define COUNT_OF(array) (sizeof(array) / sizeof *(array))

struct text {
    const char *bytes; /* not NUL-terminated; NULL for an absent text, as opposed to an empty one */
    size_t length;     /* in bytes */
};

/* Borrows a C string. */
static inline struct text text_of(const char *string)
{
    return (struct text){string, string != NULL ? strlen(string) : 0};
}

static inline bool text_equal(struct text a, struct text b)
{
    return a.length == b.length && (a.length == 0 || memcmp(a.bytes, b.bytes, a.length) == 0);
}

static inline bool text_is(struct text text, const char *string)
{
    return text_equal(text, text_of(string));
}

/* As text_is, but ignores the case of ASCII letters. */
static inline bool text_is_caseless(struct text text, const char *string)
{
    if (text.length != strlen(string)) {
        return false;
    }
    for (size_t i = 0; i < text.length; i++) {
        char lower = (char)(text.bytes[i] | 0x20);
        bool is_letter = lower >= 'a' && lower <= 'z';
        if (is_letter ? lower != (string[i] | 0x20) : text.bytes[i] != string[i]) {
            return false;
        }
    }
    return true;
}

/* The value of a hexadecimal digit, in any letter case; -1 for other characters. It does not depend on the
 * locale. */
static inline int text_hex_digit(char c)
{
    char lower = (char)(c | 0x20);

    if (c >= '0' && c <= '9') {
        return c - '0';
    }
    return lower >= 'a' && lower <= 'f' ? lower - 'a' + 10 : -1;
}

/* Decodes the percent escape at `*at` ("%2F"), and moves `*at` to its last digit. Returns false if it is
 * invalid. */
bool text_unescape(struct text text, size_t *at, char *byte);

/* True for 1 to `most` ASCII letters, digits or characters of `more`. */
bool text_is_name(struct text text, size_t most, const char *more);

/* The precision with which "%.*s" prints at most `most` bytes of the text. */
static inline int text_precision(struct text text, size_t most)
{
    return (int)(text.length < most ? text.length : most);
}

/* Compares bytewise, as memcmp() does; a prefix comes first. For UTF-8 this is the order of code points. */
int text_compare(struct text a, struct text b);

/* Strict UTF-8 (RFC 3629): no overlong forms, no surrogates, nothing above U+10FFFF. */
bool text_is_utf8(struct text text);

/* The length of the longest prefix of printable ASCII without " and \. JSON needs no escapes in it. */
size_t text_plain_length(struct text text);

/* True if it contains U+0000 to U+001F or U+007F to U+009F. Expects valid UTF-8. */
bool text_has_control(struct text text);

/* Makes a C string safe for logs and terminals: control characters and invalid UTF-8 become '?'. */
void text_make_printable(char *string);

/* The longest prefix of at most `most` bytes that ends between two characters. Expects valid UTF-8. */
struct text text_cut(struct text text, size_t most);

/* The width on a terminal, at one column for each character. */
size_t text_width(struct text text);

/* The longest prefix that fits into `columns`. */
struct text text_of_width(struct text text, size_t columns);

/* Parses a decimal integer from `least` to `most`. Returns false and leaves `*number` unchanged for any other
 * text. */
bool text_to_int(struct text text, int64_t least, int64_t most, int64_t *number);

/* Returns the text before the first `mark` (all of it without one), and advances `rest` past the mark. */
struct text text_take(struct text *rest, char mark);

/* True if `part` occurs in the text. */
bool text_contains(struct text text, struct text part);

/* The last `mark` in the text, or NULL. */
const char *text_find_last(struct text text, char mark);

/* Removes `prefix` from the start of `text`. Returns false if the text does not start with it. */
static inline bool text_skip(struct text *text, const char *prefix)
{
    size_t length = strlen(prefix);
    bool starts = text->length >= length && memcmp(text->bytes, prefix, length) == 0;

    if (starts) {
        *text = (struct text){text->bytes + length, text->length - length};
    }
    return starts;
}

/* True if the text is one of the space-separated `words`. */
bool text_is_one_of(struct text text, const char *words);

/* Copies the text into `room` as a C string. Cuts a text that is too long. */
void text_copy(char *room, size_t size, struct text text);

/* Formats a short string, such as a number or a name, that lives until the end of the enclosing block. A
 * longer one is cut and ends with "…". Use a buffer for text of any length, and PATH_OF for paths. */
#define STRING_OF(...)   string_format((char[SHORT_STRING_MAX]){0}, __VA_ARGS__)
#define SHORT_STRING_MAX 1024 /* bytes, with the NUL */
char *string_format(char string[SHORT_STRING_MAX], const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* The total length of several texts. texts_copy copies them into `room`, and points `copies` there. */
size_t texts_length(const struct text *texts, size_t count);
void texts_copy(struct text *copies, char *room, const struct text *texts, size_t count);

/* Removes spaces, tabs, CR and LF from both ends. */
struct text text_trim(struct text text);

#endif
