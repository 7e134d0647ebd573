/* The judge against a naive one, on thousands of small runs. Each count must match a comparison of every
 * pair, and convergence must match the stores. */
#include "tests/sim/judge/simulation.h"

#include "common/base/random.h"
#include "common/memory.h"
#include "lab/judge/judge.h"
#include "tests/unit/unit.h"

#include <stdlib.h>

#define RUNS 2000

/* The first delivery of each command at each process, in order. */
struct orders {
    uint32_t *commands[SIM_NODES_MAX];
    size_t count[SIM_NODES_MAX];
};

static void collect_orders(const struct history *history, struct orders *orders)
{
    for (size_t p = 0; p < history->process_count; p++) {
        const struct process *process = &history->processes[p];
        bool *seen = memory_new_zeroed(history->command_count, sizeof *seen);
        orders->commands[p] = memory_new(process->event_count * sizeof(uint32_t));
        orders->count[p] = 0;
        for (size_t i = 0; i < process->event_count; i++) {
            const struct event *event = &history->events[process->events[i]];
            if (event->kind == EVENT_DELIVER && !seen[event->command]) {
                seen[event->command] = true;
                orders->commands[p][orders->count[p]++] = event->command;
            }
        }
        free(seen);
    }
}

static void free_orders(const struct history *history, struct orders *orders)
{
    for (size_t p = 0; p < history->process_count; p++) {
        free(orders->commands[p]);
    }
}

static size_t place_of(const struct orders *orders, size_t process, uint32_t command)
{
    for (size_t i = 0; i < orders->count[process]; i++) {
        if (orders->commands[process][i] == command) {
            return i;
        }
    }
    return SIZE_MAX;
}

static uint64_t naive_total(const struct history *history, const struct orders *orders)
{
    uint64_t count = 0;

    for (size_t p = 0; p < history->process_count; p++) {
        for (size_t q = p + 1; q < history->process_count; q++) {
            for (size_t i = 0; i < orders->count[p]; i++) {
                for (size_t j = i + 1; j < orders->count[p]; j++) {
                    size_t a = place_of(orders, q, orders->commands[p][i]);
                    size_t b = place_of(orders, q, orders->commands[p][j]);
                    count += a != SIZE_MAX && b != SIZE_MAX && a > b;
                }
            }
        }
    }
    return count;
}

static uint64_t naive_fifo(const struct history *history, const struct orders *orders)
{
    uint64_t count = 0;

    for (size_t p = 0; p < history->process_count; p++) {
        for (size_t i = 0; i < orders->count[p]; i++) {
            for (size_t j = i + 1; j < orders->count[p]; j++) {
                const struct command_record *a = &history->commands[orders->commands[p][i]];
                const struct command_record *b = &history->commands[orders->commands[p][j]];
                count += a->sender == b->sender && a->send_event > b->send_event;
            }
        }
    }
    return count;
}

/* Makes the relation related[a * n + b] transitive, by Warshall's algorithm. */
static void close_transitively(bool *related, size_t n)
{
    for (size_t k = 0; k < n; k++) {
        for (size_t i = 0; i < n; i++) {
            if (!related[i * n + k]) {
                continue;
            }
            for (size_t j = 0; j < n; j++) {
                related[i * n + j] |= related[k * n + j];
            }
        }
    }
}

/* happened_before[a * n + b], for events: straight from the definition, closed transitively. */
static bool *naive_happened_before(const struct history *history)
{
    size_t n = history->event_count;
    bool *before = memory_new_zeroed(n * n, sizeof *before);

    for (size_t p = 0; p < history->process_count; p++) {
        const struct process *process = &history->processes[p];
        for (size_t i = 1; i < process->event_count; i++) {
            before[process->events[i - 1] * n + process->events[i]] = true;
        }
    }
    for (size_t i = 0; i < n; i++) {
        if (history->events[i].kind == EVENT_DELIVER) {
            before[history->commands[history->events[i].command].send_event * n + i] = true;
        }
    }
    close_transitively(before, n);
    return before;
}

/* precedes[a * n + b], for commands: b's sender had sent or delivered a, directly or through other commands.
 * A delivery does not count if other logs show that b was sent before it: some line is then out of order, and
 * the judge cannot know which. */
static bool *naive_precedes(const struct history *history)
{
    size_t n = history->command_count;
    bool *precedes = memory_new_zeroed(n * n, sizeof *precedes);
    bool *before = naive_happened_before(history);

    for (size_t p = 0; p < history->process_count; p++) {
        const struct process *process = &history->processes[p];
        for (size_t j = 0; j < process->event_count; j++) {
            const struct event *effect = &history->events[process->events[j]];
            for (size_t i = 0; effect->kind == EVENT_SEND && i < j; i++) {
                const struct event *cause = &history->events[process->events[i]];
                bool circular = before[process->events[j] * history->event_count + process->events[i]];
                bool is_cause = cause->kind == EVENT_SEND || (cause->kind == EVENT_DELIVER && !circular);
                if (is_cause && cause->command != effect->command) {
                    precedes[cause->command * n + effect->command] = true;
                }
            }
        }
    }
    free(before);
    close_transitively(precedes, n);
    return precedes;
}

/* Counts deliveries that came before a cause, once for each sender of such a cause. */
static uint64_t naive_causal(const struct history *history, const struct orders *orders)
{
    size_t n = history->command_count;
    bool *precedes = naive_precedes(history);
    uint64_t count = 0;

    for (size_t p = 0; p < history->process_count; p++) {
        for (size_t i = 0; i < orders->count[p]; i++) {
            bool counted[SIM_NODES_MAX] = {false};
            for (size_t j = i + 1; j < orders->count[p]; j++) {
                uint32_t cause = orders->commands[p][j];
                uint32_t sender = history->commands[cause].sender_process;
                if (precedes[cause * n + orders->commands[p][i]] && !counted[sender]) {
                    counted[sender] = true;
                    count++;
                }
            }
        }
    }
    free(precedes);
    return count;
}

static struct sim_options draw_options(struct random *random)
{
    struct sim_options options = {};

    options.nodes = 2 + (unsigned)random_below(random, 3);
    options.operations = 1 + (unsigned)random_below(random, 24);
    options.keys = 1 + (unsigned)random_below(random, 3);
    options.pace_ms = (unsigned)random_below(random, 10);
    options.writers = 1 + (unsigned)random_below(random, options.nodes);
    options.network.delay_max_ms = (uint32_t)random_below(random, 2); /* half of the runs have no delay */
    options.network.delay_max_ms *= (uint32_t)random_below(random, 30);
    options.network.loss = random_below(random, 2) == 0 ? 0 : 0.1;
    options.network.duplicate = random_below(random, 2) == 0 ? 0 : 0.1;
    options.network.seed = random_next(random);
    return options;
}

/* Swaps some lines of each log, so that a node may seem to deliver a command before its send. */
static void swap_lines(struct sim *sim, struct random *random)
{
    for (unsigned node = 0; node < sim->options.nodes; node++) {
        struct sim_log *log = &sim->logs[node];
        for (unsigned i = 0; log->count > 4 && i < 2; i++) { /* skips the start, ready and stop lines */
            char **one = &log->lines[2 + random_below(random, log->count - 3)];
            char **other = &log->lines[2 + random_below(random, log->count - 3)];
            char *held = *one;
            *one = *other;
            *other = held;
        }
    }
}

/* A judged run, and the data for the naive checks. */
struct trial {
    struct sim sim;
    struct history history;
    struct judgement judgement;
    struct orders orders;
};

/* With `random`, lines are swapped before the judge reads them. */
static void trial_begin(struct trial *trial, const struct sim_options *options, struct random *random)
{
    sim_run(&trial->sim, options);
    if (random != nullptr) {
        swap_lines(&trial->sim, random);
    }
    sim_read_logs(&trial->sim, &trial->history);
    judge(&trial->history, &trial->judgement);
    collect_orders(&trial->history, &trial->orders);
}

static void trial_end(struct trial *trial)
{
    free_orders(&trial->history, &trial->orders);
    judgement_free(&trial->judgement);
    history_free(&trial->history);
    sim_free(&trial->sim);
}

static void every_count_matches_a_comparison_of_all_pairs(void **)
{
    struct random random = {2026};
    unsigned compared = 0;

    for (unsigned run = 0; run < RUNS; run++) {
        struct sim_options options = draw_options(&random);
        struct trial trial;
        trial_begin(&trial, &options, nullptr);
        const struct verdict *verdicts = trial.judgement.verdicts;
        assert_int_equal(verdicts[GUARANTEE_TOTAL].count, naive_total(&trial.history, &trial.orders));
        assert_int_equal(verdicts[GUARANTEE_FIFO].count, naive_fifo(&trial.history, &trial.orders));
        assert_int_equal(verdicts[GUARANTEE_CAUSAL].count, naive_causal(&trial.history, &trial.orders));
        if (verdicts[GUARANTEE_CONVERGENCE].outcome != OUTCOME_UNKNOWN) { /* a node may have got nothing */
            assert_int_equal(verdicts[GUARANTEE_CONVERGENCE].count == 0, sim_stores_equal(&trial.sim));
            compared++;
        }
        trial_end(&trial);
    }
    assert_in_range(compared, RUNS * 3 / 4, RUNS);
}

static void causal_cycles_are_not_counted_as_violations(void **)
{
    struct random random = {2027};
    unsigned cycles = 0;

    for (unsigned run = 0; run < RUNS; run++) {
        struct sim_options options = draw_options(&random);
        struct trial trial;
        options.operations = 1 + options.operations % 8;
        trial_begin(&trial, &options, &random);
        const struct verdict *verdict = &trial.judgement.verdicts[GUARANTEE_CAUSAL];
        assert_int_equal(verdict->count, naive_causal(&trial.history, &trial.orders));
        cycles += verdict->outcome == OUTCOME_UNKNOWN;
        trial_end(&trial);
    }
    assert_in_range(cycles, RUNS / 100, RUNS);
}

UNIT_MAIN(cmocka_unit_test(every_count_matches_a_comparison_of_all_pairs),
          cmocka_unit_test(causal_cycles_are_not_counted_as_violations))
