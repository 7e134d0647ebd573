/* lab/base/subprocess: arguments reach the program unchanged, and the caller learns how the program ended. */
#include "tests/unit/unit.h"

#include "lab/base/subprocess.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>

/* Runs a program that must succeed, and compares what it printed. */
static void assert_prints(struct subprocess subprocess, const char *expected)
{
    struct buffer printed = {};

    subprocess.output = STREAM_CAPTURED;
    subprocess.captured = &printed;
    assert_int_equal(subprocess_run(&subprocess), 0);
    assert_string_equal(buffer_string(&printed), expected);
    buffer_free(&printed);
}

static void no_shell_reads_the_arguments(void **)
{
    assert_prints((struct subprocess){LIST_OF("printf", "[%s]", "a b", "$HOME", "'\"; *", "")},
                  "[a b][$HOME]['\"; *][]");
}

static void the_status_names_the_exit_the_signal_or_the_missing_program(void **)
{
    assert_int_equal(subprocess_run(&(struct subprocess){LIST_OF("sh", "-c", "exit 3")}), 3);
    assert_int_equal(subprocess_run(&(struct subprocess){LIST_OF("sh", "-c", "kill -KILL $$")}),
                     SUBPROCESS_SIGNALLED + SIGKILL);
    assert_int_equal(subprocess_run(&(struct subprocess){LIST_OF("ordem-has-no-such-program")}), -ENOENT);
}

static void variables_are_set_removed_and_inherited(void **)
{
    setenv("FIRST", "old", 1);
    setenv("SECOND", "old", 1);
    setenv("SECOND_TOO", "inherited", 1);
    assert_prints((struct subprocess){LIST_OF("sh", "-c", "echo $FIRST ${SECOND-removed} $SECOND_TOO"),
                                      .environment = LIST_OF("FIRST=new", "SECOND")},
                  "new removed inherited\n");
    assert_string_equal(getenv("FIRST"), "old");
}

static void the_program_runs_in_the_given_folder(void **)
{
    assert_prints((struct subprocess){LIST_OF("pwd"), .folder = "/"}, "/\n");
}

static void errors_are_captured_or_discarded(void **)
{
    const char *const *both = LIST_OF("sh", "-c", "echo out; echo error >&2");

    assert_prints((struct subprocess){both, .errors = STREAM_CAPTURED}, "out\nerror\n");
    assert_prints((struct subprocess){both, .errors = STREAM_DISCARDED}, "out\n");
}

static void output_beyond_the_limit_does_not_block_the_program(void **)
{
    assert_prints((struct subprocess){LIST_OF("seq", "100000"), .captured_max = 4}, "1\n2\n");
}

UNIT_MAIN(cmocka_unit_test(no_shell_reads_the_arguments),
          cmocka_unit_test(the_status_names_the_exit_the_signal_or_the_missing_program),
          cmocka_unit_test(variables_are_set_removed_and_inherited),
          cmocka_unit_test(the_program_runs_in_the_given_folder),
          cmocka_unit_test(errors_are_captured_or_discarded),
          cmocka_unit_test(output_beyond_the_limit_does_not_block_the_program))
