/* course/engine: the parts of the exercises' engine that need no student's program. */
#include "common/base/random.h"
#include "course/engine/base/body.h"
#include "course/engine/exercise/orders.h"
#include "course/engine/program/reaction.h"
#include "course/engine/world/trace.h"
#include "lab/judge/judge.h"
#include "tests/unit/unit.h"

#include <stdlib.h>

#define HEAD "guarantee safe safety\ncheck check.py\nnodes 3\n"

static struct exercise exercise;

static void parse(const char *settings)
{
    struct error error = {};

    exercise_parse(&exercise, text_of(settings), "exercise.txt", &error);
    assert_string_equal(error.text, "");
}

/* ---- settings ---- */

static void each_level_starts_from_the_defaults(void **)
{
    parse("guarantee done progress: all is done | tudo é feito  # a comment\n" HEAD "client 2 at any: ask\n"
          "level hard\n network loses within=50\n crashes 2 stop or restart except node1\n skip done\n"
          " client exactly 1 at node2: go to=$other n=7 word=x up=$running, await went\n"
          "level easy challenge: Easy\n");
    const struct exercise_level *hard = &exercise.levels[0];
    const struct exercise_level *easy = &exercise.levels[1];

    assert_string_equal(exercise.guarantees[1].title.portuguese, "tudo é feito");
    assert_true(hard->loses && hard->within_ms == 50);
    assert_true(hard->may_restart && !hard->must_restart);
    assert_int_equal(hard->spared, BIT_OF(0));               /* node1 */
    assert_int_equal(hard->demanded, BIT_OF(0) | BIT_OF(2)); /* all guarantees but `done` */
    assert_true(hard->client_count == 1 && hard->clients[0].is_exact);
    assert_string_equal(
        request_make(&hard->clients[0].script[0].request,
                     (struct request_variables){.other = 2, .running = 5})
            ->string,
        "{\"type\":\"go\",\"to\":\"node3\",\"n\":7,\"word\":\"x\",\"up\":[\"node1\",\"node3\"]}");

    assert_true(easy->is_challenge && !easy->loses && easy->crashes == 0);
    assert_int_equal(easy->demanded, BIT_OF(0) | BIT_OF(1) | BIT_OF(2));
    assert_string_equal(easy->clients[0].script[0].request.type->string, "ask");
    assert_string_equal(easy->title.portuguese, "Easy");
}

static void unique_values_never_repeat(void **)
{
    parse(HEAD "finally put value=$unique");
    assert_non_null(
        strstr(request_make(&exercise.levels[0].finally, (struct request_variables){25})->string, "\"z\""));
    assert_non_null(
        strstr(request_make(&exercise.levels[0].finally, (struct request_variables){26})->string, "\"aa\""));
}

static void the_values_of_a_cycle_take_turns(void **)
{
    static const char *const bodies[] = {"{\"type\":\"put\",\"n\":10}", "{\"type\":\"put\",\"n\":\"x\"}"};

    parse(HEAD "finally put n=$cycle(10|x)");
    for (unsigned number = 0; number < 5; number++) {
        struct request_variables variables = {.number = number};
        assert_string_equal(request_make(&exercise.levels[0].finally, variables)->string, bodies[number % 2]);
    }
}

static void a_final_request_is_made_for_each_value(void **)
{
    static const char *const bodies[] = {"{\"type\":\"get\",\"k\":\"x\"}", "{\"type\":\"get\",\"k\":\"y\"}"};

    parse(HEAD "finally get k=$each(x|y)");
    assert_int_equal(exercise.levels[0].finally.variants, 2);
    for (unsigned finals = 0; finals < 3; finals++) {
        struct request_variables variables = {.number = 1, .finals = finals};
        assert_string_equal(request_make(&exercise.levels[0].finally, variables)->string, bodies[finals % 2]);
    }
}

static void a_mistake_is_reported_with_its_line(void **)
{
    static const struct {
        const char *settings, *error;
    } cases[] = {
        {HEAD "node 3", ":4: node is no setting"},
        {HEAD "nodes 3 2", ":4: the numbers of nodes must ascend"},
        {HEAD "nodes 8", ":4: \"8\" is not a number from 2 to 7"},
        {HEAD "steps", ":4: steps needs a value"},
        {HEAD "network fifo loses", ":4: fifo excludes"},
        {HEAD "crashes 2", ":4: this line must look like: crashes"},
        {HEAD "crashes 2 stop restart", ":4: this line must look like: crashes"},
        {HEAD "minority down cut-off", ":4: this line must look like: minority"},
        {HEAD "level a\ncrashes 1 stop\nminority down", ":4: the level a has a minority line, so other"},
        {HEAD "level a\nnodes 2\nminority cut-off", ":4: the level a has a minority line, so it needs 3"},
        {HEAD "client 2 at all: ask", ":4: this line must look like: client"},
        {HEAD "client 2 at any: await x", ":4: a client must begin with a request"},
        {HEAD "client 2 at any: ask v=$random", ":4: $random is unknown"},
        {HEAD "finally ask v=$cycle", ":4: this line must look like: client"},
        {HEAD "finally ask v=$cycle()", ":4: this line must look like: client"},
        {HEAD "finally ask v=$cycle(1|2", ":4: this line must look like: client"},
        {HEAD "finally ask v=$cycle(1|$unique)", ":4: this line must look like: client"},
        {HEAD "finally ask v=$each", ":4: this line must look like: finally"},
        {HEAD "finally ask v=$each(1|2) w=$each(1|2)", ":4: $each may stand only once"},
        {HEAD "client 2 at any: ask v=$each(1|2)", ":4: $each may stand only once, in a finally"},
        {HEAD "given id $unique", ":4: $unique is a variable, and only a request"},
        {HEAD "distinct id 1 2 1", ":4: the values of this line must differ"},
        {HEAD "level a\ndistinct id 1 2", ":4: the level a has 3 nodes, but only 2 distinct"},
        {HEAD "partition lasts", ":4: this line must look like: partition"},
        {HEAD "level a\npartition heals\nminority down", ":4: the level a may have a minority or"},
        {HEAD "search deep", ":4: this line must look like: search"},
        {HEAD "clocks drift=5", ":4: this line must look like: clocks"},
        {HEAD "clocks offset=1 drift=1%", ":4: \"1%\" is not a number"},
        {HEAD "level a\nclocks offset=1 drift=1", ":4: the level a has a clocks line, so it needs"},
        {HEAD "guarantee safe progress", ":4: safe is defined twice"},
        {HEAD "guarantee other: text", ":4: this line must look like: guarantee"},
        {HEAD "skip unsafe", ":4: no guarantee line above defines unsafe"},
        {HEAD "level a challenge", ":4: challenges must come after"},
        {HEAD "level a\ntitle late", ":5: title must come before the first level"},
        {HEAD "\nlevel a\nclient 1 at node4: ask", ":5: the level a has a client at node4"},
        {HEAD "output got\nclient 1 at any: ask, await gott", "awaits gott"},
        {"guarantee safe safety\nnodes 3", "txt: the guarantee safe needs a checker"},
        {"", "txt: an exercise needs a guarantee line"},
    };
    struct error error;

    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        assert_int_equal(exercise_parse(&exercise, text_of(cases[i].settings), "exercise.txt", &error),
                         ERROR_CONFIG);
        if (strstr(error.text, cases[i].error) == nullptr) {
            fail_msg("%s", error.text);
        }
    }
}

/* ---- answers and saved runs ---- */

static uint64_t digest_of(const char *answer)
{
    struct text wrong;
    struct reaction *reaction = reaction_parse(text_of(answer), &wrong);

    assert_non_null(reaction);
    uint64_t digest = reaction->digest;
    free(reaction);
    return digest;
}

static void equal_reactions_may_differ_in_order_and_prints(void **)
{
    uint64_t digest = digest_of("[[\"cancel\",\"a\"],[\"cancel\",\"b\"]]");
    struct text wrong;

    assert_true(digest == digest_of("[[\"cancel\",\"b\"],[\"print\",\"0x7f\"],[\"cancel\",\"a\"]]"));
    assert_true(digest != digest_of("[[\"cancel\",\"a\"]]"));
    assert_null(reaction_parse(text_of("[[\"cancel\",\"a\"],[\"timer\",\"t\",\"soon\"]]"), &wrong));
    assert_true(text_is(wrong, "[\"timer\",\"t\",\"soon\"]"));
}

static void a_body_is_shown_without_quotes_or_control_characters(void **)
{
    struct buffer out = {};

    body_show(&out, text_of("{\"n\":[1,\"a b\",{\"k\":null}],\"type\":\"\\u00e9\\u001b\",\"e\":\"\"}"));
    assert_string_equal(buffer_string(&out), "é? n=[1,\"a b\",{k=null}] e=\"\"");
    buffer_free(&out);
}

static void a_trace_survives_a_round_trip_and_a_cut_one_is_refused(void **)
{
    struct trace trace = {.size = 3, .givens = {0, 1, 0}, .ends_calmly = true};
    struct trace read = {};
    struct buffer first = {};
    struct buffer second = {};

    parse(HEAD "given vote yes no");
    trace_insert(&trace, 0,
                 (struct move){MOVE_DELIVER, 2, 1, 0, true, 2, 9, 8, .name = UINT64_MAX, .body = 5});
    trace_write(&trace, &exercise, &first);
    assert_true(trace_read(&read, &exercise, &(struct text){first.bytes, first.length}));
    assert_true(read.givens[1] == 1 && read.moves[0].name == UINT64_MAX && read.moves[0].crash_point == 2);

    trace_write(&read, &exercise, &second);
    assert_string_equal(buffer_string(&first), buffer_string(&second));
    assert_false(trace_read(&read, &exercise, &(struct text){first.bytes, first.length - 2}));
    trace_free(&trace);
    trace_free(&read);
    buffer_free(&first);
    buffer_free(&second);
}

static void a_timer_lasts_its_time_on_a_clock_that_drifts(void **)
{
    struct trace trace = {.size = 3, .clock_leads_ms = {0, -70, 5}, .clock_drifts_ppm = {0, -33333, 10000}};
    struct trace read = {};
    struct buffer text = {};

    parse(HEAD "network within=9\nclocks offset=70 drift=40000 except node1");
    trace_write(&trace, &exercise, &text);
    assert_true(trace_read(&read, &exercise, &(struct text){text.bytes, text.length}));
    assert_true(trace_has_clocks_of(&read, &exercise.levels[0]));
    assert_int_equal(trace_read_clock(&read, 1, 3000), 2830);
    assert_int_equal(trace_read_clock(&read, 2, 3000), 3035);
    for (int node = 0; node < read.size; node++) {
        for (int64_t set_ms = 0; set_ms < 200; set_ms++) {
            int64_t fired_ms = set_ms + trace_true_duration(&read, node, 77);
            assert_in_range(trace_read_clock(&read, node, fired_ms) - trace_read_clock(&read, node, set_ms),
                            77, 79);
        }
    }
    read.clock_leads_ms[0] = 1;
    assert_false(trace_has_clocks_of(&read, &exercise.levels[0]));
    trace_free(&read);
    buffer_free(&text);
}

/* ---- the orders, against the judge of logs ---- */

#define GROUP      3
#define VALUES_MAX 4

/* One run, as the engine's checker sees it and as the judge does. */
struct twin {
    struct observations observations;
    struct history history;
    struct log_line_reader reader;
    uint32_t lines;
};

static void log_event(struct twin *twin, int node, const char *event, const char *fields)
{
    struct log_record record;

    twin->lines++;
    const char *line =
        STRING_OF("{\"ts\":\"2026-01-01T00:00:%02u.000000Z\",\"node\":\"%s\",\"event\":\"%s\"%s}",
                  twin->lines, node_name(node), event, fields);
    assert_int_equal(log_line_read(&twin->reader, text_of(line), &record), LOG_LINE_RECORD);
    history_add(&twin->history, &record, (struct line_place){.number = twin->lines});
}

/* Adds a broadcast or a delivery to both views of the run. */
static void add_to_both(struct twin *twin, int node, bool is_delivery, int value, int sender)
{
    struct observation item = {OBSERVED_REQUEST, node, symbol_of_string("broadcast"),
                               symbol_of_string(STRING_OF("{\"value\":%d}", value))};
    const char *fields = STRING_OF(",\"message_uuid\":\"m%d\",\"sender_id\":\"%s\",\"command_type\":\"SET\","
                                   "\"key\":\"x\",\"value\":\"%d\"",
                                   value, node_name(sender), value);

    if (is_delivery) {
        item.kind = OBSERVED_OUTPUT;
        item.type = symbol_of_string("deliver");
    }
    observations_add(&twin->observations, item);
    log_event(twin, node, is_delivery ? "deliver" : "send", fields);
}

/* In each step, a random node broadcasts a new value, or delivers one that it has not delivered yet. */
static void make_run(struct twin *twin, struct random *random)
{
    int senders[VALUES_MAX];
    unsigned delivered[GROUP] = {};
    int values = 0;

    for (int node = 0; node < GROUP; node++) {
        observations_add(&twin->observations, (struct observation){OBSERVED_START, node});
        log_event(twin, node, "start", "");
    }
    for (int step = 0; step < 20; step++) {
        int node = (int)random_below(random, GROUP);
        int value = (int)random_below(random, (uint64_t)values + (values < VALUES_MAX));
        if (value == values) {
            senders[values++] = node;
            add_to_both(twin, node, false, value, node);
        } else if (!has_bit(delivered[node], value)) {
            delivered[node] |= BIT_OF(value);
            add_to_both(twin, node, true, value, senders[value]);
        }
    }
    history_complete(&twin->history);
}

static void the_orders_agree_with_the_judge(void **)
{
    static const enum decider orders[] = {BY_FIFO, BY_CAUSAL, BY_TOTAL};
    static const enum guarantee guarantees[] = {GUARANTEE_FIFO, GUARANTEE_CAUSAL, GUARANTEE_TOTAL};
    unsigned outcomes[COUNT_OF(orders)][2] = {};
    struct random random = {1};
    struct buffer why = {};

    for (int run = 0; run < 1000; run++) {
        struct twin twin = {};
        struct judgement judgement;
        make_run(&twin, &random);
        judge(&twin.history, &judgement);
        for (size_t i = 0; i < COUNT_OF(orders); i++) {
            bool holds =
                orders_judge(orders[i], &twin.observations, &why, &(struct run_proof){}) == ORDER_HOLDS;
            assert_int_equal(holds, judgement.verdicts[guarantees[i]].outcome != OUTCOME_VIOLATED);
            outcomes[i][holds]++;
        }
        judgement_free(&judgement);
        history_free(&twin.history);
        log_line_reader_free(&twin.reader);
        free(twin.observations.items);
    }

    /* Each order was both kept and violated often enough. */
    for (size_t i = 0; i < COUNT_OF(orders); i++) {
        assert_true(outcomes[i][false] > 50 && outcomes[i][true] > 50);
    }
    buffer_free(&why);
}

UNIT_MAIN(cmocka_unit_test(each_level_starts_from_the_defaults), cmocka_unit_test(unique_values_never_repeat),
          cmocka_unit_test(the_values_of_a_cycle_take_turns),
          cmocka_unit_test(a_final_request_is_made_for_each_value),
          cmocka_unit_test(a_mistake_is_reported_with_its_line),
          cmocka_unit_test(equal_reactions_may_differ_in_order_and_prints),
          cmocka_unit_test(a_body_is_shown_without_quotes_or_control_characters),
          cmocka_unit_test(a_trace_survives_a_round_trip_and_a_cut_one_is_refused),
          cmocka_unit_test(a_timer_lasts_its_time_on_a_clock_that_drifts),
          cmocka_unit_test(the_orders_agree_with_the_judge))
