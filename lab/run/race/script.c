#include "lab/run/race/script.h"

#define LOSS      0.5
#define SEEDS_MAX 10000 /* with five replicas, one seed in 32 is suitable */

static void start_write(struct race *race, enum race_write write)
{
    race->tracker.is_sent[write] = true;
    race->group->start_write(race, write);
}

/* Lets a write reach a replica, unless that is the leader, which has it already. */
static bool pass_write(struct race *race, const struct tracked_replica *replica, enum race_write write)
{
    bool is_leader = race->leader != nullptr && strcmp(replica->name, race->leader) == 0;

    return is_leader || race_pass_write(race, replica, race->tracker.sets[write]);
}

/* ---- two racing writes ---- */

/* Starts both writes. In a part that numbers them, the second waits until the first is in transit, and so
 * gets the higher number. In the other parts they start together, because a write that RabbitMQ has confirmed
 * is in all queues and cannot be overtaken. */
static bool start_two_writes(struct race *race)
{
    const struct tracked_replica *last = tracker_last_replica(&race->tracker);

    start_write(race, WRITE_FIRST);
    bool may_arrive = !race->plan->agrees || race_await_held(race, last, race->tracker.sets[WRITE_FIRST]);
    start_write(race, WRITE_SECOND);
    return may_arrive && race_await_answers(race);
}

static bool release_in_two_orders(struct race *race)
{
    const struct tracked_replica *last = tracker_last_replica(&race->tracker);

    for (const struct tracked_replica *replica = race->tracker.replicas; replica < last; replica++) {
        if (!pass_write(race, replica, WRITE_FIRST) || !pass_write(race, replica, WRITE_SECOND)) {
            return false;
        }
    }
    return pass_write(race, last, WRITE_SECOND) && pass_write(race, last, WRITE_FIRST);
}

bool script_race_with_holds(struct race *race)
{
    const struct race_set *sets = race->tracker.sets;
    struct faults_file holding = race_holding;

    if (race->plan->write_kind != nullptr) {
        holding.hold = race->plan->write_kind;
    }
    if (!race_change_network(race, holding)) {
        return false;
    }
    race->was_reversed = start_two_writes(race) && release_in_two_orders(race);
    /* A rule may wait for a token, or send a write to a single node. The lab cannot know its messages, so it
     * only delays one write at each replica, and lets all other messages flow. */
    if (!race->was_reversed && race->is_indirect) {
        race_swap_writes(race, tracker_last_replica(&race->tracker), sets[WRITE_FIRST].value,
                         sets[WRITE_SECOND].value);
        race->was_reversed = true;
    }
    if (!race_change_network(race, race_calm) || !race_await_answers(race)) {
        return false;
    }
    race_await_writes(race, race->step_ms);
    /* A typed write gets no answer. Only its arrival shows that there was a race. */
    return !race->plan->is_short || tracker_last_replica(&race->tracker)->steps > 0;
}

void script_race_freely(struct race *race)
{
    start_write(race, WRITE_FIRST);
    start_write(race, WRITE_SECOND);
    race_await_writes(race, race->step_ms);
}

/* ---- a lost packet ---- */

/* The lab does not drop a message itself. It sets NET_LOSS while that message travels, so the transport
 * decides what a lost packet means: a datagram is gone, and a stream sends it again. */

/* True if, with this seed, the sender's next message is lost only on its way to the last replica. */
static bool loses_only_at_last(const struct tracker *tracker, const char *sender, unsigned seed)
{
    const struct fault_settings settings = {.loss = LOSS, .seed = seed};
    const struct tracked_replica *last = tracker_last_replica(tracker);
    struct faults faults;

    for (const struct tracked_replica *replica = tracker->replicas; replica <= last; replica++) {
        faults_init(&faults, &settings, text_of(replica->name));
        if (faults_plan(&faults, text_of(sender)).lost != (replica == last)) {
            return false;
        }
    }
    return true;
}

/* Sends the third write with a seed under which the network loses it only at the last replica. That suffices
 * for a part's own rule, which sends one message for a write, and it adds the fewest lines to the output of
 * `docker compose up`. */
static bool lose_next_message(struct race *race, const char *sender)
{
    struct faults_file lossy = race_calm;

    lossy.loss = LOSS;
    do {
        lossy.seed++;
    } while (lossy.seed < SEEDS_MAX && !loses_only_at_last(&race->tracker, sender, lossy.seed));
    if (!race_change_network(race, lossy)) {
        return false;
    }
    start_write(race, WRITE_THIRD);
    return true;
}

/* Holds all messages, and loses the one with the third write at the last replica. That also works for a
 * user's rule, which may send any messages. */
static bool lose_held_message(struct race *race)
{
    const struct tracked_replica *last = tracker_last_replica(&race->tracker);
    const struct race_set third = race->tracker.sets[WRITE_THIRD];
    struct faults_file lossy = race_holding;

    if (!race_change_network(race, race_holding)) {
        return false;
    }
    start_write(race, WRITE_THIRD);
    if (race->is_indirect) {
        race_let_flow(race, last, third.value, nullptr);
    }
    for (const struct tracked_replica *replica = race->tracker.replicas; !race->is_indirect && replica < last;
         replica++) {
        if (!pass_write(race, replica, WRITE_THIRD)) {
            return false;
        }
    }
    lossy.loss = 1;
    if (!race_await_held(race, last, third) || !race_change_network(race, lossy)) {
        return false;
    }
    held_list_overtake_once(&race->held, last->name, third.key, third.value);
    while (!held_list_is_done(&race->held) && race_turn(race)) {
    }
    return held_list_is_done(&race->held) && race_change_network(race, race_calm);
}

/* ---- the third write ---- */

static bool start_third_write(struct race *race, enum run_experiment experiment, const char *sender)
{
    if (experiment == EXPERIMENT_LOSS) {
        return race->has_own_rule || race->hides_logs ? lose_held_message(race)
                                                      : lose_next_message(race, sender);
    }
    if (experiment == EXPERIMENT_CRASH && !race->group->remove_leader(race)) {
        return false;
    }
    start_write(race, WRITE_THIRD);
    return true;
}

bool script_send_third_write(struct race *race, enum run_experiment experiment, const char *sender)
{
    if (experiment == EXPERIMENT_RACE) {
        return true;
    }
    if (!start_third_write(race, experiment, sender)) {
        return false;
    }
    race_await_writes(race,
                      part_expects_third_write(race->plan, experiment) ? race->step_ms : RACE_IN_VAIN_MS);
    return true;
}
