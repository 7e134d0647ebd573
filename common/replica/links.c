#include "common/replica/links.h"

#include "common/base/container_of.h"
#include "common/base/words.h"
#include "common/net/bind_host.h"
#include "common/system/clock.h"

#include <stdio.h>
#include <string.h>

/* ---- names and settings ---- */

static int build_name(char out[LINKS_NAME_MAX], const char *variable, const char *name, const char *ending,
                      struct error *error)
{
    int length = snprintf(out, LINKS_NAME_MAX, "%s%s%s", name, ending, config_text("QUEUE_SUFFIX", ""));

    if (length >= LINKS_NAME_MAX || !text_is_utf8(text_of(out)) || text_has_control(text_of(out))) {
        return error_set(error, ERROR_CONFIG,
                         "%s is \"%.60s\": together with QUEUE_SUFFIX, it must be text of at most %d bytes",
                         variable, name, LINKS_NAME_MAX - 1);
    }
    return 0;
}

int links_name(char out[LINKS_NAME_MAX], const char *variable, const char *fallback, struct error *error)
{
    return build_name(out, variable, config_text(variable, fallback), "", error);
}

int links_queue(char out[LINKS_NAME_MAX], const char *node_id, const char *ending, struct error *error)
{
    return build_name(out, "NODE_ID", node_id, ending, error);
}

/* A group with recovery has a second exchange for it. */
static int read_names(struct links *links, const char *id, struct error *error)
{
    const struct links_group *group = &links->group;
    bool recovers = group->control != nullptr;

    snprintf(links->name_conflict, sizeof links->name_conflict,
             N_("another process already uses the name %s: stop it, or set another NODE_ID. If it is another "
                "user's, separate the groups with QUEUE_SUFFIX"),
             id);
    if (links_name(links->exchange, group->variable, group->exchange, error) != 0 ||
        links_queue(links->queue, id, group->queue, error) != 0 ||
        links_queue(links->lock, id, recovers ? "_control" : "_lock", error) != 0) {
        return error->code;
    }
    if (!recovers) {
        return 0;
    }
    if (links_name(links->control_exchange, "CONTROL_EXCHANGE", group->control, error) != 0 ||
        links_queue(links->control_queue, id, "_notes", error) != 0) {
        return error->code;
    }
    return 0;
}

int links_init(struct links *links, uv_loop_t *loop, struct log *log, const char *id, struct error *error)
{
    links->loop = loop;
    links->log = log;
    links->recovery.link = &links->consumer;
    links->recovery.node = text_of(id);
    links->recovery.store = (struct store_summary){.skipped = 0, .digest = SUMMARY_UNKNOWN};
    links->recovery.faults = &links->faults.faults;
    links->recovery.exchange = links->control_exchange;
    links->recovery.queue = links->control_queue;
    if (fault_link_open(&links->faults, FAULT_STREAMS, loop, log, text_of(id), error) != 0) {
        return error->code;
    }
    return read_names(links, id, error);
}

/* ---- closing ---- */

static void link_closed(struct links *links)
{
    links->open_count--;
    if (links->open_count > 0) {
        return;
    }
    event_discard_summary(links->log, &links->discards, clock_monotonic_ms(), true);
    fault_link_close(&links->faults);
    links->on_closed(links);
}

static void on_publisher_closed(struct amqp_link *link)
{
    link_closed(container_of(link, struct links, publisher));
}

static void on_consumer_closed(struct amqp_link *link)
{
    link_closed(container_of(link, struct links, consumer));
}

void links_close(struct links *links)
{
    if (links->closing) {
        return;
    }
    links->closing = true;
    if (links->on_closing != nullptr) {
        links->on_closing(links);
    }
    amqp_link_close(&links->consumer);
    if (links->open_count > 1) {
        amqp_link_close(&links->publisher);
    }
}

void links_free(struct links *links)
{
    recovery_free(&links->recovery);
    buffer_free(&links->encoded);
}

/* ---- opening ---- */

static void announce_when_ready(struct links *links)
{
    bool connected = links->consumer.connected && (links->open_count < 2 || links->publisher.connected);

    if (links->ready || links->not_ready_yet || !connected) {
        return;
    }
    links->ready = true;
    links->on_ready(links);
}

void links_make_ready(struct links *links)
{
    links->not_ready_yet = false;
    announce_when_ready(links);
}

static void on_publisher_state(struct amqp_link *link, const struct amqp_connection_state *)
{
    announce_when_ready(container_of(link, struct links, publisher));
}

/* Says once how to start a broker, if none listens when this process starts. Compose starts its own. */
static void suggest_broker(struct links *links, const struct amqp_connection_state *state)
{
    bool is_in_compose = links->log->options.group != nullptr;

    if (!state->is_refused || is_in_compose || links->ready || links->has_suggested_broker) {
        return;
    }
    links->has_suggested_broker = true;
    if (bind_host_is_needed_at(state->broker)) {
        log_say(
            links->log, LOG_INFO, "connect",
            "to start a broker for other machines, run `build/lab broker --host ADDRESS` there, and export "
            "its AMQP_URL");
    } else {
        log_say(links->log, LOG_INFO, "connect",
                "to start a broker, run `build/lab broker`; if it prints a port other than 5672, export its "
                "AMQP_URL");
        log_say(links->log, LOG_INFO, "connect",
                "for the broker of Parte 2's docker compose up, export "
                "AMQP_URL=amqp://guest:guest@127.0.0.1:5682; in Parte 3, the port is 5683");
    }
}

static void on_consumer_state(struct amqp_link *link, const struct amqp_connection_state *state)
{
    struct links *links = container_of(link, struct links, consumer);

    if (state->connected && state->queue_made) {
        log_say(links->log, LOG_INFO, "connect", "the queue is new: it lacks earlier commands");
    }
    links->is_name_taken = state->held_lock != nullptr && strcmp(state->held_lock, links->lock) == 0;
    suggest_broker(links, state);
    announce_when_ready(links);
    links->on_state(links, state);
}

int links_open(struct links *links, const struct amqp_step *publisher, size_t publisher_count,
               const struct amqp_step *consumer, size_t consumer_count, struct error *error)
{
    links->publisher.on_state = on_publisher_state;
    links->publisher.on_closed = on_publisher_closed;
    links->consumer.on_state = on_consumer_state;
    links->consumer.on_closed = on_consumer_closed;
    links->open_count = publisher_count > 0 ? 2 : 1;
    if (publisher_count > 0) {
        int code = amqp_link_open(&links->publisher, links->loop, links->log, "publisher", &links->amqp,
                                  publisher, publisher_count, error);
        if (code != 0) {
            return code;
        }
    }
    const char *name = links->sends_under_lock ? "both" : "consumer";
    return amqp_link_open(&links->consumer, links->loop, links->log, name, &links->amqp, consumer,
                          consumer_count, error);
}

struct amqp_link *links_sender(struct links *links)
{
    return links->sends_under_lock ? &links->consumer : &links->publisher;
}

/* ---- receiving from the group ---- */

#define SEQ_MAX (INT64_MAX / 2) /* the rules add to a number without checking for overflow */

static struct message *decode_command(const struct links *links, struct text body, bool ordered,
                                      struct error *error)
{
    struct message *message = message_decode(body, MESSAGE_STREAM_MAX, error);

    if (message != nullptr && message->command_type == COMMAND_RULE && links->group.control != nullptr) {
        error_set(error, ERROR_FIELD_VALUE, "only parts 1 and 2 accept the command_type RULE");
        message_unref(message);
        return nullptr;
    }
    if (message == nullptr || !ordered) {
        return message;
    }
    if (message->seq < 1) {
        error_set(error, message->seq == MESSAGE_NO_SEQ ? ERROR_FIELD_MISSING : ERROR_FIELD_VALUE,
                  "seq is missing or 0: commands are numbered from 1");
        message_unref(message);
        return nullptr;
    }
    if (message->seq > SEQ_MAX) {
        error_set(error, ERROR_FIELD_VALUE, "seq is too large: the numbers after it could overflow");
        message_unref(message);
        return nullptr;
    }
    return message;
}

struct message *links_decode(struct links *links, const struct amqp_delivery *delivery, bool ordered,
                             struct text from)
{
    bool is_note = text_is(delivery->queue, links->control_queue);
    char queue[LINKS_NAME_MAX];
    struct error error;
    struct message *message = is_note ? nullptr : decode_command(links, delivery->body, ordered, &error);

    if (message != nullptr) {
        return message;
    }
    if (!is_note || recovery_receive(&links->recovery, delivery, &error) != 0) {
        text_copy(queue, sizeof queue, from);
        event_discard(links->log, &links->discards, &error, queue, clock_monotonic_ms());
    }
    if (!delivery->looked_at) {
        amqp_link_ack(&links->consumer, delivery->connection, delivery->tag);
    }
    return nullptr;
}
