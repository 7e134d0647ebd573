#include "course/engine/exercise/settings_reader.h"

#include "common/json/json.h"

#define KEY_MAX 40

const char *settings_string(struct text text)
{
    return symbol_of(text)->string;
}

const char *settings_quote(struct text word)
{
    return settings_string(text_cut(word, KEY_MAX));
}

int settings_read_number(struct settings_reader *reader, struct text word, int least, int most, int *number)
{
    int64_t value;

    if (!text_to_int(word, least, most, &value)) {
        return error_set(reader->error, ERROR_CONFIG, "\"%s\" is not a number from %d to %d",
                         settings_quote(word), least, most);
    }
    *number = (int)value;
    return 0;
}

int settings_refuse_form(struct settings_reader *reader, const char *example)
{
    return error_set(reader->error, ERROR_CONFIG, "this line must look like: %s", example);
}

int settings_refuse_more(struct settings_reader *reader, int most)
{
    return error_set(reader->error, ERROR_CONFIG, "there are too many of these: at most %d", most);
}

int settings_check_key(struct settings_reader *reader, struct text key, bool is_known)
{
    if (!text_is_name(key, KEY_MAX, "-_")) {
        return error_set(reader->error, ERROR_CONFIG,
                         "\"%s\" is no name: use letters without accents, digits and hyphens",
                         settings_quote(key));
    }
    if (is_known) {
        return error_set(reader->error, ERROR_CONFIG, "%s is defined twice", settings_quote(key));
    }
    return 0;
}

struct wording settings_read_wording(struct text text, struct text fallback)
{
    struct text english = text_trim(text_take(&text, '|'));
    struct text portuguese = text_trim(text);

    if (english.length == 0) {
        english = fallback;
    }
    return (struct wording){settings_string(english),
                            settings_string(portuguese.length > 0 ? portuguese : english)};
}

void settings_add_literal(struct buffer *out, struct text word)
{
    int64_t number;

    if (text_to_int(word, INT32_MIN, INT32_MAX, &number)) {
        buffer_add_int(out, number);
    } else if (text_is_one_of(word, "true false null")) {
        buffer_add_text(out, word);
    } else {
        json_write_string(out, word);
    }
}
