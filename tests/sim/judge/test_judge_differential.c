/* The judge against brute force. A seed gives a small run of a totally ordered broadcast, with late joiners,
 * crashes, clients and at most one mistake. The checkers here see everything that happened; the judge sees
 * only logs, which may be cut or come from wrong clocks. It may answer "?", but it must never contradict the
 * checkers.
 *
 * HISTORIES sets the number of runs, SEED the first seed. */
#include "common/base/random.h"
#include "common/system/clock.h"
#include "lab/judge/judge.h"
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    NODES = 4,
    COMMANDS = 7,
    KEYS = 2,
    INCARNATIONS = 12,
    LINES = 256,
    NONE = -1
}; /* the limits of a run */
enum { CLIENTS = NODES, LAB, LOGS }; /* the logs after the nodes' */
enum mistake { NO_MISTAKE, SWAP, SKIP, REPEAT, ALTER, STALE_READ, MISTAKES };
enum damage { NO_DAMAGE, SKEW, CUT_HEAD, CUT_TAIL, LOST_LINE, STILL_RUNNING, DAMAGES };

/* The types named "true" hold what really happened, which the judge may not know. */
struct true_line {
    enum event_kind kind;
    int log, node, command, value, count;
    int64_t time_us;
};

/* Commands are numbered in the order of their sending. Sets of commands are bit masks. */
struct true_command {
    int incarnation, key;
    bool is_get;
    int value;             /* written or read; 0 is "not set" */
    int invoked, answered; /* lines; `answered` is NONE without an "ok" */
    unsigned causes;
};

struct true_incarnation {
    int node, store[KEYS];
    int installed; /* the number of commands in the state that it began with */
    int delivered[2 * COMMANDS], count;
    unsigned knows;
    bool killed;
};

struct true_node {
    struct true_incarnation *incarnation; /* the latest; nullptr before the node joins */
    int joined;                           /* the number of commands sent before it joined */
    int next;                             /* the next command to deliver */
    unsigned has, sent;
};

struct true_run {
    struct random random;
    bool numbered, clients, crashes, altered;
    bool repeats_count; /* repeated deliveries count for the orders; normally only the first does */
    enum mistake mistake;
    int64_t now_us;
    int step_us;
    struct true_node nodes[NODES];
    struct true_incarnation incarnations[INCARNATIONS];
    struct true_command commands[COMMANDS];
    struct true_line lines[LINES];
    int node_count, incarnation_count, command_count, line_count;
};

static int draw(struct true_run *run, int bound)
{
    return (int)random_below(&run->random, (uint64_t)bound);
}

static bool is_in(unsigned commands, int command)
{
    return (commands >> command & 1) != 0;
}

static bool is_up(const struct true_node *node)
{
    return node->incarnation != nullptr && !node->incarnation->killed;
}

/* ---- a run ---- */

static int add_line(struct true_run *run, enum event_kind kind, int node, int command, int value)
{
    int log = node;

    if (kind == EVENT_KILL) {
        log = LAB;
    } else if (kind == EVENT_INVOKE || kind == EVENT_COMPLETE) {
        log = CLIENTS;
    }
    assert_true(run->line_count < LINES);
    run->now_us += 1 + draw(run, run->step_us);
    run->lines[run->line_count] =
        (struct true_line){kind, log, node, command, value, run->nodes[node].incarnation->count, run->now_us};
    return run->line_count++;
}

/* Decides whether the run's one mistake happens now, if it is of this kind. */
static bool makes_mistake(struct true_run *run, enum mistake mistake)
{
    if (run->mistake != mistake || draw(run, 3) != 0) {
        return false;
    }
    run->mistake = NO_MISTAKE;
    return true;
}

/* A node of a numbered run fetches the state. Any other starts empty; its queue has what it missed. */
static void start_node(struct true_run *run, int n)
{
    struct true_node *node = &run->nodes[n];

    if (node->incarnation == nullptr) {
        node->joined = node->next = run->command_count;
    }
    node->incarnation = &run->incarnations[run->incarnation_count++];
    *node->incarnation = (struct true_incarnation){.node = n, .knows = node->sent};
    add_line(run, EVENT_START, n, NONE, 0);
    if (run->numbered && run->command_count > 0) {
        node->incarnation->installed = node->next = run->command_count;
        for (int c = 0; c < run->command_count; c++) {
            node->has |= 1U << c;
            if (!run->commands[c].is_get) {
                node->incarnation->store[run->commands[c].key] = run->commands[c].value;
            }
        }
        add_line(run, EVENT_RECOVER, n, NONE, run->command_count);
    }
    add_line(run, EVENT_READY, n, NONE, 0);
}

static void send_command(struct true_run *run, int n)
{
    struct true_incarnation *incarnation = run->nodes[n].incarnation;
    int c = run->command_count++;
    struct true_command *command = &run->commands[c];

    *command = (struct true_command){.incarnation = (int)(incarnation - run->incarnations),
                                     .answered = NONE,
                                     .causes = incarnation->knows};
    command->key = draw(run, KEYS);
    command->value = 1 + draw(run, 4);
    if (run->clients) {
        command->is_get = draw(run, 5) < 2;
        command->invoked = add_line(run, EVENT_INVOKE, n, c, command->value);
    }
    add_line(run, EVENT_SEND, n, c, command->value);
    incarnation->knows |= 1U << c;
    run->nodes[n].sent |= 1U << c;
}

static void deliver(struct true_run *run, int n, int c)
{
    struct true_incarnation *incarnation = run->nodes[n].incarnation;
    struct true_command *command = &run->commands[c];

    if (!command->is_get) {
        incarnation->store[command->key] = makes_mistake(run, ALTER) ? 9 : command->value;
        run->altered |= incarnation->store[command->key] != command->value;
    }
    incarnation->delivered[incarnation->count++] = c;
    incarnation->knows |= command->causes | 1U << c;
    run->nodes[n].has |= 1U << c;
    add_line(run, EVENT_DELIVER, n, c, incarnation->store[command->key]);
    bool is_origin = incarnation == &run->incarnations[command->incarnation];
    if (run->clients && is_origin && command->answered == NONE) {
        if (command->is_get) {
            command->value = makes_mistake(run, STALE_READ) ? draw(run, 5) : incarnation->store[command->key];
        }
        command->answered = add_line(run, EVENT_COMPLETE, n, c, command->value);
    }
}

static void deliver_next(struct true_run *run, int n)
{
    struct true_node *node = &run->nodes[n];
    int c = node->next++;

    if (node->next < run->command_count && makes_mistake(run, SWAP)) {
        deliver(run, n, node->next++);
    }
    if (!makes_mistake(run, SKIP)) {
        deliver(run, n, c);
    }
    if (makes_mistake(run, REPEAT)) {
        deliver(run, n, node->incarnation->delivered[draw(run, node->incarnation->count)]);
    }
}

/* In each step a random node starts, crashes, sends or delivers. Node 0 is always up. */
static void play(struct true_run *run, int steps)
{
    for (; steps > 0; steps--) {
        int n = draw(run, run->node_count);
        struct true_node *node = &run->nodes[n];
        int choice = draw(run, 10);
        if (!is_up(node)) {
            if (choice < 4 && run->incarnation_count < INCARNATIONS) {
                start_node(run, n);
            }
        } else if (choice == 0 && run->crashes && n > 0) {
            node->incarnation->killed = true;
            add_line(run, EVENT_KILL, n, NONE, 0);
        } else if (choice < 4 && run->command_count < COMMANDS) {
            send_command(run, n);
        } else if (node->next < run->command_count) {
            deliver_next(run, n);
        }
    }
}

static void begin_run(struct true_run *run, uint64_t seed)
{
    static const int steps_us[] = {100, 20000, 2000000};

    *run = (struct true_run){.random = {random_mix(seed, 1)}, .now_us = INT64_C(1767225600000000)};
    run->node_count = 2 + draw(run, NODES - 1);
    run->numbered = draw(run, 2);
    run->clients = draw(run, 2);
    run->crashes = draw(run, 2);
    run->mistake = (enum mistake)draw(run, MISTAKES);
    run->step_us = steps_us[draw(run, COUNT_OF(steps_us))];
    for (int n = 0; n < run->node_count; n++) {
        if (n < 2 || draw(run, 2) == 0) {
            start_node(run, n);
        }
    }
    send_command(run, 0);
    play(run, draw(run, 40));
}

static void end_run(struct true_run *run)
{
    for (int n = 0; n < run->node_count; n++) {
        while (is_up(&run->nodes[n]) && run->nodes[n].next < run->command_count) {
            deliver_next(run, n);
        }
    }
    run->now_us += 1000000;
    for (int n = 0; n < run->node_count; n++) {
        if (is_up(&run->nodes[n])) {
            add_line(run, EVENT_STOP, n, NONE, 0);
        }
    }
}

/* ---- brute force: the definitions of docs/guarantees.md ---- */

static int position(const struct true_incarnation *incarnation, int command)
{
    for (int i = 0; i < incarnation->count; i++) {
        if (incarnation->delivered[i] == command) {
            return i;
        }
    }
    return NONE;
}

static bool some_incarnation_delivered(const struct true_run *run, int first, int second)
{
    bool found = false;

    for (const struct true_incarnation *incarnation = run->incarnations;
         incarnation < run->incarnations + run->incarnation_count; incarnation++) {
        for (int i = 0; i < incarnation->count; i++) {
            bool counts =
                run->repeats_count ? incarnation->delivered[i] == second : position(incarnation, second) == i;
            found |= counts && position(incarnation, first) != NONE && position(incarnation, first) < i;
        }
    }
    return found;
}

static bool is_owed(const struct true_run *run, int c)
{
    const struct true_command *command = &run->commands[c];
    bool acknowledged = command->answered != NONE;
    bool sender_survived = !run->incarnations[command->incarnation].killed;
    bool owed = (acknowledged && !command->is_get) || (sender_survived && (acknowledged || !run->clients));

    for (const struct true_incarnation *incarnation = run->incarnations;
         incarnation < run->incarnations + run->incarnation_count; incarnation++) {
        owed |= is_up(&run->nodes[incarnation->node]) && position(incarnation, c) != NONE;
    }
    return owed;
}

/* Tries every order of a key's operations that are not `done`. Unanswered ones may be left out. */
static bool can_linearize(const struct true_run *run, int key, unsigned done, int value)
{
    int first_answer = LINES;

    for (int c = 0; c < run->command_count; c++) {
        const struct true_command *command = &run->commands[c];
        bool is_left = command->key == key && !is_in(done, c);
        if (is_left && command->answered != NONE && command->answered < first_answer) {
            first_answer = command->answered;
        }
    }
    if (first_answer == LINES) {
        return true;
    }

    for (int c = 0; c < run->command_count; c++) {
        const struct true_command *next = &run->commands[c];
        bool may_be_next = next->key == key && !is_in(done, c) && next->invoked < first_answer;
        bool fits = !next->is_get || next->value == value;
        if (may_be_next && fits && can_linearize(run, key, done | 1U << c, next->value)) {
            return true;
        }
    }
    return false;
}

static void find_broken(const struct true_run *run, bool broken[GUARANTEE_COUNT])
{
    for (int b = 0; b < run->command_count; b++) {
        for (int a = 0; a < b; a++) {
            bool inverted = some_incarnation_delivered(run, b, a);
            bool same_sender = run->incarnations[run->commands[a].incarnation].node ==
                               run->incarnations[run->commands[b].incarnation].node;
            broken[GUARANTEE_FIFO] |= inverted && same_sender;
            broken[GUARANTEE_CAUSAL] |= inverted && is_in(run->commands[b].causes, a);
            broken[GUARANTEE_TOTAL] |= inverted && some_incarnation_delivered(run, a, b);
        }
    }

    for (const struct true_incarnation *incarnation = run->incarnations;
         incarnation < run->incarnations + run->incarnation_count; incarnation++) {
        for (int i = 0; i < incarnation->count; i++) {
            broken[GUARANTEE_NO_DUPLICATES] |= position(incarnation, incarnation->delivered[i]) != i;
            broken[GUARANTEE_GAP_FREE] |=
                run->numbered && incarnation->delivered[i] != incarnation->installed + i;
        }
    }

    for (const struct true_node *node = run->nodes; node < run->nodes + run->node_count; node++) {
        for (int c = node->joined; is_up(node) && c < run->command_count; c++) {
            broken[GUARANTEE_DELIVERY] |= is_owed(run, c) && !is_in(node->has, c);
        }
        for (int key = 0; is_up(node) && key < KEYS; key++) {
            broken[GUARANTEE_CONVERGENCE] |= node->incarnation->store[key] != run->incarnations[0].store[key];
        }
    }

    for (int key = 0; key < KEYS; key++) {
        broken[GUARANTEE_LINEARIZABLE] |= !can_linearize(run, key, 0, 0);
    }
    broken[GUARANTEE_NO_CREATION] = run->altered;
}

/* ---- the logs ---- */

/* Node 1 spells its numbers differently, which must not matter. */
static void write_value(struct buffer *out, const struct true_line *line)
{
    if (line->value == 0) {
        buffer_add_string(out, ",\"value\":null");
    } else {
        buffer_add_format(out, ",\"value\":%d%s", line->value, line->log == 1 ? ".0" : "");
    }
}

static void write_command(struct buffer *out, const struct true_run *run, const struct true_line *line)
{
    const struct true_command *command = &run->commands[line->command];

    buffer_add_format(
        out, ",\"message_uuid\":\"c%d\",\"sender_id\":\"n%d\",\"command_type\":\"%s\",\"key\":\"k%d\"",
        line->command, run->incarnations[command->incarnation].node, command->is_get ? "GET" : "SET",
        command->key);
    bool has_value = command->is_get ? line->kind == EVENT_COMPLETE : line->kind != EVENT_COMPLETE;
    if (has_value) {
        write_value(out, line);
    }
    if (run->numbered && line->kind == EVENT_DELIVER) {
        buffer_add_format(out, ",\"seq\":%d", line->command + 1);
    }
    if (line->kind == EVENT_COMPLETE) {
        buffer_add_string(out, ",\"status\":\"ok\"");
    }
}

static void write_line(struct buffer *out, const struct true_run *run, const struct true_line *line,
                       enum damage damage, int64_t skew_us)
{
    char time[CLOCK_TEXT_LENGTH + 1];
    const char *prefix = "n";

    if (line->log == LAB) {
        prefix = "lab";
    } else if (line->log == CLIENTS) {
        prefix = "client";
    }
    clock_format(line->time_us + skew_us, time);
    buffer_add_format(out, "{\"ts\":\"%s\",\"node\":\"%s%d\",\"event\":\"%s\"", time, prefix,
                      line->log == LAB ? 0 : line->node, event_kind_name(line->kind));
    if (line->command != NONE) {
        write_command(out, run, line);
    }
    if (line->kind == EVENT_DELIVER || line->kind == EVENT_STOP) {
        buffer_add_format(out, ",\"ordem_local\":%d", line->count);
    } else if (line->kind == EVENT_RECOVER) {
        buffer_add_format(out, ",\"installed_seq\":%d", line->value);
    } else if (line->kind == EVENT_KILL) {
        buffer_add_format(out, ",\"target\":\"n%d\"", line->node);
    } else if (line->kind == EVENT_START && damage == SKEW) {
        buffer_add_format(out, ",\"machine\":\"m%d\"", line->node);
    }
    buffer_add_string(out, "}\n");
}

/* True if the judge can notice that this line is missing. It cannot for a recover line, or for the send of an
 * undelivered command. */
static bool leaves_trace(const struct true_run *run, const struct true_line *line)
{
    bool delivered = false;

    for (int i = 0; i < run->incarnation_count; i++) {
        delivered |= position(&run->incarnations[i], line->command) != NONE;
    }
    return line->kind == EVENT_SEND ? delivered : line->kind != EVENT_RECOVER;
}

/* Returns true if the damage at the line `at` removes the line `i`. */
static bool is_lost(const struct true_run *run, enum damage damage, int at, int i)
{
    switch (damage) {
    case CUT_HEAD:
        return i <= at && run->lines[i].kind != EVENT_STOP;
    case CUT_TAIL:
        return i > at;
    case LOST_LINE:
        return i == at && leaves_trace(run, &run->lines[i]);
    default:
        return false;
    }
}

/* Lines are lost only at a node that is not killed later: its counter of deliveries then shows the loss. */
static void write_logs(struct true_run *run, enum damage damage, struct buffer logs[LOGS])
{
    static const int64_t skew_units_us[] = {0, 10, 5000, 7200000};
    int at = draw(run, run->line_count);
    int victim = run->lines[at].log < NODES ? run->lines[at].log : NONE;
    int64_t skews_us[LOGS] = {};

    for (int i = at; i < run->line_count; i++) {
        if (run->lines[i].kind == EVENT_KILL && run->lines[i].node == victim) {
            victim = NONE;
        }
    }
    for (int n = 0; damage == SKEW && n < NODES; n++) {
        skews_us[n] = skew_units_us[draw(run, COUNT_OF(skew_units_us))];
        skews_us[n] *= draw(run, 2001) - 1000;
    }
    for (int i = 0; i < run->line_count; i++) {
        const struct true_line *line = &run->lines[i];
        if (line->log != victim || !is_lost(run, damage, at, i)) {
            write_line(&logs[line->log], run, line, damage, skews_us[line->log]);
        }
    }
}

static void read_logs(const struct buffer logs[LOGS], struct history *history)
{
    struct log_line_reader reader = {};
    struct log_record record;

    for (uint32_t log = 0; log < LOGS; log++) {
        struct text rest = buffer_text(&logs[log]);
        for (uint32_t number = 1; rest.length > 0; number++) {
            assert_int_equal(log_line_read(&reader, text_take(&rest, '\n'), &record), LOG_LINE_RECORD);
            history_add(history, &record, (struct line_place){log, number});
        }
    }
    log_line_reader_free(&reader);
    history_complete(history);
}

/* ---- the comparison ---- */

struct tally {
    unsigned outcomes[GUARANTEE_COUNT][3];
    unsigned whole, whole_unknown; /* verdicts on logs without damage */
    unsigned wrong;
};

/* The guarantees that brute force finds broken. */
struct truth {
    bool when_logged[GUARANTEE_COUNT]; /* when the logs were written */
    bool provable[GUARANTEE_COUNT];   /* the same, but the judge may take a repeated delivery for the first */
    bool in_the_end[GUARANTEE_COUNT]; /* after the run has ended */
};

static bool contradicts(const struct verdict *verdict, enum guarantee g, const struct truth *truth,
                        enum damage damage)
{
    if (verdict->outcome == OUTCOME_VIOLATED) {
        bool was_in_transit = g == GUARANTEE_DELIVERY && !truth->in_the_end[g];
        return !truth->provable[g] || was_in_transit;
    }
    if (verdict->outcome != OUTCOME_HOLDS) {
        return false;
    }
    if (damage == STILL_RUNNING) {
        return truth->when_logged[g] || !verdict->so_far;
    }
    /* A log without its end may look like that of a running node. "So far" then promises nothing. */
    return truth->when_logged[g] && !verdict->so_far;
}

/* Plays the run of this seed, and writes its damaged logs. */
static void make_run(unsigned seed, enum damage damage, struct buffer logs[LOGS], struct truth *truth)
{
    struct true_run run;

    begin_run(&run, seed);
    if (damage != STILL_RUNNING) {
        end_run(&run);
    }
    write_logs(&run, damage, logs);
    find_broken(&run, truth->when_logged);
    run.repeats_count = damage == CUT_HEAD || damage == LOST_LINE; /* the first may be in a lost line */
    find_broken(&run, truth->provable);
    end_run(&run);
    find_broken(&run, truth->in_the_end);
}

static void compare_seed(unsigned seed, bool shows_logs, struct tally *tally)
{
    enum damage damage = (enum damage)(seed % DAMAGES);
    struct buffer logs[LOGS] = {{0}};
    struct truth truth = {};
    struct history history = {};
    struct judgement judgement;

    make_run(seed, damage, logs, &truth);
    read_logs(logs, &history);
    judge(&history, &judgement);

    for (enum guarantee g = judgement.first; g < judgement.end; g++) {
        const struct verdict *verdict = &judgement.verdicts[g];
        if (verdict->not_applicable) {
            continue;
        }
        if (contradicts(verdict, g, &truth, damage)) {
            print_error(
                "SEED=%u HISTORIES=1 build/tests/sim/judge/test_judge_differential: damage %d: wrong %s %s\n",
                seed, (int)damage, verdict_sign(verdict), guarantee_name(g));
            tally->wrong++;
        }
        tally->outcomes[g][verdict->outcome]++;
        if (damage == NO_DAMAGE) {
            tally->whole++;
            tally->whole_unknown += verdict->outcome == OUTCOME_UNKNOWN || verdict->so_far;
        }
    }

    for (int log = 0; log < LOGS; log++) {
        if (shows_logs && logs[log].length > 0) {
            fwrite(logs[log].bytes, 1, logs[log].length, stdout);
        }
        buffer_free(&logs[log]);
    }
    judgement_free(&judgement);
    history_free(&history);
}

/* Returns the variable's value, or `number` if it has none. */
static unsigned setting(const char *name, int64_t number)
{
    text_to_int(text_of(getenv(name) != nullptr ? getenv(name) : ""), 0, INT32_MAX, &number);
    return (unsigned)number;
}

static void the_judge_never_contradicts_brute_force(void **)
{
    unsigned first = setting("SEED", 0);
    unsigned count = setting("HISTORIES", 20000);
    struct tally tally = {};

    for (unsigned seed = first; seed < first + count; seed++) {
        compare_seed(seed, count == 1, &tally);
    }
    assert_int_equal(tally.wrong, 0);

    /* A judge that always answers "?" must not pass. That needs enough runs to show. */
    for (enum guarantee g = 0; count >= 1000 && g < GUARANTEE_EXCLUSION; g++) {
        const unsigned *outcomes = tally.outcomes[g];
        print_message("# %s: %u hold, %u violated, %u unknown\n", guarantee_name(g), outcomes[OUTCOME_HOLDS],
                      outcomes[OUTCOME_VIOLATED], outcomes[OUTCOME_UNKNOWN]);
        assert_true(outcomes[OUTCOME_HOLDS] > count / 10 && outcomes[OUTCOME_VIOLATED] > count / 100);
    }
    print_message("# on whole logs %u of %u verdicts are unknown\n", tally.whole_unknown, tally.whole);
    assert_true(count < 1000 || tally.whole_unknown < tally.whole / 50);
}

UNIT_MAIN(cmocka_unit_test(the_judge_never_contradicts_brute_force))
