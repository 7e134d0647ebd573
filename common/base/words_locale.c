#include "common/base/words_locale.h"

#include "common/base/text.h"
#include "common/base/words.h"

#include <stdio.h>
#include <stdlib.h>

/* "pt", "pt_BR", "pt_BR.UTF-8" and "pt@x" are Portuguese, "ptx" is not. */
static bool is_language(const char *name, const char *language)
{
    size_t length = strlen(language);
    return strncmp(name, language, length) == 0 && strchr("_.@:", name[length]) != nullptr;
}

/* The first of these variables that is set and not empty names the locale of messages. Returns "" if
 * there is none. */
static const char *find_locale(void)
{
    static const char *const variables[] = {"LC_ALL", "LC_MESSAGES", "LANG"};

    for (size_t i = 0; i < COUNT_OF(variables); i++) {
        const char *locale = getenv(variables[i]);
        if (locale != nullptr && locale[0] != '\0') {
            return locale;
        }
    }
    return "";
}

/* LANGUAGE is a list in order of preference. A script that sets the locale C or POSIX expects English, so
 * these two override it. C.UTF-8 does not: it is the default of many containers. */
bool words_want_portuguese(const char *usual)
{
    const char *locale = find_locale();
    const char *languages = getenv("LANGUAGE");

    if (strcmp(locale, "C") == 0 || strcmp(locale, "POSIX") == 0) {
        return false;
    }
    while (languages != nullptr && *languages != '\0') {
        if (is_language(languages, "pt")) {
            return true;
        }
        if (is_language(languages, "en")) {
            return false;
        }
        const char *colon = strchr(languages, ':');
        languages = colon != nullptr ? colon + 1 : nullptr;
    }
    return is_language(locale[0] != '\0' ? locale : usual, "pt");
}

const char *words_number(char room[WORDS_NUMBER_MAX], double value, int decimals)
{
    snprintf(room, WORDS_NUMBER_MAX, "%.*f", decimals, value);
    char *point = strchr(room, '.');
    if (point != nullptr && words_are_portuguese()) {
        *point = ',';
    }
    return room;
}
