/* Shared by the tests and fuzzers of Paxos: the names of message types, and a comparison of values. */
#ifndef ORDEM_UNIT_PAXOS_H
#define ORDEM_UNIT_PAXOS_H

#include "paxos/rules/messages.h"

#include <string.h>

/* Returns the name of a type, such as "promise". */
static inline const char *paxos_type_name(enum paxos_type type)
{
    static const char *const names[] = {
        [PAXOS_PREPARE] = "prepare",       [PAXOS_PROMISE] = "promise",     [PAXOS_ACCEPT] = "accept",
        [PAXOS_ACCEPTED] = "accepted",     [PAXOS_NACK] = "nack",           [PAXOS_CONFIRM] = "confirm",
        [PAXOS_CONFIRMED] = "confirmed",   [PAXOS_HEARTBEAT] = "heartbeat", [PAXOS_FETCH] = "fetch",
        [PAXOS_CHECKPOINT] = "checkpoint", [PAXOS_LIST_REQUEST] = "meet",   [PAXOS_LIST_REPLY] = "met",
        [PAXOS_STRANGER] = "stranger",
    };
    return names[type];
}

static inline bool command_equal(const struct client_command *a, const struct client_command *b)
{
    return a->client == b->client && a->timestamp == b->timestamp && a->length == b->length &&
           (a->length == 0 || memcmp(a->bytes, b->bytes, a->length) == 0);
}

static inline bool value_equal(const struct value *a, const struct value *b)
{
    if (a == b) {
        return true;
    }
    if (a == nullptr || b == nullptr || a->count != b->count) {
        return false;
    }
    for (size_t i = 0; i < a->count; i++) {
        if (!command_equal(&a->commands[i], &b->commands[i])) {
            return false;
        }
    }
    return true;
}

#endif
