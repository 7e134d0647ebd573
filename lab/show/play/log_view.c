#include "lab/show/play/log_view.h"

#include "common/base/words.h"
#include "common/log/log_steps.h"
#include "common/memory.h"
#include "common/system/terminal.h"
#include "lab/judge/logs/log_message.h"

#include <stdlib.h>

#define LINES_MAX 1000 /* at a time, so that a flood cannot block the prompt */

static bool field_is(const struct json_object *event, const char *name, const char *values)
{
    const struct json_member *field = json_object_get(event, name);

    return field != nullptr && text_is_one_of(field->text, values);
}

static bool is_detail(const struct json_object *event)
{
    if (field_is(event, "level", "debug")) {
        return !field_is(event, "event", LOG_STEPS);
    }
    if (field_is(event, "event", "summary")) {
        return true; /* it would interrupt the user every few seconds */
    }
    /* The network's faults also hit every heartbeat. Only those that hit a command explain something. */
    if (field_is(event, "level", "info") && field_is(event, "event", "fault")) {
        bool is_listed = field_is(event, "fault", "hold release drop"); /* by transit.h */
        return json_object_get(event, "command_type") == nullptr || is_listed;
    }
    /* Every Paxos member reports each peer that it lost or found. The lab has already named the cause. */
    return json_object_get(event, "circuit") != nullptr;
}

/* True if a server of the chat sends or receives one of the messages that a post causes. */
static bool is_step_of_post(const struct log_view *view)
{
    const struct json_object *event = &view->event;

    if (json_object_get(event, "message_id") == nullptr) {
        return false;
    }
    if (field_is(event, "service", "replicate_ack")) {
        return view->follows_post;
    }
    return field_is(event, "service",
                    "publish message replicate_publish replicate_message publication private_message");
}

/* Rewrites such a line, so that the screen has only `server1 send    "copy" clock=12`. */
static void write_step(const struct json_object *event, struct buffer *json)
{
    struct text service = json_object_get(event, "service")->text;
    const char *step = log_message_chat_step(service, field_is(event, "event", "receive"));

    buffer_add_char(json, '{');
    for (size_t i = 0; i < event->count; i++) {
        const struct json_member *field = &event->members[i];
        if (text_is_one_of(field->name, "ts level node event clock")) {
            buffer_add_format(json, "\"%.*s\":", (int)field->name.length, field->name.bytes);
            json_write_member(json, field);
            buffer_add_char(json, ',');
        }
    }
    json_add_string(json, "\"message\":", text_of(step));
    buffer_add_char(json, '}');
}

static void add_line(struct log_view *view, struct text json)
{
    struct log_screen screen = {.digests_ids = view->digests_ids, .is_excerpt = true};
    struct log_view_line line = {};

    if (!log_screen_add(&screen, json, &line.text)) {
        return;
    }
    text_make_printable(buffer_string(&line.text));
    text_copy(line.time, sizeof line.time, json);
    struct log_view_line *place = memory_add(view->lines, view->count, view->capacity);
    for (; place > view->lines && strcmp(place[-1].time, line.time) > 0; place--) {
        *place = place[-1];
    }
    *place = line;
}

void log_view_add(struct log_view *view, struct text json)
{
    if (view->count == LINES_MAX) {
        view->skipped++;
        return;
    }
    if (json_object_read(&view->event, json, nullptr) != 0) {
        return;
    }
    if (field_is(&view->event, "event", "deliver")) {
        view->follows_post = field_is(&view->event, "command_type", "publish message");
    }
    if (is_step_of_post(view)) {
        struct buffer step = {};
        write_step(&view->event, &step);
        add_line(view, buffer_text(&step));
        buffer_free(&step);
    } else if (!is_detail(&view->event)) {
        add_line(view, json);
    }
}

bool log_view_show(struct log_view *view, struct prompt *prompt)
{
    bool is_faint = terminal_has_colours(STDOUT_FILENO); /* so that answers stand out */
    bool has_lines = view->count > 0;

    for (size_t i = 0; i < view->count; i++) {
        struct buffer *text = &view->lines[i].text;
        prompt_answer(prompt, is_faint ? "\x1b[2m%s\x1b[0m\n" : "%s\n", buffer_string(text));
        buffer_free(text);
    }
    if (view->skipped > 0) {
        prompt_answer(prompt, _("lab: further lines, only in the log files: %zu\n"), view->skipped);
    }
    view->count = view->skipped = 0;
    return has_lines;
}

void log_view_free(struct log_view *view)
{
    for (size_t i = 0; i < view->count; i++) {
        buffer_free(&view->lines[i].text);
    }
    free(view->lines);
    json_object_free(&view->event);
}
