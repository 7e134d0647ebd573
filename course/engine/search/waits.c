#include "course/engine/search/waits.h"

#include "course/engine/base/body.h"
#include "course/engine/world/replay.h"

#define SAMPLES_MIN 6

/* For each step by which the mean wait exceeds a run without lulls. */
#define WORK_PER_STEP  1000
#define EXTRA_WORK_MAX 1000000

#define NAME_COLUMNS 40

static uint64_t mean_of(const struct waits *waits)
{
    return waits->count > 0 ? waits->sum / waits->count : 0;
}

void waits_add(struct waits *waits, const struct world *world)
{
    if (world->wait > 0) {
        waits->count++;
        waits->sum += world->wait;
        waits->longest = world->wait > waits->longest ? world->wait : waits->longest;
    }
}

bool waits_need_samples(const struct waits *waits, const struct exercise_level *level)
{
    return waits->count < SAMPLES_MIN && waits_extra_work(waits, level) > 0;
}

bool waits_are_too_long(const struct waits *waits)
{
    return mean_of(waits) > WAIT_MAX;
}

uint64_t waits_extra_work(const struct waits *waits, const struct exercise_level *level)
{
    uint64_t steps = (uint64_t)level->steps < WAIT_MAX / 10 ? (uint64_t)level->steps : WAIT_MAX / 10;
    uint64_t work = mean_of(waits) > steps ? (mean_of(waits) - steps) * WORK_PER_STEP : 0;

    return work < EXTRA_WORK_MAX ? work : EXTRA_WORK_MAX;
}

uint64_t waits_reach(const struct waits *waits, const struct exercise_level *level)
{
    return (uint64_t)level->steps + waits->longest * 3 / 2;
}

/* ---- the refusal ---- */

static bool is_event(const struct happening *happening)
{
    return happening->kind == HAPPENED_MOVE &&
           (happening->move.kind == MOVE_TIMER || happening->move.kind == MOVE_DELIVER);
}

static size_t count_like(const struct world *world, const struct move *move)
{
    size_t count = 0;

    for (const struct happening *at = world->journal; at < world->journal + world->journal_count; at++) {
        count += is_event(at) && at->move.kind == move->kind && at->move.name == move->name;
    }
    return count;
}

/* The first timer or message of the name that is most frequent in the journal, or nullptr. */
static const struct happening *find_most_frequent(const struct world *world, size_t *most)
{
    const struct happening *found = nullptr;
    struct hash_set counted = {};

    *most = 0;
    for (const struct happening *at = world->journal; at < world->journal + world->journal_count; at++) {
        bool is_new = is_event(at) && hash_set_add(&counted, hash_add(at->move.name, at->move.kind));
        size_t count = is_new ? count_like(world, &at->move) : 0;
        if (count > *most) {
            found = at;
            *most = count;
        }
    }
    hash_set_free(&counted);
    return found;
}

void waits_refuse(struct harness *harness, const struct trace *trace)
{
    struct world world = {.keeps_journal = true};
    struct buffer name = {};
    size_t count;

    replay_trace(&world, harness, trace, PATIENCE_FULL);
    const struct happening *repeated = find_most_frequent(&world, &count);
    if (repeated != nullptr && !harness_has_fatal_error(harness)) {
        struct error *error = fatal_error_blame(&harness->fatal_error, BLAME_STUDENT);
        bool is_timer = repeated->move.kind == MOVE_TIMER;
        bool has_type = !is_timer && repeated->packet.type != nullptr;
        body_show_text(&name, symbol_text(has_type ? repeated->packet.type : repeated->content),
                       NAME_COLUMNS);
        if (is_timer) {
            error_set(error, ERROR_PROCESS,
                      "no verdict: the nodes wait for more steps than the search can follow. In one run, the "
                      "timer %s fires %zu times. Let it fire less often before a node acts",
                      buffer_string(&name), count);
        } else {
            error_set(error, ERROR_PROCESS,
                      "no verdict: the nodes wait for more steps than the search can follow. In one run, the "
                      "message %s arrives %zu times. Send it less often before a node acts",
                      buffer_string(&name), count);
        }
    }
    buffer_free(&name);
    world_free(&world);
}
