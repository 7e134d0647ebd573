#include "common/system/terminal.h"

#include "common/config.h"
#include "common/system/program.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

/* ---- job control ---- */

/* A terminal that was closed has no foreground job, and the last answer stays. So a foreground job reads the
 * end of its input, and a disowned background job keeps running. */
bool terminal_is_ours(void)
{
    static volatile sig_atomic_t is_ours = true;
    pid_t foreground = tcgetpgrp(STDIN_FILENO);

    if (foreground >= 0) {
        is_ours = foreground == getpgrp();
    }
    return is_ours;
}

void terminal_defer_suspend(bool is_deferred)
{
    sigset_t signals;

    sigemptyset(&signals);
    sigaddset(&signals, SIGTSTP);
    pthread_sigmask(is_deferred ? SIG_BLOCK : SIG_UNBLOCK, &signals, nullptr);
}

/* ---- modes ---- */

static struct termios saved_modes;

static void catch_suspend(void);

/* This is a plain signal handler, so that Ctrl-Z also stops a process whose event loop is stuck. */
static void on_suspend(int number)
{
    int saved_errno = errno;

    if (terminal_is_ours()) {
        (void)tcsetattr(STDIN_FILENO, TCSANOW, &saved_modes);
    }
    raise(number); /* has its default action again, and returns after `fg` or `bg` */
    catch_suspend();
    raise(SIGCONT); /* in case the kernel has ignored the stop, as it does without a shell */
    errno = saved_errno;
}

static void catch_suspend(void)
{
    const struct sigaction once = {.sa_handler = on_suspend,
                                   .sa_flags = (int)SA_RESETHAND | SA_NODEFER | SA_RESTART};

    sigaction(SIGTSTP, &once, nullptr);
}

void terminal_save_modes(void)
{
    if (tcgetattr(STDIN_FILENO, &saved_modes) == 0 && program_may_handle(SIGTSTP)) {
        catch_suspend();
    }
}

void terminal_set_echo(bool echoes)
{
    struct termios modes;

    if (tcgetattr(STDIN_FILENO, &modes) == 0) {
        modes.c_lflag = echoes ? modes.c_lflag | ECHO : modes.c_lflag & ~(tcflag_t)ECHO;
        (void)tcsetattr(STDIN_FILENO, TCSANOW, &modes);
    }
}

/* ---- what the screen can show ---- */

struct terminal_size terminal_size(int descriptor)
{
    struct winsize size = {};

    (void)ioctl(descriptor, TIOCGWINSZ, &size);
    return (struct terminal_size){size.ws_col, size.ws_row};
}

bool terminal_has_escapes(int descriptor)
{
    return isatty(descriptor) && strcmp(config_text("TERM", ""), "dumb") != 0;
}

bool terminal_has_colours(int descriptor)
{
    return terminal_has_escapes(descriptor) && config_text("NO_COLOR", nullptr) == nullptr;
}
