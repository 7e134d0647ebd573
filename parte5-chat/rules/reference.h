/* The reference server's rule; see reference.c. */
#ifndef ORDEM_REFERENCE_H
#define ORDEM_REFERENCE_H

#include "parte5-chat/rules/coordination.h"
#include "parte5-chat/rules/names.h"

struct reference_server {
    char name[NAME_MAX_LENGTH + 1];
    int64_t rank;      /* equals its number, unless a server was demoted */
    uint64_t quiet_ms; /* the time since its last heartbeat */
};

struct reference {
    uint64_t timeout_ms;                          /* after this silence a server counts as dead */
    struct reference_server servers[SERVERS_MAX]; /* numbered from 1, in the order of their first requests */
    unsigned count;
    bool demotes; /* RETURNING_RANK=new; the caller sets it after reference_init */
    int64_t last_rank;
    uint64_t last_tick_ms;
    uint64_t presuming_ms; /* after the start: how long a server stays listed without any heartbeat */
};

void reference_init(struct reference *reference, uint64_t timeout_ms, uint64_t now_ms);

/* Returns the server's number, an error of name_check, or ERROR_FULL. Counts as a heartbeat. The caller
 * stores a new name, and restores the names at start-up by calling this in their order. */
int reference_register(struct reference *reference, struct text name, struct error *error);

/* Returns false if the server has no rank yet. */
bool reference_heartbeat(struct reference *reference, struct text name);

/* `now_ms` comes from a monotonic clock. */
void reference_tick(struct reference *reference, uint64_t now_ms);

/* Returns the set of the live servers' numbers. */
uint64_t reference_list(const struct reference *reference);

/* Returns the time within which each listed server has sent a heartbeat, or 0 if some may have sent none. */
static inline uint64_t reference_list_timeout(const struct reference *reference)
{
    return reference->presuming_ms == 0 ? reference->timeout_ms : 0;
}

/* Returns the name for a number, or an empty text if the number is unknown. The name is not copied. */
struct text reference_name(const struct reference *reference, unsigned number);

#endif
