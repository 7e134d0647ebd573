/* A link tries its brokers in turn. For each it looks up the name, opens a session (amqp_session.c) and runs
 * the steps (amqp_setup.c). Then it publishes and delivers until the session fails. */
#include "common/net/amqp/amqp_link.h"

#include "common/base/container_of.h"
#include "common/base/random.h"
#include "common/base/uuid.h"
#include "common/base/words.h"
#include "common/config.h"
#include "common/loop/closing.h"
#include "common/memory.h"
#include "common/net/amqp/amqp_setup.h"
#include "common/net/amqp/amqp_window.h"
#include "common/net/own_address.h"
#include "common/net/target.h"
#include "common/system/clock.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>
#include <utlist.h>

/* One entry of AMQP_URL. */
struct amqp_broker {
    struct amqp_client *client;
    const struct amqp_url *url;

    struct target_lookup *lookup; /* nullptr unless one is running */
    uint64_t lookup_at_ms;        /* when the look-up started */
    unsigned waited_ms;           /* how long the link has waited for the look-up */
    struct addrinfo *addresses;   /* owned, until a session takes them */
    const char *unresolved;       /* the reason why the look-up failed, or nullptr */

    char failure[320]; /* the last failure that the link has reported */
    uint64_t failure_at_ms;
};

/* A delivery arrives as basic.deliver, a header frame and body frames. */
struct amqp_content {
    enum { CONTENT_NONE, CONTENT_HEADER, CONTENT_BODY } wanted;
    struct amqp_delivery delivery;
    struct buffer bytes; /* reply_to, then the body */
    uint64_t body_size, missing;
};

/* A channel with its publishes. Expendable messages have a lane of their own, because a queue that does not
 * confirm first fills the window, and then makes RabbitMQ stop the whole channel. */
struct amqp_lane {
    amqp_channel_t channel;
    enum { LANE_CLOSED, LANE_OPEN, LANE_CLOSING } state;
    struct amqp_window window;
    size_t pending, pending_bytes; /* publishes that are not complete */
    size_t pending_max;
    bool blamed; /* the broker has closed the channel because of a publish */
};

enum { LANE_MAIN, LANE_EXPENDABLE, LANE_COUNT };

struct amqp_client {
    struct amqp_link *link;
    struct amqp_options options;
    enum { LINK_PAUSED, LINK_RESOLVING, LINK_CONNECTING, LINK_SERVING, LINK_LEAVING } phase;
    uv_prepare_t flush;
    uv_timer_t tick;     /* checks time-outs; while paused, starts the next attempt */
    uv_timer_t deadline; /* sends batched acknowledgements; while closing, limits the wait */
    struct closing handles;

    struct amqp_url_list urls;
    struct amqp_broker *brokers; /* one for each URL */
    struct amqp_broker *broker;  /* the broker that the link uses or tries */
    size_t failures;             /* failed attempts since the last stable connection */
    uint64_t backoff_ms;
    uint64_t dropped_by_ms; /* when the broker has certainly noticed that the last connection is lost */
    struct random random;

    struct amqp_lane lanes[LANE_COUNT];

    /* The current connection. */
    uint64_t connection; /* counts from 1 */
    uint64_t connected_at_ms;
    bool blocked; /* the broker has asked not to publish for now */
    struct amqp_content content;
    struct amqp_acks acks;
    uint64_t ack_tag;   /* the newest delivery in the batch of acknowledgements */
    unsigned ack_count; /* the size of that batch */
    struct amqp_setup setup;
    struct amqp_session session;
};

/* ---- settings ---- */

int amqp_options_read(struct amqp_options *options, const char *default_urls, struct error *error)
{
    static const char *const answers[] = {"yes", "no", nullptr};
    static const char *const types[] = {"classic", "quorum", nullptr};
    struct amqp_url_list list;
    int answer, type;
    int64_t window, prefetch, heartbeat;

    *options = (struct amqp_options){.urls = config_text("AMQP_URL", default_urls),
                                     .ca_file = config_text("AMQP_CA_FILE", nullptr)};
    if (amqp_url_list_read(&list, options->urls, error) != 0) {
        return error->code;
    }
    amqp_url_list_free(&list); /* this only checks the syntax */
    if (config_choice("AMQP_DURABLE", answers, 0, &answer, error) != 0 ||
        config_choice("AMQP_QUEUE_TYPE", types, 0, &type, error) != 0 ||
        config_int("AMQP_WINDOW", 1, 65535, 1000, &window, error) != 0 ||
        config_int("AMQP_PREFETCH", 1, 65535, 1000, &prefetch, error) != 0 ||
        config_int("AMQP_HEARTBEAT", 1, 3600, 10, &heartbeat, error) != 0) {
        return error->code;
    }
    options->durable = answer == 0;
    options->quorum = type == 1;
    options->window = (unsigned)window;
    options->prefetch = (unsigned)prefetch;
    options->heartbeat = (unsigned)heartbeat;
    if (options->quorum && !options->durable) {
        return error_set(
            error, ERROR_CONFIG,
            "AMQP_DURABLE is \"no\" and AMQP_QUEUE_TYPE is \"quorum\": a quorum queue is always durable");
    }
    if (options->ca_file != nullptr && access(options->ca_file, R_OK) != 0) {
        return error_set_errno(
            error, ERROR_CONFIG, errno,
            "AMQP_CA_FILE is \"%.100s\": it must be a PEM file of trusted certificate authorities",
            options->ca_file);
    }
    return 0;
}

/* ---- reporting ---- */

struct link_event {
    enum log_level level;
    const char *name;
    const char *broker, *message; /* may be nullptr */
    bool is_repeat, knows_silence;
    int64_t silent_ms;
};

static void log_link_event(struct amqp_link *link, const struct link_event *event)
{
    if (!log_begin(link->log, event->level, event->name)) {
        return;
    }
    log_string(link->log, "link", link->name);
    if (event->broker != nullptr) {
        log_string(link->log, "broker", event->broker);
    }
    if (event->message != nullptr) {
        log_string(link->log, "message", event->message);
    }
    if (link->closing) {
        log_json(link->log, "leaving", text_of("true"));
    }
    if (event->is_repeat) {
        log_mark_repeat(link->log);
    }
    if (event->knows_silence) {
        log_int(link->log, "silent_ms", event->silent_ms);
    }
    log_end(link->log);
}

static void log_connect(struct amqp_link *link, enum log_level level, const char *broker, const char *message)
{
    log_link_event(link, &(struct link_event){level, "connect", broker, message});
}

/* `silent_ms` tells the judge until when the link worked. That is unknown while a publish is unconfirmed,
 * because a link can fail in one direction only. */
static void log_disconnect(struct amqp_client *client, const char *reason, bool has_unconfirmed)
{
    struct amqp_link *link = client->link;
    struct link_event event = {.level = link->closing ? LOG_INFO : LOG_WARNING,
                               .name = "disconnect",
                               .broker = client->broker->url->broker,
                               .message = reason,
                               .knows_silence = !link->closing && !has_unconfirmed,
                               .silent_ms = (int64_t)(clock_boottime_ms() - client->session.heard_at_ms)};

    log_link_event(link, &event);
}

static bool is_loopback(const char *address)
{
    return strncmp(address, "127.", strlen("127.")) == 0 || strcmp(address, "::1") == 0;
}

/* `reason` is nullptr after a connect. */
static void report_state(struct amqp_client *client, const char *reason)
{
    struct amqp_link *link = client->link;
    struct amqp_connection_state state = {.connected = link->connected,
                                          .queue_made = link->connected && client->setup.queue_made,
                                          .broker = client->broker->url->broker,
                                          .reason = reason,
                                          .is_refused = client->session.is_refused,
                                          .is_queue_taken = client->setup.is_queue_taken,
                                          .held_lock = client->setup.held_lock};
    char host[TARGET_HOST_MAX];

    if (link->connected && own_address_toward(client->broker->url->host, host) && !is_loopback(host)) {
        state.own_host = host;
    }
    if (link->on_state != nullptr && !link->closing) {
        link->on_state(link, &state);
    }
}

static void on_note(struct amqp_setup *setup, const char *message)
{
    log_connect(container_of(setup, struct amqp_client, setup)->link, LOG_INFO, nullptr, message);
}

/* ---- publishing ---- */

#define BATCH_BYTES (64 * 1024) /* the link writes when it has this much output */

/* RabbitMQ stops reading the whole connection when a stopped channel has been sent 200 more messages. */
#define EXPENDABLE_MAX 128

static bool has_pending(const struct amqp_client *client)
{
    return client->lanes[LANE_MAIN].pending + client->lanes[LANE_EXPENDABLE].pending > 0;
}

int amqp_link_publish(struct amqp_link *link, struct amqp_publish *publish, const char *exchange,
                      const char *routing_key, struct text reply_to, struct text body, struct error *error)
{
    struct amqp_client *client = link->client;
    struct amqp_lane *lane = &client->lanes[publish->expendable ? LANE_EXPENDABLE : LANE_MAIN];
    struct text exchange_text = text_of(exchange);
    struct text key_text = text_of(routing_key);
    size_t size =
        sizeof(struct amqp_job) + exchange_text.length + key_text.length + reply_to.length + body.length;

    if (exchange_text.length > AMQP_NAME_MAX || key_text.length > AMQP_NAME_MAX ||
        reply_to.length > AMQP_NAME_MAX) {
        return error_set(error, ERROR_TOO_LONG, "the name of an exchange or a queue is longer than %d bytes",
                         AMQP_NAME_MAX);
    }
    if (size > AMQP_PENDING_BYTES_MAX) {
        return error_set(error, ERROR_TOO_LONG, "the message is longer than %d bytes",
                         AMQP_PENDING_BYTES_MAX);
    }
    if (link->closing) {
        return error_set(error, ERROR_FULL, "not published: this node is shutting down");
    }
    if (lane->state == LANE_CLOSING) {
        return error_set(error, ERROR_FULL, "not published: a queue does not answer");
    }
    if (lane->pending >= lane->pending_max || lane->pending_bytes + size > AMQP_PENDING_BYTES_MAX) {
        error_set(error, ERROR_FULL, "%zu messages are already waiting for the broker", lane->pending);
        if (!link->connected) {
            error_because(error, "it cannot be reached");
        }
        return ERROR_FULL;
    }
    struct amqp_job *job = amqp_job_new(exchange_text, key_text, reply_to, body);
    job->publish = publish;
    DL_APPEND(lane->window.waiting, job);
    lane->pending++;
    lane->pending_bytes += job->size;
    return 0;
}

static void send_job(struct amqp_client *client, amqp_channel_t channel, const struct amqp_job *job)
{
    amqp_basic_properties_t properties = {
        ._flags = AMQP_BASIC_CONTENT_TYPE_FLAG | AMQP_BASIC_DELIVERY_MODE_FLAG |
                  (job->reply_to.length > 0 ? AMQP_BASIC_REPLY_TO_FLAG : 0),
        .content_type = amqp_cstring_bytes("application/json"),
        .delivery_mode = client->options.durable ? AMQP_DELIVERY_PERSISTENT : AMQP_DELIVERY_NONPERSISTENT,
        .reply_to = amqp_bytes_of(job->reply_to),
    };

    amqp_session_publish(&client->session, channel, job->exchange, job->routing_key, &properties, job->body);
}

/* The broker handles the frames of a channel in order, so publishes may follow at once. */
static void open_lane(struct amqp_client *client, struct amqp_lane *lane)
{
    lane->state = LANE_OPEN;
    amqp_session_send(&client->session, lane->channel, AMQP_CHANNEL_OPEN_METHOD, &(amqp_channel_open_t){});
    amqp_session_send(&client->session, lane->channel, AMQP_CONFIRM_SELECT_METHOD,
                      &(amqp_confirm_select_t){.nowait = true});
}

/* Adds publishes to the output, until it is a batch or the window is full. */
static void fill_batch(struct amqp_client *client, struct amqp_lane *lane)
{
    const struct amqp_job *job;

    while (client->session.output.length < BATCH_BYTES &&
           (job = amqp_window_send(&lane->window)) != nullptr) {
        if (lane->state == LANE_CLOSED) {
            open_lane(client, lane);
        }
        send_job(client, lane->channel, job);
    }
}

/* Writes until the windows or the socket are full. */
static void flush(struct amqp_client *client)
{
    const struct buffer *output = &client->session.output;
    bool publishes = client->phase == LINK_SERVING && !client->blocked;

    do {
        if (publishes) {
            fill_batch(client, &client->lanes[LANE_MAIN]);
            fill_batch(client, &client->lanes[LANE_EXPENDABLE]);
        }
        if (output->length == 0) {
            return;
        }
        log_flush(client->link->log); /* a node that is killed has then logged all that it has sent */
    } while (amqp_session_flush(&client->session));
}

void amqp_link_hurry(struct amqp_link *link)
{
    if (!link->closing) {
        flush(link->client);
    }
}

static void on_before_wait(uv_prepare_t *handle)
{
    flush(container_of(handle, struct amqp_client, flush));
}

static void on_close_due(uv_timer_t *timer);

static void finish_jobs(struct amqp_client *client, struct amqp_lane *lane)
{
    while (lane->window.done != nullptr) {
        struct amqp_job *job = lane->window.done;
        DL_DELETE(lane->window.done, job);
        lane->pending--;
        lane->pending_bytes -= job->size;
        job->publish->on_done(job->publish, job->code);
        free(job);
        if (client->link->closing && !has_pending(client) && client->phase != LINK_LEAVING) {
            uv_timer_start(&client->deadline, on_close_due, 0, 0);
        }
    }
}

/* Fails all publishes of a link that is not connected. */
static void fail_jobs(struct amqp_client *client)
{
    for (struct amqp_lane *lane = client->lanes; lane < client->lanes + LANE_COUNT; lane++) {
        amqp_window_fail(&lane->window, ERROR_BROKER);
        finish_jobs(client, lane);
    }
}

static int take_confirm(struct amqp_client *client, struct amqp_lane *lane, uint64_t tag, bool multiple,
                        int code)
{
    /* The queue's broker died. RabbitMQ 3 finds its new leader only for a new channel, so reconnect. */
    if (code != 0 && lane == &client->lanes[LANE_MAIN]) {
        return error_set(&client->session.error, ERROR_BROKER,
                         "the broker refused a message: a queue cannot take it now");
    }
    amqp_window_confirm(&lane->window, tag, multiple, code);
    finish_jobs(client, lane);
    return 0;
}

/* `blocked` is nullptr for connection.unblocked. */
static int take_block(struct amqp_client *client, const amqp_connection_blocked_t *blocked)
{
    char message[320];

    client->blocked = blocked != nullptr;
    amqp_session_limit_writes(&client->session, !client->blocked);
    if (blocked != nullptr) {
        snprintf(message, sizeof message, N_("the broker takes no publishes for now: %.*s"),
                 (int)blocked->reason.len, (const char *)blocked->reason.bytes);
        text_make_printable(message);
        log_connect(client->link, LOG_WARNING, nullptr, message);
    } else {
        log_connect(client->link, LOG_INFO, nullptr, N_("the broker takes publishes again"));
    }
    return 0;
}

/* ---- overdue confirms ---- */

#define CONFIRM_MS 20000 /* the shortest time limit; a cluster needs 7 s to replace a queue's leader */

/* Fails the lane's publishes, and closes its channel. The first publish after the broker's answer opens it
 * again. */
static void abandon_lane(struct amqp_client *client, struct amqp_lane *lane)
{
    lane->state = LANE_CLOSING;
    amqp_session_send(&client->session, lane->channel, AMQP_CHANNEL_CLOSE_METHOD,
                      &(amqp_channel_close_t){.reply_code = AMQP_REPLY_SUCCESS});
    amqp_window_rewind(&lane->window, false);
    amqp_window_fail(&lane->window, ERROR_NETWORK);
    finish_jobs(client, lane);
}

static int report_overdue(struct error *error, const struct amqp_job *job, unsigned limit_ms)
{
    if (job->exchange.length == 0) {
        return error_set(error, ERROR_BROKER, "queue %.*s has not confirmed a message for %u s",
                         (int)job->routing_key.length, job->routing_key.bytes, limit_ms / 1000);
    }
    return error_set(error, ERROR_BROKER, "a queue of exchange %.*s has not confirmed a message for %u s",
                     (int)job->exchange.length, job->exchange.bytes, limit_ms / 1000);
}

/* Time does not count while the broker blocks publishers, or while a slow line carries a large message. */
static int check_confirms(struct amqp_client *client, unsigned elapsed_ms)
{
    struct amqp_lane *reliable = &client->lanes[LANE_MAIN];
    struct amqp_lane *expendable = &client->lanes[LANE_EXPENDABLE];
    unsigned limit_ms = MAX(CONFIRM_MS, 2 * client->session.heartbeat_ms);
    struct error error;

    if (client->blocked || client->session.is_uploading) {
        client->session.is_uploading = false;
        return 0;
    }
    if (amqp_window_wait(&reliable->window, elapsed_ms) > limit_ms) {
        return report_overdue(&client->session.error, reliable->window.sent, limit_ms);
    }
    if (amqp_window_wait(&expendable->window, elapsed_ms) > limit_ms) {
        report_overdue(&error, expendable->window.sent, limit_ms);
        error_because(&error, "only messages that may be lost are affected");
        log_connect(client->link, LOG_WARNING, nullptr, error.text);
        abandon_lane(client, expendable);
    }
    return 0;
}

/* ---- acknowledging ---- */

/* An acknowledgement costs the broker nearly as much as a delivery. So the link batches acknowledgements for
 * 5 ms, or until they cover 1/8 of the prefetch. */
#define ACK_DELAY_MS 5
#define ACK_SHARE    8

static void send_ack(struct amqp_client *client, uint64_t tag, bool multiple)
{
    amqp_session_send(&client->session, AMQP_MAIN_CHANNEL, AMQP_BASIC_ACK_METHOD,
                      &(amqp_basic_ack_t){tag, multiple});
}

static void send_batched_acks(struct amqp_client *client)
{
    if (client->ack_count > 0) {
        send_ack(client, client->ack_tag, true);
        client->ack_count = 0;
    }
}

static void on_acks_due(uv_timer_t *timer)
{
    send_batched_acks(container_of(timer, struct amqp_client, deadline));
}

void amqp_link_ack(struct amqp_link *link, uint64_t connection, uint64_t tag)
{
    struct amqp_client *client = link->client;

    if (link->closing || connection != client->connection) {
        return;
    }
    switch (amqp_acks_settle(&client->acks, tag)) {
    case AMQP_ACK_NONE:
        break;
    case AMQP_ACK_SINGLE:
        send_ack(client, tag, false);
        break;
    case AMQP_ACK_MULTIPLE:
        client->ack_tag = tag;
        client->ack_count++;
        if (client->ack_count > client->options.prefetch / ACK_SHARE) {
            send_batched_acks(client);
        } else if (!uv_is_active((uv_handle_t *)&client->deadline)) {
            uv_timer_start(&client->deadline, on_acks_due, ACK_DELAY_MS, 0);
        }
        break;
    }
}

/* ---- delivering ---- */

#define BODY_MAX          (64 * 1024 * 1024) /* a larger body is discarded */
#define BODY_CAPACITY_MAX (4 * 1024 * 1024)  /* a larger buffer is freed */

static int refuse_frames(struct amqp_client *client)
{
    return error_set(&client->session.error, ERROR_BROKER, "the broker sent an invalid sequence of frames");
}

static int begin_delivery(struct amqp_client *client, const amqp_basic_deliver_t *deliver, bool looked_at)
{
    int64_t step = amqp_setup_find_step(&client->setup, deliver);

    if (step < 0) {
        return error_set(&client->session.error, ERROR_BROKER,
                         "the broker delivered a message for an unknown consumer");
    }
    if (client->content.wanted != CONTENT_NONE) {
        return refuse_frames(client);
    }
    if (!looked_at && client->phase == LINK_CONNECTING) {
        amqp_setup_finish(&client->setup);
    }
    client->content.wanted = CONTENT_HEADER;
    client->content.delivery = (struct amqp_delivery){.queue = text_of(client->setup.steps[step].name),
                                                      .tag = deliver->delivery_tag,
                                                      .connection = looked_at ? 0 : client->connection,
                                                      .redelivered = deliver->redelivered != 0,
                                                      .looked_at = looked_at};
    return 0;
}

static void deliver(struct amqp_client *client)
{
    struct amqp_link *link = client->link;
    struct amqp_content *content = &client->content;
    struct amqp_delivery *delivery = &content->delivery;

    if (!delivery->looked_at) {
        amqp_acks_expect(&client->acks, delivery->tag);
    }
    if (content->body_size > BODY_MAX) {
        log_say(link->log, LOG_WARNING, "discard",
                "a message of %zu bytes in queue %.100s: at most %d are read", (size_t)content->body_size,
                delivery->queue.bytes, BODY_MAX);
        amqp_link_ack(link, delivery->connection, delivery->tag);
    } else if (link->on_delivery != nullptr) {
        delivery->reply_to.bytes = content->bytes.bytes;
        delivery->body = (struct text){content->bytes.bytes + delivery->reply_to.length, content->body_size};
        link->on_delivery(link, delivery);
    }
}

/* Handles a header frame or a body frame. */
static int take_content(struct amqp_client *client, const amqp_frame_t *frame)
{
    struct amqp_content *content = &client->content;

    if (frame->frame_type == AMQP_FRAME_HEADER && content->wanted == CONTENT_HEADER &&
        frame->payload.properties.class_id == AMQP_BASIC_CLASS) {
        const amqp_basic_properties_t *properties = frame->payload.properties.decoded;
        buffer_clear(&content->bytes);
        buffer_reserve(&content->bytes, 1); /* an empty body needs an address, too */
        if ((properties->_flags & AMQP_BASIC_REPLY_TO_FLAG) != 0) {
            buffer_add(&content->bytes, properties->reply_to.bytes, properties->reply_to.len);
        }
        content->delivery.reply_to.length = content->bytes.length;
        content->body_size = content->missing = frame->payload.properties.body_size;
    } else if (frame->frame_type == AMQP_FRAME_BODY && content->wanted == CONTENT_BODY &&
               frame->payload.body_fragment.len <= content->missing) {
        amqp_bytes_t piece = frame->payload.body_fragment;
        buffer_add(&content->bytes, piece.bytes, content->body_size <= BODY_MAX ? piece.len : 0);
        content->missing -= piece.len;
    } else {
        return refuse_frames(client);
    }
    content->wanted = content->missing > 0 ? CONTENT_BODY : CONTENT_NONE;
    if (content->missing > 0) {
        return 0;
    }
    if (!client->link->closing) { /* otherwise the broker delivers it again */
        deliver(client);
    }
    if (content->bytes.capacity > BODY_CAPACITY_MAX) {
        buffer_free(&content->bytes);
    }
    if (content->delivery.looked_at) {
        return amqp_setup_looked(&client->setup);
    }
    return 0;
}

/* ---- frames from the broker ---- */

/* Handles a method of a lane's channel. The main lane also gets those of the connection. */
static int take_method(struct amqp_client *client, struct amqp_lane *lane, amqp_channel_t channel,
                       const amqp_method_t *method)
{
    struct amqp_session *session = &client->session;
    const amqp_basic_ack_t *ack = method->decoded;
    const amqp_basic_nack_t *nack = method->decoded;
    const amqp_channel_close_t *close = method->decoded;

    switch (method->id) {
    case AMQP_BASIC_ACK_METHOD:
        return take_confirm(client, lane, ack->delivery_tag, ack->multiple != 0, 0);
    case AMQP_BASIC_NACK_METHOD:
        return take_confirm(client, lane, nack->delivery_tag, nack->multiple != 0, ERROR_BROKER);
    case AMQP_CONNECTION_BLOCKED_METHOD:
        return take_block(client, method->decoded);
    case AMQP_CONNECTION_UNBLOCKED_METHOD:
        return take_block(client, nullptr);
    case AMQP_BASIC_CANCEL_METHOD:
        return error_set(&session->error, ERROR_BROKER,
                         "the broker stopped the consumer: the queue was deleted or moved");
    case AMQP_CHANNEL_CLOSE_METHOD:
        lane->blamed = ((uint32_t)close->class_id << 16 | close->method_id) == AMQP_BASIC_PUBLISH_METHOD;
        return amqp_setup_refused(&client->setup, method);
    case AMQP_CHANNEL_CLOSE_OK_METHOD:
        if (lane->state == LANE_CLOSING) { /* see abandon_lane */
            lane->state = LANE_CLOSED;
        } else { /* see on_close_due */
            amqp_session_send(session, 0, AMQP_CONNECTION_CLOSE_METHOD,
                              &(amqp_connection_close_t){.reply_code = AMQP_REPLY_SUCCESS});
        }
        return 0;
    case AMQP_CONNECTION_CLOSE_OK_METHOD:
        return error_set(&session->error, ERROR_BROKER, "closed");
    default:
        return amqp_setup_receive(&client->setup, channel, method);
    }
}

static int on_frame(struct amqp_session *session, const amqp_frame_t *frame)
{
    struct amqp_client *client = container_of(session, struct amqp_client, session);
    const amqp_method_t *method = &frame->payload.method;
    struct amqp_lane *expendable = &client->lanes[LANE_EXPENDABLE];
    bool looks = amqp_setup_is_looking(&client->setup, frame->channel);
    bool delivers = looks || frame->channel == AMQP_MAIN_CHANNEL;

    if (frame->frame_type != AMQP_FRAME_METHOD) {
        return delivers ? take_content(client, frame) : 0;
    }
    if (method->id == AMQP_BASIC_DELIVER_METHOD && delivers) {
        return begin_delivery(client, method->decoded, looks);
    }
    if (frame->channel <= AMQP_MAIN_CHANNEL) {
        return take_method(client, &client->lanes[LANE_MAIN], frame->channel, method);
    }
    if (frame->channel == expendable->channel && expendable->state != LANE_CLOSED) {
        return take_method(client, expendable, frame->channel, method);
    }
    return amqp_setup_receive(&client->setup, frame->channel, method);
}

/* ---- losing a connection ---- */

#define BACKOFF_MIN_MS 100
#define BACKOFF_MAX_MS 5000
#define STABLE_MS      1000  /* a connection that lasted this long resets the backoff */
#define REPEAT_MS      10000 /* a file gets an unchanged failure again after this time */

#define DROP_HEARTBEATS 4 /* RabbitMQ drops a silent connection within three intervals */

static void on_pause_over(uv_timer_t *timer);
static void finish_closing(struct amqp_client *client);

/* Backs off after each round in which all brokers have failed. The jitter keeps nodes from reconnecting all
 * at once. */
static void pause_before_next(struct amqp_client *client, bool was_stable)
{
    uint64_t delay_ms = 0;

    if (was_stable) {
        client->backoff_ms = BACKOFF_MIN_MS;
        client->failures = 0;
    } else {
        client->failures++;
    }
    bool all_have_failed = !was_stable && client->failures % client->urls.count == 0;
    if (all_have_failed) {
        delay_ms = client->backoff_ms + random_below(&client->random, client->backoff_ms / 5 + 1);
        client->backoff_ms = MIN(2 * client->backoff_ms, BACKOFF_MAX_MS);
    }
    client->phase = LINK_PAUSED;
    uv_timer_start(&client->tick, on_pause_over, delay_ms, 0);
}

/* Reports a failed attempt to connect, unless it repeats the last report. */
static void report_failure(struct amqp_client *client, const char *reason)
{
    struct amqp_broker *broker = client->broker;
    uint64_t now_ms = uv_now(client->tick.loop);
    bool is_repeat = strcmp(broker->failure, reason) == 0;

    if (!is_repeat || now_ms >= broker->failure_at_ms + REPEAT_MS) {
        snprintf(broker->failure, sizeof broker->failure, "%s", reason);
        broker->failure_at_ms = now_ms;
        log_link_event(client->link,
                       &(struct link_event){LOG_WARNING, "connect", broker->url->broker, reason, is_repeat});
        report_state(client, reason);
    }
}

static void disconnect(struct amqp_client *client, const char *reason)
{
    struct amqp_link *link = client->link;
    bool has_unconfirmed = false;

    amqp_acks_clear(&client->acks);
    client->ack_count = 0;
    client->broker->failure[0] = '\0';
    for (struct amqp_lane *lane = client->lanes; lane < client->lanes + LANE_COUNT; lane++) {
        lane->state = LANE_CLOSED;
        has_unconfirmed |= lane->window.sent != nullptr || lane->window.waiting != nullptr;
        amqp_window_rewind(&lane->window, lane->blamed && !link->forget);
        /* The caller recognises a message that the broker has refused by `connected`, which is still set. */
        finish_jobs(client, lane);
    }
    link->connected = false;
    client->dropped_by_ms =
        uv_now(client->tick.loop) + UINT64_C(1000) * DROP_HEARTBEATS * client->options.heartbeat;
    if (link->forget) {
        fail_jobs(client);
    }
    log_disconnect(client, reason, has_unconfirmed);
    report_state(client, reason);
}

/* Ends a connection or an attempt to connect. session->error has the reason. */
static void on_lost(struct amqp_session *session)
{
    struct amqp_client *client = container_of(session, struct amqp_client, session);
    bool was_connected = client->link->connected;

    if (client->phase == LINK_LEAVING) {
        finish_closing(client);
        return;
    }
    amqp_session_close(session);
    pause_before_next(client, was_connected && uv_now(session->loop) >= client->connected_at_ms + STABLE_MS);
    if (was_connected) {
        disconnect(client, session->error.text);
    } else if (!client->link->closing) {
        report_failure(client, session->error.text);
    }
    session->is_refused = false;
    client->setup.held_lock = nullptr;
    client->setup.is_queue_taken = false;
}

/* ---- connecting ---- */

#define SETUP_TICK_MS   20
#define SERVING_TICK_MS 250
/* After this time the link tries the next broker. It uses a late result at this broker's next turn. */
#define LOOKUP_WAIT_MS  500
#define LOOKUP_VALID_MS 60000

static int report_unresolved(struct amqp_client *client, const char *reason)
{
    return error_set_because(&client->session.error, ERROR_NETWORK, reason, "no address is known for %s",
                             client->broker->url->host);
}

/* Looks for failures that the broker does not report. */
static int watch_broker(struct amqp_client *client, unsigned elapsed_ms)
{
    amqp_setup_check_queues(&client->setup, elapsed_ms);
    int code = amqp_setup_keep_locks(&client->setup, elapsed_ms, client->blocked);
    return code != 0 ? code : check_confirms(client, elapsed_ms);
}

static void on_tick(uv_timer_t *timer)
{
    struct amqp_client *client = container_of(timer, struct amqp_client, tick);
    unsigned elapsed_ms = (unsigned)uv_timer_get_repeat(timer);
    int code = 0;

    if (client->phase == LINK_RESOLVING) {
        client->broker->waited_ms += elapsed_ms;
        if (client->urls.count > 1 && client->broker->waited_ms > LOOKUP_WAIT_MS) {
            code = report_unresolved(client, N_("the name service does not answer"));
        }
    } else {
        code = amqp_session_tick(&client->session, elapsed_ms);
    }
    if (code == 0 && client->phase == LINK_CONNECTING) {
        code = amqp_setup_tick(&client->setup, elapsed_ms);
    } else if (code == 0 && client->phase == LINK_SERVING) {
        code = watch_broker(client, elapsed_ms);
    }
    if (code != 0) {
        on_lost(&client->session);
    }
}

static void on_ready(struct amqp_setup *setup)
{
    struct amqp_client *client = container_of(setup, struct amqp_client, setup);

    client->phase = LINK_SERVING;
    client->connection++;
    client->connected_at_ms = uv_now(client->tick.loop);
    client->link->connected = true;
    client->lanes[LANE_MAIN].state = LANE_OPEN;
    client->lanes[LANE_EXPENDABLE].channel = amqp_setup_free_channel(setup);
    uv_timer_start(&client->tick, on_tick, SERVING_TICK_MS, SERVING_TICK_MS);
    log_connect(client->link, LOG_INFO, client->broker->url->broker, nullptr);
    report_state(client, nullptr);
    setup->queue_made = false;
}

static int on_open(struct amqp_session *session)
{
    return amqp_setup_begin(&container_of(session, struct amqp_client, session)->setup);
}

/* Connects to the addresses that the look-up has found, or reports that it has failed. */
static void open_session(struct amqp_client *client)
{
    struct amqp_broker *broker = client->broker;
    int code;

    if (broker->addresses != nullptr) {
        code = amqp_session_open(&client->session, broker->url, broker->addresses);
    } else {
        code = report_unresolved(client, broker->unresolved);
    }
    broker->addresses = nullptr;
    broker->unresolved = nullptr;
    client->phase = LINK_CONNECTING;
    client->blocked = false;
    client->lanes[LANE_MAIN].blamed = client->lanes[LANE_EXPENDABLE].blamed = false;
    client->content.wanted = CONTENT_NONE;
    amqp_setup_reset(&client->setup);
    client->setup.old_connection_may_live = uv_now(client->tick.loop) < client->dropped_by_ms;
    if (code != 0) {
        on_lost(&client->session);
    }
}

static void on_resolved(void *owner, struct addrinfo *addresses, const char *failure)
{
    struct amqp_broker *broker = owner;

    broker->lookup = nullptr;
    broker->addresses = addresses;
    if (failure != nullptr) {
        bool unknown = strcmp(failure, uv_strerror(UV_EAI_NONAME)) == 0;
        broker->unresolved = unknown ? N_("no such name") : N_("the name service does not answer");
    }
    if (broker->client->phase == LINK_RESOLVING && broker->client->broker == broker) {
        open_session(broker->client);
    }
}

static void drop_lookup(struct amqp_broker *broker)
{
    target_lookup_cancel(broker->lookup);
    uv_freeaddrinfo(broker->addresses);
    broker->lookup = nullptr;
    broker->addresses = nullptr;
    broker->unresolved = nullptr;
}

static void try_broker(struct amqp_client *client, struct amqp_broker *broker)
{
    uv_loop_t *loop = client->tick.loop;
    struct target target = {.port = broker->url->port};

    client->broker = broker;
    client->phase = LINK_RESOLVING;
    uv_timer_start(&client->tick, on_tick, SETUP_TICK_MS, SETUP_TICK_MS);
    if (uv_now(loop) > broker->lookup_at_ms + LOOKUP_VALID_MS) {
        drop_lookup(broker);
    }
    if (broker->addresses != nullptr || broker->unresolved != nullptr) {
        open_session(client);
    } else if (broker->lookup == nullptr) {
        snprintf(target.host, sizeof target.host, "%s", broker->url->host);
        broker->lookup = target_resolve(&target, loop, on_resolved, broker);
        broker->lookup_at_ms = uv_now(loop);
        broker->waited_ms = 0;
    }
}

static void on_pause_over(uv_timer_t *timer)
{
    struct amqp_client *client = container_of(timer, struct amqp_client, tick);
    size_t next = (size_t)(client->broker + 1 - client->brokers) % client->urls.count;

    try_broker(client, &client->brokers[next]);
}

/* ---- closing ---- */

#define CLOSE_MS   1000 /* how long a closing link waits for confirms */
#define GOODBYE_MS 500  /* how long it then waits for the broker to end the connection */

static void on_handles_closed(struct closing *handles)
{
    struct amqp_client *client = container_of(handles, struct amqp_client, handles);
    struct amqp_link *link = client->link;

    amqp_session_free(&client->session);
    amqp_url_list_free(&client->urls);
    buffer_free(&client->content.bytes);
    free(client->brokers);
    free(client->setup.steps);
    free(client->setup.locks);
    free(client);
    link->client = nullptr;
    if (link->on_closed != nullptr) {
        link->on_closed(link);
    }
}

static void finish_closing(struct amqp_client *client)
{
    client->phase = LINK_LEAVING;
    amqp_session_close(&client->session);
    if (client->link->connected) {
        disconnect(client, "closed");
    }
    fail_jobs(client);
    for (size_t i = 0; i < client->urls.count; i++) {
        drop_lookup(&client->brokers[i]);
    }
    client->handles.on_closed = on_handles_closed;
    closing_add(&client->handles, (uv_handle_t *)&client->flush);
    closing_add(&client->handles, (uv_handle_t *)&client->tick);
    closing_add(&client->handles, (uv_handle_t *)&client->deadline);
}

/* The broker answers channel.close only after it has processed all acknowledgements. */
static void on_close_due(uv_timer_t *timer)
{
    struct amqp_client *client = container_of(timer, struct amqp_client, deadline);

    if (client->phase != LINK_SERVING) {
        finish_closing(client);
        return;
    }
    client->phase = LINK_LEAVING;
    amqp_session_send(&client->session, AMQP_MAIN_CHANNEL, AMQP_CHANNEL_CLOSE_METHOD,
                      &(amqp_channel_close_t){.reply_code = AMQP_REPLY_SUCCESS});
    uv_timer_start(timer, on_close_due, GOODBYE_MS, 0);
}

void amqp_link_close(struct amqp_link *link)
{
    if (!link->closing) {
        link->closing = true;
        send_batched_acks(link->client);
        uv_timer_start(&link->client->deadline, on_close_due, has_pending(link->client) ? CLOSE_MS : 0, 0);
    }
}

/* ---- opening ---- */

static int check_names(const struct amqp_step *steps, size_t count, struct error *error)
{
    for (size_t i = 0; i < count; i++) {
        if (strlen(steps[i].name) > AMQP_NAME_MAX ||
            (steps[i].exchange != nullptr && strlen(steps[i].exchange) > AMQP_NAME_MAX)) {
            return error_set(error, ERROR_CONFIG, "the name \"%.60s...\" is longer than %d bytes",
                             steps[i].name, AMQP_NAME_MAX);
        }
    }
    return 0;
}

static bool uses_tls(const struct amqp_url_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        if (list->urls[i].tls) {
            return true;
        }
    }
    return false;
}

int amqp_link_open(struct amqp_link *link, uv_loop_t *loop, struct log *log, const char *name,
                   const struct amqp_options *options, const struct amqp_step *steps, size_t step_count,
                   struct error *error)
{
    struct amqp_url_list urls;

    if (check_names(steps, step_count, error) != 0 || amqp_url_list_read(&urls, options->urls, error) != 0) {
        return error->code;
    }
    struct amqp_client *client = memory_new_zeroed(1, sizeof *client);
    link->log = log;
    link->name = name;
    link->client = client;
    link->connected = link->closing = false;

    client->link = link;
    client->options = *options;
    client->urls = urls;
    client->brokers = memory_new_zeroed(urls.count, sizeof *client->brokers);
    for (size_t i = 0; i < urls.count; i++) {
        client->brokers[i] = (struct amqp_broker){.client = client, .url = &urls.urls[i]};
    }
    client->backoff_ms = BACKOFF_MIN_MS;
    client->random.state = random_hash(text_of(uuid_new().text));
    client->lanes[LANE_MAIN] = (struct amqp_lane){.channel = AMQP_MAIN_CHANNEL,
                                                  .window.size = options->window,
                                                  .pending_max = AMQP_PENDING_MAX};
    client->lanes[LANE_EXPENDABLE] =
        (struct amqp_lane){.window.size = EXPENDABLE_MAX, .pending_max = EXPENDABLE_MAX};

    client->session = (struct amqp_session){.loop = loop,
                                            .options = &client->options,
                                            .on_open = on_open,
                                            .on_frame = on_frame,
                                            .on_lost = on_lost};
    snprintf(client->session.name, sizeof client->session.name, "%s %s", log->options.node, name);
    if (uses_tls(&urls)) {
        (void)amqp_session_load_authorities(&client->session); /* the first connect reports an error */
    }
    client->setup = (struct amqp_setup){.session = &client->session,
                                        .steps = memory_new_zeroed(step_count, sizeof *steps),
                                        .locks = memory_new_zeroed(step_count, sizeof(struct amqp_lock)),
                                        .step_count = step_count,
                                        .on_note = on_note,
                                        .on_ready = on_ready};
    memcpy(client->setup.steps, steps, step_count * sizeof *steps);

    uv_prepare_init(loop, &client->flush);
    uv_prepare_start(&client->flush, on_before_wait);
    uv_timer_init(loop, &client->tick);
    uv_timer_init(loop, &client->deadline);
    try_broker(client, client->brokers);
    return 0;
}
