#include "course/engine/program/language.h"

#include "course/engine/exercise/installation.h"
#include "course/engine/system/platform.h"
#include "course/engine/system/system.h"
#include "lab/base/program_image.h"

#include <ctype.h>

static const struct {
    const char *title, *folder, *endings;
    const char *programs[3]; /* that must be installed */
    const char *installation;
} languages[] = {
    [LANGUAGE_PYTHON] = {"Python", "python", "py", {"python3"}, PLATFORM_INSTALL_PYTHON},
    [LANGUAGE_JAVA] = {"Java", "java", "java", {"javac", "java"}, PLATFORM_INSTALL_JAVA},
    [LANGUAGE_JAVASCRIPT] = {"JavaScript", "javascript", "js cjs mjs", {"node"}, PLATFORM_INSTALL_JAVASCRIPT},
    [LANGUAGE_C] = {"C", "c", "c h", {"cc"}, PLATFORM_INSTALL_C},
    [LANGUAGE_UNKNOWN] = {"?", "other"},
};

char *language_lower_ending(char *path)
{
    for (char *at = strrchr(path, '.'); at != nullptr && *at != '\0'; at++) {
        *at = (char)tolower((unsigned char)*at);
    }
    return path;
}

enum language language_of(const char *path)
{
    const char *point = strrchr(language_lower_ending(PATH_OF("%s", path)), '.');

    for (size_t language = 0; point != nullptr && language < LANGUAGE_UNKNOWN; language++) {
        if (text_is_one_of(text_of(point + 1), languages[language].endings)) {
            return language;
        }
    }
    return LANGUAGE_UNKNOWN;
}

const char *language_title(enum language language)
{
    return languages[language].title;
}

const char *language_folder(enum language language)
{
    return languages[language].folder;
}

const char *const *language_programs(enum language language)
{
    return languages[language].programs;
}

static void refuse_missing(enum language language, const char *program, struct fatal_error *fatal_error)
{
    struct error *error = fatal_error_blame(fatal_error, BLAME_MACHINE);

    if (!program_is_missing_in_image(program, error)) {
        error_set(error, ERROR_PROCESS, "a solution in %s needs the program %s, which is not installed",
                  languages[language].title, program);
        installation_advise(error, languages[language].installation);
    }
}

bool language_is_installed(enum language language, struct fatal_error *fatal_error)
{
    if (language == LANGUAGE_C && !PLATFORM_IS_LINUX) {
        error_set(fatal_error_blame(fatal_error, BLAME_MACHINE), ERROR_PROCESS,
                  "a solution in C needs Linux: use Docker or WSL, as README.md describes");
        return false;
    }
    for (const char *const *program = languages[language].programs; *program != nullptr; program++) {
        if (!system_has_command(*program)) {
            refuse_missing(language, *program, fatal_error);
            return false;
        }
    }
    return true;
}
