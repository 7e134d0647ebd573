#include "course/adapter/rule_node.h"

#include "common/base/uuid.h"
#include "common/base/words.h"
#include "common/json/json.h"
#include "course/engine/base/body.h"
#include "course/engine/exercise/exercise.h"
#include "lab/try/rule/rule_answer.h"
#include "lab/try/rule/rule_message.h"
#include "lab/try/rule/rule_program.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#define FIRST_TICK_MS     1000
#define ELECTION_TICK_MS  50
#define EXCLUSION_TICK_MS 500

/* Ticks pause after this time without a message or a request, so that a run can come to rest. */
#define ELECTION_QUIET_MS  3000
#define EXCLUSION_QUIET_MS 1000

/* The task promises that a node returns only after the others had the time to elect, but the engine may
 * restart it at once. So the node stays down until this request of the calm ending. The first one lets the
 * others elect. */
#define RETURNS_AT_REQUEST 2

struct rule_node {
    int number;
    int calm_requests_to_return; /* 0 if it is up */
    uint64_t now_ms;
    uint64_t active_ms; /* when it last sent or received a message, or got a request */
    bool is_ticking;
    struct message *command; /* the client's last request */
    unsigned commands;
    bool client_waits;
    int leader; /* -1 if it has none */
};

struct adapter {
    bool is_election;
    struct rule_node nodes[RULE_NODES];
    struct buffer event;    /* for a rule */
    struct actions actions; /* of a rule */
    struct buffer answer;   /* the engine's actions, each with a comma before it */
};

/* ---- messages ---- */

/* A story shows the whole body, so a message that has only a stamp gets a short one. */
static void add_body(struct buffer *out, const struct rule_node *node, const struct message *message)
{
    bool is_own = text_is(message->sender_id, node_name(node->number));

    if (message->command_type == COMMAND_RULE && is_own && message->stamp.bytes != nullptr) {
        json_add_value(out, "{\"type\":\"message\",\"stamp\":", message->stamp);
    } else {
        buffer_add_string(out, "{\"type\":\"message\",\"whole\":");
        message_encode(message, out);
    }
    buffer_add_char(out, '}');
}

static void add_message_of_body(struct buffer *out, struct text body, struct text quoted_sender)
{
    struct text whole = body_member(body, "whole");

    if (whole.bytes != nullptr) {
        buffer_add_text(out, whole);
        return;
    }
    json_add_value(out, "{\"command_type\":\"RULE\",\"sender_id\":", quoted_sender);
    json_add_value(out, ",\"stamp\":", body_member(body, "stamp"));
    buffer_add_char(out, '}');
}

/* ---- from a rule to the engine ---- */

static void send_to_all(struct adapter *adapter, const struct rule_node *node, const struct message *message)
{
    for (int receiver = 0; receiver < RULE_NODES; receiver++) {
        buffer_add_format(&adapter->answer, ",[\"send\",\"%s\",", node_name(receiver));
        add_body(&adapter->answer, node, message);
        buffer_add_char(&adapter->answer, ']');
    }
}

/* Only the command for which the client waits lets it enter. */
static void enter(struct adapter *adapter, struct rule_node *node, const struct message *message)
{
    if (node->client_waits && text_equal(message->message_uuid, node->command->message_uuid)) {
        node->client_waits = false;
        buffer_add_string(&adapter->answer, ",[\"output\",{\"type\":\"enter\"}]");
    }
}

static void follow(struct adapter *adapter, struct rule_node *node, const struct message *message)
{
    int sender = node_find(message->sender_id);

    node->client_waits = false;
    if (sender >= 0 && sender < RULE_NODES && sender != node->leader) {
        node->leader = sender;
        buffer_add_format(&adapter->answer, ",[\"output\",{\"type\":\"leader\",\"id\":\"%s\"}]",
                          node_name(sender));
    }
}

/* Completes the event in `adapter->event`, gives it to the node's rule, and translates the rule's actions. */
static void ask_rule(struct adapter *adapter, struct rule_node *node)
{
    buffer_add_string(&adapter->event, "}\n");
    struct text event = buffer_text(&adapter->event);
    struct text answer = rule_program_ask(text_of(node_name(node->number)), event);
    struct rule_host host = {.node_id = text_of(node_name(node->number)), .message_max = MESSAGE_STREAM_MAX};

    rule_answer_take(&host, event, answer, &adapter->actions);
    for (size_t i = 0; i < adapter->actions.count; i++) {
        const struct action *action = &adapter->actions.items[i];
        if (action->type == ACTION_SEND) {
            node->active_ms = node->now_ms;
            send_to_all(adapter, node, action->message);
        } else if (action->type == ACTION_DELIVER && adapter->is_election) {
            follow(adapter, node, action->message);
        } else if (action->type == ACTION_DELIVER) {
            enter(adapter, node, action->message);
        }
    }
    actions_clear(&adapter->actions);
    buffer_clear(&adapter->event);
}

/* ---- from the engine to a rule ---- */

static int tick_period_ms(const struct adapter *adapter)
{
    return adapter->is_election ? ELECTION_TICK_MS : EXCLUSION_TICK_MS;
}

static void set_timer(struct adapter *adapter, struct rule_node *node)
{
    int ms = tick_period_ms(adapter);

    node->is_ticking = true;
    buffer_add_format(&adapter->answer, ",[\"timer\",\"tick\",%d,%d]", ms, ms);
}

static void record_activity(struct adapter *adapter, struct rule_node *node)
{
    node->active_ms = node->now_ms;
    if (!node->is_ticking) {
        set_timer(adapter, node);
    }
}

static void tick(struct adapter *adapter, struct rule_node *node)
{
    json_add_int(&adapter->event, "{\"event\":\"tick\",\"now_ms\":", (int64_t)node->now_ms);
    ask_rule(adapter, node);
}

static void on_timer(struct adapter *adapter, struct rule_node *node)
{
    uint64_t quiet_ms = adapter->is_election ? ELECTION_QUIET_MS : EXCLUSION_QUIET_MS;

    node->is_ticking = false;
    node->now_ms += (uint64_t)tick_period_ms(adapter);
    tick(adapter, node);
    if (node->now_ms < node->active_ms + quiet_ms) {
        set_timer(adapter, node);
    }
}

static void start_rule(struct adapter *adapter, struct rule_node *node)
{
    buffer_add_format(&adapter->event,
                      "{\"event\":\"init\",\"node_id\":\"%s\",\"members\":[\"node1\",\"node2\",\"node3\"]",
                      node_name(node->number));
    ask_rule(adapter, node);
    tick(adapter, node);
    record_activity(adapter, node);
}

static void add_remark(struct adapter *adapter, const char *remark)
{
    json_add_string(&adapter->answer, ",[\"print\",", text_of(remark));
    buffer_add_char(&adapter->answer, ']');
}

static void on_start(struct adapter *adapter, int number, bool is_restart)
{
    struct rule_node *node = &adapter->nodes[number];

    message_unref(node->command);
    *node = (struct rule_node){.number = number, .now_ms = FIRST_TICK_MS, .leader = -1};
    if (is_restart) {
        node->calm_requests_to_return = RETURNS_AT_REQUEST;
        add_remark(adapter, _("it stays down until the others have elected"));
    } else {
        start_rule(adapter, node);
    }
}

static void submit(struct adapter *adapter, struct rule_node *node, enum command_type type, const char *key,
                   struct text uuid)
{
    struct message *command = message_new(&(struct message){.command_type = type,
                                                            .key = text_of(key),
                                                            .value = text_of("null"),
                                                            .sender_id = text_of(node_name(node->number)),
                                                            .message_uuid = uuid,
                                                            .timestamp = text_of("0"),
                                                            .seq = MESSAGE_NO_SEQ});

    message_unref(node->command);
    node->command = command;
    buffer_add_string(&adapter->event, "{\"event\":\"submit\",\"message\":");
    message_encode(command, &adapter->event);
    ask_rule(adapter, node);
}

/* A node must do the same in each replay, so the id is not random. */
static void submit_and_wait(struct adapter *adapter, struct rule_node *node, enum command_type type,
                            const char *key)
{
    node->commands++;
    uint8_t bytes[16] = {(uint8_t)(node->number + 1), (uint8_t)(node->commands >> 8),
                         (uint8_t)node->commands};
    struct uuid uuid = uuid_from_bytes(bytes);

    node->client_waits = true;
    submit(adapter, node, type, key, text_of(uuid.text));
}

/* `running` is the JSON array of the nodes that are up. */
static bool misses_leader(const struct rule_node *node, struct text running)
{
    if (node->leader < 0) {
        return true;
    }
    const char *name = node_name(node->leader);
    return memmem(running.bytes, running.length, name, strlen(name)) == nullptr;
}

static void on_request(struct adapter *adapter, struct rule_node *node, struct text body)
{
    struct text type = body_member(body, "type");

    if (text_is(type, "\"acquire\"")) {
        submit_and_wait(adapter, node, COMMAND_SET, "x");
    } else if (text_is(type, "\"release\"")) {
        submit(adapter, node, COMMAND_SET, "leave", node->command->message_uuid);
    } else if (!node->client_waits && misses_leader(node, body_member(body, "running"))) {
        submit_and_wait(adapter, node, COMMAND_GET, "leader");
    } else {
        return;
    }
    record_activity(adapter, node);
}

static void on_message(struct adapter *adapter, struct rule_node *node, struct text event)
{
    add_message_of_body(&adapter->event, body_member(event, "body"), body_member(event, "sender"));
    struct message *message = message_decode(buffer_text(&adapter->event), SIZE_MAX, nullptr);

    assert(message != nullptr); /* add_body has written it */
    buffer_clear(&adapter->event);
    buffer_add_string(&adapter->event, "{\"event\":\"receive\"");
    rule_add_message(&adapter->event, message);
    message_unref(message);
    ask_rule(adapter, node);
    record_activity(adapter, node);
}

/* A node that waits to return ignores all events except the requests of the calm ending. */
static void on_event_while_down(struct adapter *adapter, struct rule_node *node, struct text body)
{
    if (!text_is(body_member(body, "type"), "\"check\"")) {
        return;
    }
    node->calm_requests_to_return--;
    if (node->calm_requests_to_return == 0) {
        add_remark(adapter, _("it returns now"));
        start_rule(adapter, node);
        on_request(adapter, node, body);
    }
}

static void on_event(struct adapter *adapter, struct text event)
{
    struct text kind = body_member(event, "event");
    int number = node_find(symbol_text(body_string(body_member(event, "node"))));

    assert(number >= 0 && number < RULE_NODES);
    struct rule_node *node = &adapter->nodes[number];
    if (text_is(kind, "\"start\"")) {
        on_start(adapter, number, text_is(body_member(event, "restarted"), "true"));
    } else if (node->calm_requests_to_return > 0) {
        on_event_while_down(adapter, node, body_member(event, "body"));
    } else if (text_is(kind, "\"timer\"")) {
        on_timer(adapter, node);
    } else if (text_is(kind, "\"request\"")) {
        on_request(adapter, node, body_member(event, "body"));
    } else {
        on_message(adapter, node, event);
    }
}

/* ---- what the rules print ---- */

/* The rules inherit standard error. To show their lines in the story, the adapter replaces it by a file. */
static struct {
    int file, original;
    off_t taken; /* bytes */
} prints;

static struct text take_prints(void)
{
    static char bytes[16 * 1024];
    ssize_t length = pread(prints.file, bytes, sizeof bytes, prints.taken);

    if (length < 0) {
        length = 0;
    }
    prints.taken += length;
    return (struct text){bytes, (size_t)length};
}

/* If a rule crashes, the adapter exits. The engine then quotes the adapter's standard error. */
static void pass_on_last_prints(void)
{
    struct text rest = take_prints();

    dprintf(prints.original, "%.*s", (int)rest.length, rest.bytes);
}

static void collect_prints(void)
{
    prints.file = memfd_create("prints", MFD_CLOEXEC);
    prints.original = dup(STDERR_FILENO);
    dup2(prints.file, STDERR_FILENO);
    atexit(pass_on_last_prints);
}

static void add_prints(struct adapter *adapter)
{
    for (struct text rest = take_prints(); rest.length > 0;) {
        char line[200];
        text_copy(line, sizeof line, text_take(&rest, '\n'));
        text_make_printable(line);
        add_remark(adapter, line);
    }
}

int rule_node_main(bool is_election, bool shows_prints)
{
    static struct adapter adapter;
    char *line = nullptr;
    size_t size = 0;

    adapter.is_election = is_election;
    /* The engine can distinguish an endless loop from a busy machine. A time-out in the adapter could not. */
    setenv(RULE_PATIENCE_VARIABLE, STRING_OF("%d", INT32_MAX), 1);
    if (shows_prints) {
        collect_prints();
    }
    for (ssize_t length; (length = getline(&line, &size, stdin)) > 0;) {
        buffer_clear(&adapter.answer);
        on_event(&adapter, (struct text){line, (size_t)length});
        if (shows_prints) {
            add_prints(&adapter);
        }
        const char *actions = buffer_string(&adapter.answer);
        printf("[%s]\n", actions[0] == ',' ? actions + 1 : actions);
        fflush(stdout);
    }
    free(line);
    return EXIT_SUCCESS;
}
