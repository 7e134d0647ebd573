/* lab/report/tables/matrix: a failover test blames a kill for missing answers only if the machine cannot be
 * the cause, and a part survives a kill only if the killed replica had something to lose. */
#include "lab/report/tables/matrix.h"

#include "common/system/directory.h"
#include "common/system/file.h"
#include "lab/plan/run_description.h"
#include "tests/unit/unit.h"

#include <stdlib.h>

/* Lines of a log. `second` is one digit. */
#define TS(second) "\"ts\":\"2026-01-01T00:00:0" #second ".000000Z\""
#define LINE(second, node, event, rest)                                                                      \
    "{" TS(second) ",\"node\":\"" node "\",\"event\":\"" event "\"," rest "}\n"
#define START(second, node) LINE(second, node, "start", "\"role\":\"node\"")
#define GET(second, id)                                                                                      \
    LINE(second, "client1", "invoke",                                                                        \
         "\"message_uuid\":\"" id "\",\"sender_id\":\"node1\",\"command_type\":\"GET\",\"key\":\"x\"")
#define END(second, id, status)                                                                              \
    LINE(second, "client1", "complete",                                                                      \
         "\"message_uuid\":\"" id "\",\"status\":\"" status "\",\"value\":null")

/* The fields of a write that a client sends to node1. Its id is also its value. */
#define WRITE(id, key)                                                                                       \
    "\"message_uuid\":\"" id "\",\"sender_id\":\"node1\",\"command_type\":\"SET\",\"key\":\"" key            \
    "\",\"value\":\"" id "\""
#define SET(second, id, key)           LINE(second, "client1", "invoke", WRITE(id, key)) END(second, id, "ok")
#define DELIVER(second, node, id, key) LINE(second, node, "deliver", WRITE(id, key))

static void write_log(const struct run_options *run, const char *name, const char *lines)
{
    FILE *file = fopen(PATH_OF("%s/%s.jsonl", run->directory, name), "ae");

    assert_non_null(file);
    fputs(lines, file);
    fclose(file);
}

/* The logs of a failover test in which node2 is down from second 3 to 6. */
struct failover_logs {
    const char *part;
    bool was_slow;
    const char *clients, *node1, *node2;
};

/* The outcome is unknown exactly if the matrix asks to repeat the failover test. */
static enum cell_outcome judge_failover(struct failover_logs logs)
{
    static struct matrix matrix;
    struct run_options run = run_options_default(logs.part);
    struct error error;

    snprintf(run.directory, sizeof run.directory, "/tmp/ordem-test-XXXXXX");
    assert_non_null(mkdtemp(run.directory));
    run.members[MEMBER_NODE] = 2;
    run.is_failover_test = true;
    run.was_slow = logs.was_slow;
    assert_int_equal(schedule_add_event(&run.schedule, "kill node2@3s", &error), 0);
    assert_int_equal(schedule_add_event(&run.schedule, "restart node2@6s", &error), 0);
    assert_int_equal(run_write_description(&run, &error), 0);

    write_log(&run, "node1", logs.node1);
    write_log(&run, "node2", logs.node2);
    write_log(&run, "sequencer", LINE(0, "sequencer", "start", "\"role\":\"sequencer\""));
    write_log(&run, "clients", logs.clients);
    write_log(&run, "lab", LINE(3, "lab", "kill", "\"target\":\"node2\""));
    write_log(&run, "lab", LINE(6, "lab", "restart", "\"target\":\"node2\""));

    matrix_init(&matrix, true);
    const struct matrix_row *row = matrix_find_row(&matrix, logs.part);
    bool is_repeated =
        matrix_add_run(matrix_find_row(&matrix, run.part), run.directory, true, &error) == MATRIX_REPEAT;
    if (is_repeated) {
        assert_int_equal(row->runs, 0);
        assert_int_equal(matrix_add_run(matrix_find_row(&matrix, run.part), run.directory, false, &error), 0);
    }
    enum cell_outcome outcome = row->cells[PROMISE_NODE].outcome;
    assert_int_equal(is_repeated, outcome == CELL_UNKNOWN);
    matrix_free(&matrix);
    directory_remove(run.directory, &error);
    return outcome;
}

/* ---- missing answers ---- */

#define ANSWERED_BEFORE GET(1, "a") END(2, "a", "ok")
#define UNANSWERED      GET(4, "b") END(5, "b", "unknown")

static enum cell_outcome judge_answers(const char *clients, bool was_slow)
{
    return judge_failover((struct failover_logs){.part = "parte3",
                                                 .was_slow = was_slow,
                                                 .clients = clients,
                                                 .node1 = START(0, "node1"),
                                                 .node2 = START(0, "node2")});
}

static void a_silence_that_began_before_the_kill_proves_nothing(void **)
{
    assert_int_equal(judge_answers(ANSWERED_BEFORE UNANSWERED, false), CELL_VIOLATED);
    assert_int_equal(judge_answers(GET(1, "a") END(2, "a", "unknown") UNANSWERED, false), CELL_UNKNOWN);
}

static void a_silence_on_a_slow_machine_proves_nothing(void **)
{
    assert_int_equal(judge_answers(ANSWERED_BEFORE UNANSWERED, true), CELL_UNKNOWN);
}

static void one_missing_answer_counts_unless_the_machine_was_slow(void **)
{
    const char *two_of_three =
        ANSWERED_BEFORE GET(4, "c") END(4, "c", "ok") GET(4, "d") END(4, "d", "ok") UNANSWERED;

    assert_int_equal(judge_answers(two_of_three, true), CELL_UNKNOWN);
    assert_int_equal(judge_answers(two_of_three, false), CELL_VIOLATED);
}

static void a_run_that_a_slow_machine_cut_short_is_not_judged(void **)
{
    static struct matrix matrix;
    struct run_options run = run_options_default("parte1");
    struct error error;

    snprintf(run.directory, sizeof run.directory, "/tmp/ordem-test-XXXXXX");
    assert_non_null(mkdtemp(run.directory));
    run.network.loss = 0.1;
    run.was_cut_short = true;
    assert_int_equal(run_write_description(&run, &error), 0);

    matrix_init(&matrix, true);
    assert_int_equal(matrix_add_run(matrix_find_row(&matrix, run.part), run.directory, true, &error), 0);
    assert_int_equal(matrix.rows[0].cells[PROMISE_DELIVERY].unknown_runs, 1);
    matrix_free(&matrix);
    directory_remove(run.directory, &error);
}

/* ---- the state of the killed replica ---- */

/* A client writes x before the kill, y while node2 is down, and x or z after the restart. */
#define CLIENT(last_key) SET(1, "a", "x") SET(4, "b", "y") SET(8, "c", last_key)
#define NODE1(last_key)                                                                                      \
    START(0, "node1")                                                                                        \
    DELIVER(1, "node1", "a", "x") DELIVER(4, "node1", "b", "y") DELIVER(8, "node1", "c", last_key)

#define EMPTY_AT_KILL       START(0, "node2") START(6, "node2")
#define HAS_X_AT_KILL       START(0, "node2") DELIVER(2, "node2", "a", "x") START(6, "node2")
#define GETS_X              DELIVER(7, "node2", "a", "x")
#define GETS_REST(last_key) DELIVER(7, "node2", "b", "y") DELIVER(8, "node2", "c", last_key)

#define JUDGE_STATE(name, last_key, lines)                                                                   \
    judge_failover((struct failover_logs){.part = (name),                                                    \
                                          .clients = CLIENT(last_key),                                       \
                                          .node1 = NODE1(last_key),                                          \
                                          .node2 = lines GETS_REST(last_key)})

static void a_replica_that_was_empty_at_the_kill_proves_nothing(void **)
{
    assert_int_equal(JUDGE_STATE("parte2", "z", EMPTY_AT_KILL GETS_X), CELL_UNKNOWN);
    assert_int_equal(JUDGE_STATE("parte3", "z", EMPTY_AT_KILL GETS_X), CELL_UNKNOWN);
    assert_int_equal(JUDGE_STATE("parte3", "z", HAS_X_AT_KILL GETS_X), CELL_HOLDS);
}

/* The broker repeats a delivery that the node had not acknowledged, or a client overwrites the key. */
static void a_replica_without_recovery_does_not_survive_by_luck(void **)
{
    assert_int_equal(JUDGE_STATE("parte2", "z", HAS_X_AT_KILL), CELL_VIOLATED);
    assert_int_equal(JUDGE_STATE("parte2", "z", HAS_X_AT_KILL GETS_X), CELL_UNKNOWN);
    assert_int_equal(JUDGE_STATE("parte2", "x", HAS_X_AT_KILL), CELL_UNKNOWN);
}

#define LINK(second, event) LINE(second, "node2", event, "\"link\":\"consumer\",\"broker\":\"host:5672\"")
#define STOP(node)          LINE(9, node, "stop", "\"messages\":0")

/* node2 has lost its broker, and stops without the write of y. */
static enum cell_outcome judge_end(const char *node2)
{
    return judge_failover((struct failover_logs){.part = "parte3",
                                                 .clients = SET(1, "a", "x") SET(4, "b", "y"),
                                                 .node1 = START(0, "node1") DELIVER(1, "node1", "a", "x")
                                                     DELIVER(4, "node1", "b", "y") STOP("node1"),
                                                 .node2 = node2});
}

static void a_replica_that_stops_without_its_broker_has_lost_nothing(void **)
{
    assert_int_equal(judge_end(HAS_X_AT_KILL GETS_X LINK(7, "disconnect") STOP("node2")), CELL_UNKNOWN);
    assert_int_equal(judge_end(HAS_X_AT_KILL GETS_X LINK(7, "disconnect") LINK(8, "connect") STOP("node2")),
                     CELL_VIOLATED);
}

/* ---- the cost of a write ---- */

#define STEP(second, node, event)     LINE(second, node, event, WRITE("a", "x"))
#define NUMBERED(second, node, event) LINE(second, node, event, WRITE("a", "x") ",\"seq\":1")
#define ACK(second, node, event)                                                                             \
    LINE(second, node, event, "\"command_type\":\"RULE\",\"sender_id\":\"node2\"")

/* node1 sends one write at second 1. A sequencer's log makes the part Parte 3 instead of Parte 2. */
static struct write_cost cost_of(const char *node1, const char *node2, const char *sequencer)
{
    static struct matrix matrix;
    struct run_options run = run_options_default(sequencer != nullptr ? "parte3" : "parte2");
    struct error error;

    snprintf(run.directory, sizeof run.directory, "/tmp/ordem-test-XXXXXX");
    assert_non_null(mkdtemp(run.directory));
    run.members[MEMBER_NODE] = 2;
    run.writers = 1;
    run.experiment = EXPERIMENT_COST;
    run.was_staged = true;
    assert_int_equal(run_write_description(&run, &error), 0);
    write_log(&run, "clients", SET(1, "a", "x"));
    write_log(&run, "node1", START(0, "node1") STEP(1, "node1", "send"));
    write_log(&run, "node1", node1);
    write_log(&run, "node2", START(0, "node2"));
    write_log(&run, "node2", node2);
    if (sequencer != nullptr) {
        write_log(&run, "sequencer", LINE(0, "sequencer", "start", "\"role\":\"sequencer\""));
        write_log(&run, "sequencer", sequencer);
    }

    matrix_init(&matrix, true);
    assert_int_equal(matrix_add_run(matrix_find_row(&matrix, run.part), run.directory, false, &error), 0);
    struct write_cost cost = matrix_find_row(&matrix, run.part)->costs[0];
    matrix_free(&matrix);
    directory_remove(run.directory, &error);
    return cost;
}

static void assert_cost(struct write_cost cost, int messages, int hops)
{
    assert_int_equal(cost.state, COST_KNOWN);
    assert_int_equal((int)cost.messages, messages);
    assert_int_equal(cost.hops, hops);
}

#define AT_ONCE(node)  STEP(2, node, "receive") STEP(2, node, "deliver")
#define IN_ORDER(node) NUMBERED(3, node, "receive") NUMBERED(3, node, "deliver")
#define ACKNOWLEDGES   AT_ONCE("node2") ACK(2, "node2", "send") ACK(3, "node2", "receive")

static void a_slow_replica_adds_no_hop(void **)
{
    assert_cost(cost_of(AT_ONCE("node1"), STEP(5, "node2", "receive") STEP(9, "node2", "deliver"), nullptr),
                3, 1);
}

static void a_sequencer_adds_a_hop(void **)
{
    const char *sequencer = STEP(2, "sequencer", "receive") NUMBERED(2, "sequencer", "send");

    assert_cost(cost_of(IN_ORDER("node1"), IN_ORDER("node2"), sequencer), 5, 2);
}

static void an_acknowledgement_adds_a_hop_only_if_a_delivery_waits_for_it(void **)
{
    const char *waits = STEP(2, "node1", "receive") ACK(3, "node1", "receive") STEP(3, "node1", "deliver");

    assert_cost(cost_of(waits, ACKNOWLEDGES, nullptr), 6, 2);
    assert_cost(cost_of(AT_ONCE("node1") ACK(3, "node1", "receive"), ACKNOWLEDGES, nullptr), 6, 1);
    assert_cost(cost_of(ACK(2, "node1", "receive") AT_ONCE("node1"), ACKNOWLEDGES, nullptr), 6, 1);
}

static void the_cost_is_not_guessed(void **)
{
    const char *in_a_cycle = NUMBERED(2, "sequencer", "receive") NUMBERED(2, "sequencer", "send");

    assert_int_equal(cost_of(AT_ONCE("node1"), ACKNOWLEDGES, nullptr).state, COST_INCOMPLETE);
    assert_int_equal(cost_of(IN_ORDER("node1"), IN_ORDER("node2"), in_a_cycle).state, COST_INCOMPLETE);
}

UNIT_MAIN(cmocka_unit_test(a_slow_replica_adds_no_hop), cmocka_unit_test(a_sequencer_adds_a_hop),
          cmocka_unit_test(an_acknowledgement_adds_a_hop_only_if_a_delivery_waits_for_it),
          cmocka_unit_test(the_cost_is_not_guessed),
          cmocka_unit_test(a_silence_that_began_before_the_kill_proves_nothing),
          cmocka_unit_test(a_silence_on_a_slow_machine_proves_nothing),
          cmocka_unit_test(one_missing_answer_counts_unless_the_machine_was_slow),
          cmocka_unit_test(a_run_that_a_slow_machine_cut_short_is_not_judged),
          cmocka_unit_test(a_replica_that_was_empty_at_the_kill_proves_nothing),
          cmocka_unit_test(a_replica_without_recovery_does_not_survive_by_luck),
          cmocka_unit_test(a_replica_that_stops_without_its_broker_has_lost_nothing))
