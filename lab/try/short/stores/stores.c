/* A run of the replicated store: parts 1 to 4, and Paxos. It has steps with faults, and then a calm ending.
 */
#include "lab/try/short/stores/stores.h"

#define DUEL_PERCENT 70            /* of the runs of Paxos */
#define REFUSAL_TIME (10 * SECOND) /* a follower that sends no SET for this long has refused */

struct stores stores;

/* ---- chance ---- */

unsigned stores_below(unsigned bound)
{
    return (unsigned)random_below(&stores.chance, bound);
}

bool stores_happens(unsigned percent)
{
    return stores_below(100) < percent;
}

/* ---- the calm ending ---- */

static unsigned choose_last_typist(void)
{
    unsigned process = (unsigned)(random_mix(world.run->seed, LAST_SET) % world.count);

    while (!world.part->members[process].reads_sets) {
        process = (process + 1) % world.count;
    }
    return process;
}

void stores_await_followers(void)
{
    for (unsigned timers = 0; !recorder.failed && stores_have_unaccepted_set(); timers++) {
        if (timers == TIMERS_MAX || time_of_next_timer() > stores.last_progress_us + REFUSAL_TIME) {
            return;
        }
        stores_take_next_timer();
        stores_receive_all();
    }
}

void stores_await_deliveries(void)
{
    struct patience patience = patience_begin();

    while (!recorder.failed && !stores_are_complete()) {
        if (!patience_allows_timer(&patience, stores.last_progress_us)) {
            stores_fail_with_stall(patience_give_up(stores.last_progress_us));
            return;
        }
        stores_take_next_timer();
        stores_receive_all();
    }
}

/* A program that recognizes a repeated command by its text, and not by its id, loses this SET. It comes after
 * all deliveries, so it cannot help a node to notice what it has missed. */
static void type_first_set_again(void)
{
    unsigned typist = stores.sets[stores.sequence[0]].typist;

    for (unsigned i = 0; i < world.count && !stores.accepts_sets[typist]; i++) {
        typist = (typist + 1) % world.count; /* after a takeover */
    }
    stores_take((struct cluster_step){DO_SET, SECOND_SET, .to = typist});
    stores_receive_all();
    stores_await_deliveries();
}

/* The statement of a level with faults may promise a last SET. Elsewhere the run decides, because that SET
 * would free a command that a node has forgotten in its queue. */
static bool has_last_set(void)
{
    bool has_faults = world.level->killed != 0 || world.part->loses_messages;

    return !world.level->lacks_last_set && (has_faults || !condition_holds(CONDITION_NO_LAST_SET));
}

/* Messages arrive in the order in which they were sent, and a timer expires only when none is in transit. */
static void end_calmly(void)
{
    trace_fold_repetitions(true);
    stores_receive_all();
    if (world.level->kills_for_good) {
        takeover_await_leader();
    } else if (has_last_set()) {
        stores_take((struct cluster_step){DO_SET, LAST_SET, .to = choose_last_typist()});
        stores_receive_all();
    }
    stores.last_progress_us = mailbox->now_us;
    if (!world.level->kills_for_good) {
        stores_await_followers();
    }
    stores_await_deliveries();
    if (condition_holds(CONDITION_SAME_TEXT)) {
        type_first_set_again();
    }
}

/* The steps of the ending join the run if they cause a disagreement or a crash. So the search can remove
 * those that do not matter. A stall needs the whole ending anyway, and so does a takeover. */
static void end_run(struct cluster_run *run)
{
    const size_t count_before_ending = run->count;

    stores.scheduled_kill = (struct cluster_step){};
    end_calmly();
    bool needs_ending = recorder.property == FAILURE_STALL || world.level->kills_for_good;

    if (!recorder.failed || needs_ending || stores.dropped_steps > 0) {
        run->count = count_before_ending;
    }
}

static void run_sets(struct cluster_run *run, bool replays)
{
    if (!replays && world.part->is_paxos && stores_happens(DUEL_PERCENT)) {
        stores_choose_duel(); /* the ending takes longer than a duel, and the other runs find the stalls */
        return;
    }
    if (!replays) {
        stores_choose();
    }
    end_run(run);
}

static void run_file(bool replays)
{
    if (!replays) {
        stores_choose_for_file();
    }
    file_take_lines(UINT_MAX);
}

void stores_run(const struct short_part *part, struct cluster_run *run)
{
    const struct cluster_run script = *run;
    const bool is_file = part->levels[run->variant].file != nullptr;

    stores = (struct stores){.chance = {run->seed}};
    takeover_begin();
    file_begin();
    world_begin(part, run, is_file ? file_note_act : stores_judge_act);
    for (unsigned process = 0; process < world.count; process++) {
        stores.accepts_sets[process] = part->members[process].reads_sets;
        world_start(process);
    }
    for (size_t i = 0; script.replays && i < script.count; i++) {
        stores_take(script.steps[i]);
    }
    if (is_file) {
        run_file(script.replays);
    } else {
        run_sets(run, script.replays);
    }
    world_end();
}
