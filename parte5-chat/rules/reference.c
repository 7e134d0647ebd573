/* The question: which servers are alive, and in which order do they lead?
 *
 * The rule: each new name gets the next rank. A server is alive if it has sent a heartbeat within the
 * time-out (a failure detector: Chandra and Toueg 1996). A server that counted as dead and returns keeps its
 * rank, and so takes the lead back. With `demotes`, it gets a rank behind all others, and the primary stays.
 *
 * It guarantees: ranks are unique; a dead server leaves the list within one time-out.
 *
 * It does not guarantee that an unlisted server is dead. It may be slow, paused, or cut off from the
 * reference server only. So a new primary also asks the other servers (replication.c), and two primaries are
 * possible (bully.c).
 *
 * To break it: in reference_list, list every server. A dead primary then keeps the lowest live rank, and no
 * other server takes over. */
#include "parte5-chat/rules/reference.h"

#include "common/invariant.h"

#include <sys/param.h>

void reference_init(struct reference *reference, uint64_t timeout_ms, uint64_t now_ms)
{
    *reference =
        (struct reference){.timeout_ms = timeout_ms, .last_tick_ms = now_ms, .presuming_ms = timeout_ms};
}

struct text reference_name(const struct reference *reference, unsigned number)
{
    if (number < 1 || number > reference->count) {
        return (struct text){0};
    }
    return text_of(reference->servers[number - 1].name);
}

static struct reference_server *find(struct reference *reference, struct text name)
{
    for (unsigned i = 0; i < reference->count; i++) {
        if (text_is(name, reference->servers[i].name)) {
            return &reference->servers[i];
        }
    }
    return NULL;
}

static void hear(struct reference *reference, struct reference_server *server)
{
    if (reference->demotes && server->quiet_ms >= reference->timeout_ms) {
        server->rank = ++reference->last_rank;
    }
    server->quiet_ms = 0;
}

int reference_register(struct reference *reference, struct text name, struct error *error)
{
    struct reference_server *server = find(reference, name);

    if (server == NULL) {
        int code = name_check(name, "user", error);
        if (code != 0) {
            return code;
        }
        if (reference->count == SERVERS_MAX) {
            return error_set(error, ERROR_FULL, "there are %d servers already", SERVERS_MAX);
        }
        server = &reference->servers[reference->count++];
        text_copy(server->name, sizeof server->name, name);
        server->rank = ++reference->last_rank;
    }
    hear(reference, server);
    return (int)(server - reference->servers) + 1;
}

bool reference_heartbeat(struct reference *reference, struct text name)
{
    struct reference_server *server = find(reference, name);

    if (server != NULL) {
        hear(reference, server);
    }
    return server != NULL;
}

void reference_tick(struct reference *reference, uint64_t now_ms)
{
    uint64_t passed = MIN(now_ms - reference->last_tick_ms, TICK_MAX_MS);

    reference->last_tick_ms = now_ms;
    reference->presuming_ms -= MIN(passed, reference->presuming_ms);
    for (unsigned i = 0; i < reference->count; i++) {
        reference->servers[i].quiet_ms += passed;
    }
}

uint64_t reference_list(const struct reference *reference)
{
    uint64_t alive = 0;

    INVARIANT(reference->count <= SERVERS_MAX); /* every number has a bit */
    for (unsigned i = 0; i < reference->count; i++) {
        if (reference->servers[i].quiet_ms < reference->timeout_ms) {
            alive |= SERVER_BIT(i + 1);
        }
    }
    return alive;
}
