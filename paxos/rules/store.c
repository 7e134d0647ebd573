/* When may a store show a write?
 *
 * Rule: answer "ready" only when the write is on disk, and then leave the outcome to the coordinator
 * (Gray 1978, "Notes on Data Base Operating Systems", two-phase commit).
 *
 * Guarantees: a resource's version only grows; a write is shown only once it is committed; prepare, commit
 * and abort may come twice. Does not guarantee: an end to waiting by itself. A ready store is in doubt until
 * it learns the outcome. But the writes are in the Paxos log, so any learner can report it, and a coordinator
 * that dies between the phases blocks no store (Gray and Lamport 2006, "Consensus on Transaction Commit").
 *
 * See "Why two-phase commit does not block here" in paxos/how-it-works.md.
 *
 * To break it: leave the comparison with `version` in store_prepare out, and let a prepare come late. */
#include "paxos/rules/store.h"

#include "common/invariant.h"
#include "common/memory.h"

#include <stdlib.h>

static void free_pending(struct store_pending *pending)
{
    free((char *)pending->write.name.bytes);
    free((char *)pending->write.data.bytes);
}

void store_free(struct store *store)
{
    resources_free(&store->resources);
    for (size_t i = 0; i < store->pending_count; i++) {
        free_pending(&store->pendings[i]);
    }
    free(store->pendings);
    *store = (struct store){0};
}

/* ---- resources ---- */

static uint64_t version_of(const struct store *store, struct text name)
{
    const struct resource *resource = resources_find(&store->resources, name);
    return resource == NULL ? 0 : resource->version;
}

/* ---- pending writes ---- */

struct store_pending *store_find_pending(const struct store *store, uint64_t number)
{
    for (size_t i = 0; i < store->pending_count; i++) {
        if (store->pendings[i].write.version == number) {
            return &store->pendings[i];
        }
    }
    return NULL;
}

static void drop_pending(struct store *store, struct store_pending *pending)
{
    INVARIANT(pending >= store->pendings && pending < store->pendings + store->pending_count);
    free_pending(pending);
    *pending = store->pendings[--store->pending_count];
}

/* Drops the pending writes that this version of the resource supersedes. */
static void drop_passed(struct store *store, struct text name, uint64_t version)
{
    for (size_t i = store->pending_count; i-- > 0;) {
        if (store->pendings[i].write.version <= version && text_equal(store->pendings[i].write.name, name)) {
            drop_pending(store, &store->pendings[i]);
        }
    }
}

const struct store_pending *store_in_doubt(const struct store *store, size_t from, uint64_t now_ms,
                                           uint64_t patience_ms)
{
    for (size_t i = from; i < store->pending_count; i++) {
        const struct store_pending *pending = &store->pendings[i];
        if (now_ms >= pending->since_ms && now_ms - pending->since_ms >= patience_ms) {
            return pending;
        }
    }
    return NULL;
}

/* ---- the two phases ---- */

static struct text copy(struct text text)
{
    return (struct text){memory_copy_text(text.bytes, text.length), text.length};
}

/* Phase 1. A repeated write is answered "ready" again. */
enum store_answer store_prepare(struct store *store, const struct resource *write, uint64_t now_ms)
{
    if (write->version <= version_of(store, write->name) ||
        store_find_pending(store, write->version) != NULL) {
        return STORE_READY;
    }
    if (store->pending_count >= STORE_PENDING_MAX) {
        return STORE_BUSY;
    }
    *memory_add(store->pendings, store->pending_count, store->pending_capacity) =
        (struct store_pending){.write = {.name = copy(write->name),
                                         .data = copy(write->data),
                                         .version = write->version,
                                         .timestamp = write->timestamp},
                               .since_ms = now_ms};
    return STORE_READY;
}

/* Phase 2. */
enum store_answer store_commit(struct store *store, struct text name, uint64_t number)
{
    if (number <= version_of(store, name)) {
        return STORE_DONE;
    }
    struct store_pending *pending = store_find_pending(store, number);
    if (pending == NULL || !text_equal(pending->write.name, name)) {
        return STORE_UNKNOWN;
    }
    resources_set(&store->resources, &pending->write);
    INVARIANT(version_of(store, name) == number); /* "done" means that reads now see the write */
    drop_passed(store, name, number);
    return STORE_DONE;
}

/* Phase 2, if a store was not ready. An unknown write needs no undoing. */
enum store_answer store_abort(struct store *store, struct text name, uint64_t number)
{
    struct store_pending *pending = store_find_pending(store, number);

    if (pending != NULL && text_equal(pending->write.name, name)) {
        drop_pending(store, pending);
    }
    return STORE_DONE;
}

/* ---- catching up ---- */

bool store_follows(const struct store *store, uint64_t first)
{
    return first <= store->complete + 1;
}

void store_completed(struct store *store, uint64_t first, uint64_t last)
{
    if (store_follows(store, first) && last > store->complete) {
        store->complete = last;
    }
}

/* A write that is committed elsewhere also settles the pending writes of its resource up to it. */
void store_synchronize(struct store *store, const struct resource *write)
{
    resources_set(&store->resources, write);
    uint64_t version = version_of(store, write->name);
    INVARIANT(version >= write->version); /* the store has this write, or a later one that overwrites it */
    drop_passed(store, write->name, version);
}

bool store_compare(struct store *store, uint64_t finished)
{
    store->serves = store->complete >= finished;
    return store->serves;
}

bool store_may_read(const struct store *store, uint64_t number)
{
    return store->serves && store->complete >= number;
}
