/* JSON documents: the output of --json, status pages, run.json. They are built and read with cJSON. Only
 * run.json and NET_FAULTS_FILE are read with json.h, because their seeds have 64 bits.
 *
 * cJSON allocates with memory_new in every program that links document.c, so its constructors never return
 * nullptr. */
#ifndef ORDEM_DOCUMENT_H
#define ORDEM_DOCUMENT_H

#include "common/base/buffer.h"
#include "common/base/text.h"

#include <cjson/cJSON.h>
#include <stdint.h>
#include <stdio.h>

/* ---- reading ----
 *
 * `object` may be nullptr, or no object; each member is then missing. These functions are inline, because the
 * lab also links their callers with a student's short program, which must keep cJSON's own allocator. */

/* Returns nullptr if the member is missing. */
static inline const cJSON *document_member(const cJSON *object, const char *name)
{
    return cJSON_GetObjectItemCaseSensitive(object, name);
}

/* Returns `fallback` if the member is missing, or is not a string. */
static inline const char *document_string_or(const cJSON *object, const char *name, const char *fallback)
{
    const char *string = cJSON_GetStringValue(document_member(object, name));

    return string != nullptr ? string : fallback;
}

static inline const char *document_string(const cJSON *object, const char *name)
{
    return document_string_or(object, name, "");
}

static inline struct text document_text(const cJSON *object, const char *name)
{
    return text_of(document_string(object, name));
}

/* True if the member is one of the space-separated `words`. */
static inline bool document_is(const cJSON *object, const char *name, const char *words)
{
    return text_is_one_of(document_text(object, name), words);
}

/* Returns 0 if the member is missing, or is not a number. */
static inline int document_int(const cJSON *object, const char *name)
{
    const cJSON *number = document_member(object, name);

    return cJSON_IsNumber(number) ? number->valueint : 0;
}

/* ---- building ----
 *
 * cJSON stores numbers as doubles and strings as C strings. These functions add the values that it would
 * change, as raw items. Each adds a member to an object, or an element to an array if `name` is nullptr. */

/* Returns `item`, which now belongs to `parent`: document_add(list, nullptr, cJSON_CreateObject()). */
cJSON *document_add(cJSON *parent, const char *name, cJSON *item);

/* A string of valid UTF-8, which may contain NUL. Escapes the control characters that a terminal obeys. */
void document_add_text(cJSON *parent, const char *name, struct text text);

/* Integers keep all 64 bits. */
void document_add_int(cJSON *parent, const char *name, int64_t number);
void document_add_unsigned(cJSON *parent, const char *name, uint64_t number);

/* A number with a fixed count of decimals, as "%.3f" prints it; null if it is not finite. */
void document_add_decimal(cJSON *parent, const char *name, double number, int decimals);

/* A value that is JSON text already, such as a value of the store. */
void document_add_json(cJSON *parent, const char *name, struct text json);

/* Appends the document without white space, and frees it. */
void document_write(struct buffer *out, cJSON *document);

/* Prints the document as one line, and frees it. */
void document_print(FILE *out, cJSON *document);

#endif
