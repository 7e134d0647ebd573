/* Limits of a cluster. Every number from outside is checked against them before it is used. */
#ifndef ORDEM_PAXOS_LIMITS_H
#define ORDEM_PAXOS_LIMITS_H

#include <stdbool.h>
#include <stdint.h>

#define PAXOS_MEMBERS_MAX  31  /* members of one role, so that a set of them fits into a uint32_t */
#define PAXOS_BATCH        256 /* commands in one instance */
#define PAXOS_QUEUE_BYTES  (64 * 1024 * 1024)
#define PAXOS_COMMAND_MAX  (256 * 1024) /* bytes of a command */
#define PAXOS_HELD_MAX     1048576      /* instances that an acceptor or a learner holds at a time */
#define PAXOS_INSTANCE_MAX (UINT64_C(1) << 53)

#ifndef PAXOS_TINY_LIMITS
#define PAXOS_QUEUE_MAX   65536        /* commands that wait at a leader */
#define PAXOS_BATCH_BYTES (256 * 1024) /* bytes of a batch; an Accept of this size gets no more instances */
#define PAXOS_HELD_BYTES  (48 * 1024 * 1024) /* bytes of the held instances: all must fit into one Promise */
#define PAXOS_FETCH_MAX   256                /* instances in one answer to a fetch */
#else /* a second build of the simulation has limits that its short runs reach */
#define PAXOS_QUEUE_MAX   3
#define PAXOS_BATCH_BYTES 8
#define PAXOS_HELD_BYTES  1000
#define PAXOS_FETCH_MAX   2
#endif

/* Members are counted in sets, so that a repeated answer counts once. */
static inline unsigned members_count(uint32_t set)
{
    return (unsigned)__builtin_popcount(set);
}

static inline uint32_t members_bit(uint32_t member)
{
    return UINT32_C(1) << member;
}

static inline bool members_contain(uint32_t set, uint32_t member)
{
    return (set & members_bit(member)) != 0;
}

/* The member with the lowest number. The set must not be empty. */
static inline uint32_t members_lowest(uint32_t set)
{
    return (uint32_t)__builtin_ctz(set);
}

/* Any two majorities share a member: all of Paxos rests on it. */
static inline unsigned members_majority(unsigned members)
{
    return members / 2 + 1;
}

#endif
