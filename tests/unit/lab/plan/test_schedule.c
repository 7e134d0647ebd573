/* lab/plan/schedule and part_plan: valid and invalid values of --kill, --pause and --restart-after, and
 * the events that they produce. */
#include "lab/plan/part_plan.h"
#include "lab/plan/schedule.h"

#include "tests/unit/unit.h"

#include <stdio.h>
#include <string.h>

#define TEN_TIMES(text) text text text text text text text text text text
#define TOO_LONG        TEN_TIMES("a-long-name-")

static const char members[] = "node1, node2, node3, sequencer";

/* Compares the schedule with a description: "kill node2 at 5000, restart node2 at 8000". */
static void assert_events(const struct schedule *schedule, const char *wanted)
{
    char got[1000] = "";
    size_t length = 0;

    for (size_t i = 0; i < schedule->count; i++) {
        const struct schedule_event *event = &schedule->events[i];
        length += (size_t)snprintf(got + length, sizeof got - length, "%s%s %s at %u", i > 0 ? ", " : "",
                                   schedule_action_name(event->action), event->target, event->at_ms);
    }
    assert_text_equal(text_of(got), text_of(wanted));
}

static int complete(struct schedule *schedule, struct error *error)
{
    int code = schedule_complete(schedule, members, error);
    assert_int_equal(code, code == 0 ? 0 : error->code);
    return code;
}

static void a_time_is_a_number_with_s_or_ms(void **)
{
    static const struct {
        const char *text;
        uint32_t ms;
    } good[] = {{"5s", 5000}, {"0s", 0},      {"1.5s", 1500},  {"500ms", 500},
                {"0ms", 0},   {"0.0004s", 0}, {"2.25s", 2250}, {"86400s", SCHEDULE_LIMIT_MS}};
    static const char *const bad[] = {"",       "5",    "s",      "ms",
                                      "-1s",    "1 s",  "1m",     "5sx",
                                      "1e3s",   ".5s",  "1.2.3s", "0x5s",
                                      "86401s", "nans", "infs",   "99999999999999999999s"};
    struct error error;
    uint32_t ms = 7;

    for (size_t i = 0; i < COUNT_OF(good); i++) {
        if (schedule_read_time("restart-after", good[i].text, &ms, &error) != 0 || ms != good[i].ms) {
            fail_msg("%s is read as %u", good[i].text, ms);
        }
    }
    for (size_t i = 0; i < COUNT_OF(bad); i++) {
        if (schedule_read_time("restart-after", bad[i], &ms, &error) == 0) {
            fail_msg("\"%s\" is accepted", bad[i]);
        }
        assert_int_equal(error.code, ERROR_CONFIG);
        assert_non_null(strstr(error.text, "--restart-after"));
    }
}

static void events_are_sorted_by_time(void **)
{
    struct schedule schedule = {};
    struct error error;

    assert_int_equal(schedule_add_asked(&schedule, SCHEDULE_PAUSE, "node3@2s-4s", &error), 0);
    assert_int_equal(schedule_add_asked(&schedule, SCHEDULE_KILL, "node2@3s", &error), 0);
    assert_int_equal(schedule_add_asked(&schedule, SCHEDULE_KILL, "sequencer@500ms", &error), 0);
    assert_int_equal(schedule_add_restarts(&schedule, 1000, &error), 0);
    assert_int_equal(complete(&schedule, &error), 0);
    assert_events(
        &schedule,
        "kill sequencer at 500, restart sequencer at 1500, pause node3 at 2000, kill node2 at 3000, "
        "resume node3 at 4000, restart node2 at 4000");
}

static void a_start_without_a_unit_has_the_unit_of_its_end(void **)
{
    struct schedule schedule = {};
    struct error error;

    assert_int_equal(schedule_add_asked(&schedule, SCHEDULE_PAUSE, "node1@200-500ms", &error), 0);
    assert_int_equal(schedule_add_asked(&schedule, SCHEDULE_PAUSE, "node2@2-4s", &error), 0);
    assert_int_equal(schedule_add_asked(&schedule, SCHEDULE_PAUSE, "node3@300ms-1.5s", &error), 0);
    assert_int_equal(schedule_add_asked(&schedule, SCHEDULE_PAUSE, "node1@90000-95000ms", &error), 0);
    assert_int_equal(complete(&schedule, &error), 0);
    assert_events(&schedule,
                  "pause node1 at 200, pause node3 at 300, resume node1 at 500, resume node3 at 1500, "
                  "pause node2 at 2000, resume node2 at 4000, pause node1 at 90000, resume node1 at 95000");
}

static void malformed_kills_and_pauses_are_refused(void **)
{
    static const char *const kills[] = {"",           "node2",       "node2@",    "@5s",
                                        "node2@5",    "node2@5s-6s", "node2@x",   "node2@5s ",
                                        "node2 @5s@", "5s",          "node2@-5s", "" TOO_LONG "@5s"};
    static const char *const pauses[] = {"node2",       "node2@5",        "node2@5s-",       "node2@-5s",
                                         "node2@4s-2s", "node2@2s-2s",    "node2@2s-4",      "node2@2-4",
                                         "@2s-4s",      "node2@2s-4s-6s", "node2@500ms-0.2s"};
    struct schedule schedule = {};
    struct error error;

    for (size_t i = 0; i < COUNT_OF(kills); i++) {
        if (schedule_add_asked(&schedule, SCHEDULE_KILL, kills[i], &error) == 0) {
            fail_msg("--kill \"%s\" is accepted", kills[i]);
        }
        assert_non_null(strstr(error.text, "--kill"));
    }

    for (size_t i = 0; i < COUNT_OF(pauses); i++) {
        if (schedule_add_asked(&schedule, SCHEDULE_PAUSE, pauses[i], &error) == 0) {
            fail_msg("--pause \"%s\" is accepted", pauses[i]);
        }
        assert_non_null(strstr(error.text, "--pause"));
    }
    assert_int_equal(schedule.count, 0);
}

static void an_unknown_target_is_refused_with_the_list_of_members(void **)
{
    struct schedule schedule = {};
    struct error error;

    assert_int_equal(schedule_add_asked(&schedule, SCHEDULE_KILL, "node4@1s", &error), 0);
    assert_int_equal(complete(&schedule, &error), ERROR_CONFIG);
    assert_non_null(strstr(error.text, "node4"));
    assert_non_null(strstr(error.text, "node1, node2, node3, sequencer"));
}

/* Builds and checks a schedule from the values of --kill, --pause and --restart-after. */
static int check(const char *const *kills, const char *const *pauses, const char *restart_after,
                 struct error *error)
{
    struct schedule schedule = {};
    uint32_t after_ms;

    for (; *kills != nullptr; kills++) {
        assert_int_equal(schedule_add_asked(&schedule, SCHEDULE_KILL, *kills, error), 0);
    }
    for (; *pauses != nullptr; pauses++) {
        assert_int_equal(schedule_add_asked(&schedule, SCHEDULE_PAUSE, *pauses, error), 0);
    }
    if (restart_after != nullptr) {
        assert_int_equal(schedule_read_time("restart-after", restart_after, &after_ms, error), 0);
        assert_int_equal(schedule_add_restarts(&schedule, after_ms, error), 0);
    }
    return complete(&schedule, error);
}

#define LIST(...) ((const char *const[]){__VA_ARGS__, nullptr})
#define NOTHING   ((const char *const[]){nullptr})

static void a_dead_or_paused_member_cannot_be_killed_or_paused(void **)
{
    struct error error;

    assert_int_equal(check(LIST("node1@1s", "node1@2s"), NOTHING, nullptr, &error), ERROR_CONFIG);
    assert_non_null(strstr(error.text, "node1"));
    assert_non_null(strstr(error.text, "down"));
    assert_int_equal(check(LIST("node1@1s", "node1@2s"), NOTHING, "500ms", &error), 0);
    assert_int_equal(check(LIST("node1@1s", "node1@2s"), NOTHING, "1500ms", &error), ERROR_CONFIG);

    assert_int_equal(check(LIST("node1@1s"), LIST("node1@2s-3s"), nullptr, &error), ERROR_CONFIG);
    assert_int_equal(check(LIST("node1@1s"), LIST("node1@2s-3s"), "500ms", &error), 0);
    assert_int_equal(check(LIST("node1@2500ms"), LIST("node1@2s-3s"), nullptr, &error), ERROR_CONFIG);

    assert_int_equal(check(NOTHING, LIST("node1@1s-3s", "node1@2s-4s"), nullptr, &error), ERROR_CONFIG);
    assert_non_null(strstr(error.text, "paused"));
    assert_int_equal(check(NOTHING, LIST("node1@1s-2s", "node1@2s-4s"), nullptr, &error), 0);

    assert_int_equal(check(LIST("node1@1s"), NOTHING, "0s", &error), 0);
}

static void the_number_of_events_is_bounded(void **)
{
    struct schedule schedule = {};
    struct error error;

    for (unsigned i = 0; i < SCHEDULE_EVENTS_MAX; i++) {
        assert_int_equal(schedule_add_asked(&schedule, SCHEDULE_KILL, "node1@1s", &error), 0);
    }
    assert_int_equal(schedule_add_asked(&schedule, SCHEDULE_KILL, "node1@1s", &error), ERROR_CONFIG);
    assert_int_equal(schedule_add_restarts(&schedule, 1, &error), ERROR_CONFIG);
}

static void partitions_must_not_overlap(void **)
{
    static const char *const bad[] = {"node1,node9@1s-2s", "@1s-2s", "node1@2s-1s", "node1@1"};
    struct schedule schedule = {};
    struct error error;

    assert_int_equal(schedule_add_asked(&schedule, SCHEDULE_PARTITION, "node1,sequencer@2s-3s", &error), 0);
    assert_int_equal(schedule_add_asked(&schedule, SCHEDULE_PARTITION, "node2@3s-4s", &error), 0);
    /* A partition does not depend on the state of its members. */
    assert_int_equal(schedule_add_asked(&schedule, SCHEDULE_KILL, "node2@2500ms", &error), 0);
    assert_int_equal(complete(&schedule, &error), 0);
    assert_events(&schedule, "partition node1,sequencer at 2000, kill node2 at 2500, "
                             "heal node1,sequencer at 3000, partition node2 at 3000, heal node2 at 4000");
    assert_int_equal(schedule_add_asked(&schedule, SCHEDULE_PARTITION, "node3@3500ms-5s", &error), 0);
    assert_int_equal(complete(&schedule, &error), ERROR_CONFIG);
    assert_non_null(strstr(error.text, "the network is already partitioned at that time"));

    for (size_t i = 0; i < COUNT_OF(bad); i++) {
        struct schedule fresh = {};
        int code = schedule_add_asked(&fresh, SCHEDULE_PARTITION, bad[i], &error);
        if (code == 0) {
            code = complete(&fresh, &error);
        }
        assert_int_equal(code, ERROR_CONFIG);
    }
}

static void an_event_with_a_duration_ends_after_it(void **)
{
    struct schedule schedule = {};
    struct error error;

    assert_int_equal(schedule_add_asked(&schedule, SCHEDULE_PAUSE, "node1@1s-2s", &error), 0);
    assert_int_equal(schedule_add_ends(&schedule, 0, &error), 0);
    assert_int_equal(schedule_add_asked(&schedule, SCHEDULE_PAUSE, "node2@3s", &error), 0);
    assert_int_equal(schedule_add_asked(&schedule, SCHEDULE_PARTITION, "node3@4s", &error), 0);
    assert_int_equal(schedule_add_ends(&schedule, 0, &error), ERROR_CONFIG);
    assert_non_null(strstr(error.text, "--for"));
    assert_int_equal(schedule_add_ends(&schedule, 1500, &error), 0);
    assert_int_equal(complete(&schedule, &error), 0);
    assert_events(&schedule, "pause node1 at 1000, resume node1 at 2000, pause node2 at 3000, "
                             "partition node3 at 4000, resume node2 at 4500, heal node3 at 5500");
}

static void events_of_the_same_target_are_recognised(void **)
{
    const struct schedule_event kill = {.action = SCHEDULE_KILL, .target = "node1"};
    const struct schedule_event restart = {.action = SCHEDULE_RESTART, .target = "node1"};
    const struct schedule_event pause = {.action = SCHEDULE_PAUSE, .target = "node2"};
    const struct schedule_event cut = {.action = SCHEDULE_PARTITION, .target = "node1"};
    const struct schedule_event heal = {.action = SCHEDULE_HEAL, .target = "node2,node3"};

    assert_true(schedule_concern_same(&kill, &restart));
    assert_false(schedule_concern_same(&kill, &pause));
    assert_false(schedule_concern_same(&kill, &cut));
    assert_false(schedule_concern_same(&cut, &kill));
    /* All partitions concern the one network. */
    assert_true(schedule_concern_same(&cut, &heal));
}

static void leader_and_broker_are_resolved_for_each_part(void **)
{
    struct schedule schedule = {};
    struct error error;

    assert_int_equal(schedule_add_asked(&schedule, SCHEDULE_KILL, "leader@1s", &error), 0);
    assert_int_equal(schedule_add_asked(&schedule, SCHEDULE_KILL, "broker@2s", &error), 0);
    struct schedule copy = schedule;
    const unsigned counts[MEMBER_KINDS] = {[MEMBER_NODE] = 3, [MEMBER_PROPOSER] = 2, [MEMBER_ACCEPTOR] = 3};
    assert_int_equal(part_plan_complete(part_plan_find("parte3"), counts, 1, &copy, &error), ERROR_CONFIG);

    copy = schedule;
    assert_int_equal(part_plan_complete(part_plan_find("parte4"), counts, 1, &copy, &error), 0);
    assert_events(&copy, "kill node1 at 1000, kill broker at 2000");

    copy = schedule;
    assert_int_equal(part_plan_complete(part_plan_find("parte4"), counts, 3, &copy, &error), 0);
    assert_events(&copy, "kill node1 at 1000, kill broker1 at 2000");

    copy = schedule;
    assert_int_equal(part_plan_complete(part_plan_find("parte4"), counts, 0, &copy, &error), ERROR_CONFIG);
    assert_non_null(strstr(error.text, "AMQP_URL"));

    copy = schedule;
    assert_int_equal(part_plan_complete(part_plan_find("paxos"), counts, 0, &copy, &error), ERROR_CONFIG);
    assert_non_null(strstr(error.text, "proposer-1, proposer-2, acceptor-1, acceptor-2, acceptor-3, leader"));
    copy.count = 1; /* the leader is looked up when the event happens */
    assert_int_equal(part_plan_complete(part_plan_find("paxos"), counts, 0, &copy, &error), 0);
    assert_events(&copy, "kill leader at 1000");

    assert_null(part_plan_find("parte9"));
    assert_int_equal(part_plan_broker("broker"), 1);
    assert_int_equal(part_plan_broker("broker3"), 3);
    assert_int_equal(part_plan_broker("node3"), 0);
}

UNIT_MAIN(cmocka_unit_test(a_time_is_a_number_with_s_or_ms), cmocka_unit_test(events_are_sorted_by_time),
          cmocka_unit_test(a_start_without_a_unit_has_the_unit_of_its_end),
          cmocka_unit_test(malformed_kills_and_pauses_are_refused),
          cmocka_unit_test(an_unknown_target_is_refused_with_the_list_of_members),
          cmocka_unit_test(a_dead_or_paused_member_cannot_be_killed_or_paused),
          cmocka_unit_test(the_number_of_events_is_bounded), cmocka_unit_test(partitions_must_not_overlap),
          cmocka_unit_test(an_event_with_a_duration_ends_after_it),
          cmocka_unit_test(events_of_the_same_target_are_recognised),
          cmocka_unit_test(leader_and_broker_are_resolved_for_each_part))
