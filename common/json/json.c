#include "common/json/json.h"

#include "common/json/json_scan.h"
#include "common/memory.h"

#include <stdio.h>
#include <stdlib.h>

/* A member of a nested object, as written so far: `"name":value`. */
struct json_nested {
    size_t start, end; /* offsets into the text */
    size_t name_start; /* its decoded name, an offset into the names */
    size_t name_length;
    struct text name; /* only while the members are sorted: the names may move later */
};

/* ---- sorting the members of a nested object ---- */

static struct text nested_name(const struct buffer *names, const struct json_nested *member)
{
    return (struct text){names->bytes + member->name_start, member->name_length};
}

/* Orders by name, then by position in the input. */
static int nested_compare(const void *a, const void *b)
{
    const struct json_nested *first = a;
    const struct json_nested *second = b;
    int order = text_compare(first->name, second->name);

    if (order != 0) {
        return order;
    }
    return (first->start > second->start) - (first->start < second->start);
}

/* Ordem's own messages are already sorted. */
static bool are_sorted(const struct buffer *names, const struct json_nested *members, size_t count)
{
    for (size_t i = 1; i < count; i++) {
        if (text_compare(nested_name(names, &members[i - 1]), nested_name(names, &members[i])) >= 0) {
            return false;
        }
    }
    return true;
}

/* Rewrites the members after `start`, sorted and without duplicate names. */
static void sort_members(struct json_object *object, size_t start, size_t first)
{
    if (object->nested_count == first) {
        return; /* an empty object; `nested` may be nullptr */
    }
    struct json_nested *members = object->nested + first;
    struct buffer *names = &object->names;
    size_t count = object->nested_count - first;

    if (are_sorted(names, members, count)) {
        return;
    }
    for (size_t i = 0; i < count; i++) {
        members[i].name = nested_name(names, &members[i]);
    }
    qsort(members, count, sizeof *members, nested_compare);
    buffer_clear(&object->scratch);
    for (size_t i = 0; i < count; i++) {
        bool repeated = i + 1 < count && text_equal(members[i].name, members[i + 1].name);
        if (!repeated) {
            buffer_add_string(&object->scratch, object->scratch.length > 0 ? "," : "");
            buffer_add(&object->scratch, object->text.bytes + members[i].start,
                       members[i].end - members[i].start);
        }
    }
    object->text.length = start;
    buffer_add_text(&object->text, buffer_text(&object->scratch));
}

/* ---- nested values ---- */

static void add_value(struct json_object *object, struct json_scan *scan);

static void enter(struct json_object *object, struct json_scan *scan, char bracket)
{
    json_scan_enter(scan, bracket);
    buffer_add_char(&object->text, bracket);
    size_t depth = scan->depth - 1; /* the outer object does not count */
    if (depth > object->deepest) {
        object->deepest = depth;
    }
}

static void add_array(struct json_object *object, struct json_scan *scan)
{
    const char *separator = "";

    enter(object, scan, '[');
    while (json_scan_item(scan)) {
        buffer_add_string(&object->text, separator);
        add_value(object, scan);
        separator = ",";
    }
    buffer_add_char(&object->text, ']');
}

static void add_member(struct json_object *object, struct json_scan *scan, struct text name)
{
    size_t place = object->nested_count;
    struct json_nested *member = memory_add(object->nested, object->nested_count, object->nested_capacity);

    member->start = object->text.length;
    member->name_start = object->names.length;
    json_scan_decode(name, &object->names);
    member->name_length = object->names.length - member->name_start;
    buffer_add_char(&object->names, '\0'); /* gives an empty name a valid address */
    json_write_string(&object->text, nested_name(&object->names, member));
    buffer_add_char(&object->text, ':');
    add_value(object, scan);
    object->nested[place].end = object->text.length; /* the members may have moved */
}

static void add_object(struct json_object *object, struct json_scan *scan)
{
    size_t first = object->nested_count;
    size_t names_before = object->names.length;
    struct text name;

    enter(object, scan, '{');
    size_t start = object->text.length;
    while (json_scan_member(scan, &name)) {
        buffer_add_string(&object->text, object->nested_count > first ? "," : "");
        add_member(object, scan, name);
    }
    sort_members(object, start, first);
    object->nested_count = first;
    object->names.length = names_before;
    buffer_add_char(&object->text, '}');
}

/* `written` includes the quotes. */
static void add_string(struct json_object *object, struct text written)
{
    struct text inside = {written.bytes + 1, written.length - 2};

    if (text_plain_length(inside) == inside.length) {
        buffer_add_text(&object->text, written);
        return;
    }
    buffer_clear(&object->scratch);
    json_scan_decode(inside, &object->scratch);
    json_write_string(&object->text, buffer_text(&object->scratch));
}

/* Recursive; json_scan limits the depth. */
static void add_value(struct json_object *object, struct json_scan *scan)
{
    char c = json_scan_peek(scan);
    struct text value;

    if (c == '{') {
        add_object(object, scan);
    } else if (c == '[') {
        add_array(object, scan);
    } else if (json_scan_skip(scan, &value) && c == '"') {
        add_string(object, value);
    } else if (scan->wrong == nullptr) {
        buffer_add_text(&object->text, value);
    }
}

/* ---- the outer object ---- */

static enum json_kind kind_of(char c)
{
    switch (c) {
    case '"':
        return JSON_STRING;
    case '{':
        return JSON_OBJECT;
    case '[':
        return JSON_ARRAY;
    case 't':
    case 'f':
        return JSON_BOOLEAN;
    case 'n':
        return JSON_NULL;
    default:
        return JSON_NUMBER;
    }
}

static void read_member(struct json_object *object, struct json_scan *scan, struct text name)
{
    struct buffer *text = &object->text;
    struct text value;
    struct json_member *member = memory_add(object->members, object->count, object->capacity);

    *member = (struct json_member){.name_offset = text->length, .kind = kind_of(json_scan_peek(scan))};
    json_scan_decode(name, text);
    member->name.length = text->length - member->name_offset;
    member->text_offset = text->length;
    object->deepest = 0;
    if (member->kind != JSON_STRING) {
        add_value(object, scan);
    } else if (json_scan_skip(scan, &value)) {
        json_scan_decode((struct text){value.bytes + 1, value.length - 2}, text);
    }
    member->text.length = text->length - member->text_offset;
    member->depth = object->deepest;
}

static int read_all(struct json_object *object, struct text text, struct error *error)
{
    struct json_scan scan = json_scan_of(text);
    struct text name;

    if (json_scan_peek(&scan) != '{' && json_scan_skip(&scan, nullptr) && json_scan_end(&scan)) {
        return error_set(error, ERROR_NOT_JSON, "not a JSON object");
    }
    json_scan_enter(&scan, '{');
    while (json_scan_member(&scan, &name)) {
        read_member(object, &scan, name);
    }
    if (!json_scan_end(&scan)) {
        return json_scan_refuse(&scan, error);
    }
    return 0;
}

int json_object_read(struct json_object *object, struct text text, struct error *error)
{
    object->count = 0;
    buffer_clear(&object->text);
    if (text.length == 0) {
        return error_set(error, ERROR_NOT_JSON, "not JSON: empty");
    }
    if (!text_is_utf8(text)) {
        return error_set(error, ERROR_NOT_UTF8, "not valid UTF-8");
    }
    buffer_reserve(&object->text, 1); /* gives an empty string a valid address */
    int code = read_all(object, text, error);
    if (code != 0) {
        object->count = 0;
        return code;
    }
    for (size_t i = 0; i < object->count; i++) { /* the buffer is final: convert offsets to pointers */
        struct json_member *member = &object->members[i];
        member->name.bytes = object->text.bytes + member->name_offset;
        member->text.bytes = object->text.bytes + member->text_offset;
    }
    return 0;
}

const struct json_member *json_object_find(const struct json_object *object, struct text name)
{
    for (size_t i = object->count; i > 0; i--) {
        if (text_equal(object->members[i - 1].name, name)) {
            return &object->members[i - 1];
        }
    }
    return nullptr;
}

int json_expect(const struct json_member *member, const char *name, enum json_kind kind, struct error *error)
{
    if (member->kind != kind) {
        return error_set(error, ERROR_FIELD_TYPE, "%s is of type %s, but must be a %s", name,
                         json_kind_name(member->kind), json_kind_name(kind));
    }
    return 0;
}

bool json_object_int(const struct json_object *object, const char *name, int64_t least, int64_t most,
                     int64_t *number)
{
    const struct json_member *member = json_object_get(object, name);
    return member != nullptr && member->kind == JSON_NUMBER && text_to_int(member->text, least, most, number);
}

void json_object_free(struct json_object *object)
{
    free(object->members);
    free(object->nested);
    buffer_free(&object->text);
    buffer_free(&object->names);
    buffer_free(&object->scratch);
    *object = (struct json_object){};
}

const char *json_kind_name(enum json_kind kind)
{
    static const char *const names[] = {"null", "boolean", "number", "string", "array", "object"};
    return names[kind];
}

/* ---- writing ---- */

void json_write_member(struct buffer *out, const struct json_member *member)
{
    if (member->kind == JSON_STRING) {
        json_write_string(out, member->text);
    } else {
        buffer_add_text(out, member->text);
    }
}

void json_write_string(struct buffer *out, struct text text)
{
    static const char short_escapes[0x20] = {
        ['\b'] = 'b', ['\t'] = 't', ['\n'] = 'n', ['\f'] = 'f', ['\r'] = 'r'};
    size_t plain = 0; /* start of the bytes that are not written yet */

    buffer_add_char(out, '"');
    for (size_t i = text_plain_length(text); i < text.length; i++) {
        unsigned char c = (unsigned char)text.bytes[i];
        bool is_c1_control = c == 0xC2 && i + 1 < text.length && (unsigned char)text.bytes[i + 1] < 0xA0;
        if (c >= 0x20 && c != '"' && c != '\\' && c != 0x7F && !is_c1_control) {
            continue;
        }
        buffer_add(out, text.bytes + plain, i - plain);
        if (is_c1_control) {
            c = (unsigned char)text.bytes[++i]; /* C2 80 is U+0080, and so on to U+009F */
        }
        plain = i + 1;
        if (c == '"' || c == '\\') {
            buffer_add(out, (char[]){'\\', (char)c}, 2);
        } else if (c < 0x20 && short_escapes[c] != 0) {
            buffer_add(out, (char[]){'\\', short_escapes[c]}, 2);
        } else {
            buffer_add_format(out, "\\u%04x", c);
        }
    }
    if (text.length > plain) { /* text.bytes may be nullptr */
        buffer_add(out, text.bytes + plain, text.length - plain);
    }
    buffer_add_char(out, '"');
}

void json_write_double(struct buffer *out, double number)
{
    char digits[32];

    for (int precision = 15; precision <= 17; precision++) {
        snprintf(digits, sizeof digits, "%.*g", precision, number);
        if (strtod(digits, nullptr) == number) {
            break;
        }
    }
    buffer_add_string(out, digits);
}
