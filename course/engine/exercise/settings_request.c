#include "course/engine/exercise/settings_request.h"

#include "course/engine/base/source_text.h"

#define EXAMPLE_OF_CYCLE "client 4 at any: deposit amount=$cycle(10|7|130)"
#define EXAMPLE_OF_EACH  "finally read key=$each(x|y)"

/* What follows "$cycle" or "$each": (VALUE|VALUE…) */
static int read_values(struct settings_reader *reader, struct text rest, struct request_field *field)
{
    bool is_valid = text_skip(&rest, "(") && rest.length > 0 && rest.bytes[rest.length - 1] == ')';
    struct text values = text_take(&rest, ')');
    struct buffer literals = {};

    for (; is_valid && values.length > 0; field->literal_count++) {
        struct text word = text_take(&values, '|');
        is_valid = word.length > 0 && word.bytes[0] != '$';
        settings_add_literal(&literals, word);
        buffer_add_char(&literals, '\n');
    }
    field->literals = symbol_take(&literals)->string;
    if (!is_valid || field->literal_count == 0 || rest.length > 0) {
        return settings_refuse_form(reader, field->kind == FIELD_EACH ? EXAMPLE_OF_EACH : EXAMPLE_OF_CYCLE);
    }
    return 0;
}

static int read_field(struct settings_reader *reader, struct text word, struct request_field *field)
{
    static const char *const variables[] = {[FIELD_UNIQUE] = "$unique",
                                            [FIELD_NUMBER] = "$number",
                                            [FIELD_POWER] = "$power",
                                            [FIELD_OTHER] = "$other",
                                            [FIELD_RUNNING] = "$running"};
    struct text value = word;
    struct text name = text_take(&value, '=');
    struct buffer literal = {};

    if (name.length == 0 || value.length == 0) {
        return error_set(reader->error, ERROR_CONFIG, "\"%s\" must be NAME=VALUE", settings_quote(word));
    }
    field->name = settings_string(name);
    for (size_t kind = FIELD_UNIQUE; kind < COUNT_OF(variables); kind++) {
        if (text_is(value, variables[kind])) {
            field->kind = kind;
            return 0;
        }
    }
    if (text_skip(&value, "$cycle")) {
        return read_values(reader, value, field);
    }
    if (text_skip(&value, "$each")) {
        field->kind = FIELD_EACH;
        return read_values(reader, value, field);
    }
    if (value.bytes[0] == '$') {
        return error_set(reader->error, ERROR_CONFIG,
                         "%s is unknown: use $unique, $number, $power, $cycle, $each, $other or $running",
                         settings_quote(value));
    }
    settings_add_literal(&literal, value);
    field->literals = symbol_take(&literal)->string;
    field->literal_count = 1;
    return 0;
}

int settings_read_request(struct settings_reader *reader, struct text rest, struct request_form *form)
{
    struct text type = source_take_word(&rest);

    if (settings_check_key(reader, type, false) != 0) {
        return ERROR_CONFIG;
    }
    *form = (struct request_form){.type = symbol_of(type), .variants = 1};
    while (rest.length > 0) {
        if (form->field_count == FIELDS_MAX) {
            return settings_refuse_more(reader, FIELDS_MAX);
        }
        struct request_field *field = &form->fields[form->field_count++];
        if (read_field(reader, source_take_word(&rest), field) != 0) {
            return ERROR_CONFIG;
        }
        if (field->kind == FIELD_EACH && (form != &reader->level->finally || form->variants > 1)) {
            return error_set(reader->error, ERROR_CONFIG, "$each may stand only once, in a finally line");
        }
        form->variants = field->kind == FIELD_EACH ? field->literal_count : form->variants;
        form->names_other = form->names_other || field->kind == FIELD_OTHER;
        form->has_unique = form->has_unique || field->kind == FIELD_UNIQUE;
    }
    return 0;
}

int settings_read_script(struct settings_reader *reader, struct text rest, struct exercise_client *client)
{
    while (rest.length > 0) {
        struct text words = text_take(&rest, ',');
        if (client->length == SCRIPT_MAX) {
            return settings_refuse_more(reader, SCRIPT_MAX);
        }
        struct script_item *item = &client->script[client->length++];
        if (source_take_if(&words, "await")) {
            item->awaited = symbol_of(words);
            if (settings_check_key(reader, words, false) != 0) {
                return ERROR_CONFIG;
            }
        } else if (settings_read_request(reader, words, &item->request) != 0) {
            return ERROR_CONFIG;
        }
    }
    if (client->script[0].request.type == nullptr) {
        return error_set(reader->error, ERROR_CONFIG, "a client must begin with a request");
    }
    return 0;
}
