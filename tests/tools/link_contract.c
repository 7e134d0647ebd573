/* Uses the features of amqp_link.h that the parts rely on, and prints what it observes. test_simulation.py
 * runs it on RabbitMQ and in the simulation, and expects the same output. Only the process named node1 acts.
 *
 * The first link publishes three messages, acknowledges the second, and closes. The second link waits for its
 * lock meanwhile. It then gets the other two again, and sends itself a fourth with a reply_to. */
#include "common/config.h"
#include "common/loop/runtime.h"
#include "common/net/amqp/amqp_link.h"

#include <stdio.h>
#include <stdlib.h>

/* The deliveries of both links together, at each step of the story. */
enum { ACKNOWLEDGED = 2, FIRST_HAS_ALL = 3, SECOND_HAS_THE_REST = 5, SECOND_HAS_ALL = 6 };

enum { MESSAGE_D = 3 }; /* the index of the fourth message */

static struct runtime runtime;
static struct log events;
static struct amqp_options options;
static struct amqp_link first, second;
static struct amqp_publish publishes[4]; /* their bodies are a, b, c and d */
static unsigned received, confirmed;
static char exchange[64], lock[64], queue[64], history[64], temporary[64];
static struct error error;

static void open_link(struct amqp_link *link, const char *name)
{
    const struct amqp_step steps[] = {{.type = AMQP_LOCK, .name = lock},
                                      {.type = AMQP_EXCHANGE, .name = exchange},
                                      {.type = AMQP_QUEUE, .name = queue},
                                      {.type = AMQP_BIND, .name = queue, .exchange = exchange},
                                      {.type = AMQP_QUEUE, .name = history, .max_length = 2},
                                      {.type = AMQP_BIND, .name = history, .exchange = exchange},
                                      {.type = AMQP_LOOK, .name = history},
                                      {.type = AMQP_QUEUE, .name = temporary, .is_temporary = true},
                                      {.type = AMQP_CONSUME, .name = temporary},
                                      {.type = AMQP_CONSUME, .name = queue}};

    int code = amqp_link_open(link, &runtime.loop, &events, name, &options, steps, COUNT_OF(steps), &error);
    if (code != 0) {
        abort();
    }
}

/* Counts the confirms that come in order. */
static void on_done(struct amqp_publish *publish, int code)
{
    if (code == 0 && publish == &publishes[confirmed]) {
        confirmed++;
    }
}

static int publish(struct amqp_link *link, unsigned number, const char *to, const char *key,
                   const char *reply_to)
{
    publishes[number].on_done = on_done;
    return amqp_link_publish(link, &publishes[number], to, key, text_of(reply_to),
                             (struct text){&"abcd"[number], 1}, &error);
}

static void on_state(struct amqp_link *link, const struct amqp_connection_state *state)
{
    if (state->connected) {
        printf("%s connects%s\n", link->name, state->queue_made ? " to a new queue" : "");
        if (link == &first) {
            open_link(&second, "second");
        }
    }
}

static void on_delivery(struct amqp_link *link, const struct amqp_delivery *delivery)
{
    const char *verb = "gets";

    if (delivery->looked_at) {
        verb = "sees";
    } else if (delivery->redelivered) {
        verb = "gets again";
    }
    const char *reply = text_is(delivery->reply_to, "back") ? " with reply_to" : "";
    printf("%s %s %c%s\n", link->name, verb, delivery->body.bytes[0], reply);

    if (!delivery->looked_at) {
        received++;
    }
    if (!delivery->looked_at && received == ACKNOWLEDGED) {
        amqp_link_ack(link, delivery->connection, delivery->tag);
    } else if (received == SECOND_HAS_THE_REST) {
        publish(link, MESSAGE_D, "", temporary, "back");
    }
}

static void on_tick(struct runtime *, uint64_t)
{
    if (received == FIRST_HAS_ALL && confirmed == 3 && !first.closing) {
        amqp_link_close(&first);
        bool refuses = publish(&first, MESSAGE_D, exchange, "", "") == ERROR_FULL;
        printf("first closes, and %s more\n", refuses ? "refuses" : "takes");
    } else if (received == SECOND_HAS_ALL && confirmed == 4 && !second.closing) {
        amqp_link_close(&second);
    }
}

static void on_closed(struct amqp_link *link)
{
    printf("%s is closed\n", link->name);
    runtime_close(&runtime);
}

static void on_signal(struct runtime *, const char *name)
{
    puts(name);
    exit(EXIT_FAILURE);
}

int main(int argc, char **argv)
{
    char *const names[] = {exchange, lock, queue, history, temporary};
    const char *node = config_text("NODE_ID", "node1");

    /* The last argument makes the names unique on a shared broker. */
    for (unsigned i = 0; i < COUNT_OF(names); i++) {
        snprintf(names[i], sizeof exchange, "%s_%u", argv[argc - 1], i);
    }

    runtime = (struct runtime){.on_tick = on_tick, .on_signal = on_signal};
    first = second = (struct amqp_link){.on_state = on_state, .on_delivery = on_delivery};
    second.on_closed = on_closed;
    if (log_open(&events, &(struct log_options){.node = node, .screen = -1}, &error) != 0 ||
        amqp_options_read(&options, "", &error) != 0 || runtime_open(&runtime, &events, &error) != 0) {
        return EXIT_FAILURE;
    }

    if (strcmp(node, "node1") == 0) {
        open_link(&first, "first");
        for (unsigned i = 0; i < MESSAGE_D; i++) {
            publish(&first, i, exchange, "", "");
        }
    }
    runtime_run(&runtime);
    log_close(&events);
    exit(EXIT_SUCCESS); /* ends the simulation, too */
}
