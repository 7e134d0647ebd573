#include "course/engine/exercise/orders.h"

#include "common/base/words.h"
#include "common/memory.h"
#include "course/engine/base/body.h"
#include "lab/judge/linearizability.h"

#include <assert.h>
#include <stdlib.h>

/* The search for a linearization stops after so many configurations, or so many matchings of answers to
 * requests. */
#define CONFIGURATIONS_MAX 20000
#define MATCHINGS_MAX      256

static bool is_request(const struct observation *item, const char *type)
{
    bool is_asked = item->kind == OBSERVED_REQUEST || item->kind == OBSERVED_FINALLY;

    return is_asked && item->type != nullptr && strcmp(item->type->string, type) == 0;
}

static bool is_output(const struct observation *item, const char *type)
{
    return item->kind == OBSERVED_OUTPUT && strcmp(item->type->string, type) == 0;
}

/* A member of the body, as a story shows it; "null" if it is absent. */
static const struct symbol *member_of(const struct observation *item, const char *name)
{
    struct text json = body_member(symbol_text(item->body), name);
    struct buffer shown = {};

    body_show(&shown, json.bytes != nullptr ? json : text_of("null"));
    return symbol_take(&shown);
}

/* ---- FIFO, causal and total order ---- */

struct broadcast {
    const struct symbol *value;
    int sender;

    /* For each sender, the number of its broadcasts up to this one in causal order. */
    unsigned clock[REAL_NODES_MAX];
};

struct delivery {
    const struct broadcast *broadcast;
    int node;
    size_t life; /* a node's time from a start to a crash, named by the index of the start's observation */
};

/* Both arrays have room for all observations. */
struct deliveries {
    struct broadcast *broadcasts;
    struct delivery *items; /* without repeated ones, and without values that were not broadcast */
    size_t broadcast_count, count;
};

static const struct broadcast *find_broadcast(const struct deliveries *all, const struct symbol *value)
{
    for (size_t i = 0; i < all->broadcast_count; i++) {
        if (all->broadcasts[i].value == value) {
            return &all->broadcasts[i];
        }
    }
    return nullptr;
}

static const struct delivery *find_delivery(const struct deliveries *all, size_t life,
                                            const struct broadcast *broadcast)
{
    for (size_t i = 0; i < all->count; i++) {
        if (all->items[i].life == life && all->items[i].broadcast == broadcast) {
            return &all->items[i];
        }
    }
    return nullptr;
}

/* Rebuilds happened-before with vector clocks. A restart erases what a node knew of the others. */
static void collect(struct deliveries *all, const struct observations *observations)
{
    unsigned clocks[REAL_NODES_MAX][REAL_NODES_MAX] = {};
    size_t lives[REAL_NODES_MAX] = {};

    for (size_t i = 0; i < observations->count; i++) {
        const struct observation *item = &observations->items[i];
        int node = item->node;
        if (item->kind == OBSERVED_START) {
            unsigned own = clocks[node][node];
            memset(clocks[node], 0, sizeof clocks[node]);
            clocks[node][node] = own;
            lives[node] = i;
        } else if (is_request(item, "broadcast")) {
            struct broadcast *broadcast = &all->broadcasts[all->broadcast_count++];
            *broadcast = (struct broadcast){member_of(item, "value"), node};
            clocks[node][node]++;
            memcpy(broadcast->clock, clocks[node], sizeof broadcast->clock);
        } else if (is_output(item, "deliver")) {
            const struct broadcast *broadcast = find_broadcast(all, member_of(item, "value"));
            if (broadcast == nullptr || find_delivery(all, lives[node], broadcast) != nullptr) {
                continue;
            }
            all->items[all->count++] = (struct delivery){broadcast, node, lives[node]};
            for (int other = 0; other < REAL_NODES_MAX; other++) {
                if (clocks[node][other] < broadcast->clock[other]) {
                    clocks[node][other] = broadcast->clock[other];
                }
            }
        }
    }
}

/* One life delivers `first`, and later `second`. Returns true if the order forbids that. */
static bool is_inverted(enum decider order, const struct deliveries *all, const struct delivery *first,
                        const struct delivery *second, struct buffer *why)
{
    const struct broadcast *a = second->broadcast;
    const struct broadcast *b = first->broadcast;
    const char *node = node_name(first->node);
    bool a_precedes_b = a->clock[a->sender] <= b->clock[a->sender];

    if (order != BY_TOTAL && a_precedes_b && a->sender == b->sender) {
        buffer_add_format(why, _("%s broadcasts %s before %s, but %s delivers them the other way round"),
                          node_name(a->sender), a->value->string, b->value->string, node);
        return true;
    }
    if (order == BY_CAUSAL && a_precedes_b) {
        buffer_add_format(why,
                          _("%s happened before %s broadcast %s, but %s delivers them the other way round"),
                          a->value->string, node_name(b->sender), b->value->string, node);
        return true;
    }
    for (const struct delivery *other = all->items; order == BY_TOTAL && other < all->items + all->count;
         other++) {
        const struct delivery *later = other->broadcast == a ? find_delivery(all, other->life, b) : nullptr;
        if (later != nullptr && later > other) {
            buffer_add_format(why, _("%s delivers %s before %s, but %s delivers them the other way round"),
                              node, b->value->string, a->value->string, node_name(other->node));
            return true;
        }
    }
    return false;
}

static bool judge_deliveries(enum decider order, const struct observations *observations, struct buffer *why)
{
    struct deliveries all = {memory_new(observations->count * sizeof *all.broadcasts),
                             memory_new(observations->count * sizeof *all.items)};
    bool holds = true;

    collect(&all, observations);
    for (const struct delivery *second = all.items; holds && second < all.items + all.count; second++) {
        for (const struct delivery *first = all.items; holds && first < second; first++) {
            holds = first->life != second->life || !is_inverted(order, &all, first, second, why);
        }
    }
    free(all.broadcasts);
    free(all.items);
    return holds;
}

/* ---- linearizability ---- */

/* The time of an observation is its index. */
struct call {
    int node;
    const struct symbol *key, *value, *id; /* as member_of returns them */
    uint32_t lost_at;                      /* the time of its node's next crash */
    struct register_operation operation;
};

struct matching {
    const struct observations *observations;
    struct call *calls; /* with room for all observations */
    size_t count;
    unsigned tried; /* the complete matchings that were judged */
    bool has_given_up;
    struct buffer *why;
    struct run_proof *proof;
};

static void collect_calls(struct matching *matching)
{
    for (uint32_t time = 0; time < matching->observations->count; time++) {
        const struct observation *item = &matching->observations->items[time];
        bool is_write = is_request(item, "write") || is_request(item, "delete"); /* it writes null */
        if (is_write || is_request(item, "read")) {
            matching->calls[matching->count++] =
                (struct call){.node = item->node,
                              .key = member_of(item, "key"),
                              .value = member_of(item, "value"),
                              .id = member_of(item, "id"),
                              .lost_at = REGISTER_NEVER,
                              .operation = {time, REGISTER_NEVER, REGISTER_NO_SEQ, .is_write = is_write}};
        }
        for (size_t i = 0; item->kind == OBSERVED_CRASH && i < matching->count; i++) {
            struct call *call = &matching->calls[i];
            if (call->node == item->node && call->lost_at == REGISTER_NEVER) {
                call->lost_at = time;
            }
        }
    }
}

static bool is_null(const struct symbol *member)
{
    return strcmp(member->string, "null") == 0;
}

/* Equal values get equal numbers; null, the initial value, gets 0. */
static uint32_t number_of(const struct call *calls, const struct symbol *value)
{
    uint32_t index = 0;

    while (calls[index].value != value) {
        index++;
    }
    return is_null(value) ? 0 : index + 1;
}

static void add_to_proof(struct run_proof *proof, const struct call *call)
{
    proof->observations[proof->count++] = (uint32_t)call->operation.invoked;
    proof->observations[proof->count++] = (uint32_t)call->operation.completed;
}

static void explain_stale_read(const struct call *read, const struct call *newer, struct buffer *why)
{
    const char *value = newer->value->string;

    buffer_add_format(why, _("%s reads %s, although %s had replaced it before the read began"),
                      node_name(read->node), read->value->string, value);
    buffer_add_string(why, ": ");
    buffer_add_format(why, newer->operation.is_write ? _("%s had written %s") : _("%s had read %s"),
                      node_name(newer->node), value);
}

/* True if the writes and these two reads fit an order. The reads may be the same. */
static bool fits_with_reads(const struct register_operation *operations, size_t count, size_t one,
                            size_t other)
{
    struct register_operation *kept = memory_new(count * sizeof *kept);
    struct register_verdict verdict;
    size_t kept_count = 0;

    for (size_t i = 0; i < count; i++) {
        if (operations[i].is_write || i == one || i == other) {
            kept[kept_count++] = operations[i];
        }
    }
    register_judge(kept, kept_count, 0, CONFIGURATIONS_MAX, &verdict);
    free(kept);
    return verdict.outcome != REGISTER_NOT_LINEARIZABLE;
}

/* Each delete writes the initial value again, and the judge names no newer operation if only its search
 * refutes such a history. Returns the last read that ended before the wrong one began, and that alone
 * contradicts it; or REGISTER_NONE. */
static size_t find_contradicted_read(const struct register_operation *operations, size_t count, size_t wrong)
{
    if (!fits_with_reads(operations, count, wrong, wrong)) {
        return REGISTER_NONE;
    }
    for (size_t i = wrong; i-- > 0;) {
        bool is_earlier_read = !operations[i].is_write && operations[i].completed < operations[wrong].invoked;
        if (is_earlier_read && operations[i].value != operations[wrong].value &&
            fits_with_reads(operations, count, i, i) && !fits_with_reads(operations, count, i, wrong)) {
            return i;
        }
    }
    return REGISTER_NONE;
}

static enum register_outcome judge_key(const struct call *calls, size_t count, const struct symbol *key,
                                       struct buffer *why, struct run_proof *proof)
{
    struct register_operation *operations = memory_new(count * sizeof *operations);
    size_t *origins = memory_new(count * sizeof *origins);
    struct register_verdict verdict;
    size_t used = 0;

    for (size_t i = 0; i < count; i++) {
        const struct register_operation *operation = &calls[i].operation;
        if (calls[i].key == key && (operation->is_write || operation->completed != REGISTER_NEVER)) {
            origins[used] = i;
            operations[used] = *operation;
            operations[used++].value = number_of(calls, calls[i].value);
        }
    }
    register_judge(operations, used, 0, CONFIGURATIONS_MAX, &verdict);
    if (verdict.outcome == REGISTER_NOT_LINEARIZABLE) {
        assert(verdict.read < used);
        const struct call *read = &calls[origins[verdict.read]];
        add_to_proof(proof, read);
        size_t newer = verdict.newer_ended;
        if (newer == REGISTER_NONE) {
            newer = find_contradicted_read(operations, used, verdict.read);
        }
        if (newer != REGISTER_NONE) {
            explain_stale_read(read, &calls[origins[newer]], why);
            add_to_proof(proof, &calls[origins[newer]]);
        } else {
            buffer_add_format(why, _("%s reads %s, which fits no order of the operations"),
                              node_name(read->node), read->value->string);
        }
    }
    free(operations);
    free(origins);
    return verdict.outcome;
}

/* The reason is that of the first matching, in which each node answers its oldest request first. */
static bool judge_matching(struct matching *matching)
{
    const struct call *calls = matching->calls;
    struct buffer later_why = {};
    struct run_proof later_proof = {};
    bool is_first = matching->tried++ == 0;
    struct buffer *why = is_first ? matching->why : &later_why;
    struct run_proof *proof = is_first ? matching->proof : &later_proof;
    bool holds = true;

    matching->has_given_up = false;
    for (size_t i = 0; holds && i < matching->count; i++) {
        size_t first = 0;
        while (calls[first].key != calls[i].key) {
            first++;
        }
        if (first == i) {
            enum register_outcome outcome = judge_key(calls, matching->count, calls[i].key, why, proof);
            holds = outcome != REGISTER_NOT_LINEARIZABLE;
            matching->has_given_up |= outcome == REGISTER_GAVE_UP;
        }
    }
    buffer_free(&later_why);
    return holds;
}

static bool may_be_answered(const struct call *call, const struct observation *answer, uint32_t time)
{
    bool is_open = call->node == answer->node && call->operation.invoked < time && time < call->lost_at &&
                   call->operation.completed == REGISTER_NEVER;

    if (!is_open || is_null(call->id)) {
        return is_open;
    }
    const struct symbol *id = member_of(answer, "id");
    return is_null(id) || id == call->id;
}

/* An answer need not name its request, and a node may have several open ones. Returns true if the answers
 * from `time` on can be matched to requests so that the run is linearizable, or if the search gives up. */
static bool match_answers(struct matching *matching, uint32_t time)
{
    for (; time < matching->observations->count; time++) {
        const struct observation *item = &matching->observations->items[time];
        bool has_request = false;
        for (size_t i = 0; is_output(item, "answer") && i < matching->count; i++) {
            struct call *call = &matching->calls[i];
            if (!may_be_answered(call, item, time)) {
                continue;
            }
            has_request = true;
            call->operation.completed = time;
            call->value = call->operation.is_write ? call->value : member_of(item, "value");
            matching->has_given_up = matching->tried == MATCHINGS_MAX;
            if (matching->has_given_up || match_answers(matching, time + 1)) {
                return true;
            }
            call->operation.completed = REGISTER_NEVER;
        }
        if (has_request) {
            return false;
        }
    }
    return judge_matching(matching);
}

static enum order_outcome judge_calls(const struct observations *observations, struct buffer *why,
                                      struct run_proof *proof)
{
    struct matching matching = {observations, memory_new(observations->count * sizeof(struct call)),
                                .why = why, .proof = proof};

    collect_calls(&matching);
    bool may_hold = match_answers(&matching, 0);
    free(matching.calls);
    if (!may_hold) {
        return ORDER_IS_BROKEN;
    }
    return matching.has_given_up ? ORDER_IS_UNDECIDED : ORDER_HOLDS;
}

enum order_outcome orders_judge(enum decider order, const struct observations *observations,
                                struct buffer *why, struct run_proof *proof)
{
    assert(order != BY_CHECKER && order != BY_ENGINE);
    if (order == BY_LINEARIZABLE) {
        return judge_calls(observations, why, proof);
    }
    return judge_deliveries(order, observations, why) ? ORDER_HOLDS : ORDER_IS_BROKEN;
}
