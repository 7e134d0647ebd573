/* The guarantees that a run has broken, and the words for a node's faults. */
#include "course/engine/world/world.h"

#include "common/base/words.h"
#include "course/engine/base/body.h"
#include "course/engine/world/world_clock.h"

#define TEXT_COLUMNS 300

#define SECONDS_LIKELY_BELOW 10

/* A run that has stopped early owes no progress. */
static bool has_end(const struct world *world)
{
    return world->is_calm && world->fault.kind == FAULT_NONE;
}

/* "settled" is an index into the events without the level. Only checkers that rely on time-outs need it, and
 * elsewhere it would make equal runs differ. */
static const struct symbol *end_of(const struct world *world)
{
    struct buffer body = {};

    buffer_add_format(&body, "{\"troubled\":%s", world->had_faults ? "true" : "false");
    if (world->level->within_ms > 0 && world->settled > 0) {
        buffer_add_format(&body, ",\"settled\":%zu", world->settled - 1);
    }
    buffer_add_char(&body, '}');
    return symbol_take(&body);
}

/* The checker sees an end after each round of the calm ending, and never an earlier one. The result borrows
 * the world's array. */
static struct observations observations_of(struct world *world)
{
    struct observations *own = &world->observations;
    struct observations before = *own;

    if (has_end(world)) {
        observations_add(own, (struct observation){OBSERVED_END, -1, .body = end_of(world),
                                                   .true_ms = world_true_time(world)});
    }
    struct observations with_end = *own;
    own->count = before.count;
    own->hash = before.hash;
    return with_end;
}

static unsigned keep_relevant(const struct world *world, unsigned broken)
{
    if (harness_has_fatal_error(world->harness)) {
        return 0;
    }
    if (!has_end(world)) {
        broken &= ~exercise_progress(world->harness->exercise);
    }
    if (world->fault.kind != FAULT_NONE) {
        broken |= BIT_OF(NO_ERROR);
    }
    return broken;
}

/* Such a run has neither passed nor failed, so the program gets no verdict. */
static void refuse_undecided(struct world *world)
{
    error_set(
        fatal_error_blame(&world->harness->fatal_error, BLAME_EXERCISE), ERROR_TOO_LONG,
        "no verdict: a run at the level %.40s has so many open requests that the search for their order "
        "gave up",
        world->level->key);
}

unsigned world_judge(struct world *world)
{
    struct observations observations = observations_of(world);
    struct brief_ruling ruling = harness_judge(world->harness, &observations);
    unsigned broken = keep_relevant(world, ruling.broken);

    bool has_failed = (broken & world->level->demanded) != 0;
    if (!has_failed && (ruling.undecided & world->level->demanded) != 0) {
        refuse_undecided(world);
    }
    world->broken_reported = broken & world->level->reported;
    return broken & world->level->demanded;
}

unsigned world_unmet_progress(struct world *world)
{
    bool was_calm = world->is_calm;

    world->is_calm = true;
    unsigned broken = world_judge(world);
    world->is_calm = was_calm;
    return broken & exercise_progress(world->harness->exercise);
}

unsigned world_broken_safety(struct world *world)
{
    bool was_calm = world->is_calm;

    world->is_calm = false;
    unsigned broken = world_judge(world);
    world->is_calm = was_calm;
    return broken;
}

bool world_owes_skipped_progress(struct world *world)
{
    unsigned progress = exercise_progress(world->harness->exercise);

    if (!world->level->is_gentle || (world->level->demanded & progress) != 0 || world_has_stopped(world)) {
        return false;
    }
    struct observations observations = observations_of(world);
    return (harness_judge(world->harness, &observations).broken & progress) != 0;
}

/* ---- faults ---- */

const struct node_action *world_find_seconds(const struct world *world)
{
    return world->longest_timer_ms < SECONDS_LIKELY_BELOW ? world->short_timer : nullptr;
}

static const char *word_forbidden(const struct symbol *what)
{
    static const struct {
        const char *name, *words;
    } reasons[] = {
        {"sleep", N_("a node must not sleep; set a timer, and go on when it fires")},
        {"thread", N_("a node must not use threads; the lab calls it with one event at a time")},
        {"random", N_("a node must not use random numbers; for a random time-out, give the timer two times")},
        {"clock", N_("a node must not read a clock; use a timer, or count events")},
        {"input", N_("a node must not read the keyboard; it gets requests from the lab")},
        {"exit", N_("a node must not end the program; return from the call instead")},
        {"file", N_("a node must not use files; use save and load")},
        {"network", N_("a node must not use the real network; use send")},
    };

    for (size_t i = 0; i < COUNT_OF(reasons); i++) {
        if (strcmp(what->string, reasons[i].name) == 0) {
            return _(reasons[i].words);
        }
    }
    return what->string;
}

static void word_report(struct buffer *out, const struct node_action *action)
{
    if (action->target != nullptr && action->target->length > 0) {
        buffer_add_format(out, "%s: ", action->target->string);
    }
    if (action->kind == NODE_FORBIDDEN) {
        buffer_add_string(out, word_forbidden(action->name));
    } else {
        const struct symbol *portuguese = action->portuguese != nullptr ? action->portuguese : action->name;
        buffer_add_string(out, wording_choose((struct wording){action->name->string, portuguese->string}));
    }
}

static void add_output_types(struct buffer *out, const struct exercise *exercise)
{
    for (int i = 0; i < exercise->output_count; i++) {
        buffer_add_format(out, "%s%s", i > 0 ? ", " : "", exercise->outputs[i].type->string);
    }
}

static void word_fault(struct buffer *out, const struct world *world)
{
    const struct node_action *action = world->fault.action;
    const char *node = node_name(world->fault.node);

    switch (world->fault.kind) {
    case FAULT_NO_RECEIVER:
        buffer_add_format(out, _("%s sends to \"%s\", but the nodes are node1 to %s"), node,
                          action->target->string, node_name(world->trace.size - 1));
        break;
    case FAULT_NO_TYPE:
        buffer_add_format(out, _("%s outputs %s, which has no type"), node, action->body->string);
        break;
    case FAULT_UNKNOWN_OUTPUT:
        buffer_add_format(out, _("%s outputs \"%s\", but the exercise knows only these outputs: "), node,
                          action->name->string);
        add_output_types(out, world->harness->exercise);
        break;
    case FAULT_MISSING_FIELD:
        buffer_add_format(out, _("%s outputs \"%s\" without the field \"%s\""), node, action->name->string,
                          world->fault.field);
        break;
    case FAULT_ACTIONS:
        buffer_add_format(out, _("%s exceeds the limit of %d actions in one step"), node, ACTIONS_MAX);
        break;
    case FAULT_PACKETS:
        buffer_add_format(out, _("%s exceeds the limit of %d messages under way"), node, PACKETS_MAX);
        break;
    case FAULT_TIMERS:
        buffer_add_format(out, _("%s exceeds the limit of %d timers"), node, TIMERS_MAX);
        break;
    case FAULT_KEYS:
        buffer_add_format(out, _("%s exceeds the limit of %d saved keys"), node, KEYS_MAX);
        break;
    case FAULT_OUTPUTS:
        buffer_add_format(out, _("%s exceeds the limit of %d outputs in one run"), node, OBSERVATIONS_MAX);
        break;
    default:
        word_report(out, action);
    }
}

/* Reasons contain the student's texts. */
static struct wording make_printable(struct text why)
{
    struct buffer shown = {};

    body_show_text(&shown, why, TEXT_COLUMNS);
    const char *string = symbol_take(&shown)->string;
    return (struct wording){string, string};
}

void world_explain(struct world *world, struct ruling *ruling)
{
    struct observations observations = observations_of(world);
    struct buffer why = {};

    checker_explain(&world->harness->checker, &observations, ruling);
    ruling->broken = keep_relevant(world, ruling->broken) & world->level->demanded;
    for (int i = 0; i < GUARANTEES_MAX; i++) {
        if (i == NO_ERROR && world->fault.kind != FAULT_NONE) {
            word_fault(&why, world);
            ruling->why[i] = make_printable(buffer_text(&why));
        } else if (has_bit(ruling->broken, i)) {
            ruling->why[i] = make_printable(text_of(wording_choose(ruling->why[i])));
        }
    }
    buffer_free(&why);
}
