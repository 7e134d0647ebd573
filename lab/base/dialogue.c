#include "lab/base/dialogue.h"

#include "lab/base/coprocess.h"

#include <assert.h>

#define ERRORS_KEPT 2000 /* bytes */

int dialogue_start(struct dialogue *dialogue, const struct dialogue_options *options)
{
    struct coprocess *child;

    assert(dialogue->pid == 0);
    int number = coprocess_start(&child, options);
    if (number == 0) {
        size_t line_max = options->line_max > 0 ? options->line_max : DIALOGUE_LINE_MAX;
        *dialogue = (struct dialogue){.pid = coprocess_pid(child), .child = child, .line_max = line_max};
    }
    return number;
}

static void drop_front(struct buffer *buffer, size_t count)
{
    if (count > 0) {
        buffer->length -= count;
        memmove(buffer->bytes, buffer->bytes + count, buffer->length);
    }
}

void dialogue_exchange(struct dialogue *dialogue, int timeout_ms)
{
    coprocess_exchange(dialogue->child, &dialogue->questions, &dialogue->answers, &dialogue->errors,
                       timeout_ms);
    if (dialogue->errors.length > ERRORS_KEPT) {
        drop_front(&dialogue->errors, dialogue->errors.length - ERRORS_KEPT);
    }
}

static bool take_line(struct dialogue *dialogue, struct text *line)
{
    struct buffer *answers = &dialogue->answers;
    size_t left = answers->length - dialogue->taken;
    const char *end = left > 0 ? memchr(answers->bytes + dialogue->taken, '\n', left) : nullptr;

    if (end == nullptr) {
        drop_front(answers, dialogue->taken);
        dialogue->taken = 0;
        return false;
    }
    const char *start = answers->bytes + dialogue->taken;
    dialogue->taken += (size_t)(end - start) + 1;
    *line = text_trim((struct text){start, (size_t)(end - start)});
    return true;
}

enum dialogue_status dialogue_read_within(struct dialogue *dialogue, int64_t patience_ms, struct text *line)
{
    int64_t until_ms = coprocess_clock_ms() + patience_ms;

    while (!take_line(dialogue, line)) {
        if (dialogue->answers.length > dialogue->line_max) {
            return DIALOGUE_TOO_LONG;
        }
        if (coprocess_has_closed_output(dialogue->child)) {
            return DIALOGUE_ENDED;
        }
        int64_t left_ms = until_ms - coprocess_clock_ms();
        if (left_ms <= 0) {
            return DIALOGUE_WAITS;
        }
        dialogue_exchange(dialogue, (int)left_ms);
    }
    return DIALOGUE_ANSWERED;
}

struct text dialogue_unread(const struct dialogue *dialogue)
{
    if (dialogue->answers.length == 0) {
        return text_of("");
    }
    return (struct text){dialogue->answers.bytes + dialogue->taken,
                         dialogue->answers.length - dialogue->taken};
}
