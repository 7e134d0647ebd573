/* Each possible step has a weight, and is drawn in proportion to it. Each run first draws its profile, such
 * as how eagerly the user types. So some runs are gentle, and others have just the mix that a rare mistake
 * needs. */
#include "lab/try/short/stores/stores_draw.h"

#define LAST_STEPS 10   /* a loop leaves room for one more turn, and for the steps after it */
#define DELAYS_MAX 3    /* in one turn */
#define FAST       1000 /* the weight of a message that arrives soon */
#define STUCK      1    /* that of one that hardly ever arrives */

struct profile profile;
static unsigned last_typist, last_receiver;

/* ---- the profile ---- */

unsigned draw_links(void)
{
    const unsigned percent = ONE_OF(20, 50);
    unsigned links = 0;

    for (unsigned link = 0; link < PROCESSES_MAX * PROCESSES_MAX; link++) {
        links |= stores_happens(percent) ? 1U << link : 0;
    }
    return links;
}

static bool is_sender(unsigned process)
{
    bool may_read = world.part->members[process].reads_sets || profile.types_at_followers;

    return may_read && is_running(process) && (profile.senders & 1U << process) != 0;
}

unsigned draw_sender(void)
{
    unsigned process = stores_below(world.count);

    for (unsigned i = 0; i < world.count && !is_sender(process); i++) {
        process = (process + 1) % world.count;
    }
    return process;
}

unsigned draw_budget(void)
{
    return ONE_OF(10, 10, 10, 30, 30, 100);
}

void draw_wait(unsigned budget)
{
    const unsigned longest_ms = LONGEST_FAULT / MS;
    const unsigned any_ms = stores_below(10000);

    stores_take((struct cluster_step){DO_PASS, ONE_OF(any_ms, longest_ms), .from = budget});
}

/* Paxos has a profile of its own, and the duels of stores_duel.c. */
static void vary_profile_of_part(void)
{
    if (stores_happens(20)) {
        profile.senders = 1U << draw_sender();
    }
    if (stores_happens(30)) {
        profile.slow_links = draw_links();
    }
    if (stores_happens(30)) {
        profile.length *= 3; /* for a protocol in which all nodes answer each command */
    }
    profile.replies = stores_happens(35);
    profile.waits = ONE_OF(0, 0, 0, 1);
}

void draw_profile(void)
{
    last_typist = last_receiver = NO_PROCESS;
    profile = (struct profile){.senders = EVERY_PROCESS};
    profile.sets = ONE_OF(1, 2, 2, 3, 3, 4, 5, 12);
    profile.length = 4 + stores_below(8 * profile.sets + 8);
    profile.kills = world.level->killed != 0 ? ONE_OF(0, 1, 1, 1, 2, 2, 3, 4) : 0;
    profile.typing = ONE_OF(50, 300, 1000);
    profile.timers = ONE_OF(5, 30, 200);
    profile.slow = ONE_OF(10, 50, 200);
    profile.slow_share = ONE_OF(0, 20, 50);
    profile.danger = ONE_OF(10, 20, 40);
    profile.types_at_followers = world.level->types_at_followers && stores_happens(25);
    if (world.level->loses_and_duplicates) {
        profile.losses = ONE_OF(0, 1, 1, 2, 4);
        profile.duplicates = ONE_OF(0, 10, 30);
        profile.drops = ONE_OF(0, 0, 15, 40);
    }
    if (world.level->kills_for_good) {
        profile.sets = ONE_OF(0, 1, 2, 4);
        profile.length = stores_below(5 * profile.sets + 4);
        profile.wait_ms = ONE_OF(0, 300, 1000);
    }
    if (world.part->is_paxos) {
        profile.sets = ONE_OF(1, 2, 2, 3, 5);
        profile.length = 8 + stores_below(25 * profile.sets);
        profile.losses = ONE_OF(0, 0, 1, 2);
        profile.typing = ONE_OF(30, 100, 500);
        profile.danger = ONE_OF(5, 10, 20);
    } else {
        vary_profile_of_part();
    }
}

/* ---- the weights of messages ---- */

/* Returns a bit for each node at which a message of Paxos arrives soon. Its mistakes show when a message
 * reaches a bare majority, or less. */
static unsigned draw_receivers(void)
{
    const unsigned all = (1U << PAXOS_NODES) - 1;
    unsigned one = 1U << stores_below(PAXOS_NODES);

    return ONE_OF(all & ~one, all & ~one, all & ~one, all & ~one, all & ~one, one, one, 0, all, all);
}

/* Weighs the copies of one message of Paxos, which begin at `first`. */
static void weigh_paxos_message(size_t first)
{
    const struct packet *message = &world.packets[first];
    bool is_answer = stores_has_kind(first, "promise refuse"); /* only its proposer needs it */
    bool is_prepare = stores_has_kind(first, "prepare");
    unsigned receivers = draw_receivers();

    if (is_answer) {
        receivers = stores_happens(90) ? 1U << message->cause : 0;
    } else if (is_prepare && __builtin_popcount(receivers) < 2) {
        receivers = draw_receivers(); /* an attempt without promises shows nothing */
    }
    for (size_t i = first; i < world.packet_count && world.packets[i].sending == message->sending; i++) {
        struct packet *copy = &world.packets[i];

        if (is_answer && copy->to != copy->cause) {
            copy->weight = STUCK;
        } else {
            copy->weight = (receivers & 1U << copy->to) != 0 ? FAST : profile.slow;
        }
    }
}

static void weigh_new_packets(void)
{
    for (size_t i = 0; i < world.packet_count; i++) {
        if (world.packets[i].weight == 0 && world.part->is_paxos) {
            weigh_paxos_message(i);
        } else if (world.packets[i].weight == 0) {
            const unsigned link = LINK_BIT(world.packets[i].from, world_receiver(&world.packets[i]));
            const bool is_slow = (profile.slow_links & link) != 0 || stores_happens(profile.slow_share);

            world.packets[i].weight = is_slow ? profile.slow : FAST;
        }
    }
}

/* ---- drawing a step ---- */

struct draw {
    unsigned total;
    struct cluster_step step;
    size_t packet; /* of a DO_RECEIVE */
};

/* Weighted reservoir sampling: the step replaces the earlier choice with the probability weight / total. */
static void offer(struct draw *draw, unsigned weight, struct cluster_step step, size_t packet)
{
    draw->total += weight;
    if (weight > 0 && stores_below(draw->total) < weight) {
        draw->step = step;
        draw->packet = packet;
    }
}

/* Offers a SET at this process. Prefers another process than the last one, because commands of two senders
 * are more likely to cause a disagreement. */
static void offer_typing(struct draw *draw, unsigned process)
{
    if (profile.sets > 0 && is_sender(process)) {
        unsigned weight = process == last_typist ? profile.typing / 4 : profile.typing;

        if (profile.replies && last_typist != NO_PROCESS) {
            weight = process == last_receiver && process != last_typist ? 2 * FAST : weight / 10;
        }
        offer(draw, weight, (struct cluster_step){DO_SET, profile.sets, .to = process}, 0);
    }
}

/* Returns false if nothing can happen. */
static bool draw_step(struct cluster_step *step)
{
    struct draw draw = {};

    weigh_new_packets();
    for (size_t i = 0; i < world.packet_count; i++) {
        if (world_is_offered(i)) {
            offer(&draw, world.packets[i].weight, (struct cluster_step){DO_RECEIVE}, i);
        }
    }
    for (unsigned process = 0; process < world.count; process++) {
        offer_typing(&draw, process);
        if (stores_can_run_timer(process) && world.packet_count < CROWD_OF_PACKETS) {
            offer(&draw, profile.timers, (struct cluster_step){DO_TIMER, .to = process}, 0);
        }
    }
    if (file_next_line() < profile.lines) {
        offer(&draw, profile.typing, (struct cluster_step){DO_LINES, file_next_line()}, 0);
    }
    if (profile.waits > 0) {
        offer(&draw, profile.slow, (struct cluster_step){DO_PASS}, 0);
    }
    if (profile.losses > 0 && world.packet_count > 0) {
        offer(&draw, profile.slow, (struct cluster_step){DO_LOSE}, 0);
    }
    if (profile.wait_ms > 0 && world_oldest_offered() == world.packet_count) {
        offer(&draw, profile.timers, (struct cluster_step){DO_WAIT, profile.wait_ms}, 0);
    }
    *step = draw.step.kind == DO_RECEIVE ? stores_arrival_of(draw.packet) : draw.step;
    if (step->kind == DO_RECEIVE && profile.duplicates > 0 && stores_happens(profile.duplicates)) {
        step->kind = DO_DUPLICATE;
    } else if (step->kind == DO_RECEIVE && profile.drops > 0 && stores_happens(profile.drops)) {
        step->kind = DO_DROP;
    }
    return draw.total > 0;
}

/* ---- taking a step ---- */

/* The slow messages stay in transit. */
static void take_wait(void)
{
    unsigned left = DELAYS_MAX;

    for (size_t i = 0; i < world.packet_count && left > 0; i++) {
        if (world.packets[i].weight != FAST && !world.packets[i].is_delayed && world_is_offered(i)) {
            struct cluster_step delay = stores_arrival_of(i);

            delay.kind = DO_DELAY;
            stores_take(delay);
            left--;
        }
    }
    draw_wait(draw_budget());
    profile.waits--;
}

static void take(struct cluster_step step)
{
    last_receiver = step.kind == DO_RECEIVE ? step.to : NO_PROCESS;
    if (step.kind == DO_PASS) {
        take_wait();
        return;
    }
    if (step.kind == DO_SET) {
        profile.sets--;
        last_typist = step.to;
    } else if (step.kind == DO_LOSE) {
        profile.losses--;
    }
    stores_take(step);
}

/* ---- kills ---- */

unsigned draw_victim(void)
{
    unsigned process = stores_below(world.count);

    while ((world.level->killed & 1U << process) == 0) {
        process = (process + 1) % world.count;
    }
    return process;
}

/* Counts a kill. In half of the cases it types a SET at the restarted process, before a message can remind
 * that of its earlier state. */
static void note_kill(unsigned process)
{
    profile.kills--;
    if (world.part->members[process].reads_sets && stores_happens(50)) {
        profile.sets++;
        take((struct cluster_step){DO_SET, SETS_MAX + profile.kills, .to = process});
    }
}

static unsigned draw_kill_point(void)
{
    if (stores_happens(30)) {
        return AFTER_FILE_CALL + ONE_OF(1, 1, 2, 3, 4, 5);
    }
    unsigned any = 1 + stores_below(8);
    return ONE_OF(1, 1, 2, 2, 2, 3, 4, any);
}

/* Takes a step, and sometimes kills its process within the step or just after it. The process then has new
 * state that it can forget. */
static void take_with_kills(struct cluster_step step)
{
    bool is_in_danger = profile.kills > 0 && stores_may_kill(step.to) && stores_happens(profile.danger);
    unsigned incarnations = world.processes[step.to].incarnations;
    bool dies_within = is_in_danger && stores_happens(50);

    if (dies_within) {
        stores_take((struct cluster_step){DO_SCHEDULE_KILL, draw_kill_point(), .to = step.to});
    }
    take(step);
    if (is_in_danger && !dies_within) {
        stores_take((struct cluster_step){DO_RESTART, .to = step.to});
    }
    if (world.processes[step.to].incarnations > incarnations) {
        note_kill(step.to);
    }
}

/* A level's file says which process dies next. The run decides only whether it dies within a step. */
static void take_in_file(struct cluster_step step)
{
    bool is_of_process = step.kind == DO_RECEIVE || step.kind == DO_TIMER;

    if (is_of_process && stores_may_kill(step.to) && stores_happens(40)) {
        stores_take((struct cluster_step){DO_SCHEDULE_KILL, draw_kill_point(), .to = step.to});
    }
    take(step);
}

/* ---- many steps ---- */

bool draw_has_room(void)
{
    return !recorder.failed && world.run->count + LAST_STEPS < CLUSTER_STEPS;
}

void draw_steps(size_t count)
{
    const size_t end = world.run->count + count;
    struct cluster_step step;

    while (draw_has_room() && world.run->count < end && draw_step(&step)) {
        if (world.level->file != nullptr) {
            take_in_file(step);
        } else {
            take_with_kills(step);
        }
    }
}
