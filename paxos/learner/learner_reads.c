/* Reads at a learner. A read waits until its instance is applied. With cluster stores it also waits until they have
 * the writes, and then one store answers it. */
#include "paxos/learner/learner_process.h"

#include "common/memory.h"
#include "paxos/wire/message_json.h"

#include <inttypes.h>
#include <stdlib.h>
#include <utlist.h>

#define TIMEOUTS           2                  /* a read waits this many times TIMEOUT_MS */
#define LEARNER_READS_MAX  4096               /* requests to /read that wait */
#define LEARNER_READS_SIZE (64 * 1024 * 1024) /* their total size */

/* A request to /read. It waits until `instance` is applied, and then until the stores have its writes. */
struct learner_read {
    struct http_exchange *exchange;
    uint64_t instance, deadline_ms;
    uint64_t number; /* the last write that it must see; 0 until the instance is applied */
    unsigned tried;  /* failed calls to stores */
    uint64_t ticket; /* the tag of the call to a store, or 0 */
    struct buffer question;
    struct learner_read *prev, *next;
};

/* ---- from the learner's own state ---- */

static void forget(struct learner_process *node, struct learner_read *read)
{
    DL_DELETE(node->reads, read);
    node->read_count--;
    node->read_bytes -= read->question.length;
    buffer_free(&read->question);
    free(read);
}

static struct buffer *begin_answer(struct learner_process *node)
{
    return process_format(&node->process, "{\"instanceId\":%" PRIu64 ",\"ageMs\":%" PRIu64,
                          node->learner.applied, clock_monotonic_ms() - node->current_ms);
}

static void fail(struct learner_process *node, struct learner_read *read, enum http_status status,
                 const char *sentence)
{
    http_fail(read->exchange, status, sentence);
    forget(node, read);
}

static void answer(struct learner_process *node, struct learner_read *read)
{
    struct buffer *out = begin_answer(node);
    struct error error;

    buffer_add_string(out, ",\"values\":");
    if (json_object_read(&node->body, buffer_text(&read->question), &error) != 0 ||
        reads_answer(&node->state.resources, &node->body, &node->item, out, &error) != 0) {
        fail(node, read, HTTP_CONTENT_TOO_LARGE, error.text);
        return;
    }
    buffer_add_char(out, '}');
    process_reply(read->exchange, HTTP_OK, out);
    forget(node, read);
}

/* ---- through a store ---- */

/* Forwards the request, and adds the number of the last write that the store must have. */
static void ask_store(struct learner_process *node, struct learner_read *read)
{
    uint32_t live = node->to_stores.coordinator.live;
    struct buffer *body = process_body(&node->process);
    unsigned skip =
        members_count(live) > 0 ? (unsigned)((node->read_tickets + read->tried) % members_count(live)) : 0;

    for (uint32_t i = 1; i <= node->stores.count; i++) {
        if (!members_contain(live, i) || skip-- > 0) {
            continue;
        }
        buffer_add(body, read->question.bytes, read->question.length - 1);
        buffer_add_format(body, ",\"number\":%" PRIu64 "}", read->number);
        uint64_t ticket = ++node->read_tickets;
        read->ticket =
            peers_call(&node->stores, members_bit(i), "/read", body, ticket, node->process.timeout_ms)
                ? ticket
                : 0;
        return;
    }
}

void learner_reads_answered(struct learner_process *node, const struct peer_reply *reply)
{
    struct learner_read *read = NULL;

    DL_SEARCH_SCALAR(node->reads, read, ticket, reply->tag);
    if (read == NULL) {
        return; /* the read has timed out */
    }
    read->ticket = 0;
    struct text values = text_trim(reply->body);
    if (reply->status != HTTP_OK || values.length < 2) {
        read->tried++;
        learner_reads_go_on(node);
        return;
    }
    struct buffer *out = begin_answer(node);
    json_add_value(out, ",", (struct text){values.bytes + 1, values.length - 1});
    process_reply(read->exchange, HTTP_OK, out);
    forget(node, read);
}

/* ---- waiting reads ---- */

static void go_on(struct learner_process *node, struct learner_read *read, uint64_t now_ms)
{
    bool applied = node->learner.applied >= read->instance;
    struct error why;

    if ((!applied || node->learner.applied == 0) && learner_cannot_catch_up(node, &why)) {
        fail(node, read, HTTP_UNAVAILABLE, why.text);
        return;
    }
    if (applied && !node->process.cluster_store) {
        answer(node, read);
        return;
    }
    if (applied && read->number == 0) {
        read->number = node->state.writes;
    }
    if (applied && read->ticket == 0 && node->to_stores.coordinator.finished >= read->number) {
        ask_store(node, read);
    }
    if (now_ms >= read->deadline_ms) {
        fail(node, read, HTTP_UNAVAILABLE,
             applied ? "no store has answered in time"
                     : "this learner has not yet applied the instance that the read needs");
    }
}

void learner_reads_go_on(struct learner_process *node)
{
    uint64_t now_ms = clock_monotonic_ms();
    struct learner_read *read = NULL;
    struct learner_read *next = NULL;

    DL_FOREACH_SAFE(node->reads, read, next)
    {
        go_on(node, read, now_ms);
    }
}

void learner_reads_end(struct learner_process *node)
{
    while (node->reads != NULL) {
        fail(node, node->reads, HTTP_UNAVAILABLE, "this learner is shutting down: ask another");
    }
}

int learner_post_read(struct process_request *request)
{
    struct learner_process *node = learner_of(request->process);
    uint64_t instance = 0;

    if (field_optional(request->object, "instanceId", 0, PAXOS_INSTANCE_MAX, &instance, &request->error) !=
            0 ||
        reads_check(request->object, &node->item, &request->error) != 0) {
        return request->error.code;
    }
    if (node->read_count >= LEARNER_READS_MAX ||
        node->read_bytes + request->body.length > LEARNER_READS_SIZE) {
        return process_fail(request, HTTP_UNAVAILABLE, "too many reads wait here already");
    }
    struct learner_read *read = memory_new_zeroed(1, sizeof *read);
    read->exchange = request->exchange;
    read->instance = instance;
    read->deadline_ms = clock_monotonic_ms() + TIMEOUTS * (uint64_t)request->process->timeout_ms;
    struct text question = text_trim(request->body);
    buffer_add_text(&read->question, question);
    DL_APPEND(node->reads, read);
    node->read_count++;
    node->read_bytes += read->question.length;
    learner_reads_go_on(node);
    return 0;
}

/* ---- inspection ---- */

int learner_get_resource(struct process_request *request)
{
    struct learner_process *node = learner_of(request->process);
    const struct resource *resource = resources_find(&node->state.resources, request->id);

    if (!text_is(process_query(request, "stale"), "true")) {
        return process_fail(request, HTTP_BAD_REQUEST,
                            "a learner's value may be old: ask with ?stale=true, or ask a proposer");
    }
    if (resource == NULL && learner_cannot_catch_up(node, &request->error)) {
        return process_fail(request, HTTP_UNAVAILABLE, request->error.text);
    }
    if (resource == NULL) {
        return process_fail(request, HTTP_NOT_FOUND, "no resource of that name was ever written");
    }
    struct buffer *out = begin_answer(node);
    json_add_string(out, ",\"resource\":", resource->name);
    buffer_add_format(out, ",\"version\":%" PRIu64 ",\"timestamp\":%" PRIu64, resource->version,
                      resource->timestamp);
    json_add_value(out, ",\"data\":", resource->data);
    buffer_add_char(out, '}');
    return process_reply(request->exchange, HTTP_OK, out);
}

/* True for an instance that is applied, or has votes. */
static bool knows_instance(const struct learner_process *node, uint64_t instance)
{
    return instance <= node->learner.applied || learner_tally(&node->learner, instance) != NULL;
}

/* Writes an open instance with its votes, or an applied one with its value if that is recent. */
static void write_instance(const struct learner_process *node, uint64_t instance, struct buffer *out)
{
    const struct proposal *recent = kept_find(&node->recent, instance);
    const struct tally *tally = learner_tally(&node->learner, instance);

    buffer_add_format(out, "{\"instanceId\":%" PRIu64 ",\"state\":\"%s\"", instance,
                      tally != NULL ? "accepted" : "applied");
    if (tally != NULL) {
        buffer_add_format(out,
                          ",\"proposalNumber\":%" PRIu64 ",\"proposerId\":%u,\"acceptors\":%u,\"value\":",
                          tally->ballot.round, tally->ballot.proposer, members_count(tally->accepted));
        message_json_write_value(out, tally->value);
    } else if (instance > node->recent.forgotten) {
        buffer_add_string(out, ",\"value\":");
        message_json_write_value(out, recent != NULL ? recent->value : NULL);
    }
    buffer_add_char(out, '}');
}

int learner_get_instance(struct process_request *request)
{
    const struct learner_process *node = learner_of(request->process);
    struct buffer *out = process_body(request->process);
    uint64_t instance = 0;

    if (process_path_number(request, "the instance", &instance) != 0) {
        return request->error.code;
    }
    if (!knows_instance(node, instance)) {
        return process_fail(request, HTTP_NOT_FOUND, "this learner has no votes for that instance");
    }
    write_instance(node, instance, out);
    return process_reply(request->exchange, HTTP_OK, out);
}

/* Without ?from=…&count=…, lists the last 20. */
int learner_get_instances(struct process_request *request)
{
    const struct learner_process *node = learner_of(request->process);
    uint64_t applied = node->learner.applied;
    uint64_t count = 20;
    uint64_t from = applied > count ? applied - count + 1 : 1;
    unsigned written = 0;

    if (process_query_number(request, "from", 1, PAXOS_INSTANCE_MAX, &from) != 0 ||
        process_query_number(request, "count", 1, PAXOS_FETCH_MAX, &count) != 0) {
        return request->error.code;
    }
    struct buffer *out =
        process_format(request->process, "{\"applied\":%" PRIu64 ",\"instances\":[", applied);
    for (uint64_t i = from; i < from + count && out->length < MESSAGE_JSON_FULL; i++) {
        if (knows_instance(node, i)) {
            buffer_add_string(out, written++ > 0 ? "," : "");
            write_instance(node, i, out);
        }
    }
    buffer_add_string(out, "]}");
    return process_reply(request->exchange, HTTP_OK, out);
}
