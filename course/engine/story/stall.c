/* A calm ending gives each node the request `finally` in each of its rounds, because a node may need it to
 * make progress. So only the whole ending decides that a run stalls, and its story then omits the requests
 * that change nothing. A node that the verdict blames keeps one, unless the verdict is about a client's
 * request. */
#include "course/engine/story/stall.h"

#include "course/engine/base/body.h"
#include "course/engine/story/citation.h"
#include "course/engine/world/replay.h"

/* Plays the run. Returns the English sentence of its verdict, which belongs to a symbol; nullptr if it keeps
 * the guarantee. */
static const char *find_reason(struct world *world, struct harness *harness, const struct trace *trace,
                               int guarantee)
{
    struct ruling ruling = {};

    if (!has_bit(replay_trace(world, harness, trace, PATIENCE_FULL), guarantee)) {
        return nullptr;
    }
    citation_explain_in_english(world, &ruling);
    return has_bit(ruling.broken, guarantee) ? ruling.why[guarantee].english : nullptr;
}

static unsigned count_finals(const struct world *world)
{
    unsigned count = 0;

    for (int node = 0; node < world->trace.size; node++) {
        count += world->nodes[node].finals;
    }
    return count;
}

/* True if the sentence has the `id` of a request that a client has made. */
static bool names_client_request(const struct world *world, const char *sentence)
{
    for (size_t i = 0; i < world->observations.count; i++) {
        const struct observation *item = &world->observations.items[i];
        if (item->kind == OBSERVED_REQUEST) {
            struct text id = body_member(symbol_text(item->body), "id");
            if (id.bytes != nullptr && citation_names_value(sentence, id)) {
                return true;
            }
        }
    }
    return false;
}

/* A sentence that names no node speaks of all. */
static unsigned find_named_nodes(const char *sentence, int size)
{
    unsigned nodes = 0;

    for (int node = 0; node < size; node++) {
        nodes |= citation_names_node(sentence, node) ? BIT_OF(node) : 0;
    }
    return nodes != 0 ? nodes : BIT_OF(size) - 1;
}

struct last_requests stall_limit_requests(struct harness *harness, const struct trace *trace, int guarantee)
{
    struct world world = {};
    struct last_requests fewest = {};

    if (harness->exercise->levels[trace->level].finally.type == nullptr) {
        return fewest;
    }
    const char *reason = find_reason(&world, harness, trace, guarantee);
    if (reason != nullptr) {
        unsigned all_finals = count_finals(&world);
        const unsigned candidates[] = {0, find_named_nodes(reason, trace->size), BIT_OF(trace->size) - 1};
        size_t first = names_client_request(&world, reason) ? 0 : 1;
        for (size_t i = first; i < COUNT_OF(candidates) && !fewest.are_limited; i++) {
            world.last_requests = (struct last_requests){true, candidates[i]};
            if (find_reason(&world, harness, trace, guarantee) == reason &&
                count_finals(&world) < all_finals) {
                fewest = world.last_requests;
            }
        }
    }
    world_free(&world);
    return fewest;
}
