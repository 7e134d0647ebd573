/* lab/run/ports: a server can listen on a reserved port, but a second reservation cannot take it. */
#include "lab/run/ports.h"

#include "tests/unit/unit.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#define HOSTS 2
#define HELD  300 /* without a reservation, this many random pairs would collide about six times */

/* Returns a socket that listens at 127.0.0.`host`, or -1. */
static int serve(unsigned host, uint16_t port)
{
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons(port),
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK - 1 + host)};
    const int on = 1;
    int server = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    assert_true(server >= 0);
    assert_int_equal(setsockopt(server, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on), 0);
    if (bind(server, (struct sockaddr *)&address, sizeof address) != 0 || listen(server, 1) != 0) {
        close(server);
        return -1;
    }
    return server;
}

static void servers_listen_on_held_ports_again_and_again(void **)
{
    struct ports ports = {};
    struct error error;

    assert_int_equal(ports_hold(&ports, 3, HOSTS, &error), 0);
    for (int round = 0; round < 2; round++) {
        for (unsigned port = 0; port < 3; port++) {
            for (unsigned host = 1; host <= HOSTS; host++) {
                int server = serve(host, (uint16_t)(ports.first + port));
                assert_true(server >= 0);
                close(server);
            }
        }
    }
    ports_release(&ports);
}

static void a_port_is_not_reserved_twice(void **)
{
    static struct ports held[HELD];
    static bool taken[65536];
    struct error error;

    for (size_t i = 0; i < HELD; i++) {
        assert_int_equal(ports_hold(&held[i], 2, 1, &error), 0);
        assert_false(taken[held[i].first] || taken[held[i].first + 1]);
        taken[held[i].first] = taken[held[i].first + 1] = true;
    }
    for (size_t i = 0; i < HELD; i++) {
        ports_release(&held[i]);
    }
}

UNIT_MAIN(cmocka_unit_test(servers_listen_on_held_ports_again_and_again),
          cmocka_unit_test(a_port_is_not_reserved_twice))
