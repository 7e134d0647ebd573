#include "lab/rule/rule_program.h"

#include "common/base/words.h"
#include "common/config.h"
#include "common/json/json.h"
#include "common/json/json_scan.h"
#include "common/memory.h"

#include "lab/base/dialogue.h"
#include "lab/base/subprocess.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#define START_PATIENCE_MS 15000              /* until the first answer: a virtual machine may have to start */
#define ANSWER_MAX        (16 * 1024 * 1024) /* bytes */
#define QUOTED            120                /* bytes of a line that an error shows */

struct rule_program {
    struct dialogue dialogue;
    char *node;
    bool has_answered, late;
    struct rule_program *next;
};

static struct rule_program *programs; /* one for each node of this process */

/* ---- starting ---- */

static struct rule_program *start(const char *command)
{
    struct rule_program *program = memory_new_zeroed(1, sizeof *program);
    struct dialogue_options options = {LIST_OF("/bin/sh", "-c", command), .line_max = ANSWER_MAX,
                                       .shows_errors = true, .is_group = true};

    errno = dialogue_start(&program->dialogue, &options);
    if (errno != 0) {
        perror(command);
        exit(EXIT_FAILURE);
    }
    return program;
}

static struct rule_program *find_or_start(struct text node)
{
    const char *command = getenv(RULE_PROGRAM_VARIABLE);
    struct rule_program *program = programs;

    while (program != NULL && !text_is(node, program->node)) {
        program = program->next;
    }
    if (program == NULL) {
        if (command == NULL || command[0] == '\0') {
            fprintf(stderr, _("%s must name the program that is the rule\n"), RULE_PROGRAM_VARIABLE);
            exit(EXIT_FAILURE);
        }
        program = start(command);
        program->node = memory_copy_text(node.bytes, node.length);
        program->next = programs;
        programs = program;
    }
    return program;
}

/* ---- asking ---- */

/* Copies the printable start of a text's first line into `line`, and returns that. */
static const char *quote(char line[QUOTED + 1], struct text text)
{
    text_copy(line, QUOTED + 1, text);
    line[strcspn(line, "\n")] = '\0';
    text_make_printable(line);
    return line;
}

_Noreturn void rule_give_up(struct text event, struct text answer, const char *problem, int status)
{
    char line[QUOTED + 1];

    fprintf(stderr, _("Event:    %s\n"), quote(line, event));
    fprintf(stderr, _("Answer:   %s\n"), quote(line, answer));
    fprintf(stderr, "%-9s %s\n", _("Problem:"), problem); /* lab/rule/rule_failure.c reads this line */
    fprintf(stderr, _("Expected: one line, such as [{\"action\":\"deliver\",\"message\":{…}}] or []\n"));
    exit(status);
}

/* Reads the answer to one event. Returns NULL, or a sentence that says what went wrong. */
static const char *read_line(struct rule_program *program, struct text *answer)
{
    int64_t patience_ms = program->has_answered ? RULE_PATIENCE_MS : START_PATIENCE_MS;
    static struct error error;

    if (config_int(RULE_PATIENCE_VARIABLE, 1, INT32_MAX, patience_ms, &patience_ms, &error) != 0) {
        return error.words;
    }
    enum dialogue_status status = dialogue_read_within(&program->dialogue, patience_ms, answer);
    struct text unread = dialogue_unread(&program->dialogue);
    if (status == DIALOGUE_ANSWERED) {
        program->has_answered = true;
        return unread.length > 0 ? _("more than one line for one event") : NULL;
    }
    *answer = unread;
    if (status == DIALOGUE_ENDED) {
        return _("the program has ended: a crash, an exit or an endless loop");
    }
    if (status == DIALOGUE_TOO_LONG) {
        return _("the line is too long");
    }
    program->late = true;
    if (unread.length > 0) {
        return _("the line did not end in time");
    }
    return _("no answer in time: an endless loop, or output that is not flushed after each line");
}

struct text rule_program_ask(struct text node, struct text event)
{
    struct rule_program *program = find_or_start(node);
    struct text answer = text_of("");

    buffer_add_text(&program->dialogue.questions, event);
    const char *problem = read_line(program, &answer);
    if (problem != NULL) {
        rule_give_up(event, answer, problem, program->late ? RULE_PROGRAM_LATE : EXIT_FAILURE);
    }
    return answer;
}

/* ---- answers ---- */

static const char *const action_names[] = {
    [ACTION_SEND] = "send",       [ACTION_DELIVER] = "deliver",    [ACTION_HOLD] = "hold",
    [ACTION_DISCARD] = "discard", [ACTION_RECORD] = "record",      [ACTION_REFUSE] = "refuse",
    [ACTION_RECOVER] = "recover", [ACTION_STEP_DOWN] = "step_down"};

void rule_add_message(struct buffer *out, const struct message *message)
{
    struct message content = *message;

    content.route = (struct message_route){0};
    buffer_add_string(out, ",\"message\":");
    message_encode(&content, out);
}

void rule_answer_add(struct buffer *out, const struct action *action)
{
    json_add_string(out, "{\"action\":", text_of(action_names[action->type]));
    if (action->message != NULL) {
        rule_add_message(out, action->message);
    }
    if (action->type == ACTION_SEND && action->message != NULL &&
        action->message->route.receiver_id.bytes != NULL) {
        json_add_string(out, ",\"to\":", action->message->route.receiver_id);
    }
    buffer_add_char(out, '}');
}

static int add_action(struct text name, struct text message, struct text to, struct actions *out,
                      struct error *error)
{
    size_t type = 0;

    while (type < COUNT_OF(action_names) && !text_is(name, action_names[type])) {
        type++;
    }
    if (type == COUNT_OF(action_names)) {
        return error_set(error, ERROR_FIELD_VALUE,
                         "\"%.*s\" is not an action: use send, deliver, hold, discard, record, refuse, "
                         "recover, step_down or state",
                         text_precision(name, 40), name.bytes);
    }
    if (type == ACTION_RECOVER || type == ACTION_STEP_DOWN) {
        actions_add(out, (enum action_type)type, NULL);
        return 0;
    }
    if (message.bytes == NULL) {
        return error_set(error, ERROR_FIELD_MISSING, "%s without a message", action_names[type]);
    }
    struct message *decoded = message_decode(message, MESSAGE_STREAM_MAX, error);
    if (decoded == NULL) {
        return error->code;
    }
    if (type == ACTION_SEND && to.bytes != NULL) {
        actions_send_to(out, decoded, to);
    } else {
        actions_add(out, (enum action_type)type, decoded);
    }
    message_unref(decoded);
    return 0;
}

static void read_state(struct text item, void (*set_state)(struct text, int64_t))
{
    struct json_scan scan = json_scan_of(item);
    struct text name;
    struct text value;
    int64_t number;

    json_scan_enter(&scan, '{');
    while (json_scan_member(&scan, &name) && json_scan_skip(&scan, &value)) {
        if (text_to_int(value, INT64_MIN, INT64_MAX, &number)) {
            set_state(name, number);
        } else if (text_is(value, "true") || text_is(value, "false")) {
            set_state(name, text_is(value, "true"));
        }
    }
}

static int read_action(struct text item, struct actions *out, void (*set_state)(struct text, int64_t),
                       struct error *error)
{
    struct json_scan scan = json_scan_of(item);
    struct text name;
    struct text value;
    struct text action = {0};
    struct text message = {0};
    struct text to = {0};

    json_scan_enter(&scan, '{');
    while (json_scan_member(&scan, &name) && json_scan_skip(&scan, &value)) {
        if (text_is(name, "action") && value.bytes[0] == '"') {
            action = (struct text){value.bytes + 1, value.length - 2};
        } else if (text_is(name, "message") && value.bytes[0] == '{') {
            message = value;
        } else if (text_is(name, "to") && !text_is(value, "null")) {
            to = text_skip(&value, "\"") ? text_take(&value, '"') : value; /* a name has no escapes */
        }
    }
    if (!json_scan_end(&scan) || action.bytes == NULL) {
        return error_set(error, ERROR_FIELD_MISSING, "an action must be an object with the field \"action\"");
    }
    if (text_is(action, "state")) {
        read_state(item, set_state);
        return 0;
    }
    return add_action(action, message, to, out, error);
}

static int read_answer(struct text line, struct actions *out, void (*set_state)(struct text, int64_t),
                       struct error *error)
{
    struct text item;

    if (!text_is_utf8(line)) {
        return error_set(error, ERROR_NOT_UTF8, "it is not valid UTF-8");
    }
    struct json_scan scan = json_scan_of(line);
    if (!json_scan_enter(&scan, '[')) {
        return error_set(error, ERROR_NOT_JSON, "it is not a JSON array");
    }
    while (json_scan_item(&scan) && json_scan_skip(&scan, &item)) {
        if (read_action(item, out, set_state, error) != 0) {
            return error->code;
        }
    }
    if (!json_scan_end(&scan)) {
        return json_scan_refuse(&scan, error);
    }
    return 0;
}

void rule_answer_take(struct text event, struct text answer, struct actions *out,
                      void (*set_state)(struct text, int64_t))
{
    struct error error;

    if (read_answer(answer, out, set_state, &error) != 0) {
        rule_give_up(event, answer, error.words, EXIT_FAILURE);
    }
}
