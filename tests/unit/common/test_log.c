/* common/log: the formats of a line, and the values that its fields may have. */
#include "common/log.h"

#include "common/json/json.h"
#include "tests/unit/unit_log.h"

#include <float.h>
#include <limits.h>

#define NODE .node = "node1"

static void write_one_of_each(struct log *log)
{
    assert_true(log_begin(log, LOG_INFO, "deliver"));
    log_id(log, "message_uuid", TEXT("5f1d7a70"));
    log_text(log, "command_type", TEXT("SET"));
    log_text(log, "key", TEXT("x"));
    log_json(log, "value", TEXT("{\"a\":1}"));
    log_int(log, "ordem_local", INT64_MIN);
    log_double(log, "loss", 0.05);
    log_end(log);
}

static void a_line_of_json_has_its_fields_in_the_order_of_the_calls(void **state)
{
    (void)state;
    struct unit_log unit;

    unit_log_open(&unit, (struct log_options){NODE, .screen_json = true});
    write_one_of_each(&unit.log);
    assert_string_equal(
        unit_log_flushed(&unit),
        "{\"ts\":\"TIME\",\"level\":\"info\",\"node\":\"node1\",\"event\":\"deliver\","
        "\"message_uuid\":\"5f1d7a70\",\"command_type\":\"SET\",\"key\":\"x\",\"value\":{\"a\":1},"
        "\"ordem_local\":-9223372036854775808,\"loss\":0.05}\n");
    unit_log_close(&unit);
}

static void a_line_of_text_has_the_same_fields_with_ids_last(void **state)
{
    (void)state;
    struct unit_log unit;

    unit_log_open(&unit, (struct log_options){NODE});
    write_one_of_each(&unit.log);
    assert_string_equal(unit_log_flushed(&unit),
                        "TIME [INFO]    [node=node1] deliver    command_type=SET key=x value={\"a\":1} "
                        "ordem_local=-9223372036854775808 loss=0.05 message_uuid=5f1d7a70\n");
    unit_log_close(&unit);
}

static void levels_are_aligned_and_quieter_ones_are_not_written(void **state)
{
    (void)state;
    static const char *const wanted[] = {
        "TIME [DEBUG]   [node=node1] e0        \nTIME [INFO]    [node=node1] e1        \n"
        "TIME [WARNING] [node=node1] e2        \nTIME [ERROR]   [node=node1] e3        \n",
        "TIME [INFO]    [node=node1] e1        \nTIME [WARNING] [node=node1] e2        \n"
        "TIME [ERROR]   [node=node1] e3        \n",
        "TIME [WARNING] [node=node1] e2        \nTIME [ERROR]   [node=node1] e3        \n",
        "TIME [ERROR]   [node=node1] e3        \n"};
    static const char *const events[] = {"e0", "e1", "e2", "e3"};

    for (enum log_level quietest = LOG_DEBUG; quietest <= LOG_ERROR; quietest++) {
        struct unit_log unit;
        unit_log_open(&unit, (struct log_options){NODE, .level = quietest});
        for (enum log_level level = LOG_DEBUG; level <= LOG_ERROR; level++) {
            bool begun = log_begin(&unit.log, level, events[level]);
            assert_int_equal(begun, level >= quietest);
            if (begun) {
                log_end(&unit.log);
            }
        }
        assert_string_equal(unit_log_flushed(&unit), wanted[quietest]);
        unit_log_close(&unit);
    }
}

static void a_text_is_quoted_if_it_could_be_misread(void **state)
{
    (void)state;
    static const struct {
        const char *text, *shown;
    } cases[] = {{"x", "x"},
                 {"a|b,c:d/e", "a|b,c:d/e"},
                 {"12", "12"},
                 {"", "\"\""},
                 {"a b", "\"a b\""},
                 {"a=b", "\"a=b\""},
                 {"\"", "\"\\\"\""},
                 {"a\\b", "\"a\\\\b\""},
                 {"é", "\"é\""},
                 {"{", "\"{\""},
                 {"[1,2]", "\"[1,2]\""},
                 {"a[1]{}", "a[1]{}"},
                 {"line\nbreak\r", "\"line\\nbreak\\r\""},
                 {"\x1b[31m\x7F", "\"\\u001b[31m\\u007f\""},
                 {"\xC2\x9B"
                  "31m",
                  "\"\\u009b31m\""}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct unit_log unit;
        char wanted[100];
        unit_log_open(&unit, (struct log_options){NODE});
        log_begin(&unit.log, LOG_INFO, "event");
        log_text(&unit.log, "key", text_of(cases[i].text));
        log_id(&unit.log, "id", text_of(cases[i].text));
        log_end(&unit.log);
        snprintf(wanted, sizeof wanted, "TIME [INFO]    [node=node1] event      key=%s id=%s\n",
                 cases[i].shown, cases[i].shown);
        assert_string_equal(unit_log_flushed(&unit), wanted);
        unit_log_close(&unit);
    }
}

static void a_json_line_stays_one_valid_line_with_any_field(void **state)
{
    (void)state;
    struct unit_log unit;
    struct json_object object = {0};
    struct text all = TEXT("\0\x01\n\r\t\"\\/\x7F\xC2\x85 é😀 \xE2\x80\xA8 {\"ts\":\"x\"}");

    unit_log_open(&unit, (struct log_options){NODE, .screen_json = true});
    log_begin(&unit.log, LOG_INFO, "event");
    log_text(&unit.log, "a", all);
    log_id(&unit.log, "b", all);
    log_double(&unit.log, "c", DBL_MAX);
    log_end(&unit.log);
    struct text line = text_of(unit_log_flushed(&unit));
    assert_int_equal(line.bytes[line.length - 1], '\n');

    line.length--;
    assert_false(text_has_control(line));
    assert_int_equal(json_object_read(&object, line, NULL), 0);
    assert_int_equal(object.count, 7);
    assert_text_equal(json_object_get(&object, "a")->text, all);
    assert_text_equal(json_object_get(&object, "b")->text, all);
    json_object_free(&object);
    unit_log_close(&unit);
}

static void the_screen_gets_colour_and_the_file_does_not(void **state)
{
    (void)state;
    struct unit_log unit;
    FILE *file = tmpfile();
    char path[64];

    snprintf(path, sizeof path, "/dev/fd/%d", fileno(file));
    unit_log_open(&unit, (struct log_options){NODE, .colour = true, .file = path});
    log_say(&unit.log, LOG_WARNING, "event", "careful");
    assert_string_equal(unit_log_flushed(&unit),
                        "\x1b[33mTIME [WARNING] [node=node1] event      message=careful\x1b[0m\n");

    char *content = unit_read_all(fileno(file));
    unit_hide_times(content);
    assert_string_equal(content,
                        "{\"ts\":\"TIME\",\"level\":\"warning\",\"node\":\"node1\",\"event\":\"event\","
                        "\"message\":\"careful\"}\n");
    free(content);
    unit_log_close(&unit);
    fclose(file);
}

static void a_sentence_is_cut_and_made_printable(void **state)
{
    (void)state;
    struct unit_log unit;
    char huge[3000];

    unit_log_open(&unit, (struct log_options){NODE, .screen_json = true});
    log_say(&unit.log, LOG_INFO, "event", "from %s: %d%%", "\x1b[31m\n", 7);
    assert_non_null(strstr(unit_log_flushed(&unit), "\"message\":\"from ?[31m?: 7%\"}\n"));
    memset(huge, 'h', sizeof huge);
    huge[sizeof huge - 1] = '\0';
    log_say(&unit.log, LOG_INFO, "event", "%s", huge);
    const char *shown = unit_log_flushed(&unit);
    assert_int_equal(shown[strlen(shown) - 1], '\n');
    assert_non_null(strstr(shown, "hhhh\"}\n"));
    unit_log_close(&unit);
}

static void a_log_without_screen_and_file_begins_no_line(void **state)
{
    (void)state;
    struct log log;

    assert_int_equal(log_open(&log, &(struct log_options){NODE, .screen = -1}, NULL), 0);
    assert_false(log_begin(&log, LOG_ERROR, "event"));
    log_say(&log, LOG_ERROR, "event", "is not written");
    log_flush(&log);
    log_close(&log);
    assert_false(log_begin(&log, LOG_ERROR, "after the end"));
}

static void options_are_read_from_the_environment(void **state)
{
    (void)state;
    struct log_options options;
    struct error error = {0};

    unsetenv("LOG_LEVEL");
    unsetenv("LOG_FORMAT");
    unsetenv("LOG_FILE");
    unsetenv("LOG_FILE_MB");
    assert_int_equal(log_options_read(&options, "node1", &error), 0);
    assert_true(options.file_max == (uint64_t)1 << 30);
    assert_int_equal(options.level, LOG_INFO);
    assert_false(options.screen_json);
    assert_null(options.file);
    assert_string_equal(options.node, "node1");

    setenv("LOG_LEVEL", "DEBUG", 1);
    setenv("LOG_FORMAT", "Json", 1);
    setenv("LOG_FILE", "somewhere.jsonl", 1);
    assert_int_equal(log_options_read(&options, "node1", &error), 0);
    assert_int_equal(options.level, LOG_DEBUG);
    assert_true(options.screen_json);
    assert_string_equal(options.file, "somewhere.jsonl");

    setenv("LOG_LEVEL", "CRITICAL", 1);
    assert_int_equal(log_options_read(&options, "node1", &error), 0);
    assert_int_equal(options.level, LOG_ERROR);
    setenv("LOG_LEVEL", "warn", 1);
    assert_int_equal(log_options_read(&options, "node1", &error), 0);
    assert_int_equal(options.level, LOG_WARNING);

    setenv("LOG_LEVEL", "loud", 1);
    assert_int_equal(log_options_read(&options, "node1", &error), ERROR_CONFIG);
    assert_non_null(
        strstr(error.text, "LOG_LEVEL is \"loud\": it must be one of debug, info, warning, error"));

    setenv("LOG_LEVEL", "info", 1);
    setenv("LOG_FORMAT", "xml", 1);
    assert_int_equal(log_options_read(&options, "node1", &error), ERROR_CONFIG);
    assert_non_null(strstr(error.text, "LOG_FORMAT is \"xml\": it must be one of text, json, short"));
}

/* Returns the short form of an event with these fields, without its time and node. */
static const char *styled_form(struct log_short_style style, const char *event, const char *fields)
{
    static char shown[SHORT_STRING_MAX];
    struct buffer line = {0};
    const char *json =
        STRING_OF("{\"ts\":\"2026-11-21T09:30:00.123456Z\",\"node\":\"n\",\"event\":\"%s\",%s}", event,
                  fields);

    assert_true(log_shorten(&line, text_of(json), &style));
    assert_true(!style.at_terminal || text_width(buffer_text(&line)) <= style.columns);
    string_format(shown, "%s", buffer_string(&line) + strlen("09:30:00.123 n       "));
    buffer_free(&line);
    return shown;
}

static const char *short_form(const char *event, const char *fields)
{
    return styled_form((struct log_short_style){80, .at_terminal = true}, event, fields);
}

static const char *piped_form(const char *event, const char *fields)
{
    return styled_form((struct log_short_style){80}, event, fields);
}

/* The fields of a command, and more. */
#define COMMAND(type, key, value, more)                                                                      \
    "\"message_uuid\":\"5f1d7a70\",\"sender_id\":\"node1\",\"command_type\":\"" type "\",\"key\":\"" key     \
    "\",\"value\":\"" value "\"," more

static void a_pipe_gets_every_key_under_its_logged_name(void **state)
{
    (void)state;

    assert_string_equal(piped_form("deliver", COMMAND("SET", "nome", "Maria da Silva", "\"ordem_local\":7")),
                        "deliver SET nome = \"Maria da Silva\" sender_id=node1 ordem_local=7 id=5f1d");
    assert_string_equal(piped_form("promise", "\"proposal_number\":3,\"proposer_id\":2"),
                        "promise proposal_number=3 proposer_id=2");
    assert_string_equal(piped_form("elect", "\"epoch\":3,\"proposer_id\":2"),
                        "elect   epoch=3 proposer_id=2");
    assert_string_equal(piped_form("recover", "\"promised\":130,\"epoch\":130,\"term\":\"2/server2\""),
                        "recover promised=130 epoch=130 term=2/server2");
}

static void a_terminal_drops_the_bookkeeping_before_it_cuts_the_value(void **state)
{
    (void)state;

    assert_string_equal(short_form("deliver", COMMAND("SET", "nome", "olá mundo", "\"ordem_local\":7")),
                        "deliver SET nome = \"olá mundo\" from=node1 ordem_local=7");
    assert_string_equal(short_form("deliver", COMMAND("SET", "nome", "Maria da Silva", "\"ordem_local\":7")),
                        "deliver SET nome = \"Maria da Silva\" from=node1 id=5f1d");
    assert_string_equal(short_form("deliver", COMMAND("SET", "endereço_de_entrega", "Avenida São João, 1500",
                                                      "\"ordem_local\":1234")),
                        "deliver SET endereço_de… = \"Avenida Sã… from=node1 id=5f1d");
    assert_string_equal(short_form("deliver", COMMAND("SET", "x", "Avenida São João, 1500",
                                                      "\"seq\":7,\"ordem_local\":7")),
                        "deliver SET x = \"Avenida São João, 1500\" from=node1 seq=7");
    assert_string_equal(short_form("deliver", COMMAND("publish", "sala", "não é só isso, é muito mais",
                                                      "\"ordem_local\":3,\"seq\":4,\"term\":\"1/server1\"")),
                        "deliver publish sala = \"não é só isso, é … from=node1 seq=4");
}

static void a_cut_value_keeps_its_sender_and_if_there_is_room_its_id(void **state)
{
    (void)state;
    const char *fields = COMMAND("SET", "x", "a greeting that is too long for any line", "\"ordem_local\":1");

    assert_string_equal(short_form("deliver", fields),
                        "deliver SET x = \"a greeting that is too… from=node1 id=5f1d");
    assert_string_equal(styled_form((struct log_short_style){64, .at_terminal = true}, "deliver", fields),
                        "deliver SET x = \"a greeting tha… from=node1");
}

static void a_print_keeps_its_counter_and_its_id_beside_a_long_snapshot(void **state)
{
    (void)state;
    const char *json = "{\"ts\":\"2026-11-21T09:30:00.123456Z\",\"node\":\"n\",\"event\":\"deliver\","
                       "\"message_uuid\":\"5f1d\",\"command_type\":\"PRINT\",\"ordem_local\":5,"
                       "\"snapshot\":{\"cidade\":\"recife\",\"nome\":\"ana\",\"saldo\":\"100\"}}";
    struct buffer line = {0};

    assert_true(log_shorten(&line, text_of(json), &(struct log_short_style){80, .at_terminal = true}));
    assert_non_null(strstr(buffer_string(&line), "ordem_local=5 id=5f1d"));
    buffer_free(&line);
}

static void a_digest_tells_uuids_apart_that_begin_or_end_alike(void **state)
{
    (void)state;
    const struct log_short_style style = {80, .at_terminal = true, .digests_ids = true};
    const char *first = STRING_OF("%s", styled_form(style, "send", "\"message_uuid\":\"0b1a7a70-11-9d10\""));

    assert_string_not_equal(first, styled_form(style, "send", "\"message_uuid\":\"0b1a7a70-12-9d10\""));
    assert_string_equal(first, styled_form(style, "send", "\"message_uuid\":\"0b1a7a70-11-9d10\""));
}

static void the_short_form_has_one_name_for_a_command_a_ballot_and_a_term(void **state)
{
    (void)state;

    assert_string_equal(short_form("deliver",
                                   "\"message_uuid\":\"5f1d7a70\",\"sender_id\":\"node1\",\"ordem_local\":7"),
                        "deliver from=node1 ordem_local=7 id=5f1d");
    assert_string_equal(short_form("deliver", "\"message_uuid\":\"5f1d7a70\",\"seq\":7,\"epoch\":1"),
                        "deliver seq=7 epoch=1");
    assert_string_equal(short_form("promise", "\"proposal_number\":3,\"proposer_id\":2"),
                        "promise ballot=3.2");
    assert_string_equal(short_form("elect", "\"epoch\":3,\"proposer_id\":2"), "elect   ballot=3.2");
    assert_string_equal(short_form("elect", "\"epoch\":130,\"term\":\"2/server2\""),
                        "elect   term=2/server2");
    assert_string_equal(short_form("send",
                                   "\"message_id\":\"d41dd8d1a9bcfef8\",\"service\":\"replicate_publish\","
                                   "\"to\":\"server2\",\"clock\":508,\"bytes\":261"),
                        "send    service=replicate_publish to=server2 clock=508");
}

static void only_a_terminal_shows_the_steps_of_a_write_by_default(void **state)
{
    (void)state;
    struct unit_log unit;

    unit_log_open(&unit,
                  (struct log_options){NODE, .level = LOG_INFO, .screen_short = true, .at_terminal = true});
    assert_false(log_begin(&unit.log, LOG_DEBUG, "receive"));
    log_say(&unit.log, LOG_DEBUG, "accepted", "a step");
    assert_non_null(strstr(unit_log_flushed(&unit), "accepted a step"));
    unit.log.options.level = LOG_WARNING;
    assert_false(log_begin(&unit.log, LOG_DEBUG, "accepted"));
    unit_log_close(&unit);

    unit_log_open(&unit, (struct log_options){NODE, .level = LOG_INFO, .screen_short = true});
    assert_false(log_begin(&unit.log, LOG_DEBUG, "accepted"));
    unit_log_close(&unit);
}

/* Returns the short line of a delivery, as a member of the group in `folder` shows it without a terminal. */
static const char *members_delivery(struct unit_log *unit, const char *folder)
{
    unit_log_open(unit, (struct log_options){"follower1", LOG_INFO, .screen_short = true, .group = folder});
    assert_true(log_begin(&unit->log, LOG_INFO, "deliver"));
    log_string(&unit->log, "sender_id", "leader");
    log_string(&unit->log, "command_type", "SET");
    log_string(&unit->log, "key", "x");
    log_string(&unit->log, "value", "1");
    log_int(&unit->log, "seq", 1);
    log_int(&unit->log, "epoch", 1);
    log_int(&unit->log, "ordem_local", 1);
    log_end(&unit->log);
    return unit_log_flushed(unit) + strlen("09:30:00.123 ");
}

static void a_short_line_fits_behind_the_prefix_of_compose_but_a_pipe_keeps_its_keys(void **state)
{
    char folder[] = P_tmpdir "/ordem-XXXXXX";
    struct unit_log unit;

    (void)state;
    assert_non_null(mkdtemp(folder));
    assert_string_equal(members_delivery(&unit, folder), "deliver SET x = \"1\" from=leader seq=1 epoch=1\n");
    unit_log_close(&unit);
    assert_string_equal(members_delivery(&unit, NULL),
                        "follower1 deliver SET x = \"1\" sender_id=leader seq=1 epoch=1 ordem_local=1\n");
    unit_log_close(&unit);
    unlink(STRING_OF("%s/" GROUP_LOG, folder));
    unlink(STRING_OF("%s/follower1.lock", folder));
    rmdir(folder);
}

UNIT_MAIN(cmocka_unit_test(a_short_line_fits_behind_the_prefix_of_compose_but_a_pipe_keeps_its_keys),
          cmocka_unit_test(the_short_form_has_one_name_for_a_command_a_ballot_and_a_term),
          cmocka_unit_test(a_pipe_gets_every_key_under_its_logged_name),
          cmocka_unit_test(a_terminal_drops_the_bookkeeping_before_it_cuts_the_value),
          cmocka_unit_test(a_cut_value_keeps_its_sender_and_if_there_is_room_its_id),
          cmocka_unit_test(a_print_keeps_its_counter_and_its_id_beside_a_long_snapshot),
          cmocka_unit_test(a_digest_tells_uuids_apart_that_begin_or_end_alike),
          cmocka_unit_test(only_a_terminal_shows_the_steps_of_a_write_by_default),
          cmocka_unit_test(a_line_of_json_has_its_fields_in_the_order_of_the_calls),
          cmocka_unit_test(a_line_of_text_has_the_same_fields_with_ids_last),
          cmocka_unit_test(levels_are_aligned_and_quieter_ones_are_not_written),
          cmocka_unit_test(a_text_is_quoted_if_it_could_be_misread),
          cmocka_unit_test(a_json_line_stays_one_valid_line_with_any_field),
          cmocka_unit_test(the_screen_gets_colour_and_the_file_does_not),
          cmocka_unit_test(a_sentence_is_cut_and_made_printable),
          cmocka_unit_test(a_log_without_screen_and_file_begins_no_line),
          cmocka_unit_test(options_are_read_from_the_environment))
