#include "paxos/wire/state_json.h"

#include "common/memory.h"

#include <inttypes.h>
#include <stdlib.h>

/* ---- parsing writes ---- */

const char *const store_answer_names[] = {[STORE_READY] = "ready",
                                          [STORE_BUSY] = "busy",
                                          [STORE_DONE] = "done",
                                          [STORE_UNKNOWN] = "unknown"};

/* Appends the name, a NUL and the data to `bytes`. The pointers are set later, because `bytes` may still
 * move. */
static int read_one(struct writes *writes, const struct json_object *object, bool with_data,
                    struct error *error)
{
    const struct json_member *data = json_object_get(object, "data");
    struct resource write = {};

    if (field_number(object, "number", 1, PAXOS_INSTANCE_MAX, &write.version, error) != 0 ||
        field_resource(object, &write.name, error) != 0 ||
        field_optional(object, "timestamp", 0, PAXOS_INSTANCE_MAX, &write.timestamp, error) != 0) {
        return error->code;
    }
    if (with_data && data == nullptr) {
        return error_set(error, ERROR_FIELD_MISSING, "%s is missing", "data");
    }
    buffer_add_text(&writes->bytes, write.name);
    buffer_add_char(&writes->bytes, '\0');
    size_t before = writes->bytes.length;
    if (with_data) {
        json_write_member(&writes->bytes, data);
    }
    write.data.length = writes->bytes.length - before;
    *memory_add(writes->items, writes->count, writes->capacity) = write;
    return 0;
}

static int read_batch(struct writes *writes, const struct json_object *body, bool with_data,
                      struct error *error)
{
    const struct json_member *part = json_object_get(body, "part");
    struct json_scan items;
    struct text item;

    if (field_number(body, "first", 1, PAXOS_INSTANCE_MAX, &writes->first, error) != 0 ||
        field_number(body, "last", writes->first - 1, PAXOS_INSTANCE_MAX, &writes->last, error) != 0 ||
        field_check_kind(part, "part", JSON_BOOLEAN, error) != 0 ||
        field_array(body, "writes", &items, error) != 0) {
        return error->code;
    }
    writes->part = field_is_true(body, "part");
    while (field_next(&items, &item)) {
        if (writes->count == WRITES_MAX) {
            return error_set(error, ERROR_TOO_LONG, "writes has more than %d items", WRITES_MAX);
        }
        if (json_object_read(&writes->item, item, error) != 0 ||
            read_one(writes, &writes->item, with_data, error) != 0) {
            return error->code;
        }
    }
    return 0;
}

static void point_into_bytes(struct writes *writes)
{
    const char *bytes = writes->bytes.bytes;

    for (size_t i = 0; i < writes->count; i++) {
        struct resource *write = &writes->items[i];
        write->name.bytes = bytes;
        write->data.bytes = bytes + write->name.length + 1;
        bytes = write->data.bytes + write->data.length;
    }
}

int writes_read(struct writes *writes, const struct json_object *body, bool with_data, struct error *error)
{
    int code;

    writes->count = 0;
    writes->part = false;
    buffer_clear(&writes->bytes);
    if (json_object_get(body, "writes") == nullptr && json_object_get(body, "number") != nullptr) {
        code = read_one(writes, body, with_data, error);
        writes->first = code == 0 ? writes->items[0].version : 0;
        writes->last = writes->first;
    } else {
        code = read_batch(writes, body, with_data, error);
    }
    point_into_bytes(writes);
    return code;
}

void writes_free(struct writes *writes)
{
    free(writes->items);
    buffer_free(&writes->bytes);
    json_object_free(&writes->item);
    *writes = (struct writes){};
}

/* ---- formatting writes ---- */

void writes_put_one(struct buffer *out, const struct resource *write, bool with_data)
{
    json_add_int(out, "{\"number\":", (int64_t)write->version);
    json_add_string(out, ",\"resource\":", write->name);
    if (with_data) {
        json_add_value(out, ",\"data\":", write->data);
        json_add_int(out, ",\"timestamp\":", (int64_t)write->timestamp);
    }
    buffer_add_char(out, '}');
}

bool writes_put(struct buffer *out, const struct resource *first, bool with_data)
{
    const struct resource *write = first;
    size_t start = out->length;

    buffer_add_string(out, ",\"writes\":[");
    for (size_t count = 0; write != nullptr && count < WRITES_MAX; write = write->next, count++) {
        if (count > 0 && out->length - start + write->name.length + write->data.length > WRITES_BYTES_MAX) {
            break;
        }
        buffer_add_string(out, count > 0 ? "," : "");
        writes_put_one(out, write, with_data);
    }
    buffer_add_char(out, ']');
    return write == nullptr;
}

int writes_find_page(const struct resources *resources, const struct json_object *question,
                     const struct resource **first, struct error *error)
{
    const struct json_member *name = json_object_get(question, "resource");
    uint64_t after = 0;

    if (field_optional(question, "after", 0, PAXOS_INSTANCE_MAX, &after, error) != 0 ||
        field_check_kind(name, "resource", JSON_STRING, error) != 0) {
        return error->code;
    }
    *first = resources_after(resources, after, name != nullptr ? name->text : text_of(""));
    return 0;
}

/* "part" comes last, because it is known only after the writes. */
int writes_put_page(struct buffer *out, const struct resources *resources, uint64_t complete,
                    const struct json_object *question, struct error *error)
{
    const struct resource *first = nullptr;

    if (writes_find_page(resources, question, &first, error) != 0) {
        return error->code;
    }
    buffer_add_format(out, "{\"first\":1,\"last\":%" PRIu64, complete);
    bool part = !writes_put(out, first, true);
    buffer_add_format(out, ",\"part\":%s}", part ? "true" : "false");
    return 0;
}

/* ---- reads ---- */

static int by_name(const void *a, const void *b)
{
    const struct resource *const *first = a;
    const struct resource *const *second = b;

    return text_compare((*first)->name, (*second)->name);
}

void reads_snapshot(const struct resources *resources, struct buffer *out)
{
    const struct resource **sorted = memory_new_zeroed(resources->count + 1, sizeof(struct resource *));
    size_t count = 0;

    for (const struct resource *resource = resources->first; resource != nullptr; resource = resource->next) {
        sorted[count++] = resource;
    }
    qsort(sorted, count, sizeof(struct resource *), by_name);
    buffer_add_char(out, '{');
    for (size_t i = 0; i < count; i++) {
        json_add_string(out, i > 0 ? ", " : "", sorted[i]->name);
        json_add_value(out, ": ", sorted[i]->data);
    }
    buffer_add_char(out, '}');
    free(sorted);
}

/* Reads one item of "reads". `name` has no bytes if the item asks for all resources. */
static int read_item(struct text text, struct json_object *item, struct text *name, struct error *error)
{
    int code = json_object_read(item, text, error);

    *name = (struct text){};
    if (code != 0 || field_is_true(item, "all")) {
        return code;
    }
    return field_resource(item, name, error);
}

/* True if reads_snapshot stays within its limit. Copies no data, so that a refusal is quick. */
static bool snapshot_fits(const struct resources *resources)
{
    struct buffer name = {};
    size_t bytes = 0;

    for (const struct resource *resource = resources->first; resource != nullptr; resource = resource->next) {
        buffer_clear(&name);
        json_add_string(&name, ", ", resource->name);
        bytes += name.length + strlen(": ") + resource->data.length;
    }
    buffer_free(&name);
    return bytes <= (size_t)READS_PRINT_MIB * 1024 * 1024;
}

/* A resource that was never written has data null and version 0. */
static void answer_one(const struct resources *resources, struct text name, struct buffer *out)
{
    static const struct resource none = {.data = {"null", 4}};

    if (name.bytes != nullptr) {
        const struct resource *found = resources_find(resources, name);
        const struct resource *shown = found != nullptr ? found : &none;
        json_add_value(out, "{\"data\":", shown->data);
        json_add_int(out, ",\"version\":", (int64_t)shown->version);
        json_add_int(out, ",\"timestamp\":", (int64_t)shown->timestamp);
    } else {
        buffer_add_string(out, "{\"snapshot\":");
        reads_snapshot(resources, out);
    }
    buffer_add_char(out, '}');
}

/* With nullptr for `resources` and `out`, only validates the request. */
static int each_read(const struct resources *resources, const struct json_object *question,
                     struct json_object *item, struct buffer *out, struct error *error)
{
    struct json_scan items;
    struct text text;
    struct text name;
    unsigned count = 0;
    int code = field_array(question, "reads", &items, error);

    for (; code == 0 && field_next(&items, &text); count++) {
        if (count == READS_MAX) {
            return error_set(error, ERROR_TOO_LONG, "reads has more than %d items", READS_MAX);
        }
        code = read_item(text, item, &name, error);
        if (code == 0 && out != nullptr) {
            if (out->length > READS_BYTES) {
                return error_set(error, ERROR_TOO_LONG, "the requested values are too large for one answer");
            }
            if (name.bytes == nullptr && !snapshot_fits(resources)) {
                return error_set(
                    error, ERROR_TOO_LONG,
                    "the store is too large for PRINT, which shows at most %d MiB: read single keys with GET",
                    READS_PRINT_MIB);
            }
            buffer_add_string(out, count > 0 ? "," : "");
            answer_one(resources, name, out);
        }
    }
    return code;
}

int reads_answer(const struct resources *resources, const struct json_object *question,
                 struct json_object *item, struct buffer *out, struct error *error)
{
    buffer_add_char(out, '[');
    int code = each_read(resources, question, item, out, error);
    buffer_add_char(out, ']');
    return code;
}

int reads_check(const struct json_object *question, struct json_object *item, struct error *error)
{
    return each_read(nullptr, question, item, nullptr, error);
}
