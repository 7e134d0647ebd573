/* A replica's links to the broker, and the messages that cross them. */
#include "common/replica/replica.h"

#include "common/base/container_of.h"
#include "common/memory.h"
#include "common/system/clock.h"

#include <string.h>

/* ---- closing ---- */

static void link_closed(struct replica *replica)
{
    replica->links--;
    if (replica->links > 0) {
        return;
    }
    event_discard_summary(&replica->log, &replica->discards, clock_monotonic_ms(), true);
    if (log_begin(&replica->log, LOG_INFO, "stop")) {
        log_int(&replica->log, "ordem_local", (int64_t)replica->store.ordem_local);
        log_int(&replica->log, "keys", (int64_t)kv_store_count(&replica->store));
        log_end(&replica->log);
    }
    fault_link_close(&replica->faults);
    if (replica->on_closed != NULL) {
        replica->on_closed(replica);
    }
    runtime_close(&replica->runtime);
}

static void on_publisher_closed(struct amqp_link *link)
{
    link_closed(container_of(link, struct replica, publisher));
}

static void on_consumer_closed(struct amqp_link *link)
{
    link_closed(container_of(link, struct replica, consumer));
}

void replica_close_links(struct replica *replica)
{
    if (replica->closing) {
        return;
    }
    replica->closing = true;
    replica_fail_calls(replica, UINT64_MAX, GRPC_UNAVAILABLE,
                       "the node is shutting down: the command may or may not be done");
    amqp_link_close(&replica->consumer);
    if (replica->links > 1) {
        amqp_link_close(&replica->publisher);
    }
}

/* ---- opening ---- */

static void announce_when_ready(struct replica *replica)
{
    bool connected = replica->consumer.connected && (replica->links < 2 || replica->publisher.connected);

    if (replica->ready || replica->not_ready_yet || !connected) {
        return;
    }
    replica->ready = true;
    if (log_begin(&replica->log, LOG_INFO, "ready")) {
        if (replica->port != 0) {
            log_int(&replica->log, "port", replica->service.server.tcp.port);
        }
        log_end(&replica->log);
    }
}

void replica_make_ready(struct replica *replica)
{
    replica->not_ready_yet = false;
    announce_when_ready(replica);
}

static void on_publisher_state(struct amqp_link *link, const struct amqp_connection_state *state)
{
    (void)state;
    announce_when_ready(container_of(link, struct replica, publisher));
}

/* Says once how to start a broker, if none listens when this replica starts. Compose starts its own. */
static void suggest_broker(struct replica *replica, const struct amqp_connection_state *state)
{
    bool is_absent = !state->connected && strcasestr(state->reason, "connection refused") != NULL;
    bool is_in_compose = replica->log.options.group != NULL;

    if (is_absent && !is_in_compose && !replica->ready && !replica->has_suggested_broker) {
        replica->has_suggested_broker = true;
        log_say(&replica->log, LOG_INFO, "connect",
                "to start a broker, run `build/lab broker`; if it prints a port other than 5672, export its "
                "AMQP_URL");
    }
}

static void on_consumer_state(struct amqp_link *link, const struct amqp_connection_state *state)
{
    struct replica *replica = container_of(link, struct replica, consumer);

    if (state->connected && state->queue_made) {
        log_say(&replica->log, LOG_INFO, "connect", "the queue is new: it lacks earlier commands");
    }
    if (state->own_host != NULL && replica->port != 0) {
        kv_service_set_host(&replica->service, state->own_host);
    }
    suggest_broker(replica, state);
    announce_when_ready(replica);
    if (state->connected && replica->on_connected != NULL) {
        replica->on_connected(replica, state->queue_made);
    } else if (!state->connected && replica->on_disconnected != NULL) {
        replica->on_disconnected(replica);
    }
}

int replica_open_links(struct replica *replica, const struct amqp_step *publisher, size_t publisher_count,
                       const struct amqp_step *consumer, size_t consumer_count, struct error *error)
{
    uv_loop_t *loop = &replica->runtime.loop;

    replica->publisher.on_state = on_publisher_state;
    replica->publisher.on_closed = on_publisher_closed;
    replica->consumer.on_state = on_consumer_state;
    replica->consumer.on_closed = on_consumer_closed;
    replica->links = publisher_count > 0 ? 2 : 1;
    if (publisher_count > 0) {
        int code = amqp_link_open(&replica->publisher, loop, &replica->log, "publisher", &replica->amqp,
                                  publisher, publisher_count, error);
        if (code != 0) {
            return code;
        }
    }
    return amqp_link_open(&replica->consumer, loop, &replica->log, "consumer", &replica->amqp, consumer,
                          consumer_count, error);
}

/* ---- receiving from the group ---- */

#define SEQ_MAX (INT64_MAX / 2) /* the rules add to a number without checking for overflow */

static struct message *decode_command(const struct replica *replica, struct text body, bool ordered,
                                      struct error *error)
{
    struct message *message = message_decode(body, MESSAGE_STREAM_MAX, error);

    if (message != NULL && message->command_type == COMMAND_RULE && replica->group.control != NULL) {
        error_set(error, ERROR_FIELD_VALUE, "only parts 1 and 2 accept the command_type RULE");
        message_unref(message);
        return NULL;
    }
    if (message == NULL || !ordered) {
        return message;
    }
    if (message->seq < 1) {
        error_set(error, message->seq == MESSAGE_NO_SEQ ? ERROR_FIELD_MISSING : ERROR_FIELD_VALUE,
                  "seq is missing or 0: commands are numbered from 1");
        message_unref(message);
        return NULL;
    }
    if (message->seq > SEQ_MAX) {
        error_set(error, ERROR_FIELD_VALUE, "seq is too large: the numbers after it could overflow");
        message_unref(message);
        return NULL;
    }
    return message;
}

struct message *replica_decode(struct replica *replica, const struct amqp_delivery *delivery, bool ordered,
                               struct text from)
{
    bool is_note = text_is(delivery->queue, replica->control_queue);
    char queue[REPLICA_NAME_MAX];
    struct error error;
    struct message *message = is_note ? NULL : decode_command(replica, delivery->body, ordered, &error);

    if (message != NULL) {
        return message;
    }
    if (!is_note || recovery_receive(&replica->recovery, delivery, &error) != 0) {
        text_copy(queue, sizeof queue, from);
        event_discard(&replica->log, &replica->discards, &error, queue, clock_monotonic_ms());
    }
    if (!delivery->looked_at) {
        amqp_link_ack(&replica->consumer, delivery->connection, delivery->tag);
    }
    return NULL;
}

static void on_delivery(struct amqp_link *link, const struct amqp_delivery *delivery)
{
    struct replica *replica = container_of(link, struct replica, consumer);
    const struct replica_group *group = &replica->group;
    struct message *message =
        replica_decode(replica, delivery, group->control != NULL, text_of(replica->queue));

    if (message != NULL) {
        struct text sender = group->sender != NULL ? text_of(group->sender) : message->sender_id;
        fault_link_receive(&replica->faults, sender, message,
                           (struct receipt){delivery->connection, delivery->tag});
        message_unref(message);
    }
}

static void on_message(struct fault_link *faults, struct message *message, struct receipt receipt)
{
    struct replica *replica = container_of(faults, struct replica, faults);

    event_receive(&replica->log, message);
    replica->on_message(replica, message);
    amqp_link_ack(&replica->consumer, receipt.connection, receipt.tag);
}

/* The broker confirms a command even if no queue takes it. Without recovery that command would be lost, so
 * the publisher first creates the queues of all nodes that it knows. Returns the number of steps. */
static size_t list_member_queues(const struct replica *replica, struct amqp_step *steps)
{
    bool knows_members = replica->member_count > 0; /* otherwise it knows only its own queue */
    size_t count = knows_members ? replica->member_count : 1;

    for (size_t i = 0; i < count; i++) {
        const char *queue = knows_members ? replica->member_queues[i] : replica->queue;
        steps[2 * i] = (struct amqp_step){.type = AMQP_QUEUE, .name = queue};
        steps[2 * i + 1] =
            (struct amqp_step){.type = AMQP_BIND, .name = queue, .exchange = replica->exchange};
    }
    return 2 * count;
}

int replica_join(struct replica *replica, const struct amqp_step *target, bool listens, struct error *error)
{
    const struct amqp_step notes[] = {
        {.type = AMQP_QUEUE, .name = replica->control_queue, .is_temporary = true},
        {.type = AMQP_EXCHANGE, .name = replica->control_exchange},
        {.type = AMQP_BIND, .name = replica->control_queue, .exchange = replica->control_exchange},
        {.type = AMQP_CONSUME, .name = replica->control_queue},
    };
    const struct amqp_step commands[] = {
        {.type = AMQP_EXCHANGE, .name = replica->exchange},
        {.type = AMQP_QUEUE, .name = replica->queue},
        {.type = AMQP_BIND, .name = replica->queue, .exchange = replica->exchange},
        {.type = AMQP_CONSUME, .name = replica->queue},
    };
    struct amqp_step steps[1 + COUNT_OF(notes) + COUNT_OF(commands)] = {
        {.type = AMQP_LOCK, .name = replica->lock, .conflict = replica->name_conflict}};
    size_t count = 1;
    struct amqp_step publisher[1 + 2 * CONFIG_MEMBERS_MAX] = {0};
    size_t publisher_count = 0;

    if (target != NULL) {
        publisher[publisher_count++] = *target;
    }
    if (replica->group.control != NULL) {
        memcpy(&steps[count], notes, sizeof notes);
        count += COUNT_OF(notes);
    } else {
        publisher_count += list_member_queues(replica, &publisher[publisher_count]);
    }
    if (listens) {
        memcpy(&steps[count], commands, sizeof commands);
        count += COUNT_OF(commands);
    }
    replica->consumer.on_delivery = on_delivery;
    replica->faults.on_message = on_message;
    return replica_open_links(replica, publisher, publisher_count, steps, count, error);
}

/* ---- sending to the group ---- */

/* An untracked message may be lost. A rule that cannot tolerate that sends its own acknowledgements. */
static void ignore_result(struct amqp_publish *publish, int code)
{
    (void)publish;
    (void)code;
}

static void encode(struct replica *replica, const struct message *message)
{
    struct buffer *out = &replica->encoded;

    buffer_clear(out);
    message_encode(message, out);
    if (replica->group.sender != NULL && replica->applied_seq > 0) {
        out->length--; /* reopens the JSON object */
        json_add_int(out, ",\"after\":", replica->applied_seq);
        buffer_add_char(out, '}');
    }
}

void replica_send(struct replica *replica, struct message *message, const char *exchange,
                  const char *routing_key)
{
    static struct amqp_publish untracked = {.on_done = ignore_result};
    struct request *request = replica_find_request(replica, message);
    /* No client waits for a rule's own message, or for a forwarded command. */
    bool tracked = request != NULL && !request->published;
    struct error error;

    if (request == NULL && replica->group.control != NULL) {
        log_say(&replica->log, LOG_ERROR, "discard",
                "not sent: only in parts 1 and 2 may a rule send its own messages");
        return;
    }
    encode(replica, message);
    event_send(&replica->log, message); /* before the publish, so that no delivery is logged earlier */
    if (tracked) {
        request->published = true;
        request->seq = message->seq;
        request->epoch = message->epoch;
    }
    int code = amqp_link_publish(&replica->publisher, tracked ? &request->publish : &untracked, exchange,
                                 routing_key, (struct text){0}, buffer_text(&replica->encoded), &error);
    if (code != 0 && tracked) {
        request_fail(request, error.text);
    } else if (code != 0) {
        log_say(&replica->log, LOG_ERROR, "discard", "not sent: %s", error.text);
    }
}
