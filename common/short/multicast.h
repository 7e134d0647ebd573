/* UDP multicast. A datagram to the group's address reaches every socket that has joined the group, even that
 * of its sender. It may also be lost. */
#ifndef ORDEM_SHORT_MULTICAST_H
#define ORDEM_SHORT_MULTICAST_H

#include "short.h"

/* Joins the group, and passes each command from it to the handler; sends a command or a control message to
 * the group. */
void multicast_join(command_handler *handler);
void multicast_send(const cJSON *command);

/* The same for messages in another format. MULTICAST_PORT overrides the port. */
typedef void datagram_handler(const char *bytes, size_t length);
void multicast_open(int port, datagram_handler *handler);
void multicast_send_json(const cJSON *message);

#endif
