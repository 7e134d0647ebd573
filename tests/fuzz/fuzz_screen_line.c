/* The line for people. The reader must survive any bytes. And whatever text a command has, the reader must
 * get the same fields from the writer's line as from the JSON line. */
#include "common/log/log_screen.h"
#include "lab/judge/logs/screen_line.h"
#include "tests/fuzz/fuzz.h"

static void read_lines(struct log_line_reader *reader, struct text rest)
{
    struct log_record record;

    while (rest.length > 0) {
        if (log_line_read(reader, text_take(&rest, '\n'), &record) == LOG_LINE_RECORD) {
            assert(record.node.length > 0 && !text_has_control(record.message_uuid));
        }
    }
}

/* The first three lines of the input become a key, a sender and a value. */
static void write_and_read(struct text input)
{
    struct log_screen screen = {};
    struct log_line_reader of_json = {};
    struct log_line_reader of_screen = {};
    struct buffer json = {};
    struct buffer line = {};
    struct log_record written;
    struct log_record read;

    buffer_add_string(&json, "{\"ts\":\"2026-11-21T09:30:00.123000Z\",\"node\":\"ana\",\"event\":\"deliver\","
                             "\"message_uuid\":\"m1\",\"command_type\":\"SET\",\"seq\":7,\"ordem_local\":7");
    json_add_string(&json, ",\"key\":", text_take(&input, '\n'));
    json_add_string(&json, ",\"sender_id\":", text_take(&input, '\n'));
    json_add_string(&json, ",\"value\":", text_take(&input, '\n'));
    buffer_add_char(&json, '}');
    assert(log_screen_add(&screen, buffer_text(&json), &line));
    assert(!text_has_control(buffer_text(&line)));
    if (log_line_read(&of_json, buffer_text(&json), &written) == LOG_LINE_RECORD) {
        assert(log_line_read(&of_screen, buffer_text(&line), &read) == LOG_LINE_RECORD);
        assert(text_equal(read.key, written.key) && text_equal(read.sender_id, written.sender_id));
        assert(text_equal(read.value, written.value) && text_equal(read.message_uuid, written.message_uuid));
        assert(read.seq == written.seq && read.ordem_local == written.ordem_local);
        assert(read.wall_us == written.wall_us);
    }
    buffer_free(&json);
    buffer_free(&line);
    log_line_reader_free(&of_json);
    log_line_reader_free(&of_screen);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct text input = {(const char *)data, size};
    struct log_line_reader reader = {};

    read_lines(&reader, input);
    screen_lines_rewind(&reader.dialect.screen);
    read_lines(&reader, input);
    log_line_reader_free(&reader);
    if (text_is_utf8(input)) {
        write_and_read(input);
    }
    return 0;
}
