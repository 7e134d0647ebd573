/* The first question is the program's failing run, if it has one, with its decisive step. Another step makes
 * a good question if the node compares its state with a message in it, as for a request that is answered or
 * deferred. This file plays short random runs, compares their steps, and keeps only the causes of the chosen
 * step. */
#include "course/grade/trial/defence_runs.h"

#include "common/base/min_max.h"
#include "common/base/random.h"
#include "common/memory.h"
#include "course/engine/world/replay.h"
#include "course/engine/world/ticks.h"

#include <stdlib.h>

#define RUNS      48
#define RUN_STEPS 24
#define TRIES     64 /* for each question */

#define USUAL_NODES 3
#define STEPS_LEAST 4 /* a shorter run has too little state to ask about, */
#define STEPS_MOST  8 /* and a longer one takes more than a minute to read */

/* These features of a step raise the rating of its question. */
#define WORTH_OF_COMPARISON  12
#define WORTH_OF_DECISION    4 /* the same type of event has another outcome elsewhere */
#define WORTH_OF_NEW_OUTCOME 6 /* the question before has another */
#define WORTH_OF_NEW_TYPE    2

struct chooser {
    struct harness *harness;
    struct random random;
    struct world world;
    struct trace runs[RUNS];
    struct steps steps;
};

/* ---- random runs ---- */

/* Gentle levels make requests wait for steps that are no causes, so their runs could not be shortened. */
static int draw_level(struct chooser *chooser)
{
    const struct exercise *exercise = chooser->harness->exercise;
    unsigned full = exercise_required_levels(exercise) & ~exercise_gentle_levels(exercise);
    int level = (int)random_below(&chooser->random, (uint64_t)exercise_last_required(exercise) + 1);

    while (level < exercise_last_required(exercise) && !has_bit(full, level)) {
        level++;
    }
    return level;
}

static struct trace draw_settings(struct chooser *chooser)
{
    struct trace settings = {.level = draw_level(chooser)};
    const struct exercise_level *level = &chooser->harness->exercise->levels[settings.level];

    settings.seed = (uint32_t)random_next(&chooser->random);
    for (int i = 0; i < level->size_count && settings.size < USUAL_NODES; i++) {
        settings.size = level->sizes[i];
    }
    for (int node = 0; node < settings.size; node++) {
        settings.givens[node] = (uint8_t)random_below(&chooser->random, (uint64_t)level->given_count);
        if (level->has_true_time && !has_bit(level->exact_clocks, node)) {
            settings.clock_leads_ms[node] =
                (int)random_below(&chooser->random, (uint64_t)level->offset_max_ms);
        }
    }
    return settings;
}

/* Most steps should bring the algorithm forward. */
static uint64_t weight_of(const struct move *move)
{
    if (move->kind == MOVE_DELIVER) {
        return move->is_again ? 1 : 24;
    }
    if (move->kind == MOVE_REQUEST || move->kind == MOVE_START) {
        return 12;
    }
    return move->kind == MOVE_CRASH ? 1 : 3;
}

static struct move draw_move(struct chooser *chooser)
{
    const struct world *world = &chooser->world;
    const struct move *chosen = world->offers;
    uint64_t total = 0;

    for (const struct move *offer = world->offers; offer < world->offers + world->offer_count; offer++) {
        total += weight_of(offer);
        if (random_below(&chooser->random, total) < weight_of(offer)) {
            chosen = offer;
        }
    }
    return *chosen;
}

/* Notes the step that the world has just taken. */
static void note_step(struct chooser *chooser, size_t run, const struct node_state *state_before)
{
    const struct world *world = &chooser->world;
    const struct happening *entry = &world->journal[world->journal_count - 1];
    struct steps *steps = &chooser->steps;

    while (entry->kind != HAPPENED_MOVE) {
        entry--;
    }
    struct step step = step_take(chooser->harness, entry->node, &state_before, entry->event);
    step.run = run;
    step.index = world->trace.count - 1;
    *memory_add(steps->items, steps->count, steps->capacity) = step;
}

static void play_run(struct chooser *chooser, size_t run)
{
    struct world *world = &chooser->world;
    struct trace settings = draw_settings(chooser);

    world_begin(world, chooser->harness, &settings);
    while (world->trace.count < RUN_STEPS && world_offer(world) > 0) {
        struct move move = draw_move(chooser);
        struct move tick;
        if (move.kind == MOVE_TIMER && ticks_find_next(world, move.node, &tick)) {
            world_take(world, (struct move){MOVE_TICKS, move.node, .ticks = TICKS_MAX});
            continue;
        }
        const struct node_state *state = world->nodes[move.node].memory.state;
        world_take(world, move);
        if (world->reaction != nullptr && !world->was_tick && !world_has_stopped(world)) {
            note_step(chooser, run, state);
        }
    }
    trace_copy(&chooser->runs[run], &world->trace);
}

/* ---- the causes of a step ---- */

/* Removes the steps that did not happen before the last one, in the sense of Lamport. */
static void keep_causes(struct trace *trace)
{
    unsigned nodes = BIT_OF(trace->moves[trace->count - 1].node); /* whose earlier steps are causes */

    for (size_t i = trace->count - 1; i-- > 0;) {
        const struct move *move = &trace->moves[i];
        for (const struct move *later = move + 1; later < trace->moves + trace->count; later++) {
            if (later->kind == MOVE_DELIVER && later->origin == move->label) {
                nodes |= BIT_OF(move->node);
            }
        }
        bool explains_silence = move->kind == MOVE_CRASH; /* of a node that does not answer */
        if (move->kind != MOVE_WAIT && !explains_silence && !has_bit(nodes, move->node)) {
            trace_remove(trace, i, 1);
        }
    }
}

/* True if all steps of the run are possible, and the last one still has its outcome. */
static bool leads_to(struct chooser *chooser, const struct trace *trace, const struct step *step)
{
    struct world *world = &chooser->world;

    world_begin(world, chooser->harness, trace);
    for (size_t i = 0; i < trace->count; i++) {
        if (!replay_move(world, &trace->moves[i]) && trace->moves[i].kind != MOVE_WAIT) {
            return false;
        }
    }
    return world->reaction != nullptr && step_outcome(world->reaction) == step->outcome &&
           !world_has_stopped(world);
}

/* Where delays have a bound, time cannot pass without the steps of other nodes. The run then stays whole. */
static void cut_run(struct chooser *chooser, const struct step *step, struct trace *out)
{
    struct trace whole = chooser->runs[step->run];

    whole.count = step->index + 1;
    trace_copy(out, &whole);
    keep_causes(out);
    trace_copy(out, leads_to(chooser, out, step) ? &chooser->world.trace : &whole);
}

/* ---- a question from the random runs ---- */

static bool decides(const struct chooser *chooser, const struct step *step)
{
    return steps_count_alike(&chooser->steps, step, false) > 0;
}

static struct contrast find_contrast(struct chooser *chooser, const struct step *step)
{
    return steps_find_contrast(&chooser->steps, chooser->harness, step);
}

static bool compares(struct chooser *chooser, const struct step *step)
{
    return find_contrast(chooser, step).message != nullptr;
}

/* Each outcome of each event has the same chance, however rare it is in the runs. */
static const struct step *draw_step(struct chooser *chooser)
{
    for (;;) {
        const struct step *step = &chooser->steps.items[random_below(&chooser->random, chooser->steps.count)];
        if (random_below(&chooser->random, steps_count_alike(&chooser->steps, step, true)) == 0) {
            return step;
        }
    }
}

/* A question is useless with a rating of 0. The node must act in the first, which has no `earlier` one. */
static int rate(struct chooser *chooser, const struct step *step, const struct trace *run,
                const struct step *earlier)
{
    bool is_new_type = earlier == nullptr || step->type != earlier->type;
    bool is_new = is_new_type || step->outcome != earlier->outcome;
    bool is_comparison = compares(chooser, step);
    int length = 0;

    if ((step->outcome == 0 && (earlier == nullptr || !decides(chooser, step))) ||
        (!is_new && (!is_comparison || step->state == earlier->state))) {
        return 0;
    }
    for (size_t i = 0; i < run->count; i++) {
        length += run->moves[i].kind != MOVE_WAIT;
    }
    int misfit = MAX(0, STEPS_LEAST - length) + MAX(0, length - STEPS_MOST);
    return RUN_STEPS + WORTH_OF_COMPARISON * is_comparison + WORTH_OF_DECISION * decides(chooser, step) +
           WORTH_OF_NEW_OUTCOME * is_new + WORTH_OF_NEW_TYPE * is_new_type - misfit;
}

static const struct story_line *find_last_step(const struct story *story)
{
    const struct story_line *last = nullptr;

    for (size_t i = 0; i < story->part_count; i++) {
        last = story->parts[i].kind == LINE_STEP ? &story->parts[i] : last;
    }
    return last;
}

/* Returns false if no step is worth a question. `earlier` may be nullptr, and may be `asked`. */
static bool ask_at_random(struct chooser *chooser, const struct step *earlier, struct question *question,
                          struct step *asked)
{
    const struct step *best = nullptr;
    struct trace best_run = {};
    struct trace run = {};
    int best_rating = 0;

    for (int try = 0; try < TRIES; try++) {
        const struct step *step = draw_step(chooser);
        cut_run(chooser, step, &run);
        int rating = rate(chooser, step, &run, earlier);
        if (rating > best_rating) {
            best = step;
            best_rating = rating;
            trace_copy(&best_run, &run);
        }
    }
    if (best != nullptr) {
        story_tell(chooser->harness, &best_run, NO_ERROR, STORY_FULL, &question->story);
        question->asked = find_last_step(&question->story);
        question->contrast = find_contrast(chooser, best);
        *asked = *best;
    }
    trace_free(&best_run);
    trace_free(&run);
    return best != nullptr;
}

/* ---- a question from the failing run ---- */

/* The steps in which a node gets an event, and which have a line of their own in the story. The `index` of
 * each is that of its line. */
static struct steps list_told_steps(struct harness *harness, const struct story *story)
{
    const struct node_state *states[NODES_MAX] = {};
    struct steps steps = {};
    size_t line = 0;

    for (size_t i = 0; i < story->journal_count; i++) {
        const struct happening *entry = &story->journal[i];
        if (entry->kind != HAPPENED_MOVE || entry->event.content == nullptr) {
            continue;
        }
        states[entry->node] = entry->event.kind == ON_START ? nullptr : states[entry->node];
        struct step step = step_take(harness, entry->node, &states[entry->node], entry->event);
        while (line < story->part_count &&
               (story->parts[line].kind != LINE_STEP || story->parts[line].first < i)) {
            line++;
        }
        if (line < story->part_count && story->parts[line].first == i) {
            step.index = line;
            *memory_add(steps.items, steps.count, steps.capacity) = step;
        }
    }
    return steps;
}

/* The step that sent the message which `receiver` gets, or nullptr. */
static const struct step *find_sender(const struct story *story, const struct steps *steps,
                                      const struct step *receiver)
{
    uint32_t number = story->journal[story->parts[receiver->index].first].packet.number;

    for (const struct step *step = steps->items; receiver->event.kind == ON_MESSAGE && step < receiver;
         step++) {
        const struct story_line *line = &story->parts[step->index];
        for (size_t i = line->first; i < line->end; i++) {
            if (story->journal[i].kind == HAPPENED_ACTION && story->journal[i].packet.number == number) {
                return step;
            }
        }
    }
    return nullptr;
}

/* The last step before `end` in which the node compares, or nullptr. */
static const struct step *find_comparison(struct chooser *chooser, const struct step *first,
                                          const struct step *end, bool must_act)
{
    for (const struct step *step = end; step > first;) {
        step--;
        if ((step->outcome != 0 || !must_act) && compares(chooser, step)) {
            return step;
        }
    }
    return nullptr;
}

/* True if the node has got a request before this step, and has given no output since. */
static bool has_waiting_client(const struct story *story, const struct step *step)
{
    for (size_t i = story->parts[step->index].first; i-- > 0;) {
        const struct happening *entry = &story->journal[i];
        if (entry->node != step->node) {
            continue;
        }
        if (entry->kind == HAPPENED_ACTION && entry->action->kind == NODE_OUTPUTS) {
            return false;
        }
        if (entry->kind == HAPPENED_MOVE &&
            (entry->move.kind == MOVE_REQUEST || entry->move.kind == MOVE_START)) {
            return entry->move.kind == MOVE_REQUEST;
        }
    }
    return false;
}

/* True if the node gets a message, and sends to no other node than its sender. */
static bool only_replies(const struct story *story, const struct step *step)
{
    const struct story_line *line = &story->parts[step->index];
    bool replies = false;

    for (size_t i = line->first; i < line->end && step->event.kind == ON_MESSAGE; i++) {
        const struct happening *entry = &story->journal[i];
        if (entry->kind == HAPPENED_ACTION && entry->action->kind == NODE_SENDS) {
            if (entry->action->to != step->event.sender) {
                return false;
            }
            replies = true;
        }
    }
    return replies;
}

/* The last step in which a node gives way although its own client waits, whatever the message says; or
 * nullptr. Such a message has another outcome in other runs, so a comparison is probably missing here. */
static const struct step *find_blind_reply(struct chooser *chooser, const struct story *story,
                                           const struct steps *steps)
{
    for (const struct step *step = steps->items + steps->count; step > steps->items;) {
        step--;
        if (only_replies(story, step) && has_waiting_client(story, step) && decides(chooser, step) &&
            !compares(chooser, step)) {
            return step;
        }
    }
    return nullptr;
}

/* The last step of a run that breaks safety usually only shows the damage, as when a second client enters.
 * So the steps before it come first. */
static const struct step *find_unsafe_choice(struct chooser *chooser, const struct story *story,
                                             const struct steps *steps)
{
    const struct step *last = &steps->items[steps->count - 1];
    const struct step *sender = find_sender(story, steps, last);

    if (sender != nullptr && compares(chooser, sender)) {
        return sender;
    }
    const struct step *blind_reply = find_blind_reply(chooser, story, steps);
    if (blind_reply != nullptr) {
        return blind_reply;
    }
    bool last_compares = compares(chooser, last);
    bool was_sent_by_choice =
        sender != nullptr && sender->event.kind != ON_MESSAGE && decides(chooser, sender);
    if (was_sent_by_choice && !last_compares) { /* as when a release sends replies that it does not owe */
        return sender;
    }
    const struct step *comparison = find_comparison(chooser, steps->items, last, true);
    if (comparison != nullptr) {
        return comparison;
    }
    return last_compares ? last : nullptr;
}

/* The last step at which a node could have avoided the failure, as far as the program's other runs show a
 * choice there; or nullptr. A lack of progress is likely to come from the last comparison. */
static const struct step *find_decisive(struct chooser *chooser, const struct story *story,
                                        const struct steps *steps, int guarantee)
{
    const struct step *last = &steps->items[steps->count - 1];

    if (guarantee == NO_ERROR) {
        return last;
    }
    if (chooser->harness->exercise->guarantees[guarantee].is_progress) {
        return find_comparison(chooser, steps->items, last + 1, false);
    }
    return find_unsafe_choice(chooser, story, steps);
}

/* Returns false if the program passes, or if no node gets an event in its failing run. */
static bool ask_about_failure(struct chooser *chooser, const struct evaluation *evaluation,
                              struct question *question, struct step *asked)
{
    if (evaluation_passes(evaluation)) {
        return false;
    }
    int level = evaluation_first_failure(evaluation);
    int guarantee = evaluation_first_guarantee(evaluation, level);
    struct story *story = &question->story;

    story_tell(chooser->harness, &evaluation->levels[level].counterexamples[guarantee].trace, guarantee,
               STORY_FULL, story);
    struct steps steps = list_told_steps(chooser->harness, story);
    if (steps.count > 0) {
        const struct step *decisive = find_decisive(chooser, story, &steps, guarantee);
        if (decisive != nullptr) {
            *asked = *decisive;
            question->asked = &story->parts[asked->index];
            question->contrast = find_contrast(chooser, asked);
        }
        question->is_of_failure = true;
    } else {
        story_free(story);
    }
    free(steps.items);
    return question->is_of_failure;
}

/* ---- all questions ---- */

static bool has_acted(const struct steps *steps)
{
    for (size_t i = 0; i < steps->count; i++) {
        if (steps->items[i].outcome != 0) {
            return true;
        }
    }
    return false;
}

size_t defence_choose_questions(struct evaluation *evaluation, uint64_t seed,
                                struct question questions[QUESTIONS_MAX])
{
    struct chooser chooser = {&evaluation->harness, {seed}, {.keeps_journal = true}};
    struct step asked;
    size_t count = 0;

    for (size_t run = 0; run < RUNS; run++) {
        play_run(&chooser, run);
    }
    if (has_acted(&chooser.steps)) {
        count += ask_about_failure(&chooser, evaluation, &questions[0], &asked);
        const struct step *earlier = questions[0].asked != nullptr ? &asked : nullptr;
        while (count < QUESTIONS_MAX && ask_at_random(&chooser, earlier, &questions[count], &asked)) {
            earlier = &asked;
            count++;
        }
    }
    for (size_t run = 0; run < RUNS; run++) {
        trace_free(&chooser.runs[run]);
    }
    free(chooser.steps.items);
    world_free(&chooser.world);
    return count;
}
