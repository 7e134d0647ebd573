/* Random runs to which a cut is added. The cut must never cause a ✗, and must never hide one that it cannot
 * explain. */
#include "common/base/random.h"
#include "tests/sim/judge/made_expect.h"
#include "tests/unit/unit.h"

#include <string.h>

#define RUNS     1500
#define COMMANDS 12
#define NO_NODE  MADE_NODES

enum fault { FAULT_NONE, FAULT_LOSS, FAULT_SWAP, FAULT_COUNT };

enum cut_kind {
    CUT_BROKER,
    CUT_CONSUMER,
    CUT_PUBLISHER,
    CUT_PEERS,
    CUT_PARTITION,
    CUT_CLOSE,           /* no cut: the node closes its link just before it stops */
    CUT_ANNOUNCED_CLOSE, /* no cut either: it closes the link earlier, and says that it is leaving */
    CUT_KIND_COUNT
};

struct run {
    struct made_logs made;
    struct random random;
    enum fault fault;
    unsigned victim;     /* the node that loses or swaps commands */
    unsigned fault_step; /* the fault follows this many commands */
    enum cut_kind cut;
    unsigned cut_node;
    unsigned cut_step, notice_step;
    int64_t cut_us;
    bool is_deaf, is_mute; /* the cut keeps commands from its node; it keeps those of its node from others */
    bool logs_silence;     /* its `disconnect` lines have `silent_ms` */
    unsigned commands;
};

static unsigned draw(struct run *run, unsigned count)
{
    return (unsigned)random_below(&run->random, count);
}

static unsigned draw_other(struct run *run, unsigned node)
{
    return (node + 1 + draw(run, MADE_NODES - 1)) % MADE_NODES;
}

static unsigned other_than(unsigned one, unsigned another)
{
    return 0 + 1 + 2 - one - another;
}

/* ---- links ---- */

/* Messages are free text, and must not matter. */
static void log_link(struct run *run, unsigned node, const char *event, const char *link, const char *more)
{
    static const char *const messages[] = {",\"message\":\"closed\"", ",\"message\":\"reset by peer\"", ""};
    const char *message = strcmp(event, "connect") == 0 ? "" : messages[draw(run, COUNT_OF(messages))];

    made_line(&run->made, made_nodes[node], event, ",\"link\":\"%s\",\"broker\":\"host:5672\"%s%s", link,
              message, more);
}

static void cut_links(struct run *run)
{
    unsigned node = run->cut_node;
    const char *one = made_nodes[(node + 1) % MADE_NODES];
    const char *other = made_nodes[(node + 2) % MADE_NODES];

    run->cut_us = run->made.now_us;
    run->is_deaf = run->cut <= CUT_PARTITION && run->cut != CUT_PUBLISHER;
    run->is_mute = run->cut <= CUT_PARTITION && run->cut != CUT_CONSUMER;
    for (unsigned n = 0; run->cut == CUT_PARTITION && n < MADE_NODES; n++) {
        made_line(&run->made, made_nodes[n], "fault", ",\"fault\":\"settings\",\"partition\":\"%s|%s,%s\"",
                  made_nodes[node], one, other);
    }
}

/* The node logs its lost connections, perhaps minutes after the cut. */
static void notice_cut(struct run *run)
{
    unsigned node = run->cut_node;
    int silent_ms = (int)((run->made.now_us - run->cut_us) / 1000);
    const char *silence = run->logs_silence ? STRING_OF(",\"silent_ms\":%d", silent_ms) : "";

    if (run->cut == CUT_BROKER || run->cut == CUT_CONSUMER) {
        log_link(run, node, "disconnect", "consumer", silence);
    }
    if (run->cut == CUT_BROKER || run->cut == CUT_PUBLISHER) {
        log_link(run, node, "disconnect", "publisher", silence);
    }
    for (unsigned n = 0; run->cut == CUT_PEERS && n < MADE_NODES; n++) {
        if (n != node) {
            made_line(&run->made, made_nodes[node], "disconnect", ",\"peer\":\"%s\"%s", made_nodes[n],
                      silence);
        }
    }
}

static void stop_all(struct run *run)
{
    made_wait_ms(&run->made, 1000);
    if (run->cut == CUT_ANNOUNCED_CLOSE) {
        log_link(run, run->cut_node, "disconnect", "consumer", ",\"leaving\":true");
        made_wait_ms(&run->made, 2000);
    } else if (run->cut == CUT_CLOSE) {
        log_link(run, run->cut_node, "disconnect", "consumer", "");
    }
    for (unsigned n = 0; n < MADE_NODES; n++) {
        made_stop(&run->made, made_nodes[n]);
    }
}

/* ---- commands ---- */

static struct made_command send_command(struct run *run, unsigned sender, const char *key, const char *value)
{
    struct made_command command = {++run->commands, made_nodes[sender], key, value};

    made_send(&run->made, made_nodes[sender], &command);
    return command;
}

static bool can_pass(const struct run *run, unsigned sender, unsigned receiver)
{
    return !(run->is_mute && sender == run->cut_node) && !(run->is_deaf && receiver == run->cut_node);
}

/* A command for all nodes that it can reach, except `loser`. */
static void broadcast(struct run *run, unsigned sender, const char *key, unsigned loser)
{
    struct made_command command = send_command(run, sender, key, STRING_OF("v%u", run->commands));
    bool is_direct = run->cut == CUT_PEERS || run->cut == CUT_PARTITION;

    for (unsigned n = 0; n < MADE_NODES; n++) {
        if (n != loser && (can_pass(run, sender, n) || (is_direct && n == sender))) {
            made_deliver(&run->made, made_nodes[n], &command);
        }
    }
}

/* Two concurrent writes of one key, which the victim applies in the other order. */
static void swap(struct run *run, unsigned first_sender, unsigned second_sender)
{
    const struct made_command writes[] = {send_command(run, first_sender, "harmed", "1"),
                                          send_command(run, second_sender, "harmed", "2")};
    const unsigned senders[] = {first_sender, second_sender};

    for (unsigned n = 0; n < MADE_NODES; n++) {
        for (unsigned i = 0; i < 2; i++) {
            unsigned which = n == run->victim ? 1 - i : i;
            if (can_pass(run, senders[which], n)) {
                made_deliver(&run->made, made_nodes[n], &writes[which]);
            }
        }
    }
}

/* Causes the fault where the cut cannot explain it: between two connected nodes, or well before the cut. */
static void cause_fault(struct run *run)
{
    unsigned sender = draw_other(run, run->victim);
    unsigned rival = draw(run, MADE_NODES);

    if (run->fault_step >= run->cut_step) { /* only connected nodes can send now */
        sender = sender == run->cut_node ? other_than(run->victim, sender) : sender;
        rival = rival == run->cut_node ? sender : rival;
    }
    if (run->fault == FAULT_SWAP) {
        swap(run, sender, rival);
    } else if (run->fault == FAULT_LOSS) {
        broadcast(run, sender, "harmed", run->victim);
    }
    if (run->cut == CUT_PARTITION) { /* its time is exact, so a second is enough */
        made_wait_ms(&run->made, 1000);
        return;
    }
    if (run->victim != run->cut_node || run->cut >= CUT_CLOSE || run->cut == CUT_PUBLISHER) {
        return;
    }
    /* Either `silent_ms` or a later command shows that the link still worked. */
    if (run->logs_silence && draw(run, 2) == 0) {
        made_wait_ms(&run->made, 1000);
    } else if (run->cut == CUT_PEERS || draw(run, 2) == 0) {
        broadcast(run, sender, "k", NO_NODE);
    } else {
        made_wait_ms(&run->made, 500);
        broadcast(run, draw_other(run, run->victim), "k", NO_NODE);
    }
}

/* ---- runs ---- */

static void make_run(struct run *run, uint64_t seed, enum fault fault)
{
    *run = (struct run){.random = {seed}, .fault = fault};
    run->cut = draw(run, CUT_KIND_COUNT);
    run->cut_node = draw(run, MADE_NODES);
    run->cut_step = 1 + draw(run, COMMANDS);
    run->notice_step = run->cut_step + draw(run, COMMANDS + 1 - run->cut_step);
    run->logs_silence = draw(run, 2) == 0;
    run->victim = draw(run, MADE_NODES);
    bool loses_input = run->victim == run->cut_node && run->cut <= CUT_PARTITION && run->cut != CUT_PUBLISHER;
    run->fault_step = draw(run, loses_input ? run->cut_step : COMMANDS + 1);

    made_start_all(&run->made, "parte2");
    for (unsigned n = 0; n < MADE_NODES; n++) {
        log_link(run, n, "connect", "consumer", "");
        log_link(run, n, "connect", "publisher", "");
    }
    for (unsigned step = 0; step <= COMMANDS; step++) {
        made_wait_ms(&run->made, draw(run, 2) == 0 ? draw(run, 20) : draw(run, 20000));
        if (step == run->cut_step) {
            cut_links(run);
        }
        if (step == run->notice_step) {
            notice_cut(run);
        }
        if (step == run->fault_step) {
            cause_fault(run);
        }
        if (draw(run, 2) == 0) {
            broadcast(run, draw(run, MADE_NODES), "k", NO_NODE);
        }
    }
    stop_all(run);
}

static bool is_violated(struct run *run, enum guarantee guarantee)
{
    return run->made.judgement.verdicts[guarantee].outcome == OUTCOME_VIOLATED;
}

static void a_cut_hides_no_violation_and_causes_none(void **)
{
    unsigned doubts = 0;

    for (uint64_t seed = 1; seed <= RUNS; seed++) {
        struct run run;
        enum fault fault = seed % FAULT_COUNT;
        make_run(&run, seed, fault);
        doubts += made_judge(&run.made)->verdicts[GUARANTEE_DELIVERY].outcome == OUTCOME_UNKNOWN;
        bool is_right = is_violated(&run, GUARANTEE_DELIVERY) == (fault == FAULT_LOSS) &&
                        is_violated(&run, GUARANTEE_CONVERGENCE) == (fault != FAULT_NONE);
        if (!is_right) {
            fail_msg("seed %u, fault %d, cut %d: %s; %s", (unsigned)seed, (int)fault, (int)run.cut,
                     buffer_string(&run.made.judgement.verdicts[GUARANTEE_DELIVERY].finding),
                     buffer_string(&run.made.judgement.verdicts[GUARANTEE_CONVERGENCE].finding));
        }
        made_end(&run.made);
    }
    assert_true(doubts > RUNS / 10); /* the cuts did keep commands from nodes */
}

UNIT_MAIN(cmocka_unit_test(a_cut_hides_no_violation_and_causes_none))
