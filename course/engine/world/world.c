/* The steps of a run, and what a node's actions do to the world. */
#include "course/engine/world/world.h"

#include "common/json/json.h"
#include "common/memory.h"
#include "course/engine/base/body.h"
#include "course/engine/world/lull.h"
#include "course/engine/world/step_kind.h"
#include "course/engine/world/ticks.h"
#include "course/engine/world/world_clock.h"
#include "course/engine/world/world_request.h"

#include <assert.h>
#include <stdlib.h>

/* Above so many messages, the network forgets the oldest that it is allowed to. */
#define PACKETS_KEPT 250

bool world_has_stopped(const struct world *world)
{
    return world->fault.kind != FAULT_NONE || harness_has_fatal_error(world->harness);
}

bool world_is_reachable(const struct world *world, int node)
{
    return world->nodes[node].is_up && (world->level->has_partition || !has_bit(world->cut_off, node));
}

static void write_journal(struct world *world, struct happening happening)
{
    happening.time_ms = world_has_common_clock(world) ? world->clock_ms : -1;
    happening.is_in_lull = world->is_in_lull;
    *memory_add(world->journal, world->journal_count, world->journal_capacity) = happening;
}

/* A search keeps no journal, and must not pay for building its entries. */
#define NOTE(world, ...)                                                                                     \
    do {                                                                                                     \
        if ((world)->keeps_journal) {                                                                        \
            write_journal(world, (struct happening){__VA_ARGS__});                                           \
        }                                                                                                    \
    } while (false)

static void observe(struct world *world, enum observation_kind kind, int node, const struct symbol *type,
                    const struct symbol *body)
{
    observations_add(&world->observations,
                     (struct observation){kind, node, type, body, world_true_time(world)});
}

static void observe_exchange(struct world *world, const struct packet *packet, bool is_arrival)
{
    if (world->level->is_watched) {
        struct exchange item = {false, packet->from, packet->to, packet->number, .body = packet->body};
        if (is_arrival) {
            item = (struct exchange){true, packet->to, packet->from, packet->number};
        }
        item.true_ms = world_true_time(world);
        observations_add_exchange(&world->observations, item);
    }
}

static void fail(struct world *world, enum node_fault_kind kind, int node, const struct node_action *action)
{
    assert(world->fault.kind == FAULT_NONE);
    world->fault = (struct node_fault){kind, node, action};
}

/* ---- the network ---- */

static size_t index_of(const struct world *world, uint32_t number)
{
    size_t low = 0;
    size_t high = world->packet_count;

    while (low < high) {
        size_t middle = (low + high) / 2;
        if (world->packets[middle].number < number) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

const struct packet *world_find_packet(const struct world *world, uint32_t number)
{
    size_t at = index_of(world, number);

    return at < world->packet_count && world->packets[at].number == number ? &world->packets[at] : nullptr;
}

static void remove_packet(struct world *world, size_t at)
{
    assert(at < world->packet_count);
    world->packet_count--;
    memmove(&world->packets[at], &world->packets[at + 1],
            (world->packet_count - at) * sizeof *world->packets);
}

/* Dropping a message that has arrived before is no loss. */
static void drop_packet(struct world *world, size_t at)
{
    const struct packet *packet = &world->packets[at];

    if (!packet->was_delivered) {
        world->had_faults = true;
        NOTE(world, HAPPENED_LOSS, packet->to, .packet = *packet);
    }
    remove_packet(world, at);
}

void world_lose(struct world *world, uint32_t number)
{
    assert(world_find_packet(world, number) != nullptr);
    drop_packet(world, index_of(world, number));
}

static const struct packet *add_packet(struct world *world, struct packet packet)
{
    packet.number = ++world->packets_sent;
    packet.was_delivered = false;
    packet.due_ms = -1;
    *memory_add(world->packets, world->packet_count, world->packet_capacity) = packet;
    return &world->packets[world->packet_count - 1];
}

void world_duplicate(struct world *world, uint32_t number)
{
    const struct packet *packet = world_find_packet(world, number);

    assert(packet != nullptr);
    add_packet(world, *packet);
}

static bool crosses_partition(const struct world *world, const struct packet *packet)
{
    return has_bit(world->cut_off, packet->from) != has_bit(world->cut_off, packet->to);
}

static void make_room(struct world *world)
{
    for (size_t at = 0; world->packet_count >= PACKETS_KEPT && at < world->packet_count; at++) {
        if (world->level->loses || world->packets[at].was_delivered) {
            drop_packet(world, at);
            return;
        }
    }
}

/* ---- actions ---- */

static void send(struct world *world, const struct move *move, const struct node_action *action)
{
    if (action->to < 0 || action->to >= world->trace.size) {
        fail(world, FAULT_NO_RECEIVER, move->node, action);
        return;
    }
    if (world->packet_count >= PACKETS_MAX) {
        fail(world, FAULT_PACKETS, move->node, action);
        return;
    }
    if (!world->is_calm) {
        make_room(world);
    }
    const struct packet *packet =
        add_packet(world, (struct packet){.origin = move->label,
                                          .step = (uint32_t)world->trace.count,
                                          .from = move->node,
                                          .to = (int8_t)action->to,
                                          .sent_ms = world->clock_ms,
                                          .true_ms = world->nodes[move->node].true_ms,
                                          .type = action->name,
                                          .body = action->body});
    world->messages += action->to != move->node;
    observe_exchange(world, packet, false);
    bool is_dropped = crosses_partition(world, packet);
    NOTE(world, HAPPENED_ACTION, move->node, .action = action, .packet = *packet, .is_missed = is_dropped);
    if (is_dropped) {
        remove_packet(world, world->packet_count - 1);
    }
}

static void save(struct world *world, int index, const struct node_action *action)
{
    struct world_node *node = &world->nodes[index];
    int at = 0;

    while (at < node->key_count && node->disk[at].name != action->name) {
        at++;
    }
    if (at == KEYS_MAX) {
        fail(world, FAULT_KEYS, index, action);
        return;
    }
    if (at == node->key_count) {
        node->disk[node->key_count++] = (struct node_key){action->name};
    }
    node->disk[at].value = action->body;
}

static bool is_well_formed(struct world *world, int node, const struct node_action *action)
{
    const struct exercise *exercise = world->harness->exercise;
    const struct exercise_output *form = exercise_find_output(exercise, action->name);

    if (action->name == nullptr) {
        fail(world, FAULT_NO_TYPE, node, action);
        return false;
    }
    if (form == nullptr && exercise->output_count > 0) {
        fail(world, FAULT_UNKNOWN_OUTPUT, node, action);
        return false;
    }
    for (int i = 0; form != nullptr && i < form->field_count; i++) {
        if (body_member(symbol_text(action->body), form->fields[i]).bytes == nullptr) {
            fail(world, FAULT_MISSING_FIELD, node, action);
            world->fault.field = form->fields[i];
            return false;
        }
    }
    return true;
}

static void output(struct world *world, int node, const struct node_action *action)
{
    if (world->observations.count >= OBSERVATIONS_MAX) {
        fail(world, FAULT_OUTPUTS, node, action);
        return;
    }
    if (!is_well_formed(world, node, action)) {
        return;
    }
    bool is_optional = exercise_is_optional(world->harness->exercise, action->name);

    /* A student who gives the optional outputs must not lose a gentle level's points by that. But the levels
     * of an algorithm may demand them. */
    if (!world->level->is_gentle || world->level->is_watched || !is_optional) {
        observe(world, OBSERVED_OUTPUT, node, action->name, action->body);
    }
    world->results += !is_optional;
    world_answer_clients(world, node, action->name);
}

static void act(struct world *world, const struct move *move, const struct node_action *action)
{
    switch (action->kind) {
    case NODE_SENDS:
        send(world, move, action); /* its entry in the journal has the packet */
        return;
    case NODE_SAVES:
        save(world, move->node, action);
        break;
    case NODE_OUTPUTS:
        output(world, move->node, action);
        break;
    case NODE_SETS_TIMER:
        if (!world_set_timer(world, move, action)) {
            fail(world, FAULT_TIMERS, move->node, action);
        }
        break;
    case NODE_CANCELS_TIMER:
        world_cancel_timer(&world->nodes[move->node], action->name->hash);
        break;
    case NODE_PRINTS:
    case NODE_RUNS_LINE:
        break;
    default:
        fail(world, FAULT_REPORTED, move->node, action);
    }
    NOTE(world, HAPPENED_ACTION, move->node, .action = action);
}

/* ---- steps ---- */

static void crash(struct world *world, int index)
{
    struct world_node *node = &world->nodes[index];

    assert(node->is_up);
    node->is_up = false;
    node->memory = (struct node_memory){};
    node->timer_count = 0;
    memset(node->script_at, 0, sizeof node->script_at);
    world->had_faults = true;
    world->crashes++;
    observe(world, OBSERVED_CRASH, index, nullptr, nullptr);
    host_crash(&world->harness->host, index);
}

static void stop(struct world *world, int node)
{
    world->stopped |= BIT_OF(node);
    if (world->nodes[node].is_up) {
        crash(world, node);
    }
}

static void cut_off(struct world *world, int node)
{
    world->cut_off |= BIT_OF(node);
    world->had_faults = true;
    observe(world, OBSERVED_CUT_OFF, node, nullptr, nullptr);
}

static void reconnect(struct world *world, int node)
{
    world->cut_off &= ~BIT_OF(node);
    observe(world, OBSERVED_RECONNECT, node, nullptr, nullptr);
}

static void drop_across_partition(struct world *world)
{
    for (size_t at = 0; at < world->packet_count;) {
        if (crosses_partition(world, &world->packets[at])) {
            drop_packet(world, at);
        } else {
            at++;
        }
    }
}

static const struct reaction *give_event(struct world *world, int index, struct node_event event)
{
    struct world_node *node = &world->nodes[index];
    const struct reaction *reaction = harness_react(world->harness, index, &node->memory, event);

    node->true_ms = world->level->has_true_time
                        ? world->clock_ms
                        : event.now_ms - WORLD_EPOCH_MS - world->trace.clock_leads_ms[index];
    node->draws += reaction->draws_random;
    world->has_used_chance = world->has_used_chance || reaction->reads_clock || reaction->draws_random;
    world->reaction = reaction;
    world->was_tick = event.kind == ON_TIMER && ticks_include(node, reaction);
    if (world->keeps_journal) { /* its last entry is the move */
        struct happening *entry = &world->journal[world->journal_count - 1];
        entry->event = event;
        entry->is_tick = world->was_tick;
        entry->step_kind = step_kind(&entry->move, reaction);
        entry->clock_read_ms = reaction->reads_clock ? event.now_ms : 0;
    }
    return reaction;
}

static void react(struct world *world, const struct move *move, struct node_event event)
{
    const struct reaction *reaction = give_event(world, move->node, event);
    unsigned visible = 0;

    if (reaction->count > ACTIONS_MAX) {
        fail(world, FAULT_ACTIONS, move->node, nullptr);
    }
    for (size_t i = 0; i < reaction->count && world->fault.kind == FAULT_NONE; i++) {
        if (move->crash_point > 0 && visible == move->crash_point) {
            break;
        }
        act(world, move, &reaction->actions[i]);
        visible += node_action_is_visible(&reaction->actions[i]);
    }
    if (move->crash_point > 0 && !world_has_stopped(world)) {
        NOTE(world, HAPPENED_CRASH_POINT, move->node);
        crash(world, move->node);
    }
}

static const struct symbol *given_of(const struct world *world, int node)
{
    return world->level->given_count > 0 ? world->level->givens[world->trace.givens[node]] : nullptr;
}

static void add_disk(struct buffer *out, const struct world_node *node)
{
    buffer_add_char(out, '{');
    for (int i = 0; i < node->key_count; i++) {
        json_add_string(out, i > 0 ? "," : "", symbol_text(node->disk[i].name));
        json_add_value(out, ":", symbol_text(node->disk[i].value));
    }
    buffer_add_char(out, '}');
}

static const struct symbol *disk_of(struct world *world, int node)
{
    buffer_clear(&world->scratch);
    add_disk(&world->scratch, &world->nodes[node]);
    return symbol_of(buffer_text(&world->scratch));
}

struct node_event world_start_event(struct world *world, int node)
{
    const struct symbol *given = given_of(world, node);
    struct buffer *out = &world->scratch;

    buffer_clear(out);
    for (int i = 0; i < world->trace.size; i++) {
        json_add_string(out, i == 0 ? "\"nodes\":[" : ",", text_of(node_name(i)));
    }
    json_add_value(out, "],\"restarted\":", text_of(world->nodes[node].has_started ? "true" : "false"));
    json_add_value(out, ",\"given\":", given != nullptr ? symbol_text(given) : text_of("{}"));
    buffer_add_string(out, ",\"disk\":");
    add_disk(out, &world->nodes[node]);
    return world_stamp(world, node, (struct node_event){ON_START, .content = symbol_of(buffer_text(out))});
}

/* The event that a step gives its node. It has no content if the node gets none. */
static struct node_event event_of(struct world *world, const struct move *move)
{
    const struct world_node *node = &world->nodes[move->node];

    switch (move->kind) {
    case MOVE_DELIVER: {
        const struct packet *packet = world_find_packet(world, move->message);
        assert(packet != nullptr && packet->to == move->node);
        struct node_event event = {ON_MESSAGE, packet->from, node->is_up ? packet->body : nullptr};
        return world_stamp_message(world, packet, event);
    }
    case MOVE_TIMER:
        return world_timer_event(world, move->node, move->name);
    case MOVE_REQUEST:
    case MOVE_FINALLY: {
        assert(node->is_up && world_request_form(world, move)->type != nullptr);
        const struct symbol *body =
            world_make_request(world, world_request_form(world, move), move->node, move->peer);
        return world_stamp(world, move->node, (struct node_event){ON_REQUEST, .content = body});
    }
    case MOVE_START:
        assert(!node->is_up);
        return world_start_event(world, move->node);
    default:
        return (struct node_event){};
    }
}

bool world_is_possible(const struct world *world, struct move move)
{
    const struct world_node *node = &world->nodes[move.node];
    const struct packet *packet =
        move.kind == MOVE_DELIVER ? world_find_packet(world, move.message) : nullptr;

    if (world_has_stopped(world)) {
        return false;
    }
    switch (move.kind) {
    case MOVE_DELIVER:
        return packet != nullptr && packet->to == move.node;
    case MOVE_TIMER:
        return world_find_timer(node, move.name) >= 0;
    case MOVE_REQUEST:
    case MOVE_FINALLY:
        return node->is_up && world_request_form(world, &move)->type != nullptr;
    case MOVE_CRASH:
    case MOVE_CUT_OFF:
    case MOVE_TICKS:
        return node->is_up;
    case MOVE_STOP:
    case MOVE_LULL:
        return true;
    case MOVE_RECONNECT:
        return has_bit(world->cut_off, move.node);
    case MOVE_START:
        return !node->is_up;
    default:
        return world->level->within_ms > 0 && world_horizon(world, 0) < INT64_MAX;
    }
}

const struct reaction *world_foresee(struct world *world, struct move move)
{
    struct node_memory memory = world->nodes[move.node].memory;
    struct node_event event = event_of(world, &move);

    assert(world->harness->host.mode != HOST_APART);
    return event.content != nullptr ? harness_react(world->harness, move.node, &memory, event) : nullptr;
}

bool world_prepare(struct world *world, struct move move)
{
    struct node_event event = event_of(world, &move);

    return event.content == nullptr ||
           host_prepare(&world->harness->host, move.node, world->nodes[move.node].memory.state, event);
}

bool world_is_at_rest(const struct world *world)
{
    for (int node = 0; node < world->trace.size; node++) {
        if (world->nodes[node].timer_count > 0) {
            return false;
        }
    }
    for (size_t i = 0; i < world->packet_count; i++) {
        if (!world->packets[i].was_delivered) {
            return false;
        }
    }
    return true;
}

static void deliver(struct world *world, const struct move *move)
{
    size_t at = index_of(world, move->message);
    struct packet *packet = &world->packets[at];

    NOTE(world, HAPPENED_MOVE, move->node, .move = *move, .content = packet->body, .packet = *packet,
         .is_missed = !world->nodes[move->node].is_up);
    if (world->nodes[move->node].is_up) {
        observe_exchange(world, packet, true);
    }
    if (world->nodes[move->node].is_up && !world->nodes[packet->from].is_up) {
        world->settled = world->observations.count;
    }
    if (world->level->duplicates && !world_follows_timetable(world)) {
        packet->was_delivered = true;
    } else {
        remove_packet(world, at);
    }
}

static void request(struct world *world, const struct move *move, const struct symbol *body)
{
    bool is_final = move->kind == MOVE_FINALLY;

    observe(world, is_final ? OBSERVED_FINALLY : OBSERVED_REQUEST, move->node,
            world_request_form(world, move)->type, body);
    world_count_request(world, move);
}

/* The oldest message that is under way to the node, or else from it. Without one, its number is 0. */
static struct packet find_awaited(const struct world *world, int node)
{
    struct packet own = {};

    for (const struct packet *packet = world->packets; packet < world->packets + world->packet_count;
         packet++) {
        if (!packet->was_delivered && packet->to == node) {
            return *packet;
        }
        if (!packet->was_delivered && packet->from == node && own.number == 0) {
            own = *packet;
        }
    }
    return own;
}

static void begin_step(struct world *world)
{
    world->reaction = nullptr;
    world->was_tick = false;
    world->harness->work++;
}

static void perform(struct world *world, const struct move *move)
{
    struct node_event event = event_of(world, move);
    const struct symbol *content = event.content;
    bool was_down = !world->nodes[move->node].is_up;
    size_t observed = world->observations.count;

    begin_step(world);
    if (move->kind == MOVE_DELIVER) {
        deliver(world, move);
    } else if (move->kind == MOVE_TIMER) {
        world_fire_timer(world, move);
    } else if (move->kind == MOVE_REQUEST || move->kind == MOVE_FINALLY) {
        request(world, move, event.content);
    } else if (move->kind == MOVE_START) {
        world->nodes[move->node].is_up = world->nodes[move->node].has_started = true;
        observe(world, OBSERVED_START, move->node, nullptr, given_of(world, move->node));
        content = world->keeps_journal ? disk_of(world, move->node) : nullptr;
    } else if (move->kind == MOVE_CRASH) {
        crash(world, move->node);
    } else if (move->kind == MOVE_STOP) {
        stop(world, move->node);
    } else if (move->kind == MOVE_CUT_OFF) {
        cut_off(world, move->node);
    } else if (move->kind == MOVE_RECONNECT) {
        reconnect(world, move->node);
    } else {
        world->clock_ms = world_horizon(world, 0);
    }
    if (move->kind == MOVE_TIMER) {
        NOTE(world, HAPPENED_MOVE, move->node, .move = *move, .content = content,
             .packet = find_awaited(world, move->node));
    } else if (move->kind != MOVE_DELIVER) {
        NOTE(world, HAPPENED_MOVE, move->node, .move = *move, .content = content,
             .is_missed = move->kind == MOVE_STOP && was_down);
    }
    if (move->kind == MOVE_CUT_OFF) {
        drop_across_partition(world);
    }
    if (event.content != nullptr) {
        react(world, move, event);
    }
    if (world->observations.count > observed) {
        world->packets_at_request = world->packets_sent;
    }
}

static void perform_ticks(struct world *world, const struct move *move)
{
    struct move tick;

    for (world->ticks_fired = 0;
         world->ticks_fired < move->ticks && ticks_find_next(world, move->node, &tick);
         world->ticks_fired++) {
        tick.label = move->label;
        perform(world, &tick);
    }
    begin_step(world); /* the step as a whole has no reaction */
}

static void perform_lull(struct world *world, struct move move)
{
    struct lull lull = lull_begin(world, move);

    while (lull_advance(&lull)) {
    }
}

static void add_to_trace(struct world *world, struct move *move)
{
    struct trace *trace = &world->trace;

    if (move->label == 0) {
        move->label = (uint32_t)(NODES_MAX + trace->count + 1); /* the first starts have the labels below */
    }
    *memory_add(trace->moves, trace->count, trace->capacity) = *move;
}

void world_take(struct world *world, struct move move)
{
    struct trace *trace = &world->trace;

    assert(world->fault.kind == FAULT_NONE && move.node < trace->size);
    world->calm_steps++;
    if (world->is_in_lull) {
        move.label = trace->moves[trace->count - 1].label;
        perform(world, &move);
    } else if (move.kind == MOVE_LULL) {
        perform_lull(world, move);
    } else if (move.kind == MOVE_TICKS) {
        add_to_trace(world, &move);
        perform_ticks(world, &move);
    } else {
        add_to_trace(world, &move);
        perform(world, &move);
        trace->moves[trace->count - 1].is_tick = world->was_tick;
    }
}

void world_request(struct world *world, int node, const struct symbol *body)
{
    struct move move = {MOVE_REQUEST, (int8_t)node};

    assert(world->fault.kind == FAULT_NONE && world->nodes[node].is_up);
    begin_step(world);
    observe(world, OBSERVED_REQUEST, node, body_string(body_member(symbol_text(body), "type")), body);
    world->requests++;
    world->nodes[node].requests++;
    NOTE(world, HAPPENED_MOVE, node, .move = move, .content = body);
    react(world, &move, world_stamp(world, node, (struct node_event){ON_REQUEST, .content = body}));
}

struct move world_delivery(const struct packet *packet)
{
    return (struct move){MOVE_DELIVER,
                         packet->to,
                         packet->from,
                         .is_again = packet->was_delivered,
                         .origin = packet->origin,
                         .message = packet->number,
                         .name = symbol_hash(packet->type),
                         .body = packet->body->hash};
}

struct move world_timeout(int node, const struct node_timer *timer)
{
    return (struct move){MOVE_TIMER, (int8_t)node, .name = timer->name->hash};
}

/* ---- the beginning and the end ---- */

/* Keeps the memory of the arrays. */
static void reset(struct world *world)
{
    world->journal_count = world->packet_count = world->offer_count = world->trace.count = 0;
    world->observations.count = 0;
    world->observations.hash = 0;
    world->trace.ends_calmly = world->is_calm = world->is_in_lull = world->had_faults = false;
    world->calm_from = world->settled = 0;
    world->results = world->wait = 0;
    world->lulls = 0;
    world->lull_events = 0;
    world->clock_ms = world->true_shift_ms = 0;
    world->longest_timer_ms = world->backoffs = world->crashes = 0;
    world->short_timer = nullptr;
    world->has_used_chance = false;
    world->stopped = world->cut_off = 0;
    world->requests = world->packets_sent = world->packets_at_request = world->messages = 0;
    world->fault = (struct node_fault){};
    memset(world->scripts_begun, 0, sizeof world->scripts_begun);
    for (int node = 0; node < NODES_MAX; node++) {
        memset(&world->nodes[node], 0, offsetof(struct world_node, timers));
    }
}

static void make_givens_distinct(struct trace *trace, int given_count)
{
    unsigned taken = 0;

    for (int node = 0; node < trace->size && node < given_count; node++) {
        while (has_bit(taken, trace->givens[node])) {
            trace->givens[node] = (uint8_t)((trace->givens[node] + 1) % given_count);
        }
        taken |= BIT_OF(trace->givens[node]);
    }
}

void world_begin(struct world *world, struct harness *harness, const struct trace *settings)
{
    assert(settings->level < harness->exercise->level_count && settings->size <= NODES_MAX);
    reset(world);
    world->harness = harness;
    world->level = &harness->exercise->levels[settings->level];
    struct trace without_steps = *settings;
    without_steps.count = 0;
    without_steps.ends_calmly = false;
    trace_copy(&world->trace, &without_steps);
    if (world->level->has_distinct_givens) {
        make_givens_distinct(&world->trace, world->level->given_count);
    }
    if (!world->level->has_true_time) { /* a run may come from another level */
        memset(world->trace.clock_drifts_ppm, 0, sizeof world->trace.clock_drifts_ppm);
    }

    traffic_begin(&world->observations.traffic, world->level, world->trace.clock_leads_ms, NODES_MAX);
    buffer_clear(&world->scratch);
    json_add_string(&world->scratch, "{\"name\":", text_of(world->level->key));
    buffer_add_char(&world->scratch, '}');
    observe(world, OBSERVED_LEVEL, -1, nullptr, symbol_of(buffer_text(&world->scratch)));
    for (int node = 0; node < settings->size && !world_has_stopped(world); node++) {
        perform(world, &(struct move){MOVE_START, (int8_t)node, .label = (uint32_t)node + 1});
    }
}

void world_begin_lull(struct world *world, struct move lull)
{
    assert(!world_follows_timetable(world));
    add_to_trace(world, &lull);
    world_share_clock(world);
    world->is_in_lull = true;
}

void world_end_lull(struct world *world, int64_t began_ms, struct move due)
{
    const struct move *lull = &world->trace.moves[world->trace.count - 1];

    for (int node = 0; node < world->trace.size; node++) {
        world->nodes[node].clock_ms = has_bit(lull->resting, node) ? began_ms : world->clock_ms;
    }
    world->is_in_lull = false;
    world->lulls++;
    world->lull_events += lull->events;
    world->due = due;
    /* The timer has run out in the lull, so it counts as a time-out even if it fires in the calm ending. */
    world->had_faults = world->had_faults || due.kind == MOVE_TIMER;
    begin_step(world); /* the step as a whole has no reaction */
}

void world_become_calm(struct world *world)
{
    assert(!world->is_calm);
    for (size_t at = 0; at < world->packet_count;) {
        const struct packet *packet = &world->packets[at];
        bool is_lost = world->level->loses && (!world->calm_delivers || world_is_overdue(world, packet));
        if (is_lost || packet->was_delivered) {
            drop_packet(world, at);
        } else {
            world->packets[at++].due_ms = world->clock_ms;
        }
    }
    world->calm_from = world->trace.count;
    world_share_clock(world);
    world->is_calm = world->trace.ends_calmly = true;
    NOTE(world, HAPPENED_CALM, -1);
}

/* Copies `count` items into an array, whose memory is reused. */
static void *copy_items(void *to, size_t *capacity, const void *from, size_t count, size_t size)
{
    void *items = memory_grow(to, capacity, count + 1, size);

    return count > 0 ? memcpy(items, from, count * size) : items;
}

void world_copy(struct world *to, const struct world *from)
{
    struct packet *packets =
        copy_items(to->packets, &to->packet_capacity, from->packets, from->packet_count, sizeof *packets);
    struct observation *observations =
        copy_items(to->observations.items, &to->observations.capacity, from->observations.items,
                   from->observations.count, sizeof *observations);
    struct traffic *traffic = &to->observations.traffic;
    struct exchange *exchanges =
        copy_items(traffic->items, &traffic->capacity, from->observations.traffic.items,
                   from->observations.traffic.count, sizeof *exchanges);
    struct world own;

    trace_copy(&to->trace, &from->trace);
    memcpy(&own, to, offsetof(struct world, nodes));
    memcpy(to, from, offsetof(struct world, nodes) + (size_t)from->trace.size * sizeof *from->nodes);
    to->keeps_journal = false;
    to->journal = own.journal;
    to->journal_count = to->offer_count = 0;
    to->journal_capacity = own.journal_capacity;
    to->trace = own.trace;
    to->packets = packets;
    to->packet_capacity = own.packet_capacity;
    to->observations.items = observations;
    to->observations.capacity = own.observations.capacity;
    traffic->items = exchanges;
    traffic->capacity = own.observations.traffic.capacity;
    to->offers = own.offers;
    to->offer_capacity = own.offer_capacity;
}

void world_free(struct world *world)
{
    free(world->journal);
    free(world->packets);
    free(world->observations.items);
    free(world->observations.traffic.items);
    free(world->offers);
    trace_free(&world->trace);
    buffer_free(&world->scratch);
    memset(world, 0, sizeof *world);
}
