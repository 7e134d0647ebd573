#include "course/live/scene_run.h"

#include "common/json/json.h"
#include "course/engine/base/body.h"
#include "course/engine/world/calm.h"
#include "course/engine/world/lull.h"
#include "course/live/board_world.h"

/* NOLINTNEXTLINE(misc-redundant-expression): the two wings define these limits separately */
static_assert(SCENE_LEAD_MS_MAX == CLOCK_LEAD_MS_MAX && SCENE_DRIFT_PPM_MAX == CLOCK_DRIFT_PPM_MAX,
              "a scene can give every clock that an exercise allows, and no other");

/* Shows the effect of an action. Returns false if the program has failed in a way that has no verdict. */
static bool show_world(struct scene_run *run)
{
    board_read_world(run->board, &run->world, run->journal_shown);
    run->journal_shown = run->world.journal_count;
    unsigned broken = world_judge(&run->world);
    for (int guarantee = 0; guarantee < GUARANTEES_MAX; guarantee++) {
        if (has_bit(broken, guarantee) && run->broken_at[guarantee] == 0) {
            run->broken_at[guarantee] = run->world.journal_count;
        }
    }
    if (harness_has_fatal_error(run->world.harness)) {
        *run->notice = run->world.harness->fatal_error.error;
        return false;
    }
    return true;
}

/* ---- steps ---- */

static bool is_offered(struct world *world, const struct move *move)
{
    size_t count = world_offer(world);

    for (const struct move *offer = world->offers; offer < world->offers + count; offer++) {
        if (offer->kind == move->kind && offer->node == move->node && offer->name == move->name &&
            offer->message == move->message) {
            return true;
        }
    }
    return false;
}

/* Makes a move in the world, even one that the level rules out, and shows its effect. */
static bool make_move(struct scene_run *run, struct move move)
{
    bool is_up = run->world.nodes[move.node].is_up;
    bool is_harmless = move.kind == MOVE_FINALLY || (move.kind == MOVE_DELIVER && !is_up);

    run->is_beyond_level |= !is_harmless && !is_offered(&run->world, &move);
    if (is_up && move.kind != MOVE_CRASH && move.kind != MOVE_WAIT) {
        move.crash_point = run->crashes_after[move.node];
        run->crashes_after[move.node] = 0;
    }
    world_take(&run->world, move);
    return show_world(run);
}

static bool may_go_on(struct scene_run *run)
{
    const struct world *world = &run->world;

    if (world->is_calm || world_has_stopped(world)) {
        error_set(run->notice, ERROR_PROCESS, "this run has ended: restart the scene");
        return false;
    }
    return true;
}

bool scene_run_move(struct scene_run *run, const struct board_item *message, enum cue_verb verb)
{
    struct world *world = &run->world;
    uint32_t number = (uint32_t)message->route.held_as;

    if (!may_go_on(run)) {
        return false;
    }
    if (verb == CUE_LOSE) {
        run->is_beyond_level |= !world->level->loses && world->nodes[message->card].is_up;
        world_lose(world, number);
        return show_world(run);
    }
    if (verb == CUE_DUPLICATE) {
        run->is_beyond_level |= !world->level->duplicates;
        world_duplicate(world, number);
    }
    return make_move(run, world_delivery(world_find_packet(world, number)));
}

/* "transfer to=node2 amount=10" becomes {"type":"transfer","to":"node2","amount":10}. */
static const struct symbol *body_of(const char *request)
{
    struct text words = text_of(request);
    struct buffer json = {};
    int64_t number;

    json_add_string(&json, "{\"type\":", text_take(&words, ' '));
    for (words = text_trim(words); words.length > 0; words = text_trim(words)) {
        struct text value = text_take(&words, ' ');
        json_add_string(&json, ",", text_take(&value, '='));
        if (text_to_int(value, INT64_MIN, INT64_MAX, &number)) {
            json_add_int(&json, ":", number);
        } else if (text_is_one_of(value, "true false null")) {
            json_add_value(&json, ":", value);
        } else {
            json_add_string(&json, ":", value);
        }
    }
    buffer_add_char(&json, '}');
    return symbol_take(&json);
}

static bool is_shown_as(const struct symbol *json, const char *text)
{
    return strcmp(body_shown(json), text) == 0;
}

/* If a client of the exercise would make this request now, that client makes it, and its script advances. */
static bool request(struct scene_run *run, const struct cue *cue)
{
    struct world *world = &run->world;
    const struct request_form *finally = &world->level->finally;
    const struct symbol *body = body_of(cue->text);
    const struct symbol *type = body_string(body_member(symbol_text(body), "type"));
    size_t count = world_offer(world);
    bool has_offered_type = false;

    if (finally->type != nullptr && strcmp(cue->text, "finally") == 0) {
        int other = finally->names_other ? (cue->card + 1) % world->trace.size : cue->card;
        return make_move(run, (struct move){.kind = MOVE_FINALLY,
                                            .node = (int8_t)cue->card,
                                            .peer = (int8_t)other});
    }
    for (const struct move *offer = world->offers; offer < world->offers + count; offer++) {
        if (offer->kind == MOVE_REQUEST && offer->node == cue->card) {
            const struct symbol *offered = world_offered_request(world, offer);
            if (is_shown_as(offered, cue->text)) {
                return make_move(run, *offer);
            }
            has_offered_type |= body_string(body_member(symbol_text(offered), "type")) == type;
        }
    }
    run->is_beyond_level |= !has_offered_type;
    world_request(world, cue->card, body);
    return show_world(run);
}

/* Without a name, it fires the timer that is due first. */
static bool fire_timer(struct scene_run *run, const struct cue *cue)
{
    const struct world_node *node = &run->world.nodes[cue->card];
    const struct node_timer *chosen = nullptr;

    for (const struct node_timer *timer = node->timers; timer < node->timers + node->timer_count; timer++) {
        bool is_earlier = chosen == nullptr || timer->low_ms < chosen->low_ms;
        bool is_named = strcmp(cue->text, timer->name->string) == 0;
        if (cue->text[0] != '\0' ? is_named : is_earlier) {
            chosen = timer;
        }
    }
    if (chosen == nullptr) {
        error_set(run->notice, ERROR_PROCESS, "\"%.128s\": %s has no such timer", cue->phrase.english,
                  node_name(cue->card));
        return false;
    }
    return make_move(run, world_timeout(cue->card, chosen));
}

static bool take_lull(struct scene_run *run, const struct cue *cue)
{
    struct move lull = {MOVE_LULL, .holds_messages = cue->is_holding, .events = (uint32_t)cue->events};

    if (cue->events > LULL_EVENTS_MAX) {
        error_set(run->notice, ERROR_CONFIG, "a lull has at most %d steps", LULL_EVENTS_MAX);
        return false;
    }
    for (int node = 0; node < run->world.trace.size; node++) {
        lull.resting |= schedule_is_named(cue->text, node_name(node)) ? BIT_OF(node) : 0;
    }
    world_take(&run->world, lull);
    return show_world(run);
}

/* Of the nodes in the list `minority`, those that are down stay down, and the others are cut off. */
static bool end_calmly(struct scene_run *run, const char *minority)
{
    struct world *world = &run->world;
    struct buffer cut_off = {};

    for (int node = 0; node < world->trace.size; node++) {
        struct move move = {world->nodes[node].is_up ? MOVE_CUT_OFF : MOVE_STOP, (int8_t)node};
        if (schedule_is_named(minority, node_name(node))) {
            run->is_beyond_level |= !world_may_join_minority(world, move);
            world_take(world, move);
        }
    }
    calm_play(world, PATIENCE_FULL);
    for (int node = 0; node < world->trace.size; node++) {
        if (has_bit(world->cut_off, node)) { /* a partition may have healed */
            buffer_add_format(&cut_off, "%s%s", cut_off.length > 0 ? "," : "", node_name(node));
        }
    }
    board_set_partition(run->board, buffer_string(&cut_off));
    buffer_free(&cut_off);
    return show_world(run);
}

bool scene_run_act(struct scene_run *run, const struct cue *cue)
{
    struct world *world = &run->world;
    bool needs_running_node = cue->verb == CUE_REQUEST || cue->verb == CUE_TIME || cue->verb == CUE_KILL;

    if (!may_go_on(run)) {
        return false;
    }
    if (needs_running_node && !world->nodes[cue->card].is_up) {
        error_set(run->notice, ERROR_PROCESS, "\"%.128s\": %s is down", cue->phrase.english,
                  node_name(cue->card));
        return false;
    }
    switch (cue->verb) {
    case CUE_REQUEST:
        return request(run, cue);
    case CUE_TIME:
        return fire_timer(run, cue);
    case CUE_KILL:
        run->crashes_after[cue->card] = (uint16_t)cue->after;
        if (cue->after > 0) { /* the node crashes during its next step */
            return true;
        }
        return make_move(run, (struct move){.kind = MOVE_CRASH, .node = (int8_t)cue->card});
    case CUE_START:
        if (world->nodes[cue->card].is_up) {
            return true;
        }
        return make_move(run, (struct move){.kind = MOVE_START, .node = (int8_t)cue->card});
    case CUE_CUT:
        board_set_partition(run->board, cue->text);
        return true;
    case CUE_WAIT:
        if (!is_offered(world, &(struct move){.kind = MOVE_WAIT})) {
            return true;
        }
        return make_move(run, (struct move){.kind = MOVE_WAIT});
    case CUE_LULL:
        return take_lull(run, cue);
    default: /* CUE_CALM */
        world->calm_delivers = cue->is_delivering;
        return end_calmly(run, cue->text);
    }
}

/* ---- the beginning ---- */

/* Returns the scene's level, or a negative error. The default is the hardest level that is no challenge. */
static int choose_level(const struct scene *scene, const struct exercise *exercise, struct error *error)
{
    if (scene->level[0] == '\0') {
        return exercise_last_required(exercise);
    }
    int named = exercise_find_level(exercise, text_of(scene->level));
    if (named < 0) {
        return error_set(error, ERROR_CONFIG, "%s has no level \"%s\"", exercise->name, scene->level);
    }
    return named;
}

/* Returns the index of the object that a `given` line such as "vote=no" names, or -1. The default is 0. */
static int find_given(const struct exercise_level *level, const char *line)
{
    if (line[0] == '\0') {
        return 0;
    }
    for (int i = 0; i < level->given_count; i++) {
        if (is_shown_as(level->givens[i], line) || is_shown_as(level->givens[i], STRING_OF("{%s}", line))) {
            return i;
        }
    }
    return -1;
}

/* The world would replace a given that an earlier node has, even if the scene names it. So the nodes without
 * a `given` line get those that are left. */
static int separate_givens(const struct scene *scene, struct trace *trace, struct error *error)
{
    unsigned taken = 0;

    for (int card = 0; card < scene->card_count; card++) {
        bool is_named = scene->givens[card][0] != '\0';
        if (is_named && has_bit(taken, trace->givens[card])) {
            return error_set(error, ERROR_CONFIG, "only one node may get \"%s\"", scene->givens[card]);
        }
        taken |= is_named ? BIT_OF(trace->givens[card]) : 0;
    }
    for (int card = 0; card < scene->card_count; card++) {
        while (scene->givens[card][0] == '\0' && has_bit(taken, trace->givens[card])) {
            trace->givens[card]++;
        }
        taken |= BIT_OF(trace->givens[card]);
    }
    return 0;
}

int scene_choose_trace(const struct scene *scene, const struct exercise *exercise, struct trace *trace,
                       struct error *error)
{
    *trace = (struct trace){.level = choose_level(scene, exercise, error), .size = scene->card_count};
    if (trace->level < 0) {
        return error->code;
    }
    const struct exercise_level *level = &exercise->levels[trace->level];
    if (scene->is_free_play && level->sizes[0] > trace->size) {
        return error_set(error, ERROR_CONFIG, "free play has three nodes, but %s needs more: write a scene",
                         exercise->name);
    }
    if (level->has_distinct_givens && level->given_count < trace->size) {
        return error_set(error, ERROR_CONFIG, "the level %s has %d nodes, but only %d distinct values",
                         level->key, trace->size, level->given_count);
    }
    for (int card = 0; card < scene->card_count; card++) {
        const char *wanted = scene->givens[card];
        int given = find_given(level, wanted);
        if (given < 0) {
            return error_set(error, ERROR_CONFIG, "%s gives no node \"%s\"", exercise->name, wanted);
        }
        trace->givens[card] = (uint8_t)given;
        trace->clock_leads_ms[card] = scene->clock_leads_ms[card];
        trace->clock_drifts_ppm[card] = scene->clock_drifts_ppm[card];
        if (scene->clock_drifts_ppm[card] != 0 && !level->has_true_time) {
            return error_set(error, ERROR_CONFIG, "a clock can drift only at a level with a clocks line");
        }
    }
    trace->start_ms = level->has_true_time ? scene->start_ms : 0;
    trace->seed = scene->seed;
    return level->has_distinct_givens ? separate_givens(scene, trace, error) : 0;
}

bool scene_run_begin(struct scene_run *run, struct harness *harness, const struct trace *trace)
{
    run->world.keeps_journal = true;
    run->is_beyond_level = !trace_has_clocks_of(trace, &harness->exercise->levels[trace->level]);
    world_begin(&run->world, harness, trace);
    return show_world(run);
}
