#include "course/live/exercise_backend.h"

#include "common/base/words.h"
#include "common/memory.h"
#include "course/engine/base/body.h"
#include "course/engine/exercise/algorithm.h"
#include "course/engine/story/citation.h"
#include "course/live/board_world.h"
#include "course/live/scene_code.h"
#include "course/live/scene_run.h"

#include <stdlib.h>

/* A mark of the diagram that is not in the world's journal: the number of a step, or a partition. */
struct aside {
    size_t at; /* the length of the journal at that time */
    enum { ASIDE_STEP, ASIDE_CUT } type;
    char text[SCENE_TEXT_MAX];
};

struct exercise_nodes {
    struct exercise exercise;
    struct solution solution;
    struct harness harness;
    struct scene_run run;
    struct aside *asides; /* owned */
    size_t aside_count, aside_capacity;
};

/* The details appear only once. */
static void report_fatal_error(struct backend *backend, struct fatal_error *fatal_error)
{
    backend->notice = fatal_error->error;
    if (fatal_error->details.length > 0) {
        fwrite(fatal_error->details.bytes, 1, fatal_error->details.length, stderr);
        buffer_clear(&fatal_error->details);
    }
}

/* Returns `is_done`. */
static bool conclude(struct backend *backend, bool is_done)
{
    struct exercise_nodes *nodes = backend->processes;

    if (harness_has_fatal_error(&nodes->harness)) {
        report_fatal_error(backend, &nodes->harness.fatal_error);
    }
    return is_done;
}

static void add_aside(struct backend *backend, struct aside aside, const char *text)
{
    struct exercise_nodes *nodes = backend->processes;

    aside.at = nodes->run.world.journal_count;
    APPEND(aside.text, text);
    *memory_add(nodes->asides, nodes->aside_count, nodes->aside_capacity) = aside;
}

/* ---- steps ---- */

static bool move_message(struct backend *backend, const struct board_item *message, enum cue_verb verb)
{
    struct exercise_nodes *nodes = backend->processes;

    return conclude(backend, scene_run_move(&nodes->run, message, verb));
}

static bool act(struct backend *backend, const struct cue *cue)
{
    struct exercise_nodes *nodes = backend->processes;
    bool is_done = scene_run_act(&nodes->run, cue);

    if (is_done && cue->verb == CUE_CUT) {
        add_aside(backend, (struct aside){.type = ASIDE_CUT}, cue->text);
    }
    return conclude(backend, is_done);
}

/* Each action has updated the board already. */
static bool look(struct backend *)
{
    return true;
}

/* ---- the verdict and the diagram ---- */

/* True if a node is down, and no message is in transit that could help the others. */
static bool is_stalled(const struct backend *backend)
{
    bool has_down_node = false;

    for (int card = 0; card < backend->scene->card_count; card++) {
        if (board_find(&backend->board, card, PLACE_TRANSIT, nullptr) != nullptr) {
            return false;
        }
        has_down_node = has_down_node || board_is_down(&backend->board, card);
    }
    return has_down_node;
}

static void judge_world(struct backend *backend, struct backend_verdict *out)
{
    struct exercise_nodes *nodes = backend->processes;
    struct world *world = &nodes->run.world;
    struct ruling ruling = {};

    unsigned unmet = is_stalled(backend) ? world_unmet_progress(world) : 0;
    world_explain(world, &ruling);
    if (harness_has_fatal_error(&nodes->harness)) {
        backend->notice = nodes->harness.fatal_error.error;
        return;
    }
    for (int i = 0; i < nodes->exercise.guarantee_count; i++) {
        const struct exercise_guarantee *guarantee = &nodes->exercise.guarantees[i];
        const char *title = wording_choose(guarantee->title);
        bool is_checked = i != NO_ERROR && has_bit(world->level->demanded, i) &&
                          (world->is_calm || !guarantee->is_progress);
        if (has_bit(ruling.broken, i)) {
            if (out->names.length == 0) {
                buffer_add_string(&out->sentence, wording_choose(ruling.why[i]));
            }
            buffer_add_format(&out->names, "%s ", guarantee->key);
            cJSON_AddItemToArray(out->violated, cJSON_CreateString(title));
        } else if (has_bit(unmet, i)) {
            cJSON_AddItemToArray(out->blocked, cJSON_CreateString(title));
        } else if (is_checked) {
            cJSON_AddItemToArray(out->kept, cJSON_CreateString(title));
        }
    }
}

static void draw_aside(const struct backend *backend, const struct aside *aside, struct diagram *diagram)
{
    if (aside->type == ASIDE_STEP) {
        diagram_set_margin(diagram, aside->text);
    } else if (aside->text[0] == '\0') {
        diagram_mark(diagram, nullptr, DIAGRAM_HEAL, _("the partition ends"));
    }
    for (int card = 0; aside->type == ASIDE_CUT && card < backend->scene->card_count; card++) {
        if (schedule_is_named(aside->text, node_name(card))) {
            diagram_mark(diagram, node_name(card), DIAGRAM_CUT, _("is cut off"));
        }
    }
}

static void draw(struct backend *backend, struct diagram *diagram)
{
    struct exercise_nodes *nodes = backend->processes;
    unsigned broken = world_judge(&nodes->run.world);
    int guarantee = broken != 0 ? __builtin_ctz(broken) : NO_ERROR; /* that of the verdict's sentence */
    bool *cited = citation_find(&nodes->run.world, guarantee, nodes->run.broken_at[guarantee]);
    struct journal_arrows arrows = {};
    size_t drawn = 0;

    diagram->is_failure = broken != 0;
    for (size_t i = 0; i < nodes->aside_count; i++) {
        journal_draw(&nodes->run.world, drawn, nodes->asides[i].at, cited, &arrows, diagram);
        drawn = nodes->asides[i].at;
        draw_aside(backend, &nodes->asides[i], diagram);
    }
    journal_draw(&nodes->run.world, drawn, nodes->run.world.journal_count, cited, &arrows, diagram);
    free(arrows.items);
    free(cited);
}

static void mark_step(struct backend *backend, const char *number)
{
    add_aside(backend, (struct aside){.type = ASIDE_STEP}, number);
}

static void describe(struct backend *backend, cJSON *state)
{
    const struct exercise_nodes *nodes = backend->processes;
    const struct world *world = &nodes->run.world;
    cJSON *exercise = cJSON_AddObjectToObject(state, "exercise");
    cJSON *givens = cJSON_AddArrayToObject(exercise, "givens");

    cJSON_AddArrayToObject(state, "requests");
    cJSON_AddBoolToObject(exercise, "isBeyondLevel", nodes->run.is_beyond_level);
    for (int card = 0; world->level->given_count > 0 && card < world->trace.size; card++) {
        document_add_text(givens, nullptr,
                          text_of(body_shown(world->level->givens[world->trace.givens[card]])));
    }
}

/* ---- opening and closing ---- */

static bool build_solution(struct backend *backend, struct exercise_nodes *nodes)
{
    struct fatal_error fatal_error = {};
    bool is_built = scene_code_build(backend->scene, &nodes->exercise, backend->options.directory,
                                     &nodes->solution, &fatal_error);

    if (!is_built) {
        report_fatal_error(backend, &fatal_error);
    }
    fatal_error_free(&fatal_error);
    return is_built;
}

static bool open_exercise(struct backend *backend)
{
    const struct scene *scene = backend->scene;
    struct exercise_nodes *nodes = memory_new_zeroed(1, sizeof *nodes);
    struct trace trace;
    const char *algorithm = scene->algorithm[0] != '\0' ? scene->algorithm : nullptr;

    if (scene_code_open_exercise(scene, &nodes->exercise, &backend->notice) != 0 ||
        algorithm_apply(&nodes->exercise, algorithm, &backend->notice) != 0 ||
        scene_choose_trace(scene, &nodes->exercise, &trace, &backend->notice) != 0 ||
        !build_solution(backend, nodes)) {
        solution_free(&nodes->solution);
        free(nodes);
        return false;
    }
    backend->processes = nodes;
    harness_open(&nodes->harness, &nodes->exercise, &nodes->solution, HOST_APART);
    nodes->run = (struct scene_run){&backend->board, &backend->notice};
    return conclude(backend, scene_run_begin(&nodes->run, &nodes->harness, &trace));
}

static void close_exercise(struct backend *backend)
{
    struct exercise_nodes *nodes = backend->processes;

    world_free(&nodes->run.world);
    harness_close(&nodes->harness);
    solution_free(&nodes->solution);
    free(nodes->asides);
    free(nodes);
}

const struct backend_kind exercise_backend = {.open = open_exercise,
                                              .close = close_exercise,
                                              .look = look,
                                              .move = move_message,
                                              .act = act,
                                              .judge = judge_world,
                                              .draw = draw,
                                              .mark_step = mark_step,
                                              .describe = describe};
