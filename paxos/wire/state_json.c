#include "paxos/wire/state_json.h"

#include "common/base/words.h"
#include "common/memory.h"

#include <inttypes.h>
#include <stdlib.h>

#pragma GCC diagnostic error "-Wswitch" /* a new type of command must get its case */

#define TIMESTAMP_MAX 9007199254740992.0 /* 2^53, the largest integer that JSON readers represent exactly */
#define SESSIONS_PAGE 8192               /* remembered commands in one page */

/* ---- the state ---- */

uint64_t learner_state_timestamp(const struct paxos_operation *operation)
{
    char digits[OPERATION_TIMESTAMP_MAX + 1];
    size_t length = operation->timestamp.length;

    if (length == 0 || length >= sizeof digits) {
        return 0;
    }
    memcpy(digits, operation->timestamp.bytes, length);
    digits[length] = '\0';
    bool is_in_seconds = operation->message_uuid.length > 0; /* as in the messages of parts 1 to 4 */
    double ms = strtod(digits, NULL) * (is_in_seconds ? 1000 : 1);
    return ms >= 0 && ms <= TIMESTAMP_MAX ? (uint64_t)ms : 0;
}

uint64_t learner_state_apply(struct learner_state *state, const struct paxos_operation *operation)
{
    state->commands++;
    switch (operation->type) {
    case COMMAND_SET:
        break;
    case COMMAND_GET:
    case COMMAND_PRINT:
    case COMMAND_RULE:
        return 0;
    }
    state->writes++;
    resources_set(&state->resources, &(struct resource){.name = operation->resource,
                                                        .data = operation->data,
                                                        .version = state->writes,
                                                        .timestamp = learner_state_timestamp(operation)});
    return state->writes;
}

void learner_state_free(struct learner_state *state)
{
    resources_free(&state->resources);
    *state = (struct learner_state){0};
}

/* ---- parsing writes ---- */

const char *const store_answer_names[] = {
    [STORE_READY] = "ready", [STORE_BUSY] = "busy", [STORE_DONE] = "done", [STORE_UNKNOWN] = "unknown"};

static bool is_true(const struct json_member *member)
{
    return member != NULL && member->kind == JSON_BOOLEAN && text_is(member->text, "true");
}

/* Appends the name, a NUL and the data to `bytes`. The pointers are set later, because `bytes` may still
 * move. */
static int read_one(struct writes *writes, const struct json_object *object, bool with_data,
                    struct error *error)
{
    const struct json_member *data = json_object_get(object, "data");
    struct resource write = {0};

    if (field_number(object, "number", 1, PAXOS_INSTANCE_MAX, &write.version, error) != 0 ||
        field_resource(object, &write.name, error) != 0 ||
        field_optional(object, "timestamp", 0, PAXOS_INSTANCE_MAX, &write.timestamp, error) != 0) {
        return error->code;
    }
    if (with_data && data == NULL) {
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
    writes->part = is_true(part);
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
    if (json_object_get(body, "writes") == NULL && json_object_get(body, "number") != NULL) {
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
    *writes = (struct writes){0};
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
    for (size_t count = 0; write != NULL && count < WRITES_MAX; write = write->next, count++) {
        if (count > 0 && out->length - start + write->name.length + write->data.length > WRITES_BYTES_MAX) {
            break;
        }
        buffer_add_string(out, count > 0 ? "," : "");
        writes_put_one(out, write, with_data);
    }
    buffer_add_char(out, ']');
    return write == NULL;
}

static int writes_find_page(const struct resources *resources, const struct json_object *question,
                            const struct resource **first, struct error *error)
{
    const struct json_member *name = json_object_get(question, "resource");
    uint64_t after = 0;

    if (field_optional(question, "after", 0, PAXOS_INSTANCE_MAX, &after, error) != 0 ||
        field_check_kind(name, "resource", JSON_STRING, error) != 0) {
        return error->code;
    }
    *first = resources_after(resources, after, name != NULL ? name->text : text_of(""));
    return 0;
}

/* "part" comes last, because it is known only after the writes. */
int writes_put_page(struct buffer *out, const struct resources *resources, uint64_t complete,
                    const struct json_object *question, struct error *error)
{
    const struct resource *first = NULL;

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

    for (const struct resource *resource = resources->first; resource != NULL; resource = resource->next) {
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

    *name = (struct text){0};
    if (code != 0 || is_true(json_object_get(item, "all"))) {
        return code;
    }
    return field_resource(item, name, error);
}

/* True if reads_snapshot stays within its limit. Copies no data, so that a refusal is quick. */
static bool snapshot_fits(const struct resources *resources)
{
    struct buffer name = {0};
    size_t bytes = 0;

    for (const struct resource *resource = resources->first; resource != NULL; resource = resource->next) {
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

    if (name.bytes != NULL) {
        const struct resource *found = resources_find(resources, name);
        const struct resource *shown = found != NULL ? found : &none;
        json_add_value(out, "{\"data\":", shown->data);
        json_add_int(out, ",\"version\":", (int64_t)shown->version);
        json_add_int(out, ",\"timestamp\":", (int64_t)shown->timestamp);
    } else {
        buffer_add_string(out, "{\"snapshot\":");
        reads_snapshot(resources, out);
    }
    buffer_add_char(out, '}');
}

/* With NULL for `resources` and `out`, only validates the request. */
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
        if (code == 0 && out != NULL) {
            if (out->length > READS_BYTES) {
                return error_set(error, ERROR_TOO_LONG, "the requested values are too large for one answer");
            }
            if (name.bytes == NULL && !snapshot_fits(resources)) {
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
    return each_read(NULL, question, item, NULL, error);
}

/* ---- sending snapshots ---- */

/* Appends an unsigned 64-bit number. It runs for every command and store, so it avoids printf. Without its
 * last digit, the number fits into an int64_t. */
static void put_hash(struct buffer *out, const char *before, uint64_t hash)
{
    buffer_add_string(out, before);
    if (hash >= 10) {
        buffer_add_int(out, (int64_t)(hash / 10));
    }
    buffer_add_char(out, (char)('0' + hash % 10));
}

/* Returns the number of the last session written. */
static uint64_t put_sessions(struct buffer *out, const struct sessions *sessions, uint64_t after)
{
    uint64_t first = after < sessions->forgotten ? sessions->forgotten + 1 : after + 1;
    uint64_t last = sessions->noted;

    if (first <= last && last - first >= SESSIONS_PAGE) {
        last = first + SESSIONS_PAGE - 1;
    }
    buffer_add_format(out,
                      ",\"noted\":%" PRIu64 ",\"forgotten\":%" PRIu64 ",\"from\":%" PRIu64 ",\"sessions\":[",
                      sessions->noted, sessions->forgotten, first);
    for (uint64_t i = first; i <= last; i++) {
        struct session session = sessions_get(sessions, i);
        put_hash(out, i > first ? "," : "", session.client);
        put_hash(out, ",", session.timestamp);
    }
    buffer_add_char(out, ']');
    return last;
}

int snapshot_put_page(struct buffer *out, uint32_t learner, uint64_t instance,
                      const struct learner_state *state, const struct sessions *sessions,
                      const struct json_object *question, struct error *error)
{
    const struct resource *first = NULL;
    uint64_t noted = 0;

    if (writes_find_page(&state->resources, question, &first, error) != 0 ||
        field_optional(question, "noted", 0, PAXOS_INSTANCE_MAX, &noted, error) != 0) {
        return error->code;
    }
    buffer_add_format(out,
                      "{\"learnerId\":%u,\"instanceId\":%" PRIu64 ",\"commands\":%" PRIu64
                      ",\"first\":1,\"last\":%" PRIu64,
                      learner, instance, state->commands, state->writes);
    bool part = !writes_put(out, first, true);
    part |= put_sessions(out, sessions, noted) < sessions->noted;
    buffer_add_format(out, ",\"part\":%s}", part ? "true" : "false");
    return 0;
}

/* ---- receiving snapshots ---- */

void snapshot_free(struct snapshot *snapshot)
{
    learner_state_free(&snapshot->state);
    sessions_free(&snapshot->sessions);
    writes_free(&snapshot->writes);
    *snapshot = (struct snapshot){0};
}

void snapshot_put_question(struct buffer *out, const struct snapshot *snapshot)
{
    const struct resources *resources = &snapshot->state.resources;
    struct text newest = resources->first != NULL ? resources->first->prev->name : text_of("");

    json_add_int(out, "{\"after\":", (int64_t)resources_version(resources));
    json_add_int(out, ",\"noted\":", (int64_t)snapshot->sessions.noted);
    json_add_string(out, ",\"resource\":", newest);
    buffer_add_char(out, '}');
}

static int take_sessions(struct snapshot *snapshot, const struct json_object *page, struct error *error)
{
    struct json_scan items = {0};
    struct text client, timestamp;
    struct session session;
    uint64_t from = 0;

    if (field_number(page, "from", 1, PAXOS_INSTANCE_MAX, &from, error) != 0 ||
        field_array(page, "sessions", &items, error) != 0) {
        return error->code;
    }
    if (snapshot->sessions.noted == 0) {
        sessions_forget(&snapshot->sessions, from - 1);
    }
    if (from != snapshot->sessions.noted + 1) {
        return error_set(error, ERROR_FIELD_VALUE, "the list of recent commands is incomplete");
    }
    while (field_next(&items, &client)) {
        if (!field_next(&items, &timestamp) || !field_item_number(client, &session.client) ||
            !field_item_number(timestamp, &session.timestamp) ||
            !sessions_note(&snapshot->sessions, session.client, session.timestamp)) {
            return error_set(error, ERROR_FIELD_VALUE,
                             "the list of recent commands has a gap or a duplicate");
        }
    }
    return 0;
}

static int take_resources(struct snapshot *snapshot, const struct json_object *page, struct error *error)
{
    struct writes *writes = &snapshot->writes;
    struct resources *resources = &snapshot->state.resources;
    int code = writes_read(writes, page, true, error);

    for (size_t i = 0; code == 0 && i < writes->count; i++) {
        const struct resource *item = &writes->items[i];
        if (item->version <= resources_version(resources) || item->version > writes->last) {
            return error_set(error, ERROR_FIELD_VALUE, "a version is out of order");
        }
        resources_set(resources, item);
    }
    return code;
}

/* The snapshot takes its counters from the last page. If the sender went back to an older state between two
 * pages, a rewritten resource may be in neither, so that is an error. */
static int take_numbers(struct snapshot *snapshot, const struct json_object *page, struct error *error)
{
    struct learner_state *state = &snapshot->state;
    uint64_t before = snapshot->instance;
    uint64_t noted = 0;

    snapshot->whole = false;
    if (field_number(page, "instanceId", 0, PAXOS_INSTANCE_MAX, &snapshot->instance, error) != 0 ||
        field_number(page, "commands", 0, PAXOS_INSTANCE_MAX, &state->commands, error) != 0 ||
        field_number(page, "noted", 0, PAXOS_INSTANCE_MAX, &noted, error) != 0) {
        return error->code;
    }
    state->writes = snapshot->writes.last;
    snapshot->whole = !snapshot->writes.part;
    bool fits = noted == snapshot->sessions.noted && state->writes <= state->commands &&
                resources_version(&state->resources) == state->writes;
    if (snapshot->instance < before || (snapshot->whole && !fits)) {
        return error_set_because(error, ERROR_FIELD_VALUE, N_("its counters are inconsistent"),
                                 "the snapshot of another learner");
    }
    return 0;
}

int snapshot_take_page(struct snapshot *snapshot, const struct json_object *page, struct error *error)
{
    if (take_sessions(snapshot, page, error) != 0 || take_resources(snapshot, page, error) != 0) {
        return error->code;
    }
    return take_numbers(snapshot, page, error);
}
