#include "common/term/line_queue.h"

#include <string.h>

enum { WAITING_LINE = 'L', WAITING_REFUSAL = 'R' };

static void begin(struct line_queue *queue, char kind)
{
    if (line_queue_is_empty(queue)) {
        buffer_clear(&queue->lines);
        queue->done = 0;
    }
    buffer_add_char(&queue->lines, kind);
}

void line_queue_add(struct line_queue *queue, struct text line)
{
    begin(queue, WAITING_LINE);
    buffer_add_text(&queue->lines, line);
    buffer_add_char(&queue->lines, '\n');
}

void line_queue_add_refusal(struct line_queue *queue)
{
    begin(queue, WAITING_REFUSAL);
    buffer_add_char(&queue->lines, '\n');
}

bool line_queue_is_empty(const struct line_queue *queue)
{
    return queue->done == queue->lines.length;
}

bool line_queue_take(struct line_queue *queue, struct text *line)
{
    const char *start = queue->lines.bytes + queue->done;
    const char *end = memchr(start, '\n', queue->lines.length - queue->done);
    *line = (struct text){start + 1, (size_t)(end - start) - 1};
    queue->done += line->length + 2;
    return *start == WAITING_LINE;
}

void line_queue_free(struct line_queue *queue)
{
    buffer_free(&queue->lines);
    *queue = (struct line_queue){0};
}
