/* The judge of the chat: a good run holds, and each kind of violation is found and explained. */
#include "tests/sim/judge/made_expect.h"
#include "tests/unit/unit.h"

static const struct made_command hello = {1, "client1", "geral", "hello", 1};
static const struct made_command again = {2, "client1", "geral", "again", 2};
static const struct made_command other = {3, "client2", "geral", "other", 2};

static const char *const servers[] = {"server1", "server2", "server3"};

/* Starts three servers and a listener. server1 leads, in epoch 65. */
static void begin(struct made_logs *made)
{
    made_begin(made);
    for (size_t i = 0; i < COUNT_OF(servers); i++) {
        made_start(made, servers[i], "parte5", "server");
    }
    made_start(made, "listener1", "parte5", "listener");

    /* An epoch begins with a change of the server itself. */
    made->epoch = 65;
    made_line(made, "server1", "elect", ",\"state\":\"leads\",\"epoch\":65");
    for (size_t i = 0; i < COUNT_OF(servers); i++) {
        made_line(made, servers[i], "deliver", ",\"seq\":1,\"epoch\":65");
    }
}

static void stop_all(struct made_logs *made)
{
    made_wait_ms(made, 1000);
    made_line(made, "server1", "stop", "%s", "");
    made_line(made, "server2", "stop", "%s", "");
    made_line(made, "server3", "stop", "%s", "");
}

static void reply(struct made_logs *made, const char *server, const struct made_command *command)
{
    made_line(
        made, server, "reply",
        ",\"message_uuid\":\"00000000-0000-4000-8000-%012u\",\"status\":\"ok\",\"seq\":%lld,\"epoch\":%lld",
        command->number, (long long)command->seq, (long long)made->epoch);
}

/* The primary accepts the write. */
static void accept_write(struct made_logs *made, const char *server, const struct made_command *command)
{
    made_send(made, server, command);
    made_deliver(made, server, command);
}

/* A client requests the write, server1 accepts it, the others store it, and the client gets OK. */
static void publish(struct made_logs *made, const struct made_command *command)
{
    made_invoke(made, command->sender, command);
    accept_write(made, "server1", command);
    made_deliver(made, "server2", command);
    made_deliver(made, "server3", command);
    reply(made, "server1", command);
    made_complete(made, command->sender, command, "ok", nullptr);
}

static void message_line(struct made_logs *made, const char *node, const char *event, const char *id,
                         int clock)
{
    made_line(made, node, event, ",\"message_id\":\"%s\",\"service\":\"publish\",\"clock\":%d", id, clock);
}

static void clock_line(struct made_logs *made, const char *node, const char *state, int round,
                       const char *rest)
{
    made_line(made, node, "clock", ",\"state\":\"%s\",\"epoch\":65,\"round\":%d%s", state, round, rest);
}

/* ---- correct runs ---- */

static void a_good_run_holds(void **)
{
    struct made_logs made;

    begin(&made);
    message_line(&made, "server1", "send", "a", 3);
    message_line(&made, "server2", "receive", "a", 4);
    publish(&made, &hello);
    publish(&made, &again);
    made_deliver(&made, "listener1", &hello);
    made_deliver(&made, "listener1", &again);
    clock_line(&made, "server1", "corrected", 1, ",\"after_ms\":-3");
    clock_line(&made, "server2", "corrected", 1, ",\"after_ms\":2");
    clock_line(&made, "server1", "round", 1, ",\"skew_ms\":300,\"bound_ms\":5");
    stop_all(&made);
    made_expect_all(&made, OUTCOME_HOLDS);
    assert_int_equal(made.judgement.nodes, 3);
    assert_int_equal(made.judgement.agreement_count, 1);

    for (enum guarantee g = made.judgement.first; g < made.judgement.end; g++) {
        assert_false(made.judgement.verdicts[g].not_applicable);
    }
    made_end(&made);
}

static void without_deliveries_of_servers_all_verdicts_are_unknown(void **)
{
    struct made_logs made;

    begin(&made);
    made_call(&made, "client1", &hello, "ok", nullptr);
    stop_all(&made);
    made_expect_all(&made, OUTCOME_UNKNOWN);
    made_end(&made);
}

/* ---- nothing acknowledged is lost ---- */

static void acknowledgements_need_a_clients_log(void **)
{
    struct made_logs made;

    begin(&made);
    accept_write(&made, "server1", &hello);
    made_deliver(&made, "server2", &hello);
    made_deliver(&made, "server3", &hello);
    stop_all(&made);
    made_expect(&made, GUARANTEE_EQUAL, OUTCOME_HOLDS);
    assert_true(made.judgement.verdicts[GUARANTEE_KEPT].not_applicable);
    made_end(&made);
}

/* server3 stops without a write that the others have. */
static void expect_of_server_behind(const char *partition, enum outcome outcome)
{
    struct made_logs made;

    begin(&made);
    made_line(&made, "server3", "fault", ",\"fault\":\"settings\",\"partition\":\"%s\"", partition);
    made_invoke(&made, "client1", &hello);
    accept_write(&made, "server1", &hello);
    made_deliver(&made, "server2", &hello);
    made_complete(&made, "client1", &hello, "ok", nullptr);
    stop_all(&made);
    made_expect(&made, GUARANTEE_KEPT, outcome);
    made_expect(&made, GUARANTEE_EQUAL, outcome);
    made_end(&made);
}

static void a_server_that_stops_behind_a_partition_has_lost_nothing(void **)
{
    expect_of_server_behind("server3|server1,server2", OUTCOME_UNKNOWN);
    expect_of_server_behind("", OUTCOME_VIOLATED);
    expect_of_server_behind("server1|server2,server3", OUTCOME_UNKNOWN); /* its primary is cut off */
    expect_of_server_behind("server2|server1,server3", OUTCOME_VIOLATED);
}

/* The old primary acknowledges a write behind a partition that lasts to the end. */
static void servers_of_a_later_epoch_never_copy_a_write_of_an_earlier_one(void **)
{
    struct made_logs made;

    begin(&made);
    for (size_t i = 0; i < COUNT_OF(servers); i++) {
        made_line(&made, servers[i], "fault", ",\"fault\":\"settings\",\"partition\":\"%s\"",
                  "server1|server2,server3");
    }
    made_invoke(&made, "client1", &again);
    accept_write(&made, "server1", &again);
    made_complete(&made, "client1", &again, "ok", nullptr);
    made.epoch = 130;
    made_invoke(&made, "client2", &other);
    accept_write(&made, "server2", &other);
    made_deliver(&made, "server3", &other);
    made_complete(&made, "client2", &other, "ok", nullptr);
    stop_all(&made);
    made_expect_violated(&made, GUARANTEE_KEPT, "but server2 ends without it");
    made_end(&made);
}

/* server1 stores a write alone. The others begin a later epoch, in which another write gets its seq. */
static void an_old_primary_may_still_drop_a_write_while_the_group_runs(void **)
{
    struct made_logs made;

    begin(&made);
    made_invoke(&made, "client1", &again);
    accept_write(&made, "server1", &again);
    made.epoch = 130;
    accept_write(&made, "server2", &other);
    made_deliver(&made, "server3", &other);
    made_expect(&made, GUARANTEE_EQUAL, OUTCOME_UNKNOWN);

    made_deliver(&made, "server1", &other); /* it follows the new primary, but has dropped nothing */
    made_expect(&made, GUARANTEE_EQUAL, OUTCOME_VIOLATED);
    made_end(&made);
}

static void a_write_on_the_disks_of_killed_servers_is_lost_only_in_a_later_epoch(void **)
{
    struct made_logs made;

    begin(&made);
    made_invoke(&made, "client1", &again);
    accept_write(&made, "server1", &again);
    made_deliver(&made, "server2", &again);
    made_complete(&made, "client1", &again, "ok", nullptr);
    made_lab(&made, "kill", "server1");
    made_lab(&made, "kill", "server2");
    made_wait_ms(&made, 1000);
    made_line(&made, "server3", "elect", ",\"state\":\"waits\"");
    made_expect(&made, GUARANTEE_KEPT, OUTCOME_UNKNOWN);

    made_line(&made, "server3", "elect", ",\"state\":\"leads\",\"epoch\":195");
    made_expect_violated(&made, GUARANTEE_KEPT, "server3 ends without it");
    made_end(&made);
}

static void an_acknowledged_write_that_no_server_logged_is_lost(void **)
{
    struct made_logs made;

    begin(&made);
    publish(&made, &hello);
    made_call(&made, "client1", &again, "ok", nullptr);
    stop_all(&made);
    made_expect_violated(&made, GUARANTEE_KEPT, "no server logged the write");
    made_expect(&made, GUARANTEE_EQUAL, OUTCOME_HOLDS);
    made_end(&made);
}

/* server1 drops the write that only it had accepted, and copies the others' changes. */
static void an_acknowledged_write_that_a_server_drops_is_lost(void **)
{
    struct made_logs made;

    begin(&made);
    made_invoke(&made, "client1", &hello);
    accept_write(&made, "server1", &hello);
    made_complete(&made, "client1", &hello, "ok", nullptr);
    made_line(&made, "server1", "recover", ",\"reason\":\"forget\"");
    for (size_t i = 0; i < COUNT_OF(servers); i++) {
        made_deliver(&made, servers[i], &other);
    }
    stop_all(&made);
    made_expect_violated(&made, GUARANTEE_KEPT, "dropped it");
    made_expect(&made, GUARANTEE_EQUAL, OUTCOME_HOLDS);
    made_end(&made);
}

static void the_reply_of_a_server_counts_for_a_client_without_a_log(void **)
{
    struct made_logs made;

    begin(&made);
    publish(&made, &hello);
    accept_write(&made, "server1", &other);
    reply(&made, "server1", &other);
    reply(&made, "server1", &other); /* to a retry */
    stop_all(&made);
    made_expect_violated(&made, GUARANTEE_KEPT, "server1 answered OK");
    assert_int_equal(made.judgement.verdicts[GUARANTEE_KEPT].count, 1);
    made_end(&made);
}

/* The disks are older than the logs. Only server1 lacks `again`, and copies it. */
static void begin_with_old_disks(struct made_logs *made)
{
    begin(made);
    for (size_t i = 0; i < COUNT_OF(servers); i++) {
        made_line(made, servers[i], "recover", ",\"seq\":%d", i == 0 ? 1 : 2);
    }
    made_deliver(made, "server1", &again);
}

static void servers_with_old_disks_are_compared_by_seq(void **)
{
    const struct made_command later = {4, "client1", "geral", "later", 3};
    struct made_logs made;

    begin_with_old_disks(&made);
    publish(&made, &later);
    stop_all(&made);
    made_expect(&made, GUARANTEE_EQUAL, OUTCOME_HOLDS);
    made_expect(&made, GUARANTEE_KEPT, OUTCOME_HOLDS);
    made_end(&made);

    begin_with_old_disks(&made);
    made_deliver(&made, "server2", &later);
    stop_all(&made);
    made_expect_violated(&made, GUARANTEE_EQUAL, "as number 3");
    made_end(&made);
}

static void a_write_that_is_older_than_a_log_is_unknown(void **)
{
    struct made_logs made;

    begin_with_old_disks(&made);
    made_call(&made, "client1", &again, "ok", nullptr);
    stop_all(&made);
    made_expect(&made, GUARANTEE_EQUAL, OUTCOME_UNKNOWN);
    made_expect(&made, GUARANTEE_KEPT, OUTCOME_UNKNOWN);
    made_end(&made);
}

/* A crash loses a change that was logged, but not yet on the disk. */
static void a_crash_loses_an_unflushed_write(void **)
{
    struct made_logs made;

    begin(&made);
    publish(&made, &hello);
    publish(&made, &again);
    made_lab(&made, "kill", "server3");
    made_start(&made, "server3", "parte5", "server");
    made_line(&made, "server3", "recover", ",\"seq\":1,\"epoch\":65");
    stop_all(&made);
    made_expect_violated(&made, GUARANTEE_KEPT, "server3 ends without it");
    made_expect_violated(&made, GUARANTEE_EQUAL, "server3 has no change");
    made_end(&made);
}

/* server3 is killed while it writes `again`. At its restart it repairs a file, and logs a sentence on that.
 */
static void restart_with_a_repair(struct made_logs *made)
{
    begin(made);
    publish(made, &hello);
    publish(made, &again);
    made_lab(made, "kill", "server3");
    made_start(made, "server3", "parte5", "server");
    made_line(made, "server3", "recover", ",\"message\":\"users.json: the last line is truncated\"");
    made_line(made, "server3", "recover", ",\"seq\":1,\"epoch\":65");
}

static void the_repair_of_a_file_drops_no_earlier_write(void **)
{
    struct made_logs made;

    restart_with_a_repair(&made);
    made_deliver(&made, "server3", &again);
    stop_all(&made);
    made_expect(&made, GUARANTEE_KEPT, OUTCOME_HOLDS);
    made_expect(&made, GUARANTEE_EQUAL, OUTCOME_HOLDS);
    made_end(&made);

    restart_with_a_repair(&made); /* server3 never copies `again` */
    stop_all(&made);
    made_expect_violated(&made, GUARANTEE_KEPT, "server3 ends without it");
    assert_int_equal(made.judgement.verdicts[GUARANTEE_KEPT].count, 1);
    made_end(&made);
}

static void a_server_that_is_down_in_the_end_may_lack_writes(void **)
{
    struct made_logs made;

    for (int is_killed = 0; is_killed < 2; is_killed++) {
        begin(&made);
        if (is_killed) {
            made_lab(&made, "kill", "server3");
        } else {
            made_line(&made, "server3", "stop", "%s", "");
        }
        made_invoke(&made, "client1", &hello);
        accept_write(&made, "server1", &hello);
        made_deliver(&made, "server2", &hello);
        reply(&made, "server1", &hello);
        made_complete(&made, "client1", &hello, "ok", nullptr);
        made_wait_ms(&made, 1000);
        made_line(&made, "server1", "stop", "%s", "");
        made_line(&made, "server2", "stop", "%s", "");
        made_expect(&made, GUARANTEE_KEPT, OUTCOME_HOLDS);
        made_expect(&made, GUARANTEE_EQUAL, OUTCOME_HOLDS);
        made_end(&made);
    }
}

/* server3's log was copied first, while the chat was running. */
static void a_log_that_ends_early_proves_no_loss(void **)
{
    struct made_logs made;

    for (int goes_on = 0; goes_on < 2; goes_on++) {
        begin(&made);
        publish(&made, &hello);
        made_invoke(&made, "client1", &again);
        accept_write(&made, "server1", &again);
        made_deliver(&made, "server2", &again);
        made_complete(&made, "client1", &again, "ok", nullptr);
        message_line(&made, "server3", "send", "a", 7);
        if (goes_on) {
            made_stop(&made, "server1");
            made_stop(&made, "server2");
            made_stop(&made, "server3");
        }
        made_expect(&made, GUARANTEE_KEPT, goes_on ? OUTCOME_VIOLATED : OUTCOME_UNKNOWN);
        made_expect(&made, GUARANTEE_EQUAL, goes_on ? OUTCOME_VIOLATED : OUTCOME_UNKNOWN);
        made_end(&made);
    }
}

/* ---- identical data, once, in order ---- */

static void different_writes_with_one_number_violate_equality(void **)
{
    struct made_logs made;

    begin(&made);
    publish(&made, &hello);
    made_deliver(&made, "server1", &again);
    made_deliver(&made, "server2", &other);
    made_deliver(&made, "server3", &again);
    stop_all(&made);
    made_expect_violated(&made, GUARANTEE_EQUAL, "as number 2");
    made_expect(&made, GUARANTEE_KEPT, OUTCOME_HOLDS);
    made_end(&made);
}

static void a_retry_that_takes_effect_twice_is_a_violation(void **)
{
    struct made_command twice = hello;
    struct made_logs made;

    begin(&made);
    publish(&made, &hello);
    twice.seq = 2;
    made_deliver(&made, "server1", &twice);
    made_deliver(&made, "server2", &twice);
    made_deliver(&made, "server3", &twice);
    stop_all(&made);
    made_expect_violated(&made, GUARANTEE_ONCE, "took effect twice at server1, as number 1 and as number 2");
    made_expect(&made, GUARANTEE_EQUAL, OUTCOME_HOLDS);
    made_end(&made);
}

static void a_subscriber_that_receives_in_another_order_is_a_violation(void **)
{
    struct made_logs made;

    begin(&made);
    publish(&made, &hello);
    publish(&made, &again);
    made_deliver(&made, "listener1", &again);
    made_deliver(&made, "listener1", &hello);
    stop_all(&made);
    made_expect_violated(&made, GUARANTEE_IN_ORDER, "listener1 received");
    made_end(&made);
}

/* ---- a volume that all share ---- */

/* server1 leads, writes, and is paused. server2 reads the volume and continues. */
static void take_over_volume(struct made_logs *made)
{
    begin(made);
    made_line(made, "server1", "recover", ",\"from\":\"volume\"");
    made_invoke(made, "client1", &hello);
    accept_write(made, "server1", &hello);
    reply(made, "server1", &hello);
    made_complete(made, "client1", &hello, "ok", nullptr);
    made->epoch = 130;
    made_line(made, "server2", "recover", ",\"seq\":1,\"epoch\":65,\"from\":\"volume\"");
    made_line(made, "server2", "elect", ",\"state\":\"leads\",\"epoch\":130");
    made_invoke(made, "client2", &other);
    accept_write(made, "server2", &other);
    reply(made, "server2", &other);
    made_complete(made, "client2", &other, "ok", nullptr);
    made->epoch = 65;
}

static void a_new_leader_of_a_volume_continues_the_old_ones_log(void **)
{
    struct made_logs made;

    take_over_volume(&made);
    stop_all(&made);
    made_expect_all(&made, OUTCOME_HOLDS);
    assert_true(made.judgement.verdicts[GUARANTEE_EQUAL].not_applicable);
    assert_int_not_equal(made.judgement.agreements[0].last_set[0], HISTORY_NONE);
    made_end(&made);
}

/* The logs of running containers have no end. server2 and server3 have never led. */
static void a_server_that_never_led_a_volume_delivers_nothing(void **)
{
    struct made_logs made;

    made_begin(&made);
    made_start(&made, "server1", "parte5", "server");
    made_start(&made, "server2", "parte5", "server");
    made_start(&made, "server3", "parte5", "server");
    made.epoch = 1;
    made_line(&made, "server1", "recover", ",\"from\":\"volume\"");
    made_line(&made, "server1", "elect", ",\"state\":\"leads\",\"epoch\":1");
    made_invoke(&made, "client1", &hello);
    accept_write(&made, "server1", &hello);
    reply(&made, "server1", &hello);
    made_complete(&made, "client1", &hello, "ok", nullptr);
    made_expect(&made, GUARANTEE_KEPT, OUTCOME_HOLDS);
    made_end(&made);
}

/* A fence that does not hold: the paused leader resumes, and no server reads its writes. */
static void an_unfenced_leader_loses_its_writes(void **)
{
    struct made_logs made;

    take_over_volume(&made);
    made_invoke(&made, "client1", &again);
    accept_write(&made, "server1", &again);
    reply(&made, "server1", &again);
    made_complete(&made, "client1", &again, "ok", nullptr);
    stop_all(&made);
    made_expect_violated(&made, GUARANTEE_KEPT, "client1 got OK for");
    made_expect_violated(&made, GUARANTEE_ONE_PRIMARY, "in epoch 65, after server2 had acknowledged");
    made_end(&made);
}

/* ---- one primary ---- */

/* server2 acknowledges a write in a later epoch. Then server1 accepts and acknowledges one more write. */
static void two_servers_accept_writes(struct made_logs *made, bool accepted_earlier)
{
    begin(made);
    made_lab(made, "partition", "server1");
    made_invoke(made, "client1", &hello);
    if (accepted_earlier) {
        accept_write(made, "server1", &hello);
    }
    made->epoch = 130;
    made_line(made, "server2", "elect", ",\"state\":\"leads\",\"epoch\":130");
    made_invoke(made, "client2", &other);
    accept_write(made, "server2", &other);
    reply(made, "server2", &other);
    made_complete(made, "client2", &other, "ok", nullptr);
    made->epoch = 65;
    if (!accepted_earlier) {
        accept_write(made, "server1", &hello);
    }
    reply(made, "server1", &hello);
    made_complete(made, "client1", &hello, "ok", nullptr);
    made_lab(made, "heal", "server1");
    stop_all(made);
}

static void two_primaries_are_shown(void **)
{
    struct made_logs made;

    two_servers_accept_writes(&made, false);
    made_expect_violated(&made, GUARANTEE_ONE_PRIMARY, "in epoch 65, after server2 had acknowledged");
    made_expect_violated(&made, GUARANTEE_ONE_PRIMARY, "a partition had isolated server1");
    made_end(&made);
}

static void a_write_accepted_earlier_is_no_second_reign(void **)
{
    struct made_logs made;

    two_servers_accept_writes(&made, true);
    made_expect(&made, GUARANTEE_ONE_PRIMARY, OUTCOME_HOLDS);
    made_end(&made);
}

/* ---- clocks ---- */

/* A repeated request is numbered by two primaries, and the later one's log is read first. The listener's
 * start line names no machine, as in the logs of 1.6.0. */
static void the_processes_of_one_run_share_one_clock(void **)
{
    struct made_logs made;

    made_begin(&made);
    for (size_t i = 0; i < COUNT_OF(servers); i++) {
        made_line(&made, servers[i], "start", ",\"part\":\"parte5\",\"role\":\"server\",\"machine\":\"m\"");
    }
    made_start(&made, "listener1", "parte5", "listener");
    made_invoke(&made, "client1", &hello);
    int64_t first_send_us = made.now_us;
    accept_write(&made, "server2", &hello);
    made_deliver(&made, "listener1", &hello);
    message_line(&made, "listener1", "receive", "early", 2);
    made_wait_ms(&made, 600);
    message_line(&made, "server1", "send", "early", 1); /* even a contradiction splits no clock */
    accept_write(&made, "server1", &hello);
    stop_all(&made);
    made_judge(&made);
    assert_int_equal(history_time(&made.history, made.history.commands[0].send_event), first_send_us);
    for (size_t p = 0; p < made.history.process_count; p++) {
        assert_int_equal(made.history.processes[p].clock, 0);
    }
    made_end(&made);
}

static void a_receive_must_have_a_later_clock_than_its_send(void **)
{
    struct made_logs made;

    begin(&made);
    publish(&made, &hello);
    message_line(&made, "server1", "send", "a", 7);
    message_line(&made, "server2", "receive", "a", 7);
    stop_all(&made);
    made_expect_violated(&made, GUARANTEE_LAMPORT, "server2 received it at 7");
    made_end(&made);
}

static void a_clock_must_not_go_back(void **)
{
    struct made_logs made;

    begin(&made);
    publish(&made, &hello);
    message_line(&made, "server1", "send", "a", 7);
    message_line(&made, "server1", "send", "b", 6);
    stop_all(&made);
    made_expect_violated(&made, GUARANTEE_LAMPORT, "server1's clock went back from 7 to 6");
    made_end(&made);
}

static void a_restart_may_reset_a_clock(void **)
{
    struct made_logs made;

    begin(&made);
    publish(&made, &hello);
    message_line(&made, "server3", "send", "a", 7);
    made_lab(&made, "kill", "server3");
    made_start(&made, "server3", "parte5", "server");
    made_line(&made, "server3", "recover", ",\"seq\":1,\"epoch\":65");
    message_line(&made, "server3", "send", "b", 1);
    message_line(&made, "server1", "receive", "b", 9);
    stop_all(&made);
    made_expect(&made, GUARANTEE_LAMPORT, OUTCOME_HOLDS);
    made_end(&made);
}

static void clocks_must_be_within_the_bound_after_a_round(void **)
{
    struct made_logs made;

    begin(&made);
    publish(&made, &hello);
    clock_line(&made, "server1", "corrected", 1, ",\"after_ms\":0");
    clock_line(&made, "server1", "round", 1, ",\"skew_ms\":300,\"bound_ms\":5");
    clock_line(&made, "server1", "corrected", 2, ",\"after_ms\":0");
    clock_line(&made, "server2", "corrected", 2, ",\"after_ms\":6");
    clock_line(&made, "server1", "round", 2, ",\"skew_ms\":300,\"bound_ms\":5");
    stop_all(&made);
    made_expect_violated(&made, GUARANTEE_CLOCKS,
                         "after round 2 the clocks of server2 and server1 were 6 ms");
    made_end(&made);
}

UNIT_MAIN(cmocka_unit_test(a_good_run_holds),
          cmocka_unit_test(without_deliveries_of_servers_all_verdicts_are_unknown),
          cmocka_unit_test(acknowledgements_need_a_clients_log),
          cmocka_unit_test(a_server_that_stops_behind_a_partition_has_lost_nothing),
          cmocka_unit_test(servers_of_a_later_epoch_never_copy_a_write_of_an_earlier_one),
          cmocka_unit_test(the_processes_of_one_run_share_one_clock),
          cmocka_unit_test(an_old_primary_may_still_drop_a_write_while_the_group_runs),
          cmocka_unit_test(a_write_on_the_disks_of_killed_servers_is_lost_only_in_a_later_epoch),
          cmocka_unit_test(an_acknowledged_write_that_no_server_logged_is_lost),
          cmocka_unit_test(an_acknowledged_write_that_a_server_drops_is_lost),
          cmocka_unit_test(the_reply_of_a_server_counts_for_a_client_without_a_log),
          cmocka_unit_test(servers_with_old_disks_are_compared_by_seq),
          cmocka_unit_test(a_write_that_is_older_than_a_log_is_unknown),
          cmocka_unit_test(a_crash_loses_an_unflushed_write),
          cmocka_unit_test(the_repair_of_a_file_drops_no_earlier_write),
          cmocka_unit_test(a_server_that_is_down_in_the_end_may_lack_writes),
          cmocka_unit_test(a_log_that_ends_early_proves_no_loss),
          cmocka_unit_test(different_writes_with_one_number_violate_equality),
          cmocka_unit_test(a_retry_that_takes_effect_twice_is_a_violation),
          cmocka_unit_test(a_subscriber_that_receives_in_another_order_is_a_violation),
          cmocka_unit_test(a_new_leader_of_a_volume_continues_the_old_ones_log),
          cmocka_unit_test(a_server_that_never_led_a_volume_delivers_nothing),
          cmocka_unit_test(an_unfenced_leader_loses_its_writes), cmocka_unit_test(two_primaries_are_shown),
          cmocka_unit_test(a_write_accepted_earlier_is_no_second_reign),
          cmocka_unit_test(a_receive_must_have_a_later_clock_than_its_send),
          cmocka_unit_test(a_clock_must_not_go_back), cmocka_unit_test(a_restart_may_reset_a_clock),
          cmocka_unit_test(clocks_must_be_within_the_bound_after_a_round))
