#include "lab/try/paxos/paxos_members.h"

#include "lab/try/paxos/paxos_answers.h"
#include "lab/try/paxos/paxos_bugs.h"
#include "lab/try/paxos/paxos_checks.h"
#include "lab/try/paxos/paxos_commit.h"
#include "lab/try/paxos/paxos_outcomes.h"
#include "lab/try/paxos/paxos_stores.h"

#include "common/memory.h"

#include <assert.h>
#include <stdlib.h>

/* ---- connections ---- */

static void network_send(struct paxos_member *member, const struct paxos_action *action)
{
    check_sent(member, action->message);
    for (struct paxos_member *to = world.members; to < world.stores; to++) {
        bool is_addressed =
            to->role == (unsigned)action->to && (action->number == 0 || action->number == to->id);
        bool is_unknown = member->knows_one && to->role == TO_ACCEPTORS && to->id > 1;
        if (is_addressed && !is_unknown && to != member) {
            network_post((struct paxos_packet){member, to, action->message});
        }
    }
}

/* Closes a member's connections. Only its Accepts stay in the network. */
static void network_hang_up(const struct paxos_member *member)
{
    size_t staying = 0;

    for (size_t i = 0; i < world.packets_count; i++) {
        struct paxos_packet packet = world.packets[i];
        bool proposes = packet.message != nullptr && packet.message->type == PAXOS_ACCEPT;
        if (packet.to == member || (packet.from == member && !proposes)) {
            paxos_message_release(packet.message);
        } else {
            world.packets[staying++] = packet;
        }
    }
    world.packets_count = staying;
}

/* ---- carrying actions out ---- */

static void save_snapshot(struct world_snapshot *snapshot, const struct paxos_member *learner)
{
    snapshot->instance = learner->learner.applied;
    snapshot->applied = learner->applied;
    sessions_copy(&snapshot->sessions, &learner->learner.sessions);
}

void member_checkpoint(struct paxos_member *member)
{
    save_snapshot(&member->saved, member);
    learner_checkpointed(&member->learner, member->saved.instance, &world.actions);
}

/* Returns false if the learner has already applied the snapshot's instances. */
static bool install_snapshot(struct paxos_member *learner, const struct world_snapshot *snapshot)
{
    if (!learner_install(&learner->learner, snapshot->instance, &snapshot->sessions)) {
        return false;
    }
    learner->applied = snapshot->applied;
    member_checkpoint(learner);
    commit_start(learner);
    return true;
}

static void offer_snapshot(const struct paxos_member *from, uint32_t id)
{
    struct paxos_member *to = id <= WORLD_LEARNERS ? &world.learners[id - 1] : nullptr;

    if (to != nullptr && to->up && network_connects(to, from) && install_snapshot(to, &from->saved)) {
        RECORD(RECORD_MAIN, _("%s gets a snapshot up to instance %llu"), to->name,
               (unsigned long long)from->saved.instance);
        world.counts.snapshots++;
    }
}

static void carry_out(struct paxos_member *member, const struct paxos_action *action)
{
    unsigned long long round = action->ballot.round;

    if (action->type == PAXOS_SEND) {
        network_send(member, action);
    } else if (action->type == PAXOS_SNAPSHOT) {
        offer_snapshot(member, action->number);
    } else if (action->type == PAXOS_LEAD) {
        RECORD(RECORD_MAIN, _("%s leads with ballot %llu.%u"), member->name, round, action->ballot.proposer);
        world.counts.leaders++;
    } else if (action->type == PAXOS_STEP_DOWN) {
        RECORD(RECORD_DETAIL, _("%s gives up ballot %llu.%u"), member->name, round, action->ballot.proposer);
    } else {
        client_answered(member, action);
    }
    if (world.options.reuses_ids) {
        reuse_note_action(member, action);
    }
}

/* Takes over the record's references. */
static void write_record(struct paxos_member *member, struct paxos_record *record)
{
    if (!distort_drops_record(record)) {
        *memory_add(member->records, member->written, member->capacity) = *record;
        *record = (struct paxos_record){};
    }
}

/* Writes the role's records, and carries out its other actions once the records are durable. */
void member_perform(struct paxos_member *member)
{
    bool answers_early = world.options.variant == PAXOS_ANSWERS_EARLY && member->role == TO_ACCEPTORS;
    struct paxos_actions actions = world.actions;

    assert(member->up && member->durable <= member->written);
    world.actions = (struct paxos_actions){};
    for (size_t i = 0; i < actions.count; i++) {
        struct paxos_action *action = &actions.items[i];
        distort_action(member, action);
        if (action->type == PAXOS_RECORD) {
            write_record(member, &action->record);
        } else if (member->durable == member->written || answers_early) {
            carry_out(member, action);
        } else {
            paxos_actions_add(&member->waiting, *action);
            *action = (struct paxos_action){};
        }
    }
    paxos_actions_clear(&actions);
    /* Installing a snapshot may have added actions. The next tick repeats them, so they are dropped. */
    paxos_actions_free(&world.actions);
    world.actions = actions;
    if (member->role == TO_LEARNERS) {
        commit_begin(member);
        clients_read(member);
    }
}

void member_flush(struct paxos_member *member)
{
    if (member->durable < member->written) {
        RECORD(RECORD_DETAIL, _("%s flushes its disk"), member->name);
    }
    member->durable = member->written;
    if (member->role == TO_PROPOSERS) {
        member->decided = member->proposer.first - 1;
    }
    for (size_t i = 0; i < member->waiting.count; i++) {
        carry_out(member, &member->waiting.items[i]);
    }
    paxos_actions_clear(&member->waiting);
    stores_send_answers(member);
}

void world_flush(void)
{
    for (unsigned i = 0; i < world.count; i++) {
        if (world.members[i].durable < world.members[i].written) {
            member_flush(&world.members[i]);
        }
    }
}

/* The store updates its backup from the learner, or the learner installs the backup. */
static void exchange_backup(struct paxos_member *learner, struct paxos_member *store)
{
    if (!store->up) {
        return;
    }
    if (learner->learner.checkpoint > store->saved.instance) {
        save_snapshot(&store->saved, learner);
    } else if (learner_needs_backup(&learner->learner) && install_snapshot(learner, &store->saved)) {
        RECORD(RECORD_MAIN, _("%s installs the backup of %s"), learner->name, store->name);
        world.counts.restores++;
    }
    learner_backed_up(&learner->learner, store->saved.instance);
}

void member_tick(struct paxos_member *member, uint64_t draw)
{
    bool coordinates = member->role == TO_LEARNERS && world.options.stores > 0;

    if (coordinates) {
        exchange_backup(member, &world.stores[draw % world.options.stores]);
    }
    if (member->role == TO_PROPOSERS) {
        proposer_tick(&member->proposer, world.clock_ms + (uint64_t)member->jump_ms, draw, &world.actions);
    } else if (member->role == TO_LEARNERS) {
        learner_tick(&member->learner, &world.actions);
    } else if (member->role == STORE_ROLE) {
        stores_tick(member);
    }
    member_perform(member);
    if (coordinates) {
        commit_tick(member);
    }
    if (member->role == TO_PROPOSERS && world.options.reuses_ids) {
        reuse_copy_sessions(member);
    }
}

/* ---- starts and crashes ---- */

static void start_proposer(struct paxos_member *member)
{
    const struct proposer_options options = {.id = member->id,
                                             .acceptors = member->knows_one ? 1 : world.options.acceptors,
                                             .window = world.options.window != 0 ? world.options.window : 4,
                                             .batch = 3,
                                             .heartbeat_ms = WORLD_TIMEOUT / 3,
                                             .timeout_ms = WORLD_TIMEOUT};

    proposer_init(&member->proposer, &options);
    for (size_t i = 0; i < member->written; i++) {
        proposer_restore(&member->proposer, &member->records[i]);
    }
    proposer_resume(&member->proposer, member->decided + 1);
}

/* Initialises `member->acceptor` from the records on its disk. */
void member_restore_acceptor(struct paxos_member *member)
{
    acceptor_init(&member->acceptor, member->id, WORLD_LEARNERS, member->identity, STANDING_NEW);
    member->acceptor.patience = 1; /* slow learners then need snapshots */
    for (size_t i = 0; i < member->written; i++) {
        acceptor_restore(&member->acceptor, &member->records[i]);
    }
}

static void start_learner(struct paxos_member *member)
{
    learner_init(&member->learner, member->id, world.options.acceptors);
    if (world.options.stores > 0 && world.options.variant != STORE_NOT_AWAITED) {
        member->learner.backup_patience = UINT32_MAX;
    }
    member->applied = member->saved.applied;
    if (member->saved.instance > 0) {
        learner_install(&member->learner, member->saved.instance, &member->saved.sessions);
    }
    commit_start(member);
}

void member_start(struct paxos_member *member)
{
    assert(!member->up && member->durable == member->written); /* it has only what is on its disk */
    member->up = true;
    RECORD(RECORD_MESSAGE, _("%s restarts"), member->name);
    recorder_mark(member->name, DIAGRAM_RESTART);
    if (member->role == TO_PROPOSERS) {
        start_proposer(member);
    } else if (member->role == TO_ACCEPTORS) {
        member_restore_acceptor(member);
    } else if (member->role == TO_LEARNERS) {
        start_learner(member);
    } else {
        stores_start(member);
    }
}

static void drop_records(struct paxos_member *member, size_t surviving)
{
    assert(surviving <= member->written);
    for (size_t i = surviving; i < member->written && member->role != STORE_ROLE; i++) {
        paxos_record_release(&member->records[i]);
    }
    member->written = surviving;
    member->durable = surviving;
}

/* Drops everything that is not on the disk. */
static void stop(struct paxos_member *member)
{
    if (member->role == TO_PROPOSERS) {
        proposer_free(&member->proposer);
        outcomes_free(&member->outcomes);
        member->proposer = (struct proposer){};
    } else if (member->role == TO_ACCEPTORS) {
        acceptor_free(&member->acceptor);
        member->acceptor = (struct acceptor){};
    } else if (member->role == TO_LEARNERS) {
        learner_free(&member->learner);
        member->learner = (struct learner){};
        member->coordinator = (struct coordinator){};
    } else {
        store_free(&member->store);
    }
    paxos_actions_free(&member->waiting);
    member->answers_count = 0;
    member->up = false;
    member->knows_one = false;
}

/* Some of the records that were not yet flushed survive. Actions that waited for the disk are lost. */
void member_crash(struct paxos_member *member, uint64_t draw)
{
    size_t unflushed = member->written - member->durable;
    size_t surviving = draw % (unflushed + 1);

    if (!member->up) {
        return;
    }
    if (unflushed > 0) {
        RECORD(RECORD_MAIN, _("%s crashes; of %zu unflushed records, %zu survive"), member->name, unflushed,
               surviving);
    } else {
        RECORD(RECORD_MAIN, _("%s crashes"), member->name);
    }
    recorder_mark(member->name, DIAGRAM_CRASH);
    drop_records(member, member->durable + surviving);
    clients_notice_crash(member);
    stop(member);
}

void member_lose_disk(struct paxos_member *member)
{
    member_crash(member, 0);
    RECORD(RECORD_MAIN, _("%s loses its disk"), member->name);
    drop_records(member, 0);
    if (member->role == TO_ACCEPTORS) {
        member->identity += WORLD_ACCEPTORS;
        member->is_new = true;
        member->promised = (struct ballot){};
        for (size_t i = 0; i < world.sent_count; i++) {
            world.sent[i].forgotten |= members_bit(member->id);
        }
    } else {
        sessions_free(&member->saved.sessions);
        member->saved = (struct world_snapshot){};
        member->decided = 0;
        member->voted = 0;
        member->lost_writes = world.writes_count;
        network_hang_up(member);
    }
}

void member_misconfigure(struct paxos_member *proposer)
{
    member_crash(proposer, 0);
    RECORD(RECORD_MAIN, _("%s is configured with only one acceptor"), proposer->name);
    proposer->knows_one = true;
    member_start(proposer);
}

void member_free(struct paxos_member *member)
{
    stop(member);
    drop_records(member, 0);
    free(member->records);
    free(member->calls);
    free(member->answers);
    sessions_free(&member->saved.sessions);
}

/* ---- writing a whole disk ---- */

/* Makes the records in world.actions the content of an acceptor's disk. */
void member_install_records(struct paxos_member *member)
{
    drop_records(member, 0);
    for (size_t i = 0; i < world.actions.count; i++) {
        write_record(member, &world.actions.items[i].record);
    }
    paxos_actions_clear(&world.actions);
    member->durable = member->written;
    member->is_new = false;
}

/* Gives an acceptor the member list of an established cluster. */
void member_join_cluster(struct paxos_member *member)
{
    uint32_t identities[WORLD_ACCEPTORS];

    for (uint32_t i = 0; i < world.options.acceptors; i++) {
        identities[i] = 1 + i;
    }
    const struct membership members = membership_of(1, identities, world.options.acceptors);
    paxos_record_members(&world.actions, &members);
    paxos_record(&world.actions, RECORD_BEGUN, (struct ballot){}, 0, nullptr);
    member_install_records(member);
}
