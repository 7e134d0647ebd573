/* Reads lines from a named pipe. Writers may come and go. */
#ifndef ORDEM_LINE_FIFO_H
#define ORDEM_LINE_FIFO_H

#include "common/base/buffer.h"
#include "common/base/error.h"

#include <uv.h>

/* Initialise with zeros, and set on_line. */
struct line_fifo {
    /* Receives a line without its line break. The text is valid during the callback. */
    void (*on_line)(struct line_fifo *, struct text line);

    /* Private. */

    bool is_open;
    int descriptor;
    uv_poll_t readable;
    struct buffer line; /* the incomplete line */
};

/* Creates the pipe unless it exists. Every user who can reach its folder may write to it. ERROR_FILE. */
int line_fifo_open(struct line_fifo *fifo, uv_loop_t *loop, const char *path, struct error *error);

/* Writes a line to the pipe of another process. ERROR_FILE. */
int line_fifo_send(const char *path, struct text line, struct error *error);

/* Stops the callbacks. It may be called from on_line, and for a pipe that was never opened. */
void line_fifo_close(struct line_fifo *fifo);

#endif
