#include "multicast.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SEND_WAIT_MS 1000 /* how long a datagram may wait for room in the kernel's send buffer */

static struct sockaddr_in group;
static uv_udp_t udp;

/* ---- datagrams ---- */

static datagram_handler *on_bytes;

/* A datagram that cannot be sent is lost, like any other. The route may be gone only for a moment. */
void multicast_send_json(const cJSON *message)
{
    char *json = network_encode(message);
    uv_buf_t datagram = uv_buf_init(json, (unsigned)strlen(json));
    int status = uv_udp_try_send(&udp, &datagram, 1, (struct sockaddr *)&group);

    for (int waited_ms = 0; status == UV_EAGAIN && waited_ms < SEND_WAIT_MS; waited_ms++) {
        uv_sleep(1);
        status = uv_udp_try_send(&udp, &datagram, 1, (struct sockaddr *)&group);
    }
    if (status < 0) {
        printf(_("         it is lost, because this node cannot send: %s\n"), uv_strerror(status));
    }
    free(json);
}

/* Simplified: if datagrams come faster than this node reads them, the kernel drops some, and this node does
 * not notice. */
static void on_datagram(uv_udp_t *handle, ssize_t length, const uv_buf_t *buffer,
                        const struct sockaddr *sender, unsigned flags)
{
    (void)handle;
    (void)flags;
    check_uv((int)length, _("cannot receive from the group"));
    if (sender != NULL) { /* NULL means that there was nothing to read */
        on_bytes(buffer->base, (size_t)length);
    }
}

/* ---- joining ---- */

/* Returns the address of the network interface that MULTICAST_INTERFACE names, or else BIND_HOST. Without
 * them, all datagrams stay on this machine. For 0.0.0.0 it returns NULL, and the kernel chooses. */
static const char *choose_interface(void)
{
    static char address[INET_ADDRSTRLEN];
    const char *variable = setting("MULTICAST_INTERFACE", NULL) != NULL ? "MULTICAST_INTERFACE" : "BIND_HOST";
    const char *wanted = setting("MULTICAST_INTERFACE", setting_bind_host());
    uv_interface_address_t *interfaces;
    int count;

    if (strcmp(wanted, "0.0.0.0") == 0) {
        return NULL;
    }
    check_uv(uv_interface_addresses(&interfaces, &count), variable);
    for (int i = 0; i < count; i++) {
        bool is_ipv4 = interfaces[i].address.address4.sin_family == AF_INET;

        uv_ip4_name(&interfaces[i].address.address4, address, sizeof address);
        if (is_ipv4 && (strcmp(wanted, interfaces[i].name) == 0 || strcmp(wanted, address) == 0)) {
            uv_free_interface_addresses(interfaces, count);
            return address;
        }
    }
    die(variable, _("no active interface has this name or IPv4 address"));
}

/* Linux would also pass on what other programs receive on other interfaces. Those senders never hear us. */
static void ignore_other_interfaces(void)
{
#ifdef IP_MULTICAST_ALL
    const int no = 0;
    uv_os_fd_t socket;

    check_uv(uv_fileno((uv_handle_t *)&udp, &socket), "socket");
    setsockopt(socket, IPPROTO_IP, IP_MULTICAST_ALL, &no, sizeof no);
#endif
}

void multicast_open(int port, datagram_handler *handler)
{
    const char *address = setting("MULTICAST_GROUP", "239.0.0.1");
    const char *interface = choose_interface();
    int ttl = setting_number("MULTICAST_TTL", 1, 255); /* 0: only this machine */
    const char *what = _("cannot join MULTICAST_GROUP (without a network, unset BIND_HOST)");

    on_bytes = handler;
    check_uv(uv_ip4_addr(address, setting_number("MULTICAST_PORT", port, 65535), &group), "MULTICAST_GROUP");
    check_uv(uv_udp_init(uv_default_loop(), &udp), what);
    /* With UV_UDP_REUSEADDR, several nodes on one machine share the port. */
    int status = uv_udp_bind(&udp, (struct sockaddr *)&group, UV_UDP_REUSEADDR);
    check_uv(status, status == UV_EADDRINUSE ? "MULTICAST_PORT" : what);
    check_uv(uv_udp_set_membership(&udp, address, interface, UV_JOIN_GROUP), what);
    check_uv(uv_udp_set_multicast_interface(&udp, interface), what);
    check_uv(uv_udp_set_multicast_ttl(&udp, ttl), what);
    ignore_other_interfaces();
    check_uv(uv_udp_recv_start(&udp, lend_buffer, on_datagram), what);
}

/* ---- commands ---- */

static command_handler *on_command;

static void on_command_bytes(const char *bytes, size_t length)
{
    network_arrive(bytes, length, on_command);
}

void multicast_join(command_handler *handler)
{
    on_command = handler;
    multicast_open(5007, on_command_bytes);
}

void multicast_send(const cJSON *command)
{
    node_report_send(command);
    multicast_send_json(command);
}
