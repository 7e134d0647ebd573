/* The inputs of the engine of the exercises: a teacher's settings, a program's answer, and a saved run. */
#include "course/engine/base/body.h"
#include "course/engine/program/reaction.h"
#include "course/engine/world/trace.h"
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>

static void read_answer(struct text text)
{
    struct text wrong;
    struct reaction *reaction = reaction_parse(text, &wrong);
    struct buffer shown = {};

    for (size_t i = 0; reaction != nullptr && i < reaction->count; i++) {
        if (reaction->actions[i].body != nullptr) {
            body_show(&shown, symbol_text(reaction->actions[i].body));
        }
    }
    assert(is_printable(buffer_text(&shown)));
    buffer_free(&shown);
    free(reaction);
}

/* The settings end at the first "%", and a run of that exercise follows. */
static void read_exercise(struct text text)
{
    static struct exercise exercise;
    struct trace trace = {};
    struct error error;

    if (exercise_parse(&exercise, text_take(&text, '%'), "exercise.txt", &error) != 0) {
        assert(text_is_utf8(text_of(error.text)));
        return;
    }
    assert(exercise.level_count > 0 && exercise.levels[0].size_count > 0);
    if (trace_read(&trace, &exercise, &text)) {
        for (size_t i = 0; i < trace.count; i++) {
            assert(trace.moves[i].node < trace.size && trace.moves[i].kind < MOVE_KINDS);
        }
    }
    trace_free(&trace);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    read_answer((struct text){(const char *)data, size});
    read_exercise((struct text){(const char *)data, size});
    return 0;
}
