#include "course/adapter/rule_run.h"

#include "common/system/clock.h"
#include "common/system/directory.h"
#include "common/system/file.h"
#include "course/adapter/rule_node.h"
#include "course/engine/base/body.h"
#include "course/engine/world/replay.h"

#define STEPS_FILE_MAX (16 * 1024 * 1024)
#define LAB_LOG        RULE_NODES /* the index of lab.jsonl, after those of the nodes */

/* The logs keep the order of the events, but not their distances. The nodes stop long after the last event,
 * so that the judge does not take an election for unfinished. */
#define FIRST_LINE_US (INT64_C(1767225600) * 1000000) /* 2026-01-01 */
#define LINE_US       10000
#define SILENCE_US    10000000

struct run_logs {
    struct buffer files[RULE_NODES + 1];
    int64_t now_us;
    bool is_inside[RULE_NODES]; /* of the critical section */
};

/* `fields` are further JSON members, each with a comma before it. */
static void add_line(struct run_logs *logs, int writer, const char *event, const char *fields)
{
    char time[CLOCK_TEXT_LENGTH + 1];

    logs->now_us += LINE_US;
    clock_format(logs->now_us, time);
    buffer_add_format(&logs->files[writer],
                      "{\"ts\":\"%s\",\"level\":\"info\",\"node\":\"%s\",\"event\":\"%s\"%s}\n", time,
                      writer == LAB_LOG ? "lab" : node_name(writer), event, fields);
}

static void add_observation(struct run_logs *logs, const char *task, const struct observation *seen)
{
    const char *type = seen->type != nullptr ? seen->type->string : "";

    if (seen->kind == OBSERVED_START) {
        add_line(logs, seen->node, "start", STRING_OF(",\"part\":\"%s\",\"role\":\"node\"", task));
    } else if (seen->kind == OBSERVED_CRASH) {
        add_line(logs, LAB_LOG, "kill", STRING_OF(",\"target\":\"%s\"", node_name(seen->node)));
    } else if (strcmp(type, "acquire") == 0) {
        add_line(logs, seen->node, "request", "");
    } else if (strcmp(type, "enter") == 0) {
        add_line(logs, seen->node, "enter", "");
        logs->is_inside[seen->node] = true;
    } else if (strcmp(type, "release") == 0) {
        add_line(logs, seen->node, "leave", "");
        logs->is_inside[seen->node] = false;
    } else if (strcmp(type, "leader") == 0) {
        struct text leader = body_member(symbol_text(seen->body), "id");
        add_line(logs, seen->node, "leader", STRING_OF(",\"leader\":%.*s", (int)leader.length, leader.bytes));
    }
}

static void write_logs(struct run_logs *logs, struct harness *harness, const struct trace *trace)
{
    struct world world = {};

    replay_trace(&world, harness, trace, PATIENCE_FULL);
    for (size_t i = 0; i < world.observations.count; i++) {
        add_observation(logs, harness->exercise->name, &world.observations.items[i]);
    }
    logs->now_us += SILENCE_US;
    for (int node = 0; node < RULE_NODES; node++) {
        if (logs->is_inside[node]) { /* the judge needs both ends of a section to prove an overlap */
            add_line(logs, node, "leave", "");
        }
        if (world.is_calm && world.nodes[node].is_up) {
            add_line(logs, node, "stop", "");
        }
    }
    world_free(&world);
}

/* Frees the content. It writes nothing after an earlier error, and no empty file. */
static void save_file(const char *folder, const char *name, struct buffer *content, struct error *error)
{
    const char *path = PATH_OF("%s/%s", folder, name);

    if (error->code == 0 && content->length > 0) {
        int number = file_replace(path, buffer_text(content), 0666);
        if (number != 0) {
            error_set_errno(error, ERROR_FILE, number, "%s cannot be written", path);
        }
    }
    buffer_free(content);
}

int rule_run_save(const char *folder, struct harness *harness, const struct trace *trace,
                  const struct story *story, struct error *error)
{
    struct run_logs logs = {.now_us = FIRST_LINE_US};
    struct buffer steps = {};
    struct buffer page = {};

    error->code = 0;
    directory_remove(folder, nullptr);
    directory_make(folder, "lab try", error);

    trace_write(trace, harness->exercise, &steps);
    save_file(folder, "steps", &steps, error);

    diagram_write_page(&story->diagram, wording_choose(harness->exercise->title), story->headline.bytes,
                       &page);
    save_file(folder, "diagram.html", &page, error);

    write_logs(&logs, harness, trace);
    for (int node = 0; node < RULE_NODES; node++) {
        save_file(folder, STRING_OF("%s.jsonl", node_name(node)), &logs.files[node], error);
    }
    save_file(folder, "lab.jsonl", &logs.files[LAB_LOG], error);
    return error->code;
}

enum rule_run_state rule_run_load(const char *folder, const struct exercise *exercise, struct trace *trace)
{
    struct buffer content = {};
    enum rule_run_state state = RULE_RUN_MISSING;

    if (file_read(PATH_OF("%s/steps", folder), STEPS_FILE_MAX, &content) == 0) {
        struct text text = text_of(buffer_string(&content));
        state = trace_read(trace, exercise, &text) ? RULE_RUN_LOADED : RULE_RUN_FOREIGN;
    }
    buffer_free(&content);
    return state;
}
