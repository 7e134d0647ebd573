/* Compares names as people and upload forms spell them. All texts are UTF-8. */
#ifndef ORDEM_SPELLING_H
#define ORDEM_SPELLING_H

#define SPELLING_MAX 256

/* A name in lower case, without accents and punctuation. */
struct spelling {
    char words[SPELLING_MAX]; /* "João D'Ávila" is "joao davila" */

    /* The same without spaces, except between digits: "grupo1-1" and "grupo11" stay different. */
    char letters[SPELLING_MAX];
};

struct spelling spelling_of(const char *name);

/* True if the names have the same letters, and at least one. */
bool spelling_equal(const struct spelling *a, const struct spelling *b);
bool names_equal(const char *a, const char *b);

/* True for "Lima, Ana" and "Ana Lima". */
bool spelling_has_same_words(const struct spelling *a, const struct spelling *b);

/* True if `whole` is `name` with words that cannot belong to another person's name: "ana_final" or
 * "tp1-ana", but not "ana_paula". */
bool spelling_is_decorated(const struct spelling *whole, const struct spelling *name);

/* True if `other` contains a word of `name` that has three or more letters, or is a word's beginning. */
bool spelling_resembles(const struct spelling *other, const struct spelling *name);

#endif
