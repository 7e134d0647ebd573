#include "course/engine/base/body.h"

#include "common/json/json_scan.h"

struct text body_member(struct text json, const char *name)
{
    struct json_scan scan = json_scan_of(json);
    struct text member;
    struct text value;

    if (json_scan_enter(&scan, '{')) {
        while (json_scan_member(&scan, &member) && json_scan_skip(&scan, &value)) {
            if (text_is(member, name)) {
                return value;
            }
        }
    }
    return (struct text){};
}

static bool is_string(struct text json)
{
    return json.length >= 2 && json.bytes[0] == '"';
}

static struct text between_quotes(struct text string)
{
    return (struct text){string.bytes + 1, string.length - 2};
}

const struct symbol *body_string(struct text json)
{
    struct buffer decoded = {};

    if (!is_string(json)) {
        return nullptr;
    }
    if (memchr(json.bytes, '\\', json.length) == nullptr) {
        return symbol_of(between_quotes(json));
    }
    json_scan_decode(between_quotes(json), &decoded);
    return symbol_take(&decoded);
}

int body_items(struct text json, struct text *items, int most)
{
    struct json_scan scan = json_scan_of(json);
    struct text item;
    int count = 0;

    if (!json_scan_enter(&scan, '[')) {
        return -1;
    }
    for (; json_scan_item(&scan) && json_scan_skip(&scan, &item); count++) {
        if (count < most) {
            items[count] = item;
        }
    }
    return json_scan_end(&scan) ? count : -1;
}

/* ---- for people ---- */

void body_show_text(struct buffer *out, struct text text, size_t columns)
{
    struct buffer copy = {};

    for (size_t i = 0; i < text.length; i++) {
        bool is_blank = text.bytes[i] == '\0' || text.bytes[i] == '\t' || text.bytes[i] == '\n';
        buffer_add_char(&copy, is_blank ? ' ' : text.bytes[i]);
    }
    text_make_printable(buffer_string(&copy));
    struct text printable = text_of(copy.bytes);
    if (text_width(printable) > columns) {
        buffer_add_text(out, text_of_width(printable, columns - 1));
        buffer_add_string(out, "…");
    } else {
        buffer_add_text(out, printable);
    }
    buffer_free(&copy);
}

/* A single word needs no quotes. */
static void show_string(struct buffer *out, struct text json)
{
    struct text content = symbol_text(body_string(json));
    bool needs_quotes = content.length == 0 || memchr(content.bytes, ' ', content.length) != nullptr;

    buffer_add_string(out, needs_quotes ? "\"" : "");
    body_show_text(out, content, SIZE_MAX);
    buffer_add_string(out, needs_quotes ? "\"" : "");
}

static void show_value(struct buffer *out, struct text json);

/* Appends NAME=VALUE for each member except `omitted`, each after a space unless it is the `first`. */
static void show_members(struct buffer *out, struct text json, const char *omitted, bool first)
{
    struct json_scan scan = json_scan_of(json);
    struct text name;
    struct text value;

    json_scan_enter(&scan, '{');
    while (json_scan_member(&scan, &name) && json_scan_skip(&scan, &value)) {
        if (omitted != nullptr && text_is(name, omitted)) {
            continue;
        }
        buffer_add_string(out, first ? "" : " ");
        show_string(out, (struct text){name.bytes - 1, name.length + 2});
        buffer_add_char(out, '=');
        show_value(out, value);
        first = false;
    }
}

static void show_items(struct buffer *out, struct text json)
{
    struct json_scan scan = json_scan_of(json);
    struct text item;

    json_scan_enter(&scan, '[');
    for (const char *comma = ""; json_scan_item(&scan) && json_scan_skip(&scan, &item); comma = ",") {
        buffer_add_string(out, comma);
        show_value(out, item);
    }
}

/* A library wraps a value whose type JSON lacks: {"$":"tuple","value":[1,2]}. Returns the value in it. */
static struct text unwrap(struct text json)
{
    struct text rest = json;
    bool is_wrapped = text_skip(&rest, "{\"$\":") && body_member(json, "value").bytes != nullptr;

    return is_wrapped ? body_member(json, "value") : json;
}

static void show_value(struct buffer *out, struct text json)
{
    json = unwrap(json);
    if (is_string(json)) {
        show_string(out, json);
    } else if (json.bytes[0] == '[') {
        buffer_add_char(out, '[');
        show_items(out, json);
        buffer_add_char(out, ']');
    } else if (json.bytes[0] == '{') {
        buffer_add_char(out, '{');
        show_members(out, json, nullptr, true);
        buffer_add_char(out, '}');
    } else {
        buffer_add_text(out, json);
    }
}

void body_show(struct buffer *out, struct text json)
{
    json = unwrap(json);
    struct text type = body_member(json, "type");

    if (is_string(type)) {
        show_string(out, type);
        show_members(out, json, "type", false);
    } else if (json.bytes[0] == '{') {
        show_members(out, json, nullptr, true);
    } else {
        show_value(out, json);
    }
}

const char *body_shown(const struct symbol *json)
{
    struct buffer shown = {};

    body_show(&shown, symbol_text(json));
    return symbol_take(&shown)->string;
}

const char *body_shown_text(struct text text, size_t columns)
{
    struct buffer shown = {};

    body_show_text(&shown, text, columns);
    return symbol_take(&shown)->string;
}
