/* common/log and its files: when lines are written, and what happens to them on a full disk. */
#include "common/log.h"

#include "common/json/json.h"
#include "tests/unit/unit_log.h"

#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <sys/resource.h>

/* A temporary file, which the test removes at its end. */
struct scratch {
    char path[64];
    int descriptor;
};

static void scratch_open(struct scratch *scratch)
{
    snprintf(scratch->path, sizeof scratch->path, "%s/ordem-XXXXXX", P_tmpdir);
    scratch->descriptor = mkstemp(scratch->path);
    assert_true(scratch->descriptor >= 0);
}

static void scratch_close(struct scratch *scratch)
{
    close(scratch->descriptor);
    unlink(scratch->path);
}

static size_t occurrences(const char *text, const char *needle)
{
    size_t found = 0;
    for (const char *at = text; (at = strstr(at, needle)) != nullptr; at++) {
        found++;
    }
    return found;
}

static void lines_are_gathered_until_a_flush(void **)
{
    struct unit_log unit;

    unit_log_open(&unit, (struct log_options){.node = "node1"});
    for (int i = 0; i < 3; i++) {
        log_say(&unit.log, LOG_WARNING, "event", "line %d", i);
    }
    assert_string_equal(unit_log_shown(&unit), "");
    assert_int_equal(occurrences(unit_log_flushed(&unit), "\n"), 3);
    assert_int_equal(occurrences(unit_log_flushed(&unit), "\n"), 3);
    unit_log_close(&unit);
}

static void an_error_flushes_the_log(void **)
{
    struct unit_log unit;
    struct scratch file;

    scratch_open(&file);
    unit_log_open(&unit, (struct log_options){.node = "node1", .file = file.path});
    log_say(&unit.log, LOG_INFO, "event", "before");
    log_say(&unit.log, LOG_ERROR, "event", "the error");
    assert_int_equal(occurrences(unit_log_shown(&unit), "\n"), 2);

    char *content = unit_read_all(file.descriptor);
    assert_int_equal(occurrences(content, "\n"), 2);
    free(content);
    log_say(&unit.log, LOG_INFO, "event", "after");
    assert_int_equal(occurrences(unit_log_shown(&unit), "\n"), 2);
    unit_log_close(&unit);
    scratch_close(&file);
}

static void a_flood_is_written_before_it_fills_the_memory(void **)
{
    struct unit_log unit;
    char hundred[101];

    memset(hundred, 'h', 100);
    hundred[100] = '\0';
    unit_log_open(&unit, (struct log_options){.node = "node1"});
    for (int i = 0; i < 20000; i++) {
        log_say(&unit.log, LOG_INFO, "event", "%s", hundred);
        assert_true(unit.log.screen.pending.length < 512 * 1024);
    }
    assert_int_equal(occurrences(unit_log_flushed(&unit), "\n"), 20000);
    unit_log_close(&unit);
}

static void closing_flushes_the_log_and_the_next_run_appends(void **)
{
    struct scratch file;

    scratch_open(&file);
    for (int run = 0; run < 2; run++) {
        struct log log;
        struct log_options options = {.node = "node1", .screen = -1, .file = file.path};
        assert_int_equal(log_open(&log, &options, nullptr), 0);
        log_say(&log, LOG_INFO, "event", "run %d", run);
        log_close(&log);
    }

    char *content = unit_read_all(file.descriptor);
    assert_int_equal(occurrences(content, "\n"), 2);
    assert_true(strstr(content, "run 0") < strstr(content, "run 1"));
    free(content);
    scratch_close(&file);
}

static void a_line_that_a_crash_cut_is_closed_before_the_next_run_writes(void **)
{
    struct scratch file;
    struct log log;

    scratch_open(&file);
    assert_int_equal(write(file.descriptor, "{\"ts\":\"20", 9), 9);
    struct log_options options = {.node = "node1", .screen = -1, .file = file.path};
    assert_int_equal(log_open(&log, &options, nullptr), 0);

    log_say(&log, LOG_INFO, "event", "the next run");
    log_close(&log);
    char *content = unit_read_all(file.descriptor);
    assert_memory_equal(content, "{\"ts\":\"20\n{\"ts\":\"", 17);
    assert_int_equal(occurrences(content, "\n"), 2);
    free(content);
    scratch_close(&file);
}

#define BOUND 4096

/* Checks that the events in a file continue from `*number` without a gap. The only other line allowed is the
 * one that begins a rotated file. */
static void read_numbers(const char *path, int *number)
{
    int descriptor = open(path, O_RDONLY | O_CLOEXEC);
    assert_true(descriptor >= 0);
    char *content = unit_read_all(descriptor);
    close(descriptor);
    assert_in_range(strlen(content), 1, BOUND + 512);
    for (char *line = strtok(content, "\n"); line != nullptr; line = strtok(nullptr, "\n")) {
        const char *found = strstr(line, "number ");
        if (found == nullptr) {
            assert_non_null(strstr(line, "\"event\":\"rotate\",\"before\":\"ordem-"));
            assert_non_null(strstr(line, ".1\"}"));
            continue;
        }
        int next = (int)strtol(found + strlen("number "), nullptr, 10);
        assert_true(*number < 0 || next == *number + 1);
        *number = next;
    }
    free(content);
}

static void a_full_file_is_rotated(void **)
{
    struct scratch file;
    struct log logs[2]; /* two processes may write to one file */
    char old[80];
    int number = -1;

    scratch_open(&file);
    snprintf(old, sizeof old, "%s.1", file.path);
    struct log_options options = {.node = "node1", .screen = -1, .file = file.path, .file_max = BOUND};
    for (int i = 0; i < 2; i++) {
        assert_int_equal(log_open(&logs[i], &options, nullptr), 0);
    }

    for (int i = 0; i < 1000; i++) {
        log_say(&logs[i % 2], LOG_INFO, "event", "number %d", i);
        log_flush(&logs[i % 2]);
    }
    log_close(&logs[0]);
    log_close(&logs[1]);

    read_numbers(old, &number);
    read_numbers(file.path, &number);
    assert_int_equal(number, 999);
    unlink(old);
    scratch_close(&file);
}

static void a_pipe_receives_the_lines_of_the_screen(void **)
{
    struct log log;
    int ends[2];
    char line[256];

    assert_int_equal(pipe(ends), 0);
    struct log_options options = {.node = "node1", .screen = ends[1], .screen_json = true};
    assert_int_equal(log_open(&log, &options, nullptr), 0);

    log_say(&log, LOG_INFO, "event", "through a pipe");
    log_close(&log);
    close(ends[1]); /* the log does not own this descriptor, and leaves it open */
    ssize_t length = read(ends[0], line, sizeof line - 1);
    assert_true(length > 0);

    line[length] = '\0';
    unit_hide_times(line);
    assert_string_equal(line, "{\"ts\":\"TIME\",\"level\":\"info\",\"node\":\"node1\",\"event\":\"event\","
                              "\"message\":\"through a pipe\"}\n");
    close(ends[0]);
}

static void a_file_that_cannot_be_opened_is_named_and_the_screen_still_works(void **)
{
    struct error error = {};
    struct log log;
    FILE *screen = tmpfile();
    struct log_options options = {.node = "node1", .screen = fileno(screen), .file = "/dev/null/log.jsonl"};

    assert_int_equal(log_open(&log, &options, &error), ERROR_FILE);
    assert_non_null(strstr(error.text, "LOG_FILE /dev/null/log.jsonl cannot be opened: "));
    log_say(&log, LOG_INFO, "event", "still here");
    log_close(&log);
    char *shown = unit_read_all(fileno(screen));
    assert_int_equal(occurrences(shown, "\"still here\""), 1);
    free(shown);
    fclose(screen);
}

static void a_full_disk_is_reported_once_and_the_screen_still_works(void **)
{
    struct unit_log unit;

    unit_log_open(&unit, (struct log_options){.node = "node1", .file = "/dev/full"});
    for (int i = 0; i < 50; i++) {
        log_say(&unit.log, LOG_INFO, "event", "number %d", i);
        log_flush(&unit.log);
    }
    const char *shown = unit_log_shown(&unit);
    assert_int_equal(occurrences(shown, "number "), 50);
    assert_int_equal(occurrences(shown, "level=error"), 1);
    assert_int_equal(occurrences(shown, "LOG_FILE /dev/full cannot be written: No space left on device"), 1);
    assert_int_equal(unit.log.file.pending.length, 0);
    assert_int_equal(unit.log.file.lost_lines, 51); /* this count includes the report itself */
    unit_log_close(&unit);
}

static void limit_files(rlim_t bytes)
{
    struct rlimit limit;
    getrlimit(RLIMIT_FSIZE, &limit);
    limit.rlim_cur = bytes < limit.rlim_max ? bytes : limit.rlim_max;
    setrlimit(RLIMIT_FSIZE, &limit);
}

/* Checks that each line is a whole event or a single fragment of one. Counts the whole events, and adds up
 * the reported gaps. A gap report that lacked only its line break appears twice. */
static void read_back(char *content, size_t *whole, size_t *reported_lost)
{
    struct json_object object = {};
    size_t length = strlen(content);
    size_t last_gap = 0;

    *whole = *reported_lost = 0;
    assert_true(length > 0 && content[length - 1] == '\n');
    for (char *line = strtok(content, "\n"); line != nullptr; line = strtok(nullptr, "\n")) {
        if (json_object_read(&object, text_of(line), nullptr) != 0) {
            continue;
        }
        const struct json_member *lines = json_object_get(&object, "lines");
        if (lines != nullptr) {
            assert_text_equal(json_object_get(&object, "fault")->text, TEXT("log_gap"));
            char digits[24];
            snprintf(digits, sizeof digits, "%.*s", (int)lines->text.length, lines->text.bytes);
            last_gap = strtoul(digits, nullptr, 10);
        } else {
            ++*whole;
            *reported_lost += last_gap;
            last_gap = 0;
        }
    }
    json_object_free(&object);
}

/* Logs ten lines to a disk with room for `room` bytes. The disk gets one more byte for each attempt, and
 * finally has no limit. The screen is a pipe, so the limit does not apply to it. */
static void fill_up_and_make_room(rlim_t room, size_t *written, char **content)
{
    struct scratch file;
    struct log log;
    int ends[2];
    static char shown[1 << 16];

    scratch_open(&file);
    assert_int_equal(pipe(ends), 0);
    struct log_options options = {.node = "node1", .screen = ends[1], .file = file.path};
    log_open(&log, &options, nullptr);

    for (int i = 0; i < 10; i++) {
        limit_files(room);
        log_say(&log, LOG_INFO, "event", "number %d", i);
        if (i % 2 == 1) {
            log_flush(&log);
        }
    }

    for (int i = 0; i < 150; i++) {
        limit_files(++room);
        log_flush(&log);
    }

    limit_files(RLIM_INFINITY);
    log_flush(&log);
    log_say(&log, LOG_INFO, "event", "at last");
    log_close(&log);

    close(ends[1]);
    ssize_t length = read(ends[0], shown, sizeof shown - 1);
    close(ends[0]);
    assert_true(length > 0);
    shown[length] = '\0';
    *written = occurrences(shown, "\n"); /* this count includes the reports of a full disk */
    *content = unit_read_all(file.descriptor);
    scratch_close(&file);
}

static void every_line_lost_on_a_full_disk_is_reported(void **)
{
    void (*before)(int) = signal(SIGXFSZ, SIG_IGN);

    for (rlim_t room = 0; room < 1200; room += 3) {
        char *content;
        size_t written;
        size_t whole;
        size_t reported_lost;
        fill_up_and_make_room(room, &written, &content);
        assert_null(strstr(content, "\n\n"));
        assert_non_null(strstr(content, "at last"));
        read_back(content, &whole, &reported_lost);
        /* A line that lacks only its line break is counted as lost, although it is in the file. */
        if (whole + reported_lost < written || whole + reported_lost > written + 1) {
            fail_msg("room for %lu bytes: %zu lines are there, %zu are reported as lost, %zu were written",
                     (unsigned long)room, whole, reported_lost, written);
        }
        free(content);
    }
    signal(SIGXFSZ, before);
}

UNIT_MAIN(cmocka_unit_test(lines_are_gathered_until_a_flush), cmocka_unit_test(an_error_flushes_the_log),
          cmocka_unit_test(a_flood_is_written_before_it_fills_the_memory),
          cmocka_unit_test(closing_flushes_the_log_and_the_next_run_appends),
          cmocka_unit_test(a_line_that_a_crash_cut_is_closed_before_the_next_run_writes),
          cmocka_unit_test(a_full_file_is_rotated), cmocka_unit_test(a_pipe_receives_the_lines_of_the_screen),
          cmocka_unit_test(a_file_that_cannot_be_opened_is_named_and_the_screen_still_works),
          cmocka_unit_test(a_full_disk_is_reported_once_and_the_screen_still_works),
          cmocka_unit_test(every_line_lost_on_a_full_disk_is_reported))
