#include "lab/try/paxos/paxos_answers.h"

#include "lab/try/paxos/paxos_checks.h"

/* Returns nullptr if the client has made no such write. */
static struct world_operation *find_write(uint64_t client, uint64_t timestamp)
{
    if (timestamp < 1 || timestamp > world.operations_count) {
        return nullptr;
    }
    struct world_operation *operation = &world.operations[timestamp - 1];
    bool matches = operation->judged.is_write && operation->client + 1 == client;
    return matches ? operation : nullptr;
}

static struct world_operation *find_command(const struct client_command *command)
{
    struct world_operation *first = find_write(command->client, command->timestamp);
    bool is_twin =
        first != nullptr && first->twin != nullptr && first->twin->judged.value == world_value_of(command);

    return is_twin ? first->twin : first;
}

void client_complete(struct world_operation *operation)
{
    operation->learner = nullptr;
    if (operation->judged.completed == REGISTER_NEVER) {
        operation->judged.completed = ++world.moment;
        RECORD(RECORD_MAIN,
               operation->judged.is_write ? _("client-%u gets OK for value %u") : _("client-%u reads %u"),
               operation->client + 1, operation->judged.value);
        if (world.current[operation->client] == operation) {
            world.current[operation->client] = nullptr;
        }
    }
}

/* ---- reads ---- */

/* Completes a read with the value of the write `version`, or with 0 for version 0. */
void client_read(unsigned token, uint64_t version)
{
    struct world_operation *operation = &world.operations[token];

    if (operation->judged.completed == REGISTER_NEVER) {
        operation->judged.value = version > 0 ? world_write(version)->judged.value : 0;
        client_complete(operation);
    }
}

/* Reads at a live store, which must have every write that this learner has applied. */
static void read_at_store(struct paxos_member *learner, unsigned token)
{
    for (unsigned i = 0; i < world.options.stores; i++) {
        struct paxos_member *store = &world.stores[(i + world.clock_ms) % world.options.stores];
        if (stores_is_live(learner, store) || world.options.variant == STORE_READS_ANYHOW) {
            const struct store_message read = {STORES_READ, .token = token, .complete = learner->applied};
            network_post((struct paxos_packet){learner, store, .stores = read});
            return;
        }
    }
}

/* Serves the reads that wait at a learner, if it has applied enough. */
void clients_read(struct paxos_member *learner)
{
    for (unsigned client = 0; client < WORLD_CLIENTS; client++) {
        struct world_operation *read = world.current[client];
        if (read != nullptr && read->learner == learner && read->instance <= learner->learner.applied) {
            read->learner = nullptr;
            if (world.options.stores > 0) {
                read_at_store(learner, world_token(read));
            } else {
                client_read(world_token(read), world_version(read->resource, learner->applied));
            }
        }
    }
}

/* Makes a read wait until a learner has applied `instance`. If the chosen learner is down, the read waits at
 * the other one. */
void client_read_at_learner(struct world_operation *read, uint64_t instance)
{
    unsigned index = (world_token(read) + world.step) % WORLD_LEARNERS;

    if (read->judged.completed == REGISTER_NEVER) {
        if (!world.learners[index].up || world.learners[index].firewall != FIREWALL_NONE) {
            index = (index + 1) % WORLD_LEARNERS;
        }
        read->learner = &world.learners[index];
        read->instance = instance;
        if (read->learner->up) {
            clients_read(read->learner);
        }
    }
}

/* The clients stop waiting for answers from a member that has crashed. */
void clients_notice_crash(const struct paxos_member *member)
{
    for (size_t i = 0; i < world.operations_count; i++) {
        struct world_operation *operation = &world.operations[i];
        if (member->role == TO_PROPOSERS) {
            operation->owing &= ~members_bit(member->id);
        } else if (operation->learner == member) {
            operation->learner = nullptr;
        }
    }
}

/* ---- answers of proposers and learners ---- */

/* Each write is applied once, and in the same position at all learners. */
static void apply(struct paxos_member *learner, struct world_operation *write)
{
    uint32_t value = write->judged.value;

    if (learner->applied == world.writes_count) {
        if (write->applied) {
            recorder_violation(PAXOS_ONCE, _("%s applies value %u twice"), learner->name, value);
            return;
        }
        world.writes[world.writes_count++] = world_token(write);
        write->applied = true;
        check_refusal(write);
    }
    const struct world_operation *expected = world_write(++learner->applied);
    if (expected != write) {
        recorder_violation(PAXOS_AGREEMENT,
                           _("%s applies value %u in position %zu, where value %u was applied before"),
                           learner->name, value, learner->applied, expected->judged.value);
    }
    RECORD(RECORD_MAIN, _("%s applies value %u"), learner->name, value);
}

static void answer_applied(struct paxos_member *learner, const struct paxos_action *action)
{
    const struct client_command *command = &action->value->commands[action->command];
    struct world_operation *write = find_command(command);

    if (write == nullptr || write->asked == 0 || command->length != sizeof write->judged.value) {
        recorder_violation(PAXOS_VALIDITY, _("%s applies a value that no client wrote"), learner->name);
        return;
    }
    if (action->type == PAXOS_APPLY) {
        apply(learner, write);
    }
    if (!world_has_chosen(action->instance, action->value)) {
        recorder_violation(PAXOS_AGREEMENT, _("%s applies a value that no majority accepted in one ballot"),
                           learner->name);
    }
    if (!world.options.reuses_ids) {
        client_complete(write);
    }
}

/* The proposer reports that a value is decided, or that its outcome is unknown. */
static void answer_value(const struct paxos_member *proposer, const struct value *value, bool is_decided)
{
    for (size_t i = 0; value != nullptr && i < value->count; i++) {
        struct world_operation *write = find_command(&value->commands[i]);
        if (write != nullptr) {
            write->owing &= ~members_bit(proposer->id);
            if (is_decided && !world.options.reuses_ids) {
                write->decided = true;
                client_complete(write);
            }
        }
    }
}

static void answer_refused(const struct paxos_member *proposer, struct world_operation *write)
{
    if (write != nullptr && write->twin != nullptr) { /* the refusal does not say which of the two it means */
        write->twin->owing &= ~members_bit(proposer->id);
    } else if (write != nullptr) {
        write->owing &= ~members_bit(proposer->id);
        write->refused++;
        RECORD(RECORD_DETAIL, _("client-%u gets a refusal for value %u"), write->client + 1,
               write->judged.value);
        check_refusal(write);
    }
}

void client_answered(struct paxos_member *member, const struct paxos_action *action)
{
    if (action->type == PAXOS_APPLY || action->type == PAXOS_REPEATED) {
        answer_applied(member, action);
    } else if (action->type == PAXOS_DECIDED || action->type == PAXOS_UNKNOWN) {
        answer_value(member, action->value, action->type == PAXOS_DECIDED);
    } else if (action->type == PAXOS_REFUSE) {
        answer_refused(member, find_write(action->client, action->token));
    } else if (action->token < world.operations_count) { /* a read */
        world.operations[action->token].owing &= ~members_bit(member->id);
        if (action->type == PAXOS_READ) {
            client_read_at_learner(&world.operations[action->token], action->instance);
        }
    }
}
