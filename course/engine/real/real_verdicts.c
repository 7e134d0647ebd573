#include "course/engine/real/real_verdicts.h"

#include "common/base/words.h"
#include "course/engine/base/body.h"
#include "course/engine/real/other_orders.h"
#include "course/engine/real/real_clients.h"
#include "course/engine/real/real_view.h"

#define FINDING_COLUMNS 300

/* A node may wait for several timers in a row, and each of them may be late. */
#define LATE_TIMERS 4

#define ONE_DIGIT_NODES 9

/* What the events say about the run as a whole. */
struct summary {
    struct conditions conditions; /* with the faults that the options did not foretell */
    bool has_fault, has_timer;
    bool has_reaction;             /* a required output follows a request, if the level has requests */
    const struct real_event *exit; /* the first one, or nullptr */
};

static struct summary summarise(const struct real_run *run)
{
    struct summary summary = {run->conditions};
    bool is_asked = run->level->client_count == 0 && run->level->finally.type == nullptr;
    bool is_deaf = false; /* a node that does not listen may miss any message */
    bool has_message = false;

    for (const struct real_event *event = run->stage.events; event < run->stage.events + run->stage.count;
         event++) {
        is_deaf |= event->kind == REAL_DOES_NOT_LISTEN;
    }
    for (const struct real_event *event = run->stage.events; event < run->stage.events + run->count;
         event++) {
        enum real_event_kind kind = event->kind;
        has_message |= kind == REAL_SEND;
        is_asked |= kind == REAL_REQUEST || kind == REAL_FINALLY;
        summary.conditions.loses |= kind == REAL_LOSE;
        summary.conditions.crashed |= kind == REAL_CRASH ? BIT_OF(event->node) : 0;
        summary.has_fault |=
            kind == REAL_LOSE || kind == REAL_CRASH || kind == REAL_PAUSE || kind == REAL_PARTITION;
        summary.has_timer |= kind == REAL_TIMER;
        summary.has_reaction |= is_asked && kind == REAL_OUTPUT && real_view_has_output(run, event) &&
                                !exercise_is_optional(run->setup->exercise, event->type);
        if (kind == REAL_EXIT && summary.exit == nullptr) {
            summary.exit = event;
        }
    }
    summary.conditions.loses |= is_deaf && has_message;
    return summary;
}

/* ---- reasons to doubt a violation; each function returns nullptr if it has none ---- */

static const char *doubt_faults(const struct real_run *run, const struct summary *summary)
{
    const char *objection = conditions_objection(&summary->conditions, run->level);

    return objection != nullptr ? STRING_KEPT(_("the level %s assumes that %s"), run->level->key, objection)
                                : nullptr;
}

static const char *doubt_speed(const struct real_run *run)
{
    const struct stage *stage = &run->stage;
    int within_ms = run->level->within_ms;

    if (within_ms == 0) {
        return nullptr;
    }
    if (run->setup->options->has_program) {
        return STRING_KEPT(_("the lab cannot see whether your program handled each message within %d ms"),
                           within_ms);
    }
    int64_t worst_ms = stage->longest_delay_ms + LATE_TIMERS * stage->latest_timer_ms;
    if (worst_ms < within_ms) {
        return nullptr;
    }
    return STRING_KEPT(
        _("the machine may have been too slow: the level allows %d ms, and the delays add up to "
          "%d ms (%d ms for a message, and %d ms for each of %d late timers in a row)"),
        within_ms, (int)worst_ms, (int)stage->longest_delay_ms, (int)stage->latest_timer_ms, LATE_TIMERS);
}

/* A solution may rely on names that compare as their numbers do. An election ranks the nodes. */
static const char *doubt_names(const struct real_run *run)
{
    if (run->conditions.size > ONE_DIGIT_NODES && real_leader_is_named(run->setup->exercise)) {
        return _("your program may compare names as text, where node10 comes before node2");
    }
    return nullptr;
}

static const char *doubt_order(const struct real_run *run, const struct real_view *view)
{
    if (run->setup->options->has_program && other_orders_may_excuse(run, &view->observations)) {
        return _("the lab may have seen these events in another order than your program");
    }
    return nullptr;
}

static const char *doubt_end(const struct real_run *run)
{
    if (run->stage.is_at_rest && run->ending != REAL_ENDS_LATE) {
        return nullptr;
    }
    if (run->setup->options->has_program) {
        return _("the lab stopped waiting, and cannot see whether your program would still act");
    }
    return _("the lab stopped waiting while a timer or a message was pending");
}

/* ---- verdicts ---- */

static struct real_verdict accuse(const char *why, const char *doubt, size_t shown_count)
{
    const char *shown = body_shown_text(text_of(why), FINDING_COLUMNS);

    if (doubt == nullptr) {
        return (struct real_verdict){REAL_VIOLATED, shown, shown_count};
    }
    struct buffer finding = {};
    buffer_add_format(&finding, _("%s; but %s"), shown, doubt);
    return (struct real_verdict){REAL_UNKNOWN, symbol_take(&finding)->string, shown_count};
}

static int count_witnesses(const struct real_run *run, const struct symbol *type)
{
    unsigned nodes = 0;

    for (const struct real_event *event = run->stage.events; event < run->stage.events + run->count;
         event++) {
        if (event->kind == REAL_OUTPUT && event->type == type && real_view_has_output(run, event)) {
            nodes |= BIT_OF(event->node);
        }
    }
    return __builtin_popcount(nodes);
}

/* Why the run has not tested a guarantee; nullptr if it has. */
static const char *miss_evidence(const struct real_run *run, const struct summary *summary,
                                 const struct exercise_guarantee *guarantee)
{
    if (guarantee->evidence == nullptr) {
        return summary->has_reaction ? nullptr : _("not tested, because no node answered with an output");
    }
    int witnesses = count_witnesses(run, guarantee->evidence);
    if (witnesses == 0) {
        return STRING_KEPT(_("not tested, because no node output \"%s\""), guarantee->evidence->string);
    }
    if (witnesses < guarantee->witnesses) {
        return STRING_KEPT(_("not tested, because fewer than %d nodes output \"%s\""), guarantee->witnesses,
                           guarantee->evidence->string);
    }
    return nullptr;
}

/* The verdict on a guarantee to which the checker has no objection. */
static struct real_verdict acquit(const struct real_run *run, const struct summary *summary, int guarantee)
{
    if (guarantee == NO_ERROR && summary->exit != nullptr) {
        return (struct real_verdict){REAL_UNKNOWN, STRING_KEPT(_("%s has ended by itself"),
                                                               node_name(summary->exit->node))};
    }
    if (run->ending == REAL_ENDS_EARLY && run->setup->exercise->guarantees[guarantee].is_progress) {
        return (struct real_verdict){REAL_UNKNOWN, _("the run had no calm ending")};
    }
    const char *missing = guarantee != NO_ERROR
                              ? miss_evidence(run, summary, &run->setup->exercise->guarantees[guarantee])
                              : nullptr;
    if (missing != nullptr) {
        return (struct real_verdict){REAL_NOT_TRIED, missing};
    }
    return (struct real_verdict){REAL_HOLDS, ""};
}

/* A guarantee such as "abort only for a reason" is broken only if nothing troubled the run. */
static struct real_verdict judge_excuse(const struct real_run *run, const struct summary *summary,
                                        const char *why, const char *doubt)
{
    if (summary->has_fault) {
        return (struct real_verdict){REAL_NOT_TRIED, _("the faults of this run excuse the nodes")};
    }
    if (doubt == nullptr && (summary->has_timer || run->setup->options->has_program)) {
        doubt = _("a time-out on a slow machine may be the reason");
    }
    return accuse(why, doubt != nullptr ? doubt : doubt_end(run), run->count);
}

void real_verdicts_decide(const struct real_run *run, struct real_verdict verdicts[GUARANTEES_MAX])
{
    struct summary summary = summarise(run);
    struct real_view view;
    struct ruling so_far;
    struct ruling troubled = {};
    struct ruling untroubled = {};

    real_view_make(&view, run);
    real_view_judge_prefix(run, &view.observations, view.observations.count, &so_far);
    if (run->ending != REAL_ENDS_EARLY) {
        real_view_judge_end(&view, run, true, &troubled);
        real_view_judge_end(&view, run, false, &untroubled);
    }
    const char *doubt = doubt_faults(run, &summary);
    doubt = doubt != nullptr ? doubt : doubt_speed(run);
    doubt = doubt != nullptr ? doubt : doubt_names(run);
    const char *safety_doubt = doubt == nullptr && so_far.broken != 0 ? doubt_order(run, &view) : doubt;

    for (int i = 0; i < run->setup->exercise->guarantee_count; i++) {
        if (!has_bit(run->level->demanded, i)) {
            verdicts[i] =
                (struct real_verdict){REAL_NOT_TRIED,
                                      STRING_KEPT(_("the level %s does not demand it"), run->level->key)};
        } else if (run->setup->exercise->guarantees[i].decider == BY_ALGORITHM &&
                   run->setup->options->has_program) {
            verdicts[i] = (struct real_verdict){
                REAL_NOT_TRIED,
                _("the lab cannot see which messages an output of your program has waited for")};
        } else if (has_bit(so_far.broken, i)) {
            size_t failing = other_orders_first_failure(run, &view.observations, BIT_OF(i));
            verdicts[i] = accuse(wording_choose(so_far.why[i]), safety_doubt, view.origins[failing - 1] + 1);
        } else if (i == NO_ERROR && view.error != nullptr) {
            verdicts[i] = accuse(view.error, doubt, view.error_origin + 1);
        } else if (has_bit(troubled.broken, i)) {
            verdicts[i] = accuse(wording_choose(troubled.why[i]), doubt != nullptr ? doubt : doubt_end(run),
                                 run->count);
        } else if (has_bit(untroubled.broken, i)) {
            verdicts[i] = judge_excuse(run, &summary, wording_choose(untroubled.why[i]), doubt);
        } else if (has_bit(so_far.undecided, i)) {
            verdicts[i] = (struct real_verdict){
                REAL_UNKNOWN,
                _("the search for an order of the operations gave up; try a lower --ops or --rate")};
        } else {
            verdicts[i] = acquit(run, &summary, i);
        }
    }
    real_view_free(&view);
}
