#include "course/engine/search/shape.h"

#include "common/json/json_scan.h"
#include "common/memory.h"
#include "course/engine/exercise/exercise.h"

/* It does not matter which node has which name, and ballots such as [3, "node2"] would multiply the
 * situations. So all names of nodes are one token. */
static int64_t value_of_string(struct text string)
{
    int64_t value = 0;

    if (node_find(string) >= 0) {
        return 0;
    }
    for (size_t i = 0; i < string.length && i < sizeof value - 1; i++) {
        value = value << 8 | (unsigned char)string.bytes[i];
    }
    return value;
}

static void add_token(struct shape *shape, struct text json)
{
    struct token token = {};

    if (json.bytes[0] == '"') {
        token.value = value_of_string((struct text){json.bytes + 1, json.length - 2});
    } else if (text_to_int(json, INT64_MIN, INT64_MAX, &token.value)) {
        token.is_number = true;
    } else {
        shape->hash = hash_add(shape->hash, symbol_hash_of(json)); /* null, true or false */
        return;
    }
    shape->hash = hash_add(shape->hash, token.is_number);
    shape->tokens[shape->count++] = token;
}

static void add_value(struct shape *shape, struct json_scan *scan)
{
    char first = json_scan_peek(scan);
    struct text text;

    if (shape->count == TOKENS_MAX) {
        json_scan_skip(scan, &text);
    } else if (first == '[') {
        json_scan_enter(scan, first);
        while (json_scan_item(scan)) {
            add_value(shape, scan);
        }
    } else if (first == '{') {
        json_scan_enter(scan, first);
        while (json_scan_member(scan, &text)) {
            if (text_skip(&text, "$")) { /* a library's note on the type of a value */
                json_scan_skip(scan, &text);
            } else if (!text_is(text, "type")) {
                add_value(shape, scan);
            } else if (json_scan_skip(scan, &text)) {
                shape->hash = hash_add(shape->hash, symbol_hash_of(text));
            }
        }
    } else if (json_scan_skip(scan, &text)) {
        add_token(shape, text);
    }
}

const struct shape *shape_of(struct table *shapes, struct text json, uint64_t hash)
{
    struct shape *shape = table_get(shapes, hash);

    if (shape == nullptr) {
        struct json_scan scan = json_scan_of(json);
        shape = memory_new_zeroed(1, sizeof *shape);
        add_value(shape, &scan);
        table_put(shapes, hash, shape);
    }
    return shape;
}

unsigned token_requests(struct token token)
{
    bool is_letter = !token.is_number && token.value >= 'a' && token.value <= 'z';

    return is_letter ? BIT_OF(token.value - 'a') : 0;
}
