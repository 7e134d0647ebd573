#include "course/engine/world/trace.h"

#include "common/memory.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define MOVES_MAX 100000 /* in a file */
#define MILLION   1000000

void trace_copy(struct trace *to, const struct trace *from)
{
    struct move *moves = memory_grow(to->moves, &to->capacity, from->count + 1, sizeof *moves);
    size_t capacity = to->capacity;

    if (from->count > 0) {
        memcpy(moves, from->moves, from->count * sizeof *moves);
    }
    *to = *from;
    to->moves = moves;
    to->capacity = capacity;
}

int64_t trace_read_clock(const struct trace *trace, int node, int64_t true_ms)
{
    int drift_ppm = trace->clock_drifts_ppm[node];

    return trace->clock_leads_ms[node] +
           (drift_ppm == 0 ? true_ms : true_ms * (MILLION + drift_ppm) / MILLION);
}

int64_t trace_true_duration(const struct trace *trace, int node, int64_t clock_ms)
{
    int64_t rate_ppm = MILLION + trace->clock_drifts_ppm[node];

    return (clock_ms * MILLION + rate_ppm - 1) / rate_ppm;
}

bool trace_has_clocks_of(const struct trace *trace, const struct exercise_level *level)
{
    for (int node = 0; level->has_true_time && node < trace->size; node++) {
        bool is_exact = has_bit(level->exact_clocks, node);
        if (abs(trace->clock_leads_ms[node]) > (is_exact ? 0 : level->offset_max_ms) ||
            abs(trace->clock_drifts_ppm[node]) > (is_exact ? 0 : level->drift_max_ppm)) {
            return false;
        }
    }
    return level->has_true_time || trace->start_ms == 0;
}

void trace_insert(struct trace *trace, size_t at, struct move move)
{
    assert(at <= trace->count);
    trace->moves = memory_grow(trace->moves, &trace->capacity, trace->count + 1, sizeof move);
    memmove(&trace->moves[at + 1], &trace->moves[at], (trace->count - at) * sizeof move);
    trace->moves[at] = move;
    trace->count++;
}

void trace_remove(struct trace *trace, size_t at, size_t count)
{
    assert(at + count <= trace->count);
    trace->count -= count;
    memmove(&trace->moves[at], &trace->moves[at + count], (trace->count - at) * sizeof *trace->moves);
}

void trace_free(struct trace *trace)
{
    free(trace->moves);
    *trace = (struct trace){};
}

/* ---- as text ---- */

/* The first line: the level, the number of steps, 1 for a calm ending, and a given for each node. After a
 * semicolon: 1 for ordered values, the seed, the lead of each clock, and at a level with a true time the
 * drift of each, and the start unless it is 0. Version 1.2.0 had no semicolon. */
void trace_write(const struct trace *trace, const struct exercise *exercise, struct buffer *out)
{
    buffer_add_format(out, "%s %zu %d", exercise->levels[trace->level].key, trace->count, trace->ends_calmly);
    for (int node = 0; node < trace->size; node++) {
        buffer_add_format(out, " %d", trace->givens[node]);
    }
    buffer_add_format(out, ";%d %" PRIu32, trace->has_ordered_values, trace->seed);
    for (int node = 0; node < trace->size; node++) {
        buffer_add_format(out, " %d", trace->clock_leads_ms[node]);
    }
    for (int node = 0; exercise->levels[trace->level].has_true_time && node < trace->size; node++) {
        buffer_add_format(out, " %d", trace->clock_drifts_ppm[node]);
    }
    if (trace->start_ms != 0) {
        buffer_add_format(out, " %d", trace->start_ms);
    }
    buffer_add_char(out, '\n');
    for (const struct move *move = trace->moves; move < trace->moves + trace->count; move++) {
        buffer_add_format(out, "%d %d %d %d %d %d", move->kind, move->node, move->peer, move->client,
                          move->is_again, move->crash_point);
        buffer_add_format(out, " %" PRIu32 " %" PRIu32 " %016" PRIx64 " %016" PRIx64, move->label,
                          move->origin, move->name, move->body);
        if (move->kind == MOVE_TICKS || move->kind == MOVE_LULL) {
            buffer_add_format(out, " %d", move->ticks);
        }
        if (move->kind == MOVE_LULL) {
            buffer_add_format(out, " %" PRIu32 " %d %d", move->events, move->resting, move->holds_messages);
        }
        buffer_add_char(out, '\n');
    }
}

/* Takes a number below `limit`. After any other word it sets `*is_valid` to false. */
static int64_t take_number(struct text *line, int64_t limit, bool *is_valid)
{
    int64_t number = 0;

    if (!text_to_int(text_take(line, ' '), 0, limit - 1, &number)) {
        *is_valid = false;
    }
    return number;
}

/* The same for a number from -`most` to `most`. */
static int take_signed(struct text *line, int most, bool *is_valid)
{
    int64_t number = 0;

    if (!text_to_int(text_take(line, ' '), -most, most, &number)) {
        *is_valid = false;
    }
    return (int)number;
}

static uint64_t take_hash(struct text *line, bool *is_valid)
{
    struct text word = text_take(line, ' ');
    uint64_t hash = 0;

    *is_valid = *is_valid && word.length == 2 * sizeof hash;
    for (size_t i = 0; i < word.length; i++) {
        int digit = text_hex_digit(word.bytes[i]);
        *is_valid = *is_valid && digit >= 0;
        hash = hash << 4 | (digit & 0xF);
    }
    return hash;
}

static bool read_move(struct trace *trace, struct text line)
{
    struct move move = {};
    bool is_valid = true;

    move.kind = take_number(&line, MOVE_KINDS, &is_valid);
    move.node = (int8_t)take_number(&line, trace->size, &is_valid);
    move.peer = (int8_t)take_number(&line, trace->size, &is_valid);
    move.client = (int8_t)take_number(&line, CLIENTS_MAX, &is_valid);
    move.is_again = take_number(&line, 2, &is_valid);
    move.crash_point = (uint16_t)take_number(&line, UINT16_MAX, &is_valid);
    move.label = (uint32_t)take_number(&line, UINT32_MAX, &is_valid);
    move.origin = (uint32_t)take_number(&line, UINT32_MAX, &is_valid);
    move.name = take_hash(&line, &is_valid);
    move.body = take_hash(&line, &is_valid);
    if (move.kind == MOVE_TICKS || move.kind == MOVE_LULL) {
        move.ticks = (uint16_t)take_number(&line, UINT16_MAX, &is_valid);
    }
    if (move.kind == MOVE_LULL) {
        move.events = (uint32_t)take_number(&line, INT32_MAX, &is_valid);
        move.resting = (uint8_t)take_number(&line, BIT_OF(NODES_MAX), &is_valid);
        move.holds_messages = take_number(&line, 2, &is_valid);
    }
    trace_insert(trace, trace->count, move);
    return is_valid;
}

/* Reads what follows the semicolon of the first line. */
static bool read_variation(struct trace *trace, const struct exercise_level *level, struct text line)
{
    bool is_valid = true;

    trace->has_ordered_values = true;
    trace->seed = 0;
    trace->start_ms = 0;
    memset(trace->clock_leads_ms, 0, sizeof trace->clock_leads_ms);
    memset(trace->clock_drifts_ppm, 0, sizeof trace->clock_drifts_ppm);
    if (line.length == 0) {
        return true;
    }
    trace->has_ordered_values = take_number(&line, 2, &is_valid);
    trace->seed = (uint32_t)take_number(&line, (int64_t)UINT32_MAX + 1, &is_valid);
    for (int node = 0; node < trace->size; node++) {
        trace->clock_leads_ms[node] = take_signed(&line, CLOCK_LEAD_MS_MAX, &is_valid);
    }
    for (int node = 0; level->has_true_time && node < trace->size; node++) {
        trace->clock_drifts_ppm[node] = take_signed(&line, CLOCK_DRIFT_PPM_MAX, &is_valid);
    }
    if (line.length > 0) {
        trace->start_ms = (int)take_number(&line, CLOCK_LEAD_MS_MAX + 1, &is_valid);
    }
    return is_valid;
}

bool trace_read(struct trace *trace, const struct exercise *exercise, struct text *text)
{
    struct text variation = text_trim(text_take(text, '\n'));
    struct text line = text_take(&variation, ';');
    bool is_valid = true;

    trace->count = 0;
    trace->level = exercise_find_level(exercise, text_take(&line, ' '));
    if (trace->level < 0) {
        return false;
    }
    const struct exercise_level *level = &exercise->levels[trace->level];
    size_t count = (size_t)take_number(&line, MOVES_MAX, &is_valid);
    trace->ends_calmly = take_number(&line, 2, &is_valid);
    for (trace->size = 0; line.length > 0 && trace->size < NODES_MAX; trace->size++) {
        trace->givens[trace->size] =
            (uint8_t)take_number(&line, level->given_count > 0 ? level->given_count : 1, &is_valid);
    }
    is_valid = is_valid && trace->size >= level->sizes[0] && read_variation(trace, level, variation);
    while (is_valid && trace->count < count) {
        is_valid = read_move(trace, text_trim(text_take(text, '\n')));
    }
    return is_valid;
}
