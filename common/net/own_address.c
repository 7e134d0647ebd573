#include "common/net/own_address.h"

#include <errno.h>
#include <netdb.h>
#include <unistd.h>

#define CHECK_EVERY_MS 500

/* The kernel refuses to bind a socket to such an address. */
bool own_address_is_unassigned(const char *host)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_DGRAM, .ai_flags = AI_NUMERICHOST};
    struct addrinfo *address;

    if (getaddrinfo(host, nullptr, &hints, &address) != 0) {
        return false;
    }
    int probe = socket(address->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool is_refused = bind(probe, address->ai_addr, address->ai_addrlen) != 0 && errno == EADDRNOTAVAIL;
    close(probe);
    freeaddrinfo(address);
    return is_refused;
}

/* Connecting a UDP socket sends nothing, but makes the kernel choose its source address. */
bool own_address_toward(const char *host, char source[TARGET_HOST_MAX])
{
    const struct addrinfo hints = {.ai_socktype = SOCK_DGRAM, .ai_flags = AI_NUMERICHOST};
    struct addrinfo *address;
    struct sockaddr_storage own;
    socklen_t size = sizeof own;

    if (getaddrinfo(host, nullptr, &hints, &address) != 0) {
        return false;
    }
    int probe = socket(address->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool has_route = connect(probe, address->ai_addr, address->ai_addrlen) == 0 &&
                     getsockname(probe, (struct sockaddr *)&own, &size) == 0;
    close(probe);
    freeaddrinfo(address);
    return has_route && getnameinfo((struct sockaddr *)&own, size, source, TARGET_HOST_MAX, nullptr, 0,
                                    NI_NUMERICHOST) == 0;
}

bool own_address_check(struct own_address *own, struct log *log, uint64_t now_ms)
{
    if (now_ms < own->check_at_ms) {
        return false;
    }
    own->check_at_ms = now_ms + CHECK_EVERY_MS;
    bool is_missing = own_address_is_unassigned(own->target->host);
    own->was_assigned = own->was_assigned || !is_missing;
    if (!own->was_assigned || is_missing == own->is_lost) {
        return false;
    }
    own->is_lost = is_missing;
    if (own->is_lost) {
        log_say(log, LOG_ERROR, "disconnect",
                "this machine has lost the address %s, so the others cannot reach this process: it waits "
                "until the "
                "address returns, or until you restart all with the new one in %s",
                own->target->host, own->variable);
    } else {
        log_say(log, LOG_INFO, "connect", "this machine has the address %s again", own->target->host);
    }
    return true;
}
