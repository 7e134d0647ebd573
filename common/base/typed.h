/* Text as users type it, paste it, or save it in an editor. */
#ifndef ORDEM_TYPED_H
#define ORDEM_TYPED_H

#include "common/base/text.h"

/* Some editors put a byte order mark before UTF-8. */
static inline struct text typed_without_mark(struct text text)
{
    text_skip(&text, "\xEF\xBB\xBF");
    return text;
}

/* Removes one space from the start of `text`, or returns false. Text from slides and web pages often has
 * Unicode's other spaces, which look the same. */
static inline bool typed_skip_space(struct text *text)
{
    static const char *const spaces[] = {" ",      "\t",     "\u00A0", "\u2000", "\u2001", "\u2002",
                                         "\u2003", "\u2004", "\u2005", "\u2006", "\u2007", "\u2008",
                                         "\u2009", "\u200A", "\u202F", "\u205F", "\u3000"};
    bool is_visible_ascii = text->length > 0 && text->bytes[0] > ' ' && text->bytes[0] <= '~';

    for (size_t i = 0; !is_visible_ascii && i < sizeof spaces / sizeof *spaces; i++) {
        if (text_skip(text, spaces[i])) {
            return true;
        }
    }
    return false;
}

/* True if the text ends at byte `at`, or has a space there. */
static inline bool typed_ends_word(struct text text, size_t at)
{
    return at == text.length || typed_skip_space(&(struct text){text.bytes + at, text.length - at});
}

/* Like text_trim, for all kinds of spaces. */
static inline struct text typed_trim(struct text text)
{
    text = text_trim(text);
    while (typed_skip_space(&text)) {
    }
    for (size_t at = text.length; at-- > 0;) {
        bool is_continuation = ((unsigned char)text.bytes[at] & 0xC0) == 0x80;
        struct text last = {text.bytes + at, text.length - at};
        if (typed_skip_space(&last) && last.length == 0) {
            text.length = at;
        } else if (!is_continuation) {
            break;
        }
    }
    return text_trim(text);
}

/* Returns the first word. `rest` becomes the trimmed text after it. */
static inline struct text typed_take_word(struct text *rest)
{
    struct text text = typed_trim(*rest);
    size_t length = 0;

    while (!typed_ends_word(text, length)) {
        length++;
    }
    *rest = typed_trim((struct text){text.bytes + length, text.length - length});
    return (struct text){text.bytes, length};
}

#endif
