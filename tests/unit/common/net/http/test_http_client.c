/* common/net/http/http_client: connect() fails at once, as it does without a route or a free socket. */
#include "common/net/http/http_client.h"

#include "common/base/container_of.h"
#include "tests/unit/unit.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>

struct fixture {
    uv_loop_t loop;
    struct http_client client;
    struct http_call call;
    unsigned ended, wanted; /* each call that ends starts another, until `wanted` have ended */
    bool calling;
};

static unsigned attempts;

/* Replaces the C library's function, for libuv too. The type of the address is glibc's. */
int connect(int, __CONST_SOCKADDR_ARG, socklen_t)
{
    attempts++;
    errno = ENETUNREACH;
    return -1;
}

static void call(struct fixture *fixture)
{
    fixture->calling = true;
    http_client_call(&fixture->client, &fixture->call, "GET", "/", (struct text){}, 60000);
    fixture->calling = false;
}

static void on_done(struct http_call *http_call, const struct http_response *response)
{
    struct fixture *fixture = container_of(http_call, struct fixture, call);

    assert_false(fixture->calling);
    assert_int_equal(response->status, HTTP_UNREACHABLE);
    assert_non_null(strstr(response->body.bytes, "network is unreachable"));
    if (++fixture->ended < fixture->wanted) {
        call(fixture);
    }
}

static void an_immediate_failure_to_connect_ends_each_call_once(void **)
{
    static struct fixture fixture = {.wanted = 1000, .call.on_done = on_done};
    struct error error;

    assert_int_equal(uv_loop_init(&fixture.loop), 0);
    assert_int_equal(http_client_init(&fixture.client, &fixture.loop, "127.0.0.1:1", 0, &error), 0);
    call(&fixture);
    while (fixture.ended < fixture.wanted) {
        uv_run(&fixture.loop, UV_RUN_ONCE);
    }
    assert_int_equal(attempts, fixture.wanted);
    http_client_close(&fixture.client);
    uv_run(&fixture.loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&fixture.loop), 0);
    http_call_free(&fixture.call);
}

UNIT_MAIN(cmocka_unit_test(an_immediate_failure_to_connect_ends_each_call_once))
