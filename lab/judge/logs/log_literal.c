#include "lab/judge/logs/log_literal.h"

#include "common/json/json.h"

#include <ctype.h>

/* Converts the escape sequence of a backslash and `letter`. */
static void convert_escape(struct buffer *json, char letter)
{
    if (letter == 'x') {
        buffer_add_string(json, "\\u00");
        return;
    }
    if (letter != '\'') {
        buffer_add_char(json, '\\');
    }
    buffer_add_char(json, letter);
}

/* Converts the string whose opening quote is at `c`. Returns the position behind it. */
static const char *convert_string(struct buffer *json, const char *c, const char *end)
{
    char quote = *c++;

    buffer_add_char(json, '"');
    for (; c < end && *c != quote; c++) {
        if (*c == '\\' && c + 1 < end) {
            c++;
            convert_escape(json, *c);
        } else {
            if (*c == '"') {
                buffer_add_char(json, '\\');
            }
            buffer_add_char(json, *c);
        }
    }
    if (c >= end) { /* the string stays open, so that the JSON is invalid too */
        return end;
    }
    buffer_add_char(json, '"');
    return c + 1;
}

/* True if `c` belongs to the current word. A `numeric` word may be a number or a date, and so may contain
 * punctuation. */
static bool continues_word(char c, bool numeric)
{
    bool is_of_number = c != '\0' && strchr(".:+-", c) != nullptr;

    return isalnum((unsigned char)c) || c == '_' || (numeric && is_of_number);
}

/* Converts the unquoted name, constant, number or date at `c`. Returns the position behind it. */
static const char *convert_word(struct buffer *json, const char *c, const char *end)
{
    struct text word = {c, 0};
    bool numeric = isdigit((unsigned char)*c);

    while (c < end && continues_word(*c, numeric)) {
        c++;
        word.length++;
    }
    if (text_is(word, "UUID") && end - c > 1 && *c == '(') { /* Python's UUID('…') */
        c = convert_string(json, c + 1, end);
        return c < end ? c + 1 : end;
    }
    if ((c < end && *c == ':') || memchr(word.bytes, ':', word.length) != nullptr) {
        json_write_string(json, word);
    } else if (text_is_one_of(word, "None undefined")) {
        buffer_add_string(json, "null");
    } else {
        buffer_add_char(json, (char)tolower((unsigned char)word.bytes[0])); /* True, False */
        buffer_add(json, word.bytes + 1, word.length - 1);
    }
    return c;
}

struct text log_literal_to_json(struct buffer *json, struct text literal)
{
    const char *end = literal.bytes + literal.length;

    buffer_clear(json);
    for (const char *c = literal.bytes; c < end;) {
        if (*c == '"' || *c == '\'' || *c == '`') {
            c = convert_string(json, c, end);
        } else if (isalnum((unsigned char)*c) || *c == '_') {
            c = convert_word(json, c, end);
        } else {
            buffer_add_char(json, *c++);
        }
    }
    return buffer_text(json);
}
