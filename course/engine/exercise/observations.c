#include "course/engine/exercise/observations.h"

#include "common/memory.h"
#include "course/engine/base/table.h"

void observations_add(struct observations *observations, struct observation item)
{
    *memory_add(observations->items, observations->count, observations->capacity) = item;
    observations->hash = hash_add(observations->hash, symbol_hash(item.body));
    observations->hash = hash_add(observations->hash, (uint64_t)(item.node + 1) << 8 | item.kind);
    if (item.true_ms != 0) {
        observations->hash = hash_add(observations->hash, (uint64_t)item.true_ms);
    }
}

void traffic_begin(struct traffic *traffic, const struct exercise_level *level, const int *clock_leads_ms,
                   int count)
{
    traffic->is_watched = level->is_watched;
    traffic->count = 0;
    traffic->hash = 0;
    for (int node = 0; level->is_watched && level->has_true_time && node < count; node++) {
        traffic->clock_leads_ms[node] = clock_leads_ms[node];
        traffic->hash = hash_add(traffic->hash, (uint64_t)clock_leads_ms[node]);
    }
}

void observations_add_exchange(struct observations *observations, struct exchange item)
{
    struct traffic *traffic = &observations->traffic;

    if (!traffic->is_watched) {
        return;
    }
    item.position = (uint32_t)observations->count;
    *memory_add(traffic->items, traffic->count, traffic->capacity) = item;
    traffic->hash = hash_add(traffic->hash, (uint64_t)item.position << 32 | item.number);
    traffic->hash = hash_add(traffic->hash, (uint64_t)item.node << 8 | (uint64_t)item.peer);
    traffic->hash = hash_add(hash_add(traffic->hash, symbol_hash(item.body)), (uint64_t)item.true_ms);
}

uint64_t observations_hash_with_traffic(const struct observations *observations)
{
    return hash_add(hash_add(observations->hash, observations->traffic.hash), observations->traffic.count);
}
