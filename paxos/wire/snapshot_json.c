#include "paxos/wire/snapshot_json.h"

#include "common/base/words.h"

#include <inttypes.h>

#define SESSIONS_PAGE 8192 /* remembered commands in one page */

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
    buffer_add_string(out, "],\"digests\":[");
    for (uint64_t i = first; i <= last; i++) {
        json_add_int(out, i > first ? "," : "", sessions_get_digest(sessions, sessions_get(sessions, i)));
    }
    buffer_add_char(out, ']');
    return last;
}

int snapshot_put_sessions(struct buffer *out, uint64_t instance, const struct sessions *sessions,
                          const struct json_object *question, struct error *error)
{
    uint64_t noted = 0;

    if (field_optional(question, "noted", 0, PAXOS_INSTANCE_MAX, &noted, error) != 0) {
        return error->code;
    }
    json_add_int(out, "{\"instanceId\":", (int64_t)instance);
    put_sessions(out, sessions, noted);
    buffer_add_char(out, '}');
    return 0;
}

int snapshot_put_page(struct buffer *out, uint32_t learner, uint64_t instance,
                      const struct learner_state *state, const struct sessions *sessions,
                      const struct json_object *question, struct error *error)
{
    const struct resource *first = nullptr;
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
    *snapshot = (struct snapshot){};
}

void snapshot_put_question(struct buffer *out, const struct snapshot *snapshot)
{
    const struct resources *resources = &snapshot->state.resources;
    struct text newest = resources->first != nullptr ? resources->first->prev->name : text_of("");

    json_add_int(out, "{\"after\":", (int64_t)resources_version(resources));
    json_add_int(out, ",\"noted\":", (int64_t)snapshot->sessions.noted);
    json_add_string(out, ",\"resource\":", newest);
    buffer_add_char(out, '}');
}

/* Returns 0, which means "unknown", if the array has no valid item left. */
static uint32_t take_digest(struct json_scan *digests)
{
    struct text item;
    uint64_t digest;

    if (!field_next(digests, &item) || !field_item_number(item, &digest) || digest > UINT32_MAX) {
        return 0;
    }
    return (uint32_t)digest;
}

int snapshot_take_sessions(struct sessions *sessions, const struct json_object *page, uint64_t *instance,
                           uint64_t *noted, struct error *error)
{
    struct json_scan items = {};
    struct json_scan digests = {};
    struct text client, timestamp;
    struct session session;
    uint64_t from = 0;
    bool has_digests = json_object_get(page, "digests") != nullptr;

    if (field_number(page, "instanceId", 0, PAXOS_INSTANCE_MAX, instance, error) != 0 ||
        field_number(page, "noted", 0, PAXOS_INSTANCE_MAX, noted, error) != 0 ||
        field_number(page, "from", 1, PAXOS_INSTANCE_MAX, &from, error) != 0 ||
        field_array(page, "sessions", &items, error) != 0 ||
        (has_digests && field_array(page, "digests", &digests, error) != 0)) {
        return error->code;
    }
    if (sessions->noted == 0) {
        sessions_forget(sessions, from - 1);
    }
    if (from != sessions->noted + 1) {
        return error_set(error, ERROR_FIELD_VALUE, "the list of recent commands is incomplete");
    }
    while (field_next(&items, &client)) {
        if (!field_next(&items, &timestamp) || !field_item_number(client, &session.client) ||
            !field_item_number(timestamp, &session.timestamp) ||
            !sessions_note(sessions, session.client, session.timestamp)) {
            return error_set(error, ERROR_FIELD_VALUE,
                             "the list of recent commands has a gap or a duplicate");
        }
        sessions_set_digest(sessions, session, has_digests ? take_digest(&digests) : 0);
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
int snapshot_take_page(struct snapshot *snapshot, const struct json_object *page, struct error *error)
{
    struct learner_state *state = &snapshot->state;
    uint64_t before = snapshot->instance;
    uint64_t noted = 0;

    snapshot->whole = false;
    if (snapshot_take_sessions(&snapshot->sessions, page, &snapshot->instance, &noted, error) != 0 ||
        take_resources(snapshot, page, error) != 0 ||
        field_number(page, "commands", 0, PAXOS_INSTANCE_MAX, &state->commands, error) != 0) {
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
