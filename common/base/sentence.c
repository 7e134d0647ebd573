#include "common/base/sentence.h"

#include "common/base/words.h"

/* Returns the rest of a pattern after its hole, such as %s or %.100s. */
static const char *skip_hole(const char *hole)
{
    const char *type = hole + 1 + strspn(hole + 1, "0123456789.*-lzh");

    return *type != '\0' ? type + 1 : type;
}

/* Each hole ends where the pattern's next words first occur. The last words must end the sentence. */
bool sentence_find_holes(const char *pattern, struct text sentence, struct text holes[SENTENCE_HOLES_MAX])
{
    size_t length = strcspn(pattern, "%");

    if (sentence.length == 0 || sentence.length < length || memcmp(sentence.bytes, pattern, length) != 0) {
        return false;
    }
    const char *at = sentence.bytes + length;
    const char *end = sentence.bytes + sentence.length;
    for (size_t i = 0; i < SENTENCE_HOLES_MAX && pattern[length] == '%'; i++) {
        pattern = skip_hole(pattern + length);
        length = strcspn(pattern, "%");
        const char *from = pattern[length] == '\0' && (size_t)(end - at) >= length ? end - length : at;
        const char *found = memmem(from, (size_t)(end - from), pattern, length);
        if (found == nullptr) {
            return false;
        }
        holes[i] = (struct text){at, (size_t)(found - at)};
        at = found + length;
    }
    return pattern[length] == '\0' && at == end;
}

bool sentence_matches(const char *pattern, struct text sentence)
{
    struct text holes[SENTENCE_HOLES_MAX];

    return sentence_find_holes(pattern, sentence, holes);
}

void sentence_fill(const char *pattern, const struct text holes[SENTENCE_HOLES_MAX],
                   void (*add_hole)(struct buffer *, struct text), struct buffer *out)
{
    for (size_t i = 0; i < SENTENCE_HOLES_MAX && strchr(pattern, '%') != nullptr; i++) {
        size_t length = strcspn(pattern, "%");
        buffer_add(out, pattern, length);
        add_hole(out, holes[i]);
        pattern = skip_hole(pattern + length);
    }
    buffer_add_string(out, pattern);
}

void sentence_reword(const char *pattern, const char *wording, struct text sentence, struct buffer *out)
{
    struct text holes[SENTENCE_HOLES_MAX] = {};

    (void)sentence_find_holes(pattern, sentence, holes);
    sentence_fill(wording, holes, buffer_add_text, out);
}

bool sentence_translate(const char *const *patterns, struct text sentence, struct buffer *out)
{
    for (; *patterns != nullptr; patterns++) {
        if (sentence_matches(*patterns, sentence)) {
            sentence_reword(*patterns, gettext(*patterns), sentence, out);
            return true;
        }
    }
    buffer_add_text(out, sentence);
    return false;
}
