/* Chooses the shape of a run of the store: which episodes it has, and how long they are.
 *
 * The runs vary all that a level's statement leaves open, and favour the extremes: the number of SETs, their
 * pace and their senders, the scale of the delays, and the time of the fault. The idea is that of swarm
 * testing (Groce and others, 2012). Within an episode, stores_draw.c draws the single steps. */
#include "lab/try/short/level_file.h"
#include "lab/try/short/stores/stores_draw.h"

#include <sys/param.h> /* MIN */

/* ---- episodes with kills and losses ---- */

/* Returns false if no message can arrive, or if the run is almost full. */
static bool find_next_arrival(struct cluster_step *step)
{
    bool is_possible = draw_has_room() && world_oldest_offered() < world.packet_count;

    if (is_possible) {
        *step = stores_arrival_of(world_oldest_offered());
    }
    return is_possible;
}

static void take_all_arrivals(void)
{
    struct cluster_step step;

    while (find_next_arrival(&step)) {
        stores_take(step);
    }
}

/* A process restarts in a quiet group, and another one dies while it helps the first to recover. */
static void disturb_a_recovery(void)
{
    struct cluster_step step;

    take_all_arrivals();
    stores_take((struct cluster_step){DO_RESTART, .to = draw_victim()});
    for (unsigned left = ONE_OF(1, 1, 2, 3, 6); left > 0 && find_next_arrival(&step); left--) {
        if (left == 1) {
            stores_take((struct cluster_step){DO_SCHEDULE_KILL, ONE_OF(1, 1, 2, 3), .to = step.to});
        }
        stores_take(step);
    }
}

/* May end the run with a restart of one process, or of all. Some mistakes show only when all processes that
 * know of a command are killed. */
static void take_last_kills(void)
{
    bool kills_all = stores_happens(30);

    for (unsigned process = 0; kills_all && process < world.count; process++) {
        stores_take((struct cluster_step){DO_RESTART, .to = process});
    }
    if (!kills_all && profile.kills > 0 && stores_happens(60)) {
        stores_take((struct cluster_step){DO_RESTART, .to = draw_victim()});
    }
}

/* In `percent` of the runs, a node gets no message for seconds, or for longer if it has few timers. That
 * costs many steps. */
static void take_last_losses(unsigned percent)
{
    if (stores_happens(percent)) {
        const unsigned seconds = stores.set_count <= 12 ? ONE_OF(5, 30) : 2;
        const unsigned budget = 100;

        stores_take((struct cluster_step){DO_DROP_INCOMING, seconds, budget, stores_below(world.count)});
    } else if (stores_happens(75)) {
        stores_take((struct cluster_step){DO_LOSE});
    }
}

/* Returns the oldest message that leads to a delivery at the learner alone, or packet_count. */
static size_t find_packet_for_lone(unsigned learner, unsigned non_voter)
{
    size_t i = 0;

    for (; i < world.packet_count; i++) {
        unsigned to = world.packets[i].to;

        if (stores_has_kind(i, "prepare promise") || (stores_has_kind(i, "accept") && to != non_voter) ||
            (stores_has_kind(i, "vote") && to == learner)) {
            break;
        }
    }
    return i;
}

/* In Paxos, only one node counts the votes for a command, often without a vote of its own. It delivers, and
 * is killed if the level allows that. All other messages are lost. */
static void play_lone_learner(void)
{
    const unsigned learner = stores_below(world.count);
    const unsigned non_voter = stores_happens(50) ? learner : stores_below(world.count);
    const bool dies_at_delivery = stores_happens(50);

    if (stores_happens(30)) {
        stores_take((struct cluster_step){DO_SET, 2, .to = stores_below(world.count)});
        take_all_arrivals();
    }
    stores_take((struct cluster_step){DO_SET, 1, .to = stores_below(world.count)});
    while (draw_has_room() && world.processes[learner].incarnations == 1) {
        size_t packet = find_packet_for_lone(learner, non_voter);

        if (packet == world.packet_count) {
            stores_take((struct cluster_step){DO_RESTART, .to = learner});
            break;
        }
        if (dies_at_delivery && stores_has_kind(packet, "vote")) {
            stores_take((struct cluster_step){DO_SCHEDULE_KILL, 2, .to = learner});
        }
        stores_take(stores_arrival_of(packet));
    }
    stores_take((struct cluster_step){DO_LOSE});
}

/* Begins the run with SET x A, SET x B and SET x A. A repair that compares texts when it loads or fetches
 * commands then loses the third one after a fault. */
static void repeat_a_text(void)
{
    const unsigned first_id = 100; /* above those of the other SETs */
    const unsigned sets_max = 3;   /* with two keys, the third SET overwrites the first */
    unsigned typist = stores_below(world.count);

    while (!world.part->members[typist].reads_sets) {
        typist = (typist + 1) % world.count;
    }
    for (unsigned i = 0; i < sets_max && draw_has_room() && !stores_can_repeat_text(); i++) {
        stores_take((struct cluster_step){DO_SET, first_id + i, .to = typist});
        take_all_arrivals();
    }
    if (draw_has_room()) {
        stores_take((struct cluster_step){DO_SET, SECOND_SET, .to = typist});
    }
}

/* ---- many SETs, and much time ---- */

/* A few runs have one wait with a large budget. They are costly, so the seeds take turns, and luck does not
 * decide how many a search has. Returns 0 for the other runs. */
static unsigned large_budget(void)
{
    static const struct {
        unsigned period, steps;
    } turns[] = {{67, 3000}, {29, 500}}; /* odd periods, so that all shares of the search get some */

    for (size_t i = 0; i < COUNT_OF(turns); i++) {
        if (world.run->seed % turns[i].period == 0) {
            return turns[i].steps;
        }
    }
    return 0;
}

/* One message stays in transit: a command, or an answer to it. If the level allows that, it may be lost
 * instead, or arrive now and leave a copy behind. */
static void disturb_a_message(void)
{
    struct cluster_step step;

    for (unsigned left = ONE_OF(0, 3, 5); left > 0 && world.packet_count > 2 && find_next_arrival(&step);
         left--) {
        stores_take(step);
    }
    const size_t packet = stores_below((unsigned)world.packet_count);

    if (world.packet_count == 0 || !world_is_offered(packet) || !draw_has_room()) {
        return;
    }
    step = stores_arrival_of(packet);
    const unsigned fault =
        world.level->loses_and_duplicates ? ONE_OF(DO_DELAY, DO_DROP, DO_DUPLICATE) : DO_DELAY;

    step.kind = fault;
    stores_take(step);
    if (fault == DO_DUPLICATE) {
        step.kind = DO_DELAY;
        stores_take(step);
    }
}

/* With long values, a message that has all earlier SETs would exceed its limit. */
static unsigned draw_count_of_sets(void)
{
    const unsigned count = ONE_OF(2, 2, 3, 3, 4, 5, 6, 6, 9, 12, 12, 40);

    return condition_holds(CONDITION_LONG_TEXTS) ? MIN(count, 12) : count;
}

/* The user types SETs at one pace, and the network is fast, except for one message. That finds what needs a
 * history: a full queue, a clock that is far ahead, or a timer that each SET postpones. */
static void write_steadily(unsigned sender)
{
    const unsigned count = draw_count_of_sets();
    const unsigned first_id = 300 + stores.set_count; /* above those of the other SETs */
    const unsigned budget = 30;                       /* for the timers between two SETs */
    const bool has_one_sender = stores_happens(70);
    const unsigned pace_ms =
        world.level->kills_for_good ? ONE_OF(0, 90, 190, 450, 900) : ONE_OF(0, 0, 0, 900);
    const unsigned any = stores_below(count);
    const unsigned disturbed = ONE_OF(0, 0, any, count, count, count);

    for (unsigned i = 0; i < count && draw_has_room(); i++) {
        stores_take(
            (struct cluster_step){DO_SET, first_id + i, .to = has_one_sender ? sender : draw_sender()});
        if (i == disturbed) {
            disturb_a_message();
        }
        stores_take((struct cluster_step){DO_PASS, pace_ms, .from = budget});
    }
}

/* The user types SETs faster than the network carries them. They reach one node in reverse order. */
static void write_in_a_burst(unsigned sender)
{
    const unsigned count = draw_count_of_sets();
    const unsigned first_id = 400;
    const unsigned receiver = stores_below(world.count);

    for (unsigned i = 0; i < count && draw_has_room(); i++) {
        stores_take((struct cluster_step){DO_SET, first_id + i, .to = sender});
    }
    for (size_t i = world.packet_count; i-- > 0 && draw_has_room();) {
        if (i < world.packet_count && world.packets[i].to == receiver && world_is_offered(i)) {
            stores_take(stores_arrival_of(i));
        }
    }
}

/* A search has two floods. In one, the first SET is late. In the other, all SETs are late at one node, and
 * are then lost if the level allows that. A takeover has only the second. Returns false for the other runs.
 */
static bool play_flood(void)
{
    const unsigned period = world.level->runs / (world.level->kills_for_good ? 1 : 2);
    const bool are_all_late = world.run->seed / period % 2 == 0 || world.level->kills_for_good;

    if (world.run->seed % period != 1 || world.part->is_paxos) {
        return false;
    }
    condition_remove(CONDITION_LONG_TEXTS); /* see draw_count_of_sets */
    profile = (struct profile){.senders = EVERY_PROCESS};
    const unsigned sender = draw_sender();
    const unsigned other = (sender + 1 + stores_below(world.count - 1)) % world.count;

    stores_take((struct cluster_step){DO_FLOOD, are_all_late, .from = other, .to = sender});
    if (are_all_late) {
        stores_take(
            (struct cluster_step){world.level->kills_for_good ? DO_KILL_FOR_GOOD : DO_LOSE, .to = sender});
    }
    return true;
}

static void pass_long_time(unsigned budget)
{
    stores_take((struct cluster_step){DO_PASS, LONGEST_FAULT / MS, .from = budget});
}

/* A node gets no message, or a delayed message stays in transit, for as long as the budget lasts. An outage
 * of the sender is the harshest: it repeats its command, and hears no answer. */
static void take_long_fault(unsigned budget, unsigned sender)
{
    if (world.level->loses_and_duplicates && stores_happens(85)) {
        const unsigned victim = stores_happens(40) ? sender : stores_below(world.count);

        stores_take((struct cluster_step){DO_DROP_INCOMING, .from = budget, .to = victim});
    } else {
        pass_long_time(budget);
    }
}

/* A SET overtakes a message of the one before it. It comes from the same node, or is another node's reply. */
static void play_overtaking(unsigned sender)
{
    const unsigned other = (sender + 1 + stores_below(world.count - 1)) % world.count;
    const bool is_reply = world.part->members[other].reads_sets && stores_happens(60);

    if (draw_has_room()) {
        stores_take((struct cluster_step){DO_SET, 98, .to = sender});
        disturb_a_message();
        stores_take((struct cluster_step){DO_PASS});
        stores_take((struct cluster_step){DO_SET, 99, .to = is_reply ? other : sender});
    }
}

/* ---- the takeover ---- */

/* The leader's last messages reach one follower, the newest first, and few or none of them reach the other.
 */
static void favour_one_follower(void)
{
    const unsigned favoured = ONE_OF(1, 2);
    const unsigned other_percent = ONE_OF(0, 0, 40);
    const unsigned first_id = 200; /* above those of the other SETs */

    for (unsigned sets = ONE_OF(1, 1, 2, 2, 2, 3, 4, 12); sets > 0 && draw_has_room(); sets--) {
        stores_take((struct cluster_step){DO_SET, first_id + sets, .to = 0});
    }
    for (size_t i = world.packet_count; i-- > 0 && draw_has_room();) {
        bool arrives = stores_happens(world.packets[i].to == favoured ? 90 : other_percent);

        if (arrives && world_is_offered(i)) {
            stores_take(stores_arrival_of(i));
        }
    }
}

/* The user types at the survivors whenever one of them sends a new kind of message, until a SET is delivered.
 * So a SET meets a new leader in its first moment. */
static void type_at_each_turn_of_takeover(void)
{
    const unsigned first_id = 250;
    const unsigned turns_max = 8;
    const unsigned wait_ms = 5000;
    bool is_delivered = false;

    for (unsigned turn = 0; turn < turns_max && !is_delivered && draw_has_room(); turn++) {
        stores_take((struct cluster_step){DO_WAIT, wait_ms});
        const unsigned length = stores.sequence_length;

        for (unsigned process = 0; process < world.count; process++) {
            stores_take(
                (struct cluster_step){DO_SET, first_id + turn * world.count + process, .to = process});
        }
        is_delivered = stores.sequence_length > length;
    }
}

/* Mostly the leader dies. If it always did, a program could pass in which a follower leads from the start.
 * The user then types at the survivors, also during their takeover. */
static void take_death(void)
{
    if (stores_happens(60)) {
        favour_one_follower();
    }
    stores_take((struct cluster_step){DO_KILL_FOR_GOOD, .to = ONE_OF(0, 0, 0, 0, 0, 0, 1, 2)});
    profile.types_at_followers = true;
    profile.senders = EVERY_PROCESS;
    profile.sets = ONE_OF(0, 2, 4, 6);
    profile.timers = ONE_OF(50, 300, 1000);
    profile.wait_ms = ONE_OF(0, 1000, 3000);
    const unsigned percent = stores_below(100);

    /* Only the drawn steps ignore the delays of DO_SLOW_DOWN. */
    if (percent < 45) {
        draw_steps(4 + stores_below(24));
    } else if (percent < 75) {
        type_at_each_turn_of_takeover();
    }
}

/* The leader may write, and then live for long, before it dies. So may its successor. */
static void choose_takeover(void)
{
    const unsigned large = large_budget();
    const bool waits_before_death = stores_happens(50);

    if (stores_happens(60)) {
        const unsigned links = stores_happens(50) ? ~0U : draw_links();

        stores_take((struct cluster_step){DO_SLOW_DOWN, links, .from = stores_happens(40)});
    }
    if (stores_happens(20)) {
        write_steadily(draw_sender());
    }
    draw_steps(profile.length);
    if (large > 0 && waits_before_death) {
        pass_long_time(large);
    } else if (stores_happens(40) && draw_has_room()) {
        draw_wait(draw_budget());
    }
    if (stores_happens(85) && draw_has_room()) {
        take_death();
    }
    if ((large > 0 || stores_happens(8)) && draw_has_room()) {
        pass_long_time(large > 0 && !waits_before_death ? large : 100);
        write_steadily(draw_sender());
    }
}

/* ---- the whole run ---- */

/* In most runs, the drawn steps begin with an empty group. */
static void play_history(void)
{
    const unsigned percent = stores_below(100);
    const unsigned sender = draw_sender();

    if (large_budget() > 0) {
        play_overtaking(sender);
        take_long_fault(large_budget(), sender);
    } else if (percent < 10) {
        write_steadily(sender);
        if (stores_happens(40) && draw_has_room()) {
            pass_long_time(draw_budget());
        }
        play_overtaking(sender);
        stores_take((struct cluster_step){DO_PASS});
        profile.length = 0;
    } else if (percent < 16) {
        write_steadily(sender);
    } else if (percent < 19) {
        write_in_a_burst(sender);
    }
}

static void take_last_faults(void)
{
    if (world.part->is_paxos && world.level->killed != 0 && stores_happens(50)) {
        take_last_losses(25);
    }
    if (world.level->killed != 0 && stores_happens(25)) {
        disturb_a_recovery();
    } else {
        take_last_kills();
    }
    if (world.part->is_paxos || world.level->loses_and_duplicates) {
        take_last_losses(world.part->is_paxos ? 25 : 8);
    }
}

void stores_choose(void)
{
    if (world.part->is_paxos && stores_happens(10)) {
        play_lone_learner();
        return;
    }
    if (play_flood()) {
        return;
    }
    if (condition_holds(CONDITION_SAME_TEXT) && world.level->killed != 0 && stores_happens(50)) {
        repeat_a_text();
    }
    draw_profile();
    if (world.level->kills_for_good) {
        choose_takeover();
        return;
    }
    if (!world.part->is_paxos) {
        play_history();
    }
    draw_steps(profile.length);
    take_last_faults();
}

/* ---- a level that is a file ---- */

/* Draws the steps among the lines from `first` to the one before `expect`. A run has too few steps for many
 * lines, so it may take the earlier ones at once. */
static void stir_lines(unsigned first, unsigned expect, size_t steps_max, unsigned large)
{
    const unsigned lines_max = 8;
    const unsigned skipped = expect - first > lines_max ? stores_below(expect - first - lines_max / 2) : 0;

    if (first + skipped > 0) {
        stores_take((struct cluster_step){DO_LINES, first + skipped - 1});
    }
    if (skipped > 0 && stores_happens(50)) {
        stores_take((struct cluster_step){DO_PASS});
    }
    draw_profile();
    profile.sets = 0;
    profile.lines = expect;
    const size_t steps = 2 + stores_below(ONE_OF(4, 10, 20) * (expect - first) + 8);

    draw_steps(MIN(steps, steps_max));
    if (!draw_has_room()) {
        return;
    }
    if (large > 0) {
        stores_take((struct cluster_step){DO_LINES, expect - 1});
        disturb_a_message();
        take_long_fault(large, world.level->file->lines[expect - 1].process);
    } else if (world.level->loses_and_duplicates) {
        stores_take((struct cluster_step){DO_LINES, expect - 1});
        take_last_losses(5);
    }
}

/* A run stirs the section of one line, and some others. The rest have a fast network. */
void stores_choose_for_file(void)
{
    const struct level_file *file = world.level->file;
    const unsigned focus = stores_below(file->count);

    for (unsigned first = 0, i = 0; i < file->count && draw_has_room(); i++) {
        if (file->lines[i].line.kind != LINE_EXPECT) {
            continue;
        }
        const bool has_focus = first <= focus && focus <= i;
        const bool may_stir = i > focus || world.run->count < CLUSTER_STEPS / 3; /* the focus needs room */

        if (first < i && has_focus) {
            stir_lines(first, i, CLUSTER_STEPS, large_budget());
        } else if (first < i && may_stir && stores_happens(30)) {
            stir_lines(first, i, CLUSTER_STEPS / 6, 0);
        }
        first = i + 1;
    }
}
