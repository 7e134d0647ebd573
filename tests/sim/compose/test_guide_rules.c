/* The guide's table, on generated logs of rules such as students write, correct and wrong. The network
 * reorders and duplicates, some commands have an effect that the guide does not know, or learns from
 * `stored`, and a fourth replica joins. The test keeps each replica's true store, and compares the last
 * verdict on each key with it. */
#include "lab/compose/guide/replica_table.h"

#include "common/base/random.h"
#include "common/memory.h"
#include "tests/unit/unit.h"

#include <stdio.h>
#include <sys/param.h>

#define SEEDS    60
#define WRITES   14
#define MEMBERS  3
#define REPLICAS (MEMBERS + 1) /* the last one is the guest */
#define KEYS     6             /* more than the table has rows for */
#define COPIES   (WRITES * REPLICAS * (REPLICAS + 2))
#define RESENDS  3 /* rounds, after the last write has arrived */

enum rule {
    LAST_WRITER_WINS,
    FIFO_LAST_WRITER_WINS, /* it holds a write back, and may discard it as stale when its turn comes */
    SEQUENCER,
    SEQUENCER_WITHOUT_QUEUE, /* it discards an early number, and gets it again later */
    GO_BACK_N,               /* the same with a single sender's counter, which the log does not show */
    RELAY,                   /* last writer wins, and each replica passes its first copy on */
    RESEND,                  /* last writer wins, and the senders repeat their writes for ever */
    NO_ORDER,                /* this rule and the following ones are wrong */
    NO_TIE_BREAK,
    FIFO,
    DROP_EARLY, /* go-back-N whose sender repeats nothing */
    RULES
};

static const char *const names[REPLICAS] = {"node1", "node2", "node3", "guest"};

struct sent {
    const char *type; /* SET, APPEND or CLEAR */
    int key, value;
    int sender, senders_count; /* this is the sender's n-th write */
    int time;                  /* Lamport's */
};

struct replica {
    char store[KEYS][WRITES + 1];
    const struct sent *writers[KEYS]; /* of the values */
    bool is_held[WRITES], is_done[WRITES];
    int next_of[MEMBERS], next_seq;
    int deliveries, time, sent_count;
};

struct run {
    enum rule rule;
    uint64_t seed;
    struct random random;
    bool has_unknown_commands;
    bool has_stored; /* it has APPEND, and its deliveries show the stored value */

    struct sent writes[WRITES]; /* a write's index + 1 is its seq */
    int write_count;
    struct copy {
        int write, receiver;
        int attempt;  /* from 0; in half of the runs of RESEND, the stamp has it */
    } copies[COPIES]; /* in transit */
    int copy_count;
    int attempt; /* of the copy that a replica is receiving */
    struct replica replicas[REPLICAS];

    struct log_line_reader reader;
    struct replica_values *values;
    char screen[4096];
    const char *verdicts[KEYS]; /* the last sign for each key; "" if a later table has omitted keys */
};

static struct {
    unsigned ticks, crosses, crosses_without_rows, doubts, guests, discards, discards_without_rows;
} seen;

static bool is_correct(enum rule rule)
{
    return rule < NO_ORDER;
}

static bool has_numbers(enum rule rule)
{
    return rule == SEQUENCER || rule == SEQUENCER_WITHOUT_QUEUE;
}

static bool has_one_sender(enum rule rule)
{
    return rule == GO_BACK_N || rule == DROP_EARLY;
}

static bool lets_last_writer_win(enum rule rule)
{
    return !has_numbers(rule) && !has_one_sender(rule) && rule != NO_ORDER && rule != FIFO;
}

/* ---- checking the table ---- */

static void require(const struct run *run, bool holds, const char *claim)
{
    if (!holds) {
        fail_msg("rule %d, seed %llu: %s%s", run->rule, (unsigned long long)run->seed, claim, run->screen);
    }
}

static bool members_agree(const struct run *run, int key)
{
    return strcmp(run->replicas[0].store[key], run->replicas[1].store[key]) == 0 &&
           strcmp(run->replicas[0].store[key], run->replicas[2].store[key]) == 0;
}

/* Returns the sign of the line that names the key, or nullptr. "for now" stands for the sign of the lines
 * with these words. The keys are k0 to k5. */
static const char *read_verdict(const char *screen, int key)
{
    static const char *const signs[] = {"✓", "✗", "…", "?"};

    for (struct text rest = text_of(screen); rest.length > 0;) {
        struct text line = text_trim(text_take(&rest, '\n'));
        for (size_t i = 0; i < COUNT_OF(signs); i++) {
            if (text_skip(&line, signs[i]) && memmem(line.bytes, line.length, STRING_OF("k%d", key), 2)) {
                return memmem(line.bytes, line.length, "for now", strlen("for now")) ? "for now" : signs[i];
            }
        }
    }
    return nullptr;
}

static void check_table(struct run *run)
{
    static const bool is_running[MEMBERS] = {true, true, true};

    if (run->values->has_news) {
        struct page page = {.out = fmemopen(run->screen, sizeof run->screen, "w"), .width = 61};
        replica_table_print(run->values, is_running, &page);
        fclose(page.out);
        replica_values_mark_shown(run->values);

        for (int key = 0; key < KEYS; key++) {
            const char *sign = read_verdict(run->screen, key);
            if (sign != nullptr || strstr(run->screen, "(more keys are not shown") != nullptr) {
                run->verdicts[key] = sign != nullptr ? sign : "";
            }
        }
        seen.crosses_without_rows += strstr(run->screen, "✗ the replicas also differ") != nullptr;
        seen.discards_without_rows += strstr(run->screen, "for now, the replicas also differ") != nullptr;
        seen.guests += strstr(run->screen, "guest also delivered") != nullptr;
    }
    for (int key = 0; key < KEYS; key++) {
        bool is_tick = strcmp(run->verdicts[key], "✓") == 0;
        bool is_cross = strcmp(run->verdicts[key], "✗") == 0;
        bool is_for_now = strcmp(run->verdicts[key], "for now") == 0;
        require(run, !is_for_now || !members_agree(run, key), "equal values differ for now");
        require(run, !is_tick || members_agree(run, key), "different values have a tick");
        require(run, !is_cross || !members_agree(run, key), "equal values have a cross");
        require(run, !is_cross || !is_correct(run->rule), "a correct rule has a cross");
        seen.ticks += is_tick;
        seen.crosses += is_cross;
        seen.discards += is_for_now;
        seen.doubts += strcmp(run->verdicts[key], "?") == 0;
    }
}

/* A table that only ever doubts would pass the checks above. */
static void check_end(const struct run *run)
{
    for (int key = 0; key < KEYS; key++) {
        const char *sign = run->verdicts[key];
        require(run, members_agree(run, key) || !is_correct(run->rule), "this test's own rule is wrong");
        bool is_different = strcmp(sign, "✗") == 0 || strcmp(sign, "for now") == 0;
        require(run, strcmp(sign, "…") != 0, "a write is late, although all have arrived");
        if (!run->has_unknown_commands) {
            require(run, strcmp(sign, "?") != 0, "a known value is doubted");
            require(run, members_agree(run, key) || is_different, "different values are not named");
            require(run, strcmp(sign, "for now") != 0 || run->rule == DROP_EARLY,
                    "different orders lack a cross");
        }
    }
}

/* ---- the replicas' lines ---- */

static void add_line(struct run *run, int r, const char *event, const char *fields)
{
    const char *line =
        STRING_OF("{\"ts\":\"2026-11-21T09:30:00.000000Z\",\"node\":\"%s\",\"event\":\"%s\"%s}", names[r],
                  event, fields);
    struct log_record record;

    assert_int_equal(log_line_read(&run->reader, text_of(line), &record), LOG_LINE_RECORD);
    replica_values_add(run->values, &record);
}

static void log_step(struct run *run, int r, const char *event, int write)
{
    const struct sent *sent = &run->writes[write];
    struct buffer fields = {};

    buffer_add_format(&fields, ",\"message_uuid\":\"write-%d\",\"command_type\":\"%s\"", write, sent->type);
    if (strcmp(sent->type, "CLEAR") != 0) {
        buffer_add_format(&fields, ",\"key\":\"k%d\",\"value\":\"%d\"", sent->key, sent->value);
    }
    if (has_numbers(run->rule)) {
        buffer_add_format(&fields, ",\"seq\":%d", write + 1);
    }
    if (run->rule == RESEND && run->seed % 2 == 0) {
        buffer_add_format(&fields, ",\"stamp\":[%d]", run->attempt);
    }
    if (strcmp(event, "deliver") == 0) {
        buffer_add_format(&fields, ",\"ordem_local\":%d", ++run->replicas[r].deliveries);
        if (run->has_stored && strcmp(sent->type, "APPEND") == 0) {
            buffer_add_format(&fields, ",\"stored\":\"%s\"", run->replicas[r].store[sent->key]);
        }
    }
    add_line(run, r, event, buffer_string(&fields));
    buffer_free(&fields);
}

static void deliver(struct run *run, int r, int write)
{
    const struct sent *sent = &run->writes[write];
    struct replica *replica = &run->replicas[r];
    char *value = replica->store[sent->key];
    size_t kept = strcmp(sent->type, "APPEND") == 0 ? MIN(strlen(value), WRITES - 1) : 0;

    if (strcmp(sent->type, "CLEAR") == 0) {
        memset(replica->store, 0, sizeof replica->store);
    } else {
        value[kept] = (char)('0' + sent->value);
        value[kept + 1] = '\0';
    }
    replica->writers[sent->key] = sent;
    log_step(run, r, "deliver", write);
}

/* ---- the rules ---- */

static bool is_stale(const struct run *run, const struct replica *replica, const struct sent *sent)
{
    const struct sent *known = replica->writers[sent->key];

    if (known == nullptr || !lets_last_writer_win(run->rule)) {
        return false;
    }
    bool wins_tie = run->rule != NO_TIE_BREAK && sent->sender > known->sender;
    return sent->time < known->time || (sent->time == known->time && !wins_tie);
}

static bool is_due(const struct run *run, const struct replica *replica, int write)
{
    const struct sent *sent = &run->writes[write];

    if (has_numbers(run->rule) || has_one_sender(run->rule)) {
        return write == replica->next_seq;
    }
    bool keeps_fifo = run->rule == FIFO || run->rule == FIFO_LAST_WRITER_WINS;
    return !keeps_fifo || sent->senders_count == replica->next_of[sent->sender];
}

/* Also takes the held writes whose turn has come. */
static void take_turn(struct run *run, int r, int write)
{
    struct replica *replica = &run->replicas[r];

    if (is_stale(run, replica, &run->writes[write])) {
        log_step(run, r, "discard", write);
    } else {
        deliver(run, r, write);
    }
    replica->is_held[write] = false;
    replica->is_done[write] = true;
    replica->next_of[run->writes[write].sender]++;
    replica->next_seq++;
    for (int held = 0; held < run->write_count; held++) {
        if (replica->is_held[held] && is_due(run, replica, held)) {
            take_turn(run, r, held);
        }
    }
}

static void broadcast(struct run *run, int write, int attempt)
{
    for (int r = 0; r < REPLICAS; r++) {
        run->copies[run->copy_count++] = (struct copy){write, r, attempt};
    }
}

static void receive(struct run *run, struct copy copy)
{
    struct replica *replica = &run->replicas[copy.receiver];
    bool is_repeat = replica->is_done[copy.write] || replica->is_held[copy.write];
    bool had_news = run->values->has_news;

    run->attempt = copy.attempt;
    log_step(run, copy.receiver, "receive", copy.write);
    if (run->rule == RELAY && !is_repeat) {
        broadcast(run, copy.write, 0);
    }
    replica->time = MAX(replica->time, run->writes[copy.write].time);
    if (is_repeat && run->rule != NO_ORDER) {
        log_step(run, copy.receiver, "discard", copy.write);
        /* The guide prints only after a second without news. */
        require(run, run->values->has_news == had_news, "a further copy is news");
    } else if (is_due(run, replica, copy.write)) {
        take_turn(run, copy.receiver, copy.write);
    } else if (run->rule == DROP_EARLY) {
        log_step(run, copy.receiver, "discard", copy.write);
    } else if (run->rule == SEQUENCER_WITHOUT_QUEUE || run->rule == GO_BACK_N) {
        log_step(run, copy.receiver, "discard", copy.write);
        run->copies[run->copy_count++] = copy;
    } else {
        replica->is_held[copy.write] = true;
        if (run->seed % 5 != 0) { /* some students forget this action */
            log_step(run, copy.receiver, "hold", copy.write);
        }
    }
}

/* ---- a run ---- */

static void send_write(struct run *run)
{
    int sender = has_one_sender(run->rule) ? 0 : (int)random_below(&run->random, MEMBERS);
    uint64_t choice = run->has_unknown_commands ? random_below(&run->random, 12) : 11;
    uint64_t keys = run->seed % 3 == 0 ? 2 : KEYS; /* with two, more writes race */

    if (run->has_stored) { /* on one key, a value depends on more writes than the guide keeps */
        choice = random_below(&run->random, 12) == 0 ? 11 : 1;
        keys = 1;
    }

    run->writes[run->write_count] = (struct sent){.type = choice == 0  ? "CLEAR"
                                                          : choice < 4 ? "APPEND"
                                                                       : "SET",
                                                  .key = (int)random_below(&run->random, keys),
                                                  .value = (int)random_below(&run->random, 4),
                                                  .sender = sender,
                                                  .senders_count = run->replicas[sender].sent_count++,
                                                  .time = ++run->replicas[sender].time};
    for (int r = 0; r < REPLICAS; r++) {
        for (int copies = random_below(&run->random, 4) == 0 ? 2 : 1; copies > 0; copies--) {
            run->copies[run->copy_count++] = (struct copy){run->write_count, r};
        }
    }
    run->write_count++;
}

static void pass_a_copy(struct run *run)
{
    size_t index = random_below(&run->random, (uint64_t)run->copy_count);
    const struct copy copy = run->copies[index];

    run->copies[index] = run->copies[--run->copy_count];
    receive(run, copy);
}

static void resend_all_writes(struct run *run)
{
    for (int attempt = 1; attempt <= RESENDS; attempt++) {
        for (int write = 0; write < WRITES; write++) {
            broadcast(run, write, attempt);
        }
        while (run->copy_count > 0) {
            pass_a_copy(run);
        }
    }
}

/* Last writer wins needs commands that replace the value, so its runs have only SETs. */
static void play(enum rule rule, uint64_t seed)
{
    struct run run = {.rule = rule, .seed = seed, .random = {seed}};

    run.has_unknown_commands = seed % 2 == 0 && (has_numbers(rule) || !is_correct(rule));
    run.has_stored = seed % 4 == 1 && !lets_last_writer_win(rule);
    run.values = memory_new_zeroed(1, sizeof *run.values);
    for (int r = 0; r < MEMBERS; r++) {
        replica_values_watch(run.values, names[r]);
        add_line(&run, r, "start", "");
    }
    for (int key = 0; key < KEYS; key++) {
        run.verdicts[key] = "";
    }
    while (run.write_count < WRITES || run.copy_count > 0) {
        if (run.write_count < WRITES && (run.copy_count == 0 || random_below(&run.random, 2) == 0)) {
            send_write(&run);
        } else {
            pass_a_copy(&run);
        }
        if (random_below(&run.random, 3) == 0) {
            check_table(&run);
        }
    }
    check_table(&run);
    check_end(&run);
    if (rule == RESEND) {
        resend_all_writes(&run);
    }
    replica_values_free(run.values);
    free(run.values);
    log_line_reader_free(&run.reader);
}

static void no_verdict_on_a_key_is_false_under_any_rule(void **)
{
    for (enum rule rule = 0; rule < RULES; rule++) {
        seen.ticks = seen.crosses = seen.guests = seen.discards = 0;
        for (uint64_t seed = 1; seed <= SEEDS; seed++) {
            play(rule, seed);
        }
        assert_true(seen.ticks > SEEDS && seen.guests > SEEDS);
        assert_true(has_one_sender(rule) ? seen.discards > SEEDS : is_correct(rule) || seen.crosses > 0);
    }
    assert_true(seen.doubts > 0 && seen.crosses_without_rows > 0 && seen.discards_without_rows > 0);
}

UNIT_MAIN(cmocka_unit_test(no_verdict_on_a_key_is_false_under_any_rule))
