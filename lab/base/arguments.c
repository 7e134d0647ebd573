#include "lab/base/arguments.h"

#include "common/memory.h"

#include <stdlib.h>

void arguments_add(struct arguments *list, const char *const *more)
{
    for (; more != NULL && *more != NULL; more++) {
        list->items = memory_grow(list->items, &list->capacity, list->count + 2, sizeof *list->items);
        list->items[list->count++] = memory_copy_text(*more, strlen(*more));
        list->items[list->count] = NULL;
    }
}

#ifdef _WIN32
/* Both cmd and PowerShell know double quotes, and no file name on Windows contains one. */
void argument_quote(const char *argument, struct buffer *out)
{
    bool is_plain = argument[0] != '\0' && strpbrk(argument, " \t'$`&;,|<>(){}#@^") == NULL;

    buffer_add_format(out, is_plain ? "%s" : "\"%s\"", argument);
}
#else
void argument_quote(const char *argument, struct buffer *out)
{
    bool is_plain = argument[0] != '\0' && strpbrk(argument, " \t\n'\"\\$`&;|<>()*?[#~!{") == NULL;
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

void arguments_free(struct arguments *list)
{
    for (size_t i = 0; i < list->count; i++) {
        free((char *)list->items[i]);
    }
    free(list->items);
    *list = (struct arguments){0};
}
