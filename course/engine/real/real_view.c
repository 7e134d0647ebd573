#include "course/engine/real/real_view.h"

#include "common/base/words.h"
#include "common/json/json.h"
#include "common/memory.h"
#include "course/engine/base/body.h"
#include "course/engine/program/reaction.h"

#include <stdlib.h>

#define ERROR_PARTS 4 /* "error", the text, the place, the text in Portuguese */

static bool is_evidence(const struct exercise *exercise, const struct symbol *type)
{
    for (int i = 0; i < exercise->guarantee_count; i++) {
        if (exercise->guarantees[i].evidence == type) {
            return true;
        }
    }
    return false;
}

static bool has_several_solutions(const struct real_run *run)
{
    for (int node = 1; node < run->conditions.size; node++) {
        if (run->setup->solutions[node] != run->setup->solutions[0]) {
            return true;
        }
    }
    return false;
}

/* The checker does not get optional outputs in two cases. A student's own program may print one after the
 * message that its step causes, so their order across nodes means nothing. And a checker expects them from
 * all nodes or from none, but different solutions may differ in that. It then gets only those that a
 * guarantee needs as evidence. */
bool real_view_has_output(const struct real_run *run, const struct real_event *output)
{
    const struct exercise *exercise = run->setup->exercise;
    const struct exercise_output *declared = exercise_find_output(exercise, output->type);

    if (declared == nullptr || !declared->is_optional) {
        return declared != nullptr;
    }
    return !run->setup->options->has_program &&
           (!has_several_solutions(run) || is_evidence(exercise, output->type));
}

static void word_error(struct buffer *out, const struct real_event *event)
{
    struct text parts[ERROR_PARTS] = {};

    body_items(symbol_text(event->body), parts, ERROR_PARTS);
    const struct symbol *english = body_string(parts[1]);
    const struct symbol *place = body_string(parts[2]);
    const struct symbol *portuguese = parts[3].bytes != nullptr ? body_string(parts[3]) : english;
    buffer_add_format(out,
                      "%s: ", place != nullptr && place->length > 0 ? place->string : node_name(event->node));
    if (strcmp(english->string, NODE_TOO_LARGE) == 0) {
        buffer_add_string(out, _("one step sends, saves and prints more than the limit of 1 MiB"));
    } else if (text_is(parts[0], "\"forbidden\"")) {
        buffer_add_format(out, _("a node must not use: %s. lab try names the remedy"), english->string);
    } else {
        buffer_add_string(out, wording_choose((struct wording){english->string, portuguese->string}));
    }
}

static void word_bad_output(struct buffer *out, const struct real_run *run, const struct real_event *event)
{
    const struct exercise *exercise = run->setup->exercise;
    const struct exercise_output *declared = exercise_find_output(exercise, event->type);
    const char *node = node_name(event->node);

    if (declared == nullptr && !run->setup->options->has_program) {
        buffer_add_format(out, _("%s outputs \"%s\", but the exercise knows only these outputs: "), node,
                          event->type->string);
        for (int i = 0; i < exercise->output_count; i++) {
            buffer_add_format(out, "%s%s", i > 0 ? ", " : "", exercise->outputs[i].type->string);
        }
    }
    if (declared == nullptr || !real_view_has_output(run, event)) {
        return;
    }
    for (int i = 0; i < declared->field_count; i++) {
        if (body_member(symbol_text(event->body), declared->fields[i]).bytes == nullptr) {
            buffer_add_format(out, _("%s outputs \"%s\" without the field \"%s\""), node, event->type->string,
                              declared->fields[i]);
            return;
        }
    }
}

const char *real_view_error(const struct real_run *run, const struct real_event *event)
{
    struct buffer why = {};

    if (event->kind == REAL_ERROR) {
        word_error(&why, event);
    } else if (event->kind == REAL_OUTPUT) {
        word_bad_output(&why, run, event);
    }
    return why.length > 0 ? symbol_take(&why)->string : nullptr;
}

bool real_view_has_lasting_partition(const struct real_run *run)
{
    const struct schedule *schedule = &run->setup->options->schedule;

    return run->level->has_partition && schedule->count > 0 &&
           schedule->events[schedule->count - 1].action == SCHEDULE_HEAL;
}

static void observe(struct real_view *view, const struct real_run *run, size_t origin,
                    struct observation item)
{
    if (run->level->has_true_time) {
        item.true_ms = run->stage.events[origin].true_ms;
        view->last_true_ms = item.true_ms > view->last_true_ms ? item.true_ms : view->last_true_ms;
    }
    observations_add(&view->observations, item);
    *memory_add(view->origins, view->origin_count, view->origin_capacity) = origin;
}

/* The checker expects the smaller side to be the one that is cut off. */
static void observe_side(struct real_view *view, const struct real_run *run, size_t origin,
                         enum observation_kind kind)
{
    struct text names[REAL_NODES_MAX];
    int count = body_items(symbol_text(run->stage.events[origin].body), names, REAL_NODES_MAX);
    unsigned side = 0;

    for (int i = 0; i < count; i++) {
        side |= BIT_OF(real_node_find(symbol_text(body_string(names[i]))));
    }
    for (int node = 0; node < run->conditions.size; node++) {
        if (has_bit(side, node) == (2 * count <= run->conditions.size)) {
            observe(view, run, origin, (struct observation){kind, node});
        }
    }
}

/* The number of partitions before the one that the checker sees; -1 if it sees none. */
static int count_unseen_partitions(const struct real_run *run)
{
    const struct schedule *schedule = &run->setup->options->schedule;
    int count = -1;

    for (size_t i = 0; real_view_has_lasting_partition(run) && i < schedule->count; i++) {
        count += schedule->events[i].action == SCHEDULE_PARTITION;
    }
    return count;
}

static void observe_exchange(struct real_view *view, const struct real_run *run,
                             const struct real_event *event)
{
    bool is_arrival = event->kind == REAL_RECEIVE;

    observations_add_exchange(&view->observations,
                              (struct exchange){is_arrival, (int8_t)event->node, (int8_t)event->peer,
                                                (uint32_t)event->message,
                                                .body = is_arrival ? nullptr : event->body,
                                                .true_ms = run->level->has_true_time ? event->true_ms : 0});
}

static void observe_event(struct real_view *view, const struct real_run *run, size_t origin)
{
    const struct real_event *event = &run->stage.events[origin];
    struct observation item = {.node = event->node, .type = event->type, .body = event->body};

    if (event->kind == REAL_START) {
        item.kind = OBSERVED_START;
    } else if (event->kind == REAL_REQUEST) {
        item.kind = OBSERVED_REQUEST;
    } else if (event->kind == REAL_FINALLY) {
        item.kind = OBSERVED_FINALLY;
    } else if (event->kind == REAL_CRASH) {
        item.kind = OBSERVED_CRASH;
    } else if (event->kind == REAL_OUTPUT && real_view_has_output(run, event)) {
        item.kind = OBSERVED_OUTPUT;
    } else {
        return;
    }
    observe(view, run, origin, item);
}

/* The first event of each node is its start, and the checker expects all of these first. A step of another
 * node cannot depend on a start that comes later, so the starts may move forward. */
static size_t find_first_start(const struct real_run *run, int node)
{
    size_t at = 0;

    while (at < run->count &&
           (run->stage.events[at].kind != REAL_START || run->stage.events[at].node != node)) {
        at++;
    }
    return at;
}

static void observe_beginning(struct real_view *view, const struct real_run *run)
{
    struct buffer level = {};

    json_add_string(&level, "{\"name\":", text_of(run->level->key));
    buffer_add_char(&level, '}');
    observe(view, run, 0, (struct observation){OBSERVED_LEVEL, -1, .body = symbol_take(&level)});
    for (int node = 0; node < run->conditions.size; node++) {
        if (find_first_start(run, node) < run->count) {
            observe_event(view, run, find_first_start(run, node));
        }
    }
}

void real_view_make(struct real_view *view, const struct real_run *run)
{
    int unseen_partitions = count_unseen_partitions(run);
    bool is_cut = false;
    unsigned down = 0;

    *view = (struct real_view){};
    if (!run->setup->options->has_program) {
        traffic_begin(&view->observations.traffic, run->level, run->clock_leads_ms, run->conditions.size);
    }
    if (run->count > 0) {
        observe_beginning(view, run);
    }
    for (size_t at = 0; at < run->count && view->error == nullptr; at++) {
        const struct real_event *event = &run->stage.events[at];
        view->error = real_view_error(run, event);
        if (view->error != nullptr) {
            view->error_origin = at;
        } else if (event->kind == REAL_PARTITION && unseen_partitions-- == 0) {
            observe_side(view, run, at, OBSERVED_CUT_OFF);
            is_cut = true;
        } else if (event->kind == REAL_HEAL && is_cut) {
            observe_side(view, run, at, OBSERVED_RECONNECT);
        } else if (event->kind == REAL_RECEIVE && has_bit(down, event->peer)) {
            view->settled = view->observations.count;
        } else if (event->kind != REAL_START || has_bit(down, event->node)) {
            observe_event(view, run, at);
        }
        if (event->kind == REAL_SEND || event->kind == REAL_RECEIVE) {
            observe_exchange(view, run, event);
        } else if (event->kind == REAL_CRASH) {
            down |= BIT_OF(event->node);
        } else if (event->kind == REAL_START) {
            down &= ~BIT_OF(event->node);
        }
    }
}

/* Until each node has started, the checker would not know them all. */
static bool can_be_judged(const struct real_run *run, const struct observations *observations)
{
    size_t size = (size_t)run->conditions.size;

    return observations->items != nullptr && observations->count > size &&
           observations->items[size].kind == OBSERVED_START;
}

void real_view_judge_prefix(const struct real_run *run, const struct observations *observations, size_t count,
                            struct ruling *ruling)
{
    struct observations prefix = {.items = observations->items,
                                  .count = count,
                                  .traffic = observations->traffic};

    *ruling = (struct ruling){};
    if (can_be_judged(run, &prefix)) {
        checker_explain(run->setup->checker, &prefix, ruling);
    }
    ruling->broken &= run->level->demanded & ~exercise_progress(run->setup->exercise);
}

void real_view_judge_end(struct real_view *view, const struct real_run *run, bool is_troubled,
                         struct ruling *ruling)
{
    struct buffer body = {};

    buffer_add_format(&body, "{\"troubled\":%s", is_troubled ? "true" : "false");
    if (run->level->within_ms > 0 && view->settled > 0) {
        json_add_int(&body, ",\"settled\":", (int64_t)view->settled - 1);
    }
    buffer_add_char(&body, '}');
    struct observation end = {OBSERVED_END, -1, .body = symbol_take(&body), .true_ms = view->last_true_ms};
    observations_add(&view->observations, end);
    checker_explain(run->setup->checker, &view->observations, ruling);
    view->observations.count--;
    ruling->broken &= run->level->demanded;
}

void real_view_free(struct real_view *view)
{
    free(view->observations.items);
    free(view->observations.traffic.items);
    free(view->origins);
}

struct real_standing real_view_standing(const struct real_run *run)
{
    struct real_view view;
    struct ruling so_far;
    struct ruling at_end;

    real_view_make(&view, run);
    real_view_judge_prefix(run, &view.observations, view.observations.count, &so_far);
    real_view_judge_end(&view, run, true, &at_end);
    real_view_free(&view);
    return (struct real_standing){so_far.broken == 0, (at_end.broken & ~so_far.broken) == 0};
}
