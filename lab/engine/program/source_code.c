#include "lab/engine/program/source_code.h"

#include <ctype.h>

/* The end of the string that begins at `at`. A string that is not closed ends with its line. */
static const char *skip_string(const char *at)
{
    char quote = *at++;

    while (*at != '\0' && *at != quote && *at != '\n') {
        at += at[0] == '\\' && at[1] != '\0' ? 2 : 1;
    }
    return at + (*at == quote);
}

static const char *skip_past(const char *at, const char *end)
{
    const char *found = strstr(at, end);

    return found != NULL ? found + strlen(end) : at + strlen(at);
}

/* The end of the comment that begins at `at`; `at` if none does. Python's long strings count as comments. */
static const char *skip_comment(const char *at, enum language language)
{
    const char *line_comment = language == LANGUAGE_PYTHON ? "#" : "//";

    if (strncmp(at, line_comment, strlen(line_comment)) == 0) {
        return at + strcspn(at, "\n");
    }
    if (language != LANGUAGE_PYTHON && strncmp(at, "/*", 2) == 0) {
        return skip_past(at + 2, "*/");
    }
    return strncmp(at, "\"\"\"", 3) == 0 ? skip_past(at + 3, "\"\"\"") : at;
}

void source_remove_comments(struct source *source)
{
    for (const char *at = buffer_string(&source->content); *at != '\0';) {
        const char *end = skip_comment(at, source->language);
        if (end > at) {
            buffer_add_char(&source->code, ' ');
        } else {
            end = *at == '"' || *at == '\'' ? skip_string(at) : at + 1;
            buffer_add(&source->code, at, (size_t)(end - at));
        }
        at = end;
    }
    buffer_string(&source->code);
}

static bool is_word_byte(char byte)
{
    return isalnum((unsigned char)byte) || byte == '_' || (byte & 0x80) != 0;
}

struct text source_take_identifier(struct text *rest, const char *more)
{
    size_t start = 0;

    while (start < rest->length && !is_word_byte(rest->bytes[start])) {
        start++;
    }
    size_t end = start;
    while (end < rest->length && (is_word_byte(rest->bytes[end]) || strchr(more, rest->bytes[end]) != NULL)) {
        end++;
    }
    struct text word = {rest->bytes + start, end - start};
    *rest = (struct text){rest->bytes + end, rest->length - end};
    return word;
}

bool source_has_words(struct text code, const char *keywords, size_t distance, struct text name)
{
    size_t reach = 0;

    for (struct text word; (word = source_take_identifier(&code, "")).length > 0;) {
        if (reach > 0 && text_equal(word, name)) {
            return true;
        }
        if (text_is_one_of(word, keywords)) {
            reach = distance + 1;
        } else if (reach > 0) {
            reach--;
        }
    }
    return false;
}

bool source_extends(const struct source *source, struct text base)
{
    struct text code = buffer_text(&source->code);

    if (source->language != LANGUAGE_PYTHON) {
        return source_has_words(code, "extends", 2, base);
    }
    while (code.length > 0) {
        struct text bases = text_take(&code, '\n');
        struct text head = text_take(&bases, '(');
        if (text_skip(&head, "class ") && text_contains(bases, base)) {
            return true;
        }
    }
    return false;
}

bool source_defines_node(const struct source *source)
{
    if (source->language == LANGUAGE_C) {
        return source_has_words(buffer_text(&source->code), "include", 1, text_of("ordem"));
    }
    return source_extends(source, text_of("Node"));
}
