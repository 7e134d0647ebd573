/* paxos/process/log_book: the book returns the last lines, also those of an earlier run, and limits the size
 * of its file. */
#include "common/json/json.h"
#include "paxos/process/log_book.h"
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char folder[64];
static char path[96];

static int make_folder(void **)
{
    snprintf(folder, sizeof folder, "/tmp/ordem-book-XXXXXX");
    if (mkdtemp(folder) == nullptr) {
        return -1;
    }
    snprintf(path, sizeof path, "%s/a_all.log", folder);
    return 0;
}

static int remove_folder(void **)
{
    char old[128];

    snprintf(old, sizeof old, "%s.1", path);
    (void)unlink(old);
    (void)unlink(path);
    return rmdir(folder);
}

static void add(struct log_book *book, int number)
{
    char line[64];

    snprintf(line, sizeof line, "{\"number\":%d}", number);
    log_book_add(book, text_of(line));
}

/* Checks the number of lines that the book returns, and the numbers of the first and the last line. */
static void assert_lines(const struct log_book *book, size_t count, int first, int last)
{
    struct buffer out = {};
    char wanted[64];
    size_t lines = 0;

    log_book_write(book, TEXT(""), &out);
    buffer_add_char(&out, '\0');
    for (size_t i = 0; i < out.length; i++) {
        lines += out.bytes[i] == '{';
    }
    assert_int_equal(lines, count);
    snprintf(wanted, sizeof wanted, "[\n{\"number\":%d}", first);
    assert_ptr_equal(strstr(out.bytes, wanted), out.bytes);
    snprintf(wanted, sizeof wanted, "{\"number\":%d}]", last);
    assert_non_null(strstr(out.bytes, wanted));
    buffer_free(&out);
}

static void only_the_last_lines_are_returned(void **)
{
    static struct log_book book;
    struct buffer out = {};

    log_book_add(&book, TEXT("{}")); /* a book that is not open ignores the line */
    log_book_write(&book, TEXT(""), &out);
    assert_text_equal(buffer_text(&out), TEXT("[]"));
    buffer_free(&out);
    assert_int_equal(log_book_open(&book, path, nullptr), 0);

    add(&book, 1);
    assert_lines(&book, 1, 1, 1);
    for (int i = 2; i <= LOG_BOOK_LINES + 10; i++) {
        add(&book, i);
    }
    assert_lines(&book, LOG_BOOK_LINES, 11, LOG_BOOK_LINES + 10);
    log_book_flush(&book, "a");
    log_book_close(&book);
}

static void a_reopened_book_has_the_valid_lines_of_its_file(void **)
{
    static struct log_book book;

    assert_int_equal(log_book_open(&book, path, nullptr), 0);
    add(&book, 1);
    log_book_flush(&book, "a");
    log_book_close(&book);
    FILE *file = fopen(path, "a");
    assert_non_null(file);
    assert_true(fputs("no JSON\n{\"number\":2}\n{\"number\":", file) >= 0); /* a crash cut the last line */
    assert_int_equal(fclose(file), 0);
    assert_int_equal(log_book_open(&book, path, nullptr), 0);

    add(&book, 3);
    log_book_flush(&book, "a");
    assert_lines(&book, 3, 1, 3);
    log_book_close(&book);
    assert_int_equal(log_book_open(&book, path, nullptr), 0);
    assert_lines(&book, 3, 1, 3);
    log_book_close(&book);
}

#define EARLY "{\"ts\":\"2026-11-21T09:30:00.123456Z\",\"level\":\"info\"}"
#define LATE  "{\"ts\":\"2026-11-21T09:30:00.123457Z\",\"level\":\"info\"}"

static void a_second_request_gets_only_new_lines(void **)
{
    static struct log_book book;
    struct buffer out = {};

    assert_int_equal(log_book_open(&book, path, nullptr), 0);
    log_book_add(&book, TEXT(EARLY));
    log_book_add(&book, TEXT(LATE));
    log_book_write(&book, TEXT("2026-11-21T09:30:00.123456Z"), &out);
    assert_text_equal(buffer_text(&out), TEXT("[\n" LATE "]"));
    buffer_clear(&out);
    log_book_write(&book, TEXT("2026-11-21T09:30:00.123457Z"), &out);
    assert_text_equal(buffer_text(&out), TEXT("[]"));
    buffer_free(&out);
    log_book_flush(&book, "a");
    log_book_close(&book);
}

static long size_of(const char *name)
{
    struct stat status;
    return stat(name, &status) == 0 ? (long)status.st_size : -1;
}

static void a_full_file_is_rotated(void **)
{
    static struct log_book book;
    static char line[LOG_BOOK_LINE_MAX + 2];
    char old[128];

    snprintf(old, sizeof old, "%s.1", path);
    snprintf(line, sizeof line, "{\"long\":\"%0*d\"}", LOG_BOOK_LINE_MAX - 11, 0);
    assert_int_equal(log_book_open(&book, path, nullptr), 0);

    for (int i = 0; i < 3 * LOG_BOOK_BYTES / LOG_BOOK_LINE_MAX; i++) {
        log_book_add(&book, text_of(line));
        log_book_flush(&book, "a");
    }
    add(&book, 7);
    log_book_flush(&book, "a");
    assert_in_range(size_of(old), LOG_BOOK_BYTES, LOG_BOOK_BYTES + LOG_BOOK_LINE_MAX);
    assert_in_range(size_of(path), 1, LOG_BOOK_BYTES);
    log_book_close(&book);
}

static void the_error_names_a_file_that_cannot_be_opened(void **)
{
    static struct log_book book;
    struct error error = {};

    assert_int_equal(log_book_open(&book, "/dev/null/x", &error), ERROR_FILE);
    assert_non_null(strstr(error.text, "/dev/null/x"));
}

#define IN_FOLDER(name) cmocka_unit_test_setup_teardown(name, make_folder, remove_folder)

UNIT_MAIN(IN_FOLDER(only_the_last_lines_are_returned),
          IN_FOLDER(a_reopened_book_has_the_valid_lines_of_its_file),
          IN_FOLDER(a_second_request_gets_only_new_lines), IN_FOLDER(a_full_file_is_rotated),
          cmocka_unit_test(the_error_names_a_file_that_cannot_be_opened))
