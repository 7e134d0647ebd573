#include "common/system/stray_input.h"

#include "common/base/words.h"
#include "common/system/program.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

/* False in the background, where a read would stop this process. Also false under a script, whose other
 * programs may be waiting for the input. */
static bool owns_terminal(void)
{
    return isatty(STDIN_FILENO) && tcgetpgrp(STDIN_FILENO) == getpid();
}

void stray_input_answer(const char *arguments)
{
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    char line[4096]; /* a terminal's longest line */

    if (!owns_terminal() || poll(&input, 1, 0) != 1) {
        return;
    }
    ssize_t length = read(STDIN_FILENO, line, sizeof line);
    if (length > 0 && line[0] != '\n') {
        fprintf(stderr,
                _("This process takes no typed commands; Ctrl-C stops it. In another terminal, run:\n"
                  "  %s %s\n"),
                program_command(), arguments);
    }
}
