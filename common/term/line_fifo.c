#include "common/term/line_fifo.h"

#include "common/base/container_of.h"
#include "common/system/file.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#define LINE_BYTES_MAX (1024 * 1024) /* a longer line is skipped */

static void on_readable(uv_poll_t *handle, int status, int)
{
    struct line_fifo *fifo = container_of(handle, struct line_fifo, readable);
    char block[4096];
    ssize_t length = read(fifo->descriptor, block, sizeof block);

    (void)status; /* the read reports an error, too */
    for (ssize_t i = 0; i < length && fifo->is_open; i++) {
        bool fits = fifo->line.length <= LINE_BYTES_MAX;
        if (block[i] == '\n') {
            if (fits) {
                fifo->on_line(fifo, buffer_text(&fifo->line));
            }
            buffer_clear(&fifo->line);
        } else if (fits) {
            buffer_add_char(&fifo->line, block[i]);
        }
    }
}

int line_fifo_open(struct line_fifo *fifo, uv_loop_t *loop, const char *path, struct error *error)
{
    struct stat status;

    if (mkfifo(path, 0600) == 0) {
        (void)chmod(path, 0622);
    }
    /* This process opens it for writing as well, so the input does not end when a writer leaves. */
    fifo->descriptor = open(path, O_RDWR | O_NONBLOCK | O_CLOEXEC);
    if (fifo->descriptor < 0) {
        return error_set_errno(error, ERROR_FILE, errno, "%.200s", path);
    }
    if (fstat(fifo->descriptor, &status) != 0 || !S_ISFIFO(status.st_mode) ||
        uv_poll_init(loop, &fifo->readable, fifo->descriptor) != 0) {
        close(fifo->descriptor);
        return error_set(error, ERROR_FILE, "%.200s is not a named pipe", path);
    }
    fifo->is_open = true;
    uv_poll_start(&fifo->readable, UV_READABLE, on_readable);
    return 0;
}

int line_fifo_send(const char *path, struct text line, struct error *error)
{
    struct buffer whole = {}; /* one write, so that the lines of two senders do not mix */
    int descriptor = open(path, O_WRONLY | O_NONBLOCK | O_CLOEXEC); /* fails if the pipe has no reader */

    if (descriptor < 0) {
        return error_set_errno(error, ERROR_FILE, errno, "%.200s", path);
    }
    (void)fcntl(descriptor, F_SETFL, 0); /* a long line waits for the reader */
    buffer_add_text(&whole, line);
    buffer_add_char(&whole, '\n');
    int number = file_write(descriptor, buffer_text(&whole));
    buffer_free(&whole);
    close(descriptor);
    return number == 0 ? 0 : error_set_errno(error, ERROR_FILE, number, "%.200s", path);
}

static void on_closed(uv_handle_t *handle)
{
    struct line_fifo *fifo = container_of((uv_poll_t *)handle, struct line_fifo, readable);

    close(fifo->descriptor);
    buffer_free(&fifo->line);
}

void line_fifo_close(struct line_fifo *fifo)
{
    if (fifo->is_open) {
        fifo->is_open = false;
        uv_close((uv_handle_t *)&fifo->readable, on_closed);
    }
}
