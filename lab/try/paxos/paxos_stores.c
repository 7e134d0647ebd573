#include "lab/try/paxos/paxos_stores.h"

#include "common/memory.h"

#include <sys/param.h>

static const char *const names[WORLD_RESOURCES] = {"x", "y"};

static struct resource resource_of(uint64_t number)
{
    const struct world_operation *write = world_write(number);

    return (struct resource){.name = text_of(names[write->resource]),
                             .data = {(const char *)&write->judged.value, sizeof write->judged.value},
                             .version = number,
                             .timestamp = number};
}

static uint64_t version_at(const struct paxos_member *member, unsigned resource)
{
    const struct resource *found = resources_find(&member->store.resources, text_of(names[resource]));

    return found != nullptr ? found->version : 0;
}

/* A batch contains only the last write of each resource. */
static bool is_in_batch(uint64_t number, uint64_t last)
{
    return world_version(world_write(number)->resource, last) == number;
}

/* ---- checks ---- */

/* True if a client wrote exactly this data to the resource, in the write with this version. */
static bool was_written(const struct resource *shown, unsigned resource)
{
    if (shown->version == 0 || shown->version > world.writes_count) {
        return false;
    }
    return world_write(shown->version)->resource == resource &&
           text_equal(shown->data, resource_of(shown->version).data);
}

/* A store shows only written values, and has all writes that it claims to have. */
static void check_store(const struct paxos_member *member)
{
    uint64_t complete = member->store.complete;

    for (unsigned i = 0; i < WORLD_RESOURCES; i++) {
        const struct resource *shown = resources_find(&member->store.resources, text_of(names[i]));
        if (shown != nullptr && !was_written(shown, i)) {
            recorder_violation(PAXOS_STORES, _("%s has wrong data for write %llu"), member->name,
                               (unsigned long long)shown->version);
        }
        uint64_t claimed = world_version(i, MIN(complete, world.writes_count));
        if (version_at(member, i) < claimed) {
            recorder_violation(PAXOS_STORES,
                               _("%s claims to have all writes up to %llu, but lacks write %llu"),
                               member->name, (unsigned long long)complete, (unsigned long long)claimed);
        }
    }
}

/* Checks that a restarted store still has each write that it voted for: as a pending write, or as a committed
 * one. */
static void check_votes(const struct paxos_member *member)
{
    for (unsigned i = 0; i < WORLD_RESOURCES; i++) {
        uint64_t number = world_version(i, member->voted);
        bool is_committed = number <= member->store.complete || number <= version_at(member, i);
        if (!is_committed && store_find_pending(&member->store, number) == nullptr) {
            recorder_violation(PAXOS_STORES, _("%s voted for write %llu, but has forgotten it"), member->name,
                               (unsigned long long)number);
        }
    }
}

/* Every live store has all finished writes, unless it is still recovering from a lost disk. */
void stores_check_live(void)
{
    for (unsigned i = 0; i < world.options.stores; i++) {
        const struct paxos_member *member = &world.stores[i];
        for (unsigned j = 0; j < WORLD_LEARNERS && member->up; j++) {
            const struct paxos_member *learner = &world.learners[j];
            bool is_behind = member->store.complete < learner->coordinator.finished;
            if (is_behind && stores_is_live(learner, member) &&
                member->store.complete >= member->lost_writes) {
                recorder_violation(
                    PAXOS_STORES,
                    _("%s counts as live with writes up to %llu, but %s has committed write %llu"),
                    member->name, (unsigned long long)member->store.complete, learner->name,
                    (unsigned long long)learner->coordinator.finished);
            }
        }
    }
}

/* ---- a store ---- */

/* Runs a call, when it arrives or when the disk is replayed. */
static enum store_answer run_call(struct store *store, struct store_call call)
{
    if (call.type == CALL_COMPLETED) {
        store_completed(store, call.completed.first, call.completed.last);
        return STORE_DONE;
    }
    const struct resource write = resource_of(call.write);
    switch (call.type) {
    case CALL_PREPARE:
        return store_prepare(store, &write, world.clock_ms);
    case CALL_COMMIT:
        return store_commit(store, write.name, call.write);
    case CALL_ABORT:
        return store_abort(store, write.name, call.write);
    default: /* CALL_FETCH */
        store_synchronize(store, &write);
        return STORE_DONE;
    }
}

/* Runs a call, and records it if it changed the store. */
static enum store_answer run_and_record(struct paxos_member *member, struct store_call call)
{
    struct store *store = &member->store;
    size_t pending = store->pending_count;
    uint64_t complete = store->complete;
    uint64_t version = resources_version(&store->resources);
    enum store_answer answer = run_call(store, call);
    bool has_changed = pending != store->pending_count || complete != store->complete ||
                       version != resources_version(&store->resources);

    if (has_changed || call.type == CALL_FETCH) {
        *memory_add(member->calls, member->written, member->capacity) = call;
        check_store(member);
    }
    return answer;
}

void stores_start(struct paxos_member *member)
{
    for (size_t i = 0; i < member->written; i++) {
        run_call(&member->store, member->calls[i]);
    }
    check_votes(member);
}

/* Asks for the outcome of one write that is in doubt. */
void stores_tick(struct paxos_member *member)
{
    size_t from = member->store.pending_count > 0 ? world.step % member->store.pending_count : 0;
    const struct store_pending *doubt =
        store_in_doubt(&member->store, from, world.clock_ms, WORLD_TIMEOUT / 4);

    for (unsigned i = 0; i < WORLD_LEARNERS && doubt != nullptr; i++) {
        stores_post(member, &world.learners[i],
                    (struct store_message){STORES_DOUBT, .write = doubt->write.version});
    }
}

/* An operator aborts a pending write. That must not affect other stores. */
void stores_abort(struct paxos_member *member, uint64_t draw)
{
    uint64_t number = member->store.pendings[draw % member->store.pending_count].write.version;

    RECORD(RECORD_MAIN, _("%s aborts write %llu at the operator's request"), member->name,
           (unsigned long long)number);
    run_and_record(member, (struct store_call){CALL_ABORT, number});
    member->voted = 0; /* the abort cancels its vote */
}

static enum store_answer run_phase(struct paxos_member *member, const struct store_message *request)
{
    bool prepares = request->type == STORES_PREPARE;
    enum store_answer wanted = prepares ? STORE_READY : STORE_DONE;
    struct write_range batch = request->batch;
    enum store_answer answer = store_follows(&member->store, batch.first) ? wanted : STORE_UNKNOWN;

    for (uint64_t i = batch.first; i <= batch.last && answer == wanted; i++) {
        if (is_in_batch(i, batch.last)) {
            answer = run_and_record(member, (struct store_call){prepares ? CALL_PREPARE : CALL_COMMIT, i});
        }
    }
    if (answer == STORE_DONE) {
        run_and_record(member, (struct store_call){CALL_COMPLETED, .completed = batch});
    }
    return answer;
}

/* Commits one write that was in doubt. That proves nothing about earlier writes. */
static void commit_in_doubt(struct paxos_member *member, uint64_t number)
{
    if (store_find_pending(&member->store, number) != nullptr) {
        run_and_record(member, (struct store_call){CALL_COMMIT, number});
        if (world.options.variant == STORE_COUNTS_GAPS) {
            run_and_record(member, (struct store_call){CALL_COMPLETED, .completed = {1, number}});
        }
    }
}

static void install_state(struct paxos_member *member, const struct store_message *state)
{
    for (unsigned i = 0; i < WORLD_RESOURCES && state->complete > member->store.complete; i++) {
        if (state->versions[i] > 0) {
            run_and_record(member, (struct store_call){CALL_FETCH, state->versions[i]});
        }
    }
    run_and_record(member, (struct store_call){CALL_COMPLETED, .completed = {1, state->complete}});
}

/* Returns false if the request gets no answer. */
static bool serve(const struct paxos_packet *packet, struct store_message *answer)
{
    const struct store_message *request = &packet->stores;
    struct paxos_member *member = packet->to;
    struct store *store = &member->store;

    switch (request->type) {
    case STORES_PREPARE:
    case STORES_COMMIT:
        *answer = (struct store_message){STORES_ANSWER, run_phase(member, request), .batch = request->batch};
        return true;
    case STORES_COMPARE:
        store_compare(store, request->complete);
        *answer = (struct store_message){STORES_COMPLETE, .complete = store->complete};
        return true;
    case STORES_STATE:
        install_state(member, request);
        *answer = (struct store_message){STORES_COMPLETE, .complete = store->complete, .answers_state = true};
        return packet->from->role == TO_LEARNERS;
    case STORES_COPY:
        stores_post(member, &world.stores[request->source - 1], (struct store_message){STORES_GET_STATE});
        return false;
    case STORES_GET_STATE:
        *answer = (struct store_message){STORES_STATE, .complete = store->complete,
                                         .versions = {version_at(member, 0), version_at(member, 1)}};
        return store->serves;
    case STORES_OUTCOME:
        commit_in_doubt(member, request->write);
        return false;
    default: /* STORES_READ */
        *answer =
            (struct store_message){STORES_VALUE, STORE_UNKNOWN, .token = request->token,
                                   .write = version_at(member, world.operations[request->token].resource)};
        if (store_may_read(store, request->complete) || world.options.variant == STORE_READS_ANYHOW) {
            answer->answer = STORE_DONE;
        }
        return true;
    }
}

void stores_send_answers(struct paxos_member *member)
{
    for (size_t i = 0; i < member->answers_count; i++) {
        const struct store_message *answer = &member->answers[i].stores;
        if (answer->type == STORES_ANSWER && answer->answer == STORE_READY) {
            member->voted = MAX(member->voted, answer->batch.last);
        }
        network_post(member->answers[i]);
    }
    member->answers_count = 0;
}

/* The answer waits until the store's calls are durable. */
void stores_receive(const struct paxos_packet *packet)
{
    struct paxos_member *member = packet->to;
    struct paxos_packet answer = {.from = member, .to = packet->from};

    if (serve(packet, &answer.stores)) {
        *memory_add(member->answers, member->answers_count, member->answers_capacity) = answer;
    }
    if (member->durable == member->written || world.options.variant == STORE_ANSWERS_EARLY) {
        stores_send_answers(member);
    }
}
