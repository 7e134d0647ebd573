#include "course/grade/results/privacy.h"

#include "course/grade/base/files.h"
#include "course/grade/results/ledger.h"

#define LIST_MAX (1024 * 1024) /* bytes */

/* Appends a line to a file, unless the file has it already. */
static int add_line(const char *path, const char *line, struct error *error)
{
    struct buffer content = {};
    int code = 0;

    file_read(path, LIST_MAX, &content);
    struct text rest = buffer_text(&content);
    bool has_line = false;
    while (!has_line && rest.length > 0) {
        has_line = text_is(text_take(&rest, '\n'), line);
    }
    if (!has_line) {
        bool ends_in_line = content.length > 0 && content.bytes[content.length - 1] != '\n';
        buffer_add_format(&content, "%s%s\n", ends_in_line ? "\n" : "", line);
        code = path_write(path, buffer_text(&content), error);
    }
    buffer_free(&content);
    return code;
}

int privacy_ignore_results(const struct grading *grading, struct error *error)
{
    const char *path = PATH_OF("%s/.gitignore", grading->out);
    int code = path_exists(path) ? 0 : add_line(path, "/.gitignore", error);

    for (const char *const *name = LIST_OF(LEDGER_RESULTS, LEDGER_EARLIER); code == 0 && *name != nullptr;
         name++) {
        code = add_line(path, PATH_OF("/%s", *name), error);
    }
    return code;
}
