/* The engine never sees a node's variables. So this file gives the events of the journal to new programs, one
 * for each node, and asks the page for their variables after each line of the story. */
#include "course/page/port/stepping.h"

#include "common/json/json.h"
#include "common/memory.h"
#include "course/engine/base/body.h"
#include "course/page/port/imports.h"
#include "course/page/port/news.h"
#include "course/page/port/take_over.h"

#include <stdlib.h>

struct stepper {
    const struct story *story;
    struct buffer *out;
    struct harness harness;
    const struct node_state *states[NODES_MAX];
    size_t played; /* entries of the journal */

    struct diagram_slot *slots; /* owned; one for each line that has steps */
    size_t slots_told;
};

/* ---- effects on disks and timers ---- */

static void begin_effect(struct buffer *out, const char *kind, int node)
{
    news_begin_item(out);
    json_add_string(out, "{\"kind\":", text_of(kind));
    json_add_string(out, ",\"node\":", text_of(node_name(node)));
}

static void add_shown(struct buffer *out, const char *before, const struct symbol *json)
{
    struct buffer shown = {};

    body_show(&shown, symbol_text(json));
    json_add_string(out, before, text_of(buffer_string(&shown)));
    buffer_free(&shown);
}

/* The table has one row for each name, so all effects on a key or a timer must spell it alike. */
static void add_name(struct buffer *out, const struct symbol *name)
{
    json_add_string(out, ",\"name\":", symbol_text(name));
}

static void add_action(struct buffer *out, int node, const struct node_action *action)
{
    if (action->kind == NODE_SAVES) {
        begin_effect(out, "save", node);
        add_name(out, action->name);
        add_shown(out, ",\"value\":", action->body);
    } else if (action->kind == NODE_SETS_TIMER) {
        const char *exact = STRING_OF("%d ms", action->low_ms);
        const char *interval = STRING_OF("%d–%d ms", action->low_ms, action->high_ms);
        begin_effect(out, "set", node);
        add_name(out, action->name);
        json_add_string(out, ",\"value\":", text_of(action->low_ms == action->high_ms ? exact : interval));
    } else if (action->kind == NODE_CANCELS_TIMER) {
        begin_effect(out, "cancel", node);
        add_name(out, action->name);
    } else {
        return;
    }
    buffer_add_char(out, '}');
}

static void add_effect(struct buffer *out, const struct happening *happening)
{
    bool is_move = happening->kind == HAPPENED_MOVE;
    enum move_kind move = happening->move.kind;

    if (happening->kind == HAPPENED_ACTION) {
        add_action(out, happening->node, happening->action);
        return;
    }
    if (happening->kind == HAPPENED_CRASH_POINT || (is_move && (move == MOVE_CRASH || move == MOVE_STOP))) {
        begin_effect(out, "crash", happening->node);
    } else if (is_move && move == MOVE_START) {
        begin_effect(out, "start", happening->node);
    } else if (is_move && move == MOVE_TIMER) {
        const struct symbol *name = body_string(symbol_text(happening->content));
        begin_effect(out, "cancel", happening->node);
        add_name(out, name != nullptr ? name : happening->content); /* it may be a number */
    } else {
        return;
    }
    buffer_add_char(out, '}');
}

/* ---- variables ---- */

/* Returns the set of nodes that got an event. */
static unsigned give_events(struct stepper *stepper, size_t end)
{
    unsigned nodes = 0;

    for (size_t i = stepper->played; i < end; i++) {
        const struct happening *happening = &stepper->story->journal[i];
        const struct node_state **state = &stepper->states[happening->node];
        if (happening->kind != HAPPENED_MOVE || happening->event.content == nullptr) {
            continue;
        }
        if (happening->event.kind == ON_START) {
            *state = nullptr;
        }
        host_react(&stepper->harness.host, happening->node, state, happening->event);
        nodes |= BIT_OF(happening->node);
    }
    return harness_has_fatal_error(&stepper->harness) ? 0 : nodes;
}

/* Plays the journal up to `end`, and appends a Change. */
static void add_change(struct stepper *stepper, const char *before, size_t end)
{
    struct buffer *out = stepper->out;
    unsigned nodes = give_events(stepper, end);
    const char *comma = "";

    buffer_add_format(out, "%s{\"effects\":[", before);
    for (; stepper->played < end; stepper->played++) {
        add_effect(out, &stepper->story->journal[stepper->played]);
    }
    buffer_add_string(out, "],\"nodes\":{");
    for (int node = 0; node < NODES_MAX; node++) {
        if (has_bit(nodes, node)) {
            json_add_string(out, comma, text_of(node_name(node)));
            buffer_add_char(out, ':');
            page_add_result(out, page_describe(node_name(node)));
            comma = ",";
        }
    }
    buffer_add_string(out, "}}");
}

/* ---- lines ---- */

static bool has_steps(const struct story_line *line)
{
    return line->kind == LINE_STEP || line->kind == LINE_OMISSION;
}

static void add_slot(struct buffer *out, const struct diagram_slot *slot)
{
    if (slot->id[0] != '\0') {
        json_add_string(out, ",\"slot\":{\"id\":", text_of(slot->id));
        json_add_string(out, ",\"colour\":", text_of(slot->colour));
        news_add_flag(out, ",\"isCited\":", slot->is_cited);
        buffer_add_char(out, '}');
    }
}

static void add_line(struct stepper *stepper, const struct story_line *line)
{
    static const char *const kinds[] = {[LINE_STEP] = "step",
                                        [LINE_DETAIL] = "detail",
                                        [LINE_OMISSION] = "omission",
                                        [LINE_REMARK] = "remark"};
    struct buffer *out = stepper->out;

    json_add_string(out, "{\"kind\":", text_of(kinds[line->kind]));
    json_add_string(out, ",\"text\":", text_of(line->text));
    json_add_string(out, ",\"number\":", text_of(line->number != nullptr ? line->number : ""));
    json_add_string(out, ",\"time\":", text_of(line->time != nullptr ? line->time : ""));
    if (line->kind == LINE_STEP) {
        json_add_string(out, ",\"node\":", text_of(node_name(stepper->story->journal[line->first].node)));
    }
    if (has_steps(line)) {
        add_slot(out, &stepper->slots[stepper->slots_told++]);
        add_change(stepper, ",\"before\":", line->first);
        page_record_lines(line->kind == LINE_STEP);
        add_change(stepper, ",\"during\":", line->end);
        page_record_lines(false);
        json_add_int(out, ",\"end\":", (int64_t)take_over_count(stepper->story->journal, line->end));
    }
    buffer_add_char(out, '}');
}

static void add_trace(struct buffer *out, const struct exercise *exercise, const struct story *story)
{
    struct buffer text = {};

    trace_write(&story->trace, exercise, &text);
    json_add_string(out, ",\"trace\":", buffer_text(&text));
    buffer_free(&text);
}

/* It also sets the slots. */
static void add_diagram(struct stepper *stepper)
{
    const struct story *story = stepper->story;
    struct buffer *out = stepper->out;
    struct buffer part = {};
    size_t count = 0;

    stepper->slots = memory_new_zeroed(story->part_count + 1, sizeof *stepper->slots);
    for (size_t i = 0; i < story->part_count; i++) {
        if (has_steps(&story->parts[i])) {
            stepper->slots[count++].event = story->parts[i].event;
        }
    }
    diagram_write_with_slots(&story->diagram, story->headline.bytes, stepper->slots, count, &part);
    json_add_string(out, ",\"diagram\":", buffer_text(&part));
    buffer_clear(&part);
    diagram_add_style(&part);
    json_add_string(out, ",\"style\":", buffer_text(&part));
    buffer_free(&part);
}

void stepping_add_story(struct buffer *out, const struct harness *harness, const struct story *story)
{
    const struct exercise_level *level = &harness->exercise->levels[story->trace.level];
    struct stepper *stepper = memory_new_zeroed(1, sizeof *stepper);

    stepper->story = story;
    stepper->out = out;
    harness_open(&stepper->harness, harness->exercise, harness->host.solution, HOST_APART);
    json_add_string(out, "{\"headline\":", buffer_text(&story->headline));
    news_add_flag(out, ",\"fails\":", story->is_broken);
    json_add_string(out, ",\"level\":", text_of(level->key));
    news_add_flag(out, ",\"isChallenge\":", level->is_challenge);
    json_add_int(out, ",\"nodes\":", story->trace.size);
    add_trace(out, harness->exercise, story);
    add_diagram(stepper);
    buffer_add_string(out, ",\"lines\":[");
    for (size_t i = 0; i < story->part_count; i++) {
        if (story->parts[i].kind != LINE_DRAWN) {
            news_begin_item(out);
            add_line(stepper, &story->parts[i]);
        }
    }
    add_change(stepper, "],\"rest\":", story->journal_count);
    buffer_add_char(out, '}');
    harness_close(&stepper->harness);
    free(stepper->slots);
    free(stepper);
}
