/* Notices that this machine has lost the address under which the other members know this process.
 *
 * Such a process still reaches the others from the machine's new address, but they cannot reach it. As a
 * leader it would keep sending heartbeats, so no other member would take over. A host name is not watched:
 * the others look it up again. */
#ifndef ORDEM_OWN_ADDRESS_H
#define ORDEM_OWN_ADDRESS_H

#include "common/log.h"
#include "common/net/target.h"

struct own_address {
    /* The owner sets these once. */
    const struct target *target; /* this process's entry in the list of members; not owned */
    const char *variable;        /* the name of that list */

    bool was_assigned; /* stays false for an address that a router or Docker forwards to this machine */
    bool is_lost;
    uint64_t check_at_ms;
};

/* Call it often. Updates `is_lost`, and returns true after it has logged a change of it. */
bool own_address_check(struct own_address *own, struct log *log, uint64_t now_ms);

/* True for a numeric address that no interface of this machine has. */
bool own_address_is_unassigned(const char *host);

/* Finds the address from which this machine would reach the numeric `host`. Returns false without a route. */
bool own_address_toward(const char *host, char source[TARGET_HOST_MAX]);

#endif
