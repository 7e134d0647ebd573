/* common/log/log_screen: the line for people. */
#include "common/log/log_screen.h"

#include "tests/unit/unit.h"

#include <stdlib.h>
#include <time.h>

#define UUID "5f1d7a70-9f0d-4a43-bb2b-0f2f7a8b9d10"
#define COMMAND                                                                                              \
    "\"message_uuid\":\"" UUID                                                                               \
    "\",\"sender_id\":\"node1\",\"command_type\":\"SET\",\"key\":\"x\",\"value\":\"1\""

static const char *line_at(struct log_screen *screen, const char *ts, const char *event, const char *fields)
{
    static char shown[SHORT_STRING_MAX];
    struct buffer line = {};
    const char *json = STRING_OF("{\"ts\":\"%s\",\"node\":\"n\",\"event\":\"%s\",%s}", ts, event, fields);

    assert_true(log_screen_add(screen, text_of(json), &line));
    string_format(shown, "%s", buffer_string(&line));
    buffer_free(&line);
    return shown;
}

/* Returns a screen's first line, without its time and node. */
static const char *line_of(struct log_screen screen, const char *event, const char *fields)
{
    return strstr(line_at(&screen, "2026-11-21T09:30:00.123456Z", event, fields), " n ") + strlen(" n ");
}

static void expect(const char *event, const char *fields, const char *wanted)
{
    assert_string_equal(line_of((struct log_screen){}, event, fields), wanted);
}

static void a_delivery_omits_only_constants(void **)
{
    expect("deliver", COMMAND ",\"ordem_local\":7", "deliver SET x=\"1\" node1:5f1d7a70 local=7");
    expect("deliver", COMMAND ",\"seq\":7,\"epoch\":1,\"ordem_local\":7",
           "deliver #7 SET x=\"1\" node1:5f1d7a70");
    expect("deliver", COMMAND ",\"seq\":7,\"epoch\":2,\"ordem_local\":3",
           "deliver #7 epoch=2 SET x=\"1\" node1:5f1d7a70 local=3");
    expect("hold", COMMAND ",\"seq\":7,\"epoch\":1", "hold    #7 epoch=1 SET x=\"1\" node1:5f1d7a70");
}

static void only_a_send_has_the_whole_uuid(void **)
{
    expect("send", COMMAND, "send    SET x=\"1\" node1:" UUID);
    expect("reply", "\"message_uuid\":\"" UUID "\"", "reply   id=5f1d7a70");
    expect("reply", "\"message_uuid\":\"5f1d7a70\"", "reply   id=\"5f1d7a70\"");
    assert_string_equal(line_of((struct log_screen){.is_excerpt = true}, "send", COMMAND),
                        "send    SET x=\"1\" node1:5f1d7a70");
}

static void a_digest_tells_uuids_apart_that_begin_alike(void **)
{
    char one[LOG_SHORT_ID_LENGTH + 1];
    char other[LOG_SHORT_ID_LENGTH + 1];

    log_short_id(one, text_of(UUID), true);
    log_short_id(other, text_of("5f1d7a70-9f0d-4a43-bb2b-0f2f7a8b9d11"), true);
    assert_string_not_equal(one, other);
    assert_string_equal(line_of((struct log_screen){.digests_ids = true}, "send", COMMAND),
                        STRING_OF("send    SET x=\"1\" node1:%s uuid=" UUID, one));
}

static void a_ballot_is_one_field(void **)
{
    expect("promise", "\"proposal_number\":3,\"proposer_id\":2,\"ballot\":\"3.2\"", "promise ballot=3.2");
    expect("elect", "\"epoch\":3,\"proposer_id\":2,\"message\":\"leads\"", "elect   \"leads\" ballot=3.2");
}

static void the_first_line_of_each_local_day_has_the_date(void **)
{
    struct log_screen screen = {};

    setenv("TZ", "BRT3", 1);
    tzset();
    assert_string_equal(line_at(&screen, "2026-11-20T23:59:59.999999Z", "start", "\"pid\":7"),
                        "2026-11-20T20:59:59.999-03:00 n start   pid=7");
    assert_string_equal(line_at(&screen, "2026-11-21T02:59:59.999999Z", "invoke", "\"a\":1"),
                        "23:59:59.999999 n invoke  a=1");
    assert_string_equal(line_at(&screen, "2026-11-21T03:00:00.000001Z", "stop", "\"a\":1"),
                        "2026-11-21T00:00:00.000-03:00 n stop    a=1");
}

UNIT_MAIN(cmocka_unit_test(a_delivery_omits_only_constants), cmocka_unit_test(only_a_send_has_the_whole_uuid),
          cmocka_unit_test(a_digest_tells_uuids_apart_that_begin_alike),
          cmocka_unit_test(a_ballot_is_one_field),
          cmocka_unit_test(the_first_line_of_each_local_day_has_the_date))
