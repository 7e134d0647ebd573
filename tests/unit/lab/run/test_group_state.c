/* lab/run/group_state: the lab follows a member's state in its log, in any order of the fields. */
#include "lab/run/group.h"
#include "tests/unit/unit.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Returns the state of a member that has logged these lines. */
static struct member state_after(const char *lines)
{
    static const struct run_options options;
    struct group group = {.options = &options, .count = 1};
    struct member member = {.group = &group, .log_path = "/tmp/ordem-state-XXXXXX"};
    int file = mkstemp(member.log_path);

    assert_int_equal(write(file, lines, strlen(lines)), strlen(lines));
    close(file);
    group.members = &member;
    group_read_logs(&group);
    unlink(member.log_path);
    member.group = nullptr;
    return member;
}

static void a_snapshot_counts_wherever_its_number_stands(void **)
{
    assert_int_equal(state_after("{\"event\":\"recover\",\"installed_seq\":7}\n").seq, 7);
    assert_int_equal(state_after("{\"event\":\"recover\",\"instance\":2,\"installed_seq\":7}\n").seq, 7);
}

static void a_field_of_a_stored_value_is_no_field_of_the_line(void **)
{
    assert_int_equal(state_after("{\"event\":\"deliver\",\"value\":{\"seq\":99},\"seq\":3}\n").seq, 3);
}

static void only_a_won_election_makes_a_leader(void **)
{
    assert_int_equal(state_after("{\"epoch\":4,\"state\":\"leads\",\"event\":\"elect\"}\n").leads_in, 4);
    assert_int_equal(state_after("{\"event\":\"elect\",\"proposer_id\":1,\"epoch\":4}\n").leads_in, 4);
    assert_int_equal(state_after("{\"event\":\"elect\",\"epoch\":4,\"state\":\"follows\"}\n").leads_in, 0);
}

#define FLOOD_DELIVERIES 10000

static void reading_ends_at_a_flood(void **)
{
    static const struct run_options options = {.is_short = true};
    static struct run_host host;
    struct group group = {.host = &host, .options = &options, .count = 2};
    struct member flooder = {.group = &group, .log_path = "/tmp/ordem-state-XXXXXX"};
    struct member *members = test_calloc(group.count, sizeof *members);
    FILE *log = fdopen(mkstemp(flooder.log_path), "w");

    for (int i = 0; i < FLOOD_DELIVERIES; i++) {
        fputs("{\"event\":\"deliver\",\"message_uuid\":\"a\"}\n", log);
    }
    fclose(log);
    members[0] = members[1] = flooder;
    group.members = members;
    group_read_logs(&group);
    unlink(flooder.log_path);
    assert_non_null(strstr(host.error.words, "does not become quiet"));
    assert_true(members[0].deliveries < FLOOD_DELIVERIES);
    assert_int_equal(members[1].deliveries, 0);
    test_free(members);
}

UNIT_MAIN(cmocka_unit_test(a_snapshot_counts_wherever_its_number_stands),
          cmocka_unit_test(a_field_of_a_stored_value_is_no_field_of_the_line),
          cmocka_unit_test(only_a_won_election_makes_a_leader), cmocka_unit_test(reading_ends_at_a_flood))
