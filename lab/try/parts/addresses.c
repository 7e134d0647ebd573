/* The functions of common/net/bind_host.c that a part's program calls. A simulated process has no address. */
#include "common/net/bind_host.h"

#pragma GCC diagnostic ignored "-Wunused-parameter"

int bind_host_read(struct bind_host *host, struct error *error)
{
    *host = (struct bind_host){BIND_LOOPBACK};
    return 0;
}

bool bind_host_is_needed_at(const char *address)
{
    return false;
}
