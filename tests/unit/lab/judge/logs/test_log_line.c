/* lab/judge/logs/log_record and log_pattern: the lines of other programs become records. */
#include "lab/judge/logs/log_pattern.h"
#include "lab/judge/logs/log_record.h"

#include "tests/unit/unit.h"

#include <string.h>

#define NO_NUMBER "-9223372036854775808" /* the ordem_local of a line that has none */

/* `wanted` is the record as "node event id sender type key value ordem_local", or "" if the line is no
 * record. */
static void expect_line(struct log_line_reader *reader, const char *line, const char *wanted)
{
    struct log_record record;
    struct buffer got = {};
    enum log_line_kind kind = log_line_read(reader, text_of(line), &record);

    if (kind == LOG_LINE_RECORD) {
        const struct text fields[] = {record.node,      record.event,        record.message_uuid,
                                      record.sender_id, record.command_type, record.key,
                                      record.value};
        for (size_t i = 0; i < COUNT_OF(fields); i++) {
            buffer_add(&got, fields[i].bytes, fields[i].length);
            buffer_add_char(&got, ' ');
        }
        buffer_add_int(&got, record.ordem_local);
    }
    assert_text_equal(buffer_text(&got), text_of(wanted));
    buffer_free(&got);
}

static void lines_of_the_original_systems_are_read(void **)
{
    struct log_line_reader reader = {.file = "a"};

    expect_line(&reader,
                "> 2026-01-01 10:00:00,123 [INFO] [node=n1] "
                "Entregue [m-1] de [n2] pela rede: SET(k, \"a, b\") | ordem_local=1",
                "n1 deliver m-1 n2 SET k \"a, b\" 1");
    expect_line(&reader, "2026-01-01 10:00:00,123 [INFO] [node=n1] [m-2] de [n2] GET(k) | ordem_local=2",
                "n1 deliver m-2 n2 GET k  2");
    expect_line(&reader,
                "2026-01-01 10:00:00,123 [INFO] [node=n1] "
                "[m-3] de [n2] PRINT | ordem_local=3 | snapshot={\"k\": 1}",
                "n1 deliver m-3 n2 PRINT   3");
    expect_line(&reader, "2026-01-01 10:00:00,123 [INFO] [node=n1] pronto", "");
    log_line_reader_free(&reader);
}

static void null_fields_and_whole_floats_are_accepted(void **)
{
    struct log_line_reader reader = {.file = "a"};

    expect_line(&reader,
                "{\"ts\":\"2026-01-01T00:00:00Z\",\"node\":\"n1\",\"event\":\"deliver\","
                "\"message_uuid\":\"m-1\",\"sender_id\":null,\"command_type\":\"PRINT\",\"key\":null,"
                "\"ordem_local\":7.0}",
                "n1 deliver m-1  PRINT   7");
    log_line_reader_free(&reader);
}

/* The text form omits quotes where it can. So 5 is a string in the chat, and a number in a store. */
static void a_chat_message_is_always_a_string(void **)
{
    struct log_line_reader reader = {.file = "a"};

    expect_line(&reader,
                "2026-01-01T00:00:00.000000Z [INFO]    [node=n1] deliver    "
                "sender_id=a command_type=publish key=k value=5 ordem_local=1 message_uuid=m-1",
                "n1 deliver m-1 a publish k \"5\" 1");
    expect_line(&reader,
                "2026-01-01T00:00:00.000000Z [INFO]    [node=n1] deliver    "
                "sender_id=a command_type=SET key=k value=5 ordem_local=1 message_uuid=m-1",
                "n1 deliver m-1 a SET k 5 1");
    log_line_reader_free(&reader);
}

static void a_pattern_reads_any_program(void **)
{
    static const char pattern[] =
        "^(?:\\S+ +\\| )?(?<time>\\S+) (?:(?<send>out)|in|(?<stop>bye))(?: (?<sender>\\w+)#(?<seq>\\d+) "
        "(?<key>\\w+)=(?<value>.*))?$";
    struct log_patterns *patterns;
    struct error error;

    assert_int_equal(log_patterns_read(&patterns, pattern, &error), 0);
    struct log_line_reader reader = {.patterns = patterns, .file = "node7"};
    expect_line(&reader, "10:00:00.1 out a#1 k={\"b\": 1}", "node7 send a 1 a SET k {\"b\":1} " NO_NUMBER);
    expect_line(&reader, "node2  | 10:00:00.1 in a#1 k=two words",
                "node2 deliver a 1 a SET k \"two words\" " NO_NUMBER);
    expect_line(&reader, "10:00:00.1 bye", "node7 stop      " NO_NUMBER);
    expect_line(&reader, "something else", "");
    log_line_reader_free(&reader);
    log_patterns_free(patterns);

    assert_int_equal(log_patterns_read(&patterns, "(?<time>", &error), ERROR_CONFIG);
    assert_non_null(strstr(error.text, "invalid at character"));
}

UNIT_MAIN(cmocka_unit_test(lines_of_the_original_systems_are_read),
          cmocka_unit_test(null_fields_and_whole_floats_are_accepted),
          cmocka_unit_test(a_chat_message_is_always_a_string), cmocka_unit_test(a_pattern_reads_any_program))
