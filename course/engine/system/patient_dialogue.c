#include "course/engine/system/patient_dialogue.h"

#include "lab/base/activity.h"
#include "lab/base/coprocess.h"

#include <assert.h>
#include <stdlib.h>

#define DEFAULT_PATIENCE_MS 5000
#define LOOK_EVERY_MS       100 /* at a program that does not answer */
#define FAREWELL_MS         1000

/* A program that uses no processor time for so many times its patience waits for something. */
#define IDLE_FACTOR 3

/* A virtual machine that sleeps still uses a little processor time. */
#define IDLE_PERCENT 2

static int64_t dialogue_patience_ms(void)
{
    int64_t patience = DEFAULT_PATIENCE_MS;

    text_to_int(text_of(getenv("RULE_PATIENCE_MS")), 1, INT32_MAX, &patience);
    return patience;
}

/* The wait for one answer. Only processor time can prove an endless loop, because the machine may be busy. */
struct vigil {
    int64_t first_used_ms;    /* the processor time at the first look; -1 before it */
    int64_t idle_ms;          /* how long the program has been idle */
    int64_t used_before_idle; /* the processor time before that */
};

/* Call it after each LOOK_EVERY_MS without an answer. Returns DIALOGUE_ANSWERED while the wait may go on. */
static enum dialogue_status look(struct vigil *vigil, int pid)
{
    int64_t patience_ms = dialogue_patience_ms();
    struct activity activity = {};
    activity_add(&activity, pid);
    int64_t used_ms = activity.used_ms;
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
        dialogue_exchange(dialogue, has_ended ? 0 : 10);
    }
    struct coprocess_end end = coprocess_kill(dialogue->child);
    dialogue->exit_status = end.exit_status;
    dialogue->end_signal = end.signal;
}

enum dialogue_status dialogue_read(struct dialogue *dialogue, struct text *line)
{
    struct vigil vigil = {.first_used_ms = -1};
    enum dialogue_status status;

    assert(dialogue->pid > 0);
    while ((status = dialogue_read_within(dialogue, LOOK_EVERY_MS, line)) == DIALOGUE_WAITS) {
        enum dialogue_status seen = look(&vigil, dialogue->pid);
        if (seen != DIALOGUE_ANSWERED) {
            return seen;
        }
    }
    if (status == DIALOGUE_ENDED) {
        await_end(dialogue);
    }
    bool is_too_long = status == DIALOGUE_ANSWERED && line->length > dialogue->line_max;
    return is_too_long ? DIALOGUE_TOO_LONG : status;
}

struct text dialogue_interrupt(struct dialogue *dialogue)
{
    coprocess_interrupt(dialogue->child);
    await_end(dialogue);
    return dialogue_unread(dialogue);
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
    *dialogue = (struct dialogue){};
}
