/* Parses AMQP_URL: amqp://user:password@host:port/vhost, several separated by commas.
 *
 * It follows RabbitMQ's URI specification, but a trailing "/" means the virtual host "/", as in pika. */
#ifndef ORDEM_AMQP_URL_H
#define ORDEM_AMQP_URL_H

#include "common/base/error.h"

#include <stddef.h>
#include <stdint.h>

#define AMQP_URL_PART 256 /* bytes with the NUL; the limit of both AMQP and DNS */

struct amqp_url {
    /* Without escapes. */
    char user[AMQP_URL_PART], password[AMQP_URL_PART], host[AMQP_URL_PART], vhost[AMQP_URL_PART];
    char broker[300]; /* "host:port", for messages */
    uint16_t port;
    bool tls;
};

struct amqp_url_list {
    struct amqp_url *urls; /* owned, at least one */
    size_t count;
};

/* After ERROR_CONFIG nothing needs freeing. The error message contains no password. */
int amqp_url_list_read(struct amqp_url_list *list, const char *text, struct error *error);

void amqp_url_list_free(struct amqp_url_list *list);

#endif
