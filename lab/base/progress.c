#include "lab/base/progress.h"

#include "common/base/text.h"
#include "common/system/terminal.h"

#include <stdio.h>
#include <unistd.h>

#define WHAT_WIDTH 24
#define CELLS      30

void progress_draw(const char *what, unsigned done, unsigned total)
{
    unsigned filled = total > 0 ? (unsigned)((unsigned long)done * CELLS / total) : 0;

    if (!terminal_has_escapes(STDERR_FILENO)) {
        return;
    }
    size_t width = text_width(text_of(what));
    fprintf(stderr, "\r\x1b[K  %s%*s ", what, width < WHAT_WIDTH ? (int)(WHAT_WIDTH - width) : 0, "");
    for (unsigned i = 0; i < CELLS; i++) {
        fputs(i < filled ? "█" : "░", stderr);
    }
    fprintf(stderr, " %u/%u", done, total);
}

void progress_clear(void)
{
    if (terminal_has_escapes(STDERR_FILENO)) {
        fputs("\r\x1b[K", stderr);
    }
}
