/* The calls that the simulation cannot run. Their events would never come, and a correct program would seem
 * to stall. So a program that makes one gets no verdict. */
#include "lab/try/short/inside/inside.h"

#include "common/short/short.h"

#include <stdio.h>

[[noreturn]] static void give_up(const char *function, const char *remedy)
{
    char text[sizeof inside_incarnation.mailbox->unsupported];

    snprintf(text, sizeof text, _("It lacks %s. %s"), function, remedy);
    inside_give_up(text);
}

/* The replacement never returns, so it needs neither the parameters nor the result. */
#define MISSING(function, remedy)                                                                            \
    void __wrap_##function(void)                                                                             \
    {                                                                                                        \
        give_up(#function, remedy);                                                                          \
    }

#define USE_A_TIMER  _("Use timer_set or a uv_timer_t instead.")
#define USE_ONE_LOOP _("Do the work in a handler of the default loop.")
#define USE_MESSAGES _("Send messages with the functions of common/short/.")

MISSING(uv_idle_init, USE_A_TIMER)
MISSING(uv_check_init, USE_A_TIMER)
MISSING(uv_fs_event_init, USE_A_TIMER)
MISSING(uv_fs_poll_init, USE_A_TIMER)
MISSING(timer_create, USE_A_TIMER)
MISSING(timerfd_create, USE_A_TIMER)

MISSING(uv_loop_init, USE_ONE_LOOP)
MISSING(uv_loop_new, USE_ONE_LOOP)
MISSING(uv_walk, USE_ONE_LOOP)
MISSING(uv_queue_work, USE_ONE_LOOP)
MISSING(uv_thread_create, USE_ONE_LOOP)
MISSING(uv_spawn, USE_ONE_LOOP)
MISSING(pthread_create, USE_ONE_LOOP)
MISSING(thrd_create, USE_ONE_LOOP)
MISSING(fork, USE_ONE_LOOP)

MISSING(uv_tcp_init, USE_MESSAGES)
MISSING(uv_udp_init, USE_MESSAGES)
MISSING(uv_pipe_init, USE_MESSAGES)
MISSING(socket, USE_MESSAGES)
MISSING(shm_open, USE_MESSAGES)
MISSING(shmget, USE_MESSAGES)

/* node.c cancels the alarm when it stops. */
unsigned __wrap_alarm(unsigned seconds)
{
    if (seconds > 0) {
        give_up("alarm", USE_A_TIMER);
    }
    return 0;
}
