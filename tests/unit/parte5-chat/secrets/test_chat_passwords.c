/* parte5-chat/secrets/passwords: hashing and comparing passwords outside the event loop. */
#include "parte5-chat/secrets/passwords.h"

#include "common/base/container_of.h"
#include "tests/unit/unit.h"

#include <sodium.h>

struct request {
    struct password_task task;
    bool answered;
};

static void on_done(struct password_task *task)
{
    struct request *request = container_of(task, struct request, task);

    assert_false(request->answered);
    assert_true(sodium_is_zero((const unsigned char *)task->password, sizeof task->password));
    request->answered = true;
}

static bool compare(struct passwords *passwords, const char *password, struct text hash)
{
    struct request request = {.task.on_done = on_done};

    assert_int_equal(passwords_compare(passwords, &request.task, text_of(password), hash, nullptr), 0);
    uv_run(passwords->loop, UV_RUN_DEFAULT);
    assert_true(request.answered);
    return request.task.succeeded;
}

static void a_hash_matches_only_its_password(void **)
{
    struct passwords passwords;
    struct request request = {.task.on_done = on_done};
    uv_loop_t loop;

    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(passwords_open(&passwords, &loop, nullptr), 0);
    assert_int_equal(passwords_hash(&passwords, &request.task, TEXT("segredo"), nullptr), 0);
    assert_false(request.answered); /* the callback comes later, so the loop keeps running */
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_true(request.answered && request.task.succeeded);
    assert_memory_equal(request.task.hash, "$argon2id$", 10);
    assert_null(strstr(request.task.hash, "segredo"));

    struct text hash = text_of(request.task.hash);
    assert_true(compare(&passwords, "segredo", hash));
    assert_false(compare(&passwords, "Segredo", hash));
    assert_false(compare(&passwords, "", hash));
    assert_false(compare(&passwords, "segredo", TEXT(""))); /* an unknown user */
    assert_false(compare(&passwords, "segredo", TEXT("segredo")));
    /* A hash from another program, which asks for 4 TiB of memory. */
    assert_false(compare(&passwords, "segredo",
                         TEXT("$argon2id$v=19$m=4294967295,t=2,p=1$c29tZXNhbHRzb21lc2FsdA$"
                              "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA")));
    passwords_close(&passwords);
    assert_int_equal(uv_loop_close(&loop), 0);
}

static void the_queue_is_bounded_and_closing_cancels_waiting_tasks(void **)
{
    static struct request request[PASSWORDS_AT_ONCE + PASSWORDS_WAITING + 1];
    struct passwords passwords;
    struct error error;
    uv_loop_t loop;
    size_t started = 0;

    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(passwords_open(&passwords, &loop, nullptr), 0);
    for (; started < COUNT_OF(request); started++) {
        request[started].task.on_done = on_done;
        int code = passwords_hash(&passwords, &request[started].task, TEXT("x"), &error);
        assert_int_equal(code, started < PASSWORDS_AT_ONCE + PASSWORDS_WAITING ? 0 : ERROR_FULL);
    }

    /* The running tasks finish, the waiting ones fail, and the refused one gets no callback. */
    passwords_close(&passwords);
    uv_run(&loop, UV_RUN_DEFAULT);
    for (size_t i = 0; i + 1 < started; i++) {
        assert_true(request[i].answered);
        assert_int_equal(request[i].task.succeeded, i < PASSWORDS_AT_ONCE);
    }
    assert_false(request[started - 1].answered);
    assert_int_equal(uv_loop_close(&loop), 0);
}

/* ThreadSanitizer: the threads of the event loop hash the passwords. */
UNIT_MAIN(cmocka_unit_test(a_hash_matches_only_its_password),
          cmocka_unit_test(the_queue_is_bounded_and_closing_cancels_waiting_tasks))
