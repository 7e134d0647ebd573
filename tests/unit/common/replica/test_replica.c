/* common/replica/replica: what a delivery logs. */
#include "common/replica/replica.h"

#include "tests/unit/unit.h"

static struct buffer watched;

static bool wants_deliveries(struct log_watcher *, enum log_level, const char *event)
{
    return strcmp(event, "deliver") == 0;
}

static void take_line(struct log_watcher *, enum log_level, const char *, struct text line)
{
    buffer_add_text(&watched, line);
}

static void flush_nothing(struct log_watcher *)
{
}

/* `lab try` learns of deliveries only through a watcher. */
static void a_watcher_gets_a_delivery_that_the_log_does_not_show(void **)
{
    static struct replica replica;
    struct log_watcher watcher = {wants_deliveries, take_line, flush_nothing};
    const struct log_options quiet = {.node = "node1", .level = LOG_ERROR, .screen = -1};
    const struct message set = {.references = 1,
                                .command_type = COMMAND_SET,
                                .key = text_of("x"),
                                .value = text_of("\"1\""),
                                .sender_id = text_of("node2"),
                                .message_uuid = text_of("5f1d7a70-1111-4222-8333-444455556666"),
                                .seq = 7,
                                .epoch = MESSAGE_NO_EPOCH};

    assert_int_equal(log_open(&replica.shell.log, &quiet, nullptr), 0);
    replica.shell.log.watcher = &watcher;
    replica_deliver(&replica, &set);
    assert_true(text_contains(buffer_text(&watched), set.message_uuid));

    log_close(&replica.shell.log);
    kv_store_free(&replica.store);
    recent_free(&replica.applied);
    buffer_free(&watched);
}

UNIT_MAIN(cmocka_unit_test(a_watcher_gets_a_delivery_that_the_log_does_not_show))
