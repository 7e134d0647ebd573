#include "tests/sim/judge/made_logs.h"

#include "common/memory.h"
#include "common/system/clock.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define START_US 1767225600000000 /* 2026-01-01T00:00:00Z */

const struct text made_members[MADE_MEMBERS_MAX] = {{"node1", 5}, {"node2", 5}, {"node3", 5}, {"node4", 5},
                                                    {"node5", 5}, {"node6", 5}, {"node7", 5}, {"node8", 5}};

void made_begin(struct made_logs *made)
{
    *made = (struct made_logs){.now_us = START_US};
}

void made_wait_ms(struct made_logs *made, unsigned ms)
{
    made->now_us += (int64_t)ms * 1000;
}

/* ---- lines ---- */

/* Returns the index of the log with this name, which is created if it is new. */
static size_t log_index(struct made_logs *made, const char *name)
{
    for (size_t i = 0; i < made->count; i++) {
        if (strcmp(made->names[i], name) == 0) {
            return i;
        }
    }
    assert(made->count < MADE_LOGS_MAX);
    snprintf(made->names[made->count], sizeof made->names[0], "%s", name);
    return made->count++;
}

struct sim_log *made_log(struct made_logs *made, const char *name)
{
    return &made->logs[log_index(made, name)];
}

static void add_line(struct made_logs *made, const char *log_name, const char *node, const char *event,
                     const char *rest)
{
    struct sim_log *log = made_log(made, log_name);
    struct buffer line = {};
    char time[CLOCK_TEXT_LENGTH + 1];

    clock_format(made->now_us, time);
    made->now_us += 1000;
    buffer_add_format(&line, "{\"ts\":\"%s\",\"level\":\"info\",\"node\":\"%s\",\"event\":\"%s\"%s}", time,
                      node, event, rest);
    log->lines = memory_grow(log->lines, &log->capacity, log->count + 1, sizeof *log->lines);
    log->lines[log->count++] = memory_copy_text(line.bytes, line.length);
    buffer_free(&line);
}

void made_line(struct made_logs *made, const char *node, const char *event, const char *rest, ...)
{
    char fields[400];
    va_list arguments;

    va_start(arguments, rest);
    vsnprintf(fields, sizeof fields, rest, arguments);
    va_end(arguments);
    add_line(made, node, node, event, fields);
}

/* Writes the fields of a command. Its seq and epoch are included if it has them and the caller wants them. */
static void write_command(const struct made_logs *made, const struct made_command *command, bool numbered,
                          char *out, size_t size)
{
    int length =
        snprintf(out, size,
                 ",\"message_uuid\":\"00000000-0000-4000-8000-%012u\",\"sender_id\":\"%s\","
                 "\"command_type\":\"%s\",\"key\":\"%s\"",
                 command->number, command->sender, command->value != nullptr ? "SET" : "GET", command->key);
    if (command->value != nullptr) {
        length += snprintf(out + length, size - (size_t)length, ",\"value\":\"%s\"", command->value);
    }
    if (numbered && command->seq > 0) {
        length += snprintf(out + length, size - (size_t)length, ",\"seq\":%lld", (long long)command->seq);
    }
    if (numbered && command->seq > 0 && made->epoch > 0) {
        snprintf(out + length, size - (size_t)length, ",\"epoch\":%lld", (long long)made->epoch);
    }
}

/* ---- nodes ---- */

void made_start(struct made_logs *made, const char *node, const char *part, const char *role)
{
    made->ordem_local[log_index(made, node)] = 0;
    made_line(made, node, "start", ",\"part\":\"%s\",\"role\":\"%s\"", part, role);
    made_line(made, node, "ready", "%s", "");
}

void made_stop(struct made_logs *made, const char *node)
{
    made_line(made, node, "stop", ",\"ordem_local\":%u", made->ordem_local[log_index(made, node)]);
}

void made_send(struct made_logs *made, const char *node, const struct made_command *command)
{
    char fields[300];
    bool is_forwarded = strcmp(node, command->sender) != 0;

    write_command(made, command, is_forwarded || made->epoch > 0, fields, sizeof fields);
    made_line(made, node, "send", "%s", fields);
}

void made_deliver(struct made_logs *made, const char *node, const struct made_command *command)
{
    char fields[300];
    write_command(made, command, true, fields, sizeof fields);
    made_line(made, node, "deliver", "%s,\"ordem_local\":%u", fields,
              ++made->ordem_local[log_index(made, node)]);
}

void made_leave(struct made_logs *made, const char *node, const struct made_command *command)
{
    char fields[300];
    write_command(made, command, false, fields, sizeof fields);
    made_line(made, node, "leave", "%s", fields);
}

void made_install(struct made_logs *made, const char *node, int64_t seq, const char *from)
{
    made_line(made, node, "recover", ",\"installed_seq\":%lld,\"from\":\"%s\"", (long long)seq, from);
}

/* ---- three nodes ---- */

const char *const made_nodes[MADE_NODES] = {"node1", "node2", "node3"};

void made_start_all(struct made_logs *made, const char *part)
{
    made_begin(made);
    for (size_t i = 0; i < MADE_NODES; i++) {
        made_start(made, made_nodes[i], part, "node");
    }
}

void made_stop_all(struct made_logs *made)
{
    made_wait_ms(made, 1000);
    for (size_t i = 0; i < MADE_NODES; i++) {
        made_stop(made, made_nodes[i]);
    }
}

void made_deliver_at_all(struct made_logs *made, const struct made_command *command)
{
    for (size_t i = 0; i < MADE_NODES; i++) {
        made_deliver(made, made_nodes[i], command);
    }
}

/* ---- clients and the lab ---- */

void made_invoke(struct made_logs *made, const char *client, const struct made_command *command)
{
    char fields[300];
    write_command(made, command, false, fields, sizeof fields);
    add_line(made, "clients", client, "invoke", fields);
}

void made_complete(struct made_logs *made, const char *client, const struct made_command *command,
                   const char *status, const char *read)
{
    char fields[400];
    int length = snprintf(fields, sizeof fields,
                          ",\"message_uuid\":\"00000000-0000-4000-8000-%012u\",\"status\":\"%s\","
                          "\"command_type\":\"%s\",\"key\":\"%s\",\"latency_us\":%u",
                          command->number, status, command->value != nullptr ? "SET" : "GET", command->key,
                          made->latency_us);
    if (command->seq > 0 && strcmp(status, "ok") == 0) {
        length += snprintf(fields + length, sizeof fields - (size_t)length, ",\"seq\":%lld",
                           (long long)command->seq);
    }
    if (read != nullptr) {
        snprintf(fields + length, sizeof fields - (size_t)length, ",\"value\":%s", read);
    }
    add_line(made, "clients", client, "complete", fields);
}

void made_call(struct made_logs *made, const char *client, const struct made_command *command,
               const char *status, const char *read)
{
    made_invoke(made, client, command);
    made_complete(made, client, command, status, read);
}

void made_set_safely(struct made_logs *made, const struct made_command *command)
{
    made_invoke(made, "client1", command);
    made_send(made, command->sender, command);
    made_complete(made, "client1", command, "ok", nullptr);
}

void made_lab(struct made_logs *made, const char *action, const char *target)
{
    made_line(made, "lab", action, ",\"target\":\"%s\"", target);
}

/* ---- judging ---- */

static void read_logs(struct made_logs *made)
{
    struct log_line_reader reader = {};
    struct log_record record;

    made->history = (struct history){.trusted = true};
    for (size_t i = 0; i < made->count; i++) {
        for (size_t l = 0; l < made->logs[i].count; l++) {
            struct line_place place = {.source = (uint32_t)i, .number = (uint32_t)l + 1};
            enum log_line_kind kind = log_line_read(&reader, text_of(made->logs[i].lines[l]), &record);
            assert(kind == LOG_LINE_RECORD);
            history_add(&made->history, &record, place);
        }
    }
    log_line_reader_free(&reader);
    history_complete(&made->history);
}

static void free_judgement(struct made_logs *made)
{
    judgement_free(&made->judgement);
    history_free(&made->history);
}

const struct judgement *made_judge(struct made_logs *made)
{
    free_judgement(made);
    read_logs(made);
    judge(&made->history, &made->judgement);
    return &made->judgement;
}

void made_end(struct made_logs *made)
{
    free_judgement(made);
    for (size_t i = 0; i < made->count; i++) {
        for (size_t l = 0; l < made->logs[i].count; l++) {
            free(made->logs[i].lines[l]);
        }
        free(made->logs[i].lines);
    }
}
