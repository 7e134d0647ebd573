/* Writes a log for ShiViz (Beschastnikh, Wang, Brun and Ernst 2016), which draws space-time diagrams.
 *
 * ShiViz requires that each line raises its host's own entry by exactly 1, and that no entry names a host without
 * lines. Each event merges the vector clock of its cause (history_cause). */
#include "common/lab/report/report.h"

#include "common/json.h"
#include "common/lab/history/tell.h"
#include "common/memory.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#define CLIENTS_MAX 12 /* more would make the diagram unreadable, so then none is drawn */

struct drawing {
    const struct report *report;
    FILE *out;
    bool clients;      /* are drawn */
    uint32_t *clocks;  /* by process: its vector clock, one row each */
    uint32_t **causes; /* by event: its vector clock, once drawn, if it can be a cause; owned */
    size_t *next;      /* by process: its next event to draw */
    struct buffer line, host;
};

/* ---- causes ---- */

static bool is_drawn_at_all(const struct drawing *drawing, uint32_t process)
{
    return drawing->clients || drawing->report->history->processes[process].role != ROLE_CLIENT;
}

static uint32_t drawn_cause_of(const struct drawing *drawing, uint32_t number)
{
    const struct history *history = drawing->report->history;
    uint32_t cause =
        history->events[number].kind != EVENT_FAULT ? history_cause(history, number) : HISTORY_NONE;

    return cause != HISTORY_NONE && is_drawn_at_all(drawing, history->events[cause].process) ? cause
                                                                                             : HISTORY_NONE;
}

/* ---- drawing ---- */

static uint32_t *clock_of(const struct drawing *drawing, size_t process)
{
    return drawing->clocks + process * drawing->report->history->process_count;
}

/* Returns the name of a process without spaces, which would end it for ShiViz. Valid until the next call. */
static struct text host_of(struct drawing *drawing, uint32_t process)
{
    struct text name = history_process_name(drawing->report->history, process);

    buffer_clear(&drawing->host);
    for (size_t i = 0; i < name.length; i++) {
        buffer_add_char(&drawing->host, name.bytes[i] == ' ' ? '_' : name.bytes[i]);
    }
    return buffer_text(&drawing->host);
}

static void print_event(struct drawing *drawing, uint32_t number)
{
    const struct history *history = drawing->report->history;
    const struct event *event = &history->events[number];
    const uint32_t *clock = clock_of(drawing, event->process);
    struct buffer *line = &drawing->line;
    struct text name = host_of(drawing, event->process);

    buffer_clear(line);
    buffer_add_string(line, event_kind_name(event->kind));
    buffer_add_char(line, ' ');
    if (event->command != HISTORY_NONE) {
        tell_logged(line, history, number);
    }
    tell_intervention(line, history, number);
    if (event->seq != LOG_RECORD_NO_NUMBER) {
        buffer_add_format(line, " seq=%" PRId64, event->seq);
    }
    line->length -= line->bytes[line->length - 1] == ' ';
    buffer_add_char(line, '\n');
    buffer_add(line, name.bytes, name.length);
    buffer_add_string(line, " {");
    bool first = true;
    for (uint32_t p = 0; p < history->process_count; p++) {
        if (clock[p] > 0) {
            json_add_string(line, first ? "" : ", ", host_of(drawing, p));
            buffer_add_format(line, ":%" PRIu32, clock[p]);
            first = false;
        }
    }
    buffer_add_string(line, "}\n");
    fwrite(line->bytes, 1, line->length, drawing->out);
}

static void draw_event(struct drawing *drawing, uint32_t number, uint32_t cause)
{
    const struct history *history = drawing->report->history;
    uint32_t process = history->events[number].process;
    enum event_kind kind = history->events[number].kind;
    size_t size = history->process_count * sizeof(uint32_t);
    uint32_t *clock = clock_of(drawing, process);

    for (size_t p = 0; cause != HISTORY_NONE && drawing->causes[cause] != NULL && p < history->process_count;
         p++) {
        uint32_t other = drawing->causes[cause][p];
        clock[p] = MAX(clock[p], other);
    }
    clock[process]++;
    if (kind == EVENT_SEND || kind == EVENT_INVOKE || kind == EVENT_RESTART) {
        drawing->causes[number] = memcpy(memory_new(size), clock, size);
    }
    print_event(drawing, number);
}

/* Draws the process's next event. Returns false if there is none, or if its cause is not drawn yet. */
static bool draw_next(struct drawing *drawing, uint32_t process, bool force)
{
    const struct process *log = &drawing->report->history->processes[process];

    if (drawing->next[process] == log->event_count || !is_drawn_at_all(drawing, process)) {
        return false;
    }
    uint32_t number = log->events[drawing->next[process]];
    uint32_t cause = drawn_cause_of(drawing, number);
    if (cause != HISTORY_NONE && drawing->causes[cause] == NULL && !force) {
        return false;
    }
    draw_event(drawing, number, cause);
    drawing->next[process]++;
    return true;
}

static void draw(struct drawing *drawing)
{
    size_t processes = drawing->report->history->process_count;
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

static void prepare(struct drawing *drawing)
{
    const struct history *history = drawing->report->history;
    size_t clients = 0;

    for (size_t p = 0; p < history->process_count; p++) {
        clients += history->processes[p].role == ROLE_CLIENT;
    }
    drawing->clients = clients <= CLIENTS_MAX;
    drawing->clocks =
        memory_new_zeroed(history->process_count * history->process_count, sizeof *drawing->clocks);
    drawing->causes = memory_new_zeroed(history->event_count, sizeof *drawing->causes);
    drawing->next = memory_new_zeroed(history->process_count, sizeof *drawing->next);
}

int report_shiviz(const struct report *report, const char *path, struct error *error)
{
    struct drawing drawing = {.report = report, .out = fopen(path, "we")};

    if (drawing.out == NULL) {
        return error_set_errno(error, ERROR_FILE, errno, "%s", path);
    }
    prepare(&drawing);
    fputs("(?<event>.*)\\n(?<host>\\S*) (?<clock>{.*})\n\n", drawing.out);
    draw(&drawing);
    bool failed = ferror(drawing.out) != 0;
    failed = fclose(drawing.out) != 0 || failed;
    for (size_t i = 0; i < report->history->event_count; i++) {
        free(drawing.causes[i]);
    }
    free(drawing.clocks);
    free(drawing.causes);
    free(drawing.next);
    buffer_free(&drawing.line);
    buffer_free(&drawing.host);
    if (failed) {
        return error_set_errno(error, ERROR_FILE, errno, "%s", path);
    }
    return 0;
}
