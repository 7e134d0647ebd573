/* Translation with gettext: English in the sources, Brazilian Portuguese in common/po/pt_BR.po. Log files,
 * wire formats and the names of fields and settings are never translated.
 *
 * Some functions, such as error_set, translate their arguments and need no mark; tools/words lists them.
 * `make words` updates common/po/pt_BR.po from the sources. */
#ifndef ORDEM_WORDS_H
#define ORDEM_WORDS_H

#include <stdbool.h>

#if __has_include(<libintl.h>)
#include <libintl.h>
#else /* a port of the engine defines them (course/engine/system/system.h) */
char *gettext(const char *text) __attribute__((format_arg(1)));
char *ngettext(const char *one, const char *many, unsigned long count)
    __attribute__((format_arg(1), format_arg(2)));
#endif

/* _() translates a text. N_() only marks a text, for example in a table, that _() translates later. */
#define _(text)  gettext(text)
#define N_(text) (text)

/* Selects Portuguese if LANGUAGE, LC_ALL, LC_MESSAGES or LANG requests it, else English. Characters are UTF-8
 * and numbers have C's format in every locale. program_start calls this function. */
void words_open(void);

/* Switches the language, for a server whose users read different ones. Returns the previous choice. */
bool words_use_portuguese(bool wanted);

/* True if _() translates into Portuguese now. */
bool words_are_portuguese(void);

/* Returns the path of the catalogue, while words_are_portuguese. */
const char *words_catalogue(void);

/* This variable names another program, whose catalogue is then used. */
#define WORDS_PROGRAM_VARIABLE "ORDEM_WORDS"

#define WORDS_NUMBER_MAX 32

/* Formats a number in the user's language: 2.5 in English, 2,5 in Portuguese. Returns `room`. */
const char *words_number(char room[WORDS_NUMBER_MAX], double value, int decimals);

#endif
