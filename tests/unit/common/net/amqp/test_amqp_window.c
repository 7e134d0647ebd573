/* common/net/amqp/amqp_window: publishes keep their order, whatever the broker confirms, and whenever the
 * connection breaks. */
#include "common/base/error.h"
#include "common/base/random.h"
#include "common/net/amqp/amqp_window.h"

#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

static void add_publish(struct amqp_window *window, const char *name)
{
    struct amqp_job *job = amqp_job_new(TEXT("x"), TEXT(""), (struct text){}, text_of(name));

    DL_APPEND(window->waiting, job);
}

static bool is_empty(const struct amqp_window *window)
{
    return window->waiting == nullptr && window->sent == nullptr;
}

static void free_done(struct amqp_window *window)
{
    while (window->done != nullptr) {
        struct amqp_job *job = window->done;
        window->done = job->next;
        free(job);
    }
}

static void close_window(struct amqp_window *window)
{
    amqp_window_rewind(window, false);
    amqp_window_fail(window, ERROR_BROKER);
    free_done(window);
}

/* Expects the window to send exactly these publishes. Each letter of `names` is one. */
static void assert_sends(struct amqp_window *window, const char *names)
{
    for (; *names != '\0'; names++) {
        struct amqp_job *job = amqp_window_send(window);
        assert_non_null(job);
        assert_text_equal(job->body, ((struct text){names, 1}));
    }
    assert_null(amqp_window_send(window));
}

/* Expects exactly these publishes to have ended, each with `code`, and frees them. */
static void assert_done(struct amqp_window *window, const char *names, int code)
{
    for (struct amqp_job *job = window->done; job != nullptr; job = job->next, names++) {
        assert_text_equal(job->body, ((struct text){names, 1}));
        assert_int_equal(job->code, code);
    }
    assert_int_equal(*names, '\0');
    free_done(window);
}

/* Opens a window in which one publish waits for each letter of `names`. */
static void open_window(struct amqp_window *window, unsigned size, const char *names)
{
    *window = (struct amqp_window){.size = size};
    for (; *names != '\0'; names++) {
        add_publish(window, (char[]){*names, '\0'});
    }
}

static void a_job_holds_copies(void **)
{
    char body[] = "body";
    struct amqp_job *job = amqp_job_new(TEXT("ex"), TEXT("key"), TEXT("back"), text_of(body));

    memset(body, 'x', 4);
    assert_text_equal(job->exchange, TEXT("ex"));
    assert_text_equal(job->routing_key, TEXT("key"));
    assert_text_equal(job->reply_to, TEXT("back"));
    assert_text_equal(job->body, TEXT("body"));
    assert_int_equal(job->size, sizeof *job + 13);
    free(job);
}

static void the_window_limits_unconfirmed_publishes(void **)
{
    struct amqp_window window;

    open_window(&window, 3, "abcde");
    assert_sends(&window, "abc");
    amqp_window_confirm(&window, 1, false, 0);
    assert_done(&window, "a", 0);
    assert_sends(&window, "d");

    amqp_window_confirm(&window, 3, false, 0); /* out of order: b holds its place */
    assert_done(&window, "c", 0);
    assert_sends(&window, "");

    amqp_window_confirm(&window, 2, false, ERROR_BROKER);
    assert_done(&window, "b", ERROR_BROKER);
    assert_sends(&window, "e");
    assert_false(is_empty(&window));

    amqp_window_confirm(&window, 0, true, 0); /* tag 0 means all */
    assert_done(&window, "de", 0);
    assert_true(is_empty(&window));
    close_window(&window);
}

static void a_publish_waits_from_the_moment_at_which_it_is_the_oldest(void **)
{
    struct amqp_window window;

    open_window(&window, 4, "abc");
    assert_int_equal(amqp_window_wait(&window, 100), 0);
    assert_sends(&window, "abc");
    assert_int_equal(amqp_window_wait(&window, 100), 100);

    amqp_window_confirm(&window, 2, false, 0); /* the confirms of later ones do not help it */
    assert_int_equal(amqp_window_wait(&window, 100), 200);
    amqp_window_confirm(&window, 1, false, 0);
    assert_int_equal(amqp_window_wait(&window, 30), 30);

    amqp_window_rewind(&window, false);
    assert_sends(&window, "c");
    assert_int_equal(amqp_window_wait(&window, 7), 7);
    close_window(&window);
}

static void unknown_and_repeated_confirms_change_nothing(void **)
{
    struct amqp_window window;

    open_window(&window, 4, "abc");
    amqp_window_confirm(&window, 1, false, 0);
    amqp_window_confirm(&window, 0, false, 0);
    amqp_window_confirm(&window, 0, true, 0);
    amqp_window_confirm(&window, UINT64_MAX, true, 0);
    assert_done(&window, "", 0);
    assert_sends(&window, "abc");

    amqp_window_confirm(&window, 4, false, 0);
    amqp_window_confirm(&window, UINT64_MAX, false, 0);
    assert_done(&window, "", 0);

    amqp_window_confirm(&window, 2, true, 0);
    amqp_window_confirm(&window, 2, true, 0);
    amqp_window_confirm(&window, 1, false, 0);
    assert_done(&window, "ab", 0);

    amqp_window_confirm(&window, UINT64_MAX, true, 0);
    assert_done(&window, "c", 0);
    close_window(&window);
}

static void unconfirmed_publishes_are_sent_again_in_order_after_a_break(void **)
{
    struct amqp_window window;

    open_window(&window, 4, "abcdef");
    assert_sends(&window, "abcd");
    amqp_window_confirm(&window, 2, false, 0);
    assert_done(&window, "b", 0);
    amqp_window_rewind(&window, false);
    assert_sends(&window, "acde");
    amqp_window_confirm(&window, 4, true, 0);
    assert_done(&window, "acde", 0);
    assert_sends(&window, "f");
    close_window(&window);
}

static void a_refused_publish_is_found_by_sending_one_at_a_time(void **)
{
    struct amqp_window window;

    open_window(&window, 4, "abcdef"); /* the broker refuses c */
    assert_sends(&window, "abcd");
    amqp_window_rewind(&window, true);
    assert_sends(&window, "a");

    amqp_window_confirm(&window, 1, false, 0);
    assert_sends(&window, "b");
    amqp_window_confirm(&window, 2, false, 0);
    assert_done(&window, "ab", 0);
    assert_sends(&window, "c");

    amqp_window_rewind(&window, true);
    assert_done(&window, "c", ERROR_BROKER);
    assert_sends(&window, "d");

    amqp_window_confirm(&window, 1, false, 0);
    assert_done(&window, "d", 0);
    assert_sends(&window, "ef"); /* those were never suspected */
    close_window(&window);
}

static void the_first_refusal_fails_no_publish(void **)
{
    struct amqp_window window;

    open_window(&window, 4, "a"); /* the exchange may have been deleted; the link declares it again */
    assert_sends(&window, "a");
    amqp_window_rewind(&window, true);
    assert_done(&window, "", 0);
    assert_sends(&window, "a");
    amqp_window_confirm(&window, 1, false, 0);
    assert_done(&window, "a", 0);
    close_window(&window);
}

static unsigned number_of(const struct amqp_job *job)
{
    char digits[8] = {};

    memcpy(digits, job->body.bytes, job->body.length);
    return (unsigned)strtoul(digits, nullptr, 10);
}

static void random_confirms_and_breaks_lose_and_reorder_nothing(void **)
{
    for (uint64_t seed = 1; seed <= 200; seed++) {
        struct random random = {seed};
        struct amqp_window window;
        unsigned added = 0;
        unsigned done[200] = {};
        unsigned last_sent = 0;
        char name[8];

        open_window(&window, 1 + (unsigned)random_below(&random, 20), "");
        while (added < 200 || !is_empty(&window)) {
            if (added < 200 && random_below(&random, 2) == 0) {
                snprintf(name, sizeof name, "%u", added++);
                add_publish(&window, name);
            }

            /* On one connection, publishes are sent in the order in which they were added. */
            struct amqp_job *job = amqp_window_send(&window);
            if (job != nullptr) {
                unsigned number = number_of(job);
                assert_true(number >= last_sent);
                last_sent = number;
            }

            /* Sometimes the broker confirms one or several, and sometimes the connection breaks. */
            uint64_t sent = window.sent != nullptr ? window.last_tag + 1 - window.sent->tag : 0;
            if (sent > 0 && random_below(&random, 2) == 0) {
                bool is_multiple = random_below(&random, 2) == 0;
                amqp_window_confirm(&window, window.sent->tag + random_below(&random, sent), is_multiple, 0);
            }
            if (random_below(&random, 30) == 0) {
                amqp_window_rewind(&window, false);
                last_sent = 0;
            }
            DL_FOREACH(window.done, job)
            {
                done[number_of(job)]++;
            }
            free_done(&window);
        }

        /* Each publish has ended exactly once. */
        for (size_t i = 0; i < 200; i++) {
            assert_int_equal(done[i], 1);
        }
        close_window(&window);
    }
}

UNIT_MAIN(cmocka_unit_test(a_job_holds_copies), cmocka_unit_test(the_window_limits_unconfirmed_publishes),
          cmocka_unit_test(a_publish_waits_from_the_moment_at_which_it_is_the_oldest),
          cmocka_unit_test(unknown_and_repeated_confirms_change_nothing),
          cmocka_unit_test(unconfirmed_publishes_are_sent_again_in_order_after_a_break),
          cmocka_unit_test(a_refused_publish_is_found_by_sending_one_at_a_time),
          cmocka_unit_test(the_first_refusal_fails_no_publish),
          cmocka_unit_test(random_confirms_and_breaks_lose_and_reorder_nothing))
