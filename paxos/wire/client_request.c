#include "paxos/wire/client_request.h"

#include "common/net/http/http_cluster.h"

#include <inttypes.h>
#include <stdio.h>

void client_identity_init(struct client_identity *identity, const char *name, const struct uuid *uuid)
{
    *identity = (struct client_identity){};
    snprintf(identity->id, sizeof identity->id, "%.60s.%.8s", name, uuid->text);
}

/* ---- requests ---- */

int client_operation_read(struct client_operation *operation, const struct json_object *object,
                          struct buffer *scratch, struct error *error)
{
    const struct json_member *name = json_object_get(object, "operation");
    const struct json_member *stale = json_object_get(object, "stale");
    const struct json_member *resource = json_object_get(object, "resource");
    const struct json_member *data = json_object_get(object, "data");

    if (name == nullptr) {
        return error_set(error, ERROR_FIELD_MISSING, "the field operation is missing");
    }
    if (name->kind != JSON_STRING) {
        return error_set(error, ERROR_FIELD_TYPE, "operation must be a string, not %s",
                         json_kind_name(name->kind));
    }
    if (stale != nullptr && stale->kind != JSON_BOOLEAN) {
        return error_set(error, ERROR_FIELD_TYPE, "stale must be true or false, not %s",
                         json_kind_name(stale->kind));
    }
    buffer_clear(scratch);
    if (resource != nullptr) {
        json_write_member(scratch, resource);
    }
    size_t middle = scratch->length;
    if (data != nullptr) {
        json_write_member(scratch, data);
    }
    *operation = (struct client_operation){.operation = name->text,
                                           .stale = stale != nullptr && text_is(stale->text, "true")};
    if (resource != nullptr) {
        operation->resource = (struct text){scratch->bytes, middle};
    }
    if (data != nullptr) {
        operation->data = (struct text){scratch->bytes + middle, scratch->length - middle};
    }
    return 0;
}

const char *client_operation_path(const struct client_operation *operation)
{
    return operation->stale ? "/propose?wait=decided&stale=true" : "/propose?wait=decided";
}

void client_operation_write(struct buffer *out, struct client_identity *identity,
                            const struct client_operation *operation, int64_t now_us)
{
    uint64_t stamp = now_us > 0 ? (uint64_t)now_us : 0;
    char id[sizeof identity->id + 12];

    identity->last_stamp = stamp > identity->last_stamp ? stamp : identity->last_stamp + 1;
    snprintf(id, sizeof id, "%s.%u", identity->id, operation->lane);
    json_add_string(out, "{\"clientId\":", text_of(operation->lane > 0 ? id : identity->id));
    buffer_add_format(out, ",\"timestamp\":%" PRIu64 ",\"operation\":", identity->last_stamp);
    json_write_string(out, operation->operation);
    if (operation->resource.bytes != nullptr) {
        json_add_value(out, ",\"resource\":", operation->resource);
    }
    if (operation->data.bytes != nullptr) {
        json_add_value(out, ",\"data\":", operation->data);
    }
    if (identity->notify != nullptr) {
        json_add_string(out, ",\"notify\":", text_of(identity->notify));
    }
    buffer_add_char(out, '}');
}

/* ---- results ---- */

void client_write_brief(struct buffer *out, struct text json)
{
    if (json.length <= CLIENT_SHORT_MAX) {
        buffer_add_text(out, json);
        return;
    }
    char start[CLIENT_SHORT_MAX + sizeof "…"];
    snprintf(start, sizeof start, "%.*s…", (int)text_cut(json, CLIENT_SHORT_MAX).length, json.bytes);
    json_write_string(out, text_of(start));
}

static void write_members(struct buffer *out, const struct json_object *object, bool brief)
{
    struct buffer value = {};

    for (size_t i = 0; i < object->count; i++) {
        json_write_string(out, object->members[i].name);
        buffer_add_char(out, ':');
        if (brief) {
            buffer_clear(&value);
            json_write_member(&value, &object->members[i]);
            client_write_brief(out, buffer_text(&value));
        } else {
            json_write_member(out, &object->members[i]);
        }
        buffer_add_char(out, ',');
    }
    buffer_free(&value);
}

bool client_answer_write(struct buffer *out, const struct cluster_answer *answer, enum answer_form form,
                         struct json_object *object)
{
    const struct error *error = answer->error;
    struct error invalid;

    if (error == nullptr && json_object_read(object, answer->body, nullptr) != 0) {
        error_set(&invalid, ERROR_NOT_JSON, "the proposer's answer is invalid");
        error = &invalid;
    }
    buffer_add_char(out, '{');
    if (error == nullptr) {
        write_members(out, object, form == ANSWER_BRIEF);
    } else {
        json_add_string(out, "\"error\":", text_of(form == ANSWER_TRANSLATED ? error->words : error->text));
        buffer_add_char(out, ',');
    }
    if (answer->proposer != nullptr) {
        json_add_string(out, "\"proposer\":", text_of(answer->proposer));
        buffer_add_char(out, ',');
    }
    buffer_add_format(out, "\"tries\":%u,\"latencyUs\":%" PRIu64 "}", answer->tries, answer->latency_us);
    return error == nullptr && answer->status >= 200 && answer->status < 300;
}
