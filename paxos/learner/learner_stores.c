/* The learner as coordinator of the stores' two-phase commit. The rule is in paxos/rules/coordinator.c.
 *
 * All applied writes that the stores lack go into one batch, with only the last write of each resource. If
 * the batch would be too large, the stores are left out and copy the state instead. */
#include "paxos/learner/learner_process.h"

#include <inttypes.h>

/* ---- batches ---- */

/* Writes the body of one phase. Returns false if the writes do not fit into it. */
static bool make_body(struct learner_process *learner, struct buffer *body, bool with_data)
{
    const struct resource *first =
        resources_after(&learner->state.resources, learner->coordinator.finished, text_of(""));

    buffer_clear(body);
    buffer_add_format(body, "{\"learnerId\":%u,\"first\":%" PRIu64 ",\"last\":%" PRIu64, learner->process.id,
                      learner->coordinator.finished + 1, learner->state.writes);
    bool fits = writes_put(body, first, with_data);
    buffer_add_char(body, '}');
    return first != nullptr && fits;
}

static void begin_batch(struct learner_process *learner)
{
    if (learner->coordinator.phase != COORDINATOR_IDLE || learner->coordinator.live == 0 ||
        learner->coordinator.finished >= learner->state.writes) {
        return;
    }
    if (!make_body(learner, &learner->stores.prepare, true) ||
        !make_body(learner, &learner->stores.commit, false)) {
        log_say(&learner->process.log, LOG_WARNING, "recover",
                "the stores are too far behind for one batch of writes: they copy what they miss");
        coordinator_init(&learner->coordinator, learner->coordinator.stores, learner->state.writes,
                         learner->coordinator.timeout_ms);
    } else if (coordinator_begin(&learner->coordinator, learner->state.writes, clock_monotonic_ms())) {
        learner->stats.store_batches++;
    }
}

/* Sends the current phase to the stores that have not answered it, and have no call under way. */
static void send_phase(struct learner_process *learner)
{
    bool prepares = learner->coordinator.phase == COORDINATOR_PREPARES;
    uint32_t wanted = coordinator_unanswered(&learner->coordinator) & ~learner->stores.asked;
    const char *path = prepares ? "/prepare" : "/commit";
    const struct buffer *body = prepares ? &learner->stores.prepare : &learner->stores.commit;

    learner->stores.asked |= peers_call(&learner->process.peers, ROLE_STORE, wanted, path, body,
                                        learner->coordinator.number, learner->process.timeout_ms);
}

void learner_stores_advance(struct learner_process *learner)
{
    if (learner->process.cluster_store && !learner->process.leaving) {
        begin_batch(learner);
        send_phase(learner);
    }
}

/* ---- backups (paxos/store/store_backup.h) ---- */

static void offer_checkpoint(struct learner_process *learner)
{
    learner->stores.beats++;

    bool is_due = learner->stores.beats % PROCESS_BACKUP_BEATS == 0;
    bool backup_is_old = learner->rule.backup < learner->rule.checkpoint;

    if (is_due || backup_is_old || learner_needs_backup(&learner->rule)) {
        struct buffer *body =
            process_format(&learner->process, "{\"learnerId\":%u,\"instanceId\":%" PRIu64 "}",
                           learner->rule.id, learner->rule.checkpoint);
        learner->stores.offered |=
            peers_post(&learner->process.peers, ROLE_STORE, ~learner->stores.offered, "/backup", body, 0);
    }
}

static bool read_number(struct learner_process *learner, const struct peer_reply *reply, const char *name,
                        uint64_t *number)
{
    struct error error;

    return reply->status == HTTP_OK && json_object_read(&learner->stores.answer, reply->body, &error) == 0 &&
           field_number(&learner->stores.answer, name, 0, PAXOS_INSTANCE_MAX, number, &error) == 0;
}

void learner_backup_answered(struct learner_process *learner, const struct peer_reply *reply)
{
    uint64_t instance = 0;

    learner->stores.offered &= ~members_bit(reply->peer->number);
    if (!read_number(learner, reply, "instanceId", &instance)) {
        return;
    }
    learner_backed_up(&learner->rule, instance);
    if (instance > learner->rule.applied && learner_needs_backup(&learner->rule)) {
        learner_fetch_begin(learner, reply->peer);
    }
}

/* ---- stores that are left out ---- */

static void log_live_changes(struct learner_process *learner, uint32_t before)
{
    uint32_t live = learner->coordinator.live;

    for (uint32_t i = 1; i <= learner->process.peers.of[ROLE_STORE].count; i++) {
        if (members_contain(live & ~before, i)) {
            log_say(&learner->process.log, LOG_INFO, "connect", "store-%u takes part in writes", i);
        } else if (members_contain(before & ~live, i)) {
            log_say(&learner->process.log, LOG_INFO, "disconnect", "store-%u is left out", i);
        }
    }
}

/* Asks the stores that are left out for their last write. The request also makes them synchronise. */
static void poll_absent_stores(struct learner_process *learner)
{
    uint32_t absent = ~(learner->coordinator.live | learner->stores.asked);
    struct buffer *body = process_format(&learner->process, "{\"learnerId\":%u,\"finished\":%" PRIu64 "}",
                                         learner->process.id, learner->coordinator.finished);

    learner->stores.asked |= peers_call(&learner->process.peers, ROLE_STORE, absent, "/synchronize", body, 0,
                                        learner->process.timeout_ms);
}

void learner_stores_tick(struct learner_process *learner, uint64_t now_ms)
{
    uint32_t before = learner->coordinator.live;

    if (!learner->process.cluster_store || learner->process.leaving) {
        return;
    }
    coordinator_tick(&learner->coordinator, now_ms);
    log_live_changes(learner, before);
    poll_absent_stores(learner);
    offer_checkpoint(learner);
    learner_stores_advance(learner);
    learner_reads_advance(learner);
}

/* ---- answers ---- */

/* Parses a store's answer to prepare or commit. Returns false if it is invalid. */
static bool read_answer(struct learner_process *learner, const struct peer_reply *reply,
                        enum store_answer *answer)
{
    struct error error;

    if ((reply->status != HTTP_OK && reply->status != HTTP_CONFLICT) ||
        json_object_read(&learner->stores.answer, reply->body, &error) != 0) {
        return false;
    }
    const struct json_member *member = json_object_get(&learner->stores.answer, "answer");
    for (unsigned i = 0; member != nullptr && i <= STORE_UNKNOWN; i++) {
        if (text_is(member->text, store_answer_names[i])) {
            *answer = (enum store_answer)i;
            return true;
        }
    }
    return false;
}

void learner_stores_answered(struct learner_process *learner, const struct peer_reply *reply)
{
    bool to_prepare = strcmp(reply->path, "/prepare") == 0;
    bool is_this_phase = to_prepare == (learner->coordinator.phase == COORDINATOR_PREPARES);
    uint32_t before = learner->coordinator.live;
    enum store_answer answer = STORE_BUSY;
    uint64_t complete = 0;

    learner->stores.asked &= ~members_bit(reply->peer->number);
    if (strcmp(reply->path, "/synchronize") == 0) {
        if (read_number(learner, reply, "complete", &complete)) {
            coordinator_rejoin(&learner->coordinator, reply->peer->number, complete);
        }
    } else if (is_this_phase && read_answer(learner, reply, &answer)) {
        coordinator_answer(&learner->coordinator, reply->peer->number, reply->tag, answer,
                           clock_monotonic_ms());
        if (answer == STORE_BUSY) {
            return; /* the next tick asks again */
        }
    } else {
        return;
    }
    log_live_changes(learner, before);
    learner_stores_advance(learner);
    learner_reads_advance(learner);
}

/* ---- requests of stores ---- */

/* Reads the sender of a store's request. Returns false after answering the request, or after setting
 * request->error. */
static bool read_store(struct learner_process *learner, struct process_request *request, uint64_t *store)
{
    if (!learner->process.cluster_store) {
        process_fail(request, HTTP_UNAVAILABLE, "this learner drives no stores: USE_CLUSTER_STORE is false");
        return false;
    }
    return field_number(request->object, "storeId", 1, learner->process.peers.of[ROLE_STORE].count, store,
                        &request->error) == 0;
}

/* A store asks to rejoin. If that store is still behind, the next batch waits for it. */
int learner_post_rejoin(struct process_request *request)
{
    struct learner_process *learner = request->owner;
    uint64_t store = 0;
    uint64_t complete = 0;
    uint32_t before = learner->coordinator.live;

    if (!read_store(learner, request, &store) ||
        field_number(request->object, "complete", 0, PAXOS_INSTANCE_MAX, &complete, &request->error) != 0) {
        return request->error.code;
    }
    bool live = coordinator_rejoin(&learner->coordinator, (uint32_t)store, complete);
    if (!live) {
        coordinator_hold(&learner->coordinator, clock_monotonic_ms());
    }
    struct buffer *out =
        process_format(&learner->process, "{\"learnerId\":%u,\"live\":%s,\"finished\":%" PRIu64 "}",
                       learner->process.id, live ? "true" : "false", learner->coordinator.finished);
    process_reply(request->exchange, live ? HTTP_OK : HTTP_CONFLICT, out);
    log_live_changes(learner, before);
    learner_stores_advance(learner);
    return 0;
}

/* A store in doubt asks for the outcome of writes: {"storeId":2,"numbers":[7,8]} → {"committed":[7]}. */
int learner_post_outcome(struct process_request *request)
{
    struct learner_process *learner = request->owner;
    struct json_scan items;
    struct text item;
    uint64_t store, number;
    unsigned listed = 0;

    if (!read_store(learner, request, &store) ||
        field_array(request->object, "numbers", &items, &request->error) != 0) {
        return request->error.code;
    }
    struct buffer *out =
        process_format(&learner->process, "{\"learnerId\":%u,\"committed\":[", learner->process.id);
    while (field_next(&items, &item)) {
        if (field_item_number(item, &number) && coordinator_is_committed(&learner->coordinator, number)) {
            buffer_add_format(out, "%s%" PRIu64, listed++ > 0 ? "," : "", number);
        }
    }
    buffer_add_string(out, "]}");
    return process_answer(request, out);
}

/* Sends a page of applied writes to a store. They are decided, so the store may treat them as committed. */
int learner_post_writes(struct process_request *request)
{
    struct learner_process *learner = request->owner;
    struct buffer *page = process_body(&learner->process);

    writes_put_page(page, &learner->state.resources, learner->state.writes, request->object, &request->error);
    return process_answer(request, page);
}
