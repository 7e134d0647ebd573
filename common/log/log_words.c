#include "common/log/log_words.h"

#include "common/base/sentence.h"
#include "common/base/words.h"
#include "common/system/file.h"

#define CATALOGUE_MAX (8 * 1024 * 1024) /* bytes */
#define CAUSE         ": "              /* joins a sentence and its cause, as in error_because */

/* ---- the catalogue ---- */

/* gettext cannot list its texts, so this module reads the file itself. Offsets of numbers in its head: */
enum { MO_COUNT = 8, MO_TABLE = 12 };

/* Returns 0 beyond the end of a damaged file. */
static size_t number_at(const struct buffer *catalogue, size_t offset)
{
    uint32_t number = 0;

    if (offset + sizeof number <= catalogue->length) {
        memcpy(&number, catalogue->bytes + offset, sizeof number);
    }
    return number;
}

/* Returns nullptr after the last text. The table has a length and an offset for each. */
static const char *text_at(size_t index)
{
    static struct buffer catalogue; /* lives until the program exits */

    if (catalogue.length == 0) {
        (void)file_read(words_catalogue(), CATALOGUE_MAX, &catalogue);
    }
    size_t offset =
        number_at(&catalogue, number_at(&catalogue, MO_TABLE) + (2 * index + 1) * sizeof(uint32_t));
    bool exists = index < number_at(&catalogue, MO_COUNT) && offset > 0 && offset < catalogue.length;
    return exists ? buffer_string(&catalogue) + offset : nullptr;
}

/* ---- translating ---- */

/* Returns the format that explains most of the sentence, or nullptr. It must explain at least a word or two:
 * a format such as "%s of %s" would match many sentences by chance. */
static const char *find_format(struct text sentence)
{
    const char *best = nullptr;
    size_t least_left = SIZE_MAX;
    const char *format;

    for (size_t i = 0; (format = text_at(i)) != nullptr; i++) {
        struct text holes[SENTENCE_HOLES_MAX] = {};
        if (sentence_find_holes(format, sentence, holes)) {
            size_t left = texts_length(holes, SENTENCE_HOLES_MAX);
            if (left < least_left && (left == 0 || sentence.length - left >= strlen(" answers"))) {
                best = format;
                least_left = left;
            }
        }
    }
    return best;
}

/* A hole with one word is a name or a number. Others may be sentences themselves, such as a cause. */
static void add_hole(struct buffer *out, struct text hole)
{
    if (text_contains(hole, text_of(" "))) {
        log_words_add(out, hole);
    } else {
        buffer_add_text(out, hole);
    }
}

/* Returns the length of the part before the cause: the longest one that has a format, else the shortest.
 * Returns 0 if the sentence has no cause. */
static size_t find_cause(struct text sentence)
{
    size_t length = 0;

    for (size_t at = 1; at + strlen(CAUSE) <= sentence.length; at++) {
        bool is_joint = memcmp(sentence.bytes + at, CAUSE, strlen(CAUSE)) == 0;
        if (is_joint && (length == 0 || find_format((struct text){sentence.bytes, at}) != nullptr)) {
            length = at;
        }
    }
    return length;
}

void log_words_add(struct buffer *out, struct text sentence)
{
    if (!words_are_portuguese()) {
        buffer_add_text(out, sentence);
        return;
    }
    const char *format = find_format(sentence);
    size_t length = format == nullptr ? find_cause(sentence) : 0;
    struct text holes[SENTENCE_HOLES_MAX] = {};

    if (format != nullptr) {
        (void)sentence_find_holes(format, sentence, holes);
        sentence_fill(_(format), holes, add_hole, out);
    } else if (length > 0) {
        holes[0] = (struct text){sentence.bytes, length};
        holes[1] =
            (struct text){sentence.bytes + length + strlen(CAUSE), sentence.length - length - strlen(CAUSE)};
        sentence_fill("%s" CAUSE "%s", holes, add_hole, out);
    } else {
        buffer_add_text(out, sentence);
    }
}
