/* The learner as coordinator of the stores' two-phase commit. The rule is in paxos/rules/coordinator.c.
 *
 * All applied writes that the stores lack go into one batch, with only the last write of each resource. If the batch
 * would be too large, the stores are left out and copy the state instead. */
#include "paxos/learner/learner_process.h"

#include <inttypes.h>

#define BACKUP_BEATS 10 /* between two offers of the same checkpoint: a store may have lost its backup */

/* ---- batches ---- */

static void begin_body(const struct learner_process *node, struct buffer *body, uint64_t last)
{
    buffer_clear(body);
    buffer_add_format(body, "{\"learnerId\":%u,\"first\":%" PRIu64 ",\"last\":%" PRIu64, node->process.id,
                      node->to_stores.coordinator.finished + 1, last);
}

/* Builds the bodies of both phases. Returns false if the writes do not fit into one batch. */
static bool make_bodies(struct learner_process *node)
{
    struct learner_stores *stores = &node->to_stores;
    uint64_t last = node->state.writes;
    const struct resource *first =
        resources_after(&node->state.resources, stores->coordinator.finished, (struct text){"", 0});

    begin_body(node, &stores->prepare, last);
    const struct resource *put = writes_put(&stores->prepare, first);
    buffer_add_char(&stores->prepare, '}');
    if (put == NULL || put->next != NULL) {
        return false;
    }
    begin_body(node, &stores->commit, last);
    buffer_add_string(&stores->commit, ",\"writes\":[");
    for (const struct resource *write = first; write != NULL; write = write->next) {
        buffer_add_string(&stores->commit, write == first ? "" : ",");
        writes_put_one(&stores->commit, write, false);
    }
    buffer_add_string(&stores->commit, "]}");
    return true;
}

static void begin_batch(struct learner_process *node)
{
    struct coordinator *coordinator = &node->to_stores.coordinator;

    if (coordinator->phase != COORDINATOR_IDLE || coordinator->live == 0 ||
        coordinator->finished >= node->state.writes) {
        return;
    }
    if (!make_bodies(node)) {
        log_say(&node->process.log, LOG_WARNING, "recover",
                "the stores are too far behind for one batch of writes: they copy what they miss");
        coordinator_init(coordinator, coordinator->stores, node->state.writes, coordinator->timeout_ms);
    } else if (coordinator_begin(coordinator, node->state.writes, clock_monotonic_ms())) {
        node->to_stores.batches++;
    }
}

static void send_phase(struct learner_process *node)
{
    struct learner_stores *stores = &node->to_stores;
    bool prepares = stores->coordinator.phase == COORDINATOR_PREPARES;
    uint32_t wanted = coordinator_unanswered(&stores->coordinator) & ~stores->asked;

    stores->asked |= peers_call(&node->stores, wanted, prepares ? "/prepare" : "/commit",
                                prepares ? &stores->prepare : &stores->commit, stores->coordinator.number,
                                node->process.timeout_ms);
}

void learner_stores_go_on(struct learner_process *node)
{
    if (node->process.cluster_store && !node->process.leaving) {
        begin_batch(node);
        send_phase(node);
    }
}

/* ---- backups (paxos/store/store_backup.h) ---- */

static void offer_checkpoint(struct learner_process *node)
{
    const struct learner *learner = &node->learner;
    struct learner_stores *stores = &node->to_stores;

    if (++stores->beats % BACKUP_BEATS == 0 || learner->backup < learner->checkpoint ||
        learner_needs_backup(learner)) {
        struct buffer *body = process_format(&node->process, "{\"learnerId\":%u,\"instanceId\":%" PRIu64 "}",
                                             learner->id, learner->checkpoint);
        stores->offered |= peers_post(&node->stores, ~stores->offered, "/backup", body, 0);
    }
}

static bool read_number(struct learner_process *node, const struct peer_reply *reply, const char *name,
                        uint64_t *number)
{
    struct error error;

    return reply->status == HTTP_OK && json_object_read(&node->body, reply->body, &error) == 0 &&
           field_number(&node->body, name, 0, PAXOS_INSTANCE_MAX, number, &error) == 0;
}

void learner_backup_answered(struct learner_process *node, struct peer *peer, const struct peer_reply *reply)
{
    uint64_t instance = 0;

    node->to_stores.offered &= ~members_bit(peer->number);
    if (!read_number(node, reply, "instanceId", &instance)) {
        return;
    }
    learner_backed_up(&node->learner, instance);
    if (instance > node->learner.applied && learner_needs_backup(&node->learner)) {
        learner_fetch_begin(node, peer);
    }
}

/* ---- stores that are left out ---- */

static void log_live_changes(struct learner_process *node, uint32_t before)
{
    uint32_t live = node->to_stores.coordinator.live;

    for (uint32_t i = 1; i <= node->stores.count; i++) {
        if (members_contain(live ^ before, i)) {
            log_say(&node->process.log, LOG_INFO, members_contain(live, i) ? "connect" : "disconnect",
                    "store-%u %s", i, members_contain(live, i) ? "takes part in writes" : "is left out");
        }
    }
}

/* Asks the stores that are left out how far they are. This also tells them to synchronise. */
static void poll_absent_stores(struct learner_process *node)
{
    struct learner_stores *stores = &node->to_stores;
    uint32_t absent = ~(stores->coordinator.live | stores->asked);
    struct buffer *body = process_format(&node->process, "{\"learnerId\":%u,\"finished\":%" PRIu64 "}",
                                         node->process.id, stores->coordinator.finished);

    stores->asked |= peers_call(&node->stores, absent, "/synchronize", body, 0, node->process.timeout_ms);
}

void learner_stores_tick(struct learner_process *node, uint64_t now_ms)
{
    uint32_t before = node->to_stores.coordinator.live;

    if (!node->process.cluster_store || node->process.leaving) {
        return;
    }
    coordinator_tick(&node->to_stores.coordinator, now_ms);
    log_live_changes(node, before);
    poll_absent_stores(node);
    offer_checkpoint(node);
    learner_stores_go_on(node);
    learner_reads_go_on(node);
}

/* ---- answers ---- */

/* Parses a store's answer to prepare or commit. Returns false if it is invalid. */
static bool read_answer(struct learner_process *node, const struct peer_reply *reply,
                        enum store_answer *answer)
{
    struct error error;

    if ((reply->status != HTTP_OK && reply->status != HTTP_CONFLICT) ||
        json_object_read(&node->body, reply->body, &error) != 0) {
        return false;
    }
    const struct json_member *member = json_object_get(&node->body, "answer");
    for (unsigned i = 0; member != NULL && i <= STORE_UNKNOWN; i++) {
        if (text_is(member->text, store_answer_names[i])) {
            *answer = (enum store_answer)i;
            return true;
        }
    }
    return false;
}

void learner_stores_answered(struct learner_process *node, struct peer *peer, const struct peer_reply *reply)
{
    struct coordinator *coordinator = &node->to_stores.coordinator;
    bool to_prepare = strcmp(reply->path, "/prepare") == 0;
    uint32_t before = coordinator->live;
    enum store_answer answer = STORE_BUSY;
    uint64_t complete = 0;

    node->to_stores.asked &= ~members_bit(peer->number);
    if (strcmp(reply->path, "/synchronize") == 0) {
        if (read_number(node, reply, "complete", &complete)) {
            coordinator_rejoin(coordinator, peer->number, complete);
        }
    } else if (to_prepare == (coordinator->phase == COORDINATOR_PREPARES) &&
               read_answer(node, reply, &answer)) {
        coordinator_answer(coordinator, peer->number, reply->tag, answer, clock_monotonic_ms());
        if (answer == STORE_BUSY) {
            return; /* the next tick asks again */
        }
    } else {
        return;
    }
    log_live_changes(node, before);
    learner_stores_go_on(node);
    learner_reads_go_on(node);
}

/* ---- requests of stores ---- */

/* Returns the sender of a store's request. Returns 0 after answering it, or after setting request->error. */
static uint32_t read_store(struct process_request *request)
{
    uint32_t count = learner_of(request->process)->stores.count;
    uint64_t store = 0;

    if (!request->process->cluster_store) {
        process_fail(request, HTTP_UNAVAILABLE, "this learner drives no stores: USE_CLUSTER_STORE is false");
        return 0;
    }
    return field_number(request->object, "storeId", 1, count, &store, &request->error) == 0 ? (uint32_t)store
                                                                                            : 0;
}

/* A store asks to rejoin. If it is still behind, the next batch waits for it. */
int learner_post_rejoin(struct process_request *request)
{
    struct learner_process *node = learner_of(request->process);
    struct coordinator *coordinator = &node->to_stores.coordinator;
    uint32_t store = read_store(request);
    uint64_t complete = 0;
    uint32_t before = coordinator->live;

    if (store == 0 ||
        field_number(request->object, "complete", 0, PAXOS_INSTANCE_MAX, &complete, &request->error) != 0) {
        return request->error.code;
    }
    bool live = coordinator_rejoin(coordinator, store, complete);
    if (!live) {
        coordinator_hold(coordinator, clock_monotonic_ms());
    }
    struct buffer *out =
        process_format(request->process, "{\"learnerId\":%u,\"live\":%s,\"finished\":%" PRIu64 "}",
                       request->process->id, live ? "true" : "false", coordinator->finished);
    process_reply(request->exchange, live ? HTTP_OK : HTTP_CONFLICT, out);
    log_live_changes(node, before);
    learner_stores_go_on(node);
    return 0;
}

/* A store in doubt asks for the outcome of writes: {"storeId":2,"numbers":[7,8]} → {"committed":[7]}. */
int learner_post_outcome(struct process_request *request)
{
    struct learner_process *node = learner_of(request->process);
    struct json_scan items;
    struct text item;
    uint64_t number = 0;
    unsigned listed = 0;

    if (read_store(request) == 0 || field_array(request->object, "numbers", &items, &request->error) != 0) {
        return request->error.code;
    }
    struct buffer *out =
        process_format(request->process, "{\"learnerId\":%u,\"committed\":[", request->process->id);
    while (field_next(&items, &item)) {
        if (field_item_number(item, &number) &&
            coordinator_is_committed(&node->to_stores.coordinator, number)) {
            buffer_add_format(out, "%s%" PRIu64, listed++ > 0 ? "," : "", number);
        }
    }
    buffer_add_string(out, "]}");
    return process_reply(request->exchange, HTTP_OK, out);
}

/* Sends a page of applied writes to a store. They are decided, so the store may treat them as committed. */
int learner_post_writes(struct process_request *request)
{
    struct learner_process *node = learner_of(request->process);
    struct buffer *page = process_body(request->process);

    if (writes_put_page(page, &node->state.resources, node->state.writes, request->object, &request->error) !=
        0) {
        return request->error.code;
    }
    return process_reply(request->exchange, HTTP_OK, page);
}
