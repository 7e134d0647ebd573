#include "course/engine/command/scene_text.h"

#include "common/base/words.h"
#include "course/engine/base/body.h"
#include "course/engine/base/relative_path.h"
#include "course/engine/system/system.h"
#include "course/engine/world/ticks.h"
#include "course/engine/world/world_clock.h"
#include "course/engine/world/world_request.h"

#define CAPTION_COLUMNS 95 /* at four bytes each, they fit into a scene's text */
#define KIND_MAX        31 /* bytes of a message's type in a scene */

/* In a scene, "|" separates two languages. */
static void add_caption(struct buffer *out, const char *keyword, struct text caption)
{
    buffer_add_format(out, "%s ", keyword);
    size_t start = out->length;
    body_show_text(out, caption, CAPTION_COLUMNS);
    for (char *c = out->bytes + start; c < out->bytes + out->length; c++) {
        if (*c == '|') {
            *c = '/';
        }
    }
    buffer_add_char(out, '\n');
}

/* ---- steps ---- */

/* True if a scene's line can name this type without mistaking it for something else. */
static bool is_plain_type(const struct symbol *type)
{
    if (type == nullptr) {
        return false;
    }
    struct text name = symbol_text(type);
    bool is_keyword =
        text_is_caseless(name, "all") || text_is_caseless(name, "from") || text_is_caseless(name, "to");
    bool is_like_node = text_is_caseless(text_cut(name, strlen("node")), "node");
    return text_is_name(name, KIND_MAX, "_-") && !is_keyword && !is_like_node;
}

/* A scene selects a message by its type, sender and receiver, and by its rank among such messages. */
static void add_selection(struct buffer *out, const char *verb, const struct world *world,
                          const struct packet *packet)
{
    bool names_type = is_plain_type(packet->type);
    unsigned rank = 1;

    for (const struct packet *older = world->packets; older < packet; older++) {
        bool has_same_way = older->from == packet->from && older->to == packet->to;
        bool has_same_type = !names_type || older->type == packet->type;
        if (has_same_way && has_same_type && older->was_delivered == packet->was_delivered) {
            rank++;
        }
    }
    buffer_add_format(out, "  %s", verb);
    if (names_type) {
        buffer_add_format(out, " %s", packet->type->string);
    }
    buffer_add_format(out, " from %s to %s", node_name(packet->from), node_name(packet->to));
    if (rank > 1) {
        buffer_add_format(out, " @%u", rank);
    }
    buffer_add_char(out, '\n');
}

static void add_delivery(struct buffer *out, const struct world *world, const struct packet *packet)
{
    add_selection(out, packet->was_delivered ? "repeat" : "let", world, packet);
}

static void describe_delivery(struct buffer *caption, const struct world *world, const struct packet *packet)
{
    const char *from = node_name(packet->from);
    const char *to = node_name(packet->to);

    if (!world->nodes[packet->to].is_up) {
        buffer_add_format(caption, _("%s is down, and misses a message from %s: %s"), to, from,
                          body_shown(packet->body));
    } else if (packet->was_delivered) {
        buffer_add_format(caption, _("%s gets a message from %s again: %s"), to, from,
                          body_shown(packet->body));
    } else {
        buffer_add_format(caption, _("%s gets a message from %s: %s"), to, from, body_shown(packet->body));
    }
}

static const char *timer_of(const struct world *world, const struct move *move)
{
    const struct world_node *node = &world->nodes[move->node];

    return node->timers[world_find_timer(node, move->name)].name->string;
}

static const char *request_of(const struct world *world, const struct move *move)
{
    return body_shown(world_make_request(world, world_request_form(world, move), move->node, move->peer));
}

/* Appends `head` and the names of a set of nodes, and ends the line. */
static void add_nodes(struct buffer *out, const char *head, unsigned nodes)
{
    buffer_add_string(out, head);
    for (int node = 0; node < NODES_MAX; node++) {
        if (has_bit(nodes, node)) {
            buffer_add_format(out, " %s", node_name(node));
        }
    }
    buffer_add_char(out, '\n');
}

/* Describes a step before the world takes it. */
static void describe_move(const struct world *world, const struct move *move, struct buffer *caption,
                          struct buffer *lines)
{
    const char *node = node_name(move->node);

    if (move->crash_point > 0) {
        buffer_add_format(caption, _("%s crashes in the middle of this step. "), node);
        buffer_add_format(lines, "  kill %s after %u\n", node, move->crash_point);
    }
    switch (move->kind) {
    case MOVE_DELIVER:
        describe_delivery(caption, world, world_find_packet(world, move->message));
        add_delivery(lines, world, world_find_packet(world, move->message));
        break;
    case MOVE_TIMER:
        buffer_add_format(caption, _("The timer \"%s\" of %s fires."), timer_of(world, move), node);
        buffer_add_format(lines, "  time %s %s\n", node, timer_of(world, move));
        break;
    case MOVE_REQUEST:
    case MOVE_FINALLY:
        buffer_add_format(caption, _("%s gets a request: %s"), node, request_of(world, move));
        buffer_add_format(lines, "  %s %s\n", node,
                          move->kind == MOVE_FINALLY ? "finally" : request_of(world, move));
        break;
    case MOVE_CRASH:
        buffer_add_format(caption, _("%s crashes."), node);
        buffer_add_format(lines, "  kill %s\n", node);
        break;
    case MOVE_STOP:
        buffer_add_format(caption, _("%s is down for good."), node);
        if (world->nodes[move->node].is_up) {
            buffer_add_format(lines, "  kill %s\n", node);
        }
        break;
    case MOVE_CUT_OFF:
        buffer_add_format(caption,
                          world->level->has_partition ? _("%s is cut off by a partition.")
                                                      : _("%s is cut off from the majority for good."),
                          node);
        add_nodes(lines, "  cut", world->cut_off | BIT_OF(move->node));
        break;
    case MOVE_START:
        buffer_add_format(caption, _("%s restarts with its disk."), node);
        buffer_add_format(lines, "  start %s\n", node);
        break;
    case MOVE_LULL:
        buffer_add_format(caption, _("For a while nothing fails. Steps: %lu."), (unsigned long)move->events);
        buffer_add_format(lines, "  lull %lu%s", (unsigned long)move->events,
                          move->holds_messages ? " holding" : "");
        add_nodes(lines, move->resting != 0 ? " without" : "", move->resting);
        break;
    default:
        buffer_add_string(caption, _("Time passes."));
        buffer_add_string(lines, "  wait\n");
    }
}

void exercise_scene_add_move(struct buffer *out, const struct world *world, const struct move *move)
{
    struct buffer caption = {};
    struct buffer lines = {};

    describe_move(world, move, &caption, &lines);
    add_caption(out, "step", buffer_text(&caption));
    buffer_add_text(out, buffer_text(&lines));
    buffer_free(&caption);
    buffer_free(&lines);
}

void exercise_scene_add_loss(struct buffer *out, const struct world *world, const struct packet *packet)
{
    add_caption(out, "step",
                text_of(STRING_OF(_("Lost: %s, from %s to %s."), body_shown(packet->body),
                                  node_name(packet->from), node_name(packet->to))));
    add_selection(out, "lose", world, packet);
}

void exercise_scene_add_cut(struct buffer *out, unsigned side)
{
    add_caption(out, "step",
                text_of(side != 0 ? _("A partition splits the network.") : _("The partition heals.")));
    add_nodes(out, side != 0 ? "  cut" : "  heal", side);
}

static void add_calm(struct buffer *out, const char *verb, unsigned minority)
{
    add_caption(out, "step", text_of(_("From now on nothing fails, and time passes.")));
    buffer_add_format(out, "  %s", verb);
    add_nodes(out, minority != 0 ? " without" : "", minority);
}

void exercise_scene_add_delivering_calm(struct buffer *out, unsigned minority)
{
    add_calm(out, "calm delivering", minority);
}

/* Takes the ticks of a step one by one, because a scene has a line for each. */
static void take_ticks(struct world *world, const struct move *move, struct buffer *caption,
                       struct buffer *lines)
{
    struct move tick;
    int count = 0;

    for (; count < move->ticks && ticks_find_next(world, move->node, &tick); count++) {
        buffer_add_format(lines, "  time %s %s\n", node_name(tick.node), timer_of(world, &tick));
        world_take(world, tick);
    }
    buffer_add_format(caption, _("Time passes. Idle ticks: %d."), count);
}

void exercise_scene_add_steps(struct buffer *out, struct harness *harness, const struct trace *taken)
{
    struct world world = {};
    struct buffer caption = {};
    struct buffer lines = {};

    add_caption(out, "\nstep", text_of(_("The nodes start.")));
    world_begin(&world, harness, taken);
    for (size_t i = 0; i < taken->count && !world_has_stopped(&world); i++) {
        buffer_clear(&caption);
        buffer_clear(&lines);
        if (taken->moves[i].kind == MOVE_TICKS) {
            take_ticks(&world, &taken->moves[i], &caption, &lines);
        } else {
            describe_move(&world, &taken->moves[i], &caption, &lines);
            world_take(&world, taken->moves[i]);
        }
        add_caption(out, "step", buffer_text(&caption));
        buffer_add_text(out, buffer_text(&lines));
    }
    if (taken->ends_calmly && !world_has_stopped(&world)) {
        add_calm(out, "calm", world.stopped | world.cut_off);
    }
    buffer_free(&caption);
    buffer_free(&lines);
    world_free(&world);
}

/* ---- the head ---- */

void exercise_scene_add_title(struct buffer *out, const char *title)
{
    add_caption(out, "title", text_of(title));
}

/* A teacher's exercise is named from the scene's folder, so that the two can be moved together. */
static void add_exercise(struct buffer *out, const struct exercise *exercise, int size, const char *folder)
{
    bool is_ours = strcmp(exercise->folder, PATH_OF("%s/%s", exercise->home, exercise->name)) == 0;
    char resolved[PATH_MAX];

    buffer_add_string(out, "exercise ");
    if (is_ours) {
        buffer_add_string(out, exercise->name);
    } else if (system_resolve(folder, resolved)) {
        /* With a slash, a scene does not take the path for a name. */
        buffer_add_string(out, relative_path(resolved, PATH_OF("%s/", exercise->folder)));
    } else {
        buffer_add_string(out, exercise->folder);
    }
    buffer_add_format(out, " %d\n", size);
}

void exercise_scene_add_settings(struct buffer *out, const struct exercise *exercise,
                                 const struct trace *trace, const char *folder)
{
    const struct exercise_level *level = &exercise->levels[trace->level];

    add_exercise(out, exercise, trace->size, folder);
    if (exercise->algorithm != nullptr) {
        buffer_add_format(out, "algorithm %s\n", exercise->algorithm);
    }
    buffer_add_format(out, "level %s\n", level->key);
    for (int node = 0; level->given_count > 0 && node < trace->size; node++) {
        buffer_add_format(out, "given %s %s\n", node_name(node),
                          body_shown(level->givens[trace->givens[node]]));
    }
    for (int node = 0; node < trace->size; node++) {
        int lead_ms = trace->clock_leads_ms[node];
        int drift_ppm = trace->clock_drifts_ppm[node];
        if (drift_ppm != 0) {
            buffer_add_format(out, "clock %s %d drift=%d\n", node_name(node), lead_ms, drift_ppm);
        } else if (lead_ms != 0) {
            buffer_add_format(out, "clock %s %d\n", node_name(node), lead_ms);
        }
    }
    if (trace->start_ms > 0) {
        buffer_add_format(out, "later %d\n", trace->start_ms);
    }
    if (trace->seed > 0) {
        buffer_add_format(out, "seed %lu\n", (unsigned long)trace->seed);
    }
}
