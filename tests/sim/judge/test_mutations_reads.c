/* The judge must notice a changed read result in a correct run. */
#include "tests/sim/judge/log_edit.h"
#include "tests/sim/judge/made_run.h"
#include "tests/unit/unit.h"

#include <stdio.h>
#include <string.h>

#define RUNS 200

/* Chooses a random GET, and returns the line of its completion. */
static char **find_read(struct made_run *run, struct random *random, unsigned *command)
{
    struct sim_log *log = made_log(&run->made, "clients");
    char uuid[32];

    *command = (unsigned)random_below(random, RUN_COMMANDS);
    for (unsigned tries = 0; tries < RUN_COMMANDS && run->commands[*command].value != nullptr; tries++) {
        *command = (*command + 1) % RUN_COMMANDS;
    }
    snprintf(uuid, sizeof uuid, "-8000-%012u", run->commands[*command].number);
    for (size_t i = 0; i < log->count; i++) {
        if (strstr(log->lines[i], uuid) != nullptr && strstr(log->lines[i], "\"complete\"") != nullptr) {
            return &log->lines[i];
        }
    }
    return nullptr;
}

/* Returns true if the line completes a GET that has not read this value. */
static bool is_another_value(char *const *line, const char *value)
{
    return strstr(*line, "\"GET\"") != nullptr && strstr(*line, value) == nullptr;
}

static void replace_value(char **line, const char *value)
{
    char old[200];
    char new[64];

    snprintf(old, sizeof old, "%s", strstr(*line, "\"value\":"));
    snprintf(new, sizeof new, "\"value\":%s}", value);
    log_replace_in_line(line, old, new);
}

static bool read_an_older_value(struct made_run *run, struct random *random)
{
    unsigned command;
    char **line = find_read(run, random, &command);

    for (unsigned i = 0; i < command; i++) { /* finds the key's first value */
        const struct made_command *write = &run->commands[i];
        char value[16];
        snprintf(value, sizeof value, "\"%s\"", run->values[i]);
        if (write->value != nullptr && strcmp(write->key, run->commands[command].key) == 0) {
            bool changed = is_another_value(line, value);
            if (changed) {
                replace_value(line, value);
            }
            return changed;
        }
    }
    return false;
}

static bool read_nothing(struct made_run *run, struct random *random)
{
    unsigned command;
    char **line = find_read(run, random, &command);
    bool changed = is_another_value(line, "\"value\":null");

    if (changed) {
        replace_value(line, "null");
    }
    return changed;
}

static bool read_what_was_never_written(struct made_run *run, struct random *random)
{
    unsigned command;
    char **line = find_read(run, random, &command);

    if (strstr(*line, "\"GET\"") != nullptr) {
        replace_value(line, "\"never\"");
        return true;
    }
    return false;
}

static void a_stale_or_invented_read_breaks_linearizable_reads(void **)
{
    made_run_expect_often(read_nothing, GUARANTEE_LINEARIZABLE);
    made_run_expect_often(read_what_was_never_written, GUARANTEE_LINEARIZABLE);
}

static void an_older_value_breaks_linearizable_reads(void **)
{
    struct random random = {5};
    unsigned changed = 0;

    for (uint64_t seed = 0; seed < RUNS; seed++) {
        struct made_run run;
        made_run_begin(&run, seed);
        if (read_an_older_value(&run, &random)) {
            changed++;
            made_expect_violated(&run.made, GUARANTEE_LINEARIZABLE, "the value read is older");
        }
        made_end(&run.made);
    }
    assert_true(changed > RUNS / 10);
}

UNIT_MAIN(cmocka_unit_test(a_stale_or_invented_read_breaks_linearizable_reads),
          cmocka_unit_test(an_older_value_breaks_linearizable_reads))
