#include "paxos/rules/messages.h"

#include "common/invariant.h"
#include "common/memory.h"

#include <stdlib.h>
#include <string.h>

/* ---- ballots ---- */

int ballot_compare(struct ballot a, struct ballot b)
{
    if (a.round != b.round) {
        return a.round < b.round ? -1 : 1;
    }
    return (a.proposer > b.proposer) - (a.proposer < b.proposer);
}

bool ballot_is_valid(struct ballot ballot)
{
    return ballot.round >= 1 && ballot.round <= BALLOT_ROUND_MAX && ballot.proposer >= 1 &&
           ballot.proposer <= PAXOS_MEMBERS_MAX;
}

bool ballot_may_follow(struct ballot ballot, uint64_t seen)
{
    return ballot_is_valid(ballot) && (ballot.round <= seen || ballot.round - seen <= BALLOT_STEP_MAX);
}

/* ---- values ---- */

struct value *value_create(const struct client_command *commands, size_t count)
{
    size_t head = sizeof(struct value) + count * sizeof *commands;
    size_t length = 0;

    for (size_t i = 0; i < count; i++) {
        length += commands[i].length;
    }
    struct value *value = memory_new(head + length);
    char *bytes = (char *)value + head;
    value->references = 1;
    value->count = count;
    for (size_t i = 0; i < count; i++) {
        value->commands[i] = commands[i];
        value->commands[i].bytes = bytes;
        if (commands[i].length > 0) {
            memcpy(bytes, commands[i].bytes, commands[i].length);
        }
        bytes += commands[i].length;
    }
    return value;
}

struct value *value_keep(struct value *value)
{
    if (value != NULL) {
        value->references++;
    }
    return value;
}

void value_release(struct value *value)
{
    if (value != NULL && --value->references == 0) {
        free(value);
    }
}

size_t value_bytes(const struct value *value)
{
    size_t bytes = 0;

    for (size_t i = 0; value != NULL && i < value->count; i++) {
        bytes += value->commands[i].length;
    }
    return bytes;
}

bool value_is_same(const struct value *a, const struct value *b)
{
    if (a == NULL || b == NULL) {
        return a == b;
    }
    size_t bytes = value_bytes(a); /* value_create puts them into one block */
    return a->count == b->count && bytes == value_bytes(b) &&
           memcmp(a->commands[0].bytes, b->commands[0].bytes, bytes) == 0;
}

/* ---- messages ---- */

struct paxos_message *paxos_message_create(enum paxos_type type, uint32_t from, struct ballot ballot,
                                           uint64_t instance)
{
    struct paxos_message *message = memory_new(sizeof *message);

    *message = (struct paxos_message){
        .references = 1, .type = type, .from = from, .ballot = ballot, .instance = instance};
    return message;
}

void paxos_message_add(struct paxos_message *message, uint64_t instance, struct ballot ballot,
                       struct value *value)
{
    INVARIANT(message->references == 1); /* a message never changes after it was sent */
    *memory_add(message->proposals, message->count, message->capacity) =
        (struct proposal){instance, ballot, value_keep(value)};
}

struct paxos_message *paxos_message_keep(struct paxos_message *message)
{
    message->references++;
    return message;
}

void paxos_message_release(struct paxos_message *message)
{
    if (message == NULL || --message->references > 0) {
        return;
    }
    for (size_t i = 0; i < message->count; i++) {
        value_release(message->proposals[i].value);
    }
    free(message->proposals);
    free(message);
}
