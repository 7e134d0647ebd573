/* A queue of input lines. Pure. */
#ifndef ORDEM_LINE_QUEUE_H
#define ORDEM_LINE_QUEUE_H

#include "common/base/buffer.h"

/* Initialise with zeros. */
struct line_queue {
    struct buffer lines; /* each ends with a line break */
    size_t done;         /* bytes already taken */
};

/* `line` contains no line break. */
void line_queue_add(struct line_queue *queue, struct text line);

bool line_queue_is_empty(const struct line_queue *queue);

/* Takes a line from a non-empty queue; it is valid until the next call. */
void line_queue_take(struct line_queue *queue, struct text *line);

void line_queue_free(struct line_queue *queue);

#endif
