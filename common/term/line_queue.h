/* A queue of input lines. Pure. */
#ifndef ORDEM_LINE_QUEUE_H
#define ORDEM_LINE_QUEUE_H

#include "common/buffer.h"
#include "common/text.h"

#include <stdbool.h>
#include <stddef.h>

/* Initialise with zeros. */
struct line_queue {
    struct buffer lines; /* for each line: a kind byte, the text, a line break */
    size_t done;         /* bytes already taken */
};

/* `line` contains no line break. */
void line_queue_add(struct line_queue *queue, struct text line);

/* Adds a placeholder for a line that was too long. */
void line_queue_add_refusal(struct line_queue *queue);

bool line_queue_is_empty(const struct line_queue *queue);

/* Takes a line from a non-empty queue; it is valid until the next call. Returns false for a placeholder. */
bool line_queue_take(struct line_queue *queue, struct text *line);

void line_queue_free(struct line_queue *queue);

#endif
