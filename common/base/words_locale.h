/* The part of words.h that needs no gettext: the choice of the language, and words_number. */
#ifndef ORDEM_WORDS_LOCALE_H
#define ORDEM_WORDS_LOCALE_H

/* True if LANGUAGE, LC_ALL, LC_MESSAGES or LANG requests Portuguese. `usual` is the locale, such as "C", for
 * a user who has set none. */
bool words_want_portuguese(const char *usual);

#endif
