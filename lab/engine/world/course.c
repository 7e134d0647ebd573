#include "lab/engine/world/course.h"

#include "common/memory.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define MOVES_MAX 100000 /* in a file */

void course_copy(struct course *to, const struct course *from)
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

void course_insert(struct course *course, size_t at, struct move move)
{
    assert(at <= course->count);
    course->moves = memory_grow(course->moves, &course->capacity, course->count + 1, sizeof move);
    memmove(&course->moves[at + 1], &course->moves[at], (course->count - at) * sizeof move);
    course->moves[at] = move;
    course->count++;
}

void course_remove(struct course *course, size_t at, size_t count)
{
    assert(at + count <= course->count);
    course->count -= count;
    memmove(&course->moves[at], &course->moves[at + count], (course->count - at) * sizeof *course->moves);
}

void course_free(struct course *course)
{
    free(course->moves);
    *course = (struct course){0};
}

/* ---- as text ---- */

/* The first line: the level, the number of steps, 1 for a calm ending, and a given for each node. */
void course_write(const struct course *course, const struct exercise *exercise, struct buffer *out)
{
    buffer_add_format(out, "%s %zu %d", exercise->levels[course->level].key, course->count,
                      course->ends_calmly);
    for (int node = 0; node < course->size; node++) {
        buffer_add_format(out, " %d", course->givens[node]);
    }
    buffer_add_char(out, '\n');
    for (const struct move *move = course->moves; move < course->moves + course->count; move++) {
        buffer_add_format(out, "%d %d %d %d %d %d", move->kind, move->node, move->peer, move->client,
                          move->is_again, move->cut);
        buffer_add_format(out, " %" PRIu32 " %" PRIu32 " %016" PRIx64 " %016" PRIx64 "\n", move->label,
                          move->origin, move->name, move->body);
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

static bool read_move(struct course *course, struct text line)
{
    struct move move = {0};
    bool is_valid = true;

    move.kind = take_number(&line, MOVE_KINDS, &is_valid);
    move.node = (int8_t)take_number(&line, course->size, &is_valid);
    move.peer = (int8_t)take_number(&line, course->size, &is_valid);
    move.client = (int8_t)take_number(&line, CLIENTS_MAX, &is_valid);
    move.is_again = take_number(&line, 2, &is_valid);
    move.cut = (uint16_t)take_number(&line, UINT16_MAX, &is_valid);
    move.label = (uint32_t)take_number(&line, UINT32_MAX, &is_valid);
    move.origin = (uint32_t)take_number(&line, UINT32_MAX, &is_valid);
    move.name = take_hash(&line, &is_valid);
    move.body = take_hash(&line, &is_valid);
    course_insert(course, course->count, move);
    return is_valid;
}

bool course_read(struct course *course, const struct exercise *exercise, struct text *text)
{
    struct text line = text_trim(text_take(text, '\n'));
    bool is_valid = true;

    course->count = 0;
    course->level = exercise_find_level(exercise, text_take(&line, ' '));
    if (course->level < 0) {
        return false;
    }
    const struct exercise_level *level = &exercise->levels[course->level];
    size_t count = (size_t)take_number(&line, MOVES_MAX, &is_valid);
    course->ends_calmly = take_number(&line, 2, &is_valid);
    for (course->size = 0; line.length > 0 && course->size < NODES_MAX; course->size++) {
        course->givens[course->size] =
            (uint8_t)take_number(&line, level->given_count > 0 ? level->given_count : 1, &is_valid);
    }
    is_valid = is_valid && course->size >= level->sizes[0];
    while (is_valid && course->count < count) {
        is_valid = read_move(course, text_trim(text_take(text, '\n')));
    }
    return is_valid;
}
