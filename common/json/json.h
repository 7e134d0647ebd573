/* Lossless JSON for messages and log lines. Documents (--json, status pages) use cJSON: see
 * common/json/document.h.
 *
 * cJSON cannot carry messages: it rounds 64-bit numbers to doubles and ends strings at the first \u0000.
 *
 * The reader returns the members of one object. Strings are decoded. Other values become canonical JSON text:
 * no white space, nested members sorted by name, numbers digit for digit. Of two members with the same name,
 * the last one counts, as in Python. */
#ifndef ORDEM_JSON_H
#define ORDEM_JSON_H

#include "common/base/buffer.h"
#include "common/base/error.h"
#include "common/base/text.h"
#include "common/json/json_scan.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define JSON_DEPTH_MAX (JSON_SCAN_DEPTH_MAX - 1) /* levels of one member's value */

enum json_kind { JSON_NULL, JSON_BOOLEAN, JSON_NUMBER, JSON_STRING, JSON_ARRAY, JSON_OBJECT };

struct json_member {
    struct text name;
    struct text text; /* a decoded string, or canonical JSON */
    enum json_kind kind;
    size_t depth;                    /* levels of arrays and objects in its value */
    size_t name_offset, text_offset; /* private: positions in the object's buffer */
};

struct json_nested;

struct json_object {
    struct json_member *members; /* in the order of the text */
    size_t count, capacity;
    struct buffer text; /* storage for the members' texts */

    /* Private: memory for nested values, reused between reads. */
    struct json_nested *nested; /* members of all nested objects that are open */
    size_t nested_count, nested_capacity;
    struct buffer names; /* the decoded names of `nested`, for sorting */
    struct buffer scratch;
    size_t deepest; /* the deepest nesting so far in the current member's value */
};

/* Reads `text` as one JSON object. `object` is zeroed, or is reused from an earlier read. Its members are
 * valid until the next read or json_object_free. After ERROR_NOT_UTF8 or ERROR_NOT_JSON it is empty. Nesting
 * deeper than JSON_DEPTH_MAX and unpaired surrogates are ERROR_NOT_JSON, too. */
int json_object_read(struct json_object *object, struct text text, struct error *error);

/* The last member of that name, NULL if there is none. */
const struct json_member *json_object_find(const struct json_object *object, struct text name);

/* json_object_find for a C string. It is inline, so that the compiler computes the length of a literal. */
static inline const struct json_member *json_object_get(const struct json_object *object, const char *name)
{
    return json_object_find(object, text_of(name));
}

/* The text of a member, or "" if there is none. */
static inline struct text json_object_text(const struct json_object *object, const char *name)
{
    const struct json_member *member = json_object_get(object, name);

    return member != NULL ? member->text : text_of("");
}

/* As json_object_get, but treats a null member as absent. */
static inline const struct json_member *json_object_value(const struct json_object *object, const char *name)
{
    const struct json_member *member = json_object_get(object, name);
    return member == NULL || member->kind == JSON_NULL ? NULL : member;
}

/* Returns ERROR_FIELD_TYPE if the member's value is of another kind. */
int json_expect(const struct json_member *member, const char *name, enum json_kind kind, struct error *error);

/* Reads an integer from `least` to `most`. Returns false and leaves `*number` unchanged if there is none. */
bool json_object_int(const struct json_object *object, const char *name, int64_t least, int64_t most,
                     int64_t *number);

void json_object_free(struct json_object *object);

/* Appends a member's value as JSON text, including the quotes and escapes of a string. */
void json_write_member(struct buffer *out, const struct json_member *member);

/* Writes `text` (valid UTF-8) as a JSON string. Also escapes U+007F to U+009F, which a terminal obeys. */
void json_write_string(struct buffer *out, struct text text);

/* These functions append `before` unchanged, such as ",\"name\":", and then a value. */
static inline void json_add_string(struct buffer *out, const char *before, struct text text)
{
    buffer_add_string(out, before);
    json_write_string(out, text);
}

static inline void json_add_int(struct buffer *out, const char *before, int64_t number)
{
    buffer_add_string(out, before);
    buffer_add_int(out, number);
}

static inline void json_add_value(struct buffer *out, const char *before, struct text json)
{
    buffer_add_string(out, before);
    buffer_add_text(out, json);
}

/* Writes a finite number with 15 digits, or with the 16 or 17 that it needs to read back the same double. */
void json_write_double(struct buffer *out, double number);

/* "null", "boolean", … for messages to people. */
const char *json_kind_name(enum json_kind kind);

#endif
