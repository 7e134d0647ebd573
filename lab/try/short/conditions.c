#include "lab/try/short/conditions.h"

#include "common/base/random.h"

#define DO_CONDITION 100 /* the kind of their steps, above those of stores.h and chat.h */
#define LONG_BYTES   600
#define LETTERS      26

/* The percentage of runs with each condition. */
static const unsigned percent_of[CONDITIONS] = {
    [CONDITION_SPACES] = 15,        [CONDITION_PUNCTUATION] = 10,      [CONDITION_LONG_TEXTS] = 8,
    [CONDITION_SHARED_FOLDER] = 15, [CONDITION_PREFETCH] = 30,         [CONDITION_EARLY_ANSWER] = 30,
    [CONDITION_LATE_SERVER] = 40,   [CONDITION_KILL_IN_RECOVERY] = 20, [CONDITION_SEVERAL_NAMES] = 25,
    [CONDITION_SAME_TEXT] = 15,     [CONDITION_NO_LAST_SET] = 60,
};

static bool holds[CONDITIONS];
static struct buffer suffix; /* the texts of a run differ only in their labels */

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

static void compose_suffix(void)
{
    static const char words[] = " bom dia"; /* input, so it is the same in every language */

    buffer_clear(&suffix);
    if (holds[CONDITION_SPACES]) {
        buffer_add_string(&suffix, words);
    }
    if (holds[CONDITION_PUNCTUATION]) {
        buffer_add_string(&suffix, ",;|:=\"é'\\%s");
    }
    while (holds[CONDITION_LONG_TEXTS] && suffix.length < LONG_BYTES - 1) {
        buffer_add_char(&suffix, 'a');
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
    compose_suffix();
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

void condition_remove(enum condition condition)
{
    holds[condition] = false;
    compose_suffix();
}

const char *conditions_label(unsigned number, char label[LABEL_SIZE])
{
    label[0] = (char)('A' + number % LETTERS);
    label[1] = (char)(number < LETTERS ? '\0' : '1' + number / LETTERS);
    label[2] = '\0';
    return label;
}

const char *conditions_text(unsigned number)
{
    static struct buffer text;

    buffer_clear(&text);
    buffer_add_string(&text, conditions_label(number, (char[LABEL_SIZE]){}));
    buffer_add_text(&text, buffer_text(&suffix));
    return buffer_string(&text);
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
    bool has_digit = text[0] != '\0' && text[1] >= '2' && text[1] <= '9';

    return (unsigned)(text[0] - 'A') + (has_digit ? (unsigned)(text[1] - '1') * LETTERS : 0);
}
