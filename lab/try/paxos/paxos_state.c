#include "lab/try/paxos/paxos_state.h"

#include <assert.h>

struct paxos_world world;

/* The write that learners apply in this position, from 1. */
const struct world_operation *world_write(uint64_t number)
{
    return &world.operations[world.writes[number - 1]];
}

uint64_t world_version(unsigned resource, uint64_t writes)
{
    while (writes > 0 && world_write(writes)->resource != resource) {
        writes--;
    }
    return writes;
}

unsigned world_token(const struct world_operation *operation)
{
    assert(operation >= world.operations && operation < world.operations + world.operations_count);
    return (unsigned)(operation - world.operations);
}

/* True if the learner, as the coordinator, counts the store as live. */
bool stores_is_live(const struct paxos_member *learner, const struct paxos_member *store)
{
    return members_contain(learner->coordinator.live, store->id);
}

struct paxos_member *stores_with_latest_backup(void)
{
    struct paxos_member *latest = world.stores;

    for (unsigned i = 1; i < world.options.stores; i++) {
        if (world.stores[i].saved.instance > latest->saved.instance) {
            latest = &world.stores[i];
        }
    }
    return latest;
}

unsigned acceptors_with_new_disks(void)
{
    unsigned count = 0;

    for (unsigned i = 0; i < world.options.acceptors; i++) {
        count += world.acceptors[i].is_new;
    }
    return count;
}

const char *paxos_type_name(enum paxos_type type)
{
    static const char *const names[] = {[PAXOS_PREPARE] = "prepare",     [PAXOS_PROMISE] = "promise",
                                        [PAXOS_ACCEPT] = "accept",       [PAXOS_ACCEPTED] = "accepted",
                                        [PAXOS_NACK] = "refused",        [PAXOS_CONFIRM] = "confirm",
                                        [PAXOS_CONFIRMED] = "confirmed", [PAXOS_HEARTBEAT] = "heartbeat",
                                        [PAXOS_FETCH] = "fetch",         [PAXOS_CHECKPOINT] = "checkpoint",
                                        [PAXOS_LIST_REQUEST] = "meet",   [PAXOS_LIST_REPLY] = "met",
                                        [PAXOS_STRANGER] = "stranger"};

    return names[type];
}

/* True if no firewall drops a request between these members. */
bool network_connects(const struct paxos_member *from, const struct paxos_member *to)
{
    return from->firewall != FIREWALL_OUTGOING && to->firewall != FIREWALL_INCOMING;
}

void network_post(struct paxos_packet packet)
{
    if (world.packets_count < WORLD_PACKETS) { /* a full network loses the packet */
        packet.sent = recorder_now();
        world.packets[world.packets_count++] = packet;
        if (packet.message != nullptr) {
            paxos_message_keep(packet.message);
        }
    }
}

void stores_post(struct paxos_member *from, struct paxos_member *to, struct store_message message)
{
    network_post((struct paxos_packet){from, to, .stores = message});
}

uint32_t world_value_of(const struct client_command *command)
{
    uint32_t value = 0;

    if (command->length == sizeof value) {
        memcpy(&value, command->bytes, sizeof value);
    }
    return value;
}
