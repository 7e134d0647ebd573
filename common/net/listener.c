#include "common/net/listener.h"

#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>

#define BACKLOG 1024 /* connections that may wait to be accepted */

/* The port has the same offset in both families. */
union address {
    struct sockaddr_in6 ip6;
    struct sockaddr_in ip4;
    struct sockaddr any;
};

void listener_raise_file_limit(void)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < limit.rlim_max) {
        limit.rlim_cur = limit.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &limit); /* a failure only limits the connections */
    }
}

/* Binds one socket for IPv4 and IPv6; on a machine without IPv6, one for IPv4. */
static int bind_all(uv_tcp_t *listener, uint16_t port)
{
    struct sockaddr_in6 ip6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
    struct sockaddr_in ip4 = {.sin_family = AF_INET, .sin_port = htons(port)};
    int status = uv_tcp_bind(listener, (const struct sockaddr *)&ip6, 0);

    if (status == UV_EAFNOSUPPORT || status == UV_EADDRNOTAVAIL || status == UV_EINVAL) {
        status = uv_tcp_bind(listener, (const struct sockaddr *)&ip4, 0);
    }
    return status;
}

int listener_open(uv_tcp_t *listener, uv_loop_t *loop, const char *host, uint16_t port,
                  uv_connection_cb on_connection, uint16_t *bound, struct error *error)
{
    union address address = {0};
    int length = sizeof address;

    if (host != NULL && uv_ip4_addr(host, port, &address.ip4) != 0 &&
        uv_ip6_addr(host, port, &address.ip6) != 0) {
        return error_set(error, ERROR_CONFIG,
                         "the host is \"%.60s\": an IPv4 or IPv6 address of this machine is allowed", host);
    }
    listener_raise_file_limit();
    uv_tcp_init(loop, listener);
    int status = host != NULL ? uv_tcp_bind(listener, &address.any, 0) : bind_all(listener, port);
    if (status == 0) {
        status = uv_listen((uv_stream_t *)listener, BACKLOG, on_connection);
    }
    if (status == 0) {
        (void)uv_tcp_getsockname(listener, &address.any, &length);
        *bound = ntohs(address.ip4.sin_port);
        return 0;
    }
    uv_close((uv_handle_t *)listener, NULL);
    if (status == UV_EADDRINUSE) {
        return error_set(error, ERROR_NETWORK,
                         "port %u cannot be listened on: address already in use (stop what listens "
                         "there, which ss -ltnp shows, or choose another port)",
                         (unsigned)port);
    }
    return error_set_because(error, ERROR_NETWORK, uv_strerror(status), "port %u cannot be listened on",
                             (unsigned)port);
}

void listener_peer_name(const uv_tcp_t *tcp, char out[LISTENER_PEER_LENGTH])
{
    union address address = {0};
    int length = sizeof address;
    char text[INET6_ADDRSTRLEN] = "?";

    if (uv_tcp_getpeername(tcp, &address.any, &length) == 0) {
        uv_ip_name(&address.any, text, sizeof text);
    }
    /* A dual-stack socket shows an IPv4 peer with this prefix. */
    const char *host = strncmp(text, "::ffff:", 7) == 0 ? text + 7 : text;
    snprintf(out, LISTENER_PEER_LENGTH, strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host,
             (unsigned)ntohs(address.ip4.sin_port));
}
