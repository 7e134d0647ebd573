/* Reads at a learner. A read waits until its instance is applied. With cluster stores it also waits until
 * they have the writes, and then one store answers it.
 *
 * Until the acceptors have confirmed its cluster id, a learner answers only stale reads, from its own state.
 */
#include "paxos/learner/learner_process.h"

#include "common/memory.h"

#include <inttypes.h>
#include <stdlib.h>
#include <utlist.h>

#define TIMEOUTS      2                  /* a read waits this many times TIMEOUT_MS */
#define WAITING_MAX   4096               /* requests to /read that wait */
#define WAITING_BYTES (64 * 1024 * 1024) /* the total size of those requests */

/* A request to /read. It waits until `instance` is applied, and then until the stores have its writes. */
struct learner_read {
    struct http_exchange *exchange;
    uint64_t instance, deadline_ms;
    uint64_t number; /* the last write that the read must see; 0 until the instance is applied */
    unsigned tried;  /* failed calls to stores */
    uint64_t ticket; /* the tag of the call to a store, or 0 */
    struct buffer question;
    struct learner_read *prev, *next;
};

/* ---- from the learner's own state ---- */

static void free_read(struct learner_process *learner, struct learner_read *read)
{
    DL_DELETE(learner->reads.list, read);
    learner->reads.count--;
    learner->reads.bytes -= read->question.length;
    buffer_free(&read->question);
    free(read);
}

/* Parses the request again. learner_post_read has validated it. */
static const struct json_object *question_of(struct learner_process *learner, const struct learner_read *read)
{
    struct error error;

    (void)json_object_read(&learner->reads.object, buffer_text(&read->question), &error);
    return &learner->reads.object;
}

static struct buffer *begin_answer(struct learner_process *learner)
{
    return process_format(&learner->process, "{\"instanceId\":%" PRIu64 ",\"ageMs\":%" PRIu64,
                          learner->rule.applied, clock_monotonic_ms() - learner->current_ms);
}

static void fail(struct learner_process *learner, struct learner_read *read, enum http_status status,
                 const char *sentence)
{
    http_fail(read->exchange, status, sentence);
    free_read(learner, read);
}

static void answer(struct learner_process *learner, struct learner_read *read)
{
    struct buffer *out = begin_answer(learner);
    struct error error;

    buffer_add_string(out, ",\"values\":");
    if (reads_answer(&learner->state.resources, question_of(learner, read), &learner->reads.item, out,
                     &error) != 0) {
        fail(learner, read, HTTP_CONTENT_TOO_LARGE, error.text);
        return;
    }
    buffer_add_char(out, '}');
    process_reply(read->exchange, HTTP_OK, out);
    free_read(learner, read);
}

/* ---- through a store ---- */

/* The live stores take turns. Returns the set that holds only the store of this turn. */
static uint32_t choose_store(uint32_t live, uint64_t turn)
{
    for (uint64_t skipped = turn % members_count(live); skipped > 0; skipped--) {
        live &= ~members_bit(members_lowest(live));
    }
    return members_bit(members_lowest(live));
}

/* Forwards the request, and adds the number of the last write that the store must have. */
static void ask_store(struct learner_process *learner, struct learner_read *read)
{
    struct buffer *body = process_body(&learner->process);

    if (learner->coordinator.live == 0) {
        return;
    }
    uint32_t store = choose_store(learner->coordinator.live, learner->reads.last_ticket + read->tried);
    json_add_value(body, "{\"reads\":", json_object_get(question_of(learner, read), "reads")->text);
    buffer_add_format(body, ",\"number\":%" PRIu64 "}", read->number);
    uint64_t ticket = ++learner->reads.last_ticket;
    uint64_t timeout_ms = learner->process.timeout_ms;
    if (peers_call(&learner->process.peers, ROLE_STORE, store, "/read", body, ticket, timeout_ms) != 0) {
        read->ticket = ticket;
    }
}

/* Returns the array "values" of a store's reply, or nullptr if the call has failed. */
static const struct json_member *values_of(struct learner_process *learner, const struct peer_reply *reply)
{
    struct error error;

    if (reply->status != HTTP_OK || field_read_batch(&learner->reads.object, reply->body, &error) != 0) {
        return nullptr;
    }
    const struct json_member *values = json_object_get(&learner->reads.object, "values");
    return values != nullptr && values->kind == JSON_ARRAY ? values : nullptr;
}

void learner_reads_answered(struct learner_process *learner, const struct peer_reply *reply)
{
    struct learner_read *read = nullptr;

    DL_SEARCH_SCALAR(learner->reads.list, read, ticket, reply->tag);
    if (read == nullptr) {
        return; /* the read has timed out */
    }
    if (reply->status == HTTP_CONTENT_TOO_LARGE) { /* every store would refuse it */
        http_reply(read->exchange, HTTP_CONTENT_TOO_LARGE, "application/json", reply->body);
        free_read(learner, read);
        return;
    }
    read->ticket = 0;
    const struct json_member *values = values_of(learner, reply);
    if (values == nullptr) {
        read->tried++;
        learner_reads_advance(learner);
        return;
    }
    struct buffer *out = begin_answer(learner);
    json_add_value(out, ",\"values\":", values->text);
    buffer_add_char(out, '}');
    process_reply(read->exchange, HTTP_OK, out);
    free_read(learner, read);
}

/* ---- waiting reads ---- */

static void advance(struct learner_process *learner, struct learner_read *read, uint64_t now_ms)
{
    bool applied = learner->rule.applied >= read->instance;
    struct error why;

    if ((!applied || learner->rule.applied == 0) && learner_cannot_catch_up(learner, &why)) {
        fail(learner, read, HTTP_UNAVAILABLE, why.text);
        return;
    }
    bool uses_stores = learner->process.cluster_store && !learner->process.peers.is_quarantined;
    if (applied && !uses_stores) {
        answer(learner, read);
        return;
    }
    if (applied && read->number == 0) {
        read->number = learner->state.writes;
    }
    if (applied && read->ticket == 0 && learner->coordinator.finished >= read->number) {
        ask_store(learner, read);
    }
    if (now_ms >= read->deadline_ms) {
        fail(learner, read, HTTP_UNAVAILABLE,
             applied ? "no store has answered in time"
                     : "this learner has not yet applied the instance that the read needs");
    }
}

void learner_reads_advance(struct learner_process *learner)
{
    uint64_t now_ms = clock_monotonic_ms();
    struct learner_read *read = nullptr;
    struct learner_read *next = nullptr;

    DL_FOREACH_SAFE(learner->reads.list, read, next)
    {
        advance(learner, read, now_ms);
    }
}

void learner_reads_end(struct learner_process *learner)
{
    while (learner->reads.list != nullptr) {
        fail(learner, learner->reads.list, HTTP_UNAVAILABLE, "this learner is shutting down: ask another");
    }
}

int learner_post_read(struct process_request *request)
{
    struct learner_process *learner = request->owner;
    struct error *error = &request->error;
    uint64_t instance = 0;

    if (field_optional(request->object, "instanceId", 0, PAXOS_INSTANCE_MAX, &instance, error) != 0 ||
        reads_check(request->object, &learner->reads.item, error) != 0) {
        return error->code;
    }
    if (learner->process.peers.is_quarantined && !field_is_true(request->object, "stale")) {
        return process_fail(request, HTTP_UNAVAILABLE, CLUSTER_ID_UNCONFIRMED);
    }
    if (learner->reads.count >= WAITING_MAX || learner->reads.bytes + request->body.length > WAITING_BYTES) {
        return process_fail(request, HTTP_UNAVAILABLE, "too many reads are already waiting");
    }
    struct learner_read *read = memory_new(sizeof *read);
    uint64_t deadline_ms = clock_monotonic_ms() + TIMEOUTS * (uint64_t)learner->process.timeout_ms;
    *read = (struct learner_read){.exchange = request->exchange,
                                  .instance = instance,
                                  .deadline_ms = deadline_ms};
    buffer_add_text(&read->question, request->body);
    DL_APPEND(learner->reads.list, read);
    learner->reads.count++;
    learner->reads.bytes += read->question.length;
    learner_reads_advance(learner);
    return 0;
}

/* ---- inspection ---- */

int learner_get_resource(struct process_request *request)
{
    struct learner_process *learner = request->owner;
    const struct resource *resource = resources_find(&learner->state.resources, request->id);
    struct error why;

    if (!text_is(process_query(request, "stale"), "true")) {
        return process_fail(request, HTTP_BAD_REQUEST,
                            "a learner's value may be old: ask with ?stale=true, or ask a proposer");
    }
    if (resource == nullptr && learner_cannot_catch_up(learner, &why)) {
        return process_fail(request, HTTP_UNAVAILABLE, why.text);
    }
    if (resource == nullptr) {
        return process_fail(request, HTTP_NOT_FOUND, "no resource of that name was ever written");
    }
    struct buffer *out = begin_answer(learner);
    json_add_string(out, ",\"resource\":", resource->name);
    buffer_add_format(out, ",\"version\":%" PRIu64 ",\"timestamp\":%" PRIu64, resource->version,
                      resource->timestamp);
    json_add_value(out, ",\"data\":", resource->data);
    buffer_add_char(out, '}');
    return process_answer(request, out);
}
