#include "common/json/document.h"

#include "common/json/json.h"
#include "common/memory.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>

__attribute__((constructor)) static void set_allocator(void)
{
    cJSON_InitHooks(&(cJSON_Hooks){.malloc_fn = memory_new, .free_fn = free});
}

cJSON *document_add(cJSON *parent, const char *name, cJSON *item)
{
    if (name != nullptr) {
        cJSON_AddItemToObject(parent, name, item);
    } else {
        cJSON_AddItemToArray(parent, item);
    }
    return item;
}

/* Frees `json`. */
static void add_raw(cJSON *parent, const char *name, struct buffer *json)
{
    document_add(parent, name, cJSON_CreateRaw(buffer_string(json)));
    buffer_free(json);
}

void document_add_text(cJSON *parent, const char *name, struct text text)
{
    struct buffer json = {};

    json_write_string(&json, text);
    add_raw(parent, name, &json);
}

void document_add_int(cJSON *parent, const char *name, int64_t number)
{
    struct buffer json = {};

    buffer_add_int(&json, number);
    add_raw(parent, name, &json);
}

void document_add_unsigned(cJSON *parent, const char *name, uint64_t number)
{
    struct buffer json = {};

    buffer_add_format(&json, "%" PRIu64, number);
    add_raw(parent, name, &json);
}

void document_add_decimal(cJSON *parent, const char *name, double number, int decimals)
{
    struct buffer json = {};

    if (isfinite(number)) {
        buffer_add_format(&json, "%.*f", decimals, number);
    } else {
        buffer_add_string(&json, "null");
    }
    add_raw(parent, name, &json);
}

void document_add_json(cJSON *parent, const char *name, struct text json)
{
    struct buffer copy = {};

    buffer_add_text(&copy, json);
    add_raw(parent, name, &copy);
}

void document_write(struct buffer *out, cJSON *document)
{
    char *json = cJSON_PrintUnformatted(document);

    buffer_add_string(out, json);
    free(json);
    cJSON_Delete(document);
}

void document_print(FILE *out, cJSON *document)
{
    char *json = cJSON_PrintUnformatted(document);

    fprintf(out, "%s\n", json);
    free(json);
    cJSON_Delete(document);
}
