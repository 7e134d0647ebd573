#include "course/grade/trial/defence_steps.h"

#include "common/base/random.h"
#include "course/engine/base/body.h"
#include "course/engine/program/source_code.h"

#define TRIALS_MAX 12 /* other messages, or other states, for one step */

/* An outcome is a set of kinds of actions in 64 bits. The hash of a kind chooses its bit. Two kinds may share
 * a bit, which only hides a difference between two steps. */
static uint64_t member_for(uint64_t hash)
{
    return UINT64_C(1) << hash % 64;
}

/* A refusal often has the type of a consent, as in {"type":"vote","granted":false}. */
static bool is_refusal(const struct node_action *action)
{
    return action->kind == NODE_SENDS && strstr(action->body->string, ":false") != nullptr;
}

/* A refusal is a kind of its own, and so is a second output. */
uint64_t step_outcome(const struct reaction *reaction)
{
    uint64_t outcome = 0;
    uint64_t outputs = 0;

    for (const struct node_action *at = reaction->actions; at < reaction->actions + reaction->count; at++) {
        if (node_action_is_visible(at)) {
            outcome |= member_for(random_mix(symbol_hash(at->name), 2 * (uint64_t)at->kind + is_refusal(at)));
            outputs += at->kind == NODE_OUTPUTS;
        }
    }
    return outputs > 1 ? outcome | member_for(0) : outcome;
}

static uint64_t type_of(struct node_event event)
{
    const struct symbol *type = event.kind == ON_TIMER ? event.content : nullptr;

    if (event.kind == ON_MESSAGE || event.kind == ON_REQUEST) {
        type = body_string(body_member(symbol_text(event.content), "type"));
    }
    return random_mix(symbol_hash(type), event.kind);
}

struct step step_take(struct harness *harness, int node, const struct node_state **state,
                      struct node_event event)
{
    struct step step = {node, *state, event, type_of(event)};

    step.outcome = step_outcome(host_react(&harness->host, node, state, event));
    return step;
}

size_t steps_count_alike(const struct steps *steps, const struct step *step, bool has_same_outcome)
{
    size_t count = 0;

    for (const struct step *other = steps->items; other < steps->items + steps->count; other++) {
        count += other->type == step->type && (other->outcome == step->outcome) == has_same_outcome;
    }
    return count;
}

/* Returns the reaction if it has another outcome than the step, and else nullptr. No run need have this event
 * in this state, so an exception does not count. */
static const struct reaction *find_difference(struct harness *harness, const struct step *step,
                                              const struct node_state *state, struct node_event event)
{
    const struct reaction *reaction = host_react(&harness->host, step->node, &state, event);

    for (size_t i = 0; i < reaction->count; i++) {
        if (reaction->actions[i].kind == NODE_FAILS) {
            return nullptr;
        }
    }
    return step_outcome(reaction) != step->outcome ? reaction : nullptr;
}

static bool depends_on_state(const struct steps *steps, struct harness *harness, const struct step *step)
{
    int trials = 0;

    for (size_t i = 0; i < steps->count && trials < TRIALS_MAX; i++) {
        const struct step *other = &steps->items[i];
        if (other->type == step->type && other->node == step->node) {
            trials++;
            if (find_difference(harness, step, other->state, step->event) != nullptr) {
                return true;
            }
        }
    }
    return false;
}

static size_t count_differing_bytes(const struct symbol *a, const struct symbol *b)
{
    size_t count = 0;

    for (size_t i = 0; i < a->length || i < b->length; i++) {
        count += i >= a->length || i >= b->length || a->string[i] != b->string[i];
    }
    return count;
}

/* The search for a contrast. The most similar message shows best which value decides. */
struct search {
    struct harness *harness;
    const struct step *step;
    struct contrast best;
    struct hash_set tried;
    int trials;
};

static void try_message(struct search *search, const struct symbol *message)
{
    const struct step *step = search->step;
    const struct symbol *own = step->event.content;
    const struct symbol *best = search->best.message;
    struct node_event event = step->event;

    if (search->trials == TRIALS_MAX || !hash_set_add(&search->tried, message->hash)) {
        return;
    }
    search->trials++;
    event.content = message;
    const struct reaction *reaction = find_difference(search->harness, step, step->state, event);
    if (reaction != nullptr &&
        (best == nullptr || count_differing_bytes(own, message) < count_differing_bytes(own, best))) {
        search->best = (struct contrast){message, reaction};
    }
}

/* Tries the message with each of its whole numbers lowered by 1. At a tie of two clocks, no run need have an
 * earlier time. */
static void try_lower_numbers(struct search *search)
{
    const char *json = search->step->event.content->string;
    const char *rest = json;
    int64_t number;

    for (struct text token; (token = source_take_token(&rest)).length > 0;) {
        if (strchr(":,[", token.bytes > json ? token.bytes[-1] : ' ') != nullptr &&
            text_to_int(token, 1, INT64_MAX, &number)) {
            struct buffer changed = {};
            buffer_add(&changed, json, (size_t)(token.bytes - json));
            buffer_add_int(&changed, number - 1);
            buffer_add_string(&changed, rest);
            try_message(search, symbol_take(&changed));
        }
    }
}

struct contrast steps_find_contrast(const struct steps *steps, struct harness *harness,
                                    const struct step *step)
{
    struct search search = {harness, step};

    if (step->event.kind != ON_MESSAGE) {
        return search.best;
    }
    for (const struct step *other = steps->items; other < steps->items + steps->count; other++) {
        if (other->type == step->type && other->event.sender == step->event.sender) {
            try_message(&search, other->event.content);
        }
    }
    if (search.best.message == nullptr) {
        search.trials = 0;
        try_lower_numbers(&search);
    }
    hash_set_free(&search.tried);
    bool compares = search.best.message != nullptr && depends_on_state(steps, harness, step);
    return compares ? search.best : (struct contrast){};
}
