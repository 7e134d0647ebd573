#include "course/engine/real/stage.h"

#include "common/json/json.h"
#include "common/json/json_scan.h"
#include "common/memory.h"
#include "course/engine/base/body.h"
#include "lab/base/subprocess.h"

#include <stdlib.h>

#define ANSWER_MAX  (256 * 1024 * 1024) /* bytes */
#define PATIENCE_MS (5 * 60 * 1000)     /* the stage itself waits for less */

static const char *const names[] = {
    "start",
    "ready",
    "request",
    "finally",
    "output",
    "timer",
    "send",
    "receive",
    "lose",
    "miss",
    "crash",
    "pause",
    "resume",
    "partition",
    "heal",
    "calm",
    "error",
    "exit",
    "does-not-listen",
    "does-not-flush",
    "leaves-children",
    "uses-rmi",
    "almost-output",
    "tells-its-port",
    "prints-too-much",
    "sends-too-much",
};

static_assert(COUNT_OF(names) == REAL_EVENT_KINDS, "each kind has a name");

const char *real_event_name(enum real_event_kind kind)
{
    return names[kind];
}

/* 0 if the member is missing. */
static int64_t number_in(struct text object, const char *name)
{
    int64_t number = 0;

    text_to_int(body_member(object, name), INT64_MIN, INT64_MAX, &number);
    return number;
}

static int node_in(struct text object, const char *name)
{
    const struct symbol *node = body_string(body_member(object, name));

    return node != nullptr ? real_node_find(symbol_text(node)) : -1;
}

static void add_event(struct stage *stage, struct text json)
{
    const struct symbol *name = body_string(body_member(json, "kind"));
    struct text body = body_member(json, "body");
    struct real_event event = {
        .node = node_in(json, "node"),
        .peer = node_in(json, "peer"),
        .at_us = number_in(json, "at_us"),
        .true_ms = number_in(json, "true_ms"),
        .message = number_in(json, "message"),
        .bytes = number_in(json, "bytes"),
        .status = number_in(json, "status"),
        .is_datagram = text_is(body_member(json, "udp"), "true"),
    };

    while (event.kind + 1 < REAL_EVENT_KINDS && strcmp(names[event.kind], name->string) != 0) {
        event.kind++;
    }
    if (body.bytes != nullptr) {
        event.body = symbol_of(body);
        event.type = body_string(body_member(body, "type"));
    }
    *memory_add(stage->events, stage->count, stage->capacity) = event;
    buffer_add_text(&stage->log, json);
    buffer_add_char(&stage->log, '\n');
}

static bool read_answer(struct stage *stage)
{
    struct text line = {};
    bool is_answered = dialogue_read_within(&stage->program, PATIENCE_MS, &line) == DIALOGUE_ANSWERED;
    struct text events = is_answered ? body_member(line, "events") : (struct text){};

    if (events.bytes == nullptr) {
        const struct symbol *failure = is_answered ? body_string(body_member(line, "failure")) : nullptr;
        error_set(fatal_error_blame(stage->fatal_error, BLAME_MACHINE), ERROR_PROCESS,
                  "the processes and sockets of the run have failed");
        fatal_error_quote(stage->fatal_error,
                          failure != nullptr ? symbol_text(failure) : buffer_text(&stage->program.errors));
        dialogue_stop(&stage->program);
        return false;
    }
    const struct symbol *machine = body_string(body_member(line, "machine"));
    stage->machine = machine != nullptr ? machine->string : stage->machine;
    stage->now_us = number_in(line, "now_us");
    stage->is_at_rest = text_is(body_member(line, "is_at_rest"), "true");
    stage->longest_delay_ms = number_in(line, "longest_delay_ms");
    stage->latest_timer_ms = number_in(line, "latest_timer_ms");

    struct json_scan scan = json_scan_of(events);
    json_scan_enter(&scan, '[');
    for (struct text event; json_scan_item(&scan) && json_scan_skip(&scan, &event);) {
        add_event(stage, event);
    }
    return true;
}

void stage_open(struct stage *stage, const char *home, struct text settings, struct fatal_error *fatal_error)
{
    const char *const *command = LIST_OF("python3", "-S", "-B", PATH_OF("%s/lib/stage/stage.py", home));

    *stage = (struct stage){.fatal_error = fatal_error};
    int number = dialogue_start(&stage->program,
                                &(struct dialogue_options){.command = command, .line_max = ANSWER_MAX});
    if (number != 0) {
        error_set_errno(fatal_error_blame(fatal_error, BLAME_MACHINE), ERROR_PROCESS, number,
                        "%.200s cannot be started", command[0]);
        return;
    }
    buffer_add_text(&stage->program.questions, settings);
    buffer_add_char(&stage->program.questions, '\n');
    read_answer(stage);
}

static void begin_command(struct stage *stage, const char *name)
{
    json_add_string(&stage->commands, "[", text_of(name));
}

void stage_command(struct stage *stage, const char *name, int node, const struct symbol *body)
{
    begin_command(stage, name);
    json_add_string(&stage->commands, ",", text_of(node_name(node)));
    json_add_value(&stage->commands, ",", body != nullptr ? symbol_text(body) : text_of("null"));
    buffer_add_string(&stage->commands, "],");
}

void stage_command_all(struct stage *stage, const char *name, unsigned nodes)
{
    const char *separator = "";

    begin_command(stage, name);
    buffer_add_string(&stage->commands, ",[");
    for (int node = 0; node < REAL_NODES_MAX; node++) {
        if (has_bit(nodes, node)) {
            json_add_string(&stage->commands, separator, text_of(node_name(node)));
            separator = ",";
        }
    }
    buffer_add_string(&stage->commands, "]],");
}

bool stage_exchange(struct stage *stage, int wait_ms)
{
    if (stage->program.pid == 0) {
        return false;
    }
    buffer_add_format(&stage->program.questions, "[%s[\"wait\",%d]]\n", buffer_string(&stage->commands),
                      wait_ms);
    buffer_clear(&stage->commands);
    return read_answer(stage);
}

void stage_close(struct stage *stage)
{
    buffer_clear(&stage->commands);
    stage_command_all(stage, "finish", 0);
    stage_exchange(stage, 0);
    dialogue_stop(&stage->program);
}

void stage_free(struct stage *stage)
{
    free(stage->events);
    buffer_free(&stage->log);
    buffer_free(&stage->commands);
}
