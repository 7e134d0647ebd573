/* Chooses the runs of `lab demo` and their order, and knows which results they must give. */
#include "lab/show/demo/demo.h"

#include "common/config.h"
#include "common/memory.h"
#include "lab/plan/run_programs.h"
#include "lab/try/short_group/short_build.h"

#include <inttypes.h>

/* Runs of each part on a bad network. */
#define FULL_SEEDS  8
#define QUICK_SEEDS 2

/* The number of failover tests of each kind. Each kills FAILOVER_STEP_MS later than the previous one. */
#define FULL_FAILOVERS   3
#define QUICK_FAILOVERS  1
#define FAILOVER_STEP_MS 70

/* In a failover test, a member stays down for several commands of each client. Clients use --wait, or else a
 * command queued for a dead sequencer would count as done. They write many keys, which exposes a replica that
 * lost data. The network is good, so the kill is the only cause of a loss. */
#define FAILOVER_RATE      40 /* commands per second and client */
#define FAILOVER_KEYS      500
#define FAILOVER_KILL_MS   500
#define FAILOVER_AWAY_MS   1200
#define FAILOVER_END_MS    2100
#define FAILOVER_IN_FLIGHT 32 /* clients keep sending without answers */

/* A part that is expected to stop gets a short time-out, because the run waits for all requests. Where
 * answers are expected, no request may time out only because the machine is slow. */
#define STOPPED_TIMEOUT_MS 1000
#define SERVED_TIMEOUT_MS  60000

/* A user's rule may stop or not. It gets time for a failure detector, and all its requests wait together. */
#define RULE_TIMEOUT_MS 2500
#define RULE_IN_FLIGHT  100

/* Two runs measure the speed: a slow one for the latency, and one at full speed for the rate. */
#define LATENCY_RATE     100
#define LATENCY_COMMANDS 180
#define SPEED_COMMANDS   900
#define CLEAN_QUIET_MS   200 /* short, because runs without faults are not judged */

#define FILE_NAME_ROOM 100 /* bytes of a path that stay free for the names of a run's files */

/* The number of runs of each part on a bad network. */
static unsigned count_seeds(const struct demo *demo)
{
    if (demo->options->seeds > 0) {
        return demo->options->seeds;
    }
    return demo->options->quick ? QUICK_SEEDS : FULL_SEEDS;
}

/* Runs start in the order of their ranks. A run with its own broker takes longest, so it starts first. So
 * does the cost of a user's rule, which shows soonest that the rule does not work. */
static int rank_of(const struct demo_run *run)
{
    bool tests_rule = run->options.experiment == EXPERIMENT_COST && run_has_own_rule(&run->options);

    return run->own_broker || tests_rule ? 0 : 1 + (int)run->stage;
}

/* Inserts a run after all runs whose rank is not higher. */
static void insert_run(struct demo *demo, const struct demo_run *run)
{
    struct demo_run *place = memory_add(demo->runs, demo->count, demo->capacity);

    while (place > demo->runs && rank_of(place - 1) > rank_of(run)) {
        *place = place[-1];
        place--;
    }
    *place = *run;
}

/* The run's folder is ROW-NAME. */
static void add_run(struct demo *demo, struct demo_run *run, const char *name)
{
    struct run_options *options = &run->options;
    const struct part_plan *plan = part_plan_find(options->part);
    const char *row = run->row < MATRIX_ROWS_MAX ? demo->matrix.rows[run->row].name : options->part;
    int length = snprintf(options->directory, sizeof options->directory, "%s/%s-%s",
                          demo->options->run.directory, row, name);

    if (length >= (int)sizeof options->directory - FILE_NAME_ROOM) {
        error_set(&demo->error, ERROR_CONFIG, "--out is too long");
    }
    if (demo->error.code != ERROR_NONE) {
        return;
    }
    if (part_plan_complete(plan, options->members, 1, &options->schedule, &demo->error) == 0) {
        insert_run(demo, run);
    }
}

static void add_seeded(struct demo *demo, struct demo_run run, const char *name)
{
    add_run(demo, &run, STRING_OF("%s%" PRIu64, name, run.options.network.seed));
}

/* The first node, one in the middle, and the last. */
static unsigned choose_victim(const struct run_options *options, unsigned test)
{
    return 1 + test * (options->members[MEMBER_NODE] - 1) / (FULL_FAILOVERS - 1);
}

static void add_failover_tests(struct demo *demo, struct demo_run run, enum promise promise, const char *name)
{
    struct run_options *options = &run.options;
    const struct part_plan *plan = part_plan_find(options->part);
    const char *targets = promise == PROMISE_NODE ? plan->failover_node : plan->failover_coordinator;

    if (targets == nullptr || demo->matrix.rows[run.row].cells[promise].outcome == CELL_NOT_APPLICABLE) {
        return;
    }
    run.failover = promise;
    options->rate = FAILOVER_RATE;
    options->operations = options->writers * FAILOVER_RATE * FAILOVER_END_MS / 1000;
    options->keys = FAILOVER_KEYS;
    options->reads = 0;
    options->wait = true;
    options->in_flight = FAILOVER_IN_FLIGHT;
    options->is_failover_test = true;
    run.own_broker = part_plan_broker(targets) > 0;
    /* A failover test that kills RabbitMQ starts it twice, which takes longer than a dozen other runs. */
    unsigned tests = demo->options->quick || run.own_broker ? QUICK_FAILOVERS : FULL_FAILOVERS;
    for (unsigned i = 0; i < tests; i++) {
        struct schedule_event kill = {.action = SCHEDULE_KILL,
                                      .at_ms = FAILOVER_KILL_MS + i * FAILOVER_STEP_MS};
        options->network = (struct fault_settings){.seed = demo->options->run.network.seed + i};
        options->schedule.count = 0;
        /* A user's rule may give any node a special role, so each failover test kills a different node. */
        const char *rest =
            run_has_own_rule(options) ? STRING_OF("node%u", choose_victim(options, i)) : targets;
        while (schedule_next_name(&rest, kill.target, sizeof kill.target)) {
            options->schedule.events[options->schedule.count++] = kill;
        }
        schedule_add_restarts(&options->schedule, FAILOVER_AWAY_MS, &demo->error);
        options->timeout_ms = run_expects_answers(options) ? SERVED_TIMEOUT_MS : STOPPED_TIMEOUT_MS;
        if (run_has_own_rule(options)) {
            options->timeout_ms = RULE_TIMEOUT_MS;
            options->in_flight = RULE_IN_FLIGHT;
        }
        add_seeded(demo, run, name);
    }
}

static void remove_faults(struct run_options *options, uint64_t seed)
{
    options->network = (struct fault_settings){.seed = seed};
    options->schedule.count = 0;
    options->quiet_ms = CLEAN_QUIET_MS;
}

static void add_timed(struct demo *demo, struct demo_run run, unsigned rate, unsigned commands,
                      const char *name)
{
    remove_faults(&run.options, demo->options->run.network.seed);
    run.options.rate = rate;
    run.options.operations = commands;
    run.options.reads = 0;
    run.options.wait = true;
    run.stage = rate > 0 ? STAGE_PACED : STAGE_ALONE;
    add_run(demo, &run, name);
}

/* Adds the run that measures the cost of a write. A client writes at each node, because a rule may treat one
 * node differently. */
static void add_cost(struct demo *demo, struct demo_run *run, const char *name)
{
    remove_faults(&run->options, demo->options->run.network.seed);
    run->options.experiment = EXPERIMENT_COST;
    run->options.writers = run->options.members[MEMBER_NODE];
    run->options.operations = 0;
    run->options.wait = false;
    add_run(demo, run, name);
}

static void add_cost_of_size(struct demo *demo, struct demo_run *run, unsigned nodes)
{
    unsigned *members = run->options.members;
    const char *name = nodes == members[MEMBER_NODE] ? "pace" : STRING_OF("pace-nodes%u", nodes);

    members[part_plan_find(run->options.part)->applies] = nodes;
    members[MEMBER_ACCEPTOR] = members[MEMBER_LEARNER];
    add_cost(demo, run, name);
}

void demo_plan_row(struct demo *demo, size_t row)
{
    const struct part_plan *plan = part_plan_find(demo->matrix.rows[row].part);
    const struct demo_sizes *sizes = &demo->matrix.rows[row].sizes;
    bool is_rule = demo->matrix.rows[row].file != nullptr;
    struct demo_run run = {.demo = demo, .options = demo->options->run, .row = row};

    run.options.part = plan->name;
    if (is_rule) {
        run.options.programs[run.options.program_count++] = demo->commands[row];
    }
    add_failover_tests(demo, run, PROMISE_NODE, "node-seed");
    add_failover_tests(demo, run, PROMISE_COORDINATOR, "coordinator-seed");
    for (unsigned i = 0; i < count_seeds(demo); i++) {
        /* Random delays may cause no race on a busy machine, so the first run stages one. */
        run.options.races = i == 0 && run_can_race(&run.options);
        add_seeded(demo, run, "seed");
        run.options.network.seed++;
    }
    run.options.races = false;
    if (!is_rule) { /* for a user's rule, these runs would measure only the pipe to its program */
        add_timed(demo, run, LATENCY_RATE, LATENCY_COMMANDS, "latency");
        add_timed(demo, run, 0, SPEED_COMMANDS, "speed");
    }
    if (sizes->count == 0) {
        add_cost(demo, &run, "pace");
    }
    for (size_t i = 0; i < sizes->count; i++) {
        struct demo_run sized = run;
        add_cost_of_size(demo, &sized, sizes->nodes[i]);
    }
}

/* ---- parts side by side ---- */

/* Chooses the experiment that shows how two parts differ. If the race ends alike in both, it adds a third
 * write that only one of them delivers. */
static enum run_experiment choose_experiment(const char *first_part, const char *second_part)
{
    struct run_options first = run_options_default(first_part);
    struct run_options second = run_options_default(second_part);

    if (part_is_chat(part_plan_find(first_part)) || part_is_chat(part_plan_find(second_part))) {
        return EXPERIMENT_PARTITION;
    }
    if (part_plan_keeps(part_plan_find(first_part), PROMISE_CONVERGENCE) !=
        part_plan_keeps(part_plan_find(second_part), PROMISE_CONVERGENCE)) {
        return EXPERIMENT_RACE;
    }
    for (enum run_experiment experiment = EXPERIMENT_LOSS; experiment <= EXPERIMENT_CRASH; experiment++) {
        if (run_can_stage(&first, experiment) && run_can_stage(&second, experiment) &&
            part_expects_third_write(part_plan_find(first_part), experiment) !=
                part_expects_third_write(part_plan_find(second_part), experiment)) {
            return experiment;
        }
    }
    return EXPERIMENT_RACE;
}

int demo_check_part(const struct demo *demo, const struct part_plan *plan, struct error *error)
{
    char program[PATH_MAX];

    if (plan->has_broker && !demo->has_rabbitmq) {
        return error_set(error, ERROR_CONFIG,
                         "%s needs RabbitMQ: install it with %s, or set AMQP_URL. parte1 and "
                         "paxos run without it",
                         plan->name, run_rabbitmq_installer());
    }
    return demo->sides.are_short ? 0 : run_find_program(plan, program, sizeof program, error);
}

static void add_size(struct demo *demo, struct side *side, struct demo_run run, unsigned nodes)
{
    struct side_size *size = &side->sizes[side->size_count++];

    add_cost_of_size(demo, &run, nodes);
    size->nodes = nodes;
    text_copy(size->directory, sizeof size->directory, text_of(run.options.directory));
}

static void add_side(struct demo *demo, const struct part_plan *plan)
{
    const struct lab_options *asked = demo->options;
    const struct matrix_row *row = matrix_find_row(&demo->matrix, plan->name);
    struct side *side = &demo->sides.items[demo->sides.count++];
    struct demo_run plain = {.demo = demo,
                             .options = run_options_default(plan->name),
                             .row = row != nullptr ? (size_t)(row - demo->matrix.rows) : MATRIX_ROWS_MAX};
    bool is_partition = demo->sides.experiment == EXPERIMENT_PARTITION;

    if (side == &demo->sides.items[0]) {
        memcpy(plain.options.programs, asked->run.programs, sizeof plain.options.programs);
        plain.options.program_count = asked->run.program_count;
        plain.options.rule = asked->run.rule;
    }
    plain.options.is_short = demo->sides.are_short;
    plain.options.short_program = side->short_program;
    struct demo_run race = plain;
    race.options.experiment = demo->sides.experiment;
    race.options.writers = 2;
    race.options.operations = 0;
    race.options.timeout_ms = SERVED_TIMEOUT_MS;
    race.options.quorum = config_text("QUORUM", "none"); /* the chat's demo shows a split brain */
    add_run(demo, &race, is_partition ? "partition" : "race");

    *side = (struct side){.plan = plan, .run = race.options};
    if (is_partition) { /* its screen shows no cost */
        return;
    }
    if (!demo->sides.lists_sizes) {
        add_size(demo, side, plain, plain.options.members[MEMBER_NODE]);
        return;
    }
    for (size_t i = 0; i < asked->sizes.count; i++) {
        add_size(demo, side, plain, asked->sizes.nodes[i]);
    }
}

void demo_plan_sides(struct demo *demo, const char *const *parts, size_t count)
{
    demo->sides.lists_sizes = demo->options->sizes.count > 0 && !demo->sides.is_introduction;
    demo->sides.experiment = choose_experiment(parts[0], parts[count - 1]);
    for (size_t i = 0; i < count && demo_check_part(demo, part_plan_find(parts[i]), &demo->error) == 0; i++) {
        add_side(demo, part_plan_find(parts[i]));
    }
}

void demo_build_sides(struct demo *demo)
{
    struct sides *sides = &demo->sides;

    for (size_t i = 0; sides->are_short && i < sides->count && demo->error.code == ERROR_NONE; i++) {
        struct side *side = &sides->items[i];
        short_build(&side->run, demo->options->run.directory, side->short_program, &demo->error);
    }
}

/* ---- the expected results of the table ---- */

enum demo_outcome demo_judge_cell(const struct matrix_row *row, enum promise promise)
{
    const struct part_plan *plan = part_plan_find(row->part);
    enum cell_outcome outcome = row->cells[promise].outcome;
    bool breaks = (plan->must_break & 1U << promise) != 0;

    if (row->file != nullptr) {
        return row->cells[PROMISE_DELIVERY].outcome == CELL_UNKNOWN ? DEMO_CANNOT_TELL : DEMO_AS_PROMISED;
    }
    if (!row->is_measured || (!breaks && !part_plan_keeps(plan, promise))) {
        return DEMO_AS_PROMISED;
    }
    if (outcome == CELL_UNKNOWN) {
        return DEMO_CANNOT_TELL;
    }
    return (outcome == CELL_VIOLATED) == breaks ? DEMO_AS_PROMISED : DEMO_NOT_AS_PROMISED;
}

bool demo_misses_violation(const struct matrix_row *row, enum promise promise)
{
    bool is_in_table = row->file == nullptr && part_plan_breaks(part_plan_find(row->part), promise, false);

    return row->is_measured && is_in_table && row->cells[promise].outcome != CELL_VIOLATED &&
           demo_judge_cell(row, promise) == DEMO_AS_PROMISED;
}
