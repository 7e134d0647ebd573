#include "common/net/zmq/zmq_peers.h"

#include "common/base/container_of.h"
#include "common/base/text.h"
#include "common/base/uuid.h"
#include "common/memory.h"
#include "common/net/own_address.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <utlist.h>
#include <zmq.h>

#define LOOKUP_DELAY_MAX_MS 1000 /* the pause between look-ups doubles up to this */
#define SOURCE_CHECK_MS     1000
#define CONNECT_MS          3000 /* the time limit for one of several addresses */

struct address {
    char host[TARGET_HOST_MAX]; /* numeric, without brackets */
};

struct zmq_peer {
    struct zmq_peer *next;
    struct zmq_peers *peers;
    struct target target;
    uv_timer_t tick;

    struct target_lookup *lookup; /* nullptr between look-ups */
    uint64_t lookup_at_ms;        /* when the next look-up starts; UINT64_MAX if none is due */
    uint64_t lookup_delay_ms;

    struct address *addresses; /* owned */
    size_t address_count, address_capacity;
    struct address current; /* the address that libzmq connects to; empty if there is none */
    bool failed;            /* libzmq's last attempt to connect to `current` has failed */

    struct address source; /* this machine's address on the route to `current`; empty if there was no route */
    uint64_t source_check_at_ms;
};

/* ---- endpoints ---- */

struct endpoint {
    char text[TARGET_HOST_MAX + 24];
};

static struct endpoint current_endpoint(const struct zmq_peer *peer)
{
    struct endpoint endpoint;
    bool is_ipv6 = strchr(peer->current.host, ':') != nullptr;

    snprintf(endpoint.text, sizeof endpoint.text, is_ipv6 ? "tcp://[%s]:%u" : "tcp://%s:%u",
             peer->current.host, (unsigned)peer->target.port);
    return endpoint;
}

/* In its events, libzmq may write an IPv4 address in the form of IPv6. */
static bool is_current_endpoint(const struct zmq_peer *peer, const char *text)
{
    struct endpoint mapped;

    snprintf(mapped.text, sizeof mapped.text, "tcp://[::ffff:%s]:%u", peer->current.host,
             (unsigned)peer->target.port);
    return strcmp(text, current_endpoint(peer).text) == 0 || strcmp(text, mapped.text) == 0;
}

static void note_connection(struct zmq_peers *peers, bool is_up)
{
    peers->connections.losses += peers->connections.is_up && !is_up;
    peers->connections.is_up = is_up;
}

static void disconnect(struct zmq_peer *peer)
{
    if (peer->current.host[0] != '\0') {
        (void)zmq_disconnect(peer->peers->socket, current_endpoint(peer).text);
        note_connection(peer->peers, false); /* libzmq has no event for this */
        peer->peers->on_used(peer->peers);
    }
    peer->current.host[0] = '\0';
}

/* Replaces the peer's current address. Returns 0 or an errno. */
static int connect_to(struct zmq_peer *peer, const struct address *address)
{
    disconnect(peer);
    peer->current = *address;
    if (!own_address_toward(peer->current.host, peer->source.host)) {
        peer->source.host[0] = '\0';
    }
    peer->peers->on_used(peer->peers);
    peer->failed = zmq_connect(peer->peers->socket, current_endpoint(peer).text) != 0;
    return peer->failed ? errno : 0;
}

/* ---- libzmq's events ---- */

void zmq_peers_watch(struct zmq_peers *peers)
{
    const int events = ZMQ_EVENT_CONNECTED | ZMQ_EVENT_CONNECT_RETRIED | ZMQ_EVENT_HANDSHAKE_SUCCEEDED |
                       ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_ACCEPTED;
    const int unlimited = 0; /* a full queue of events would block the I/O thread */
    char name[sizeof "inproc://" + UUID_LENGTH];

    if (peers->monitor != nullptr) {
        return;
    }
    peers->monitor = zmq_socket(peers->context, ZMQ_PAIR);
    if (peers->monitor == nullptr) {
        return; /* out of sockets: the first address must do */
    }
    snprintf(name, sizeof name, "inproc://%s", uuid_new().text);
    (void)zmq_socket_monitor(peers->socket, name, events);
    (void)zmq_setsockopt(peers->monitor, ZMQ_RCVHWM, &unlimited, sizeof unlimited);
    (void)zmq_connect(peers->monitor, name);
}

static void note_attempt(struct zmq_peers *peers, const char *endpoint, bool failed)
{
    for (struct zmq_peer *peer = peers->list; peer != nullptr; peer = peer->next) {
        if (is_current_endpoint(peer, endpoint)) {
            peer->failed = failed;
        }
    }
}

/* An event has two frames: the first begins with its type, and the second is the endpoint. */
static void read_events(struct zmq_peers *peers)
{
    uint16_t type;

    while (peers->monitor != nullptr && zmq_recv(peers->monitor, &type, sizeof type, ZMQ_DONTWAIT) >= 0) {
        struct endpoint endpoint = {};
        (void)zmq_recv(peers->monitor, endpoint.text, sizeof endpoint.text - 1, ZMQ_DONTWAIT);
        if (type == ZMQ_EVENT_ACCEPTED) {
            peers->connections.accepted++;
        } else if (type == ZMQ_EVENT_HANDSHAKE_SUCCEEDED) {
            peers->connections.handshakes++;
            note_connection(peers, true);
        } else if (type == ZMQ_EVENT_DISCONNECTED) {
            peers->connections.closed++;
            note_connection(peers, false);
        } else {
            note_attempt(peers, endpoint.text, type == ZMQ_EVENT_CONNECT_RETRIED);
        }
    }
}

struct zmq_connections zmq_peers_connections(struct zmq_peers *peers)
{
    read_events(peers);
    return peers->connections;
}

/* ---- choosing an address ---- */

/* Returns the index of a host among the peer's addresses, or their count. */
static size_t find_address(const struct zmq_peer *peer, const char *host)
{
    size_t at = 0;

    while (at < peer->address_count && strcmp(peer->addresses[at].host, host) != 0) {
        at++;
    }
    return at;
}

static void add_address(struct zmq_peer *peer, const char *host)
{
    if (find_address(peer, host) == peer->address_count) {
        struct address *address = memory_add(peer->addresses, peer->address_count, peer->address_capacity);
        text_copy(address->host, sizeof address->host, text_of(host));
    }
}

/* Prepares the socket for a peer with several addresses. With ZMQ_IMMEDIATE, messages wait in the owner's
 * queue until an address answers; libzmq would drop them with the address that has failed. */
static void begin_trying_addresses(struct zmq_peers *peers)
{
    const int immediate = 1;
    const int connect_ms = CONNECT_MS;

    peers->tries_addresses = true;
    (void)zmq_setsockopt(peers->socket, ZMQ_IMMEDIATE, &immediate, sizeof immediate);
    (void)zmq_setsockopt(peers->socket, ZMQ_CONNECT_TIMEOUT, &connect_ms, sizeof connect_ms);
    zmq_peers_watch(peers);
}

/* Keeps the current address while the name has it and libzmq can connect to it. */
static void choose_address(struct zmq_peer *peer)
{
    size_t at = find_address(peer, peer->current.host);

    if (peer->address_count > 1 && !peer->peers->tries_addresses) {
        begin_trying_addresses(peer->peers);
    }
    if (peer->address_count > 0 && at == peer->address_count) {
        (void)connect_to(peer, &peer->addresses[0]);
    } else if (peer->address_count > 1 && peer->failed) {
        (void)connect_to(peer, &peer->addresses[(at + 1) % peer->address_count]);
    }
}

/* Reconnects once the source address is gone and another one has a route. Until then the old address may
 * return, as after a short loss of Wi-Fi, and the connection then continues. */
static void follow_source(struct zmq_peer *peer)
{
    const struct address current = peer->current;
    struct address other;

    if (peer->source.host[0] == '\0') {
        (void)own_address_toward(current.host, peer->source.host);
    } else if (own_address_is_unassigned(peer->source.host) && own_address_toward(current.host, other.host)) {
        (void)connect_to(peer, &current);
    }
}

/* ---- looking up a name ---- */

static void replace_addresses(struct zmq_peer *peer, const struct addrinfo *addresses)
{
    char host[TARGET_HOST_MAX];

    peer->address_count = 0;
    for (const struct addrinfo *each = addresses; each != nullptr; each = each->ai_next) {
        if (getnameinfo(each->ai_addr, each->ai_addrlen, host, sizeof host, nullptr, 0, NI_NUMERICHOST) ==
            0) {
            add_address(peer, host);
        }
    }
}

static void on_resolved(void *owner, struct addrinfo *addresses, const char *)
{
    struct zmq_peer *peer = owner;

    peer->lookup = nullptr;
    peer->lookup_delay_ms = MIN(2 * peer->lookup_delay_ms, LOOKUP_DELAY_MAX_MS);
    peer->lookup_at_ms = uv_now(peer->peers->loop) + peer->lookup_delay_ms;
    if (addresses != nullptr) {
        replace_addresses(peer, addresses);
        uv_freeaddrinfo(addresses);
        choose_address(peer);
    }
}

static void look_up(struct zmq_peer *peer)
{
    peer->lookup_at_ms = UINT64_MAX;
    peer->lookup = target_resolve(&peer->target, peer->peers->loop, on_resolved, peer);
}

static void on_tick(uv_timer_t *tick)
{
    struct zmq_peer *peer = container_of(tick, struct zmq_peer, tick);

    if (uv_now(tick->loop) >= peer->lookup_at_ms) {
        look_up(peer);
    }
    if (uv_now(tick->loop) >= peer->source_check_at_ms) {
        peer->source_check_at_ms = uv_now(tick->loop) + SOURCE_CHECK_MS;
        follow_source(peer);
    }
    read_events(peer->peers);
    choose_address(peer);
}

/* ---- adding and removing ---- */

static bool is_host_name(const char *host)
{
    struct in_addr address;

    return text_is_name(text_of(host), TARGET_HOST_MAX, ".-_") && inet_pton(AF_INET, host, &address) != 1;
}

int zmq_peers_add(struct zmq_peers *peers, const struct target *target)
{
    struct zmq_peer *peer = memory_new(sizeof *peer);

    *peer = (struct zmq_peer){.peers = peers,
                              .target = *target,
                              .lookup_at_ms = UINT64_MAX,
                              .lookup_delay_ms = ZMQ_RECONNECT_MS};
    LL_PREPEND(peers->list, peer);
    uv_timer_init(peers->loop, &peer->tick);
    if (!is_host_name(target->host)) {
        add_address(peer, target->host);
        uv_timer_start(&peer->tick, on_tick, SOURCE_CHECK_MS, SOURCE_CHECK_MS);
        return connect_to(peer, &peer->addresses[0]);
    }
    if (strcmp(target->host, "localhost") == 0) { /* /etc/hosts often lists only one of its addresses */
        add_address(peer, "127.0.0.1");
        add_address(peer, "::1");
        choose_address(peer);
    } else {
        look_up(peer);
    }
    uv_timer_start(&peer->tick, on_tick, ZMQ_RECONNECT_MS, ZMQ_RECONNECT_MS);
    return 0;
}

static void on_tick_closed(uv_handle_t *tick)
{
    struct zmq_peer *peer = container_of((uv_timer_t *)tick, struct zmq_peer, tick);

    free(peer->addresses);
    free(peer);
}

static void free_peer(struct zmq_peers *peers, struct zmq_peer *peer)
{
    LL_DELETE(peers->list, peer);
    target_lookup_cancel(peer->lookup);
    uv_close((uv_handle_t *)&peer->tick, on_tick_closed);
}

void zmq_peers_remove(struct zmq_peers *peers, const char *authority)
{
    for (struct zmq_peer *peer = peers->list; peer != nullptr; peer = peer->next) {
        if (strcmp(peer->target.authority, authority) == 0) {
            disconnect(peer);
            free_peer(peers, peer);
            return;
        }
    }
}

void zmq_peers_close(struct zmq_peers *peers)
{
    while (peers->list != nullptr) {
        free_peer(peers, peers->list);
    }
    if (peers->monitor != nullptr) {
        /* Stop the events first: without a receiver, the next one would block the I/O thread. */
        (void)zmq_socket_monitor(peers->socket, nullptr, 0);
        zmq_close(peers->monitor);
        peers->monitor = nullptr;
    }
}
