#include "course/grade/base/spelling.h"

#include "common/base/text.h"

#include <ctype.h>

#define IGNORED     '\0'
#define YEAR_LENGTH 4

/* Words that students add to the name of a file. */
#define DECORATIONS                                                                                          \
    "final fixed new copy late version task homework hw assignment lab submission solution order rule "      \
    "corrigido corrigida novo nova copia atrasado versao tarefa trabalho trab tp ep atividade exercicio "    \
    "entrega solucao parte part v sd ordem main master"

/* Words that many names share. */
#define COMMON_WORDS "das dos del van von grupo group dupla equipe team participant participante"

/* Returns the next character in lower case and without its accent, ' ' for punctuation, or IGNORED. */
static char take_character(const unsigned char **at)
{
    /* U+00C0 to U+00DF, and their lower case */
    static const char latin[] = "aaaaaaaceeeeiiiidnooooo ouuuuyty";
    const unsigned char *bytes = (*at)++;

    if (bytes[0] == 0xC3 && bytes[1] != '\0') { /* a letter of Latin-1 */
        *at += 1;
        return latin[bytes[1] & 0x1F];
    }
    if (bytes[0] == 0xCC && bytes[1] != '\0') { /* a combining accent */
        *at += 1;
        return IGNORED;
    }
    if (bytes[0] == 0xC2 && bytes[1] != '\0') { /* a sign, such as a no-break space */
        *at += 1;
        return ' ';
    }
    if (bytes[0] == 0xE2 && bytes[1] == 0x80 && bytes[2] != '\0') { /* typographic punctuation */
        *at += 2;
        return bytes[2] == 0x99 ? IGNORED : ' '; /* U+2019 is the apostrophe */
    }
    if (bytes[0] >= 0x80 || isalnum(bytes[0])) {
        return (char)tolower(bytes[0]);
    }
    return bytes[0] == '\'' ? IGNORED : ' ';
}

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

struct spelling spelling_of(const char *name)
{
    struct spelling spelling = {};
    size_t words = 0;
    size_t letters = 0;
    bool after_space = false;

    for (const unsigned char *at = (const unsigned char *)name; *at != '\0' && words + 2 < SPELLING_MAX;) {
        char c = take_character(&at);
        if (c == ' ') {
            after_space = words > 0;
        } else if (c != IGNORED) {
            if (after_space) {
                spelling.words[words++] = ' ';
            }
            if (after_space && is_digit(c) && is_digit(spelling.letters[letters - 1])) {
                spelling.letters[letters++] = ' ';
            }
            spelling.words[words++] = c;
            spelling.letters[letters++] = c;
            after_space = false;
        }
    }
    return spelling;
}

bool spelling_equal(const struct spelling *a, const struct spelling *b)
{
    return a->letters[0] != '\0' && strcmp(a->letters, b->letters) == 0;
}

bool names_equal(const char *a, const char *b)
{
    struct spelling first = spelling_of(a);
    struct spelling second = spelling_of(b);

    return spelling_equal(&first, &second);
}

static bool has_all_words(const char *words, const char *wanted)
{
    for (struct text rest = text_of(wanted); rest.length > 0;) {
        if (!text_is_one_of(text_take(&rest, ' '), words)) {
            return false;
        }
    }
    return true;
}

bool spelling_has_same_words(const struct spelling *a, const struct spelling *b)
{
    return a->words[0] != '\0' && has_all_words(a->words, b->words) && has_all_words(b->words, a->words);
}

/* A decoration may end with a number, as "tp1". A number alone counts only if it is too long for the number
 * of a group or of a namesake. */
static bool are_decorations(struct text words)
{
    bool after_decoration = false;

    while (words.length > 0) {
        struct text word = text_take(&words, ' ');
        struct text stem = word;
        while (stem.length > 0 && is_digit(stem.bytes[stem.length - 1])) {
            stem.length--;
        }
        if (stem.length > 0 && !text_is_one_of(stem, DECORATIONS)) {
            return false;
        }
        if (stem.length == 0 && word.length < YEAR_LENGTH && !after_decoration) {
            return false;
        }
        after_decoration = true;
    }
    return true;
}

bool spelling_is_decorated(const struct spelling *whole, const struct spelling *name)
{
    size_t length = strlen(name->words);
    const char *start = length > 0 ? strstr(whole->words, name->words) : nullptr;

    if (start == nullptr) {
        return false;
    }
    bool starts_word = start == whole->words || start[-1] == ' ';
    bool ends_word = start[length] == '\0' || start[length] == ' ';
    struct text before = text_trim((struct text){whole->words, (size_t)(start - whole->words)});
    return starts_word && ends_word && are_decorations(before) &&
           are_decorations(text_trim(text_of(start + length)));
}

bool spelling_resembles(const struct spelling *other, const struct spelling *name)
{
    if (other->letters[0] != '\0' && strstr(name->letters, other->letters) == name->letters) {
        return true;
    }
    for (struct text rest = text_of(name->words); rest.length > 0;) {
        struct text word = text_take(&rest, ' ');
        bool is_distinctive = word.length >= 3 && !text_is_one_of(word, COMMON_WORDS);
        if (is_distinctive &&
            memmem(other->letters, strlen(other->letters), word.bytes, word.length) != nullptr) {
            return true;
        }
    }
    return false;
}
