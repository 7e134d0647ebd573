#include "course/engine/program/reaction.h"

#include "common/json/json_scan.h"
#include "common/memory.h"
#include "course/engine/base/body.h"
#include "course/engine/base/table.h"
#include "course/engine/exercise/exercise.h"

#include <stdlib.h>

#define PARTS_MAX 5 /* of an action, with its name */

static const struct {
    const char *name;
    int least, most; /* parts */
} forms[] = {
    [NODE_SENDS] = {"\"send\"", 3, 3},           [NODE_SAVES] = {"\"save\"", 3, 3},
    [NODE_OUTPUTS] = {"\"output\"", 2, 2},       [NODE_SETS_TIMER] = {"\"timer\"", 3, 5},
    [NODE_CANCELS_TIMER] = {"\"cancel\"", 2, 2}, [NODE_PRINTS] = {"\"print\"", 2, 2},
    [NODE_FAILS] = {"\"error\"", 2, 4},          [NODE_FORBIDDEN] = {"\"forbidden\"", 2, 3},
    [NODE_STUCK] = {"\"stuck\"", 1, 2},          [NODE_RUNS_LINE] = {"\"line\"", 2, 2},
};

/* Students also name timers, keys and types by numbers. The name is then the JSON text. */
static const struct symbol *name_of(struct text json)
{
    const struct symbol *name = body_string(json);

    return name != nullptr || json.bytes == nullptr ? name : symbol_of(json);
}

/* Drops a fraction, and brings the time into the range of timers. */
static bool read_ms(struct text json, int *ms)
{
    char digits[32];
    char *end;

    text_copy(digits, sizeof digits, json);
    double value = strtod(digits, &end);
    if (value < 0) {
        value = 0;
    }
    *ms = value > TIMER_MS_MAX ? TIMER_MS_MAX : (int)value;
    return end > digits;
}

/* A short time may come with the line that sets it, as in ["timer",NAME,0.5,0.5,"raft.go:12"]. The lab names
 * that line if the time seems to be in seconds. */
static bool read_timer(struct node_action *action, const struct text *parts, int count)
{
    struct text longer = parts[count > 3 ? 3 : 2];

    if (!read_ms(parts[2], &action->low_ms) || !read_ms(longer, &action->high_ms)) {
        return false;
    }
    action->target = body_string(parts[4]);
    action->written_ms = action->target != nullptr ? symbol_of(longer) : nullptr;
    if (action->high_ms < action->low_ms) {
        action->high_ms = action->low_ms;
    }
    return true;
}

static void read_body(struct node_action *action, struct text json)
{
    action->body = symbol_of(json);
    action->name = name_of(body_member(json, "type"));
}

static bool read_action(struct node_action *action, const struct text *parts, int count)
{
    size_t kind = 0;

    while (kind < COUNT_OF(forms) && !text_is(parts[0], forms[kind].name)) {
        kind++;
    }
    if (kind == COUNT_OF(forms) || count < forms[kind].least || count > forms[kind].most) {
        return false;
    }
    *action = (struct node_action){.kind = kind};
    switch (action->kind) {
    case NODE_SENDS:
        action->target = name_of(parts[1]);
        action->to = node_find(symbol_text(action->target));
        read_body(action, parts[2]);
        return true;
    case NODE_OUTPUTS:
        read_body(action, parts[1]);
        return true;
    case NODE_SAVES:
        action->name = name_of(parts[1]);
        action->body = symbol_of(parts[2]);
        return true;
    case NODE_SETS_TIMER:
        action->name = name_of(parts[1]);
        action->body = symbol_of(parts[1]);
        return read_timer(action, parts, count);
    case NODE_STUCK:
        action->target = body_string(parts[1]);
        return true;
    default:
        action->name = name_of(parts[1]);
        action->target = body_string(parts[2]);
        action->portuguese = body_string(parts[3]);
        return true;
    }
}

/* Prints and errors may contain addresses, which differ each time. */
static uint64_t digest_of(const struct node_action *action, struct text json)
{
    if (action->kind == NODE_PRINTS) {
        return 0;
    }
    return action->kind == NODE_FAILS ? 1 : symbol_hash_of(json);
}

/* Reads one item of an answer: an action, or a mark. */
static bool read_item(struct reaction *reaction, struct text json)
{
    struct text parts[PARTS_MAX] = {};
    int count = body_items(json, parts, PARTS_MAX);
    struct node_action *action = &reaction->actions[reaction->count];

    if (count == 1 && text_is(parts[0], "\"clock\"")) {
        reaction->has_clock_mark = reaction->reads_clock = true;
    } else if (count == 1 && text_is(parts[0], "\"random\"")) {
        reaction->draws_random = true;
    } else if (count == 1 && text_is(parts[0], "\"more\"")) {
        reaction->has_more = true;
    } else if (read_action(action, parts, count)) {
        reaction->count++;
        reaction->digest += digest_of(action, json);
    } else {
        return false;
    }
    return true;
}

struct reaction *reaction_parse(struct text answer, struct text *wrong)
{
    int count = text_is_utf8(answer) ? body_items(answer, nullptr, 0) : -1;
    struct json_scan scan = json_scan_of(answer);

    *wrong = answer;
    if (count < 0) {
        return nullptr;
    }
    struct reaction *reaction = memory_new(sizeof *reaction + (size_t)count * sizeof *reaction->actions);
    *reaction = (struct reaction){};
    json_scan_enter(&scan, '[');
    while (json_scan_item(&scan) && json_scan_skip(&scan, wrong)) {
        if (!read_item(reaction, *wrong)) {
            free(reaction);
            return nullptr;
        }
    }
    return reaction;
}
