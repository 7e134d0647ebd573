#include "common/term/line_queue.h"

void line_queue_add(struct line_queue *queue, struct text line)
{
    if (line_queue_is_empty(queue)) {
        buffer_clear(&queue->lines);
        queue->done = 0;
    }
    buffer_add_text(&queue->lines, line);
    buffer_add_char(&queue->lines, '\n');
}

bool line_queue_is_empty(const struct line_queue *queue)
{
    return queue->done == queue->lines.length;
}

void line_queue_take(struct line_queue *queue, struct text *line)
{
    struct text rest = {queue->lines.bytes + queue->done, queue->lines.length - queue->done};

    *line = text_take(&rest, '\n');
    queue->done += line->length + 1;
}

void line_queue_free(struct line_queue *queue)
{
    buffer_free(&queue->lines);
    *queue = (struct line_queue){};
}
