#include "common/base/sentence.h"

#include "common/base/words.h"

#define HOLES_MAX 3

/* Returns true and fills `holes` if the text from `at` to `end` matches the pattern. Each hole is as short as
 * possible. */
static bool match(const char *pattern, const char *at, const char *end, struct text *holes)
{
    size_t length = strcspn(pattern, "%");

    if ((size_t)(end - at) < length || memcmp(at, pattern, length) != 0) {
        return false;
    }
    at += length;
    if (pattern[length] == '\0') {
        return at == end;
    }
    for (*holes = (struct text){at, 0}; holes->length <= (size_t)(end - at); holes->length++) {
        if (match(pattern + length + strlen("%s"), at + holes->length, end, holes + 1)) {
            return true;
        }
    }
    return false;
}

/* Appends the pattern, with the texts of `holes` in place of its %s. */
static void fill(const char *pattern, const struct text *holes, struct buffer *out)
{
    for (const char *hole = strstr(pattern, "%s"); hole != NULL; hole = strstr(pattern, "%s")) {
        buffer_add(out, pattern, (size_t)(hole - pattern));
        buffer_add_text(out, *holes++);
        pattern = hole + strlen("%s");
    }
    buffer_add_string(out, pattern);
}

bool sentence_matches(const char *pattern, struct text sentence)
{
    struct text holes[HOLES_MAX];

    return sentence.length > 0 && match(pattern, sentence.bytes, sentence.bytes + sentence.length, holes);
}

void sentence_reword(const char *pattern, const char *wording, struct text sentence, struct buffer *out)
{
    struct text holes[HOLES_MAX] = {0};

    (void)match(pattern, sentence.bytes, sentence.bytes + sentence.length, holes);
    fill(wording, holes, out);
}

void sentence_translate(const char *const *patterns, struct text sentence, struct buffer *out)
{
    for (; *patterns != NULL; patterns++) {
        if (sentence_matches(*patterns, sentence)) {
            sentence_reword(*patterns, gettext(*patterns), sentence, out);
            return;
        }
    }
    buffer_add_text(out, sentence);
}
