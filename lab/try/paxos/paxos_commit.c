#include "lab/try/paxos/paxos_commit.h"

#include "lab/try/paxos/paxos_answers.h"

#include <sys/param.h>

void commit_start(struct paxos_member *learner)
{
    coordinator_init(&learner->coordinator, world.options.stores, learner->applied, WORLD_TIMEOUT / 2);
}

/* Sends the request of the current phase to each store that has not answered. */
static void send_phase(struct paxos_member *learner)
{
    const struct coordinator *coordinator = &learner->coordinator;
    bool prepares = coordinator->phase == COORDINATOR_PREPARES;
    const struct store_message request = {prepares ? STORES_PREPARE : STORES_COMMIT,
                                          .batch = {coordinator->finished + 1, coordinator->number}};

    for (unsigned i = 0; i < world.options.stores; i++) {
        if (members_contain(coordinator_unanswered(coordinator), i + 1)) {
            stores_post(learner, &world.stores[i], request);
        }
    }
}

static void send_finished(struct paxos_member *learner, struct paxos_member *store)
{
    stores_post(learner, store,
                (struct store_message){STORES_COMPARE, .complete = learner->coordinator.finished});
}

/* Starts a commit of the next few applied writes. */
void commit_begin(struct paxos_member *learner)
{
    uint64_t last = MIN(learner->coordinator.finished + 1 + (world.step + learner->id) % 3, learner->applied);

    if (world.options.stores > 0 && coordinator_begin(&learner->coordinator, last, world.clock_ms)) {
        send_phase(learner);
    }
}

static void begin_next_phase(struct paxos_member *learner)
{
    if (learner->coordinator.phase == COORDINATOR_IDLE) {
        RECORD(RECORD_MAIN, _("%s has committed all writes up to %llu"), learner->name,
               (unsigned long long)learner->coordinator.finished);
        world.counts.finished++;
        commit_begin(learner);
    } else {
        send_phase(learner);
    }
}

void commit_tick(struct paxos_member *learner)
{
    if (coordinator_tick(&learner->coordinator, world.clock_ms)) {
        begin_next_phase(learner);
    } else {
        send_phase(learner);
        commit_begin(learner);
    }
    for (unsigned i = 0; i < world.options.stores; i++) {
        send_finished(learner, &world.stores[i]);
    }
}

/* Sends the learner's state, or tells the store to copy that of the next store. */
static void send_state(struct paxos_member *learner, struct paxos_member *store)
{
    struct store_message state = {STORES_STATE, .complete = learner->applied};

    for (unsigned i = 0; i < WORLD_RESOURCES; i++) {
        state.versions[i] = world_version(i, learner->applied);
    }
    if (world.step % 3 == 0 && !world.healing) {
        state = (struct store_message){STORES_COPY, .source = 1 + store->id % world.options.stores};
    }
    stores_post(learner, store, state);
}

/* Lets a store rejoin if it is up to date. Otherwise the learner sends it the missing state, at most once in
 * each tick. */
static void rejoin(struct paxos_member *learner, struct paxos_member *store,
                   const struct store_message *report)
{
    struct coordinator *coordinator = &learner->coordinator;
    bool trusts = world.options.variant == STORE_REJOINS_UNSEEN;

    if (world.options.variant == STORE_SHUT_OUT && coordinator->phase == COORDINATOR_COMMITS) {
        return;
    }
    if (coordinator_rejoin(coordinator, store->id, trusts ? UINT64_MAX : report->complete)) {
        RECORD(RECORD_MAIN, _("%s counts store-%u as live, with writes up to %llu"), learner->name, store->id,
               (unsigned long long)report->complete);
        send_finished(learner, store);
        send_phase(learner);
    } else if (!report->answers_state) {
        coordinator_hold(coordinator, world.clock_ms);
        send_state(learner, store);
    }
}

void commit_receive(const struct paxos_packet *packet)
{
    const struct store_message *message = &packet->stores;
    struct paxos_member *learner = packet->to;
    struct paxos_member *store = packet->from;
    struct coordinator *coordinator = &learner->coordinator;

    if (message->type == STORES_ANSWER) {
        if (coordinator_answer(coordinator, store->id, message->batch.last, message->answer,
                               world.clock_ms)) {
            begin_next_phase(learner);
        }
    } else if (message->type == STORES_COMPLETE) {
        bool has_lost_disk = message->complete < coordinator->finished;
        if (!stores_is_live(learner, store) || has_lost_disk) {
            rejoin(learner, store, message);
        }
    } else if (message->type == STORES_DOUBT && coordinator_is_committed(coordinator, message->write)) {
        stores_post(learner, store, (struct store_message){STORES_OUTCOME, .write = message->write});
    } else if (message->type == STORES_VALUE && message->answer == STORE_DONE) {
        client_read(message->token, message->write);
    }
}
