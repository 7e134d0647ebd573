/* An explanation is true: seeded logs have one known cause, and the judge must name it. */
#include "common/base/random.h"
#include "tests/sim/judge/made_expect.h"
#include "tests/unit/unit.h"

#define SEEDS 300

/* ---- a missing delivery ---- */

enum cause { LOST, PARTITIONED, DOWN, KILLED_IN_DELAY, SEQUENCER_DEAD, SENDER_KILLED, NO_CAUSE, CAUSE_COUNT };

static const char *const words_of[CAUSE_COUNT] = {
    [LOST] = "the simulated network lost the command",
    [PARTITIONED] = "a simulated partition blocked the command",
    [DOWN] = "was killed and started again, and the command was sent while it was down",
    [KILLED_IN_DELAY] = "was killed during that delay",
    [SEQUENCER_DEAD] = "sequencer was killed",
    [SENDER_KILLED] = "was killed, and may not have finished sending",
    [NO_CAUSE] = "the logs do not show the cause",
};

struct run {
    struct made_logs made;
    struct random random;
    const char *part, *victim, *sender, *witness;
    unsigned commands;
};

static void restart(struct run *run, const char *node)
{
    made_lab(&run->made, "restart", node);
    made_start(&run->made, node, run->part, "node");
}

/* Reads leave the stores as they are, so that only the missing write makes them differ. */
static void add_reads(struct run *run)
{
    for (uint64_t left = 1 + random_below(&run->random, 3); left > 0; left--) {
        const struct made_command read = {++run->commands, run->sender, "y"};
        made_send(&run->made, run->sender, &read);
        made_deliver_at_all(&run->made, &read);
    }
}

static void add_fault(struct run *run, const char *fault, unsigned delay_ms)
{
    const struct sim_log *log = made_log(&run->made, run->sender);
    const char *send = log->lines[log->count - 1];
    struct text uuid = text_of(strstr(send, "\"message_uuid\""));

    uuid = text_take(&uuid, ',');
    made_line(&run->made, run->victim, "fault", ",%.*s,\"fault\":\"%s\",\"delay_ms\":%u", (int)uuid.length,
              uuid.bytes, fault, delay_ms);
}

static void lose_write(struct run *run, enum cause cause)
{
    struct made_logs *made = &run->made;
    const struct made_command write = {++run->commands, run->sender, "x", "1"};

    if (cause == DOWN || cause == SEQUENCER_DEAD) {
        made_lab(made, "kill", cause == DOWN ? run->victim : "sequencer");
        made_wait_ms(made, (unsigned)random_below(&run->random, 2000));
    }
    made_send(made, run->sender, &write);
    if (cause == LOST || cause == PARTITIONED) {
        add_fault(run, cause == LOST ? "loss" : "partition", 0);
    } else if (cause == KILLED_IN_DELAY) {
        add_fault(run, "delay", 100 + (unsigned)random_below(&run->random, 2000));
    }
    if (cause != SEQUENCER_DEAD) {
        made_deliver(made, run->sender, &write);
        made_deliver(made, run->witness, &write);
    }
    if (cause == KILLED_IN_DELAY) {
        add_reads(run); /* they prove that the kill did not only lose the deliver line */
        made_lab(made, "kill", run->victim);
    } else if (cause == SENDER_KILLED) {
        made_lab(made, "kill", run->sender);
    }
    if (cause == DOWN || cause == KILLED_IN_DELAY) {
        restart(run, run->victim);
    }
}

static void make_run(struct run *run, unsigned seed, enum cause cause)
{
    *run = (struct run){.random = {seed}, .part = cause == SEQUENCER_DEAD ? "parte3" : "parte1"};
    uint64_t first = random_below(&run->random, MADE_NODES);
    run->victim = made_nodes[first];
    run->sender = made_nodes[(first + 1) % MADE_NODES];
    run->witness = made_nodes[(first + 2) % MADE_NODES];

    made_start_all(&run->made, run->part);
    if (cause == SEQUENCER_DEAD) {
        made_start(&run->made, "sequencer", run->part, "sequencer");
    }
    const char *innocent = made_nodes[random_below(&run->random, MADE_NODES)]; /* this kill loses nothing */
    made_lab(&run->made, "kill", innocent);
    restart(run, innocent);
    add_reads(run);
    lose_write(run, cause);
    made_wait_ms(&run->made, 3000);
    made_stop(&run->made, run->victim);
    made_stop(&run->made, run->witness);
    if (cause != SENDER_KILLED) {
        made_stop(&run->made, run->sender);
    }
}

static void expect_cause(struct run *run, enum guarantee guarantee, unsigned seed, enum cause cause)
{
    struct verdict *verdict = &run->made.judgement.verdicts[guarantee];
    bool is_kill = cause >= DOWN && cause <= SENDER_KILLED;
    bool cites_kill = false;

    for (size_t i = 0; i < verdict->evidence_count; i++) {
        cites_kill |= run->made.history.events[verdict->evidence[i]].kind == EVENT_KILL;
    }
    if (strstr(buffer_string(&verdict->explanation), words_of[cause]) == nullptr || cites_kill != is_kill) {
        fail_msg("seed %u, %s: expected \"%s\" in \"%s\"", seed, guarantee_name(guarantee), words_of[cause],
                 buffer_string(&verdict->explanation));
    }
}

static void every_verdict_names_the_cause_of_a_missing_delivery(void **)
{
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        enum cause cause = seed % CAUSE_COUNT;
        struct run run;
        make_run(&run, seed, cause);
        made_judge(&run.made);
        expect_cause(&run, GUARANTEE_DELIVERY, seed, cause);
        if (cause != SEQUENCER_DEAD) { /* without it, all replicas lack the same write */
            expect_cause(&run, GUARANTEE_CONVERGENCE, seed, cause);
        }
        made_end(&run.made);
    }
}

/* ---- total order ---- */

#define COMMANDS 6

static void deliver_with_swaps(struct made_logs *made, const char *node, const struct made_command *commands,
                               struct random *random)
{
    unsigned order[COMMANDS] = {0, 1, 2, 3, 4, 5};

    for (uint64_t swaps = random_below(random, 4); swaps > 0; swaps--) {
        uint64_t at = random_below(random, COMMANDS - 1);
        unsigned moved = order[at];
        order[at] = order[at + 1];
        order[at + 1] = moved;
    }
    for (unsigned i = 0; i < COMMANDS; i++) {
        made_deliver(made, node, &commands[order[i]]);
    }
}

/* 0 if all nodes agree on the two commands. Otherwise two senders count more than one key. */
static unsigned rate_example(const struct history *history, uint32_t a, uint32_t b)
{
    unsigned in_order = 0;

    for (unsigned n = 0; n < MADE_NODES; n++) {
        in_order += incarnation_position(&history->incarnations[n], a) <
                    incarnation_position(&history->incarnations[n], b);
    }
    if (in_order == 0 || in_order == MADE_NODES) {
        return 0;
    }
    bool has_two_senders = history->commands[a].sender != history->commands[b].sender;
    bool has_one_key = history->commands[a].key == history->commands[b].key;
    return 1U + 2U * has_two_senders + has_one_key;
}

static void total_order_shows_two_senders_if_it_can(void **)
{
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        struct random random = {seed};
        struct made_command commands[COMMANDS];
        struct made_logs made;
        made_start_all(&made, "parte1");
        for (unsigned i = 0; i < COMMANDS; i++) {
            const char *sender = made_nodes[random_below(&random, 2 + seed % 2)];
            commands[i] = (struct made_command){i + 1, sender, random_below(&random, 2) ? "x" : "y", "1"};
            made_send(&made, sender, &commands[i]);
        }
        for (unsigned n = 0; n < MADE_NODES; n++) {
            deliver_with_swaps(&made, made_nodes[n], commands, &random);
        }
        made_stop_all(&made);

        const struct verdict *verdict = &made_judge(&made)->verdicts[GUARANTEE_TOTAL];
        const struct event *events = made.history.events;
        unsigned shown = 0;
        if (verdict->count > 0) {
            shown = rate_example(&made.history, events[verdict->evidence[0]].command,
                                 events[verdict->evidence[1]].command);
        }
        for (uint32_t pair = 0; pair < COMMANDS * COMMANDS; pair++) {
            if (rate_example(&made.history, pair / COMMANDS, pair % COMMANDS) > shown) {
                fail_msg("seed %u has a better counterexample", seed);
            }
        }
        made_end(&made);
    }
}

/* ---- an outage ---- */

static const struct made_command writes[] = {{1, "node1", "x", "1"},
                                             {2, "node1", "x", "2"},
                                             {3, "node1", "x", "3"}};

static void serve_and_kill(struct made_logs *made, const char *target)
{
    made_start_all(made, "parte3");
    made_start(made, "sequencer", "parte3", "sequencer");
    made_lab(made, "pause", "sequencer"); /* the service survives this fault */
    made_lab(made, "resume", "sequencer");
    made_set_safely(made, &writes[0]);
    made_deliver_at_all(made, &writes[0]);
    made_lab(made, "kill", target);
}

static void expect_headline(struct made_logs *made, const char *expected)
{
    struct buffer headline = {};

    made_stop_all(made);
    outage_describe(&made->history, &made_judge(made)->clients.outage, &headline);
    assert_string_equal(buffer_string(&headline), expected);
    assert_false(made->history.interventions[2].too_late);
    buffer_free(&headline);
    made_end(made);
}

static void neither_a_read_nor_an_acknowledgement_hides_an_outage(void **)
{
    struct made_logs made;

    serve_and_kill(&made, "sequencer");
    made_set_safely(&made, &writes[1]);
    made_call(&made, "client1", &writes[2], "unknown", nullptr);
    made_wait_ms(&made, 1000);
    made_call(&made, "client1", &(struct made_command){4, "node2", "x"}, "ok", "\"1\"");
    expect_headline(&made, "The service stopped after \"kill sequencer\". 1 write was acknowledged, but "
                           "never applied. 1 request failed or got no answer.");
}

static void a_service_that_returns_has_not_stopped(void **)
{
    struct made_logs made;

    serve_and_kill(&made, "broker");
    made_call(&made, "client1", &writes[1], "error", nullptr);
    made_set_safely(&made, &writes[2]);
    made_deliver_at_all(&made, &writes[2]);
    expect_headline(&made, "");
}

static void the_client_of_a_dead_node_gives_up_without_an_outage(void **)
{
    struct made_logs made;

    serve_and_kill(&made, "node1");
    made_line(&made, "clients", "give_up", ",\"count\":9");
    expect_headline(&made, "The clients gave up 9 of their 10 commands.");
}

static void an_outage_names_each_fault_that_was_in_effect(void **)
{
    struct made_logs made;

    serve_and_kill(&made, "broker1");
    made_lab(&made, "kill", "node3");
    made_lab(&made, "kill", "broker2");
    made_lab(&made, "restart", "broker2");
    made_wait_ms(&made, 1000);
    made_set_safely(&made, &writes[1]);
    made_deliver(&made, "node1", &writes[1]);
    made_lab(&made, "kill", "broker3");
    made_call(&made, "client1", &writes[2], "unknown", nullptr);
    made_lab(&made, "pause", "sequencer");
    made_lab(&made, "resume", "sequencer");
    expect_headline(&made, "The service stopped after \"kill broker1, kill node3, kill broker3, pause "
                           "sequencer\". 1 request failed or got no answer.");
}

UNIT_MAIN(cmocka_unit_test(every_verdict_names_the_cause_of_a_missing_delivery),
          cmocka_unit_test(total_order_shows_two_senders_if_it_can),
          cmocka_unit_test(neither_a_read_nor_an_acknowledgement_hides_an_outage),
          cmocka_unit_test(an_outage_names_each_fault_that_was_in_effect),
          cmocka_unit_test(a_service_that_returns_has_not_stopped),
          cmocka_unit_test(the_client_of_a_dead_node_gives_up_without_an_outage))
