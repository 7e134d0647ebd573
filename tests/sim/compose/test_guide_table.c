/* The guide's table, on generated logs of replicas that deliver in one total order. They are late, crash,
 * restart, read their disks, and copy each other's stores. The test prints the table after every line. It
 * must never have a ✗, and all that it says must be true of the replicas. */
#include "lab/compose/guide/replica_table.h"

#include "common/base/random.h"
#include "common/memory.h"
#include "tests/unit/unit.h"

#include <stdio.h>

#define SEEDS    40
#define STEPS    150
#define REPLICAS 3
#define KEYS     2
#define VALUES   3 /* few, so that different writes often have equal values */
#define NOT_SET  (-1)

enum part { PARTE3, PARTE4, PAXOS };

static const char *const names[REPLICAS] = {"node1", "node2", "node3"};

/* A replica's store is a prefix of the order, so its length describes it. */
struct replica {
    int seq, seq_on_disk;
    int epoch; /* 0 outside Parte 4 */
    int deliveries;
    struct {
        int seq, epoch;
        const char *from; /* nullptr if no snapshot is on its way */
    } snapshot;
};

struct run {
    enum part part;
    uint64_t seed;
    struct random random;
    struct {
        int key, value;
    } order[STEPS + 1]; /* by seq */
    int last_seq;
    struct replica replicas[REPLICAS];
    bool is_running[REPLICAS];

    struct log_line_reader reader;
    struct replica_values *values;
    char screen[4096];
};

static struct {
    unsigned behind, agreed, copied_values;
} seen;

/* ---- checking the table ---- */

static int value_at(const struct run *run, int seq, int key)
{
    int value = NOT_SET;

    for (int i = 1; i <= seq; i++) {
        value = run->order[i].key == key ? run->order[i].value : value;
    }
    return value;
}

static void require(const struct run *run, bool holds, const char *claim)
{
    if (!holds) {
        fail_msg("part %d, seed %llu: %s%s", run->part, (unsigned long long)run->seed, claim, run->screen);
    }
}

static void print_table(struct run *run)
{
    struct page page = {.out = fmemopen(run->screen, sizeof run->screen, "w"), .width = 61};

    replica_table_print(run->values, run->is_running, &page);
    fclose(page.out);
    replica_values_mark_shown(run->values);
}

static void check_values(const struct run *run, size_t r)
{
    const struct watched_replica *watched = &run->values->replicas[r];

    for (size_t i = 0; i < run->values->key_count; i++) {
        const struct held_value *held = &watched->store.values[i];
        int value = value_at(run, run->replicas[r].seq, run->values->keys[i].name[0] - 'a');
        require(run, held->state != VALUE_NOT_SET || value == NOT_SET, "a key is set");
        require(run, held->state != VALUE_KNOWN || held->write.value[1] - '0' == value, "a value is wrong");
        seen.copied_values += held->state == VALUE_KNOWN && watched->steps[i].count == 0;
    }
}

static void check_table(struct run *run)
{
    int most = 0;

    print_table(run);
    require(run, strstr(run->screen, "✗") == nullptr, "a correct run gets a cross");
    for (size_t r = 0; r < REPLICAS; r++) {
        most = run->is_running[r] && run->replicas[r].seq > most ? run->replicas[r].seq : most;
    }
    for (size_t r = 0; r < REPLICAS; r++) {
        const char *late = strstr(run->screen, "… node"); /* after it, only such lines name replicas */
        bool is_named = late != nullptr && strstr(late, names[r]) != nullptr;
        require(run, !is_named || run->replicas[r].seq < most, "a replica that has all writes is named");
        seen.behind += is_named;
        check_values(run, r);
    }
    for (int key = 0; key < KEYS; key++) {
        bool has_tick = strstr(run->screen, STRING_OF("✓ the replicas agree on %c", 'a' + key)) != nullptr;
        for (size_t r = 0; r < REPLICAS && has_tick; r++) {
            bool agrees = value_at(run, run->replicas[r].seq, key) == value_at(run, most, key);
            require(run, agrees || !run->is_running[r], "replicas with different values get a tick");
        }
        seen.agreed += has_tick;
    }
}

/* ---- the replicas' lines ---- */

static void add_line(struct run *run, size_t r, const char *event, const char *fields)
{
    int epoch = run->replicas[r].epoch;
    const char *line =
        STRING_OF("{\"ts\":\"2026-11-21T09:30:00.000000Z\",\"node\":\"%s\",\"event\":\"%s\"%s%s}", names[r],
                  event, fields, epoch > 0 ? STRING_OF(",\"epoch\":%d", epoch) : "");
    struct log_record record;

    assert_int_equal(log_line_read(&run->reader, text_of(line), &record), LOG_LINE_RECORD);
    replica_values_add(run->values, &record);
}

static void log_line(struct run *run, size_t r, const char *event, const char *fields)
{
    add_line(run, r, event, fields);
    if (run->values->has_news) {
        check_table(run);
    }
}

static void write_delivery(struct run *run, size_t r, int seq, char fields[SHORT_STRING_MAX])
{
    string_format(fields,
                  ",\"message_uuid\":\"write-%d\",\"command_type\":\"SET\",\"key\":\"%c\",\"value\":\"%d\","
                  "\"seq\":%d,\"ordem_local\":%d",
                  seq, 'a' + run->order[seq].key, run->order[seq].value, seq, ++run->replicas[r].deliveries);
}

static void deliver_next(struct run *run, size_t r)
{
    char fields[SHORT_STRING_MAX];

    write_delivery(run, r, ++run->replicas[r].seq, fields);
    log_line(run, r, "deliver", fields);
}

static void install(struct run *run, size_t r, int seq, const char *from)
{
    int keys = 0;

    for (int key = 0; key < KEYS; key++) {
        keys += value_at(run, seq, key) != NOT_SET;
    }
    run->replicas[r].seq = seq;
    log_line(run, r, "recover",
             STRING_OF(",\"installed_seq\":%d,\"from\":\"%s\",\"keys\":%d", seq, from, keys));
}

/* ---- the steps of a run ---- */

static bool is_leader(const struct run *run, size_t r)
{
    return run->part == PARTE4 && r == 0;
}

/* The leader of Parte 4 has each update on its disk, and begins a new epoch. A learner's disk may lag. */
static void start(struct run *run, size_t r)
{
    struct replica *replica = &run->replicas[r];
    int seq_on_disk = is_leader(run, r) ? run->last_seq : replica->seq_on_disk;

    *replica = (struct replica){.seq_on_disk = seq_on_disk, .epoch = is_leader(run, r) ? replica->epoch : 0};
    run->is_running[r] = true;
    log_line(run, r, "start", "");
    if (is_leader(run, r) || seq_on_disk > 0) {
        install(run, r, seq_on_disk, "disk");
    }
    replica->epoch += is_leader(run, r);
}

static void order_a_write(struct run *run)
{
    if (run->part == PARTE4 && !run->is_running[0]) {
        return;
    }
    run->last_seq++;
    run->order[run->last_seq].key = (int)random_below(&run->random, KEYS);
    run->order[run->last_seq].value = (int)random_below(&run->random, VALUES);
    if (run->part == PARTE4 && random_below(&run->random, 20) == 0) {
        run->is_running[0] = false; /* the leader crashes before it logs the delivery */
    } else if (run->part == PARTE4) {
        deliver_next(run, 0);
    }
}

/* The snapshot arrives in a later step. Its sender may have moved on by then, or restarted. */
static void copy(struct run *run, size_t r)
{
    struct replica *replica = &run->replicas[r];
    size_t peer = (r + 1 + random_below(&run->random, REPLICAS - 1)) % REPLICAS;

    if (replica->snapshot.from == nullptr && run->is_running[peer]) {
        replica->snapshot.from = names[peer];
        replica->snapshot.seq = run->replicas[peer].seq;
        replica->snapshot.epoch = run->replicas[peer].epoch;
    } else if (replica->snapshot.from != nullptr) {
        if (replica->snapshot.seq >= replica->seq && replica->snapshot.epoch >= replica->epoch) {
            replica->epoch = replica->snapshot.epoch;
            install(run, r, replica->snapshot.seq, replica->snapshot.from);
        }
        replica->snapshot.from = nullptr;
    }
}

static void take_step(struct run *run)
{
    size_t r = random_below(&run->random, REPLICAS);
    uint64_t choice = random_below(&run->random, 20);
    struct replica *replica = &run->replicas[r];

    if (choice < 3) {
        order_a_write(run);
    } else if (!run->is_running[r]) {
        start(run, r);
    } else if (choice < 4) {
        run->is_running[r] = false;
    } else if (choice < 6 && run->part == PAXOS) {
        replica->seq_on_disk = replica->seq;
    } else if (choice < 10 && !is_leader(run, r)) {
        copy(run, r);
    } else if (replica->seq < run->last_seq && replica->epoch == run->replicas[0].epoch) {
        deliver_next(run, r);
    }
}

static void open_run(struct run *run, enum part part, uint64_t seed)
{
    *run = (struct run){.part = part, .seed = seed, .random = {seed}};
    run->values = memory_new_zeroed(1, sizeof *run->values);
    for (size_t r = 0; r < REPLICAS; r++) {
        replica_values_watch(run->values, names[r]);
        start(run, r);
    }
}

static void close_run(struct run *run)
{
    replica_values_free(run->values);
    free(run->values);
    log_line_reader_free(&run->reader);
}

/* ---- the tests ---- */

static void a_correct_run_gets_no_cross_at_any_line(void **)
{
    struct run run;

    for (enum part part = PARTE3; part <= PAXOS; part++) {
        seen.behind = seen.agreed = seen.copied_values = 0;
        for (uint64_t seed = 1; seed <= SEEDS; seed++) {
            open_run(&run, part, seed);
            for (int step = 0; step < STEPS; step++) {
                take_step(&run);
            }
            close_run(&run);
        }
        assert_true(seen.behind > SEEDS && seen.agreed > SEEDS && seen.copied_values > SEEDS);
    }
}

/* Two writes of one key follow a run. The last replica delivers them in the opposite order. */
static void one_swap_after_such_a_run_gets_a_cross(void **)
{
    char fields[SHORT_STRING_MAX];
    struct run run;

    for (uint64_t seed = 1; seed <= SEEDS / 4; seed++) {
        open_run(&run, PARTE3, seed);
        for (int step = 0; step < STEPS - 2; step++) {
            take_step(&run);
        }
        run.order[run.last_seq + 2].value = 1;
        for (size_t r = 0; r < REPLICAS; r++) {
            bool swaps = r == REPLICAS - 1;
            run.is_running[r] = true;
            write_delivery(&run, r, run.last_seq + (swaps ? 2 : 1), fields);
            add_line(&run, r, "deliver", fields);
            write_delivery(&run, r, run.last_seq + (swaps ? 1 : 2), fields);
            add_line(&run, r, "deliver", fields);
        }
        print_table(&run);
        require(&run, strstr(run.screen, "✗ the replicas differ on a: same writes") != nullptr,
                "a swap gets no cross");
        close_run(&run);
    }
}

UNIT_MAIN(cmocka_unit_test(a_correct_run_gets_no_cross_at_any_line),
          cmocka_unit_test(one_swap_after_such_a_run_gets_a_cross))
