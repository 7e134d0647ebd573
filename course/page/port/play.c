/* Plays a scene with the student's code, as `lab live` does, and tells the user interface what may follow.
 * The page keeps only the scene. For each move it adds a step, and has the whole scene played again. */
#include "common/json/json.h"
#include "common/memory.h"
#include "course/engine/base/body.h"
#include "course/engine/base/source_text.h"
#include "course/engine/command/answer.h"
#include "course/engine/command/scene_text.h"
#include "course/engine/command/try_exercise.h"
#include "course/engine/exercise/algorithm.h"
#include "course/engine/exercise/level_limit.h"
#include "course/engine/world/replay.h"
#include "course/page/port/cards.h"
#include "course/page/port/imports.h"
#include "course/page/port/news.h"
#include "course/page/port/stepping.h"
#include "course/page/port/take_over.h"

#include <stdio.h>
#include <stdlib.h>

#define INPUT_PATH   "/runs/input" /* a scene, or a trace */
#define INPUT_MAX    (16 * 1024 * 1024)
#define MOVE_ALL_MAX 2000 /* the messages of a token ring never end */

/* The words of a job. WORD_MOVES is the number of steps to take over. After a scene, it names the messages to
 * move, as in "deliver 3 5" or "lose 4", or ends the run early, as in "until 36". The files come last. */
enum { WORD_EXERCISE, WORD_ALGORITHM, WORD_LAST_LEVEL, WORD_MOVES, WORD_FILES };

struct job {
    struct arguments words;
    struct buffer input;
    struct exercise exercise;
    struct solution solution;
    struct harness harness;

    struct scene scene;
    struct board board;
    struct scene_run run;
    struct error notice; /* why a step of the scene is not possible */
};

/* ---- the scene ---- */

static bool move_messages(struct job *job, const struct cue *cue)
{
    const struct board_item *message = board_find_message(&job->board, cue);

    if (message == nullptr && !cue->all) {
        error_set(&job->notice, ERROR_PROCESS, "\"%.128s\": there is no such message", cue->phrase.english);
        return false;
    }
    for (int left = cue->all ? MOVE_ALL_MAX : 1; left > 0 && message != nullptr; left--) {
        if (!scene_run_move(&job->run, message, cue->verb)) {
            return false;
        }
        message = board_find_message(&job->board, cue);
    }
    return true;
}

/* It skips the cues for a class, and the expectations. */
static bool perform(struct job *job, const struct cue *cue)
{
    if (cue_moves_message(cue)) {
        return move_messages(job, cue);
    }
    return cue->verb < CUE_REQUEST || cue->verb > CUE_CALM || scene_run_act(&job->run, cue);
}

static int64_t count_steps(const struct job *job)
{
    const struct world *world = &job->run.world;

    return (int64_t)take_over_count(world->journal, world->journal_count);
}

static void add_end(const struct job *job, struct buffer *out)
{
    news_begin_item(out);
    json_add_int(out, "", count_steps(job));
}

/* The step until which the job asks for the run; INT64_MAX if it asks for all. */
static int64_t find_last_step(const struct job *job)
{
    struct text words = text_of(job->words.items[WORD_MOVES]);
    int64_t last;

    return text_skip(&words, "until ") && text_to_int(words, 0, INT64_MAX, &last) ? last : INT64_MAX;
}

static bool has_gone_far_enough(const struct job *job)
{
    return count_steps(job) >= find_last_step(job);
}

/* A scene names a message by its rank, which each move changes. So the engine words the steps for a door or a
 * round one after the other, and appends them as JSON. It skips the messages that cannot move. */
static void move_chosen_messages(struct job *job, struct buffer *steps)
{
    struct text words = text_of(job->words.items[WORD_MOVES]);
    bool are_lost = text_is(text_take(&words, ' '), "lose");
    struct buffer step = {};
    int64_t number;

    while (text_to_int(text_take(&words, ' '), 1, UINT32_MAX, &number)) {
        buffer_clear(&step);
        if (cards_move_message(&job->run, number, are_lost, &step)) {
            json_add_string(steps, steps->length > 0 ? "," : "", buffer_text(&step));
        }
    }
    buffer_free(&step);
}

/* Appends the members "ends", which has an item for each step that was possible, and "added". */
static void play_steps(struct job *job, struct buffer *out)
{
    const struct cue *cue = job->scene.cues;
    const struct cue *end = cue + job->scene.count;
    struct buffer added = {};

    buffer_add_string(out, ",\"ends\":[");
    for (; cue < end && !has_gone_far_enough(job) && perform(job, cue); cue++) {
        if (cue + 1 == end || cue[1].verb == CUE_STEP) {
            add_end(job, out);
        }
    }
    if (cue == end && !has_gone_far_enough(job)) {
        move_chosen_messages(job, &added);
    }
    if (added.length > 0) {
        add_end(job, out);
    }
    buffer_add_format(out, "],\"added\":[%s]", buffer_string(&added));
    buffer_free(&added);
}

/* ---- the answer ---- */

static void add_beginnings(struct buffer *out, const struct exercise *exercise)
{
    struct buffer settings = {};

    buffer_add_string(out, ",\"beginnings\":[");
    for (int index = 0; index < exercise->level_count; index++) {
        const struct exercise_level *level = &exercise->levels[index];
        for (int i = 0; i < level->size_count && level->sizes[i] <= SCENE_CARDS_MAX; i++) {
            struct trace trace = take_over_settings(exercise, index, level->sizes[i]);
            buffer_clear(&settings);
            exercise_scene_add_settings(&settings, exercise, &trace, "/");
            news_begin_item(out);
            json_add_string(out, "{\"level\":", text_of(level->key));
            json_add_string(out, ",\"title\":", text_of(wording_choose(level->title)));
            json_add_int(out, ",\"nodes\":", trace.size);
            json_add_string(out, ",\"settings\":", buffer_text(&settings));
            buffer_add_char(out, '}');
        }
    }
    buffer_add_char(out, ']');
    buffer_free(&settings);
}

static void add_level(struct buffer *out, const struct exercise_level *level)
{
    json_add_string(out, ",\"level\":", text_of(level->key));
    news_add_flag(out, ",\"loses\":", level->loses);
    news_add_flag(out, ",\"hasDistinctGivens\":", level->has_distinct_givens);
    buffer_add_string(out, ",\"givens\":[");
    for (int i = 0; i < level->given_count; i++) {
        json_add_string(out, i > 0 ? "," : "", text_of(body_shown(level->givens[i])));
    }
    buffer_add_char(out, ']');
}

static void add_files(struct buffer *out, const struct solution *solution)
{
    json_add_string(out, ",\"files\":[", text_of(solution->main));
    for (size_t i = 0; i < solution->file_count; i++) {
        if (strcmp(solution->files[i].name, solution->main) != 0) {
            json_add_string(out, ",", text_of(solution->files[i].name));
        }
    }
    buffer_add_char(out, ']');
}

/* True if the network, a timer, a restart or a client in the middle of its script can still give a node an
 * event. A new client is not counted on. */
static bool can_go_on(struct world *world)
{
    size_t count = world_offer(world);

    for (const struct move *offer = world->offers; offer < world->offers + count; offer++) {
        bool continues_script =
            offer->kind == MOVE_REQUEST && world->nodes[offer->node].script_at[offer->client] > 0;
        if (continues_script || offer->kind == MOVE_START) {
            return true;
        }
    }
    return !world_is_at_rest(world);
}

/* True if the nodes owe progress, have nothing left to react to, and would still owe it after the calm
 * ending. That ending has the last word, because its requests may wake them. */
static bool is_stuck(struct world *world)
{
    if (world->is_calm || world_has_stopped(world) || can_go_on(world)) {
        return false;
    }
    unsigned owed = world_unmet_progress(world);
    if (owed == 0) {
        return false;
    }
    struct world ending = {};
    world_copy(&ending, world);
    owed &= calm_play(&ending, PATIENCE_FULL);
    world_free(&ending);
    return owed != 0;
}

/* Appends the members "broken" and "story". The story takes the world. */
static void add_verdict(struct job *job, struct buffer *out)
{
    unsigned broken = world_judge(&job->run.world);
    int first = broken != 0 ? __builtin_ctz(broken) : NO_ERROR;
    struct story story = {};

    buffer_add_string(out, ",\"broken\":[");
    for (int i = 0; i < job->exercise.guarantee_count; i++) {
        if (has_bit(broken, i)) {
            news_begin_item(out);
            json_add_string(out, "{\"key\":", text_of(job->exercise.guarantees[i].key));
            json_add_string(out, ",\"title\":", text_of(wording_choose(job->exercise.guarantees[i].title)));
            buffer_add_char(out, '}');
        }
    }
    buffer_add_string(out, "],\"story\":");
    story_tell_played(&job->run.world, first, job->run.broken_at[first], STORY_SHORT, &story);
    stepping_add_story(out, &job->harness, &story);
    story_free(&story);
}

/* Appends a scene with the first steps that a world has taken. */
static void add_scene(struct buffer *out, const char *before, struct world *world, int64_t steps)
{
    struct buffer scene = {};

    take_over_add_scene(&scene, world->harness, &world->trace, (size_t)steps);
    json_add_string(out, before, buffer_text(&scene));
    buffer_free(&scene);
}

static void tell_play(struct job *job)
{
    struct buffer out = {};

    news_open(&out, "play");
    play_steps(job, &out);
    json_add_string(&out, ",\"notice\":", text_of(job->notice.code != ERROR_NONE ? job->notice.words : ""));
    news_add_flag(&out, ",\"isBeyondLevel\":", job->run.is_beyond_level);
    news_add_flag(&out, ",\"isCalm\":", job->run.world.is_calm);
    news_add_flag(&out, ",\"isStuck\":", is_stuck(&job->run.world));
    json_add_int(&out, ",\"steps\":", count_steps(job));
    if (count_steps(job) > find_last_step(job)) {
        add_scene(&out, ",\"singleSteps\":", &job->run.world, find_last_step(job));
    }
    add_beginnings(&out, &job->exercise);
    add_level(&out, job->run.world.level);
    add_files(&out, &job->solution);
    cards_add(&out, &job->run);
    if (!harness_has_fatal_error(&job->harness)) {
        add_verdict(job, &out);
    }
    if (!harness_has_fatal_error(&job->harness)) {
        news_tell(&out);
    }
    buffer_free(&out);
}

/* ---- the two jobs ---- */

static struct error *blame_input(struct job *job)
{
    return fatal_error_blame(&job->harness.fatal_error, BLAME_EXERCISE);
}

static void play_scene(struct job *job)
{
    struct buffer mistakes = {};
    struct error error;
    struct trace trace;

    job->board.scene = &job->scene;
    job->run = (struct scene_run){&job->board, &job->notice};
    if (!scene_parse(&job->scene, "scene", buffer_text(&job->input), &mistakes)) {
        error_set(blame_input(job), ERROR_CONFIG, "the scene has a mistake: %.200s",
                  buffer_string(&mistakes));
    } else if (scene_choose_trace(&job->scene, &job->exercise, &trace, &error) != 0) {
        *blame_input(job) = error;
    } else if (scene_run_begin(&job->run, &job->harness, &trace)) {
        tell_play(job);
    }
    buffer_free(&mistakes);
}

/* Without a trace, the scene begins at the hardest level that is required. */
static void tell_scene(struct job *job)
{
    int level = exercise_last_required(&job->exercise);
    struct trace trace = take_over_settings(&job->exercise, level, job->exercise.levels[level].sizes[0]);
    struct text input = buffer_text(&job->input);
    struct world world = {};
    struct buffer out = {};
    int64_t steps = 0;

    if (input.length > 0 && !trace_read(&trace, &job->exercise, &input)) {
        error_set(blame_input(job), ERROR_CONFIG, "this run does not belong to the exercise");
        return;
    }
    text_to_int(text_of(job->words.items[WORD_MOVES]), 0, INT32_MAX, &steps);
    replay_trace(&world, &job->harness, &trace, PATIENCE_FULL);
    news_open(&out, "scene");
    add_scene(&out, ",\"text\":", &world, steps);
    news_tell(&out);
    world_free(&world);
    trace_free(&trace);
}

static bool open_job(struct job *job, struct fatal_error *fatal_error)
{
    const char *const *words = job->words.items;
    const char *algorithm = words[WORD_ALGORITHM][0] != '\0' ? words[WORD_ALGORITHM] : nullptr;
    const char *last_level = words[WORD_LAST_LEVEL][0] != '\0' ? words[WORD_LAST_LEVEL] : nullptr;

    source_read(INPUT_PATH, INPUT_MAX, &job->input);
    if (exercise_open(&job->exercise, words[WORD_EXERCISE], &fatal_error->error) != 0 ||
        algorithm_apply(&job->exercise, algorithm, &fatal_error->error) != 0 ||
        exercise_limit_levels(&job->exercise, last_level, &fatal_error->error) != 0) {
        fatal_error->blame = BLAME_EXERCISE;
        return false;
    }
    const struct solution_options options = {job->exercise.home, &words[WORD_FILES]};
    return solution_build(&job->solution, &options, fatal_error);
}

/* The page drops the module afterwards, so only the programs must end. */
static int run_job(bool is_portuguese, void (*work)(struct job *))
{
    struct job *job = memory_new_zeroed(1, sizeof *job);
    struct fatal_error *fatal_error = &job->harness.fatal_error;

    news_begin_job(is_portuguese, &job->words);
    if (open_job(job, fatal_error)) {
        harness_open(&job->harness, &job->exercise, &job->solution, HOST_REPEATING);
        work(job);
    }
    bool has_failed = harness_has_fatal_error(&job->harness);
    if (has_failed) {
        exercise_print_fatal_error(fatal_error);
    }
    harness_close(&job->harness);
    free(job);
    return has_failed ? EXERCISE_NO_VERDICT : EXERCISE_PASSES;
}

int page_play(bool is_portuguese)
{
    return run_job(is_portuguese, play_scene);
}

int page_take_over(bool is_portuguese)
{
    return run_job(is_portuguese, tell_scene);
}
