/* Realistic logs: from machines with wrong clocks, with missing lines, cut at either end, or joined. No
 * verdict may contradict that of the complete logs. "?" is allowed, but must be rare if only clocks are
 * wrong. */
#include "lab/judge/history/history_runs.h"
#include "tests/sim/judge/log_edit.h"
#include "tests/sim/judge/made_run.h"
#include "tests/sim/judge/simulation.h"

#include "common/base/random.h"
#include "common/memory.h"
#include "common/system/clock.h"
#include "lab/judge/judge.h"
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RUNS 4000

static struct sim_options draw_options(struct random *random)
{
    struct sim_options options = {};

    options.nodes = 2 + (unsigned)random_below(random, 3);
    options.operations = 1 + (unsigned)random_below(random, 24);
    options.keys = 1 + (unsigned)random_below(random, 3);
    options.pace_ms = (unsigned)random_below(random, 100);
    options.writers = 1 + (unsigned)random_below(random, options.nodes);
    options.network.delay_max_ms = (uint32_t)random_below(random, 2); /* half of the runs have no delay */
    options.network.delay_max_ms *= (uint32_t)random_below(random, 30);
    options.network.loss = random_below(random, 2) == 0 ? 0 : 0.05;
    options.network.duplicate = random_below(random, 2) == 0 ? 0 : 0.05;
    options.network.seed = random_next(random);
    return options;
}

/* ---- damaging logs ---- */

/* Gives the log a machine of its own. */
static void name_machine(struct sim_log *log, unsigned node)
{
    char name[40];

    snprintf(name, sizeof name, ",\"machine\":\"m%u\"}", node);
    log_replace_in_line(&log->lines[0], "}", name);
}

/* Shifts some nodes' clocks by milliseconds, seconds or hours. If the logs name no machines, the shift is at
 * least a second, because the judge cannot detect a small one. */
static void skew(struct sim *sim, struct random *random)
{
    static const int64_t most_us[] = {3000, 200000, 3000000, INT64_C(4) * 3600 * 1000000};
    bool named = random_below(random, 2) == 0;

    for (unsigned node = 0; node < sim->options.nodes; node++) {
        uint64_t scale = named ? random_below(random, 4) : 2 + random_below(random, 2);
        uint64_t most = (uint64_t)most_us[scale];
        if (named) {
            name_machine(&sim->logs[node], node);
        }
        if (random_below(random, 2) == 0) {
            int64_t off = (int64_t)(most / 3 + random_below(random, most));
            log_set_clock(&sim->logs[node], random_below(random, 2) == 0 ? off : -off);
        }
    }
}

static void drop_kind(struct sim_log *log, const char *event)
{
    char needle[40];

    snprintf(needle, sizeof needle, "\"event\":\"%s\"", event);
    for (size_t i = log->count; i > 0; i--) {
        if (strstr(log->lines[i - 1], needle) != nullptr) {
            log_drop_line(log, i - 1);
        }
    }
}

/* Lines of one kind are missing: at one node, or at all. */
static void drop(struct sim *sim, struct random *random)
{
    static const char *const kinds[] = {"start", "ready", "send", "deliver", "fault", "stop"};
    const char *kind = kinds[random_below(random, 6)];
    unsigned only = (unsigned)random_below(random, 2 * sim->options.nodes);

    for (unsigned node = 0; node < sim->options.nodes; node++) {
        if (node == only || only >= sim->options.nodes) {
            drop_kind(&sim->logs[node], kind);
        }
    }
}

/* A log lacks its beginning, its end, or a line somewhere. */
static void cut(struct sim *sim, struct random *random)
{
    struct sim_log *log = &sim->logs[random_below(random, sim->options.nodes)];
    enum { HEAD, TAIL, ANY_LINE } where = random_below(random, 3);
    size_t count = where == ANY_LINE ? 1 : 1 + random_below(random, log->count - 1);
    size_t at = 0;

    if (where == TAIL) {
        at = log->count - count;
    } else if (where == ANY_LINE) {
        at = random_below(random, log->count);
    }
    while (count-- > 0) {
        log_drop_line(log, at);
    }
}

/* Fields are missing in every line, as in another program's log. */
static void forget_field(struct sim *sim, struct random *random)
{
    static const char *const fields[] = {"\"value\":", "\"command_type\":", "\"ordem_local\":",
                                         "\"sender_id\":"};
    const char *field = fields[random_below(random, 4)];

    for (unsigned node = 0; node < sim->options.nodes; node++) {
        for (size_t i = 0; i < sim->logs[node].count; i++) {
            char *found = strstr(sim->logs[node].lines[i], field);
            if (found != nullptr) {
                found[1] = '_'; /* an unknown field */
            }
        }
    }
}

/* Ends all logs at one moment, as if they were copied while the nodes were running. */
static void copy_early(struct sim *sim, struct random *random)
{
    const struct sim_log *longest = &sim->logs[random_below(random, sim->options.nodes)];
    const char *end = strstr(longest->lines[random_below(random, longest->count)], "\"ts\"");
    char moment[CLOCK_TEXT_LENGTH + 8];

    snprintf(moment, sizeof moment, "%s", end);
    for (unsigned node = 0; node < sim->options.nodes; node++) {
        struct sim_log *log = &sim->logs[node];
        while (log->count > 0 &&
               strncmp(strstr(log->lines[log->count - 1], "\"ts\""), moment, sizeof moment - 1) > 0) {
            log_drop_line(log, log->count - 1);
        }
        drop_kind(log, "stop");
    }
}

/* Repeats some lines further down in the log. */
static void repeat(struct sim *sim, struct random *random)
{
    struct sim_log *log = &sim->logs[random_below(random, sim->options.nodes)];
    size_t first = 2 + random_below(random, log->count - 2);
    size_t to = first + random_below(random, log->count - first + 1);

    for (size_t count = random_below(random, 6); count > 0 && first + count <= to; count--) {
        log_insert_copy(log, first + count - 1, to);
    }
}

/* Sets all clocks forward or back at one moment, as on one machine that runs all nodes. */
static void set_clocks(struct sim *sim, struct random *random)
{
    int64_t by_us = (int64_t)random_below(random, INT64_C(20) * 1000000) - INT64_C(10) * 1000000;
    char moment[CLOCK_TEXT_LENGTH + 8];

    snprintf(moment, sizeof moment, "%s",
             strstr(sim->logs[0].lines[random_below(random, sim->logs[0].count)], "\"ts\""));
    for (unsigned node = 0; node < sim->options.nodes; node++) {
        struct sim_log *log = &sim->logs[node];
        size_t first = 0;
        while (first < log->count &&
               strncmp(strstr(log->lines[first], "\"ts\""), moment, sizeof moment - 1) < 0) {
            first++;
        }
        log_set_clock(&(struct sim_log){log->lines + first, log->count - first, 0}, by_us);
    }
}

/* ---- damaged logs against complete ones ---- */

/* Unknown verdicts do not count in a run without a command. */
static unsigned count_unknown(const struct judgement *judgement)
{
    unsigned unknown = 0;

    for (enum guarantee g = judgement->first; g < judgement->end && judgement->commands > 0; g++) {
        unknown +=
            !judgement->verdicts[g].not_applicable && judgement->verdicts[g].outcome == OUTCOME_UNKNOWN;
    }
    return unknown;
}

/* Returns the number of unknown verdicts. */
static unsigned judge_logs(struct sim *sim, struct history *history, enum outcome outcomes[GUARANTEE_COUNT])
{
    struct judgement judgement;

    sim_read_logs(sim, history);
    judge(history, &judgement);
    unsigned unknown = count_unknown(&judgement);
    for (enum guarantee g = judgement.first; g < judgement.end; g++) {
        outcomes[g] = judgement.verdicts[g].not_applicable ? OUTCOME_UNKNOWN : judgement.verdicts[g].outcome;
    }
    judgement_free(&judgement);
    return unknown;
}

static const struct {
    const char *name;
    void (*distort)(struct sim *, struct random *);
    bool shorter; /* later events may have broken a guarantee, or have made replicas equal again */
} distortions[] = {
    {"clocks", skew},
    {"kinds of lines", drop},
    {"cut", cut},
    {"fields", forget_field},
    {"copied early", copy_early, .shorter = true},
    {"lines twice", repeat},
    {"clocks set", set_clocks},
};

static void no_verdict_contradicts_what_happened(void **)
{
    struct random random = {1803};
    unsigned known = 0;
    unsigned doubted = 0; /* unknown verdicts for logs whose only fault is a wrong clock */
    unsigned judged = 0;  /* verdicts on undamaged logs */
    unsigned unknown = 0; /* those of them that are unknown */

    for (unsigned run = 0; run < RUNS; run++) {
        struct sim_options options = draw_options(&random);
        size_t kind = run % (COUNT_OF(distortions));
        enum outcome truth[GUARANTEE_COUNT] = {};
        enum outcome damaged[GUARANTEE_COUNT] = {};
        struct sim sim;
        struct history history;

        sim_run(&sim, &options);
        unknown += judge_logs(&sim, &history, truth);
        history_free(&history);
        distortions[kind].distort(&sim, &random);
        judge_logs(&sim, &history, damaged);

        for (enum guarantee g = 0; g < GUARANTEE_STORE_END; g++) {
            if (truth[g] == OUTCOME_UNKNOWN) {
                continue;
            }
            bool may_change_later =
                distortions[kind].shorter && (damaged[g] == OUTCOME_HOLDS || g == GUARANTEE_CONVERGENCE);
            if (damaged[g] != OUTCOME_UNKNOWN && damaged[g] != truth[g] && !may_change_later) {
                fail_msg("run %u (%s): %s is %d, but %d after the damage", run, distortions[kind].name,
                         guarantee_name(g), (int)truth[g], (int)damaged[g]);
            }
            judged++;
            if (distortions[kind].distort == skew) {
                known++;
                doubted += damaged[g] == OUTCOME_UNKNOWN;
            }
        }
        history_free(&history);
        sim_free(&sim);
    }
    print_message("# of whole logs %u of %u verdicts are \"?\"\n", unknown, judged + unknown);
    assert_in_range(unknown, 0, judged / 1000);
    print_message("# with wrong clocks %u of %u verdicts are \"?\"\n", doubted, known);
    assert_in_range(doubted, 0, known / 50);
}

static bool has_event(const struct sim_log *log, const char *event)
{
    for (size_t i = 0; i < log->count; i++) {
        if (strstr(log->lines[i], event) != nullptr) {
            return true;
        }
    }
    return false;
}

/* A run that keeps every guarantee, with numbered commands, a client, a crash, a new epoch and an installed
 * state. Only one line shows that state. Without it, node3 seems to have lost everything. */
static void no_damage_makes_a_good_run_violate_a_guarantee(void **)
{
    struct random random = {1805};

    for (unsigned i = 0; i < RUNS; i++) {
        size_t kind = i % (COUNT_OF(distortions));
        /* Three nodes and the clients' log; the lab's log is separate. */
        struct sim sim = {.options = {.nodes = 4}};
        struct made_run run;
        made_run_begin(&run, random_next(&random));
        memcpy(sim.logs, run.made.logs, 4 * sizeof *sim.logs);
        distortions[kind].distort(&sim, &random);
        memcpy(run.made.logs, sim.logs, 4 * sizeof *sim.logs);
        const struct judgement *judgement = made_judge(&run.made);
        bool recovers = has_event(made_log(&run.made, "node3"), "\"recover\"");
        for (enum guarantee g = judgement->first; recovers && g < judgement->end; g++) {
            if (judgement->verdicts[g].outcome == OUTCOME_VIOLATED) {
                fail_msg("run %u (%s): %s: %.*s", i, distortions[kind].name, guarantee_name(g),
                         (int)judgement->verdicts[g].explanation.length,
                         judgement->verdicts[g].explanation.bytes);
            }
        }
        made_end(&run.made);
    }
}

/* ---- several runs in one file ---- */

static void judge_part(struct sim *joined, const struct history_runs *runs, size_t run,
                       enum outcome outcomes[GUARANTEE_COUNT])
{
    struct sim part = {.options = joined->options};
    struct history history;

    for (unsigned node = 0; node < part.options.nodes; node++) {
        size_t first = runs->items[run].files[node].first.number - 1;
        size_t end = run + 1 < runs->count ? runs->items[run + 1].files[node].first.number - 1
                                           : joined->logs[node].count;
        part.logs[node] = (struct sim_log){joined->logs[node].lines + first, end - first, 0};
    }
    judge_logs(&part, &history, outcomes);
    history_free(&history);
}

static void two_runs_in_one_file_get_their_own_verdicts(void **)
{
    struct random random = {1804};

    for (unsigned i = 0; i < RUNS / 8; i++) {
        struct sim_options options = draw_options(&random);
        struct sim sims[2];
        enum outcome truth[2][GUARANTEE_COUNT] = {{0}};
        struct history history;
        struct history_runs runs = {};
        for (size_t run = 0; run < 2; run++) {
            options.network.seed = random_next(&random);
            sim_run(&sims[run], &options);
            judge_logs(&sims[run], &history, truth[run]);
            history_free(&history);
        }

        /* Appends the second run to the logs of the first, one hour later. */
        for (unsigned node = 0; node < options.nodes; node++) {
            log_set_clock(&sims[1].logs[node], INT64_C(3600) * 1000000);
            log_move_lines(&sims[1].logs[node], &sims[0].logs[node], "", "");
        }

        sim_read_logs(&sims[0], &history);
        history_find_runs(&history, options.nodes, &runs);
        assert_int_equal(runs.count, 2);
        for (size_t run = 0; run < 2; run++) {
            enum outcome damaged[GUARANTEE_COUNT] = {};
            judge_part(&sims[0], &runs, run, damaged);
            assert_memory_equal(damaged, truth[run], sizeof damaged);
        }
        history_runs_free(&runs);
        history_free(&history);
        sim_free(&sims[0]);
        sim_free(&sims[1]);
    }
}

static void add_line(struct history *history, unsigned node, const char *year, const char *event,
                     unsigned command)
{
    struct log_line_reader reader = {};
    struct log_record record;
    char line[300];

    snprintf(line, sizeof line,
             "{\"ts\":\"%s-01-01T00:00:00Z\",\"node\":\"node%u\",\"machine\":\"m%u\",\"event\":\"%s\","
             "\"message_uuid\":\"u%u\",\"command_type\":\"SET\",\"key\":\"x\",\"value\":\"1\"}",
             year, node, node, event, command);
    assert_int_equal(log_line_read(&reader, text_of(line), &record), LOG_LINE_RECORD);
    history_add(history, &record,
                (struct line_place){.source = node, .number = (uint32_t)history->event_count + 1});
    log_line_reader_free(&reader);
}

/* Each node delivers its predecessor's command thousands of years before the send, so the offsets add up
 * along the chain. No message links the last two nodes to it. */
static void the_uncertainty_of_clocks_never_overflows(void **)
{
    const unsigned nodes = 60;
    struct history history = {};
    int64_t sum;

    for (unsigned node = 0; node < nodes; node++) {
        add_line(&history, node, "1971", "start", 0);
        if (node > 0 && node < nodes - 2) {
            add_line(&history, node, "1971", "deliver", node - 1);
        }
        add_line(&history, node, "9999", "send", node);
    }
    history_complete(&history);
    assert_int_equal(history.process_count, nodes);

    for (uint32_t p = 1; p < nodes; p++) {
        assert_true(history_slack(&history, p - 1, p) >= 0);
        assert_false(__builtin_add_overflow(history_slack(&history, p - 1, p),
                                            history_slack(&history, p, p - 1), &sum));
        assert_true(history.processes[p].last_us > 0 && history.processes[p].last_us < INT64_MAX / 4);
    }
    history_free(&history);
}

UNIT_MAIN(cmocka_unit_test(the_uncertainty_of_clocks_never_overflows),
          cmocka_unit_test(two_runs_in_one_file_get_their_own_verdicts),
          cmocka_unit_test(no_verdict_contradicts_what_happened),
          cmocka_unit_test(no_damage_makes_a_good_run_violate_a_guarantee))
