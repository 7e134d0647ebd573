#include "lab/try/short/conditions.h"

#include "common/base/random.h"

#define DO_CONDITION 100 /* the kind of their steps, above those of stores.h and chat.h */
#define LONG_BYTES   600

/* The percentage of runs with each condition. */
static const unsigned percent_of[CONDITIONS] = {
    [CONDITION_SPACES] = 15,        [CONDITION_PUNCTUATION] = 10,      [CONDITION_LONG_TEXTS] = 8,
    [CONDITION_SHARED_FOLDER] = 15, [CONDITION_PREFETCH] = 30,         [CONDITION_EARLY_ANSWER] = 30,
    [CONDITION_LATE_SERVER] = 40,   [CONDITION_KILL_IN_RECOVERY] = 20, [CONDITION_SEVERAL_NAMES] = 25,
    [CONDITION_SAME_TEXT] = 15,
};

static bool holds[CONDITIONS];
static struct buffer typed; /* the texts of a run differ only in their first letter */

static bool has_step(const struct cluster_run *run, enum condition condition)
{
    for (size_t i = 0; i < run->count; i++) {
        if (run->steps[i].kind == DO_CONDITION && run->steps[i].message == condition) {
            return true;
        }
    }
    return false;
}

static void append_steps(struct cluster_run *run)
{
    for (enum condition condition = 0; condition < CONDITIONS; condition++) {
        if (holds[condition]) {
            run->steps[run->count++] = (struct cluster_step){DO_CONDITION, condition};
        }
    }
}

static void compose_text(void)
{
    static const char words[] = " bom dia"; /* input, so it is the same in every language */

    buffer_clear(&typed);
    buffer_add_char(&typed, 'A');
    if (holds[CONDITION_SPACES]) {
        buffer_add_string(&typed, words);
    }
    if (holds[CONDITION_PUNCTUATION]) {
        buffer_add_string(&typed, ",;|:=\"é'\\%s");
    }
    while (holds[CONDITION_LONG_TEXTS] && typed.length < LONG_BYTES) {
        buffer_add_char(&typed, 'a');
    }
}

void conditions_begin(struct cluster_run *run)
{
    for (enum condition condition = 0; condition < CONDITIONS; condition++) {
        bool is_drawn = random_mix(~run->seed, condition) % 100 < percent_of[condition];

        holds[condition] = run->replays ? has_step(run, condition) : is_drawn;
    }
    run->count = 0;
    append_steps(run);
    compose_text();
}

void conditions_end(struct cluster_run *run)
{
    size_t kept = 0;

    for (size_t i = 0; i < run->count; i++) {
        if (run->steps[i].kind != DO_CONDITION) {
            run->steps[kept++] = run->steps[i];
        }
    }
    run->count = kept;
    append_steps(run);
}

bool condition_holds(enum condition condition)
{
    return holds[condition];
}

const char *conditions_text(unsigned number)
{
    typed.bytes[0] = (char)('A' + number);
    return buffer_string(&typed);
}

/* True if this SET or post uses the second key, channel or user. The first one does, so that one command can
 * be enough for a failing run. */
static bool has_other_name(unsigned number)
{
    return holds[CONDITION_SEVERAL_NAMES] && number % 2 == 0;
}

const char *conditions_key(unsigned number)
{
    return has_other_name(number) ? OTHER_KEY : USUAL_KEY;
}

const char *conditions_channel(unsigned number)
{
    return has_other_name(number) ? OTHER_CHANNEL : USUAL_CHANNEL;
}

unsigned conditions_number_of(const char *text)
{
    return (unsigned)(text[0] - 'A');
}
