#include "parte5-chat/wire/pack.h"

#include "common/base/words.h"
#include "common/json/json.h"
#include "common/json/json_scan.h"
#include "common/memory.h"

#include <stdlib.h>

const char *pack_kind_name(enum pack_kind kind)
{
    static const char *const names[] = {"nil",   "boolean", "integer", "float",    "string",
                                        "bytes", "array",   "map",     "extension"};
    return names[kind];
}

/* ---- reading ---- */

/* The formats whose first byte is 0xc0 to 0xdf. A big-endian number of `size` bytes follows it: the value or
 * its length. An extension has `extra` bytes that this length does not count. */
static const struct pack_format {
    enum pack_kind kind;
    unsigned char size, extra;
} formats[32] = {
    {PACK_NIL},              /* 0xc0 nil */
    {PACK_NIL},              /* 0xc1 is never used */
    {PACK_BOOLEAN},          /* 0xc2 false */
    {PACK_BOOLEAN},          /* 0xc3 true */
    {PACK_BYTES, 1},         /* 0xc4 bin 8 */
    {PACK_BYTES, 2},         /* 0xc5 bin 16 */
    {PACK_BYTES, 4},         /* 0xc6 bin 32 */
    {PACK_EXTENSION, 1, 1},  /* 0xc7 ext 8 */
    {PACK_EXTENSION, 2, 1},  /* 0xc8 ext 16 */
    {PACK_EXTENSION, 4, 1},  /* 0xc9 ext 32 */
    {PACK_FLOAT, 4},         /* 0xca float 32 */
    {PACK_FLOAT, 8},         /* 0xcb float 64 */
    {PACK_INTEGER, 1},       /* 0xcc uint 8 */
    {PACK_INTEGER, 2},       /* 0xcd uint 16 */
    {PACK_INTEGER, 4},       /* 0xce uint 32 */
    {PACK_INTEGER, 8},       /* 0xcf uint 64 */
    {PACK_INTEGER, 1},       /* 0xd0 int 8 */
    {PACK_INTEGER, 2},       /* 0xd1 int 16 */
    {PACK_INTEGER, 4},       /* 0xd2 int 32 */
    {PACK_INTEGER, 8},       /* 0xd3 int 64 */
    {PACK_EXTENSION, 0, 2},  /* 0xd4 fixext 1 */
    {PACK_EXTENSION, 0, 3},  /* 0xd5 fixext 2 */
    {PACK_EXTENSION, 0, 5},  /* 0xd6 fixext 4 */
    {PACK_EXTENSION, 0, 9},  /* 0xd7 fixext 8 */
    {PACK_EXTENSION, 0, 17}, /* 0xd8 fixext 16 */
    {PACK_STRING, 1},        /* 0xd9 str 8 */
    {PACK_STRING, 2},        /* 0xda str 16 */
    {PACK_STRING, 4},        /* 0xdb str 32 */
    {PACK_ARRAY, 2},         /* 0xdc array 16 */
    {PACK_ARRAY, 4},         /* 0xdd array 32 */
    {PACK_MAP, 2},           /* 0xde map 16 */
    {PACK_MAP, 4},           /* 0xdf map 32 */
};

/* Ends the input after an error. */
static struct pack_value fail(struct pack_reader *reader, int code)
{
    reader->code = code;
    reader->at = reader->end;
    return (struct pack_value){PACK_NIL};
}

static struct pack_value cut_short(struct pack_reader *reader)
{
    struct error *error = reader->code == 0 ? reader->error : nullptr; /* keep the first error */

    return fail(reader, error_set(error, ERROR_NOT_MESSAGEPACK, "not MessagePack: cut short"));
}

static size_t left(const struct pack_reader *reader)
{
    return (size_t)(reader->end - reader->at);
}

static uint64_t values_in(const struct pack_value *head)
{
    return head->kind == PACK_MAP ? (uint64_t)head->count * 2 : head->count;
}

static struct pack_value integer_of(uint64_t bits, size_t size, bool is_signed)
{
    if (is_signed && size < 8 && bits >= (UINT64_C(1) << size * 8) / 2) {
        bits |= UINT64_MAX << (size * 8);
    }
    if (!is_signed && bits > INT64_MAX) {
        return (struct pack_value){.kind = PACK_FLOAT, .number = (double)bits};
    }
    return (struct pack_value){.kind = PACK_INTEGER, .integer = (int64_t)bits};
}

static double float_of(uint64_t bits, size_t size)
{
    union {
        uint32_t bits;
        float number;
    } narrow = {(uint32_t)bits};
    double wide;

    memcpy(&wide, &bits, sizeof wide);
    return size == 4 ? (double)narrow.number : wide;
}

/* Reads `length` bytes, or the head of a container with `length` items, each of at least one byte. */
static struct pack_value read_sized(struct pack_reader *reader, enum pack_kind kind, uint64_t length)
{
    if (left(reader) < (kind == PACK_MAP ? 2 * length : length)) {
        return cut_short(reader);
    }
    if (kind == PACK_MAP || kind == PACK_ARRAY) {
        return (struct pack_value){kind, .count = (uint32_t)length};
    }
    reader->at += length;
    return (struct pack_value){kind, .text = {reader->at - length, length}};
}

static struct pack_value read_format(struct pack_reader *reader, unsigned char head)
{
    const struct pack_format *format = &formats[head - 0xc0];
    uint64_t number = 0;

    if (head == 0xc1) {
        return fail(reader, error_set(reader->error, ERROR_NOT_MESSAGEPACK,
                                      "not MessagePack: byte 0xc1 has no meaning"));
    }
    if (left(reader) < format->size) {
        return cut_short(reader);
    }
    for (size_t i = 0; i < format->size; i++) {
        number = number << 8 | (unsigned char)*reader->at++;
    }
    switch (format->kind) {
    case PACK_NIL:
    case PACK_BOOLEAN:
        return (struct pack_value){format->kind, .boolean = head == 0xc3};
    case PACK_INTEGER:
        return integer_of(number, format->size, head >= 0xd0);
    case PACK_FLOAT:
        return (struct pack_value){PACK_FLOAT, .number = float_of(number, format->size)};
    default:
        return read_sized(reader, format->kind, number + format->extra);
    }
}

struct pack_value pack_read(struct pack_reader *reader)
{
    if (reader->at == reader->end) {
        return cut_short(reader);
    }
    unsigned char head = (unsigned char)*reader->at++;
    if (head < 0x80 || head >= 0xe0) { /* fixint: the byte is the number */
        return (struct pack_value){PACK_INTEGER, .integer = (signed char)head};
    }
    if (head < 0x90) { /* fixmap, fixarray and fixstr have their length in the low bits */
        return read_sized(reader, PACK_MAP, head & 0x0f);
    }
    if (head < 0xa0) {
        return read_sized(reader, PACK_ARRAY, head & 0x0f);
    }
    if (head < 0xc0) {
        return read_sized(reader, PACK_STRING, head & 0x1f);
    }
    return read_format(reader, head);
}

static void skip(struct pack_reader *reader, uint64_t count, unsigned depth)
{
    if (depth > PACK_DEPTH_MAX) {
        fail(reader,
             error_set(reader->error, ERROR_NOT_MESSAGEPACK, "nested deeper than %d levels", PACK_DEPTH_MAX));
    }
    for (uint64_t i = 0; i < count && reader->code == 0; i++) {
        struct pack_value value = pack_read(reader);
        if (value.count > 0) {
            skip(reader, values_in(&value), depth + 1);
        }
    }
}

void pack_skip(struct pack_reader *reader, const struct pack_value *head)
{
    skip(reader, values_in(head), 1);
}

/* ---- writing ---- */

static int add_bytes(void *out, const char *bytes, size_t length)
{
    buffer_add(out, bytes, length);
    return 0;
}

msgpack_packer pack_onto(struct buffer *out)
{
    return (msgpack_packer){.data = out, .callback = add_bytes};
}

void pack_text(msgpack_packer *packer, struct text text)
{
    msgpack_pack_str(packer, text.length);
    msgpack_pack_str_body(packer, text.bytes, text.length);
}

void pack_boolean(msgpack_packer *packer, bool value)
{
    if (value) {
        msgpack_pack_true(packer);
    } else {
        msgpack_pack_false(packer);
    }
}

/* ---- from JSON ---- */

struct from_json {
    struct json_scan scan;
    struct buffer *out;
    msgpack_packer packer;
    struct buffer string; /* for decoding escapes */
};

static void add_value(struct from_json *from);

static void add_string(struct from_json *from, struct text written)
{
    if (text_plain_length(written) < written.length) {
        buffer_clear(&from->string);
        json_scan_decode(written, &from->string);
        written = buffer_text(&from->string);
    }
    pack_text(&from->packer, written);
}

static void add_number(struct from_json *from, struct text digits)
{
    int64_t integer;

    if (text_to_int(digits, INT64_MIN, INT64_MAX, &integer)) {
        msgpack_pack_int64(&from->packer, integer);
    } else {
        char *copy = memory_copy_text(digits.bytes, digits.length);
        msgpack_pack_double(&from->packer, strtod(copy, nullptr));
        free(copy);
    }
}

/* The number of items is known only at the end, so a 32-bit count is reserved and filled in. */
static void add_container(struct from_json *from, char bracket)
{
    size_t start = from->out->length;
    uint32_t count = 0;
    struct text name;

    if (from->scan.depth == PACK_DEPTH_MAX) {
        from->scan.wrong = N_("nested too deeply");
        return;
    }
    json_scan_enter(&from->scan, bracket);
    buffer_add(from->out, (const char[5]){}, 5);
    while (bracket == '{' ? json_scan_member(&from->scan, &name) : json_scan_item(&from->scan)) {
        if (bracket == '{') {
            add_string(from, name);
        }
        add_value(from);
        count++;
    }
    unsigned char *head = (unsigned char *)from->out->bytes + start;
    head[0] = bracket == '{' ? 0xdf : 0xdd; /* map 32, or array 32 */
    for (int i = 0; i < 4; i++) {
        head[1 + i] = (unsigned char)(count >> (24 - 8 * i));
    }
}

/* add_container bounds the recursion. */
static void add_value(struct from_json *from)
{
    char c = json_scan_peek(&from->scan);
    struct text value;

    if (c == '{' || c == '[') {
        add_container(from, c);
        return;
    }
    if (!json_scan_skip(&from->scan, &value)) {
        return;
    }
    if (c == '"') {
        add_string(from, (struct text){value.bytes + 1, value.length - 2});
    } else if (c == 't' || c == 'f') {
        pack_boolean(&from->packer, c == 't');
    } else if (c == 'n') {
        msgpack_pack_nil(&from->packer);
    } else {
        add_number(from, value);
    }
}

int pack_from_json(struct text json, struct buffer *out, struct error *error)
{
    struct from_json from = {.scan = json_scan_of(json), .out = out, .packer = pack_onto(out)};

    if (!text_is_utf8(json)) {
        return error_set(error, ERROR_NOT_UTF8, "not valid UTF-8");
    }
    if (json_scan_peek(&from.scan) == '{') {
        add_value(&from);
    } else {
        from.scan.wrong = N_("it must be an object");
    }
    buffer_free(&from.string);
    if (json_scan_end(&from.scan)) {
        return 0;
    }
    return error_set_because(error, ERROR_NOT_JSON, from.scan.wrong, "not JSON: wrong at byte %zu",
                             (size_t)(from.scan.at - from.scan.start));
}

/* ---- to JSON ---- */

static void write_json(struct pack_reader *reader, struct buffer *out)
{
    struct pack_value value = pack_read(reader);
    bool is_map = value.kind == PACK_MAP;

    switch (value.kind) {
    case PACK_MAP:
    case PACK_ARRAY:
        buffer_add_char(out, is_map ? '{' : '[');
        for (uint64_t i = 0; i < values_in(&value); i++) {
            if (i > 0) {
                buffer_add_char(out, is_map && i % 2 == 1 ? ':' : ',');
            }
            write_json(reader, out);
        }
        buffer_add_char(out, is_map ? '}' : ']');
        break;
    case PACK_STRING:
        json_write_string(out, value.text);
        break;
    case PACK_INTEGER:
        buffer_add_int(out, value.integer);
        break;
    case PACK_BOOLEAN:
        buffer_add_string(out, value.boolean ? "true" : "false");
        break;
    default:
        buffer_add_string(out, "null");
        break;
    }
}

void pack_to_json(struct text packed, struct buffer *out)
{
    write_json(&(struct pack_reader){packed.bytes, packed.bytes + packed.length}, out);
}
