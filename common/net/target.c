#include "common/net/target.h"

#include "common/base/container_of.h"
#include "common/base/text.h"
#include "common/memory.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

int target_read(struct target *target, const char *text, struct error *error)
{
    const char *colon = strrchr(text, ':');
    struct text host = {text, colon != nullptr ? (size_t)(colon - text) : 0};
    bool has_brackets = host.length > 2 && text[0] == '[' && text[host.length - 1] == ']';
    int64_t port;

    if (has_brackets) {
        host = (struct text){text + 1, host.length - 2};
    }
    bool is_host = host.length > 0 && host.length < sizeof target->host && text_is_utf8(host) &&
                   !text_has_control(host) &&
                   (has_brackets || memchr(host.bytes, ':', host.length) == nullptr);
    if (!is_host || !text_to_int(text_of(colon + 1), 1, UINT16_MAX, &port)) {
        return error_set(error, ERROR_CONFIG,
                         "the target is \"%.100s\": it must be host:port, with an IPv6 address in brackets",
                         text);
    }
    text_copy(target->host, sizeof target->host, host);
    snprintf(target->authority, sizeof target->authority, "%s", text);
    target->port = (uint16_t)port;
    return 0;
}

/* Returns the host, and 127.0.0.1 for localhost. */
static const char *plain_host(const struct target *target)
{
    return text_is_caseless(text_of(target->host), "localhost") ? "127.0.0.1" : target->host;
}

bool target_is_local(const struct target *target)
{
    struct in_addr address;

    if (inet_pton(AF_INET, plain_host(target), &address) != 1) {
        return text_is_one_of(text_of(target->host), ":: ::1");
    }
    return address.s_addr == INADDR_ANY || ntohl(address.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
}

bool target_is_same(const struct target *a, const struct target *b)
{
    return a->port == b->port && text_is_caseless(text_of(plain_host(a)), plain_host(b));
}

/* ---- look-ups ---- */

struct target_lookup {
    struct target target;
    target_resolved_fn *on_resolved;
    void *owner;
    uv_async_t done;
    atomic_int references; /* held by the loop and by the thread */
    bool cancelled;
    int status; /* the result of getaddrinfo */
    struct addrinfo *addresses;
};

/* Guards `cancelled` and the result, so that a thread never wakes a closed handle. */
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;

static void release(struct target_lookup *lookup)
{
    if (--lookup->references == 0) {
        uv_freeaddrinfo(lookup->addresses);
        free(lookup);
    }
}

static int find_addresses(const struct target *target, int flags, struct addrinfo **addresses)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV | flags};
    char port[8];

    snprintf(port, sizeof port, "%u", (unsigned)target->port);
    return getaddrinfo(target->host, port, &hints, addresses);
}

static void post_result(struct target_lookup *lookup, int status, struct addrinfo *addresses)
{
    pthread_mutex_lock(&mutex);
    lookup->status = status;
    lookup->addresses = status == 0 ? addresses : nullptr;
    if (!lookup->cancelled) {
        uv_async_send(&lookup->done);
    }
    pthread_mutex_unlock(&mutex);
}

static void *resolve_name(void *argument)
{
    struct target_lookup *lookup = argument;
    struct addrinfo *addresses = nullptr;
    int status = find_addresses(&lookup->target, 0, &addresses);

    post_result(lookup, status, addresses);
    release(lookup);
    return nullptr;
}

static void on_done(uv_async_t *done)
{
    struct target_lookup *lookup = container_of(done, struct target_lookup, done);

    target_lookup_cancel(lookup); /* taking the mutex also makes the result visible to this thread */
    struct addrinfo *addresses = lookup->addresses;
    bool unknown = lookup->status == EAI_NONAME || lookup->status == EAI_NODATA;
    const char *failure = uv_strerror(unknown ? UV_EAI_NONAME : UV_EAI_AGAIN);
    lookup->addresses = nullptr;
    lookup->on_resolved(lookup->owner, addresses, addresses != nullptr ? nullptr : failure);
}

struct target_lookup *target_resolve(const struct target *target, uv_loop_t *loop,
                                     target_resolved_fn *on_resolved, void *owner)
{
    struct target_lookup *lookup = memory_new(sizeof *lookup);
    struct addrinfo *addresses = nullptr;
    pthread_t thread;

    *lookup = (struct target_lookup){.target = *target,
                                     .on_resolved = on_resolved,
                                     .owner = owner,
                                     .references = 2};
    uv_async_init(loop, &lookup->done, on_done);
    bool numeric = find_addresses(target, AI_NUMERICHOST, &addresses) == 0;
    if (!numeric && pthread_create(&thread, nullptr, resolve_name, lookup) == 0) {
        pthread_detach(thread);
    } else {
        lookup->references = 1;
        post_result(lookup, numeric ? 0 : EAI_AGAIN, addresses);
    }
    return lookup;
}

static void on_closed(uv_handle_t *done)
{
    release(container_of((uv_async_t *)done, struct target_lookup, done));
}

void target_lookup_cancel(struct target_lookup *lookup)
{
    if (lookup != nullptr) {
        pthread_mutex_lock(&mutex);
        lookup->cancelled = true;
        pthread_mutex_unlock(&mutex);
        uv_close((uv_handle_t *)&lookup->done, on_closed);
    }
}
