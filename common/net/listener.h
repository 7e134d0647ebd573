/* A server needs one file descriptor for each connection. */
#ifndef ORDEM_LISTENER_H
#define ORDEM_LISTENER_H

#include <sys/resource.h>

/* Raises the soft limit of open files, which is often 1024, to the hard limit. */
static inline void listener_raise_file_limit(void)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < limit.rlim_max) {
        limit.rlim_cur = limit.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &limit); /* a failure only limits the connections */
    }
}

#endif
