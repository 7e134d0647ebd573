/* words.h for macOS and Windows, whose C libraries have no gettext. It reads the same catalogue, a file in
 * the format MO of GNU gettext: a header, a sorted table of English texts, and a table of translations. */
#include "common/base/words.h"

#include "common/base/words_locale.h"
#include "course/engine/system/system.h"

#ifdef _WIN32
#include <windows.h>
#endif

#define CATALOGUE     "locale/pt_BR/LC_MESSAGES/ordem.mo"
#define CATALOGUE_MAX (4 * 1024 * 1024)

/* The header consists of numbers of four bytes. An entry of a table has two: a length and an offset. */
enum { MAGIC_AT = 0, COUNT_AT = 8, ORIGINALS_AT = 12, TRANSLATIONS_AT = 16, ENTRY_SIZE = 8 };
#define MAGIC 0x950412DEU

static struct buffer catalogue; /* empty unless words_open has chosen Portuguese */
static bool is_portuguese;

/* Returns 0 beyond the end of the file. */
static size_t number_at(size_t offset)
{
    uint32_t number = 0;

    if (offset + sizeof number <= catalogue.length) {
        memcpy(&number, catalogue.bytes + offset, sizeof number);
    }
    return number;
}

/* A NUL follows the text, and separates its singular from its plural. A damaged entry is empty. */
static struct text entry_of(size_t table_at, size_t index)
{
    size_t entry = number_at(table_at) + index * ENTRY_SIZE;
    size_t length = number_at(entry);
    size_t offset = number_at(entry + sizeof(uint32_t));
    bool is_valid = offset + length < catalogue.length && catalogue.bytes[offset + length] == '\0';

    return is_valid ? (struct text){catalogue.bytes + offset, length} : text_of("");
}

/* Returns an empty text if there is no translation. */
static struct text find_translation(const char *english)
{
    for (size_t low = 0, high = number_at(COUNT_AT); is_portuguese && low < high;) {
        size_t middle = low + (high - low) / 2;
        int order = strcmp(english, entry_of(ORIGINALS_AT, middle).bytes);
        if (order == 0) {
            return entry_of(TRANSLATIONS_AT, middle);
        }
        if (order < 0) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return text_of("");
}

char *gettext(const char *text)
{
    struct text translation = find_translation(text);

    return (char *)(translation.length > 0 ? translation.bytes : text);
}

/* Brazilian Portuguese uses the singular for 0, too. */
char *ngettext(const char *one, const char *many, unsigned long count)
{
    struct text forms = find_translation(one);
    struct text singular = text_take(&forms, '\0');

    if (forms.length == 0) {
        return (char *)(count == 1 ? one : many);
    }
    return (char *)(count > 1 ? forms.bytes : singular.bytes);
}

bool words_are_portuguese(void)
{
    return is_portuguese;
}

bool words_use_portuguese(bool wanted)
{
    bool was_portuguese = is_portuguese;

    is_portuguese = wanted && catalogue.length > 0;
    return was_portuguese;
}

/* A terminal of macOS sets LANG, but one of Windows does not. */
static const char *usual_locale(void)
{
#ifdef _WIN32
    return PRIMARYLANGID(GetUserDefaultUILanguage()) == LANG_PORTUGUESE ? "pt_BR" : "en";
#else
    return "C";
#endif
}

/* The program is in a handout's .ordem/build, at the top of a handout, or in a folder below build/. */
void words_open(void)
{
    static const char *const places[] = {".", ".ordem", ".."};
    char program[PATH_MAX];

    if (!words_want_portuguese(usual_locale()) || !system_program_path(program)) {
        return;
    }
    for (size_t i = 0; i < COUNT_OF(places) && number_at(MAGIC_AT) != MAGIC; i++) {
        file_read(PATH_OF("%s/%s/" CATALOGUE, FOLDER_OF(program), places[i]), CATALOGUE_MAX, &catalogue);
    }
    if (number_at(MAGIC_AT) != MAGIC) {
        buffer_free(&catalogue);
    }
    words_use_portuguese(true);
}
