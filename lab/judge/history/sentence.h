/* Builds translated sentences about the events of a history. */
#ifndef ORDEM_HISTORY_SENTENCE_H
#define ORDEM_HISTORY_SENTENCE_H

#include "lab/judge/history/history.h"

/* An argument of a sentence. `describe` writes it from `number`; if `describe` is nullptr, the argument is
 * `text`. */
struct sentence_part {
    void (*describe)(struct buffer *out, const struct history *history, int64_t number);
    int64_t number;
    struct text text;
};

#define the_process(process)  ((struct sentence_part){describe_process, process})
#define the_writer(event)     ((struct sentence_part){describe_writer, event})
#define the_command(command)  ((struct sentence_part){describe_command, command})
#define the_logged(event)     ((struct sentence_part){describe_logged, event})
#define the_kept_write(event) ((struct sentence_part){describe_kept_write, event})
#define the_place(event)      ((struct sentence_part){describe_place, event})
#define the_value(value)      ((struct sentence_part){describe_value, value})
#define the_name(text)        ((struct sentence_part){describe_name, text})
#define the_count(count)      ((struct sentence_part){describe_count, count})
#define the_text(plain)       ((struct sentence_part){.text = (plain)})

/* Appends a clause: sentence_add(out, history, _("{1} delivered {2}"), the_process(p), the_command(c)). A
 * translation may reorder the arguments. If two commands look the same, it says that their ids differ. */
#define sentence_add(out, history, clause, ...)                                                              \
    sentence_add_parts(out, history, clause, (const struct sentence_part[]){__VA_ARGS__})
void sentence_add_parts(struct buffer *out, const struct history *history, const char *clause,
                        const struct sentence_part *parts);

/* Both append the name of a process. describe_writer takes the process that logged an event. */
void describe_process(struct buffer *out, const struct history *history, int64_t process);
void describe_writer(struct buffer *out, const struct history *history, int64_t event);

/* Both append a command: "SET x="1"", "GET x", "PRINT". describe_logged takes the fields from the line of an
 * event. */
void describe_command(struct buffer *out, const struct history *history, int64_t command);
void describe_logged(struct buffer *out, const struct history *history, int64_t event);

/* The same for the write of an event_keeps_write. */
void describe_kept_write(struct buffer *out, const struct history *history, int64_t event);

/* "number 7 (SET x="1")" */
void describe_place(struct buffer *out, const struct history *history, int64_t event);

/* Both append an entry of `texts`. describe_value shortens a long one. */
void describe_value(struct buffer *out, const struct history *history, int64_t value);
void describe_name(struct buffer *out, const struct history *history, int64_t text);

/* Appends the `also_stored` of a delivery, such as {"bia":"80"}. It shortens long values. */
void describe_other_keys(struct buffer *out, const struct history *history, uint32_t event);

void describe_count(struct buffer *out, const struct history *history, int64_t count);

/* Appends the target of an event of the lab, a node's leader, or the source of an installed state. Ignores
 * other events. */
void describe_intervention(struct buffer *out, const struct history *history, uint32_t event);

#endif
