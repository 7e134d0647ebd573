#include "parte5-chat/client/feed.h"

#include "common/base/container_of.h"
#include "common/base/words.h"
#include "common/system/clock.h"
#include "parte5-chat/wire/chat_message_change.h"
#include "parte5-chat/wire/refusal.h"

#include <sys/param.h>

#define WAIT_FOR_PROXY_MS 3000 /* for the first connection, after the first subscription */
#define WAIT_FOR_PAGE_MS  1000
#define DOUBLINGS_MAX     4 /* of that wait */
#define PATIENT_ATTEMPTS  5 /* after these, the user is told why posts are late */

/* Shows the reader's posts, and frees them. */
static void show_posts(struct chat_feed *feed, struct reader_output *out)
{
    for (size_t i = 0; i < out->posts.count; i++) {
        feed->on_post(feed, out->posts.items[i]);
    }
    change_list_free(&out->posts);
}

/* ---- pages of the history ---- */

static void request_page(struct chat_feed *feed)
{
    const struct reader_fetch *fetch = &feed->reader.fetch;
    struct chat_message request = {.service = SERVICE_HISTORY,
                                   .request_id = text_of(feed->request_id.text),
                                   .token = text_of(feed->session->token.text),
                                   .limit = fetch->limit,
                                   .before = fetch->before,
                                   .after_id = text_of(fetch->topic->last_id.text)};

    if (fetch->topic->is_private) {
        request.user = text_of(fetch->topic->name);
    } else {
        request.channel = text_of(fetch->topic->name);
    }
    struct text frames[] = {text_of(""), process_encode(feed->session->process, &request, CHAT_REQUEST)};
    (void)zmq_socket_send(&feed->pages, frames, COUNT_OF(frames), nullptr); /* after a failure, it retries */
}

/* Pages after the first are large. Their timeout grows, or their copies would fill a slow link. */
static uint64_t page_timeout_ms(const struct chat_feed *feed)
{
    unsigned doublings = feed->reader.fetch.pages > 0 ? MIN(feed->attempts, DOUBLINGS_MAX) : 0;

    return (uint64_t)WAIT_FOR_PAGE_MS << doublings;
}

/* Requests the page that the reader wants, and repeats the request until a server answers. */
static void advance_fetch(struct chat_feed *feed, uint64_t now_ms)
{
    bool is_waiting = feed->attempts > 0 && now_ms < feed->retry_at_ms;

    if (is_waiting || !reader_wants_page(&feed->reader, now_ms)) {
        return;
    }
    if (feed->attempts == 0) {
        feed->request_id = uuid_new();
        feed->reported_delay = false;
    }
    feed->retry_at_ms = now_ms + page_timeout_ms(feed);
    feed->attempts++;
    request_page(feed);
}

static void report_skipped(struct chat_feed *feed, const char *topic, const struct reader_output *out)
{
    if (out->skipped_more && out->skipped == 0) {
        feed->on_notice(feed, STRING_OF(_("%s: older messages may have been skipped"), topic));
    } else if (out->skipped_more) {
        feed->on_notice(feed, STRING_OF(_("%s: skipped %zu or more older messages"), topic, out->skipped));
    } else if (out->skipped > 0) {
        feed->on_notice(feed, STRING_OF(ngettext("%s: skipped %zu older message",
                                                 "%s: skipped %zu older messages", out->skipped),
                                        topic, out->skipped));
    }
}

static void report_refusal(struct chat_feed *feed, const struct chat_message *answer)
{
    if (text_is(refusal_reason(answer), CHAT_LOGIN_AGAIN)) {
        feed->on_notice(feed, _("your login has expired: log in again, or you may miss messages"));
    } else {
        feed->on_notice(feed, _("the server provides no usable history, so you may miss messages"));
    }
}

static bool is_page(const struct chat_message *answer)
{
    for (size_t i = 0; i < answer->messages.count; i++) {
        if (!reader_can_order(answer->messages.items[i])) {
            return false;
        }
    }
    return answer->service == SERVICE_HISTORY && answer->status != STATUS_ERROR;
}

static void on_page(struct zmq_socket *socket, const struct text *frames, size_t count)
{
    struct chat_feed *feed = container_of(socket, struct chat_feed, pages);
    struct chat_process *process = feed->session->process;
    const struct chat_message *answer = &process->received;

    if (session_leave_servers_port(feed->session, frames)) {
        return;
    }
    bool is_readable = process_receive(process, CHAT_ANSWER, frames[count - 1], "a server");
    bool has_id = answer->request_id.length > 0;
    bool is_late = feed->attempts == 0 || (has_id && !text_is(answer->request_id, feed->request_id.text));
    struct reader_output out = {};

    if (is_late || refusal_is_outage(answer)) {
        return;
    }
    feed->attempts = 0;
    if (is_readable && has_id && is_page(answer)) {
        const char *topic = feed->reader.fetch.topic->name;
        reader_hear_page(&feed->reader, &answer->messages, answer->committed, clock_monotonic_ms(), &out);
        report_skipped(feed, topic, &out);
    } else {
        reader_hear_refusal(&feed->reader, &out);
        report_refusal(feed, answer);
    }
    show_posts(feed, &out);
    advance_fetch(feed, clock_monotonic_ms());
}

/* ---- publications ---- */

/* Decodes a publication into the process's `received`. */
static int read_publication(struct chat_process *process, const struct text *frames, size_t count,
                            struct error *error)
{
    if (count == 1) {
        return error_set(error, ERROR_FIELD_VALUE, "it is one frame, but the topic needs a frame of its own");
    }
    int code = process_decode(process, CHAT_REQUEST, frames[count - 1], error);
    if (code != 0) {
        return code;
    }
    process_follow(process, frames[count - 1]);
    /* Third-party servers may publish a message under the service of its request. */
    enum chat_service service = process->received.service;
    bool is_post = service == SERVICE_PUBLICATION || service == SERVICE_PUBLISH;
    bool is_private = service == SERVICE_PRIVATE_MESSAGE || service == SERVICE_MESSAGE;
    if (!is_post && !is_private && service != SERVICE_PRIVATE_NOTICE) {
        return error_set(error, ERROR_FIELD_VALUE, "its service is \"%s\"", chat_service_name(service));
    }
    return 0;
}

/* Tells the user once about each run of publications with the same fault. */
static void report_unshown(struct chat_feed *feed, const struct error *why)
{
    process_discard(feed->session->process, why, "a server");
    if (strcmp(why->text, feed->unshown.text) != 0) {
        feed->unshown = *why;
        feed->on_notice(feed, STRING_OF(_("a publication cannot be shown: %s"), why->words));
        feed->on_notice(feed, _("this client reads two frames: the topic, and a map such as"));
        feed->on_notice(feed,
                        "{\"service\":\"publication\",\"data\":{\"user\":…,\"channel\":…,\"message\":…}}");
    }
}

static void report_delay(struct chat_feed *feed, const struct reader_topic *topic)
{
    if (topic->held_count > 0 && feed->attempts > PATIENT_ATTEMPTS && !feed->reported_delay) {
        feed->reported_delay = true;
        feed->on_notice(feed, _("new messages are waiting for earlier ones, but no server answers"));
    }
}

static void on_publication(struct zmq_socket *socket, const struct text *frames, size_t count)
{
    struct chat_feed *feed = container_of(socket, struct chat_feed, publications);
    struct chat_process *process = feed->session->process;
    struct reader_topic *topic = reader_find(&feed->reader, frames[0]);
    struct reader_output out = {};
    struct error error;

    if (count > 1 && topic == nullptr) {
        return; /* libzmq also delivers topics that only begin with a subscription */
    }
    if (read_publication(process, frames, count, &error) != 0) {
        report_unshown(feed, &error);
        return;
    }
    uint64_t now_ms = clock_monotonic_ms();
    if (process->received.service == SERVICE_PRIVATE_NOTICE) {
        reader_hear_notice(topic);
    } else {
        struct change fields = change_from_publication(&process->received);
        struct change *post = change_new(&fields);
        reader_hear_publication(&feed->reader, topic, post, process->received.after_id, now_ms, &out);
        change_unref(post);
    }
    advance_fetch(feed, now_ms);
    show_posts(feed, &out);
}

/* ---- the connection to the proxy ---- */

static void report_missing_proxy(struct chat_feed *feed)
{
    const char *address = config_text("PROXY", FEED_PROXY);

    if (reader_fills_gaps(&feed->reader)) {
        feed->on_notice(feed, STRING_OF(_("no proxy at %s (PROXY): messages may arrive late"), address));
    } else {
        feed->on_notice(feed, STRING_OF(_("no proxy at %s (PROXY): messages do not arrive"), address));
    }
    session_suggest_port(feed->session, "PROXY", FEED_PROXY);
}

static void report_connected_proxy(struct chat_feed *feed)
{
    if (reader_fills_gaps(&feed->reader)) {
        feed->on_notice(feed, _("connected to the proxy"));
    } else {
        feed->on_notice(feed, _("connected to the proxy: history shows the messages that you have missed"));
    }
}

static void watch_proxy(struct chat_feed *feed, uint64_t now_ms)
{
    struct zmq_connections connection = zmq_socket_connections(&feed->publications);
    bool was_lost = connection.losses > feed->proxy_losses;

    feed->proxy_losses = connection.losses;
    if (feed->reader.topics == nullptr) {
        feed->proxy_due_ms = now_ms + WAIT_FOR_PROXY_MS;
        return;
    }
    bool is_missing = was_lost || (!connection.is_up && now_ms >= feed->proxy_due_ms);
    if (is_missing && !feed->reported_proxy) {
        feed->reported_proxy = true;
        report_missing_proxy(feed);
    }
    if (connection.is_up && feed->reported_proxy) {
        feed->reported_proxy = false;
        report_connected_proxy(feed);
    }
}

/* ---- entry points ---- */

void feed_subscribe(struct chat_feed *feed, struct text name, const struct chat_message *answer)
{
    struct reader_topic *topic = reader_find(&feed->reader, name);
    struct reader_place place = {answer->seq, answer->timestamp_ms};

    if (topic == nullptr) {
        (void)zmq_socket_subscribe(&feed->publications, name, nullptr); /* fails only on a closed socket */
        topic = reader_join(&feed->reader, name, answer->service == SERVICE_LOGIN);
    }
    reader_start(&feed->reader, topic, place, answer->after_id, clock_monotonic_ms());
    feed->attempts = 0; /* a pending request may have an old token */
}

void feed_unsubscribe(struct chat_feed *feed, struct text name)
{
    struct reader_topic *topic = reader_find(&feed->reader, name);

    if (topic != nullptr) {
        (void)zmq_socket_unsubscribe(&feed->publications, name, nullptr);
        reader_leave(&feed->reader, topic);
        feed->attempts = 0; /* a pending request may be for this topic */
    }
}

bool feed_is_subscribed(const struct chat_feed *feed, struct text name)
{
    return reader_find(&feed->reader, name) != nullptr;
}

void feed_tick(struct chat_feed *feed, uint64_t now_ms)
{
    watch_proxy(feed, now_ms);
    advance_fetch(feed, now_ms);
    for (const struct reader_topic *topic = feed->reader.topics; topic != nullptr; topic = topic->next) {
        report_delay(feed, topic);
    }
}

void feed_open(struct chat_feed *feed, struct chat_session *session)
{
    /* Without a limit, a socket that only receives never notices that its connection is dead. */
    const struct zmq_options publications = {.type = ZMQ_SUB,
                                             .outage_ms = PROCESS_OUTAGE_MS,
                                             .is_watched = true};
    /* Without a connection, one request waits, and its retries are dropped. */
    const struct zmq_options pages = {.type = ZMQ_DEALER,
                                      .immediate = true,
                                      .waiting_max = 1,
                                      .outage_ms = PROCESS_OUTAGE_MS};

    feed->session = session;
    feed->proxy_due_ms = clock_monotonic_ms() + WAIT_FOR_PROXY_MS;
    feed->publications.on_message = on_publication;
    feed->pages.on_message = on_page;
    process_connect(session->process, &feed->publications, publications, "PROXY", FEED_PROXY);
    process_connect(session->process, &feed->pages, pages, "BROKER", SESSION_BROKER);
}

void feed_free(struct chat_feed *feed)
{
    reader_free(&feed->reader);
}
