#include "lab/report/html_sequence.h"

#include "common/base/words.h"
#include "lab/report/traffic.h"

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
    return text.length > 0 && memmem(text.bytes, text.length, string, strlen(string)) != NULL;
}

static void add_lines(struct traffic *traffic, struct text logs)
{
    while (logs.length > 0) {
        struct text line = text_take(&logs, '\n');
        const char *object = memchr(line.bytes, '{', line.length); /* Docker puts a prefix before it */
        if (object != NULL) {
            traffic_add_line(traffic, (struct text){object, line.length - (size_t)(object - line.bytes)});
        }
    }
}

void html_add_sequence(const struct report *report, cJSON *summary)
{
    struct buffer logs = {0};
    struct traffic traffic = {0};

    if (read_logs(&report->sources, &logs)) {
        struct text text = buffer_text(&logs);
        bool has_protocol = contains(text, "\"fault\":\"hold\"") || contains(text, "\"fault\":\"pass\"");
        if (has_protocol || report->history.event_count <= SHORT_RUN_EVENTS) {
            add_lines(&traffic, text);
        }
    }
    if (traffic.has_messages) {
        struct diagram diagram = {.events_max = EVENTS_MAX};
        struct buffer html = {0};
        traffic_draw(&traffic, &diagram);
        diagram_write_html(&diagram, _("Sequence diagram"), &html);
        document_add_text(summary, "sequence", buffer_text(&html));
        cJSON_AddBoolToObject(summary, "isSequencePartial",
                              traffic.is_partial || diagram.event_count > EVENTS_MAX);
        buffer_free(&html);
        diagram_free(&diagram);
    }
    traffic_free(&traffic);
    buffer_free(&logs);
}
