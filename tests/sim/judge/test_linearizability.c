/* The linearizability check against trying every order, on many thousands of small histories: its outcome,
 * the read that it names, and its reason. */
#include "lab/judge/linearizability.c" // NOLINT(bugprone-suspicious-include): compares its methods

#include "common/base/random.h"
#include "common/memory.h"
#include "tests/unit/unit.h"

#include <stdlib.h>
#include <string.h>

#define OPERATIONS_MAX 8
#define HISTORIES      200000
#define INITIAL        77 /* the number of the initial value */
#define LIMIT          1000000

/* A small history of one register. */
struct trial {
    struct register_operation operations[OPERATIONS_MAX];
    size_t count;
};

/* ---- trying every order ---- */

static bool may_come_next(const struct trial *trial, unsigned placed, size_t next)
{
    for (size_t i = 0; i < trial->count; i++) {
        bool before = trial->operations[i].completed < trial->operations[next].invoked;
        if (before && (placed & 1U << i) == 0) {
            return false;
        }
    }
    return (placed & 1U << next) == 0;
}

/* `placed` has a bit for each operation that is already in the order. */
static bool some_order_fits(const struct trial *trial, unsigned placed, uint32_t value)
{
    bool all_ended_are_placed = true;

    for (size_t i = 0; i < trial->count; i++) {
        all_ended_are_placed &= trial->operations[i].completed == REGISTER_NEVER || (placed & 1U << i) != 0;
    }
    for (size_t i = 0; !all_ended_are_placed && i < trial->count; i++) {
        const struct register_operation *operation = &trial->operations[i];
        bool fits = operation->is_write || operation->value == value;
        if (fits && may_come_next(trial, placed, i) &&
            some_order_fits(trial, placed | 1U << i, operation->value)) {
            return true;
        }
    }
    return all_ended_are_placed;
}

/* Selects the operations that began before `end`. Unfinished writes lose their end; unfinished reads are
 * ignored. */
static struct trial prefix_of(const struct trial *trial, uint32_t end)
{
    struct trial prefix = {.count = 0};

    for (size_t i = 0; i < trial->count; i++) {
        struct register_operation operation = trial->operations[i];
        if (operation.completed >= end) {
            operation.completed = REGISTER_NEVER;
        }
        if (operation.invoked < end && (operation.is_write || operation.completed != REGISTER_NEVER)) {
            prefix.operations[prefix.count++] = operation;
        }
    }
    return prefix;
}

static bool fits_until(const struct trial *trial, uint32_t end)
{
    struct trial prefix = prefix_of(trial, end);
    return some_order_fits(&prefix, 0, INITIAL);
}

/* ---- histories ---- */

static int compare_invoked(const void *a, const void *b)
{
    const struct register_operation *first = a;
    const struct register_operation *second = b;
    return (first->invoked > second->invoked) - (first->invoked < second->invoked);
}

/* Gives each operation a start and an end. The moments count from 1, and each is used once. */
static void draw_moments(struct random *random, struct trial *trial, unsigned apart)
{
    size_t left = 2 * trial->count;
    uint32_t moments[2 * OPERATIONS_MAX] = {};

    for (size_t i = 0; i < left; i++) {
        moments[i] = (uint32_t)i + 1;
    }
    /* An end is at most `apart` of the remaining moments after its beginning. */
    for (size_t i = 0; i < trial->count; i++) {
        size_t end = 1 + random_below(random, left - 1 < apart ? left - 1 : apart);
        trial->operations[i].invoked = moments[0];
        trial->operations[i].completed = moments[end];
        memmove(moments + end, moments + end + 1, (left - end - 1) * sizeof *moments);
        memmove(moments, moments + 1, (left - 2) * sizeof *moments);
        left -= 2;
    }
    qsort(trial->operations, trial->count, sizeof *trial->operations, compare_invoked);
}

static uint32_t draw_written_value(struct random *random, size_t operation, bool unique)
{
    if (unique) {
        return 100 + (uint32_t)operation;
    }
    if (random_below(random, 6) == 0) {
        return INITIAL;
    }
    return 100 + (uint32_t)random_below(random, 3);
}

/* Answers as a register in which each operation takes effect between its invocation and its end. */
static void answer_truly(struct random *random, struct trial *trial, bool unique)
{
    uint32_t effect[OPERATIONS_MAX];
    bool done[OPERATIONS_MAX] = {false};
    uint32_t value = INITIAL;

    for (size_t i = 0; i < trial->count; i++) {
        const struct register_operation *operation = &trial->operations[i];
        effect[i] =
            operation->invoked + (uint32_t)random_below(random, operation->completed - operation->invoked);
    }

    for (size_t round = 0; round < trial->count; round++) {
        size_t next = SIZE_MAX;
        for (size_t i = 0; i < trial->count; i++) {
            if (!done[i] && (next == SIZE_MAX || effect[i] < effect[next])) {
                next = i;
            }
        }
        struct register_operation *operation = &trial->operations[next];
        done[next] = true;
        if (operation->is_write) {
            value = draw_written_value(random, next, unique);
        }
        operation->value = value;
        operation->seq = (int64_t)round + 1;
    }
}

/* Adds wrong answers, missing answers and missing seqs. */
static void spoil(struct random *random, struct trial *trial, bool numbered)
{
    for (size_t i = 0; i < trial->count; i++) {
        struct register_operation *operation = &trial->operations[i];
        if (!operation->is_write && random_below(random, 8) == 0) {
            if (random_below(random, 3) == 0) {
                operation->value = INITIAL;
            } else {
                operation->value = trial->operations[random_below(random, trial->count)].value;
            }
        }
        if (random_below(random, 6) == 0) {
            operation->completed = REGISTER_NEVER;
        }
        if (!numbered || random_below(random, 20) == 0) {
            operation->seq = REGISTER_NO_SEQ;
        } else if (random_below(random, 20) == 0) {
            operation->seq = 1 + (int64_t)random_below(random, trial->count);
        }
    }
}

static struct trial draw_trial(struct random *random)
{
    struct trial trial = {.count = 1 + random_below(random, OPERATIONS_MAX)};
    bool unique = random_below(random, 2) == 0;

    draw_moments(random, &trial, 1 + (unsigned)random_below(random, 2 * OPERATIONS_MAX));
    for (size_t i = 0; i < trial.count; i++) {
        trial.operations[i].is_write = random_below(random, 2) == 0;
    }
    answer_truly(random, &trial, unique);
    spoil(random, &trial, random_below(random, 2) == 0);
    return trial;
}

/* ---- the comparison ---- */

/* The two values must each be older than the other. */
static void check_reason(const struct trial *trial, const struct register_verdict *verdict)
{
    const struct register_operation *operations = trial->operations;
    const struct register_operation *read = &operations[verdict->read];

    if (verdict->newer_begun == REGISTER_NONE) {
        return;
    }
    const struct register_operation *begun = &operations[verdict->newer_begun];
    const struct register_operation *ended = &operations[verdict->newer_ended];
    assert_int_equal(begun->value, ended->value);
    assert_int_not_equal(begun->value, read->value);
    assert_true(ended->completed < read->invoked);
    if (verdict->older == REGISTER_NONE) {
        assert_int_equal(read->value, INITIAL);
    } else {
        assert_int_equal(operations[verdict->older].value, read->value);
        assert_true(operations[verdict->older].completed < begun->invoked);
    }
}

static void the_check_agrees_with_trying_every_order(void **)
{
    struct random random = {20261121};
    unsigned decided[4][2] = {{0}};
    unsigned reasons = 0;

    for (unsigned i = 0; i < HISTORIES; i++) {
        struct trial trial = draw_trial(&random);
        struct register_verdict verdict;
        bool fits = fits_until(&trial, REGISTER_NEVER);
        register_judge(trial.operations, trial.count, INITIAL, LIMIT, &verdict);
        assert_int_equal(verdict.outcome, fits ? REGISTER_LINEARIZABLE : REGISTER_NOT_LINEARIZABLE);
        decided[verdict.method][fits]++;
        /* No order fits up to the end of the read. If the check searched, one fits without that read. */
        if (!fits) {
            uint32_t end = trial.operations[verdict.read].completed;
            assert_false(trial.operations[verdict.read].is_write);
            assert_false(fits_until(&trial, end + 1));
            assert_true(verdict.method == REGISTER_BY_READ || fits_until(&trial, end));
            check_reason(&trial, &verdict);
            reasons += verdict.newer_begun != REGISTER_NONE;
        }
    }

    /* The order of the seqs can only prove linearizability, and a single read can only disprove it. */
    assert_true(decided[REGISTER_BY_SEQ][true] > HISTORIES / 100);
    assert_int_equal(decided[REGISTER_BY_SEQ][false], 0);
    assert_true(decided[REGISTER_BY_READ][false] > HISTORIES / 200);
    assert_int_equal(decided[REGISTER_BY_READ][true], 0);
    for (int fits = 0; fits < 2; fits++) {
        assert_true(decided[REGISTER_BY_ZONES][fits] > HISTORIES / 100);
        assert_true(decided[REGISTER_BY_SEARCH][fits] > 100);
    }
    assert_true(reasons > HISTORIES / 100);
}

/* ---- larger histories, on which both methods must agree ---- */

#define LARGE 400

/* Each of `clients` has one open request. One in `wrong` reads gets a random answer. An operation takes
 * effect at its end, so an order fits unless a read is wrong. */
static void draw_large(struct random *random, struct steps *steps, unsigned clients, unsigned wrong)
{
    struct step *open[16] = {nullptr};
    uint32_t value = VALUE_INITIAL;
    unsigned ended = 0;

    steps->count = 0;
    steps->values = 1;
    for (uint32_t now = 1; ended < LARGE; now++) {
        unsigned client = (unsigned)random_below(random, clients);
        struct step *step = open[client];
        if (step == nullptr && steps->count < LARGE) {
            step = open[client] = &steps->items[steps->count];
            *step = (struct step){.invoked = now,
                                  .is_write = random_below(random, 2) == 0,
                                  .seq = REGISTER_NO_SEQ,
                                  .number = steps->count++};
        } else if (step != nullptr) {
            step->completed = now;
            step->value = step->is_write ? steps->values++ : value;
            value = step->value;
            if (!step->is_write && random_below(random, wrong) == 0) {
                step->value = (uint32_t)random_below(random, steps->values);
            }
            open[client] = nullptr;
            ended++;
        }
    }
}

static void zones_and_search_agree(void **)
{
    struct random random = {7};
    struct steps steps = {.items = memory_new(LARGE * sizeof(struct step))};
    unsigned decided[2] = {};

    for (unsigned i = 0; i < 600; i++) {
        struct register_verdict verdict = {.read = REGISTER_NONE};
        draw_large(&random, &steps, 1 + (unsigned)random_below(&random, 6), i % 3 == 0 ? UINT32_MAX : 400);
        bool fits = steps_fit_zones(&steps);
        assert_true(steps_have_unique_writes(&steps));
        steps_search(&steps, LIMIT, &verdict);
        assert_int_equal(verdict.outcome, fits ? REGISTER_LINEARIZABLE : REGISTER_NOT_LINEARIZABLE);
        decided[fits]++;
    }
    assert_true(decided[false] > 50 && decided[true] > 50);
    free(steps.items);
}

/* ---- the bound ---- */

static void the_search_gives_up_at_its_limit(void **)
{
    struct register_operation operations[45];
    struct register_verdict verdict;

    /* Concurrent writes, two of each value, so the search tries every subset. */
    for (uint32_t i = 0; i < 40; i++) {
        operations[i] = (struct register_operation){.invoked = i + 1,
                                                    .completed = 1000 + i,
                                                    .seq = REGISTER_NO_SEQ,
                                                    .value = i / 2,
                                                    .is_write = true};
    }
    for (uint32_t i = 0; i < 5; i++) { /* reads 0, 1, 0, 1, 0, but 0 was written only twice */
        operations[40 + i] = (struct register_operation){.invoked = 900 + 2 * i,
                                                         .completed = 901 + 2 * i,
                                                         .seq = REGISTER_NO_SEQ,
                                                         .value = i % 2};
    }
    register_judge(operations, 45, INITIAL, 5000, &verdict);
    assert_int_equal(verdict.outcome, REGISTER_GAVE_UP);
    assert_int_equal(verdict.method, REGISTER_BY_SEARCH);
    assert_int_equal(verdict.configurations, 5001);
}

static void an_empty_history_is_linearizable(void **)
{
    struct register_verdict verdict;

    register_judge(nullptr, 0, INITIAL, LIMIT, &verdict);
    assert_int_equal(verdict.outcome, REGISTER_LINEARIZABLE);
}

UNIT_MAIN(cmocka_unit_test(the_check_agrees_with_trying_every_order),
          cmocka_unit_test(zones_and_search_agree), cmocka_unit_test(the_search_gives_up_at_its_limit),
          cmocka_unit_test(an_empty_history_is_linearizable))
