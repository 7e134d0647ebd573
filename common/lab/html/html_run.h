/* One run, converted into the data of the report page. */
#ifndef ORDEM_HTML_RUN_H
#define ORDEM_HTML_RUN_H

#include "common/lab/report/report.h"

#include <stdbool.h>
#include <stdint.h>

#define BLOCK_EVENTS    32768
#define EXACT_MAX       (INT64_C(1) << 53) /* a browser's numbers are doubles */
#define TEXT_SHOWN      4096               /* bytes of a key or value that go into the report */
#define LINE_SHOWN      4096               /* bytes of a line */
#define LINES_SHOWN     50000              /* lines that go into the report as they are */
#define KEYS_SHOWN      5000               /* differing keys, and as many equal ones */
#define LATENCY_DECADES 8                  /* from 1 us to 100 s */
#define LATENCY_BINS    (100 * LATENCY_DECADES)

struct drawn_event {
    uint32_t rank;  /* its place in the order of time */
    uint32_t cause; /* an event, or HISTORY_NONE */
    uint32_t place; /* of a delivery, in its life, from 1 */
    uint32_t life;  /* of a delivery, among the history's lives */
    bool repeated;  /* a duplicate */
    bool lost;      /* the message never arrived */
};

/* The deliveries of one life, a column in the table of orders. A command's place is its seq, if it has
 * one, so that a column that starts from an installed state lines up with the others. */
struct order_column {
    uint32_t last; /* place; 0 for a life that delivered nothing */
    bool numbered; /* the places are those of seq */
};

/* Maps a command or text of the run to its number in the current block. */
struct short_number {
    uint32_t block; /* from 1; the entry is valid only in that block */
    uint32_t number;
};

struct html_run {
    const struct report *report;
    const struct history *history;
    struct drawn_event *drawn;                         /* by event; owned */
    uint32_t *order;                                   /* events in the order of time; owned */
    struct order_column *columns;                      /* by life; owned */
    int64_t start_us, end_us;                          /* of its first and last event */
    struct short_number *short_commands, *short_texts; /* by command; by text; owned */
    size_t lines_shown;                                /* up to LINES_SHOWN */
    struct buffer line;
};

/* Sorts the events by time and finds their causes. */
void html_run_init(struct html_run *run, const struct report *report);
void html_run_free(struct html_run *run);

/* Appends one block of events. */
void html_run_write_block(struct html_run *run, size_t number, struct buffer *out);

/* The log line of an event; valid until the next call. */
struct text html_run_line(struct html_run *run, uint32_t event);

/* The facts about the whole run (html_summary.c). */
cJSON *html_run_summary(struct html_run *run, const char *name);

#endif
