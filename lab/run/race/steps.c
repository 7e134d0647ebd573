#include "lab/run/race/steps.h"

#include "common/memory.h"

#include <stdlib.h>
#include <sys/param.h>

#define NOTICE_MS 3000 /* the wait for new settings; members look at the faults file every 100 ms */

const struct faults_file race_calm = {.hold = "", .partition = "", .is_calm = true};
const struct faults_file race_holding = {.hold = "all", .partition = "", .is_calm = true};

void race_add_member(struct race *race, const char *name)
{
    *memory_add(race->members, race->member_count, race->member_capacity) = (struct race_member){name};
}

void race_free(struct race *race)
{
    tracker_free(&race->tracker);
    held_list_free(&race->held);
    free(race->members);
}

/* ---- following the logs ---- */

static void observe_rule(struct race *race, const struct json_object *line)
{
    bool is_trigger = text_is(json_object_text(line, "event"), "trigger");
    bool keeps_command = is_trigger && text_is(json_object_text(line, "reason"), "submit");

    race->uses_timer |= is_trigger && text_is(json_object_text(line, "reason"), "timer");
    if (race->plan->agrees) {
        return;
    }
    race->is_indirect |= keeps_command || json_object_text(line, "receiver_id").length > 0;

    /* A stamp, a forwarded command or a hold-back shows an edit: the original rules of parts 1 and 2 use
     * none. */
    bool is_stamped = json_object_text(line, "stamp").length > 0;
    bool is_forwarded = json_object_text(line, "forwarder_id").length > 0;
    bool is_held = text_is(json_object_text(line, "event"), "hold");
    race->has_own_rule |= race->is_indirect || race->uses_timer || is_stamped || is_forwarded || is_held;
}

void race_read_log_line(struct race *race, const struct json_object *line)
{
    bool has_settings = text_is(json_object_text(line, "fault"), "settings");

    for (size_t i = 0; has_settings && i < race->member_count; i++) {
        if (text_is(json_object_text(line, "node"), race->members[i].name)) {
            race->members[i].is_unaware = false;
        }
    }
    observe_rule(race, line);
    held_list_read(&race->held, line);
    tracker_add(&race->tracker, line);
}

/* ---- waiting ---- */

void race_begin_step(struct race *race, uint64_t limit_ms)
{
    race->stopwatch = stopwatch_start(race->now_ms);
    race->limit_ms = limit_ms;
}

static void write_faults(struct race *race)
{
    race->network.next = buffer_string(&race->held.orders);
    race->held.has_new_orders = false;
    race->group->write_faults(race);
}

bool race_turn(struct race *race)
{
    if (race->held.has_new_orders) {
        write_faults(race);
    }
    bool goes_on = race->group->turn(race);
    stopwatch_update(&race->stopwatch, race->now_ms, race->is_stalled);
    race->was_too_slow |= stopwatch_elapsed_ms(&race->stopwatch) > STOPWATCH_LIMIT_MS;
    return goes_on && !stopwatch_has_reached(&race->stopwatch, race->limit_ms);
}

/* True if the awaited message or answer may depend on other messages that the lab holds. */
static bool may_be_blocked(const struct race *race)
{
    return race->is_indirect && race->network.hold != nullptr && race->network.hold[0] != '\0';
}

bool race_await_answers(struct race *race)
{
    race_begin_step(race, race->step_ms);
    while (race->group->awaits_answer(race) && !may_be_blocked(race) && race_turn(race)) {
    }
    return !race->group->awaits_answer(race);
}

bool race_await_writes(struct race *race, uint64_t limit_ms)
{
    race_begin_step(race, limit_ms);
    while (!tracker_is_final(&race->tracker) && race_turn(race)) {
    }
    return tracker_is_final(&race->tracker);
}

/* ---- the network ---- */

void race_expect_change(struct race *race)
{
    for (size_t i = 0; i < race->member_count; i++) {
        race->members[i].is_unaware = true;
    }
}

bool race_all_are_aware(const struct race *race)
{
    for (size_t i = 0; i < race->member_count; i++) {
        if (race->members[i].is_unaware) {
            return false;
        }
    }
    return true;
}

bool race_change_network(struct race *race, struct faults_file network)
{
    race_expect_change(race);
    race->network = network;
    write_faults(race);
    race_begin_step(race, NOTICE_MS);
    while (!race_all_are_aware(race) && race_turn(race)) {
    }
    return race_all_are_aware(race);
}

bool race_await_held(struct race *race, const struct tracked_replica *replica, struct race_set set)
{
    race_begin_step(race, race->step_ms);
    while (held_list_count(&race->held, replica->name, set.key, set.value) < race->copies) {
        if (may_be_blocked(race) || !race_turn(race)) {
            return false;
        }
    }
    return true;
}

/* In Parte 4 and Paxos the leader sends all writes, so this one must overtake the earlier ones of its
 * sender. */
bool race_pass_write(struct race *race, const struct tracked_replica *replica, struct race_set set)
{
    if (!race_await_held(race, replica, set)) {
        return false;
    }
    if (race->plan->first_takes_sets || part_is_paxos(race->plan)) {
        held_list_overtake(&race->held, replica->name, set.key, set.value);
    } else {
        held_list_release(&race->held, replica->name, set.key, set.value);
    }
    unsigned steps_before = replica->steps;
    while (!held_list_is_done(&race->held) || replica->steps == steps_before) {
        if (!race_turn(race)) {
            return false;
        }
    }
    return true;
}

void race_let_flow(struct race *race, const struct tracked_replica *there, const char *late_there,
                   const char *late_elsewhere)
{
    const struct tracked_replica *last = tracker_last_replica(&race->tracker);
    double news_ms = 0;

    race_begin_step(race, race->step_ms);
    while (race->stopwatch.counted_ms < MIN(news_ms + RACE_SILENCE_MS, RACE_FLOW_MS) && race_turn(race)) {
        for (const struct tracked_replica *replica = race->tracker.replicas; replica <= last; replica++) {
            held_list_release_others(&race->held, replica->name,
                                     replica == there ? late_there : late_elsewhere);
        }
        if (!held_list_is_done(&race->held)) {
            news_ms = race->stopwatch.counted_ms;
        }
    }
}

void race_swap_writes(struct race *race, const struct tracked_replica *there, const char *first,
                      const char *second)
{
    race_let_flow(race, there, first, second);
    race_let_flow(race, there, first, nullptr);
}
