#include "course/engine/search/situation.h"

#include "common/json/json_scan.h"

/* ---- facts ---- */

static const struct shape *shape_of_body(struct situations *situations, const struct node_action *action)
{
    return shape_of(situations->shapes, symbol_text(action->body), action->body->hash);
}

static void outdate_all(struct situations *situations)
{
    situations->outdated = BIT_OF(situations->fact_count) - 1;
}

static void set_fact(struct situations *situations, uint64_t name, int node, const struct shape *value)
{
    int at = 0;

    while (at < situations->fact_count && situations->facts[at].name != name) {
        at++;
    }
    if (at == FACTS_MAX) {
        return;
    }
    if (at == situations->fact_count) {
        situations->facts[situations->fact_count++] = (struct fact){name};
    }
    if (situations->facts[at].values[node] != value) {
        situations->facts[at].values[node] = value;
        situations->outdated |= BIT_OF(at);
    }
}

/* Many solutions save one object with all their variables. Each of its members is a fact. */
static void follow_save(struct situations *situations, int node, const struct node_action *save)
{
    struct json_scan scan = json_scan_of(symbol_text(save->body));
    struct text name;
    struct text value;

    if (save->body->string[0] != '{') {
        set_fact(situations, save->name->hash, node, shape_of_body(situations, save));
        return;
    }
    json_scan_enter(&scan, '{');
    while (json_scan_member(&scan, &name) && json_scan_skip(&scan, &value)) {
        set_fact(situations, hash_add(save->name->hash, symbol_hash_of(name)), node,
                 shape_of(situations->shapes, value, symbol_hash_of(value)));
    }
}

static void follow_output(struct situations *situations, const struct world *world, int node,
                          const struct node_action *output)
{
    if (!exercise_is_optional(world->harness->exercise, output->name)) {
        situations->outputs[node] = shape_of_body(situations, output);
        outdate_all(situations);
        situations->has_spoken = true;
    }
}

void situations_begin(struct situations *situations, struct table *shapes)
{
    situations->shapes = shapes;
    situations->has_spoken = false;
    situations->fact_count = 0;
    situations->has_forgotten = false;
    situations->outdated = 0;
    memset(situations->outputs, 0, sizeof situations->outputs);
}

void situations_follow(struct situations *situations, const struct world *world)
{
    const struct move *move = &world->trace.moves[world->trace.count - 1];
    unsigned visible = 0;

    situations->has_spoken = false;
    for (size_t i = 0; world->reaction != nullptr && i < world->reaction->count; i++) {
        const struct node_action *action = &world->reaction->actions[i];
        visible += node_action_is_visible(action);
        if (move->crash_point > 0 && visible > move->crash_point) {
            return;
        }
        if (action->kind == NODE_SAVES) {
            follow_save(situations, move->node, action);
        } else if (action->kind == NODE_OUTPUTS) {
            follow_output(situations, world, move->node, action);
        }
    }
}

void situations_mark_forgetting(struct situations *situations)
{
    situations->has_forgotten = true;
    outdate_all(situations);
}

/* ---- conflicts ---- */

/* True if the values of two requests compete for one position of the fact. */
static bool is_contested(const struct fact *fact, int size)
{
    unsigned requests[TOKENS_MAX] = {}; /* for each position, those whose value a node has there */

    for (int node = 0; node < size; node++) {
        const struct shape *shape = fact->values[node];
        for (int i = 0; shape != nullptr && i < shape->count; i++) {
            requests[i] |= token_requests(shape->tokens[i]);
            if (__builtin_popcount(requests[i]) > 1) {
                return true;
            }
        }
    }
    return false;
}

static bool find_conflict(const struct situations *situations, int size)
{
    for (int at = 0; at < situations->fact_count; at++) {
        if (is_contested(&situations->facts[at], size)) {
            return true;
        }
    }
    return false;
}

/* ---- situations ---- */

/* The distinct tokens of a situation. */
struct scale {
    struct token tokens[2 * NODES_MAX * TOKENS_MAX];
    int count;
};

static void add_to_scale(struct scale *scale, const struct shape *shape, bool with_numbers)
{
    for (int i = 0; shape != nullptr && i < shape->count; i++) {
        const struct token *token = &shape->tokens[i];
        bool is_known = token->is_number && !with_numbers;
        for (int at = 0; !is_known && at < scale->count; at++) {
            is_known =
                scale->tokens[at].is_number == token->is_number && scale->tokens[at].value == token->value;
        }
        if (!is_known) {
            scale->tokens[scale->count++] = *token;
        }
    }
}

/* Hashes a shape with the rank of each token among those of its kind. */
static uint64_t hash_ranks(const struct scale *scale, const struct shape *shape, bool with_numbers)
{
    uint64_t hash = shape != nullptr ? shape->hash : 0;

    for (int i = 0; shape != nullptr && i < shape->count; i++) {
        const struct token *token = &shape->tokens[i];
        unsigned rank = 0;
        for (int at = 0; (with_numbers || !token->is_number) && at < scale->count; at++) {
            rank += scale->tokens[at].is_number == token->is_number && scale->tokens[at].value < token->value;
        }
        hash = hash_add(hash, rank);
    }
    return hash;
}

/* Describes one fact of all nodes. A sum does not depend on the order of the nodes. The numbers in outputs do
 * not count, because they would multiply the situations. */
static struct situation describe(const struct situations *situations, const struct fact *fact, int size,
                                 bool has_conflict)
{
    struct situation situation = {.has_forgotten = situations->has_forgotten, .has_conflict = has_conflict};
    struct scale scale;

    scale.count = 0;
    for (int node = 0; node < size; node++) {
        add_to_scale(&scale, fact->values[node], true);
        add_to_scale(&scale, situations->outputs[node], false);
    }
    for (int node = 0; node < size; node++) {
        situation.hash += hash_add(hash_ranks(&scale, fact->values[node], true),
                                   hash_ranks(&scale, situations->outputs[node], false));
    }
    situation.hash = hash_add(situation.hash, fact->name);
    situation.hash = hash_add(hash_add(situation.hash, situation.has_forgotten), has_conflict);
    situation.size = (unsigned)scale.count;
    return situation;
}

void situations_update(struct situations *situations, const struct world *world)
{
    int size = world->trace.size;

    situations->changed_count = 0;
    if (situations->outdated == 0) {
        return;
    }
    bool conflict = find_conflict(situations, size);
    for (int at = 0; at < situations->fact_count; at++) {
        if (has_bit(situations->outdated, at)) {
            situations->changed[situations->changed_count++] =
                describe(situations, &situations->facts[at], size, conflict);
        }
    }
    situations->outdated = 0;
}
