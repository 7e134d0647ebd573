/* The messages with which servers and the proxy share the id of the chat's volume. Each is one frame:
 *
 *     "/volume UUID"   from a server: this is the chat's volume. From the proxy: the same, as an answer.
 *     "/volume "       from a server: the question. From the proxy: it knows no volume.
 *
 * No publication has this topic, because names contain no slash. A server sends messages only to a proxy that
 * has subscribed to exactly this topic: a third-party proxy would forward them to clients. */
#ifndef ORDEM_VOLUME_MESSAGE_H
#define ORDEM_VOLUME_MESSAGE_H

#include "common/base/uuid.h"

#define VOLUME_TOPIC        "/volume "
#define VOLUME_SUBSCRIPTION "\1" VOLUME_TOPIC

struct volume_message {
    char text[sizeof VOLUME_TOPIC + UUID_LENGTH];
};

/* `id` is a UUID or empty. */
struct volume_message volume_message_of(const char *id);

/* Returns true if the frame is a message, and points `id` at its UUID or at an empty text. */
bool volume_message_read(struct text frame, struct text *id);

#endif
