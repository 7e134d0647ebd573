#include "lab/plan/run_level.h"

#include "common/base/words.h"
#include "lab/plan/short_program.h"

#define BIT(promise) (1U << PROMISE_##promise)
#define EXACTLY_ONCE (BIT(DELIVERY) | BIT(NO_DUPLICATES) | BIT(NO_CREATION))
#define ONE_ORDER    (EXACTLY_ONCE | BIT(TOTAL) | BIT(CONVERGENCE))

static const struct run_level levels[] = {
    {"order", "parte1 parte2 parte3 parte4", N_("all nodes delivered the same commands in the same order"),
     ONE_ORDER, .delay = "0-100", .operations = 90, .rate = 100, .races = true},
    {"reliable", "parte1", N_("every node delivered every command exactly once"), EXACTLY_ONCE, .loss = "0.2",
     .duplicate = "0.2", .operations = 60, .rate = 100, .patience_s = 20},
    {"fifo", "parte1", N_("every node delivered each sender's commands in their order"),
     EXACTLY_ONCE | BIT(FIFO), .delay = "0-300", .operations = 90, .rate = 100},
    {"causal", "parte1 parte2", N_("every node delivered each command after its causes"),
     EXACTLY_ONCE | BIT(FIFO) | BIT(CAUSAL), .delay = "0-300", .operations = 90, .rate = 30, .races = true},
    {"takeover", "parte4", N_("the survivors agree, and accept writes again"), ONE_ORDER, .delay = "0-20",
     .operations = 60, .rate = 10, .is_takeover = true},
};

static bool is_of_part(const struct run_level *level, const char *part)
{
    return text_is_one_of(text_of(short_model_of(part)), level->parts);
}

const struct run_level *run_level_find(const char *part, struct text name)
{
    for (const struct run_level *level = levels; level < levels + COUNT_OF(levels); level++) {
        if (is_of_part(level, part) && text_is_caseless(name, level->name)) {
            return level;
        }
    }
    return nullptr;
}

unsigned run_level_add_names(const char *part, struct buffer *out)
{
    unsigned count = 0;

    for (const struct run_level *level = levels; level < levels + COUNT_OF(levels); level++) {
        if (is_of_part(level, part)) {
            buffer_add_format(out, "%s%s", count++ > 0 ? ", " : "", level->name);
        }
    }
    return count;
}
