#include "common/base/words.h"

#include "common/base/text.h"
#include "common/base/words_locale.h"
#include "common/system/program.h"

#include <libgen.h>
#include <limits.h>
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define DOMAIN    "ordem"
#define LANGUAGE  "pt_BR"
#define CATALOGUE "/" LANGUAGE "/LC_MESSAGES/" DOMAIN ".mo"

static bool is_portuguese; /* the catalogue is open */
static char catalogue[PATH_MAX + sizeof "/../share/locale" + sizeof CATALOGUE];

/* The catalogue is in `locale` beside a built program, or in `../share/locale` of an installed one. Programs
 * that `lab try` compiles use the lab's catalogue. */
static void bind_catalogue(void)
{
    static const char *const places[] = {"locale", "../share/locale"};
    const char *beside = getenv(WORDS_PROGRAM_VARIABLE);
    char program[PATH_MAX];

    if (realpath(beside != nullptr ? beside : PROGRAM_SELF, program) == nullptr) {
        return;
    }
    const char *folder = dirname(program);
    for (size_t i = 0; !is_portuguese && i < COUNT_OF(places); i++) {
        char place[PATH_MAX + sizeof "/../share/locale"];
        snprintf(place, sizeof place, "%s/%s", folder, places[i]);
        snprintf(catalogue, sizeof catalogue, "%s" CATALOGUE, place);
        bindtextdomain(DOMAIN, place);
        is_portuguese = access(catalogue, R_OK) == 0;
    }
    bind_textdomain_codeset(DOMAIN, "UTF-8");
    textdomain(DOMAIN);
}

/* Containers and many machines have no Portuguese locale, only C.UTF-8. With LANGUAGE, gettext translates in
 * any locale but C, and since glibc 2.40 in none whose name starts with "C." either. C_BR.UTF-8 is C.UTF-8
 * under another name: if a territory has no locale, glibc falls back to that of the language, here "C". */
bool words_use_portuguese(bool wanted)
{
    bool was_portuguese = is_portuguese;

    is_portuguese = false;
    setenv("LANGUAGE", wanted ? LANGUAGE : "en", 1);
    if (!wanted) {
        setlocale(LC_MESSAGES, "C");
    } else if (setlocale(LC_MESSAGES, LANGUAGE ".UTF-8") != nullptr ||
               setlocale(LC_MESSAGES, "C_BR.UTF-8") != nullptr) {
        bind_catalogue();
    }
    return was_portuguese;
}

bool words_are_portuguese(void)
{
    return is_portuguese;
}

const char *words_catalogue(void)
{
    return catalogue;
}

void words_open(void)
{
    setlocale(LC_CTYPE, "C.UTF-8");
    if (words_want_portuguese("C")) {
        words_use_portuguese(true);
    }
}
