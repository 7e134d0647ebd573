#include "course/engine/base/source_text.h"

#include "common/system/file.h"
#include "lab/base/encoding.h"

#include <stdlib.h>

int source_read(const char *path, size_t most, struct buffer *out)
{
    int number = file_read(path, most, out);
    char *converted = utf8_from((struct text){buffer_string(out), out->length});

    buffer_clear(out);
    for (const char *at = converted; *at != '\0'; at++) {
        if (*at != '\r') {
            buffer_add_char(out, *at);
        } else if (at[1] != '\n') {
            buffer_add_char(out, '\n');
        }
    }
    free(converted);
    return number;
}

struct text source_take_word(struct text *rest)
{
    size_t length = 0;

    *rest = text_trim(*rest);
    while (length < rest->length && rest->bytes[length] != ' ' && rest->bytes[length] != '\t') {
        length++;
    }
    struct text word = {rest->bytes, length};
    *rest = text_trim((struct text){rest->bytes + length, rest->length - length});
    return word;
}

bool source_take_if(struct text *rest, const char *word)
{
    struct text after = *rest;
    bool matches = text_is(source_take_word(&after), word);

    if (matches) {
        *rest = after;
    }
    return matches;
}
