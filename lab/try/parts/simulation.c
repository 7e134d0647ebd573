/* One simulated run. The processes start. In the chaos that follows, a seed chooses among all possible steps,
 * faults included. Then the run heals: all processes return and all messages arrive. Last, the processes get
 * SIGTERM.
 *
 * Only the steps of the chaos are recorded. The other phases always take the first possible step. */
#include "lab/try/parts/simulation.h"

#include "common/base/words.h"
#include "common/loop/runtime.h"
#include "lab/plan/run_options.h"

#define STEPS_MAX 20000 /* a longer run counts as endless */

#define DISGUISE_ODDS 6 /* one run in so many of an exercise is disguised */

#define ROUND_MS 500  /* between two ticks while the run heals */
#define QUIET_MS 4000 /* healing ends after this time without a log line */
/* Healing also ends after this time without a delivery. It is longer than a leader waits for a state. */
#define STUCK_MS     15000
#define LONG_WAIT_MS 36000 /* longer than a node of Parte 3 waits for a missing command */
#define REPORTS_MS   6000  /* a sequencer without a history waits so long for the nodes */
#define RECOVERY_MS  12000 /* longer than any other wait of a process */
#define UNSENT_MS    (JUDGE_UNSENT_WAIT_MS + ROUND_MS) /* for a rule that sends its writes on a slow timer */

static struct scheduler {
    struct random random;
    unsigned steps;
    bool has_faults, may_wait_long, deleted_queue, wiped_disk;
    const struct sim_process *left_out; /* stays down or paused while the run heals; or nullptr */
    size_t replayed;
} scheduler;

/* ---- the possible steps ---- */

/* Offers the steps of normal work, without faults. With `repairs`, processes may also start, resume and
 * connect. */
static void offer_work(bool repairs)
{
    offers_clear();
    for (struct sim_process *process = sim.processes; process < sim.processes + sim.count; process++) {
        if (process == scheduler.left_out) {
            continue;
        }
        if (sim_runs(process)) {
            network_offer(process, repairs);
            if (process->open.write != nullptr) {
                sim_offer(12, STEP_WRITE, process, 0);
            }
        } else if (repairs && process->paused) {
            sim_offer(2, STEP_RESUME, process, 0);
        } else if (repairs && (sim.chaos || !process->absent)) {
            sim_offer(process->started ? 8 : 3, STEP_START, process, 0);
        }
        if (!sim.chaos && offers_exist()) {
            return;
        }
    }
    for (struct sim_process *process = sim.processes; process < sim.processes + sim.count; process++) {
        if (sim_runs(process)) {
            clients_offer(process);
        }
    }
}

static void offer_faults(void)
{
    bool crashes = sim.trial->run.faults >= TRY_CRASHES;
    bool all_may_die = crashes;

    for (struct sim_process *process = sim.processes; process < sim.processes + sim.count; process++) {
        all_may_die = all_may_die && network_may_kill(process);
        if (sim_runs(process)) {
            network_offer_faults(process);
            sim_offer(1, STEP_PAUSE, process, 0);
            if (process->holds && scheduler.may_wait_long) {
                sim_offer(60, STEP_WAIT, process, 0);
            }
            if ((crashes || process->number >= SIM_NODES) && network_may_kill(process)) {
                sim_offer(process->open.write != nullptr ? 6 : 2, STEP_KILL, process, 0);
            }
        }
    }
    if (sim.trial->run.faults == TRY_LIMITS && sim_has(HAS_LEADER) && sim.processes[0].up) {
        sim_offer(6, STEP_WIPE, sim.processes, 0);
    }
    if (all_may_die) {
        sim_offer(1, STEP_KILL_ALL, sim.processes, 0);
    }
}

/* ---- taking a step ---- */

static void log_lab(const char *event, const struct sim_process *process)
{
    sim_log("lab", event, "\"target\":\"%s\"", process->name);
}

/* Closes the connections of a process that has exited or was killed. */
static void clean_up(struct sim_process *process)
{
    if (!process->up) {
        network_drop(process);
        clients_drop(process);
        process->open = (struct sim_handles){};
        process->paused = false;
        process->misses_some = true;
        sim.changed_ms = sim.now_ms;
    }
}

static void kill_process(struct sim_process *process)
{
    if (process->up) {
        log_lab("kill", process);
        process->up = false;
        clean_up(process);
    }
}

static void wipe_disk(struct sim_process *process, bool restores_old_copy)
{
    log_lab("wipe", process);
    process->gets_old_disk = restores_old_copy;
    if (!restores_old_copy) {
        process->disk = nullptr;
    }
    scheduler.wiped_disk = true;
}

/* The user of a leader that was turned away stops the followers of its log, and gives it an empty folder. */
static void follow_advice(struct sim_process *leader)
{
    for (struct sim_process *node = sim.processes; node < sim.processes + SIM_NODES; node++) {
        if (clients_see_group(node) == leader->refused_group) {
            kill_process(node);
        }
    }
    wipe_disk(leader, false);
    leader->refused_group = 0;
}

static void start_process(struct sim_process *process)
{
    if (process->refused_group != 0) {
        follow_advice(process);
    }
    if (process->started) {
        log_lab("restart", process);
    }
    sim.changed_ms = sim.now_ms;
    process_start(process);
    if (!process->up) {
        sim.trial->result.problem = N_("a node cannot start again with the updates on its disk");
        process->absent = true;
    }
    clean_up(process);
}

static void tick(void *argument)
{
    struct runtime *runtime = argument;

    runtime->on_tick(runtime, sim.now_ms);
}

static void terminate(void *argument)
{
    struct runtime *runtime = argument;

    runtime->on_signal(runtime, "SIGTERM");
}

static void pass_time(unsigned ms)
{
    sim.now_ms += ms;
    for (struct sim_process *process = sim.processes; process < sim.processes + sim.count; process++) {
        if (sim_runs(process)) {
            process_call(process, tick, process->open.runtime);
            clean_up(process);
        }
    }
}

static void take_step(struct try_step step);
static void wait_without_repairs(unsigned ms);

/* All other processes pause, while a node with a gap waits for a long time. */
static void wait_alone(const struct sim_process *process)
{
    for (struct sim_process *other = sim.processes; other < sim.processes + sim.count; other++) {
        if (other != process && sim_runs(other)) {
            take_step((struct try_step){STEP_PAUSE, other->number});
        }
    }
    scheduler.may_wait_long = false;
    sim.chaos = false;
    wait_without_repairs(LONG_WAIT_MS);
    sim.chaos = true;
}

static void take_step(struct try_step step)
{
    struct sim_process *process = &sim.processes[step.process];

    sim.step_random = (struct random){step.seed};
    scheduler.steps++;
    sim.trial->result.endless |= scheduler.steps > STEPS_MAX;
    scheduler.deleted_queue |= step.kind == STEP_DELETE_QUEUE;
    process->misses_some |= step.kind == STEP_DELETE_QUEUE;
    switch (step.kind) {
    case STEP_START:
        start_process(process);
        break;
    case STEP_KILL:
        kill_process(process);
        break;
    case STEP_WIPE:
        kill_process(process);
        wipe_disk(process, sim.trial->run.seed % 3 != 0);
        break;
    case STEP_KILL_ALL:
        for (struct sim_process *each = sim.processes; each < sim.processes + sim.count; each++) {
            kill_process(each);
        }
        break;
    case STEP_PAUSE:
    case STEP_RESUME:
        process->paused = step.kind == STEP_PAUSE;
        log_lab(process->paused ? "pause" : "resume", process);
        break;
    case STEP_TICK:
        pass_time(sim.is_disguised ? ROUND_MS : RUNTIME_TICK_MS);
        break;
    case STEP_WAIT:
        wait_alone(process);
        break;
    case STEP_WRITE:
        process_call(process, process->open.write, process->disk);
        clean_up(process);
        break;
    case STEP_SUBMIT:
    case STEP_RETRY:
        process_call(process, clients_take_step, &step);
        clean_up(process);
        break;
    default:
        process_call(process, network_take_step, &step);
        clean_up(process);
    }
}

/* Takes steps until all processes are idle. */
static void settle(bool repairs)
{
    for (offer_work(repairs); offers_exist() && !sim.trial->result.endless; offer_work(repairs)) {
        take_step(*offers_choose_first());
    }
}

static void wait_without_repairs(unsigned ms)
{
    for (unsigned waited = 0; waited < ms; waited += RUNTIME_TICK_MS) {
        pass_time(RUNTIME_TICK_MS);
        settle(false);
    }
}

/* Ends the wait of a sequencer without a history, although a node has not reported. */
static void outwait_absent_nodes(void)
{
    pass_time(REPORTS_MS);
    settle(false);
}

/* ---- the phases of a run ---- */

static const char *role_of(unsigned process, unsigned leaders)
{
    if (process >= SIM_NODES) {
        return "sequencer";
    }
    if (!sim_has(HAS_LEADER)) {
        return "node";
    }
    return process < leaders ? "leader" : "follower";
}

/* The second sequencer always starts later. With crashes, one in four of the other processes does. */
static bool starts_late(unsigned process, enum try_faults faults)
{
    if (process > SIM_NODES) {
        return true;
    }
    return sim_has(HAS_NUMBERS) && faults >= TRY_CRASHES && random_below(&scheduler.random, 4) == 0;
}

static bool all_nodes_run(void)
{
    for (struct sim_process *node = sim.processes; node < sim.processes + SIM_NODES; node++) {
        if (!sim_runs(node)) {
            return false;
        }
    }
    return true;
}

static void begin(struct try_trial *trial)
{
    static const char *const names[] = {"node1", "node2", "node3", "sequencer", "sequencer2"};
    enum try_faults faults = trial->run.faults;
    bool calm = faults == TRY_DELAYS || faults == TRY_GAP;
    unsigned leaders = faults == TRY_TWO_LEADERS ? 2 : 1;

    sim = (struct simulation){.part_name = sim.part_name,
                              .abilities = sim.abilities,
                              .is_exercise = sim.is_exercise,
                              .trial = trial,
                              .count = SIM_NODES,
                              .now_ms = 1000};
    sim.is_disguised = sim.is_exercise && random_mix(trial->run.seed, 2) % DISGUISE_ODDS == 0;
    scheduler = (struct scheduler){.random = {random_mix(trial->run.seed, 1)}};
    sim.limit = faults == TRY_LIMITS ? 2 + random_mix(trial->run.seed, 3) % 3 : 0;
    scheduler.has_faults = !calm;
    scheduler.may_wait_long = faults == TRY_CRASHES && random_below(&scheduler.random, 2) == 0;
    sim_free_all();
    network_begin();
    clients_begin();
    if (sim_has(HAS_SEQUENCER)) {
        sim.count += calm ? 1 : 2;
    }
    for (unsigned i = 0; i < sim.count; i++) {
        bool late = starts_late(i, faults);
        sim.processes[i] = (struct sim_process){
            .number = i, .name = names[i], .role = role_of(i, leaders), .absent = late, .misses_some = late};
        if (!late) {
            start_process(&sim.processes[i]);
        }
    }
    settle(true);
    if (sim_has(HAS_LEADER)) {
        wait_without_repairs(3 * RUNTIME_TICK_MS); /* the leader listens before it leads */
    }
    if (sim_has(HAS_SEQUENCER) && !all_nodes_run()) {
        outwait_absent_nodes();
    }
    for (struct sim_process *process = sim.processes; process < sim.processes + sim.count; process++) {
        process->absent = process->number > SIM_NODES;
    }
    enum try_faults first_with_recovery = sim_has(HAS_LEADER) ? TRY_GAP : TRY_CRASHES;
    sim.no_recovery = faults < first_with_recovery;
}

/* True if the chaos ends now. One in four runs with two leaders ends it while the follower waits for the
 * state of a new epoch, so the second leader disappears during that wait. */
static bool ends_early(const struct try_run *run)
{
    const struct sim_process *follower = &sim.processes[SIM_NODES - 1];

    return run->faults == TRY_TWO_LEADERS && run->seed % 4 == 0 && follower->asks &&
           follower->epoch != MESSAGE_NO_EPOCH;
}

/* Returns nullptr if no step is left. */
static const struct try_step *choose_step(struct try_trial *trial)
{
    if (!offers_exist()) {
        return nullptr;
    }
    if (trial->replay != nullptr) {
        return offers_choose_recorded(trial->replay, &scheduler.replayed);
    }
    if (trial->path != nullptr) {
        return offers_choose_on_path(trial->path);
    }
    return offers_choose_randomly(&scheduler.random);
}

static void run_chaos(struct try_trial *trial)
{
    struct try_run *run = &trial->run;
    size_t most = 60 + 24 * run->commands;
    unsigned odds = 2U << random_below(&scheduler.random, 4); /* one step in this many may be a fault */

    sim.chaos = true;
    while (run->count < most && !trial->result.endless && !ends_early(run)) {
        bool with_faults = trial->replay != nullptr || random_below(&scheduler.random, odds) == 0;
        offer_work(true);
        if (offers_exist() || run->faults >= TRY_CRASHES) {
            if (scheduler.has_faults && with_faults) {
                offer_faults();
            }
            if (trial->path == nullptr) {
                sim_offer(run->faults >= TRY_CRASHES ? 4 : 1, STEP_TICK, sim.processes, 0);
            }
        }
        const struct try_step *step = choose_step(trial);
        if (step == nullptr) {
            break;
        }
        run->steps[run->count++] = *step;
        take_step(*step);
    }
    sim.chaos = false;
}

static void heal(void)
{
    const struct try_result *result = &sim.trial->result;
    bool may_repair = !sim.no_recovery || sim_has(HAS_DATAGRAMS); /* a rule may repeat a lost datagram */
    unsigned quiet_ms = may_repair ? QUIET_MS : 2 * ROUND_MS;
    unsigned stuck_ms = sim.no_recovery ? QUIET_MS : STUCK_MS;
    uint64_t logged_ms = sim.now_ms;

    settle(true);
    sim.changed_ms = sim.now_ms;
    while (!result->endless) {
        bool is_active = sim.now_ms < logged_ms + quiet_ms && sim.now_ms < sim.changed_ms + stuck_ms;
        bool may_send = sim.unsent != 0 && sim.now_ms < sim.changed_ms + UNSENT_MS;
        bool sequencer_waits = sim.called_ms == sim.now_ms;
        if (!is_active && !may_send && !sequencer_waits) {
            break;
        }
        size_t length = result->log_length;
        pass_time(ROUND_MS);
        settle(true);
        if (result->log_length > length) {
            logged_ms = sim.now_ms;
        }
    }
}

/* The functions check_… end a run. Each returns a problem that the judge cannot see, or nullptr. */

/* A node that crashed or lost its queue may get a command only as part of a state. A waiting client then
 * times out and retries. */
static const char *check_clients(void)
{
    heal();
    if (!sim_has(HAS_NUMBERS) || sim.calls.answered == sim.calls.submitted) {
        return nullptr;
    }
    if (scheduler.deleted_queue || sim.calls.answered + sim.calls.repeating == sim.calls.submitted) {
        wait_without_repairs(LONG_WAIT_MS);
    }
    return sim.calls.answered < sim.calls.submitted ? N_("a client never gets an answer") : nullptr;
}

/* node2 has lost the first command. It must deliver all later ones. */
static const char *check_gap(void)
{
    sim.trial->result.excused =
        ~(TRY_BIT(GUARANTEE_NO_DUPLICATES) | TRY_BIT(GUARANTEE_NO_CREATION) | TRY_BIT(GUARANTEE_TOTAL));
    wait_without_repairs(LONG_WAIT_MS);
    if (sim.processes[1].deliveries + 1 < sim.calls.submitted) {
        return N_("a node stays blocked behind a permanently lost command: its rule must ask for "
                  "recovery, and then give up");
    }
    return nullptr;
}

/* Two leaders may lose each other's updates. But one must remain, and all nodes must follow it. */
static const char *check_leaders(void)
{
    sim.trial->result.excused = ~0U;
    if (sim.trial->run.seed % 2 == 0) { /* the second leader leaves for good, and the first is restarted */
        kill_process(&sim.processes[0]);
        kill_process(&sim.processes[1]);
        sim.processes[0].absent = sim.processes[1].absent = true;
        /* Let the follower connect before the leader starts. Otherwise the leader may need a second start. */
        settle(true);
        sim.processes[0].absent = false;
    }
    heal();
    unsigned ok = sim.calls.ok;
    for (struct sim_process *process = sim.processes; process < sim.processes + sim.count; process++) {
        if (process->up) {
            take_step((struct try_step){STEP_SUBMIT, process->number});
        }
    }
    heal();
    if (sim.calls.ok != ok + 1) {
        return N_("two leaders were started, and in the end none or both accept writes");
    }
    if (!clients_see_equal_stores()) {
        return N_("two leaders were started, and in the end the stores differ");
    }
    return nullptr;
}

/* Lets time pass until no process has delivered, started or exited for `ms`. */
static void wait_with_repairs(unsigned ms)
{
    sim.changed_ms = sim.now_ms;
    while (sim.now_ms < sim.changed_ms + ms && !sim.trial->result.endless) {
        settle(true);
        pass_time(RUNTIME_TICK_MS);
    }
    settle(true);
}

/* Lets time pass until no node asks for commands any more. A node needs a long wait for each gap that it
 * skips. */
static void wait_for_recovery(void)
{
    wait_with_repairs(RECOVERY_MS);
    for (unsigned gaps = 0; gaps < sim.calls.submitted && sim.asked_ms + QUIET_MS > sim.now_ms; gaps++) {
        wait_with_repairs(LONG_WAIT_MS);
    }
}

static bool has_reached_all(unsigned command)
{
    for (struct sim_process *node = sim.processes; node < sim.processes + SIM_NODES; node++) {
        if (sim_runs(node) && !clients_see_commands(node, command, false)) {
            return false;
        }
    }
    return true;
}

/* True if node1 acknowledges a new command, and all running nodes apply it. */
static bool makes_progress(void)
{
    unsigned index = sim.calls.submitted;
    unsigned ok = sim.calls.ok;

    if (!sim.processes[0].up) {
        return false;
    }
    take_step((struct try_step){STEP_SUBMIT, 0});
    heal();
    if (sim.calls.ok == ok || !has_reached_all(index)) {
        wait_for_recovery();
    }
    return sim.calls.ok > ok && has_reached_all(index);
}

/* In a quarter of the runs node3 stays dead. In another quarter it keeps its connections, but
 * never answers. */
static void begin_lasting_fault(void)
{
    struct sim_process *last = &sim.processes[SIM_NODES - 1];
    uint64_t lot = random_mix(sim.trial->run.seed, 4) % 4;

    if (lot == 0) {
        kill_process(last);
    } else if (lot == 1 && sim_runs(last)) {
        take_step((struct try_step){STEP_PAUSE, last->number});
    }
    if (lot <= 1) {
        scheduler.left_out = last;
    }
}

/* True if the sequencer alone restores every acknowledged command. */
static bool survives_restart_of_nodes(void)
{
    for (struct sim_process *node = sim.processes; node < sim.processes + SIM_NODES; node++) {
        if (sim_runs(node)) {
            kill_process(node);
        }
    }
    heal();
    return has_reached_all(0);
}

/* Kills the sequencers, and empties the broker. */
static void lose_history(void)
{
    for (unsigned i = SIM_NODES; i < sim.count; i++) {
        kill_process(&sim.processes[i]);
    }
    sim_log("broker", "wipe", "\"target\":\"broker\"");
    network_wipe();
}

/* A new command must be delivered, and the last one must stay. */
static const char *check_empty_broker(unsigned last_command)
{
    settle(true);
    lose_history();
    bool is_kept = makes_progress() && has_reached_all(last_command);
    return is_kept ? nullptr : N_("a command is lost after the broker has lost its data");
}

static void leave_out(struct sim_process *node)
{
    take_step((struct try_step){STEP_PAUSE, node->number});
    scheduler.left_out = node;
}

/* With a wrong rule, the node may have exited. */
static void write_at(unsigned node)
{
    if (sim.processes[node].up) {
        take_step((struct try_step){STEP_SUBMIT, node});
    }
    settle(true);
}

/* All processes start afresh, but node2 is paused, and keeps its store. Then node1 gets a write. */
static void restart_all_but_node2(void)
{
    leave_out(&sim.processes[1]);
    kill_process(&sim.processes[0]);
    kill_process(&sim.processes[2]);
    lose_history();
    settle(true);
    write_at(0);
}

static void let_all_return(void)
{
    scheduler.left_out = nullptr;
    heal();
}

/* node2 returns while the sequencer waits. Its store must stay, and the new write must follow it. */
static const char *check_late_report(unsigned last_command)
{
    restart_all_but_node2();
    wait_without_repairs(2 * ROUND_MS);
    let_all_return();
    if (!has_reached_all(last_command)) {
        wait_for_recovery();
    }
    return has_reached_all(last_command)
               ? nullptr
               : N_("a new sequencer erases the store of a node that reconnects in time");
}

/* node2 returns after that wait. It must not bring back its old store. */
static const char *check_forgotten_node(void)
{
    unsigned new_command = sim.calls.submitted;

    restart_all_but_node2();
    outwait_absent_nodes();
    let_all_return();
    return has_reached_all(new_command) ? nullptr
                                        : N_("a node of an earlier run erases or ignores a new write");
}

/* Twice, a new sequencer continues without the node that is left out, and numbers two writes. */
static void take_over_twice(void)
{
    for (unsigned takeovers = 0; takeovers < 2; takeovers++) {
        lose_history();
        settle(true);
        outwait_absent_nodes();
        write_at(0);
        write_at(0);
    }
}

/* node2 misses two takeovers. It is only behind, so it must catch up, and needs no restart. */
static const char *check_node_behind_takeovers(void)
{
    struct sim_process *late = &sim.processes[1];

    leave_out(late);
    write_at(0);
    take_over_twice();
    late->absent = true;
    let_all_return();
    return late->up ? nullptr : N_("a node that is only behind exits after two takeovers");
}

/* Only node2 has the last command, whose number the first takeover reuses. It must exit. */
static const char *check_node_ahead_of_takeovers(void)
{
    kill_process(&sim.processes[2]);
    sim.processes[2].absent = true;
    leave_out(&sim.processes[0]);
    write_at(1);
    leave_out(&sim.processes[1]);
    take_over_twice();
    sim.processes[1].absent = true;
    let_all_return();
    return sim.processes[1].up ? N_("a node keeps a command whose number was reused") : nullptr;
}

/* A node that answers PRINT has every acknowledged command, even after a loss. */
static const char *check_reads(void)
{
    for (struct sim_process *node = sim.processes; node < sim.processes + SIM_NODES; node++) {
        if (sim_runs(node) && clients_get_store(node) && !clients_see_commands(node, 0, false)) {
            return N_("a node answers PRINT with a store that lacks an acknowledged command");
        }
    }
    return nullptr;
}

/* A different write with a known id is refused, or takes effect. In half of the runs, its node has just
 * restarted. */
static const char *check_reused_id(void)
{
    struct sim_process *node = &sim.processes[0];

    if (sim.trial->run.seed % 2 == 0) {
        kill_process(node);
        start_process(node);
    }
    if (!node->up) {
        return nullptr; /* start_process has reported that */
    }
    const struct grpc_call *call = clients_reuse_id(node);
    heal();
    if (node->up && !clients_keep_promise(node, call)) {
        wait_for_recovery();
    }
    bool is_kept = !node->up || clients_keep_promise(node, call);
    return is_kept ? nullptr : N_("a write that reuses an id gets ok, and has no effect");
}

/* The leader is replaced by one with another group's log. The followers must keep the last command. */
static const char *check_foreign_log(unsigned last_command)
{
    struct sim_process *leader = &sim.processes[0];

    kill_process(leader);
    leader->gets_foreign_disk = leader->absent = true;
    start_process(leader);
    heal();
    return has_reached_all(last_command) ? nullptr
                                         : N_("a leader with another group's log erases this group's data");
}

/* While the followers are paused, the leader loses its updates and starts twice. It must fetch their store.
 */
static const char *check_empty_leader(unsigned last_command)
{
    struct sim_process *leader = &sim.processes[0];

    for (unsigned i = 1; i < SIM_NODES; i++) {
        if (sim_runs(&sim.processes[i])) {
            take_step((struct try_step){STEP_PAUSE, i});
        }
    }
    take_step((struct try_step){STEP_WIPE, leader->number});
    for (unsigned starts = 0; starts < 2; starts++) {
        kill_process(leader);
        start_process(leader);
        wait_without_repairs(2 * ROUND_MS);
    }
    heal();
    return has_reached_all(last_command) ? nullptr
                                         : N_("a leader with an empty log erases this group's data");
}

/* Ends a run with the slips of a user. */
static const char *check_slips(void)
{
    unsigned last_command = sim.calls.submitted - 1;

    if (!sim_has(HAS_SEQUENCER)) {
        const char *problem = check_empty_leader(last_command);
        return problem != nullptr ? problem : check_foreign_log(last_command);
    }
    const char *problem = check_empty_broker(last_command);
    if (problem != nullptr) {
        return problem;
    }
    switch (random_mix(sim.trial->run.seed, 5) % 4) {
    case 0:
        return check_late_report(last_command);
    case 1:
        return check_forgotten_node();
    case 2:
        return check_node_behind_takeovers();
    default:
        return check_node_ahead_of_takeovers();
    }
}

/* Commands may be lost for good. But the nodes must continue and agree, and log a loss that they can see. */
static const char *check_limits(void)
{
    sim.trial->result.excused = ~0U;
    begin_lasting_fault();
    wait_for_recovery();
    if (!makes_progress()) {
        return N_("the faults have stopped, but a new command does not reach all running nodes");
    }
    if (!clients_see_equal_stores()) {
        return N_("the faults have stopped, but the stores still differ");
    }
    bool may_lose = sim_has(HAS_SEQUENCER) || scheduler.wiped_disk;
    if (sim.has_logged_loss && !may_lose) {
        return N_("a node logs that updates are lost, although the leader has kept its disk");
    }
    for (struct sim_process *node = sim.processes; node < sim.processes + SIM_NODES; node++) {
        bool can_tell = sim_runs(node) && !(scheduler.wiped_disk && node->misses_some);
        if (can_tell && !sim.has_logged_loss && !clients_see_commands(node, 0, scheduler.wiped_disk)) {
            return N_("a node lacks an acknowledged command, and no process logs the loss");
        }
    }
    if (sim_has(HAS_SEQUENCER) && !sim.has_logged_loss && !survives_restart_of_nodes()) {
        return N_("the restarted nodes lack commands, although the sequencer has kept running");
    }
    const char *problem = sim_has(HAS_SEQUENCER) ? check_reads() : nullptr;
    if (problem == nullptr) {
        problem = check_reused_id();
    }
    return problem != nullptr ? problem : check_slips();
}

void sim_run(struct try_trial *trial)
{
    const char *problem = nullptr;
    unsigned deliveries = 0;

    begin(trial);
    run_chaos(trial);
    if (trial->run.faults == TRY_GAP && sim.no_recovery) {
        problem = check_gap();
    } else if (trial->run.faults == TRY_TWO_LEADERS) {
        problem = check_leaders();
    } else if (trial->run.faults == TRY_LIMITS) {
        problem = check_limits();
    } else {
        problem = check_clients();
    }
    for (struct sim_process *process = sim.processes; process < sim.processes + sim.count; process++) {
        deliveries += process->deliveries;
        /* After the second signal, a node does not wait for its clients. */
        for (int signals = 0; signals < 2 && process->up && !trial->result.endless; signals++) {
            process_call(process, terminate, process->open.runtime);
        }
    }
    settle(false);
    if (trial->result.problem == nullptr && deliveries > 0) {
        trial->result.problem = problem;
    }
}
