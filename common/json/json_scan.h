/* A strict (RFC 8259), zero-copy scanner for JSON of a known shape. Hot paths use it where the canonical form
 * of json.h would cost too much. json.h is built on it.
 *
 *     struct json_scan scan = json_scan_of(text);
 *     json_scan_enter(&scan, '{');
 *     while (json_scan_member(&scan, &name)) {
 *         …one of json_scan_number and json_scan_skip, or another json_scan_enter…
 *     }
 *     if (!json_scan_end(&scan)) …it was not JSON, or not of that shape…
 *
 * After an error every further step fails, so the caller needs to check only the end. */
#ifndef ORDEM_JSON_SCAN_H
#define ORDEM_JSON_SCAN_H

#include "common/base/buffer.h"
#include "common/base/error.h"
#include "common/base/text.h"

#include <stdbool.h>
#include <stdint.h>

#define JSON_SCAN_DEPTH_MAX 1001 /* levels in one text */

struct json_scan {
    const char *start, *at, *end;
    bool first; /* the next member or item is the first one */
    unsigned depth;
    const char *wrong; /* the first error, or NULL */
};

/* The text must be UTF-8 and must outlive the scan. */
struct json_scan json_scan_of(struct text text);

/* The first character of the next value: '{', '[', '"', a digit or '-', 't', 'f' or 'n'; '\0' if there is
 * none. */
char json_scan_peek(struct json_scan *scan);

/* Enters an object ('{') or an array ('['); false if the next value is of another kind. */
bool json_scan_enter(struct json_scan *scan, char bracket);

/* Advance to the next member's value, or to the next item. Escapes in `name` are not decoded. Both return
 * false after the closing bracket, and on an error. */
bool json_scan_member(struct json_scan *scan, struct text *name);
bool json_scan_item(struct json_scan *scan);

/* Reads an unsigned integer of at most 19 digits. Returns false, and consumes nothing, for other values. */
bool json_scan_number(struct json_scan *scan, uint64_t *number);

/* Skips any value; `value` is its text, including quotes. */
bool json_scan_skip(struct json_scan *scan, struct text *value);

/* Appends a decoded string to `out`. `written` is the text between the quotes of a skipped string. */
void json_scan_decode(struct text written, struct buffer *out);

/* Skips `length` bytes without checking them: the caller knows that they are one value. */
void json_scan_pass(struct json_scan *scan, size_t length);

/* True if the text was exactly one valid value. */
bool json_scan_end(struct json_scan *scan);

/* Fills `error` with the first error and its position. Returns ERROR_NOT_JSON. */
int json_scan_refuse(const struct json_scan *scan, struct error *error);

#endif
