/* Writes a log for ShiViz (Beschastnikh, Wang, Brun and Ernst 2016), which draws space-time diagrams.
 *
 * ShiViz requires that each line raises its host's own entry by exactly 1, and that no entry names a host
 * without lines. Each event merges the vector clock of its cause (history_cause). */
#include "lab/report/report.h"

#include "common/json/json.h"
#include "common/memory.h"
#include "lab/judge/history/sentence.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#define CLIENTS_MAX 12 /* with more clients, none is drawn: the diagram would be unreadable */

struct drawing {
    const struct history *history;
    FILE *out;
    size_t clients;
    uint32_t *clocks;  /* by process: its vector clock, one row each */
    uint32_t **causes; /* by event: the vector clock of a send, invoke or restart that is drawn; owned */
    size_t *next;      /* by process: its next event to draw */
    struct buffer line, host;
};

static bool is_shown(const struct drawing *drawing, uint32_t process)
{
    return drawing->clients <= CLIENTS_MAX || drawing->history->processes[process].role != ROLE_CLIENT;
}

/* Returns a process's name with "_" for each space, as ShiViz requires. It is valid until the next call. */
static struct text host_of(struct drawing *drawing, uint32_t process)
{
    struct text name = history_process_name(drawing->history, process);

    buffer_clear(&drawing->host);
    for (size_t i = 0; i < name.length; i++) {
        buffer_add_char(&drawing->host, name.bytes[i] == ' ' ? '_' : name.bytes[i]);
    }
    return buffer_text(&drawing->host);
}

/* Prints two lines: the event, and then its host with the vector clock as JSON. */
static void print_event(struct drawing *drawing, uint32_t number, const uint32_t *clock)
{
    const struct history *history = drawing->history;
    const struct event *event = &history->events[number];
    struct buffer *line = &drawing->line;
    struct text name = host_of(drawing, event->process);

    buffer_clear(line);
    buffer_add_format(line, "%s ", event_kind_name(event->kind));
    if (event->command != HISTORY_NONE) {
        describe_logged(line, history, number);
    }
    describe_intervention(line, history, number);
    if (event->seq != LOG_RECORD_NO_NUMBER) {
        buffer_add_format(line, " seq=%" PRId64, event->seq);
    }
    if (line->bytes[line->length - 1] == ' ') { /* the event has no details */
        line->length--;
    }
    buffer_add_format(line, "\n%.*s", (int)name.length, name.bytes);
    const char *before = " {";
    for (uint32_t p = 0; p < history->process_count; p++) {
        if (clock[p] > 0) {
            json_add_string(line, before, host_of(drawing, p));
            json_add_int(line, ":", clock[p]);
            before = ", ";
        }
    }
    buffer_add_string(line, "}\n");
    fwrite(line->bytes, 1, line->length, drawing->out);
}

/* Draws the process's next event. Returns false if there is none, or if its cause is not drawn yet and
 * `force` is false. */
static bool draw_next(struct drawing *drawing, uint32_t process, bool force)
{
    const struct history *history = drawing->history;
    uint32_t *clock = &drawing->clocks[process * history->process_count];

    if (drawing->next[process] == history->processes[process].event_count || !is_shown(drawing, process)) {
        return false;
    }
    uint32_t number = history->processes[process].events[drawing->next[process]];
    enum event_kind kind = history->events[number].kind;
    if (kind == EVENT_ACCEPT || kind == EVENT_ACCEPTED ||
        kind == EVENT_VOTE) { /* only the report can link these steps */
        drawing->next[process]++;
        return true;
    }
    uint32_t cause = kind != EVENT_FAULT ? history_cause(history, number) : HISTORY_NONE;
    if (cause != HISTORY_NONE && drawing->causes[cause] != nullptr) {
        for (size_t p = 0; p < history->process_count; p++) {
            clock[p] = MAX(clock[p], drawing->causes[cause][p]);
        }
    } else if (cause != HISTORY_NONE && is_shown(drawing, history->events[cause].process) && !force) {
        return false;
    }
    clock[process]++;
    if (kind == EVENT_SEND || kind == EVENT_INVOKE || kind == EVENT_RESTART) {
        size_t size = history->process_count * sizeof *clock;
        drawing->causes[number] = memcpy(memory_new(size), clock, size);
    }
    print_event(drawing, number, clock);
    drawing->next[process]++;
    return true;
}

static void draw(struct drawing *drawing)
{
    size_t processes = drawing->history->process_count;
    bool drew;

    do {
        drew = false;
        for (uint32_t p = 0; p < processes; p++) {
            while (draw_next(drawing, p, false)) {
                drew = true;
            }
        }
        /* Contradicting logs can wait for each other. Break the cycle. */
        for (uint32_t p = 0; !drew && p < processes; p++) {
            drew = draw_next(drawing, p, true);
        }
    } while (drew);
}

static void free_drawing(struct drawing *drawing)
{
    for (size_t i = 0; i < drawing->history->event_count; i++) {
        free(drawing->causes[i]);
    }
    free(drawing->clocks);
    free(drawing->causes);
    free(drawing->next);
    buffer_free(&drawing->line);
    buffer_free(&drawing->host);
}

int report_shiviz(const struct report *report, const char *path, struct error *error)
{
    const struct history *history = &report->history;
    struct drawing drawing = {.history = history, .out = fopen(path, "we")};

    if (drawing.out == nullptr) {
        return error_set_errno(error, ERROR_FILE, errno, "%s", path);
    }
    for (size_t p = 0; p < history->process_count; p++) {
        drawing.clients += history->processes[p].role == ROLE_CLIENT;
    }
    drawing.clocks =
        memory_new_zeroed(history->process_count * history->process_count, sizeof *drawing.clocks);
    drawing.causes = memory_new_zeroed(history->event_count, sizeof *drawing.causes);
    drawing.next = memory_new_zeroed(history->process_count, sizeof *drawing.next);

    /* The first line tells ShiViz how to parse the others. */
    fputs("(?<event>.*)\\n(?<host>\\S*) (?<clock>{.*})\n\n", drawing.out);
    draw(&drawing);
    free_drawing(&drawing);

    bool failed = ferror(drawing.out) != 0;
    failed |= fclose(drawing.out) != 0;
    if (failed) {
        return error_set_errno(error, ERROR_FILE, errno, "%s", path);
    }
    return 0;
}
