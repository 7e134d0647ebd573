#include "lab/plan/rule_source.h"

#include "common/system/path.h"

#include <fnmatch.h>

enum rule_language rule_source_language(const char *path)
{
    static const char *const patterns[] = {[RULE_IN_C] = "?*.c",
                                           [RULE_IN_PYTHON] = "?*.py",
                                           [RULE_IN_JAVA] = "?*.java"};

    for (enum rule_language language = RULE_IN_C; language <= RULE_IN_JAVA; language++) {
        if (fnmatch(patterns[language], basename(path), FNM_CASEFOLD) == 0) {
            return language;
        }
    }
    return RULE_IN_NO_LANGUAGE;
}

struct text rule_source_stem(const char *path)
{
    const char *name = basename(path);
    const char *dot = strrchr(name, '.');

    return dot != nullptr ? (struct text){name, (size_t)(dot - name)} : text_of(name);
}

/* `message` follows FILE:LINE:, and may begin with a column. Its first field is the kind, such as "fatal
 * error", the Portuguese "erro", or Python's "SyntaxError". */
static bool is_error(struct text message)
{
    struct text kind = text_take(&message, ':');
    int64_t column;

    if (text_to_int(kind, 0, INT32_MAX, &column)) {
        kind = text_take(&message, ':');
    }
    return text_contains(kind, text_of("erro")) || text_contains(kind, text_of("Error"));
}

struct text rule_source_find_error(struct text output)
{
    while (output.length > 0) {
        struct text line = text_take(&output, '\n');
        struct text rest = line;
        char file[PATH_MAX];
        int64_t number;

        text_copy(file, sizeof file, text_take(&rest, ':'));
        if (rule_source_language(file) != RULE_IN_NO_LANGUAGE &&
            text_to_int(text_take(&rest, ':'), 0, INT32_MAX, &number) && is_error(rest)) {
            size_t folder_length = (size_t)(basename(file) - file);
            return (struct text){line.bytes + folder_length, line.length - folder_length};
        }
    }
    return text_of("");
}
