#include "common/net/multicast.h"

#include "common/base/container_of.h"
#include "common/base/words.h"
#include "common/config.h"
#include "common/net/bind_host.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/sock_diag.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define LOOPBACK       "lo"
#define DATAGRAM_MAX   65536 /* no UDP datagram is longer */
#define BATCH_SIZE     32    /* datagrams received in one system call */
#define BATCHES_A_TURN 8     /* reading then yields to timers and the prompt */
#define SILENT_TICKS   5     /* about a second; the kernel returns a node's own datagram at once */

/* The memory for recvmmsg. Pages that no datagram reaches are never mapped. */
static struct {
    struct mmsghdr headers[BATCH_SIZE];
    struct iovec pieces[BATCH_SIZE];
    struct sockaddr_in from[BATCH_SIZE];
    /* The padding keeps the rows from falling into the same cache sets. */
    char bytes[BATCH_SIZE][DATAGRAM_MAX + 320];
} batch;

/* ---- settings ---- */

static int read_interface(const char **interface, struct error *error)
{
    static struct bind_host host;

    *interface = config_text("MULTICAST_INTERFACE", nullptr);
    if (*interface != nullptr) {
        return 0;
    }
    if (bind_host_read(&host, error) != 0) {
        return ERROR_CONFIG;
    }
    if (bind_host_is_loopback(&host)) {
        *interface = LOOPBACK;
    } else if (strchr(host.text, ':') != nullptr) {
        return error_set(error, ERROR_CONFIG,
                         "BIND_HOST is %s, but the group uses IPv4: set MULTICAST_INTERFACE", host.text);
    } else if (strcmp(host.text, BIND_ALL) != 0) {
        *interface = host.text;
    }
    return 0;
}

int multicast_options_read(struct multicast_options *options, struct error *error)
{
    int64_t port;
    int64_t ttl;
    int64_t receive_buffer;

    if (config_multicast_group("MULTICAST_GROUP", "239.0.0.1", &options->group, error) != 0 ||
        config_int("MULTICAST_PORT", 1, 65535, 5007, &port, error) != 0 ||
        config_int("MULTICAST_TTL", 0, 255, 1, &ttl, error) != 0 ||
        config_int("MULTICAST_RECEIVE_BUFFER", 4096, 1 << 30, 16 << 20, &receive_buffer, error) != 0) {
        return error->code;
    }
    options->port = (uint16_t)port;
    options->ttl = (int)ttl;
    options->receive_buffer = (int)receive_buffer;
    return read_interface(&options->interface, error);
}

/* Selects the interface by address or by index. Without either, the kernel chooses by route. */
static int find_interface(const char *interface, struct ip_mreqn *request, struct error *error)
{
    if (interface == nullptr || inet_pton(AF_INET, interface, &request->imr_address) == 1) {
        return 0;
    }
    request->imr_ifindex = (int)if_nametoindex(interface);
    if (request->imr_ifindex == 0) {
        return error_set(
            error, ERROR_CONFIG,
            "MULTICAST_INTERFACE is \"%.60s\": it must be the name or the IPv4 address of one of this "
            "machine's interfaces (ip address lists them; lo keeps the traffic on this machine)",
            interface);
    }
    return 0;
}

/* ---- receiving and sending ---- */

/* Receives one batch and returns its number of datagrams. */
static int receive_batch(struct multicast *multicast)
{
    for (int i = 0; i < BATCH_SIZE; i++) {
        batch.headers[i].msg_hdr.msg_namelen = sizeof batch.from[i]; /* recvmmsg overwrites it */
    }
    int count = recvmmsg(multicast->receiver, batch.headers, BATCH_SIZE, MSG_DONTWAIT, nullptr);
    for (int i = 0; i < count; i++) {
        if (batch.from[i].sin_port == multicast->own_port) {
            multicast->awaits_own = false;
            multicast->silent_ticks = 0;
        }
        multicast->on_datagram(multicast, (struct text){batch.bytes[i], batch.headers[i].msg_len},
                               &batch.from[i]);
    }
    return count;
}

void multicast_receive(struct multicast *multicast)
{
    for (int turn = 0; turn < BATCHES_A_TURN && !uv_is_closing((uv_handle_t *)&multicast->readable); turn++) {
        if (receive_batch(multicast) < BATCH_SIZE) {
            return;
        }
    }
}

static void on_readable(uv_poll_t *handle, int status, int)
{
    (void)status; /* recvmmsg consumes an error of the socket */
    multicast_receive(container_of(handle, struct multicast, readable));
}

int multicast_send(struct multicast *multicast, struct text bytes, struct error *error)
{
    if (sendto(multicast->sender, bytes.bytes, bytes.length, 0, (struct sockaddr *)&multicast->group,
               sizeof multicast->group) < 0) {
        return error_set_errno(error, ERROR_NETWORK, errno, "the datagram was not sent");
    }
    multicast->awaits_own = true;
    return 0;
}

uint32_t multicast_take_drops(struct multicast *multicast)
{
    uint32_t memory_info[SK_MEMINFO_VARS] = {};
    socklen_t length = sizeof memory_info;

    if (getsockopt(multicast->receiver, SOL_SOCKET, SO_MEMINFO, memory_info, &length) != 0) {
        return 0; /* SO_MEMINFO needs Linux 4.12 */
    }
    uint32_t drops = memory_info[SK_MEMINFO_DROPS] - multicast->known_drops;
    multicast->known_drops = memory_info[SK_MEMINFO_DROPS];
    return drops;
}

/* ---- staying in the group ---- */

static bool change_membership(struct multicast *multicast, int change, unsigned interface)
{
    struct ip_mreqn request = {.imr_multiaddr = multicast->group.sin_addr, .imr_ifindex = (int)interface};

    return setsockopt(multicast->receiver, IPPROTO_IP, change, &request, sizeof request) == 0;
}

/* The kernel does not say which interface it has chosen for a membership. It is the only one on which the
 * membership can be dropped. */
static void identify_interface(struct multicast *multicast)
{
    struct if_nameindex *all = if_nameindex();

    if (all == nullptr) {
        return;
    }
    for (const struct if_nameindex *each = all; each->if_index != 0; each++) {
        if (change_membership(multicast, IP_DROP_MEMBERSHIP, each->if_index)) {
            (void)change_membership(multicast, IP_ADD_MEMBERSHIP, each->if_index);
            text_copy(multicast->interface, sizeof multicast->interface, text_of(each->if_name));
            multicast->interface_index = each->if_index;
        }
    }
    if_freenameindex(all);
}

/* A datagram leaves by the route of the moment, but a membership stays on the interface of its time. So this
 * function joins again. Returns 0 if that has moved the node to another interface, or else an errno:
 * EADDRINUSE if the node is on the right interface already. */
static int join_again(struct multicast *multicast)
{
    struct ip_mreqn membership = {.imr_multiaddr = multicast->group.sin_addr};

    if (find_interface(multicast->wanted_interface, &membership, nullptr) != 0) {
        return ENODEV;
    }
    if (setsockopt(multicast->receiver, IPPROTO_IP, IP_ADD_MEMBERSHIP, &membership, sizeof membership) != 0) {
        return errno;
    }
    /* If Wi-Fi and cable reach one network, each datagram would arrive twice. The kernel also keeps the
     * membership of a removed interface, and allows a socket only twenty. */
    if (multicast->interface_index != 0) {
        (void)change_membership(multicast, IP_DROP_MEMBERSHIP, multicast->interface_index);
    }
    identify_interface(multicast);
    if (multicast->wanted_interface != nullptr) {
        (void)setsockopt(multicast->sender, IPPROTO_IP, IP_MULTICAST_IF, &membership, sizeof membership);
    }
    return 0;
}

static void follow_interface(struct multicast *multicast, struct log *log)
{
    const char *wanted = multicast->wanted_interface;
    int reason = join_again(multicast);
    bool lacks_interface = reason != 0 && reason != EADDRINUSE;
    bool has_returned = multicast->lacks_interface && !lacks_interface;

    if (lacks_interface && !multicast->lacks_interface) {
        log_say(log, LOG_WARNING, "disconnect",
                "%s is gone: this node cannot reach the group until it returns",
                wanted != nullptr ? STRING_OF(N_("the interface %s"), wanted) : N_("the route"));
    } else if (reason == 0 || has_returned) {
        log_say(log, LOG_INFO, "connect", "%s: joined the group on %s",
                wanted != nullptr ? N_("the interface is back") : N_("the route has changed"),
                multicast->interface);
        multicast->has_checked_tunnel = false;
    }
    multicast->lacks_interface = lacks_interface;
}

/* A VPN often takes the default route. The node then hears itself, but no other machine of its network. */
static void warn_of_tunnel(const struct multicast *multicast, struct log *log)
{
    struct ifreq request = {};

    text_copy(request.ifr_name, sizeof request.ifr_name, text_of(multicast->interface));
    if (ioctl(multicast->sender, SIOCGIFFLAGS, &request) == 0 && (request.ifr_flags & IFF_POINTOPOINT)) {
        log_say(log, LOG_WARNING, "connect",
                "%s is a tunnel, as of a VPN: to reach the local network, set MULTICAST_INTERFACE",
                multicast->interface);
    }
}

void multicast_tick(struct multicast *multicast, struct log *log)
{
    follow_interface(multicast, log);
    if (multicast->wanted_interface == nullptr && !multicast->has_checked_tunnel) {
        multicast->has_checked_tunnel = true;
        warn_of_tunnel(multicast, log);
    }
    if (multicast->awaits_own && ++multicast->silent_ticks == SILENT_TICKS) {
        log_say(log, LOG_WARNING, "disconnect",
                "this node's own command did not come back: check the firewall, or set MULTICAST_INTERFACE");
    }
}

/* ---- opening and closing ---- */

static int refuse_option(const char *option, struct error *error)
{
    return error_set_errno(error, ERROR_NETWORK, errno, "the kernel refuses %s", option);
}

static int refuse_route(const struct multicast_options *options, struct error *error)
{
    return error_set_errno(
        error, ERROR_NETWORK, errno,
        "cannot join the group %s or send to it (unset BIND_HOST to stay on this machine, "
        "set MULTICAST_INTERFACE, or add a route: ip route add 224.0.0.0/4 dev <interface>)",
        options->group);
}

static int open_socket(int *socket_fd, struct error *error)
{
    *socket_fd = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (*socket_fd < 0) {
        return error_set_errno(error, ERROR_NETWORK, errno, "cannot create a UDP socket");
    }
    return 0;
}

static int set_option(int socket_fd, int level, int option, int value)
{
    return setsockopt(socket_fd, level, option, &value, sizeof value);
}

/* A large buffer absorbs bursts while the node is busy. Returns the size that the kernel granted. */
static int ask_for_buffer(int receiver, int wanted)
{
    int granted = 0;
    socklen_t length = sizeof granted;

    if (set_option(receiver, SOL_SOCKET, SO_RCVBUFFORCE, wanted) != 0) {
        /* The kernel limits this request to net.core.rmem_max. */
        (void)set_option(receiver, SOL_SOCKET, SO_RCVBUF, wanted);
    }
    (void)getsockopt(receiver, SOL_SOCKET, SO_RCVBUF, &granted, &length);
    return granted / 2; /* the kernel doubles it for its own bookkeeping */
}

static int set_up_receiver(struct multicast *multicast, const struct multicast_options *options,
                           const struct ip_mreqn *membership, struct error *error)
{
    int receiver = multicast->receiver;

    /* Several nodes of one machine share the port; each receives every datagram. */
    if (set_option(receiver, SOL_SOCKET, SO_REUSEADDR, 1) != 0) {
        return refuse_option("SO_REUSEADDR", error);
    }
    /* Bind to the group's address, to exclude unicast datagrams to the same port. */
    if (bind(receiver, (const struct sockaddr *)&multicast->group, sizeof multicast->group) != 0) {
        return error_set_errno(error, ERROR_NETWORK, errno, "cannot bind to port %u of %s",
                               (unsigned)options->port, options->group);
    }
    (void)set_option(receiver, IPPROTO_IP, IP_MULTICAST_ALL, 0); /* exclude other groups */
    if (setsockopt(receiver, IPPROTO_IP, IP_ADD_MEMBERSHIP, membership, sizeof *membership) != 0) {
        return refuse_route(options, error);
    }
    identify_interface(multicast);
    multicast->granted_buffer = ask_for_buffer(receiver, options->receive_buffer);
    return 0;
}

static int set_up_sender(struct multicast *multicast, const struct multicast_options *options,
                         const struct ip_mreqn *membership, struct error *error)
{
    int sender = multicast->sender;
    struct sockaddr_in own = {.sin_family = AF_INET};
    socklen_t length = sizeof own;

    if (strcmp(multicast->interface, LOOPBACK) == 0) {
        own.sin_addr.s_addr = htonl(INADDR_LOOPBACK); /* no other machine may send to this port */
    }
    if (bind(sender, (const struct sockaddr *)&own, sizeof own) != 0 ||
        getsockname(sender, (struct sockaddr *)&own, &length) != 0) {
        return refuse_option("bind", error);
    }
    multicast->own_port = own.sin_port;
    if (set_option(sender, IPPROTO_IP, IP_MULTICAST_TTL, options->ttl) != 0) {
        return refuse_option("IP_MULTICAST_TTL", error);
    }
    /* The nodes of this machine, including this one, must receive the datagrams, too. */
    if (set_option(sender, IPPROTO_IP, IP_MULTICAST_LOOP, 1) != 0) {
        return refuse_option("IP_MULTICAST_LOOP", error);
    }
    if (options->interface != nullptr &&
        setsockopt(sender, IPPROTO_IP, IP_MULTICAST_IF, membership, sizeof *membership) != 0) {
        return refuse_route(options, error);
    }
    return 0;
}

static int start_reading(struct multicast *multicast, uv_loop_t *loop, struct error *error)
{
    int status = uv_poll_init_socket(loop, &multicast->readable, multicast->receiver);

    if (status != 0) {
        return error_set_because(error, ERROR_NETWORK, uv_strerror(status),
                                 "cannot add the socket to the event loop");
    }
    uv_poll_start(&multicast->readable, UV_READABLE, on_readable);
    for (int i = 0; i < BATCH_SIZE; i++) {
        batch.pieces[i] = (struct iovec){batch.bytes[i], DATAGRAM_MAX};
        batch.headers[i].msg_hdr =
            (struct msghdr){.msg_name = &batch.from[i], .msg_iov = &batch.pieces[i], .msg_iovlen = 1};
    }
    return 0;
}

static void close_sockets(struct multicast *multicast)
{
    close(multicast->receiver); /* closing -1 is harmless */
    close(multicast->sender);
    multicast->receiver = multicast->sender = -1;
}

int multicast_open(struct multicast *multicast, uv_loop_t *loop, const struct multicast_options *options,
                   struct error *error)
{
    struct ip_mreqn membership = {};

    multicast->receiver = multicast->sender = -1;
    multicast->group = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(options->port)};
    inet_pton(AF_INET, options->group, &multicast->group.sin_addr);
    membership.imr_multiaddr = multicast->group.sin_addr;
    multicast->wanted_interface = options->interface;

    if (find_interface(options->interface, &membership, error) != 0 ||
        open_socket(&multicast->receiver, error) != 0 ||
        set_up_receiver(multicast, options, &membership, error) != 0 ||
        open_socket(&multicast->sender, error) != 0 ||
        set_up_sender(multicast, options, &membership, error) != 0 ||
        start_reading(multicast, loop, error) != 0) {
        close_sockets(multicast);
        return error->code;
    }
    return 0;
}

void multicast_close(struct multicast *multicast)
{
    uv_close((uv_handle_t *)&multicast->readable, nullptr);
    close_sockets(multicast);
}

void multicast_format_address(const struct sockaddr_in *address, char out[32])
{
    char text[INET_ADDRSTRLEN] = "?";
    inet_ntop(AF_INET, &address->sin_addr, text, sizeof text);
    snprintf(out, 32, "%s:%u", text, (unsigned)ntohs(address->sin_port));
}
