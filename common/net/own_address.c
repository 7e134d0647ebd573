#include "common/net/own_address.h"

#include <errno.h>
#include <netdb.h>
#include <unistd.h>

#define CHECK_EVERY_MS 500

/* True for a numeric address that no interface has: the kernel then refuses to bind a socket to it. */
static bool is_unassigned(const char *host)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_DGRAM, .ai_flags = AI_NUMERICHOST};
    struct addrinfo *address;

    if (getaddrinfo(host, NULL, &hints, &address) != 0) {
        return false;
    }
    int probe = socket(address->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool is_refused = bind(probe, address->ai_addr, address->ai_addrlen) != 0 && errno == EADDRNOTAVAIL;
    close(probe);
    freeaddrinfo(address);
    return is_refused;
}

bool own_address_check(struct own_address *own, struct log *log, uint64_t now_ms)
{
    if (now_ms < own->check_at_ms) {
        return false;
    }
    own->check_at_ms = now_ms + CHECK_EVERY_MS;
    bool is_missing = is_unassigned(own->target->host);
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
