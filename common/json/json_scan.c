#include "common/json/json_scan.h"

#include "common/base/words.h"

#include <stdio.h>
#include <string.h>

struct json_scan json_scan_of(struct text text)
{
    const char *bytes = text.length > 0 ? text.bytes : "";
    return (struct json_scan){.start = bytes, .at = bytes, .end = bytes + text.length};
}

static bool fail(struct json_scan *scan, const char *wrong)
{
    if (scan->wrong == nullptr) {
        scan->wrong = wrong;
    }
    return false;
}

static void skip_blanks(struct json_scan *scan)
{
    while (scan->at < scan->end &&
           (*scan->at == ' ' || *scan->at == '\t' || *scan->at == '\n' || *scan->at == '\r')) {
        scan->at++;
    }
}

char json_scan_peek(struct json_scan *scan)
{
    skip_blanks(scan);
    return scan->wrong == nullptr && scan->at < scan->end ? *scan->at : '\0';
}

/* ---- strings, numbers and words ---- */

static bool read_hex(struct json_scan *scan, unsigned *unit)
{
    *unit = 0;
    for (int i = 0; i < 4; i++) {
        int digit = scan->at < scan->end ? text_hex_digit(*scan->at) : -1;
        if (digit < 0) {
            return fail(scan, N_("four hexadecimal digits must follow \\u"));
        }
        *unit = *unit * 16 + (unsigned)digit;
        scan->at++;
    }
    return true;
}

/* UTF-16 writes a character above U+FFFF as a high surrogate, followed by a low one. */
static bool is_high_surrogate(unsigned unit)
{
    return unit >= 0xD800 && unit <= 0xDBFF;
}

static bool is_low_surrogate(unsigned unit)
{
    return unit >= 0xDC00 && unit <= 0xDFFF;
}

/* Skips the digits after \u. Surrogates must come in pairs. */
static bool skip_unit(struct json_scan *scan)
{
    const char *unpaired = N_("an unpaired surrogate in a \\u escape");
    unsigned unit;

    if (!read_hex(scan, &unit) || is_low_surrogate(unit)) {
        return fail(scan, unpaired);
    }
    if (!is_high_surrogate(unit)) {
        return true;
    }
    if (scan->end - scan->at < 2 || memcmp(scan->at, "\\u", 2) != 0) {
        return fail(scan, unpaired);
    }
    scan->at += 2;
    if (!read_hex(scan, &unit) || !is_low_surrogate(unit)) {
        return fail(scan, unpaired);
    }
    return true;
}

static bool skip_escape(struct json_scan *scan)
{
    char c = scan->at < scan->end ? *scan->at++ : '\0';

    if (c == 'u') {
        return skip_unit(scan);
    }
    if (c == '\0' || strchr("\"\\/bfnrt", c) == nullptr) {
        return fail(scan, N_("an invalid escape in a string"));
    }
    return true;
}

/* Skips a string and its quotes. */
static bool skip_string(struct json_scan *scan)
{
    scan->at++;
    while (scan->wrong == nullptr) {
        scan->at += text_plain_length((struct text){scan->at, (size_t)(scan->end - scan->at)});
        if (scan->at == scan->end) {
            return fail(scan, N_("an unterminated string"));
        }
        char c = *scan->at++;
        if (c == '"') {
            return true;
        }
        if (c == '\\') {
            skip_escape(scan);
        } else if ((unsigned char)c < 0x20) {
            fail(scan, N_("a control character in a string"));
        }
    }
    return false;
}

static size_t skip_digits(struct json_scan *scan)
{
    const char *start = scan->at;

    while (scan->at < scan->end && *scan->at >= '0' && *scan->at <= '9') {
        scan->at++;
    }
    return (size_t)(scan->at - start);
}

/* Skips the next character if it is `c`. */
static bool skip_char(struct json_scan *scan, char c)
{
    if (scan->at == scan->end || *scan->at != c) {
        return false;
    }
    scan->at++;
    return true;
}

static bool skip_number(struct json_scan *scan)
{
    skip_char(scan, '-');
    const char *whole = scan->at;
    size_t digits = skip_digits(scan);
    bool valid = digits == 1 || (digits > 1 && *whole != '0');

    if (valid && skip_char(scan, '.')) {
        valid = skip_digits(scan) > 0;
    }
    if (valid && (skip_char(scan, 'e') || skip_char(scan, 'E'))) {
        if (!skip_char(scan, '+')) {
            skip_char(scan, '-');
        }
        valid = skip_digits(scan) > 0;
    }
    if (!valid) {
        return fail(scan, N_("not a valid number"));
    }
    return true;
}

static bool skip_word(struct json_scan *scan, const char *word)
{
    size_t length = strlen(word);

    if ((size_t)(scan->end - scan->at) < length || memcmp(scan->at, word, length) != 0) {
        return fail(scan, N_("an invalid literal"));
    }
    scan->at += length;
    return true;
}

bool json_scan_number(struct json_scan *scan, uint64_t *number)
{
    char c = json_scan_peek(scan);
    const char *start = scan->at;
    size_t digits = skip_digits(scan);
    bool fraction = scan->at < scan->end && (*scan->at == '.' || *scan->at == 'e' || *scan->at == 'E');

    if (c == '\0' || digits == 0 || digits > 19 || (digits > 1 && c == '0') || fraction) {
        scan->at = start;
        return false;
    }
    *number = 0;
    for (; start < scan->at; start++) {
        *number = *number * 10 + (uint64_t)(*start - '0');
    }
    scan->first = false;
    return true;
}

/* ---- arrays and objects ---- */

bool json_scan_enter(struct json_scan *scan, char bracket)
{
    if (json_scan_peek(scan) != bracket) {
        return fail(scan, bracket == '{' ? N_("an object is expected") : N_("an array is expected"));
    }
    if (scan->depth == JSON_SCAN_DEPTH_MAX) {
        return fail(scan, N_("nested too deeply"));
    }
    scan->at++;
    scan->depth++;
    scan->first = true;
    return true;
}

/* Skips a comma (true) or the closing bracket (false). */
static bool has_next(struct json_scan *scan, char closing)
{
    char c = json_scan_peek(scan);
    bool first = scan->first;

    scan->first = false;
    if (c == closing) {
        scan->at++;
        scan->depth--;
        return false;
    }
    if (first && c == '\0') {
        return fail(scan, N_("unexpected end of input"));
    }
    if (first) {
        return true;
    }
    if (c != ',') {
        return fail(scan, closing == '}' ? N_("a comma or } is expected") : N_("a comma or ] is expected"));
    }
    scan->at++;
    return true;
}

bool json_scan_member(struct json_scan *scan, struct text *name)
{
    if (scan->wrong != nullptr || !has_next(scan, '}')) {
        return false;
    }
    if (json_scan_peek(scan) != '"') {
        return fail(scan, N_("a field name is expected"));
    }
    const char *start = scan->at + 1;
    if (!skip_string(scan)) {
        return false;
    }
    *name = (struct text){start, (size_t)(scan->at - start) - 1};
    if (json_scan_peek(scan) != ':') {
        return fail(scan, N_("a colon is expected"));
    }
    scan->at++;
    return true;
}

bool json_scan_item(struct json_scan *scan)
{
    return scan->wrong == nullptr && has_next(scan, ']');
}

static bool skip_nested(struct json_scan *scan, char bracket)
{
    struct text name;

    json_scan_enter(scan, bracket);
    while (bracket == '{' ? json_scan_member(scan, &name) : json_scan_item(scan)) {
        json_scan_skip(scan, nullptr);
    }
    return scan->wrong == nullptr;
}

static bool skip_value(struct json_scan *scan, char c)
{
    switch (c) {
    case '{':
    case '[':
        return skip_nested(scan, c);
    case '"':
        return skip_string(scan);
    case 't':
        return skip_word(scan, "true");
    case 'f':
        return skip_word(scan, "false");
    case 'n':
        return skip_word(scan, "null");
    default:
        if (c == '-' || (c >= '0' && c <= '9')) {
            return skip_number(scan);
        }
        return fail(scan, N_("a value is expected"));
    }
}

/* Recursive; json_scan_enter limits the depth. */
bool json_scan_skip(struct json_scan *scan, struct text *value)
{
    char c = json_scan_peek(scan);
    const char *start = scan->at;
    bool valid = skip_value(scan, c);

    scan->first = false;
    if (valid && value != nullptr) {
        *value = (struct text){start, (size_t)(scan->at - start)};
    }
    return valid;
}

/* ---- decoding strings ---- */

/* Decodes the digits after \u. */
static void decode_unit(struct json_scan *scan, struct buffer *out)
{
    unsigned point;
    unsigned low;

    read_hex(scan, &point);
    if (is_high_surrogate(point)) {
        scan->at += 2;
        read_hex(scan, &low);
        point = 0x10000 + ((point - 0xD800) << 10) + (low - 0xDC00);
    }
    buffer_add_utf8(out, point);
}

void json_scan_decode(struct text written, struct buffer *out)
{
    static const char letters[] = "bfnrt";
    static const char characters[] = "\b\f\n\r\t";
    struct json_scan scan = json_scan_of(written);

    while (scan.at < scan.end) {
        const char *escape = memchr(scan.at, '\\', (size_t)(scan.end - scan.at));
        buffer_add(out, scan.at, (size_t)((escape != nullptr ? escape : scan.end) - scan.at));
        if (escape == nullptr) {
            return;
        }
        scan.at = escape + 2;
        const char *letter = strchr(letters, escape[1]);
        if (escape[1] == 'u') {
            decode_unit(&scan, out);
        } else {
            buffer_add_char(out, letter != nullptr ? characters[letter - letters] : escape[1]);
        }
    }
}

void json_scan_pass(struct json_scan *scan, size_t length)
{
    scan->at += length;
    scan->first = false;
}

/* ---- the end ---- */

bool json_scan_end(struct json_scan *scan)
{
    if (scan->wrong == nullptr && (scan->depth > 0 || scan->at == scan->start)) {
        fail(scan, N_("unexpected end of input"));
    }
    skip_blanks(scan);
    if (scan->at < scan->end) {
        fail(scan, N_("there is extra text after the value"));
    }
    return scan->wrong == nullptr;
}

int json_scan_refuse(const struct json_scan *scan, struct error *error)
{
    size_t place = (size_t)(scan->at - scan->start);

    error_set(error, ERROR_NOT_JSON, "not JSON of the expected form: %s, at byte %zu", scan->wrong, place);
    if (error != nullptr) {
        snprintf(error->words, sizeof error->words, _("not JSON of the expected form: %s, at byte %zu"),
                 _(scan->wrong), place);
    }
    return ERROR_NOT_JSON;
}
