/* A run as the report draws it: its events in the order of time, each with its cause and its place in the
 * table of orders. lab/report/html/ writes it for the page. */
#ifndef ORDEM_DRAWN_RUN_H
#define ORDEM_DRAWN_RUN_H

#include "lab/judge/run_cost.h"
#include "lab/report/report.h"

#define BLOCK_EVENTS 32768
#define TEXT_SHOWN   4096 /* bytes of a key, a value or a line that go into the report */

/* Some commands, as a range of `drawn_run.carried`. */
struct batch {
    uint32_t first, count;
};

struct drawn_event {
    uint32_t rank;        /* its position when the events are sorted by time */
    uint32_t cause;       /* an event, or HISTORY_NONE */
    uint32_t place;       /* for a delivery: its row in the table of orders, from 1 */
    uint32_t incarnation; /* for a delivery: its index in `incarnations` */
    bool repeated;        /* the message had arrived before */
    bool lost;            /* the message never arrived */

    /* The lines about messages of Paxos, of the chat and between rules name no command. */
    struct batch batch; /* the commands that the message is about */
    const char *step;   /* the chat: see log_message_chat_step */
    int64_t counter;    /* the chat: the Lamport time. A vote: its number at its receiver, from 1 */
};

/* The deliveries of one incarnation, a column in the table of orders. A command's place is its seq, if it has
 * one, so that a column that starts from an installed state lines up with the others. */
struct order_column {
    uint32_t last;   /* the last place; 0 for an incarnation that delivered nothing */
    bool comparable; /* it is a first incarnation, or its places come from seq */
};

/* Maps a command or text of the run to its number in the current block. */
struct short_number {
    uint32_t block; /* from 1; the entry is valid only in that block */
    uint32_t number;
};

struct drawn_run {
    const struct report *report;
    const struct history *history;
    struct run_cost cost;
    struct drawn_event *drawn;           /* indexed by event; owned */
    uint32_t *order;                     /* events in the order of time; owned */
    struct order_column *columns;        /* indexed by incarnation; owned */
    int64_t start_us, end_us;            /* the times of the first and the last event */
    struct short_number *short_commands; /* indexed by the command's number; owned */
    struct short_number *short_texts;    /* indexed by the text's number; owned */
    size_t lines_quoted;                 /* by the blocks so far */
    struct buffer line;
    uint32_t *carried; /* the commands of all batches; owned */
    size_t carried_count, carried_capacity;
};

/* Sorts the events by time, and finds their causes and their places. The report must outlive the run. */
void drawn_run_open(struct drawn_run *run, const struct report *report);

/* Returns the log line of an event. It is valid until the next call. */
struct text drawn_run_line(struct drawn_run *run, uint32_t event);

void drawn_run_free(struct drawn_run *run);

/* ---- the steps of drawn_run_open for two parts: drawn_paxos.c and drawn_chat.c ---- */

void drawn_run_trace_paxos(struct drawn_run *run);
void drawn_run_trace_chat(struct drawn_run *run);

/* Returns the batch of the commands that were added to `carried` since it had `first` entries. */
static inline struct batch batch_since(const struct drawn_run *run, size_t first)
{
    return (struct batch){(uint32_t)first, (uint32_t)(run->carried_count - first)};
}

#endif
