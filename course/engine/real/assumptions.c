#include "course/engine/real/assumptions.h"

#include "common/base/words.h"

struct conditions conditions_of(const struct real_options *options, int size)
{
    const struct schedule *schedule = &options->schedule;
    struct conditions conditions = {
        .size = size,
        .loses = options->network.loss > 0,
        .duplicates = options->network.duplicate > 0,
        .reorders = options->network.reorder > 0,
        .has_pause = schedule_has(schedule, SCHEDULE_PAUSE),
        .has_partition = schedule_has(schedule, SCHEDULE_PARTITION),
        .delay_ms = (int)options->network.delay_max_ms,
    };

    for (const struct schedule_event *event = schedule->events; event < schedule->events + schedule->count;
         event++) {
        if (event->action == SCHEDULE_KILL) {
            int node = real_node_find(text_of(event->target));
            conditions.crashed |= node >= 0 ? BIT_OF(node) : 0;
            conditions.stops++;
        } else if (event->action == SCHEDULE_RESTART) {
            conditions.stops--;
            conditions.restarts++;
        }
        if (conditions.stops > conditions.most_down) {
            conditions.most_down = conditions.stops;
        }
    }
    return conditions;
}

static const char *object_to_network(const struct conditions *conditions, const struct exercise_level *level)
{
    if (conditions->loses && !level->loses) {
        return _("no message is lost");
    }
    if (conditions->duplicates && !level->duplicates) {
        return _("no message arrives twice");
    }
    if (conditions->reorders && level->is_fifo) {
        return _("each channel keeps its order");
    }
    bool is_held_up = conditions->has_pause || (conditions->has_partition && !level->loses);
    if (level->within_ms > 0 && (is_held_up || conditions->delay_ms > level->within_ms)) {
        return STRING_KEPT(_("each message is handled within %d ms"), level->within_ms);
    }
    return nullptr;
}

static const char *object_to_crashes(const struct conditions *conditions, const struct exercise_level *level)
{
    int crashes = conditions->restarts + (level->minority_stops ? 0 : conditions->stops);

    if (crashes > 0 && level->crashes == 0 && !level->minority_stops) {
        return _("no node crashes");
    }
    if ((conditions->crashed & level->spared) != 0) {
        return STRING_KEPT(_("%s never crashes"),
                           node_name(__builtin_ctz(conditions->crashed & level->spared)));
    }
    if (conditions->restarts > 0 && !level->may_restart) {
        return _("a crashed node stays down");
    }
    if (conditions->stops > 0 && level->must_restart && !level->minority_stops) {
        return _("a crashed node restarts");
    }
    if (level->minority_stops && 2 * conditions->stops >= conditions->size) {
        return _("a majority keeps running");
    }
    if (conditions->most_down >= conditions->size) {
        return _("the nodes are never all down");
    }
    if (crashes > level->crashes) {
        return STRING_KEPT(ngettext("a run has at most %d crash", "a run has at most %d crashes",
                                    (unsigned long)level->crashes),
                           level->crashes);
    }
    return nullptr;
}

/* An algorithm must also work with more nodes than the level lists, unless each needs a value of its own. */
static const char *object_to_size(const struct conditions *conditions, const struct exercise_level *level)
{
    if (conditions->size < level->sizes[0]) {
        return STRING_KEPT(_("there are at least %d nodes"), level->sizes[0]);
    }
    if (level->has_distinct_givens && conditions->size > level->given_count) {
        return STRING_KEPT(_("there are at most %d nodes"), level->given_count);
    }
    return nullptr;
}

static const char *object_to_faults(const struct conditions *conditions, const struct exercise_level *level)
{
    const char *objection = object_to_network(conditions, level);

    if (objection == nullptr && level->requests != REQUESTS_ANY) { /* real clients ask in bursts */
        return _("each request waits until the earlier messages have arrived");
    }
    return objection != nullptr ? objection : object_to_crashes(conditions, level);
}

const char *conditions_objection(const struct conditions *conditions, const struct exercise_level *level)
{
    const char *objection = object_to_faults(conditions, level);

    return objection != nullptr ? objection : object_to_size(conditions, level);
}

/* Each term outweighs all later ones. */
static int suitability(const struct conditions *conditions, const struct exercise_level *level)
{
    int rank = conditions->size >= level->sizes[0] && conditions->size <= level->sizes[level->size_count - 1];

    rank = 2 * rank + (conditions->size >= level->sizes[0]);
    rank = 2 * rank + (conditions->has_partition && level->has_partition);
    rank = 2 * rank + (level->client_count > 0);
    return 2 * rank + (level->finally.type != nullptr);
}

const struct exercise_level *conditions_choose_level(const struct conditions *conditions,
                                                     const struct exercise *exercise)
{
    const struct exercise_level *best = nullptr;
    const struct exercise_level *last = exercise->levels;

    for (const struct exercise_level *level = exercise->levels;
         level < exercise->levels + exercise->level_count && !level->is_challenge; level++) {
        bool is_better = best == nullptr || suitability(conditions, level) > suitability(conditions, best);
        if (!level->is_gentle && object_to_faults(conditions, level) == nullptr && is_better) {
            best = level;
        }
        last = level;
    }
    return best != nullptr ? best : last;
}

const struct exercise_level *conditions_find_level(const struct conditions *conditions,
                                                   const struct exercise *exercise)
{
    for (int i = 0; i < exercise->level_count; i++) {
        if (!exercise->levels[i].is_gentle &&
            conditions_objection(conditions, &exercise->levels[i]) == nullptr) {
            return &exercise->levels[i];
        }
    }
    return nullptr;
}
