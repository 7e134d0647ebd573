/* The sequence diagram in the report of a run. */
#include "lab/report/html/html_run.h"

#include "common/base/words.h"
#include "common/memory.h"
#include "lab/report/traffic.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define SHORT_RUN_EVENTS 300
#define LOGS_BYTES_MAX   ((size_t)8 * 1024 * 1024)
#define EVENTS_MAX       400

/* Appends all logs. Returns false if they are too large. */
static bool read_logs(const struct log_sources *sources, struct buffer *out)
{
    size_t total = 0;

    for (size_t i = 0; i < sources->count; i++) {
        struct stat status;
        if (fstat(sources->items[i].descriptor, &status) == 0) {
            total += (size_t)status.st_size;
        }
    }
    if (total > LOGS_BYTES_MAX) {
        return false;
    }
    for (size_t i = 0; i < sources->count; i++) {
        ssize_t length = pread(sources->items[i].descriptor, buffer_reserve(out, total), total, 0);
        if (length > 0) {
            out->length += (size_t)length;
        }
        buffer_add_char(out, '\n');
    }
    return true;
}

static bool contains(struct text text, const char *string)
{
    return text.length > 0 && memmem(text.bytes, text.length, string, strlen(string)) != nullptr;
}

static void add_lines(struct traffic *traffic, struct text logs)
{
    while (logs.length > 0) {
        struct text line = text_take(&logs, '\n');
        const char *object = memchr(line.bytes, '{', line.length); /* Docker puts a prefix before it */
        if (object != nullptr) {
            traffic_add_line(traffic, (struct text){object, line.length - (size_t)(object - line.bytes)});
        }
    }
}

/* The time of the last delivery of a command that the lab has held, or 0. */
static int64_t find_end_of_race(const struct drawn_run *run)
{
    const struct history *history = run->history;
    bool *was_held = memory_new_zeroed(history->command_count, sizeof *was_held);
    int64_t end_us = 0;

    for (size_t rank = 0; rank < history->event_count; rank++) {
        const struct event *event = &history->events[run->order[rank]];
        if (history_is_fault(history, event, "hold")) {
            was_held[event->command] = true;
        } else if (event->kind == EVENT_DELIVER && was_held[event->command]) {
            end_us = event->wall_us;
        }
    }
    free(was_held);
    return end_us;
}

static const char *describe_omission(const struct traffic *traffic, const struct diagram *diagram)
{
    if (traffic->until_us != 0) {
        return _("The diagram ends with the staged race.");
    }
    bool is_partial = traffic->is_partial || diagram->event_count > EVENTS_MAX;
    return is_partial ? _("Only the end of the run is shown.") : "";
}

void html_add_sequence(const struct drawn_run *run, cJSON *summary)
{
    const struct report *report = run->report;
    bool is_short = run->history->event_count <= SHORT_RUN_EVENTS;
    struct buffer logs = {};
    struct traffic traffic = {.until_us = is_short ? 0 : find_end_of_race(run)};

    if (read_logs(&report->sources, &logs)) {
        struct text text = buffer_text(&logs);
        bool has_protocol = contains(text, "\"fault\":\"hold\"") || contains(text, "\"fault\":\"pass\"");
        if (has_protocol || is_short) {
            add_lines(&traffic, text);
        }
    }
    if (traffic.has_messages) {
        struct diagram diagram = {.events_max = EVENTS_MAX};
        struct buffer html = {};
        traffic_draw(&traffic, &diagram);
        diagram_write_html(&diagram, _("Sequence diagram"), &html);
        document_add_text(summary, "sequence", buffer_text(&html));
        cJSON_AddStringToObject(summary, "sequenceNote", describe_omission(&traffic, &diagram));
        buffer_free(&html);
        diagram_free(&diagram);
    }
    traffic_free(&traffic);
    buffer_free(&logs);
}
