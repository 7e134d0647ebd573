/* Gives a short program the bad network of the full programs (common/net/faults/fault_link.h), logs what
 * the lab needs to count its messages, and ends it if it hangs. The script `compile` links this file into the
 * program. */
#include "common/base/container_of.h"
#include "common/base/words.h"
#include "common/config.h"
#include "common/json/document.h"
#include "common/log/event.h"
#include "common/memory.h"
#include "common/net/faults/fault_link.h"
#include "common/short/lab_network.h"
#include "common/system/clock.h"
#include "lab/plan/short_program.h"
#include "lab/try/harness/crash_report.h"
#include "lab/try/short_group/punctuality.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/time.h>
#include <utlist.h>

/* A command names only the node at which it was typed. The network must know the process that has sent it. */
#define SENDER_FIELD "lab_sender"
#define QUEUE_FIELD  "lab_queue" /* a datagram has none */
#define SENT_FIELD   "lab_sent_ms"

#define BUSY_SECONDS 2 /* of CPU time without a return to the event loop */

/* A message in transit. The network looks only at `message`, whose last reference frees the whole parcel. */
struct parcel {
    struct message message;
    void (*handler)(cJSON *);
    uint64_t sent_ms;
    bool is_logged; /* the messages of Paxos are not: they would make its log ten times as long */
    char json[];    /* the texts of `message` follow it */
};

/* A parcel that has got through, and waits for its handler. */
struct arrival {
    struct arrival *prev, *next;
    struct parcel *parcel;
};

static struct log own_log; /* it appends to the same file as the program's log */
static struct fault_link network;
static struct arrival *arrivals;
static uv_idle_t dispatcher;
static bool part_has_broker;

/* ---- a message, as the logs and the network see it ---- */

static bool is_control(const cJSON *message)
{
    return document_text(message, "control").length > 0 && document_text(message, "command_type").length == 0;
}

/* The route tells the copies of one message apart. `queue` is empty for a broadcast, and nullptr for a
 * datagram.
 */
static struct message_route route_of(const cJSON *message, struct text sender, struct text queue)
{
    struct message_route route = {};

    if (queue.length > 0) {
        route.receiver_id = queue;
    } else if (queue.bytes == nullptr && part_has_broker) {
        route.receiver_id = text_of(SHORT_MULTICAST_RECEIVER);
    }
    /* As in the full program, a sequencer does not count as a forwarder. */
    if (!text_equal(sender, document_text(message, "sender_id")) && !text_is(sender, "sequencer")) {
        route.forwarder_id = sender;
    }
    return route;
}

/* Copies the JSON, and the texts of `fields`. */
static struct parcel *parcel_copy(const char *json, const struct message *fields)
{
    const struct text texts[] = {fields->key,
                                 fields->value,
                                 fields->sender_id,
                                 fields->message_uuid,
                                 fields->stamp,
                                 fields->route.receiver_id,
                                 fields->route.forwarder_id,
                                 fields->own_type};
    struct text copies[COUNT_OF(texts)];
    size_t size = strlen(json) + 1;
    struct parcel *parcel = memory_new(sizeof *parcel + size + texts_length(texts, COUNT_OF(texts)));

    memcpy(parcel->json, json, size);
    texts_copy(copies, parcel->json + size, texts, COUNT_OF(texts));
    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        if (texts[i].bytes == nullptr) { /* the log omits such a field, but not an empty one */
            copies[i] = texts[i];
        }
    }
    parcel->message = *fields;
    parcel->message.key = copies[0];
    parcel->message.value = copies[1];
    parcel->message.sender_id = copies[2];
    parcel->message.message_uuid = copies[3];
    parcel->message.stamp = copies[4];
    parcel->message.route.receiver_id = copies[5];
    parcel->message.route.forwarder_id = copies[6];
    parcel->message.own_type = copies[7];
    return parcel;
}

/* Anything but a command travels as a message between rules. A command's further fields belong to the
 * program, so message_decode might refuse them. */
static struct parcel *parcel_new(const cJSON *message, struct text sender, struct text queue)
{
    char *json = cJSON_PrintUnformatted(message);
    char *value = cJSON_PrintUnformatted(document_member(message, "value"));
    cJSON *own_fields = command_stamp(message);
    char *stamp = cJSON_PrintUnformatted(own_fields);
    const cJSON *seq = document_member(message, "seq");
    struct message fields = {.references = 1,
                             .command_type = COMMAND_RULE,
                             .sender_id = sender,
                             .seq = MESSAGE_NO_SEQ};
    struct text type = document_text(message, "command_type");
    bool is_command = type.length > 0;
    bool is_logged = is_command || is_control(message);

    if (is_command && !command_type_find(type, &fields.command_type)) {
        fields.command_type = COMMAND_SET;
        fields.own_type = type;
    }
    if (is_logged) {
        fields.sender_id = text_of(document_string_or(message, "sender_id", nullptr));
        fields.route = route_of(message, sender, queue);
    }
    if (is_command) {
        fields.key = text_of(document_string_or(message, "key", nullptr));
        fields.value = text_of(value);
        fields.stamp = text_of(stamp);
        fields.message_uuid = text_of(document_string_or(message, "message_uuid", nullptr));
        fields.seq = cJSON_IsNumber(seq) ? seq->valueint : MESSAGE_NO_SEQ;
    } else if (is_logged) {
        fields.stamp = text_of(json);
    }
    struct parcel *parcel = parcel_copy(json, &fields);
    parcel->is_logged = is_logged;
    free(stamp);
    cJSON_Delete(own_fields);
    free(value);
    free(json);
    return parcel;
}

/* ---- why the program acts, as in common/log/trigger.h ---- */

/* The cause of the running handler: a reason, and a typed write. They are kept until a `trigger` line logs
 * them. */
static const char *trigger_reason;
static struct parcel *typed;

static void end_trigger(bool needs_line)
{
    if (needs_line && trigger_reason != nullptr && log_begin(&own_log, LOG_DEBUG, "trigger")) {
        log_string(&own_log, "reason", trigger_reason);
        if (typed != nullptr) {
            event_add_command(&own_log, &typed->message);
        }
        log_end(&own_log);
        log_flush(&own_log);
    }
    free(typed);
    typed = nullptr;
    trigger_reason = nullptr;
}

static void trigger(const char *reason, const cJSON *command)
{
    end_trigger(typed != nullptr); /* an idle timer needs no line, but a write that was not sent does */
    trigger_reason = reason;
    if (command != nullptr) {
        typed = parcel_new(command, text_of(own_log.options.node), text_of(""));
    }
}

/* ---- sending ---- */

static const char *next_queue;

static void address(const char *queue)
{
    next_queue = queue;
}

static void annotate(cJSON *event)
{
    bool is_send = document_is(event, "event", "send");
    bool is_delivery = document_is(event, "event", "deliver");
    bool is_typed =
        typed != nullptr && text_equal(document_text(event, "message_uuid"), typed->message.message_uuid);
    struct message_route route = route_of(event, text_of(own_log.options.node), text_of(next_queue));

    if (is_send || is_delivery) {
        end_trigger(!is_typed);
    }
    if (is_send && route.receiver_id.bytes != nullptr) {
        cJSON_AddStringToObject(event, "receiver_id", route.receiver_id.bytes);
    }
    if (is_send && route.forwarder_id.bytes != nullptr) {
        cJSON_AddStringToObject(event, "forwarder_id", route.forwarder_id.bytes);
    }
}

static void log_control(const cJSON *message)
{
    struct parcel *parcel = parcel_new(message, text_of(own_log.options.node), text_of(next_queue));

    end_trigger(true);
    event_send(&own_log, &parcel->message);
    log_flush(&own_log);
    free(parcel);
}

static char *encode(const cJSON *message)
{
    cJSON *copy = cJSON_Duplicate(message, true);

    if (is_control(message)) { /* the program logs its commands itself */
        log_control(message);
    }
    cJSON_AddStringToObject(copy, SENDER_FIELD, own_log.options.node);
    cJSON_AddNumberToObject(copy, SENT_FIELD, (double)clock_monotonic_ms());
    if (next_queue != nullptr) {
        cJSON_AddStringToObject(copy, QUEUE_FIELD, next_queue);
        next_queue = nullptr;
    }
    char *json = cJSON_PrintUnformatted(copy);
    cJSON_Delete(copy);
    return json;
}

/* ---- receiving ---- */

static void carry(cJSON *message, void (*handler)(cJSON *))
{
    cJSON *name = cJSON_DetachItemFromObjectCaseSensitive(message, SENDER_FIELD);
    cJSON *queue = cJSON_DetachItemFromObjectCaseSensitive(message, QUEUE_FIELD);
    cJSON *sent = cJSON_DetachItemFromObjectCaseSensitive(message, SENT_FIELD);
    struct text sender = text_of(cJSON_IsString(name) ? name->valuestring : "unknown");
    struct parcel *parcel = parcel_new(message, sender, text_of(cJSON_GetStringValue(queue)));

    parcel->handler = handler;
    parcel->sent_ms = cJSON_IsNumber(sent) ? (uint64_t)sent->valuedouble : clock_monotonic_ms();
    network.transport = queue != nullptr ? FAULT_STREAMS : FAULT_DATAGRAMS;
    fault_link_receive(&network, sender, &parcel->message, (struct receipt){});
    message_unref(&parcel->message);
    cJSON_Delete(name);
    cJSON_Delete(queue);
    cJSON_Delete(sent);
    cJSON_Delete(message);
}

/* Passes the oldest arrival to its handler. It flushes the `receive` line first, so the log shows how far a
 * killed process has come. */
static void dispatch(uv_idle_t *idle)
{
    struct arrival *arrival = arrivals;
    struct parcel *parcel = arrival->parcel;
    cJSON *message = cJSON_Parse(parcel->json);

    DL_DELETE(arrivals, arrival);
    if (arrivals == nullptr) {
        uv_idle_stop(idle);
    }
    trigger(nullptr, nullptr);
    punctuality_note_arrival(parcel->sent_ms);
    if (parcel->is_logged) {
        event_receive(&own_log, &parcel->message);
    }
    log_flush(&own_log);
    parcel->handler(message);
    cJSON_Delete(message);
    message_unref(&parcel->message);
    free(arrival);
}

/* A message can arrive while the program is sending, or while main still runs. So the event loop calls its
 * handler, as it does without the lab. */
static void on_message(struct fault_link *, struct message *message, struct receipt)
{
    struct arrival *arrival = memory_new(sizeof *arrival);

    arrival->parcel = container_of(message_ref(message), struct parcel, message);
    DL_APPEND(arrivals, arrival);
    uv_idle_start(&dispatcher, dispatch);
}

/* ---- a program that hangs ---- */

/* crash_report.c prints the line at which the signal has found the program. */
static void end_blocked(void)
{
    raise(SHORT_STUCK_SIGNAL);
}

/* Called before the event loop waits. The watchdog counts CPU time, so a slow machine does not trigger it. */
static void restart_watchdog(void)
{
    static_assert(SHORT_STUCK_SIGNAL == SIGPROF, "that is the signal of this timer");
    setitimer(ITIMER_PROF, &(struct itimerval){.it_value.tv_sec = BUSY_SECONDS}, nullptr);
}

/* ---- a turn of the event loop: timers, dispatch, and the wait for input ---- */

static void before_waiting(uv_prepare_t *)
{
    trigger(nullptr, nullptr);
    crash_report_omits_main = true;
    log_flush(&own_log);
    restart_watchdog();
}

/* The loop runs its timers next, so a timer is the cause of whatever the program does now. */
static void after_waiting(uv_check_t *)
{
    trigger("timer", nullptr);
}

/* ---- starting ---- */

static void start(const char *name, const char *role)
{
    static uv_prepare_t preparer;
    static uv_check_t checker;
    const struct log_options options = {.node = name, .screen = -1, .file = config_text("LOG_FILE", nullptr)};
    const char *part = config_text(SHORT_PART_VARIABLE, "");
    struct error error;

    part_has_broker = strcmp(config_text(SHORT_BROKER_VARIABLE, ""), "true") == 0;
    network.on_message = on_message;
    network.keeps_order = strcmp(role, "sequencer") == 0;
    int code = log_open(&own_log, &options, &error);
    if (log_begin(&own_log, LOG_INFO, "start")) {
        log_string(&own_log, "part", part);
        log_string(&own_log, "role", role);
        log_string(&own_log, "program", "short");
        log_end(&own_log);
    }
    if (code != 0 ||
        fault_link_open(&network, FAULT_DATAGRAMS, uv_default_loop(), &own_log, text_of(name), &error) != 0) {
        fprintf(stderr, "%s\n", error.words);
        exit(EXIT_FAILURE);
    }
    log_flush(&own_log); /* a repair may deliver what it has saved before the loop runs */
    punctuality_watch(&own_log);
    uv_idle_init(uv_default_loop(), &dispatcher);
    uv_prepare_init(uv_default_loop(), &preparer);
    uv_prepare_start(&preparer, before_waiting);
    uv_check_init(uv_default_loop(), &checker);
    uv_check_start(&checker, after_waiting);
}

/* A constructor runs before main. */
__attribute__((constructor)) static void connect_program(void)
{
    static const struct lab_network operations = {start,  trigger, address,    annotate,
                                                  encode, carry,   end_blocked};

    lab_network = &operations;
    crash_report_frames = 1; /* the lab shows the last line of the output */
    restart_watchdog();
    words_open();
}
