/* course/engine/nemesis and course/engine/search: the parts that need no student's program. */
#include "course/engine/nemesis/swarm.h"
#include "course/engine/search/corpus.h"
#include "tests/unit/unit.h"

#define DRAWS 1000

/* ---- modes ---- */

struct modes {
    int duels, timed, turns;
};

static struct modes count_modes(struct exercise_level level, int size, bool is_busy)
{
    struct random random = {1};
    struct modes modes = {};

    for (int i = 0; i < DRAWS; i++) {
        struct swarm swarm;
        swarm_draw(&swarm, &random, &level, size, is_busy);
        modes.duels += swarm.is_duel;
        modes.timed += swarm.has_slow_links;
        modes.turns += swarm.has_turns;
    }
    return modes;
}

static void a_run_gets_only_a_mode_that_fits_its_level(void **)
{
    struct modes plain = count_modes((struct exercise_level){}, 3, false);
    struct modes bounded = count_modes((struct exercise_level){.within_ms = 10}, 3, false);
    struct modes busy = count_modes((struct exercise_level){.has_turns = true}, 3, true);

    assert_true(plain.duels > 0 && plain.duels < DRAWS && plain.timed == 0 && plain.turns == 0);
    assert_true(bounded.timed > 0 && bounded.duels == 0);
    assert_true(busy.duels == 0 && busy.turns == 0);
    assert_int_equal(count_modes((struct exercise_level){}, 2, false).duels, 0);
}

static void a_tactic_that_is_switched_off_is_never_drawn(void **)
{
    tactic_switch_off("duel");
    struct modes modes = count_modes((struct exercise_level){.has_turns = true}, 3, false);
    tactic_switch_off(nullptr);

    assert_true(modes.duels == 0 && modes.turns > 0);
}

/* ---- the corpus ---- */

static void visit(struct corpus *corpus, struct situation situation, size_t moves, size_t steps)
{
    static struct move waits[10];

    corpus_add(corpus, &(struct corpus_visit){situation, moves, steps},
               &(struct trace){.size = 3, .moves = waits, .count = COUNT_OF(waits)});
}

static void the_corpus_keeps_the_run_with_the_fewest_steps(void **)
{
    struct corpus corpus = {};
    struct situation situation = {.hash = 7};
    struct corpus_visit end;

    assert_null(corpus_choose(&corpus, &(struct random){1}, &end));
    visit(&corpus, situation, 5, 5);
    visit(&corpus, situation, 9, 4); /* a node counts in five of its moves */
    visit(&corpus, situation, 6, 6);

    assert_int_equal(corpus.count, 1);
    assert_int_equal(corpus_choose(&corpus, &(struct random){1}, &end)->count, 9);
    assert_int_equal(end.moves - end.steps, 5);
    corpus_free(&corpus);
}

static void the_corpus_prefers_a_conflict_but_not_for_ever(void **)
{
    struct corpus corpus = {};
    struct random random = {1};
    int conflicts = 0;

    visit(&corpus, (struct situation){.hash = 1}, 5, 5);
    visit(&corpus, (struct situation){.hash = 2, .has_conflict = true}, 5, 5);
    for (int i = 0; i < DRAWS; i++) {
        struct corpus_visit end;
        corpus_choose(&corpus, &random, &end);
        conflicts += end.situation.has_conflict;
    }
    assert_in_range(conflicts, DRAWS * 3 / 4, DRAWS * 19 / 20);
    corpus_free(&corpus);
}

/* ---- shapes ---- */

static const struct shape *shape_of_string(struct table *shapes, const char *json)
{
    return shape_of(shapes, text_of(json), symbol_hash_of(text_of(json)));
}

static void a_shape_has_the_values_of_requests_but_no_names_of_nodes(void **)
{
    struct table shapes = {};
    const struct shape *one = shape_of_string(&shapes, "[[3,\"node1\"],\"b\"]");
    const struct shape *other = shape_of_string(&shapes, "[[8,\"node2\"],\"a\"]");

    assert_true(one->hash == other->hash && one->count == 3);
    assert_int_equal(one->tokens[1].value, other->tokens[1].value);
    assert_int_equal(token_requests(one->tokens[2]), BIT_OF(1));
    assert_int_equal(token_requests(one->tokens[0]), 0);
    assert_true(shape_of_string(&shapes, "[[3,\"node1\"],null]")->hash != one->hash);
    table_free(&shapes);
}

UNIT_MAIN(cmocka_unit_test(a_run_gets_only_a_mode_that_fits_its_level),
          cmocka_unit_test(a_tactic_that_is_switched_off_is_never_drawn),
          cmocka_unit_test(the_corpus_keeps_the_run_with_the_fewest_steps),
          cmocka_unit_test(the_corpus_prefers_a_conflict_but_not_for_ever),
          cmocka_unit_test(a_shape_has_the_values_of_requests_but_no_names_of_nodes))
