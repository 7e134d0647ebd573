#include "course/engine/world/step_kind.h"

#include "course/engine/base/table.h"

#define FNV_PRIME UINT64_C(0x100000001b3)

static uint64_t add_without_digits(uint64_t hash, const struct symbol *json)
{
    for (const char *c = json->string; c < json->string + json->length; c++) {
        if (*c < '0' || *c > '9') {
            hash = (hash ^ (unsigned char)*c) * FNV_PRIME;
        }
    }
    return hash;
}

uint64_t step_kind(const struct move *move, const struct reaction *reaction)
{
    uint64_t kind = hash_add(move->name, move->kind);

    for (size_t i = 0; reaction != nullptr && i < reaction->count; i++) {
        const struct node_action *action = &reaction->actions[i];
        if (action->kind == NODE_SENDS || action->kind == NODE_OUTPUTS) {
            kind = add_without_digits(hash_add(kind, action->kind), action->body);
        } else if (action->kind != NODE_PRINTS) {
            kind = hash_add(hash_add(kind, action->kind), symbol_hash(action->name));
        }
    }
    return kind | 1;
}
