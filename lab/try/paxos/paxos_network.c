#include "lab/try/paxos/paxos_network.h"

#include "lab/try/paxos/paxos_bugs.h"
#include "lab/try/paxos/paxos_commit.h"
#include "lab/try/paxos/paxos_members.h"
#include "lab/try/paxos/paxos_stores.h"

#include <assert.h>

#define CHANCES 64 /* `loss` and `again` of the fault mix are chances in this many */

/* ---- describing ---- */

/* "promise 2.1 [1: x=7 (1.2)]": in instance 1, the acceptor has accepted x=7 under ballot 1.2. */
static void describe_message(const struct paxos_message *message, struct buffer *out)
{
    buffer_add_string(out, paxos_type_name(message->type));
    if (message->ballot.round > 0) {
        buffer_add_format(out, " %llu.%u", (unsigned long long)message->ballot.round,
                          message->ballot.proposer);
    }
    for (size_t i = 0; i < message->count; i++) {
        const struct proposal *proposal = &message->proposals[i];
        buffer_add_format(out, " [%llu:%s", (unsigned long long)proposal->instance,
                          proposal->value == nullptr ? " no-op" : "");
        for (size_t c = 0; proposal->value != nullptr && c < proposal->value->count; c++) {
            unsigned number = world_value_of(&proposal->value->commands[c]);
            unsigned resource = world.operations[(number - 1) % WORLD_OPERATIONS].resource;
            buffer_add_format(out, " %c=%u", 'x' + (int)resource, number);
        }
        if (ballot_compare(proposal->ballot, message->ballot) != 0) {
            buffer_add_format(out, " (%llu.%u)", (unsigned long long)proposal->ballot.round,
                              proposal->ballot.proposer);
        }
        buffer_add_char(out, ']');
    }
}

/* Returns the number that a trace prints after the message's name. */
static uint64_t number_in_trace(const struct store_message *message)
{
    switch (message->type) {
    case STORES_PREPARE:
    case STORES_COMMIT:
    case STORES_ANSWER:
        return message->batch.last;
    case STORES_COMPARE:
    case STORES_COMPLETE:
    case STORES_STATE:
    case STORES_READ:
        return message->complete;
    case STORES_DOUBT:
    case STORES_OUTCOME:
    case STORES_VALUE:
        return message->write;
    case STORES_COPY:
        return message->source;
    case STORES_GET_STATE:
        break;
    }
    return 0;
}

static void describe_store_message(const struct store_message *message, struct buffer *out)
{
    static const char *const types[] = {[STORES_PREPARE] = "prepare",     [STORES_COMMIT] = "commit",
                                        [STORES_COMPARE] = "finished",    [STORES_COMPLETE] = "complete",
                                        [STORES_STATE] = "state",         [STORES_COPY] = "copy from store",
                                        [STORES_GET_STATE] = "get state", [STORES_DOUBT] = "get outcome",
                                        [STORES_OUTCOME] = "committed",   [STORES_READ] = "read",
                                        [STORES_VALUE] = "value of write"};
    static const char *const answers[] = {[STORE_READY] = "ready",
                                          [STORE_BUSY] = "busy",
                                          [STORE_DONE] = "done",
                                          [STORE_UNKNOWN] = "unknown"};

    buffer_add_format(out, "%s %llu",
                      message->type == STORES_ANSWER ? answers[message->answer] : types[message->type],
                      (unsigned long long)number_in_trace(message));
}

static void record_packet(const struct paxos_packet *packet, bool lost)
{
    bool is_main; /* the packet belongs to one of the two phases of Paxos or of a commit */
    struct buffer text = {};

    if (packet->message != nullptr) {
        is_main = packet->message->type <= PAXOS_NACK;
        describe_message(packet->message, &text);
    } else {
        is_main = packet->stores.type <= STORES_ANSWER;
        describe_store_message(&packet->stores, &text);
    }
    if (lost) {
        buffer_add_string(&text, _(", lost"));
    } else if (packet->again) {
        buffer_add_string(&text, _(", again"));
    }
    enum recorder_level level = is_main && !lost ? RECORD_MESSAGE : RECORD_DETAIL;
    recorder_message(level, packet->from->name, packet->to->name, buffer_text(&text), packet->sent);
    buffer_free(&text);
}

/* ---- delivering ---- */

static void member_receive(struct paxos_member *member, struct paxos_message *message, uint64_t draw)
{
    if (distort_receive(member, message)) {
        return;
    }
    if (member->role == TO_PROPOSERS) {
        proposer_receive(&member->proposer, message, draw, &world.actions);
        proposer_propose(&member->proposer, &world.actions);
    } else if (member->role == TO_LEARNERS) {
        learner_receive(&member->learner, message, &world.actions);
    } else {
        acceptor_receive(&member->acceptor, message, &world.actions);
    }
    member_perform(member);
}

static bool is_ignored_heartbeat(const struct paxos_packet *packet)
{
    struct paxos_member *member = packet->to;

    return world.healing && member->role == TO_PROPOSERS && packet->message->type == PAXOS_HEARTBEAT &&
           !contact_admit(&member->contact, &member->proposer, packet->message->ballot);
}

/* A probe and its answer take no time. */
static void probe(struct paxos_member *member, const struct paxos_member *other, uint64_t draw)
{
    bool leads = other->proposer.phase == PROPOSER_LEADS;

    contact_answered(&member->contact, other->id, leads);
    if (leads) {
        struct paxos_message *heartbeat =
            paxos_message_create(PAXOS_HEARTBEAT, other->id, other->proposer.ballot, other->proposer.first);
        member_receive(member, heartbeat, draw);
        paxos_message_release(heartbeat);
    }
}

void network_probe(struct paxos_member *proposer, uint64_t draw)
{
    enum contact_probe kind = contact_tick(&proposer->contact, &proposer->proposer);

    for (unsigned i = 0; kind != PROBE_NONE && i < WORLD_PROPOSERS; i++) {
        const struct paxos_member *other = &world.proposers[i];
        bool is_asked = kind == PROBE_ALL || other->id == proposer->contact.leader.proposer;
        if (is_asked && other != proposer && other->up && network_connects(proposer, other)) {
            probe(proposer, other, draw);
        }
    }
}

static void receive_packet(const struct paxos_packet *packet, uint64_t draw)
{
    if (packet->message != nullptr && is_ignored_heartbeat(packet)) {
        return;
    }
    if (packet->message != nullptr) {
        struct paxos_message *message = distort_message(packet);
        member_receive(packet->to, message, draw);
        paxos_message_release(message);
    } else if (packet->to->role == STORE_ROLE) {
        stores_receive(packet);
    } else {
        commit_receive(packet);
    }
}

void network_deliver(size_t place, uint64_t draw, bool skipped)
{
    struct paxos_packet packet = world.packets[place];
    unsigned roll = (unsigned)(draw % CHANCES);
    bool is_unlucky = world.step < packet.from->cut_until[packet.to->place] || roll < world.mix.loss;
    bool is_answer = packet.from->role == TO_ACCEPTORS && packet.to->role == TO_PROPOSERS;
    bool is_blocked = !is_answer && !network_connects(packet.from, packet.to);
    bool lost = !packet.to->up || is_blocked || (is_unlucky && !world.healing);
    bool stays = !world.healing && !lost && roll >= CHANCES - world.mix.again;

    assert(place < world.packets_count);
    world.work++;
    if (stays) {
        world.packets[place].again = true;
    } else {
        world.packets_count--;
        memmove(&world.packets[place], &world.packets[place + 1],
                (world.packets_count - place) * sizeof packet);
    }
    if (recorder.on && !skipped) {
        record_packet(&packet, lost);
    }
    if (!lost && !skipped) {
        receive_packet(&packet, draw / CHANCES);
    }
    if (!stays) {
        paxos_message_release(packet.message);
    }
}
