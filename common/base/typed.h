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

/* Returns the first word, which a space or a tab ends. `rest` becomes the trimmed text after it. */
static inline struct text typed_take_word(struct text *rest)
{
    struct text text = text_trim(*rest);
    size_t length = 0;

    while (length < text.length && text.bytes[length] != ' ' && text.bytes[length] != '\t') {
        length++;
    }
    *rest = text_trim((struct text){text.bytes + length, text.length - length});
    return (struct text){text.bytes, length};
}

#endif
