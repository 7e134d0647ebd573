#include "lab/engine/search/outline.h"

#include "common/json_scan.h"
#include "common/memory.h"
#include "lab/engine/exercise/exercise.h"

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

static void add_token(struct outline *outline, struct text json)
{
    struct token token = {0};

    if (json.bytes[0] == '"') {
        token.value = value_of_string((struct text){json.bytes + 1, json.length - 2});
    } else if (text_to_int(json, INT64_MIN, INT64_MAX, &token.value)) {
        token.is_number = true;
    } else {
        outline->shape = hash_add(outline->shape, symbol_hash_of(json)); /* null, true or false */
        return;
    }
    outline->shape = hash_add(outline->shape, token.is_number);
    outline->tokens[outline->count++] = token;
}

static void add_value(struct outline *outline, struct json_scan *scan)
{
    char first = json_scan_peek(scan);
    struct text text;

    if (outline->count == TOKENS_MAX) {
        json_scan_skip(scan, &text);
    } else if (first == '[') {
        json_scan_enter(scan, first);
        while (json_scan_item(scan)) {
            add_value(outline, scan);
        }
    } else if (first == '{') {
        json_scan_enter(scan, first);
        while (json_scan_member(scan, &text)) {
            if (!text_is(text, "type")) {
                add_value(outline, scan);
            } else if (json_scan_skip(scan, &text)) {
                outline->shape = hash_add(outline->shape, symbol_hash_of(text));
            }
        }
    } else if (json_scan_skip(scan, &text)) {
        add_token(outline, text);
    }
}

const struct outline *outline_of(struct table *outlines, struct text json, uint64_t hash)
{
    struct outline *outline = table_get(outlines, hash);

    if (outline == NULL) {
        struct json_scan scan = json_scan_of(json);
        outline = memory_new_zeroed(1, sizeof *outline);
        add_value(outline, &scan);
        table_put(outlines, hash, outline);
    }
    return outline;
}

unsigned token_requests(struct token token)
{
    bool is_letter = !token.is_number && token.value >= 'a' && token.value <= 'z';

    return is_letter ? BIT_OF(token.value - 'a') : 0;
}

unsigned outline_requests(const struct outline *outline)
{
    unsigned requests = 0;

    for (int i = 0; i < outline->count; i++) {
        requests |= token_requests(outline->tokens[i]);
    }
    return requests;
}
