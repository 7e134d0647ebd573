/* One correct run, saved in the forms that editors, shells and log collectors produce. Each form must get the
 * same judgement. */
#include "tests/sim/judge/made_logs.h"

#include "common/json/json.h"
#include "common/system/directory.h"
#include "common/system/file.h"
#include "lab/judge/history/log_source.h"
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#define COMMANDS 6

/* With accents, an emoji, characters that JSON escapes, and a space where a terminal may break the line. */
static const char *const values[COMMANDS] = {"1", "João comprou pão",   "\\\"a\\\\", "😀 {",
                                             "",  "x  y   z    {[\\\"}"};

static void make_run(struct made_logs *made)
{
    made_start_all(made, "parte1");
    for (unsigned i = 0; i < COMMANDS; i++) {
        struct made_command command = {i + 1, "node1", i % 2 == 0 ? "k" : "ação", values[i], 0};
        made_send(made, "node1", &command);
        made_deliver_at_all(made, &command);
    }
    made_stop_all(made);
}

/* ---- lines ---- */

/* Writes the lines of all nodes, each between `before` and `after`. */
static struct buffer join(struct made_logs *made, const char *before, const char *after)
{
    struct buffer out = {};

    for (size_t i = 0; i < made->count; i++) {
        for (size_t l = 0; l < made->logs[i].count; l++) {
            buffer_add_string(&out, before);
            buffer_add_string(&out, made->logs[i].lines[l]);
            buffer_add_string(&out, after);
        }
    }
    return out;
}

/* Replaces every `old` by `new`. */
static void replace(struct buffer *text, const char *old, const char *new)
{
    struct buffer out = {};
    size_t length = strlen(old);

    for (size_t i = 0; i < text->length;) {
        if (text->length - i >= length && memcmp(text->bytes + i, old, length) == 0) {
            buffer_add_string(&out, new);
            i += length;
        } else {
            buffer_add_char(&out, text->bytes[i++]);
        }
    }
    buffer_free(text);
    *text = out;
}

static struct buffer as_json_lines(struct made_logs *made)
{
    return join(made, "", "\n");
}

static struct buffer with_carriage_returns(struct made_logs *made)
{
    return join(made, "", "\r\n");
}

static struct buffer with_returns_alone(struct made_logs *made)
{
    return join(made, "", "\r");
}

static struct buffer with_a_byte_order_mark(struct made_logs *made)
{
    struct buffer text = as_json_lines(made);
    replace(&text, "{\"ts\":\"2026-01-01T00:00:00.000000Z\"",
            "\xEF\xBB\xBF{\"ts\":\"2026-01-01T00:00:00.000000Z\"");
    return text;
}

static struct buffer as_python_dumps(struct made_logs *made)
{
    struct buffer text = as_json_lines(made);
    replace(&text, "\":", "\": ");
    replace(&text, ",\"", ", \"");
    return text;
}

static struct buffer with_the_level_first(struct made_logs *made)
{
    struct buffer text = as_json_lines(made);
    replace(&text, "{\"ts\":", "{\"level\":\"info\",\"ts\":");
    return text;
}

static struct buffer with_other_times(struct made_logs *made)
{
    struct buffer text = as_json_lines(made);
    replace(&text, "000Z\"", "+00:00\"");
    replace(&text, "2026-01-01T", "2026-01-01 ");
    return text;
}

static struct buffer as_array(struct made_logs *made)
{
    struct buffer text = join(made, "", ",");
    replace(&text, "{\"ts\":\"2026-01-01T00:00:00.000000Z\"", "[{\"ts\":\"2026-01-01T00:00:00.000000Z\"");
    text.length--;
    buffer_add_char(&text, ']');
    return text;
}

static struct buffer as_jq_prints(struct made_logs *made)
{
    struct buffer text = join(made, "{\n  ", "\n}\n");
    replace(&text, "  {", "  ");
    replace(&text, ",\"", ",\n  \"");
    replace(&text, "}\n}", "\n}");
    return text;
}

/* Writes each line after a column with the node's name, as a spreadsheet does. */
static struct buffer as_a_spreadsheet_saves_them(struct made_logs *made)
{
    struct buffer text = as_json_lines(made);
    replace(&text, "\"", "\"\"");
    replace(&text, "{\"\"ts", "a;\"{\"\"ts");
    replace(&text, "}\n", "}\"\n");
    return text;
}

/* Writes each line as a string inside a JSON object, or as several if it has more than `piece` bytes. */
static struct buffer wrap(struct made_logs *made, const char *before, const char *line_end, const char *after,
                          size_t piece)
{
    struct buffer out = {};

    for (size_t i = 0; i < made->count; i++) {
        for (size_t l = 0; l < made->logs[i].count; l++) {
            struct buffer line = {};
            buffer_add_string(&line, made->logs[i].lines[l]);
            buffer_add_string(&line, line_end);
            for (size_t at = 0; at < line.length;) {
                size_t length = line.length - at < piece ? line.length - at : piece;
                while (at + length < line.length && ((unsigned char)line.bytes[at + length] & 0xC0) == 0x80) {
                    length--; /* not inside a character */
                }
                buffer_add_string(&out, before);
                json_write_string(&out, (struct text){line.bytes + at, length});
                buffer_add_string(&out, after);
                at += length;
            }
            buffer_free(&line);
        }
    }
    return out;
}

static struct buffer as_journal(struct made_logs *made)
{
    return wrap(made, "{\"__CURSOR\":\"s=1;i=2\",\"PRIORITY\":\"6\",\"MESSAGE\":", "", "}\n", SIZE_MAX);
}

static struct buffer as_docker_keeps_them(struct made_logs *made)
{
    return wrap(made, "{\"log\":", "\n", ",\"stream\":\"stderr\",\"time\":\"2026-01-01T00:00:00.1Z\"}\n",
                100);
}

/* Wraps the lines at `width` columns, and drops spaces at the end of each piece. */
static struct buffer broken_at(struct made_logs *made, size_t width)
{
    struct buffer lines = as_json_lines(made);
    struct buffer out = {};
    size_t column = 0;

    for (size_t i = 0; i < lines.length; i++) {
        bool begins_character = ((unsigned char)lines.bytes[i] & 0xC0) != 0x80;
        if (begins_character && column == width && lines.bytes[i] != '\n') {
            while (out.bytes[out.length - 1] == ' ') {
                out.length--;
            }
            buffer_add_char(&out, '\n');
            column = 0;
        }
        if (lines.bytes[i] == '\n') {
            column = 0;
        } else if (begins_character) {
            column++;
        }
        buffer_add_char(&out, lines.bytes[i]);
    }
    buffer_free(&lines);
    return out;
}

static struct buffer broken_at_80(struct made_logs *made)
{
    return broken_at(made, 80);
}

static struct buffer broken_at_170(struct made_logs *made)
{
    return broken_at(made, 170);
}

/* ---- files ---- */

static char folder[] = "/tmp/ordem-input-XXXXXX";

static void write_file(const char *name, struct text text)
{
    FILE *file = fopen(PATH_OF("%s/%s", folder, name), "we");

    assert_non_null(file);
    assert_int_equal(fwrite(text.bytes, 1, text.length, file), text.length);
    assert_int_equal(fclose(file), 0);
}

static int read_argument(const char *name, struct log_sources *sources, struct history *history,
                         struct error *error)
{
    *sources = (struct log_sources){};
    *history = (struct history){};

    int code = log_sources_add(sources, PATH_OF("%s/%s", folder, name), error);
    if (code != 0) {
        return code;
    }
    return log_sources_read(sources, history, error);
}

/* Expects the same judgement from the file as from the original lines, and the same quoted lines. */
static void expect_good(const char *name, const char *form)
{
    struct log_sources sources;
    struct history history;
    struct judgement judgement;
    struct error error = {.text = ""};
    struct buffer line = {};

    if (read_argument(name, &sources, &history, &error) != 0) {
        fail_msg("%s: %s", form, error.text);
        return;
    }
    judge(&history, &judgement);
    if (history.problem_count > 0 || judgement.deliveries != 3 * COMMANDS ||
        judgement_outcome(&judgement) != OUTCOME_HOLDS) {
        fail_msg("%s: %zu deliveries, outcome %d, %s", form, (size_t)judgement.deliveries,
                 (int)judgement_outcome(&judgement),
                 history.problem_count > 0 ? history.problems[0].text : "no problem");
    }
    log_sources_line(&sources, history.events[history.event_count - 1].place, &line);
    buffer_add_char(&line, '\0');
    assert_non_null(strstr(line.bytes, "stop"));
    buffer_free(&line);
    judgement_free(&judgement);
    history_free(&history);
    log_sources_free(&sources);
}

static void each_form_of_a_log_reads_the_same(void **)
{
    static const struct {
        const char *name;
        struct buffer (*save)(struct made_logs *);
    } forms[] = {{"JSON lines", as_json_lines},
                 {"CRLF", with_carriage_returns},
                 {"CR", with_returns_alone},
                 {"a byte-order mark", with_a_byte_order_mark},
                 {"json.dumps", as_python_dumps},
                 {"another order", with_the_level_first},
                 {"other times", with_other_times},
                 {"an array", as_array},
                 {"jq .", as_jq_prints},
                 {"a spreadsheet", as_a_spreadsheet_saves_them},
                 {"the journal", as_journal},
                 {"Docker's file", as_docker_keeps_them},
                 {"80 columns", broken_at_80},
                 {"170 columns", broken_at_170}};
    struct made_logs made;

    make_run(&made);
    for (size_t i = 0; i < COUNT_OF(forms); i++) {
        struct buffer text = forms[i].save(&made);
        write_file("run", buffer_text(&text));
        expect_good("run", forms[i].name);
        buffer_free(&text);
    }
    made_end(&made);
}

/* ---- encodings ---- */

static void put_unit(struct buffer *out, uint32_t unit, bool big_endian)
{
    buffer_add_char(out, (char)(big_endian ? unit >> 8 : unit));
    buffer_add_char(out, (char)(big_endian ? unit : unit >> 8));
}

static struct buffer to_utf16(struct text text, bool big_endian)
{
    struct buffer out = {};

    put_unit(&out, 0xFEFF, big_endian);
    for (size_t i = 0; i < text.length;) {
        unsigned char lead = (unsigned char)text.bytes[i++];
        int more = (lead >= 0x80) + (lead >= 0xE0) + (lead >= 0xF0); /* continuation bytes */
        uint32_t character = more == 0 ? lead : lead & (0x3FU >> more);
        while (more-- > 0) {
            character = character << 6 | ((unsigned char)text.bytes[i++] & 0x3F);
        }
        if (character >= 0x10000) {
            put_unit(&out, 0xD800 + ((character - 0x10000) >> 10), big_endian);
            character = 0xDC00 + ((character - 0x10000) & 0x3FF);
        }
        put_unit(&out, character, big_endian);
    }
    return out;
}

static void utf16_and_gzip_are_read(void **)
{
    struct made_logs made;

    make_run(&made);
    struct buffer text = as_json_lines(&made);
    for (int big_endian = 0; big_endian < 2; big_endian++) {
        struct buffer encoded = to_utf16(buffer_text(&text), big_endian);
        write_file("run", buffer_text(&encoded));
        expect_good("run", "UTF-16");
        buffer_free(&encoded);
    }

    gzFile packed = gzopen(PATH_OF("%s/run", folder), "wb");
    assert_int_equal(gzwrite(packed, text.bytes, (unsigned)text.length), text.length);
    gzclose(packed);
    expect_good("run", "gzip");
    buffer_free(&text);
    made_end(&made);
}

/* `docker logs -t` puts a time before each piece of 16 KiB. */
static void a_line_in_pieces_of_16_kib_is_put_together(void **)
{
    enum { PIECE = 16384, PADDING = 40000 };
    static const char time[] = "2026-01-01T00:00:00.123456789Z ";
    struct made_logs made;
    struct buffer text = {};

    make_run(&made);
    for (size_t i = 0; i < made.count; i++) {
        for (size_t l = 0; l < made.logs[i].count; l++) {
            struct buffer line = {};
            buffer_add_string(&line, made.logs[i].lines[l]);
            line.length--; /* removes the closing brace */
            buffer_add_string(&line, ",\"snapshot\":\"");
            memset(buffer_reserve(&line, PADDING), 's', PADDING);
            line.length += PADDING;
            buffer_add_string(&line, "\"}");
            buffer_add_string(&text, "kv_node1  | ");
            for (size_t at = 0; at < line.length; at += PIECE) {
                buffer_add_string(&text, time);
                buffer_add(&text, line.bytes + at, line.length - at < PIECE ? line.length - at : PIECE);
            }
            buffer_add_char(&text, '\n');
            buffer_free(&line);
        }
    }
    write_file("run", buffer_text(&text));
    expect_good("run", "docker logs -t");
    buffer_free(&text);
    made_end(&made);
}

/* ---- folders ---- */

static void a_folder_with_special_characters_in_its_name_is_read(void **)
{
    static const char *const names[] = {"Turma [A] é/node1.log", "Turma [A] é/node2.txt",
                                        "Turma [A] é/node3.jsonl"};
    struct made_logs made;

    make_run(&made);
    assert_int_equal(mkdir(PATH_OF("%s/Turma [A] é", folder), 0700), 0);
    for (size_t i = 0; i < MADE_NODES; i++) {
        struct made_logs one = {.logs = {made.logs[i]}, .count = 1};
        struct buffer text = as_json_lines(&one);
        write_file(names[i], buffer_text(&text));
        buffer_free(&text);
    }
    expect_good("Turma [A] é/node*", "a pattern");

    write_file("Turma [A] é/node3.screen.txt", text_of("what node3.jsonl tells already\n"));
    write_file("Turma [A] é/README.txt", text_of("nothing of a log\n"));
    expect_good("Turma [A] é", "a folder");
    made_end(&made);
}

/* ---- refusals ---- */

static void expect_refused(struct text text, const char *words)
{
    struct log_sources sources;
    struct history history;
    struct error error = {.text = ""};

    write_file("run", text);
    int code = read_argument("run", &sources, &history, &error);
    const char *message = "nothing";
    if (code != 0) {
        message = error.text;
    } else if (history.problem_count > 0) {
        message = history.problems[0].text;
    }
    if (strstr(message, words) == nullptr) {
        fail_msg("\"%s\" lacks \"%s\"", message, words);
    }
    history_free(&history);
    log_sources_free(&sources);
}

static void the_cause_of_a_refusal_is_named(void **)
{
    expect_refused(text_of("PK\x03\x04 and so on"), "it is a ZIP archive");
    expect_refused(text_of("\x1F\x8B\x08 and so on"), "the gzip file is damaged or truncated");
    /* A valid header, and the beginning of a stored block of 257 bytes. */
    expect_refused(text_of("\x1F\x8B\x08\x01time\x02\x03\x01\x01\x01\xFE\xFE{}\n"),
                   "the gzip file is damaged or truncated");
    expect_refused(text_of(""), "it is empty");
    expect_refused(text_of("{\"msg\":\"hello\"}\n"), "none has \"ts\", \"node\" and \"event\"");
    expect_refused(text_of("2026-01-01 hello\n"), "--lines REGEX");

    struct buffer reversed = {};
    for (int second = 9; second >= 0; second--) {
        buffer_add_format(&reversed,
                          "{\"ts\":\"2026-01-01T00:00:0%dZ\",\"node\":\"a\",\"event\":\"ready\"}\n", second);
    }
    expect_refused(buffer_text(&reversed), "has its newest lines first");
    buffer_free(&reversed);

    size_t length = LOG_LINE_MAX + 2 * 1024 * 1024;
    struct buffer line = {};
    buffer_add_string(&line, "a line\n");
    memset(buffer_reserve(&line, length), 'x', length);
    line.length += length;
    expect_refused(buffer_text(&line), "line 2 is longer than 16 MiB, which is the limit");
    buffer_free(&line);
}

static int make_folder(void **)
{
    return mkdtemp(folder) == nullptr;
}

static int remove_folder(void **)
{
    struct error error;
    return directory_remove(folder, &error);
}

int main(void)
{
    struct CMUnitTest tests[] = {cmocka_unit_test(each_form_of_a_log_reads_the_same),
                                 cmocka_unit_test(utf16_and_gzip_are_read),
                                 cmocka_unit_test(a_line_in_pieces_of_16_kib_is_put_together),
                                 cmocka_unit_test(a_folder_with_special_characters_in_its_name_is_read),
                                 cmocka_unit_test(the_cause_of_a_refusal_is_named)};
    return unit_run(tests, COUNT_OF(tests), make_folder, remove_folder);
}
