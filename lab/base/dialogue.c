#include "lab/base/dialogue.h"

#include "lab/base/activity.h"
#include "lab/base/coprocess.h"

#include <assert.h>
#include <stdlib.h>

#define DEFAULT_PATIENCE_MS 5000
#define LOOK_EVERY_MS       100 /* at a program that does not answer */
#define FAREWELL_MS         1000
#define ERRORS_KEPT         2000 /* bytes */

/* A program that uses no processor time for so many times its patience waits for something. */
#define IDLE_FACTOR 3

/* A virtual machine that sleeps still uses a little processor time. */
#define IDLE_PERCENT 2

int64_t dialogue_patience_ms(void)
{
    int64_t patience = DEFAULT_PATIENCE_MS;

    text_to_int(text_of(getenv("RULE_PATIENCE_MS")), 1, INT32_MAX, &patience);
    return patience;
}

/* ---- starting and stopping ---- */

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

void dialogue_stop(struct dialogue *dialogue)
{
    if (dialogue->pid == 0) {
        return;
    }
    coprocess_free(dialogue->child);
    buffer_free(&dialogue->questions);
    buffer_free(&dialogue->answers);
    buffer_free(&dialogue->errors);
    *dialogue = (struct dialogue){0};
}

/* ---- lines ---- */

static void drop_front(struct buffer *buffer, size_t count)
{
    if (count > 0) {
        buffer->length -= count;
        memmove(buffer->bytes, buffer->bytes + count, buffer->length);
    }
}

static void exchange(struct dialogue *dialogue, int timeout_ms)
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
    const char *end = left > 0 ? memchr(answers->bytes + dialogue->taken, '\n', left) : NULL;

    if (end == NULL) {
        drop_front(answers, dialogue->taken);
        dialogue->taken = 0;
        return false;
    }
    const char *start = answers->bytes + dialogue->taken;
    dialogue->taken += (size_t)(end - start) + 1;
    *line = text_trim((struct text){start, (size_t)(end - start)});
    return true;
}

/* ---- patience ---- */

/* The wait for one answer. Only processor time can prove an endless loop, because the machine may be busy. */
struct vigil {
    int64_t looked_ms;        /* the time of the last look; 0 before the wait */
    int64_t first_used_ms;    /* the processor time at the first look; -1 before it */
    int64_t idle_ms;          /* how long the program has been idle */
    int64_t used_before_idle; /* the processor time before that */
};

/* Returns DIALOGUE_ANSWERED while the wait may go on. */
static enum dialogue_status look(struct vigil *vigil, int pid)
{
    int64_t now_ms = coprocess_clock_ms();

    if (vigil->looked_ms == 0) {
        *vigil = (struct vigil){.looked_ms = now_ms, .first_used_ms = -1};
    }
    if (now_ms - vigil->looked_ms < LOOK_EVERY_MS) {
        return DIALOGUE_ANSWERED;
    }
    int64_t patience_ms = dialogue_patience_ms();
    struct activity activity = {0};
    activity_add(&activity, pid);
    int64_t used_ms = activity.used_ms;
    vigil->looked_ms = now_ms;
    if (!activity.is_runnable) {
        vigil->idle_ms += LOOK_EVERY_MS; /* not more: the lab itself may have been stopped */
    }
    if (vigil->first_used_ms < 0) {
        vigil->first_used_ms = vigil->used_before_idle = used_ms;
    }
    if (used_ms - vigil->first_used_ms >= patience_ms) {
        return DIALOGUE_COMPUTES;
    }
    if (used_ms - vigil->used_before_idle > patience_ms * IDLE_PERCENT / 100) {
        vigil->used_before_idle = used_ms;
        vigil->idle_ms = 0;
    }
    return vigil->idle_ms >= IDLE_FACTOR * patience_ms ? DIALOGUE_WAITS : DIALOGUE_ANSWERED;
}

/* Reads the rest of its standard error, and its exit status. */
static void await_end(struct dialogue *dialogue)
{
    int64_t until_ms = coprocess_clock_ms() + FAREWELL_MS;

    for (bool has_ended = false; !has_ended && coprocess_clock_ms() < until_ms;) {
        has_ended = coprocess_has_ended(dialogue->child);
        exchange(dialogue, has_ended ? 0 : 10);
    }
    struct coprocess_end end = coprocess_kill(dialogue->child);
    dialogue->exit_status = end.exit_status;
    dialogue->end_signal = end.signal;
}

enum dialogue_status dialogue_read(struct dialogue *dialogue, struct text *line)
{
    struct vigil vigil = {0};

    assert(dialogue->pid > 0);
    while (!take_line(dialogue, line)) {
        if (dialogue->answers.length > dialogue->line_max) {
            return DIALOGUE_TOO_LONG;
        }
        if (coprocess_has_closed_output(dialogue->child)) {
            await_end(dialogue);
            return DIALOGUE_ENDED;
        }
        enum dialogue_status status = look(&vigil, dialogue->pid);
        if (status != DIALOGUE_ANSWERED) {
            return status;
        }
        exchange(dialogue, LOOK_EVERY_MS);
    }
    return line->length > dialogue->line_max ? DIALOGUE_TOO_LONG : DIALOGUE_ANSWERED;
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
        exchange(dialogue, (int)left_ms);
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

struct text dialogue_interrupt(struct dialogue *dialogue)
{
    coprocess_interrupt(dialogue->child);
    await_end(dialogue);
    return dialogue_unread(dialogue);
}
