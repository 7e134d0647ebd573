#include "lab/try/paxos/paxos_requests.h"

#include "lab/try/paxos/paxos_answers.h"
#include "lab/try/paxos/paxos_members.h"
#include "lab/try/paxos/paxos_outcomes.h"

/* Chooses the proposer that a client asks, and prefers a leader. */
static struct paxos_member *choose_proposer(uint64_t draw)
{
    bool looks_for_leader = draw % 4 != 0;

    for (unsigned i = 0; looks_for_leader && i < WORLD_PROPOSERS; i++) {
        bool is_known = (draw >> (8 + i)) % 2 == 0;
        if (is_known && world.proposers[i].proposer.phase == PROPOSER_LEADS) {
            return &world.proposers[i];
        }
    }
    return &world.proposers[draw / 4 % WORLD_PROPOSERS];
}

static void ask(struct world_operation *operation, struct paxos_member *member)
{
    struct proposer *proposer = &member->proposer;
    uint32_t value = operation->judged.value;
    int name = 'x' + (int)operation->resource;
    bool is_write = operation->judged.is_write;

    operation->asked++;
    operation->owing |= members_bit(member->id);
    if (is_write) {
        RECORD(RECORD_MAIN, _("%s gets SET %c=%u from client-%u"), member->name, name, value,
               operation->client + 1);
        const struct client_command command = {operation->client + 1, operation->timestamp,
                                               (const char *)&value, sizeof value};
        proposer_submit(proposer, &command, &world.actions);
    } else {
        RECORD(RECORD_MAIN, _("%s gets GET %c from client-%u"), member->name, name, operation->client + 1);
        proposer_read(proposer, world_token(operation), &world.actions);
    }
    /* Every fourth write waits, so that it shares an instance with the next one. */
    if (!is_write || world.step % 4 != 0 || world.healing) {
        proposer_propose(proposer, &world.actions);
    }
    if (!is_write && world.options.variant == PAXOS_READS_AT_ONCE && proposer->phase == PROPOSER_LEADS) {
        client_read_at_learner(operation, proposer->first - 1);
    }
    member_perform(member);
}

static void begin_operation(unsigned client, bool is_write, unsigned resource)
{
    if (world.operations_count < WORLD_OPERATIONS) {
        world.current[client] = &world.operations[world.operations_count++];
        *world.current[client] =
            (struct world_operation){.client = client,
                                     .resource = resource,
                                     .timestamp = (uint32_t)world.operations_count,
                                     .judged = {.invoked = ++world.moment,
                                                .completed = REGISTER_NEVER,
                                                .seq = REGISTER_NO_SEQ,
                                                .value = is_write ? world.operations_count : 0,
                                                .is_write = is_write}};
        if (is_write && world.options.reuses_ids) {
            reuse_choose_id(world.current[client]);
        }
    }
}

/* A client sends its request once more, or begins a new one. Each choice takes other digits of `draw`. */
void client_act(uint64_t draw)
{
    unsigned client = (unsigned)(draw % WORLD_CLIENTS);
    uint64_t more = draw / WORLD_CLIENTS;
    struct paxos_member *proposer = choose_proposer(more / 64);
    bool gives_up = !world.healing && more % 8 == 0;
    bool is_write = more / 8 % 2 == 0;
    unsigned resource = (unsigned)(more / 16 % world.mix.resources);

    if (world.current[client] == nullptr || gives_up) {
        begin_operation(client, is_write, resource);
    }
    if (world.current[client] != nullptr && proposer->up && proposer->firewall != FIREWALL_INCOMING) {
        ask(world.current[client], proposer);
    }
}

/* For scripts: the next client sends a new request to this proposer. */
void client_ask(struct paxos_member *proposer, bool writes)
{
    unsigned client = world.operations_count % WORLD_CLIENTS;

    begin_operation(client, writes, 0);
    ask(world.current[client], proposer);
}
