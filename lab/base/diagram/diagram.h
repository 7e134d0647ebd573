/* A sequence diagram: a vertical line for each process, and an arrow for each message from its sending to its
 * arrival. Time runs downwards. `lab live`, `lab try`, `lab report` and `lab grade` draw with this module.
 *
 * The caller reports what happened, in order, and then asks for the HTML:
 *
 *     struct diagram diagram = {0};
 *     size_t request = diagram_send(&diagram, "node1", "node2", "request 4");
 *     diagram_mark(&diagram, "node2", DIAGRAM_CRASH, "crashes");
 *     diagram_lose(&diagram, request);
 *     diagram_write_html(&diagram, "Mutual exclusion", &out);
 *     diagram_free(&diagram);
 *
 * All texts are copied, and may contain any bytes. The picture needs no script, and fits any width. Its
 * labels are shortened (label.h), and a click opens the whole text. */
#ifndef ORDEM_DIAGRAM_H
#define ORDEM_DIAGRAM_H

#include "common/base/buffer.h"

enum diagram_mark {
    DIAGRAM_EVENT,   /* a dot: a request, a timer */
    DIAGRAM_OUTPUT,  /* follows the label of the event that caused it */
    DIAGRAM_CRASH,   /* the process's line is dotted until DIAGRAM_RESTART */
    DIAGRAM_RESTART, /* ends DIAGRAM_CRASH */
    DIAGRAM_CUT,     /* the process is shaded until DIAGRAM_HEAL */
    DIAGRAM_HEAL,    /* ends DIAGRAM_CUT; without a process, for all processes */
};

struct diagram {
    size_t events_max; /* only the last events are drawn; 0 for as many as a browser can show */
    bool is_failure;   /* the run breaks a guarantee, so messages that never arrived get less room */

    /* The other fields are private. The arrays and their texts are owned. */
    char **processes;
    size_t process_count, process_capacity;
    struct diagram_message *messages;
    size_t message_count, message_capacity;
    struct diagram_event *events;
    size_t event_count, event_capacity;
    char margin[24]; /* for the next event */
};

/* Adds a process to the right of the others. The other functions add a process that is new to them, so this
 * one is only needed to fix the order. */
void diagram_add_process(struct diagram *diagram, const char *name);

/* Adds a process at its place in the order of names, in which node2 precedes node10. The proposers of Paxos
 * come first, so that a value travels from left to right. Call it before the first event. */
void diagram_add_process_sorted(struct diagram *diagram, const char *name);

/* Records that a message leaves, and returns its number. It starts at the sender's event if that is the last
 * one. Messages whose texts start with the same word get the same colour. A message that neither arrives
 * nor is lost is drawn dashed, at the end. */
size_t diagram_send(struct diagram *diagram, const char *from, const char *to, const char *text);

/* Starts a row for the next messages of a process, whose cause is not drawn. They would otherwise seem to
 * result from its last event. */
void diagram_begin_sending(struct diagram *diagram, const char *process);

/* Gives a message the colour that a node, counted from 1, has on the cards of `lab live`. */
void diagram_set_owner(struct diagram *diagram, size_t message, unsigned node);

/* Names the write that a message carries, such as "x = 1". Its arrow and its label get that text in the
 * attribute data-write, by which the report colours them. */
void diagram_set_write(struct diagram *diagram, size_t message, const char *write);

/* A duplicated message may arrive several times. Its later arrivals are marked. */
void diagram_arrive(struct diagram *diagram, size_t message);
void diagram_lose(struct diagram *diagram, size_t message);

/* Records an event at a process. If `process` is NULL, the text stands on a line across all processes. */
void diagram_mark(struct diagram *diagram, const char *process, enum diagram_mark mark, const char *text);

/* Puts a short text into the left margin of the next event: the number of a trace's line, or a time. */
void diagram_set_margin(struct diagram *diagram, const char *text);

/* Highlights the last event, because the verdict speaks of it. The legend names its step. */
void diagram_cite(struct diagram *diagram);

/* Appends one <div> element, with a legend in the current language. `title` describes it to screen readers.
 * All diagrams of a page take the heads of their arrows from the first, so that one must not be hidden. */
void diagram_write_html(const struct diagram *diagram, const char *title, struct buffer *out);

/* A row that stays empty, so that a script can fill it with a number and a label. */
struct diagram_slot {
    size_t event; /* the first event of that row; see diagram_count_events */

    /* The results. */
    char id[32];        /* of the row's element; empty if the picture omits that row */
    const char *colour; /* a class of the style sheet; static */
    bool is_cited;
};

/* The number of events so far, and thus the index of the next one. */
size_t diagram_count_events(const struct diagram *diagram);

/* As diagram_write_html. The slots must be in the order of their events. */
void diagram_write_with_slots(const struct diagram *diagram, const char *title, struct diagram_slot *slots,
                              size_t slot_count, struct buffer *out);

/* Appends the CSS that a page needs once for all its diagrams. They also use `style` attributes, which the
 * page's Content-Security-Policy must allow with DIAGRAM_POLICY. */
void diagram_add_style(struct buffer *out);
#define DIAGRAM_POLICY "style-src-attr 'unsafe-inline'"

/* Appends a whole HTML page without scripts: a heading, a paragraph (which may be empty) and the diagram.
 * The paragraph of a failure is its verdict, and gets a ✗. */
void diagram_write_page(const struct diagram *diagram, const char *heading, const char *paragraph,
                        struct buffer *out);

/* Appends a text so that it stays text in HTML, also inside an attribute in double quotes. */
void diagram_add_escaped(struct buffer *out, struct text text);

/* Frees the content. The diagram is empty afterwards, and may be used again. */
void diagram_free(struct diagram *diagram);

#endif
