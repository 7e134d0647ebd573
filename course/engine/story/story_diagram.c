#include "course/engine/story/story_diagram.h"

#include "common/base/words.h"
#include "common/memory.h"
#include "course/engine/base/body.h"
#include "course/engine/story/citation.h"

#include <stdlib.h>

#define NOT_DRAWN SIZE_MAX

static const char *show(const struct symbol *json)
{
    struct buffer shown = {};

    body_show(&shown, symbol_text(json));
    return symbol_take(&shown)->string;
}

static bool is_action(const struct happening *happening, enum node_action_kind kind)
{
    return happening->kind == HAPPENED_ACTION && happening->action->kind == kind;
}

static bool is_arrival(const struct happening *happening)
{
    return happening->kind == HAPPENED_LOSS ||
           (happening->kind == HAPPENED_MOVE && happening->move.kind == MOVE_DELIVER);
}

static size_t arrow_of(struct story_diagram *drawing, const struct packet *packet)
{
    size_t *arrow = &drawing->arrows[packet->number];

    if (*arrow == NOT_DRAWN) {
        *arrow = diagram_send(&drawing->story->diagram, node_name(packet->from), node_name(packet->to),
                              show(packet->body));
    }
    return *arrow;
}

static void draw_arrival(struct story_diagram *drawing, const struct happening *happening)
{
    size_t arrow = arrow_of(drawing, &happening->packet);

    if (happening->kind == HAPPENED_LOSS || happening->is_missed) {
        diagram_lose(&drawing->story->diagram, arrow);
    } else {
        diagram_arrive(&drawing->story->diagram, arrow);
    }
}

void story_diagram_begin(struct story_diagram *drawing, struct story *story, struct world *world,
                         int guarantee, size_t broken_at)
{
    *drawing = (struct story_diagram){story, world, .cited = citation_find(world, guarantee, broken_at)};
    story->diagram.is_failure = story->is_broken;
    drawing->arrows = memory_new((world->packets_sent + 1) * sizeof *drawing->arrows);
    for (uint32_t i = 0; i <= world->packets_sent; i++) {
        drawing->arrows[i] = NOT_DRAWN;
    }
    for (int node = 0; node < world->trace.size; node++) {
        diagram_add_process(&story->diagram, node_name(node));
    }
}

static enum diagram_mark mark_of(const struct happening *step, size_t number)
{
    if (step->move.kind == MOVE_CRASH || (step->move.kind == MOVE_STOP && !step->is_missed)) {
        return DIAGRAM_CRASH;
    }
    if (step->move.kind == MOVE_RECONNECT) {
        return DIAGRAM_HEAL;
    }
    if (step->move.kind == MOVE_CUT_OFF) {
        return DIAGRAM_CUT;
    }
    return step->move.kind == MOVE_START && number > 0 ? DIAGRAM_RESTART : DIAGRAM_EVENT;
}

size_t story_diagram_step(struct story_diagram *drawing, const struct happening *first,
                          const struct happening *end, size_t number, const char *event)
{
    struct diagram *diagram = &drawing->story->diagram;
    const char *node = node_name(first->node);

    if (is_arrival(first)) {
        arrow_of(drawing, &first->packet);
    }
    size_t own_event = diagram_count_events(diagram);
    if (number > 0) {
        diagram_set_margin(diagram, STRING_OF("%zu", number));
    }
    if (!is_arrival(first)) {
        diagram_mark(diagram, node, mark_of(first, number), event);
    }
    for (const struct happening *at = first; at < end; at++) {
        if (is_arrival(at)) {
            draw_arrival(drawing, at);
        } else if (is_action(at, NODE_SENDS)) {
            arrow_of(drawing, &at->packet);
        } else if (is_action(at, NODE_OUTPUTS)) {
            diagram_mark(diagram, node, DIAGRAM_OUTPUT, show(at->action->body));
        } else if (at->kind == HAPPENED_CRASH_POINT) {
            diagram_mark(diagram, node, DIAGRAM_CRASH, _("CRASHES"));
        }
        if (drawing->cited[at - drawing->world->journal]) {
            diagram_cite(diagram);
        }
    }
    for (const struct happening *at = first; at < end; at++) {
        if (is_action(at, NODE_SENDS) && at->is_missed) { /* a partition drops it */
            draw_arrival(drawing, at);
        }
    }
    return own_event;
}

void story_diagram_loss(struct story_diagram *drawing, const struct happening *loss)
{
    draw_arrival(drawing, loss);
}

/* A message that was drawn must not seem to be under way, only because its arrival has no line. */
size_t story_diagram_omit(struct story_diagram *drawing, const struct happening *first,
                          const struct happening *end, const char *text)
{
    for (const struct happening *at = first; at < end; at++) {
        if (is_arrival(at) && drawing->arrows[at->packet.number] != NOT_DRAWN) {
            draw_arrival(drawing, at);
        }
    }
    size_t own_event = diagram_count_events(&drawing->story->diagram);
    diagram_mark(&drawing->story->diagram, nullptr, DIAGRAM_EVENT, text);
    return own_event;
}

void story_diagram_end(struct story_diagram *drawing)
{
    free(drawing->arrows);
    free(drawing->cited);
}
