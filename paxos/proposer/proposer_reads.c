/* The reads of clients. The rule releases a read once it has confirmed the leadership
 * (paxos/rules/proposer_read.c). Then any learner that has applied enough may answer. A stale read skips the
 * confirmation, and its answer states its age. */
#include "paxos/proposer/proposer_process.h"

#include "common/memory.h"
#include "paxos/wire/fields.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>
#include <utlist.h>

/* The static analyser misreads uthash's own function on the bytes of a key. */
#define HASH_FUNCTION(key, length, hash)                                                                     \
    (hash) = (unsigned)random_hash((struct text){(const char *)(key), (length)})
#include <uthash.h>

#define READS_TOGETHER 128 /* reads in one request to a learner; their values always fit into its answer */
#define HEDGE_BEATS    2   /* heartbeats after which another learner is asked */

struct client_read {
    uint64_t token;
    struct http_exchange *exchange; /* nullptr once the client has its answer */
    uint64_t since_ms;
    bool is_stale;
    struct text resource;            /* no bytes for PRINT; the bytes follow this struct */
    struct client_read *prev, *next; /* in `unconfirmed`, and later in its batch */
};

/* Reads that share one request to a learner. */
struct read_batch {
    uint64_t tag;
    uint32_t tried;            /* the set of learners that were asked */
    uint32_t pending;          /* the set of learners whose answers are outstanding */
    uint64_t asked_ms;         /* the time of the last call */
    struct client_read *reads; /* in the order of the request */
    struct buffer body;
    UT_hash_handle hh;
};

/* ---- answering clients ---- */

static const char bad_answer[] = "a learner's answer is invalid";

/* A read changes nothing, so 503 is always safe. */
static void client_read_fail(struct proposer_process *proposer, struct client_read *read,
                             const char *sentence)
{
    if (read->exchange != nullptr) {
        http_add_header(read->exchange, "Retry-After", text_of("1"));
        obstacle_fail(proposer, read->exchange, HTTP_UNAVAILABLE, sentence);
        read->exchange = nullptr;
        proposer->stats.reads_failed++;
    }
}

/* Removes a read from its list, and frees it. */
static void client_read_free(struct client_read **list, struct client_read *read)
{
    DL_DELETE(*list, read);
    free(read);
}

/* The age is the time since the last heartbeat at which `applied` was still up to date. */
static void write_age(struct proposer_process *proposer, struct buffer *out, uint64_t applied)
{
    for (uint64_t back = 1; back <= proposer->reads.position_count && back <= POSITIONS; back++) {
        const struct log_position *position =
            &proposer->reads.positions[(proposer->reads.position_count - back) % POSITIONS];
        if (position->first <= applied + 1) {
            buffer_add_format(out, ",\"ageMs\":%" PRIu64, process_now(&proposer->process) - position->at_ms);
            return;
        }
    }
    buffer_add_string(out, ",\"ageMs\":null");
}

/* `item` is the learner's {"data":…,"version":…} or {"snapshot":{…}}. */
static void client_read_reply(struct proposer_process *proposer, struct client_read *read, uint64_t applied,
                              struct text item)
{
    bool is_get = read->resource.bytes != nullptr;
    struct buffer *out = process_body(&proposer->process);

    if (read->exchange == nullptr) {
        return;
    }
    (void)json_object_read(&proposer->reads.item, item, nullptr); /* an invalid item has no members */
    const struct json_member *data = json_object_get(&proposer->reads.item, is_get ? "data" : "snapshot");
    const struct json_member *version = json_object_get(&proposer->reads.item, "version");
    if (data == nullptr) {
        client_read_fail(proposer, read, bad_answer);
        return;
    }
    buffer_add_format(out, "{\"status\":\"%s\",\"instanceId\":%" PRIu64 ",\"proposerId\":%" PRIu32,
                      read->is_stale ? "stale" : "decided", applied, proposer->process.id);
    if (is_get) {
        json_add_string(out, ",\"resource\":", read->resource);
    }
    buffer_add_string(out, is_get ? ",\"value\":" : ",\"snapshot\":");
    json_write_member(out, data);
    if (is_get && version != nullptr) {
        buffer_add_string(out, ",\"version\":");
        json_write_member(out, version);
    }
    if (read->is_stale) {
        write_age(proposer, out, applied);
    }
    buffer_add_char(out, '}');
    process_reply(read->exchange, HTTP_OK, out);
    if (read->is_stale) {
        proposer->stats.reads_stale++;
    } else {
        proposer->stats.reads++;
    }
}

/* ---- sending reads to learners ---- */

/* Reads that are released together share a request. If a learner is slow, the next one is asked too, and the
 * first answer counts (Dean and Barroso 2013, "The Tail at Scale": hedged requests). */

/* Fails the unanswered reads with `sentence`, and frees the batch. */
static void end_batch(struct proposer_process *proposer, struct read_batch *batch, const char *sentence)
{
    while (batch->reads != nullptr) {
        client_read_fail(proposer, batch->reads, sentence);
        client_read_free(&batch->reads, batch->reads);
    }
    HASH_DEL(proposer->reads.batches, batch);
    buffer_free(&batch->body);
    free(batch);
}

/* Asks the next untried learner outside the set `skipped`. Batches start with different learners. */
static bool ask_one(struct proposer_process *proposer, struct read_batch *batch, uint32_t skipped)
{
    struct peers *peers = &proposer->process.peers;
    uint32_t count = peers->of[ROLE_LEARNER].count;

    for (uint32_t i = 0; i < count; i++) {
        uint32_t learner = members_bit(1 + (uint32_t)((batch->tag + i) % count));
        if ((learner & (batch->tried | skipped)) != 0) {
            continue;
        }
        batch->tried |= learner;
        if (peers_post(peers, ROLE_LEARNER, learner, "/read", &batch->body, batch->tag) != 0) {
            batch->asked_ms = process_now(&proposer->process);
            batch->pending |= learner;
            return true;
        }
    }
    return false;
}

/* Asks slow learners last. While the acceptors' disks are full, no other learner could answer either. */
static void ask(struct proposer_process *proposer, struct read_batch *batch)
{
    static const char no_learner[] = "no learner answers: try again";

    if (batch->pending != 0 && obstacle_is_full(proposer)) {
        end_batch(proposer, batch, no_learner);
        return;
    }
    bool was_sent = ask_one(proposer, batch, proposer->reads.slow) || ask_one(proposer, batch, 0);
    if (!was_sent && batch->pending == 0) {
        end_batch(proposer, batch, no_learner);
    }
}

void client_reads_hedge(struct proposer_process *proposer)
{
    struct read_batch *batch = nullptr;
    struct read_batch *next = nullptr;
    uint64_t patience_ms = HEDGE_BEATS * (uint64_t)proposer->process.heartbeat_ms;

    HASH_ITER(hh, proposer->reads.batches, batch, next)
    {
        if (process_now(&proposer->process) - batch->asked_ms >= patience_ms) {
            proposer->reads.slow |= batch->pending;
            ask(proposer, batch);
        }
    }
}

/* Takes over a list of reads, which must see all instances up to `instance`. */
static void send_batch(struct proposer_process *proposer, struct client_read *reads, uint64_t instance)
{
    struct read_batch *batch = memory_new(sizeof *batch);

    *batch = (struct read_batch){.tag = ++proposer->reads.last_tag, .reads = reads};
    json_add_int(&batch->body, "{\"instanceId\":", (int64_t)instance);
    if (reads->is_stale) { /* such a read is alone in its batch */
        buffer_add_string(&batch->body, ",\"stale\":true");
    }
    for (const struct client_read *read = reads; read != nullptr; read = read->next) {
        buffer_add_string(&batch->body, read == reads ? ",\"reads\":[" : ",");
        if (read->resource.bytes != nullptr) {
            json_add_string(&batch->body, "{\"resource\":", read->resource);
            buffer_add_char(&batch->body, '}');
        } else {
            buffer_add_string(&batch->body, "{\"all\":true}");
        }
    }
    buffer_add_string(&batch->body, "]}");
    HASH_ADD(hh, proposer->reads.batches, tag, sizeof batch->tag, batch);
    ask(proposer, batch);
}

static void send_alone(struct proposer_process *proposer, struct client_read *read, uint64_t instance)
{
    struct client_read *reads = nullptr;

    DL_APPEND(reads, read);
    send_batch(proposer, reads, instance);
}

/* The rule ends reads in their order, so the search is short. */
static struct client_read *find_read(struct proposer_process *proposer, uint64_t token)
{
    struct client_read *read;

    DL_SEARCH_SCALAR(proposer->reads.unconfirmed, read, token, token);
    return read;
}

/* Sends the reads that the rule has released. Each batch waits for the highest of its instances. */
void client_reads_send(struct proposer_process *proposer, const struct paxos_actions *actions)
{
    struct client_read *reads = nullptr;
    uint64_t instance = 0;
    unsigned count = 0;

    for (size_t i = 0; i < actions->count; i++) {
        const struct paxos_action *action = &actions->items[i];
        struct client_read *read = action->type == PAXOS_READ ? find_read(proposer, action->token) : nullptr;
        if (read == nullptr) {
            continue;
        }
        DL_DELETE(proposer->reads.unconfirmed, read);
        /* A PRINT may be refused, and must not take other reads with it. */
        if (read->resource.bytes == nullptr) {
            send_alone(proposer, read, action->instance);
            continue;
        }
        DL_APPEND(reads, read);
        instance = MAX(instance, action->instance);
        count++;
        if (count % READS_TOGETHER == 0) {
            send_batch(proposer, reads, instance);
            reads = nullptr;
        }
    }
    if (reads != nullptr) {
        send_batch(proposer, reads, instance);
    }
}

/* ---- answers of learners ---- */

/* Answers the reads for which {"instanceId":…,"values":[…]} has a value. */
static void reply_batch(struct proposer_process *proposer, struct read_batch *batch, struct text body)
{
    struct json_scan values;
    struct text item;
    struct error error;
    uint64_t applied;

    if (field_read_batch(&proposer->reads.answer, body, &error) != 0 ||
        field_number(&proposer->reads.answer, "instanceId", 0, PAXOS_INSTANCE_MAX, &applied, &error) != 0 ||
        field_array(&proposer->reads.answer, "values", &values, &error) != 0) {
        return;
    }
    while (batch->reads != nullptr && field_next(&values, &item)) {
        client_read_reply(proposer, batch->reads, applied, item);
        client_read_free(&batch->reads, batch->reads);
    }
}

/* Passes on a learner's 413. Every learner would answer the same, so the client must not try again. */
static void refuse_batch(struct proposer_process *proposer, struct read_batch *batch, struct text body)
{
    for (struct client_read *read = batch->reads; read != nullptr; read = read->next) {
        if (read->exchange != nullptr) {
            http_reply(read->exchange, HTTP_CONTENT_TOO_LARGE, "application/json", body);
            read->exchange = nullptr;
            proposer->stats.reads_failed++;
        }
    }
    end_batch(proposer, batch, bad_answer);
}

void client_reads_answered(struct proposer_process *proposer, const struct peer_reply *answer)
{
    struct read_batch *batch;

    if (answer->status > 0) {
        proposer->reads.slow &= ~members_bit(answer->peer->number);
    }
    HASH_FIND(hh, proposer->reads.batches, &answer->tag, sizeof answer->tag, batch);
    if (batch == nullptr) {
        return; /* the call was a heartbeat, or another learner was faster */
    }
    batch->pending &= ~members_bit(answer->peer->number);
    if (answer->status == HTTP_CANCELLED) {
        end_batch(proposer, batch, "this proposer is shutting down");
    } else if (answer->status == HTTP_CONTENT_TOO_LARGE) {
        refuse_batch(proposer, batch, answer->body);
    } else if (answer->status != HTTP_OK) {
        ask(proposer, batch);
    } else {
        reply_batch(proposer, batch, answer->body);
        proposer->stats.bad_replies += batch->reads != nullptr;
        end_batch(proposer, batch, bad_answer);
    }
}

/* ---- the beginning and the end of a read ---- */

void client_reads_take(struct proposer_process *proposer, struct process_request *request, bool is_stale)
{
    struct text resource = proposer->reader.operation.resource;
    uint64_t token = ++proposer->reads.last_token;

    if (!is_stale) {
        proposer_read(&proposer->rule, token, &proposer->refusals);
    }
    if (refusal_pass_on(proposer, request)) {
        return;
    }
    struct client_read *read = memory_new(sizeof *read + resource.length);
    *read = (struct client_read){.token = token,
                                 .exchange = request->exchange,
                                 .since_ms = process_now(&proposer->process),
                                 .is_stale = is_stale};
    if (resource.bytes != nullptr) {
        texts_copy(&read->resource, (char *)(read + 1), &resource, 1);
    }
    if (is_stale) {
        send_alone(proposer, read, 0); /* waits for no instance */
    } else {
        DL_APPEND(proposer->reads.unconfirmed, read);
    }
}

void client_reads_refuse(struct proposer_process *proposer, uint64_t token)
{
    struct client_read *read = find_read(proposer, token);

    if (read != nullptr) {
        client_read_fail(proposer, read, "this proposer no longer leads: try again");
        client_read_free(&proposer->reads.unconfirmed, read);
    }
}

void client_reads_note_position(struct proposer_process *proposer)
{
    proposer->reads.positions[proposer->reads.position_count++ % POSITIONS] =
        (struct log_position){process_now(&proposer->process), proposer->rule.first};
}

/* After a time-out, a read stays in the list until the rule ends it. */
void client_reads_tick(struct proposer_process *proposer)
{
    uint64_t now_ms = process_now(&proposer->process);

    for (struct client_read *read = proposer->reads.unconfirmed;
         read != nullptr && now_ms - read->since_ms >= CLIENT_WAIT_MS; read = read->next) {
        client_read_fail(proposer, read, "no majority confirms that this proposer leads: try again");
    }
}

void client_reads_leave(struct proposer_process *proposer)
{
    for (struct client_read *read = proposer->reads.unconfirmed; read != nullptr; read = read->next) {
        client_read_fail(proposer, read, "this proposer is shutting down");
    }
}
