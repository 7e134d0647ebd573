#include "common/system/path.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

char *path_format(char path[PATH_MAX], const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    bool is_cut = vsnprintf(path, PATH_MAX, format, arguments) >= PATH_MAX;
    va_end(arguments);
    if (is_cut) {
        for (char *slash = strchr(path, '/'); slash != nullptr; slash = strchr(slash, '/')) {
            *slash = '_';
        }
    }
    return path;
}

const char *path_name(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash != nullptr ? slash + 1 : path;
}

char *path_folder(char folder[PATH_MAX], const char *path)
{
    const char *slash = strrchr(path, '/');

    if (slash == nullptr) {
        return path_format(folder, ".");
    }
    return path_format(folder, "%.*s", slash > path ? (int)(slash - path) : 1, path);
}

#ifdef _WIN32
/* Both cmd and PowerShell know double quotes, and no file name on Windows contains one. */
void argument_quote(const char *argument, struct buffer *out)
{
    bool is_plain = argument[0] != '\0' && strpbrk(argument, " \t'$`&;,|<>(){}#@^") == nullptr;

    buffer_add_format(out, is_plain ? "%s" : "\"%s\"", argument);
}
#else
void argument_quote(const char *argument, struct buffer *out)
{
    bool is_plain = argument[0] != '\0' && strpbrk(argument, " \t\n'\"\\$`&;|<>()*?[#~!{") == nullptr;
    const char *quote = is_plain ? "" : "'";

    buffer_add_string(out, quote);
    for (const char *at = argument; *at != '\0'; at++) {
        if (*at == '\'') {
            buffer_add_string(out, "'\\''");
        } else {
            buffer_add_char(out, *at);
        }
    }
    buffer_add_string(out, quote);
}
#endif
