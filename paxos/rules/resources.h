/* The resources of a learner or a store, by name and in the order of their versions.
 *
 * A version is the number of a write, and resources are never removed. So the resources after a version are
 * exactly the changes since then. A reader that fetches them page by page gets the state as of the last page,
 * because a resource that is written meanwhile moves to the end. */
#ifndef ORDEM_PAXOS_RESOURCES_H
#define ORDEM_PAXOS_RESOURCES_H

#include "common/base/text.h"

#include <uthash.h>

struct resource {
    struct text name;             /* owned */
    struct text data;             /* JSON; owned */
    uint64_t version, timestamp;  /* the timestamp is the client's, milliseconds since the epoch */
    struct resource *next, *prev; /* a utlist, by version */
    UT_hash_handle hh;
};

/* Initialise with zeros. */
struct resources {
    struct resource *first;   /* the lowest version; owns the list */
    struct resource *by_name; /* the same resources as a uthash table */
    size_t count;
};

/* The resource of that name; NULL if it was never written. */
struct resource *resources_find(const struct resources *resources, struct text name);

/* Stores a copy, unless the resource already has this version or a later one. Slow if versions come out of
 * order. */
void resources_set(struct resources *resources, const struct resource *written);

/* Returns the first resource after `version`, or NULL. Takes constant time if resource `name` still has that
 * version. */
const struct resource *resources_after(const struct resources *resources, uint64_t version, struct text name);

/* The highest version; 0 if there is none. */
uint64_t resources_version(const struct resources *resources);

void resources_free(struct resources *resources);

#endif
