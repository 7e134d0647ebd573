/* Stops a solution that sleeps, starts a thread, or uses a file or the network. The lab must be able to
 * repeat a run, so a node may depend only on its events. This explains a mistake; it is not a sandbox.
 *
 * The linker prefers these definitions to the C library's. They are weak, so a solution may still have its
 * own variable with such a name, as `clock`. */
#include "ordem_inside.h"

#define FORBID(symbol, reason)                                                                               \
    __attribute__((weak, visibility("hidden"))) void ordem_forbid_##symbol(void) __asm__(#symbol);           \
    void ordem_forbid_##symbol(void)                                                                         \
    {                                                                                                        \
        ordem_forbid(reason);                                                                                \
    }

FORBID(sleep, "sleep")
FORBID(usleep, "sleep")
FORBID(nanosleep, "sleep")
FORBID(pthread_create, "thread")
FORBID(thrd_create, "thread")
FORBID(fork, "thread")
FORBID(system, "thread")
FORBID(getchar, "input")
FORBID(scanf, "input")
FORBID(__isoc99_scanf, "input")
FORBID(__isoc23_scanf, "input")
FORBID(exit, "exit")
FORBID(fopen, "file")
FORBID(socket, "network")
