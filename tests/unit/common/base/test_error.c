/* common/base/error: an error is one sentence with its causes, in English and in the user's language. */
#include "common/base/error.h"

#include "tests/unit/unit.h"

#include <errno.h>
#include <string.h>

static void a_sentence_is_set_with_its_code(void **)
{
    struct error error;

    assert_int_equal(error_set(&error, ERROR_CONFIG, "%s is \"%s\"", "X", "olá\n"), ERROR_CONFIG);
    assert_int_equal(error.code, ERROR_CONFIG);
    assert_string_equal(error.text, "X is \"olá?\"");
    assert_string_equal(error.words, error.text); /* this test has selected no language */
}

static void reasons_are_appended_after_colons(void **)
{
    struct error cause;
    struct error error;

    error_set(&cause, ERROR_FILE, "the file");
    error_because(&cause, "bad\x1b[31m");
    error_set(&error, ERROR_CONFIG, "the setting");
    error_because_of(&error, &cause);
    error_because_errno(&error, ENOENT);
    assert_string_equal(error.text, "the setting: the file: bad?[31m: No such file or directory");
    assert_string_equal(error.words, error.text);
    assert_int_equal(error.code, ERROR_CONFIG);
    error_because_errno(&error, 99999);
    assert_non_null(strstr(error.text, ": an unknown error"));
}

static void a_long_error_is_cut_and_stays_valid_utf8(void **)
{
    struct error error;
    char name[1000];

    for (size_t i = 0; i + 2 < sizeof name; i += 2) {
        memcpy(&name[i], "é", sizeof "é");
    }
    error_set(&error, ERROR_FILE, "a%s", name);
    for (int i = 0; i < 3; i++) {
        error_because(&error, name);
    }
    assert_true(strlen(error.text) < sizeof error.text && strlen(error.words) < sizeof error.words);
    assert_true(text_is_utf8(text_of(error.text)) && text_is_utf8(text_of(error.words)));
}

static void the_error_argument_may_be_null(void **)
{
    assert_int_equal(error_set(nullptr, ERROR_FULL, "no room"), ERROR_FULL);
    error_because(nullptr, "a reason");
    error_because_errno(nullptr, EACCES);
    error_because_of(nullptr, &(struct error){.text = "x", .words = "y"});
}

static void setting_an_error_does_not_change_errno(void **)
{
    struct error error;

    errno = EACCES;
    error_set(&error, ERROR_FILE, "%s", "x");
    assert_int_equal(errno, EACCES);
}

UNIT_MAIN(cmocka_unit_test(a_sentence_is_set_with_its_code),
          cmocka_unit_test(reasons_are_appended_after_colons),
          cmocka_unit_test(a_long_error_is_cut_and_stays_valid_utf8),
          cmocka_unit_test(the_error_argument_may_be_null),
          cmocka_unit_test(setting_an_error_does_not_change_errno))
