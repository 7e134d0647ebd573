/* Gives a short program the bad network of the full programs (common/net/faults/fault_link.h), and ends it
 * if it hangs. The script `compile` links this file into the program. */
#include "common/base/container_of.h"
#include "common/base/words.h"
#include "common/config.h"
#include "common/log/event.h"
#include "common/memory.h"
#include "common/net/faults/fault_link.h"
#include "common/short/lab_network.h"
#include "lab/plan/short_program.h"
#include "lab/sim/harness/crash_report.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/time.h>
#include <utlist.h>

/* A command names only the node at which it was typed. The network must know the process that has sent it. */
#define SENDER_FIELD "lab_sender"

#define BUSY_SECONDS 2 /* of CPU time without a return to the event loop */

/* A message in transit. The network looks only at `message`, whose last reference frees the whole parcel. */
struct parcel {
    struct message message;
    void (*handler)(cJSON *);
    char json[]; /* the texts of `message` follow it */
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

/* ---- sending ---- */

static char *encode(const cJSON *message)
{
    cJSON *copy = cJSON_Duplicate(message, true);

    cJSON_AddStringToObject(copy, SENDER_FIELD, own_log.options.node);
    char *json = cJSON_PrintUnformatted(copy);
    cJSON_Delete(copy);
    return json;
}

/* ---- receiving ---- */

/* Anything but a command travels as a message between rules. */
static struct parcel *parcel_new(const char *json, struct text sender, void (*handler)(cJSON *))
{
    struct message *command = message_decode(text_of(json), MESSAGE_STREAM_MAX, &(struct error){0});
    const struct message other = {.command_type = COMMAND_RULE, .sender_id = sender, .seq = MESSAGE_NO_SEQ};
    const struct message *fields = command != NULL ? command : &other;
    const struct text texts[] = {fields->key, fields->value, fields->sender_id, fields->message_uuid};
    struct text copies[COUNT_OF(texts)];
    size_t size = strlen(json) + 1;
    struct parcel *parcel = memory_new(sizeof *parcel + size + texts_length(texts, COUNT_OF(texts)));

    memcpy(parcel->json, json, size);
    texts_copy(copies, parcel->json + size, texts, COUNT_OF(texts));
    parcel->message = (struct message){.references = 1,
                                       .command_type = fields->command_type,
                                       .key = copies[0],
                                       .value = copies[1],
                                       .sender_id = copies[2],
                                       .message_uuid = copies[3],
                                       .seq = fields->seq};
    parcel->handler = handler;
    message_unref(command);
    return parcel;
}

static void carry(cJSON *message, void (*handler)(cJSON *))
{
    cJSON *field = cJSON_DetachItemFromObjectCaseSensitive(message, SENDER_FIELD);
    struct text sender = text_of(cJSON_IsString(field) ? field->valuestring : "unknown");
    char *json = cJSON_PrintUnformatted(message);
    struct parcel *parcel = parcel_new(json, sender, handler);

    fault_link_receive(&network, sender, &parcel->message, (struct receipt){0});
    message_unref(&parcel->message);
    free(json);
    cJSON_Delete(field);
    cJSON_Delete(message);
}

/* Each `receive` line directly precedes its handler, so the log shows how far a killed process has come. */
static void dispatch(uv_idle_t *idle)
{
    struct arrival *arrival = arrivals;
    struct parcel *parcel = arrival->parcel;
    cJSON *message = cJSON_Parse(parcel->json);

    DL_DELETE(arrivals, arrival);
    if (arrivals == NULL) {
        uv_idle_stop(idle);
    }
    if (parcel->message.command_type != COMMAND_RULE) {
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
static void on_message(struct fault_link *link, struct message *message, struct receipt receipt)
{
    struct arrival *arrival = memory_new(sizeof *arrival);

    (void)link;
    (void)receipt;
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

/* The event loop calls this function before it waits. A slow machine uses up no CPU time. */
static void restart_watchdog(void)
{
    _Static_assert(SHORT_STUCK_SIGNAL == SIGPROF, "that is the signal of this timer");
    setitimer(ITIMER_PROF, &(struct itimerval){.it_value.tv_sec = BUSY_SECONDS}, NULL);
}

static void before_waiting(uv_prepare_t *handle)
{
    (void)handle;
    log_flush(&own_log);
    restart_watchdog();
}

/* ---- starting ---- */

static void start(const char *name, const char *role)
{
    static uv_prepare_t preparer;
    const struct log_options options = {.node = name, .screen = -1, .file = config_text("LOG_FILE", NULL)};
    bool has_broker = config_text("QUEUE_SUFFIX", NULL) != NULL;
    struct error error;

    network.on_message = on_message;
    network.keeps_order = strcmp(role, "sequencer") == 0;
    int code = log_open(&own_log, &options, &error);
    if (log_begin(&own_log, LOG_INFO, "start")) {
        log_string(&own_log, "part", config_text(SHORT_PART_VARIABLE, ""));
        log_string(&own_log, "role", role);
        log_string(&own_log, "program", "short");
        log_end(&own_log);
    }
    if (code != 0 || fault_link_open(&network, has_broker ? FAULT_STREAMS : FAULT_DATAGRAMS,
                                     uv_default_loop(), &own_log, text_of(name), &error) != 0) {
        fprintf(stderr, "%s\n", error.words);
        exit(EXIT_FAILURE);
    }
    log_flush(&own_log); /* a repair may deliver what it has saved before the loop runs */
    uv_idle_init(uv_default_loop(), &dispatcher);
    uv_prepare_init(uv_default_loop(), &preparer);
    uv_prepare_start(&preparer, before_waiting);
}

/* A constructor runs before main. */
__attribute__((constructor)) static void connect_program(void)
{
    static const struct lab_network operations = {start, encode, carry, end_blocked};

    lab_network = &operations;
    crash_report_frames = 1; /* the lab shows the last line of the output */
    restart_watchdog();
    words_open();
}
