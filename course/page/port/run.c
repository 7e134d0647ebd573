/* Runs `lab try`, and sends its result to the user interface as the messages of messages.d.ts. */
#include "common/json/json.h"
#include "course/engine/command/answer.h"
#include "course/engine/command/try_exercise.h"
#include "course/engine/world/calm.h"
#include "course/page/port/imports.h"
#include "course/page/port/news.h"
#include "course/page/port/stepping.h"
#include "course/page/port/take_over.h"

#include <stdio.h>

#define PAUSE_ROOM_BYTES (256 * 1024)

static bool has_default_points;

/* ---- the verdict ---- */

static void add_points(struct buffer *out, int earned, int most)
{
    json_add_int(out, ",\"points\":{\"earned\":", earned);
    json_add_int(out, ",\"most\":", most);
    buffer_add_char(out, '}');
}

/* `score` may be nullptr. */
static void add_level(struct buffer *out, const struct evaluation *evaluation, const struct score *score,
                      int index)
{
    static const char *const outcomes[] = {[LEVEL_NOT_TRIED] = "untried",
                                           [LEVEL_TOO_SLOW] = "untried",
                                           [LEVEL_PASSES] = "passes",
                                           [LEVEL_PASSES_SO_FAR] = "passesSoFar",
                                           [LEVEL_FAILS] = "fails"};
    const struct exercise *exercise = evaluation->harness.exercise;
    const struct exercise_level *level = &exercise->levels[index];
    const struct level_result *result = &evaluation->levels[index];
    const char *comma = "";

    json_add_string(out, "{\"key\":", text_of(level->key));
    json_add_string(out, ",\"title\":", text_of(wording_choose(level->title)));
    json_add_string(out, ",\"outcome\":", text_of(outcomes[evaluation->outcomes[index]]));
    json_add_string(out, ",\"remark\":", text_of(exercise_level_remark(evaluation, score, index)));
    if (score != nullptr && level->points > 0) {
        add_points(out, score_of_level(score, exercise, index), level->points);
    }
    news_add_flag(out, ",\"isChallenge\":", level->is_challenge);
    json_add_int(out, ",\"runs\":", (int64_t)result->runs);
    buffer_add_string(out, ",\"broken\":[");
    for (int i = 0; i < exercise->guarantee_count; i++) {
        if (has_bit(result->broken, i)) {
            json_add_string(out, comma, text_of(wording_choose(exercise->guarantees[i].title)));
            comma = ",";
        }
    }
    buffer_add_string(out, "]}");
}

static void request_at(struct world *world, int node)
{
    size_t count = world_offer(world);

    for (const struct move *offer = world->offers; offer < world->offers + count; offer++) {
        if (offer->kind == MOVE_REQUEST && offer->node == node) {
            world_take(world, *offer);
            return;
        }
    }
}

/* In this run each node gets a request, if it may, and then nothing fails. */
static void add_passing_run(struct buffer *out, struct harness *harness)
{
    int level = exercise_last_required(harness->exercise);
    struct trace trace =
        take_over_settings(harness->exercise, level, harness->exercise->levels[level].sizes[0]);
    struct world world = {.keeps_journal = true};
    struct story story = {};

    world_begin(&world, harness, &trace);
    for (int node = 0; node < trace.size; node++) {
        request_at(&world, node);
    }
    if (!world_has_stopped(&world) && calm_play(&world, PATIENCE_FULL) == 0) {
        story_tell_played(&world, NO_ERROR, 0, STORY_SHORT, &story);
        buffer_add_string(out, ",\"example\":");
        stepping_add_story(out, harness, &story);
    }
    story_free(&story);
    world_free(&world);
}

static void tell_verdict(const struct exercise_answer *answer)
{
    const struct evaluation *evaluation = answer->evaluation;
    const struct score *score = has_default_points && answer->has_score ? &answer->score : nullptr;
    struct buffer out = {};
    struct buffer remarks = {};

    news_open(&out, "verdict");
    json_add_string(&out, ",\"file\":", text_of(answer->solution->main));
    news_add_flag(&out, ",\"passes\":", answer->passes);
    if (score != nullptr) {
        add_points(&out, score->points, LADDER_POINTS);
    }
    exercise_answer_add_remarks(answer, &remarks);
    json_add_string(&out, ",\"remarks\":", text_of(buffer_string(&remarks)));
    for (int i = 0; i < evaluation->harness.exercise->level_count; i++) {
        buffer_add_string(&out, i == 0 ? ",\"levels\":[" : ",");
        add_level(&out, evaluation, score, i);
    }
    json_add_int(&out, "],\"storyLevel\":", answer->level);
    if (answer->level >= 0) {
        buffer_add_string(&out, ",\"story\":");
        stepping_add_story(&out, &evaluation->harness, &answer->story);
    }
    if (answer->passes || answer->level < 0) {
        add_passing_run(&out, &answer->evaluation->harness);
    }
    news_tell(&out);
    buffer_free(&remarks);
}

/* ---- the command ---- */

static void on_repetition(const struct harness *harness, const struct story *story)
{
    struct buffer out = {};

    news_open(&out, "repetition");
    buffer_add_string(&out, ",\"story\":");
    stepping_add_story(&out, harness, story);
    news_tell(&out);
}

int page_run(bool is_portuguese, bool wants_points)
{
    struct arguments words = {};

    has_default_points = wants_points;
    arguments_add(&words, LIST_OF("try"));
    news_begin_job(is_portuguese, &words);
    int status =
        exercise_command_with((int)words.count, (char **)words.items,
                              &(struct exercise_listener){tell_verdict, on_repetition, wants_points});
    fflush(stdout);
    arguments_free(&words);
    return status;
}

/* Binaryen's Asyncify expects the bounds of the free bytes at the beginning. */
void *page_pause_room(void)
{
    static struct {
        char *next, *end;
        _Alignas(8) char bytes[PAUSE_ROOM_BYTES];
    } room;

    room.next = room.bytes;
    room.end = room.bytes + sizeof room.bytes;
    return &room;
}
