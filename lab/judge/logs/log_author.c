#include "lab/judge/logs/log_author.h"

#include <ctype.h>
#include <sys/param.h>

/* ---- words ---- */

static bool is_in_word(char c)
{
    return isalnum((unsigned char)c) || c == '_' || c == '-' || (unsigned char)c >= 0x80;
}

/* Takes the next word from `rest`. The word is empty at the end of the line. */
static struct text take_word(struct text *rest)
{
    const char *end = rest->bytes + rest->length;
    const char *start = rest->bytes;

    while (start < end && !is_in_word(*start)) {
        start++;
    }
    const char *after = start;
    while (after < end && is_in_word(*after)) {
        after++;
    }
    *rest = (struct text){after, (size_t)(end - after)};
    return (struct text){start, (size_t)(after - start)};
}

static bool is_number(struct text word)
{
    int64_t ignored;

    return text_to_int(word, 0, INT64_MAX, &ignored);
}

/* The last `most` bytes of the line in front of `name`. */
static struct text text_before(struct text line, struct text name, size_t most)
{
    size_t length = MIN(most, (size_t)(name.bytes - line.bytes));

    return (struct text){name.bytes - length, length};
}

/* ---- the place of a node's name ---- */

/* How many characters in front of a name must match. A name that is a number needs more, because lines have
 * many other numbers. */
static size_t context_length(const struct name_place *place)
{
    return place->is_number ? sizeof place->before - 1 : 1;
}

struct name_place name_place_of(struct text line, struct text node)
{
    struct name_place place = {.is_number = is_number(node)};

    text_copy(place.before, sizeof place.before, text_before(line, node, context_length(&place)));
    for (unsigned number = 1; line.length > 0 && line.bytes <= node.bytes; number++) {
        struct text word = take_word(&line);
        if (word.bytes <= node.bytes && word.bytes + word.length == node.bytes + node.length) {
            place.word = number;
            place.offset = (size_t)(node.bytes - word.bytes);
        }
    }
    return place;
}

struct text name_place_read(const struct name_place *place, struct text line)
{
    struct text rest = line;
    struct text word = {};

    for (unsigned number = 1; line.length > 0 && number <= place->word; number++) {
        word = take_word(&rest);
    }
    if (word.length <= place->offset) {
        return (struct text){};
    }
    struct text name = {word.bytes + place->offset, word.length - place->offset};
    bool has_context = text_is(text_before(line, name, context_length(place)), place->before);
    return has_context && is_number(name) == place->is_number ? name : (struct text){};
}

bool name_place_is_marked(const struct name_place *place)
{
    return place->is_number || strpbrk(place->before, "[(<=") != nullptr;
}

/* ---- Compose's prefix ---- */

struct text log_find_container(struct text line)
{
    /* Some loggers put the time or the level in front of a bar. Compose's names are in lower case. */
    if (line.length == 0 || !islower((unsigned char)line.bytes[0])) {
        return (struct text){};
    }
    struct text name = take_word(&line);
    bool is_padded = text_skip(&line, " ");
    line = text_trim(line);
    return is_padded && text_skip(&line, "|") ? name : (struct text){};
}
