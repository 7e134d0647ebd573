#include "lab/try/order_search/lookahead.h"

#include "lab/base/processors.h"
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#define WORKERS_MAX 7

/* The list and the results are in shared memory. `list` is nullptr if there are no workers. */
static struct lookahead {
    atomic_llong front; /* the item that the caller computes */
    atomic_llong back;  /* the workers have taken all items from this one on */
    atomic_bool ready[];
} *list;

static char *results;
static size_t result_size;

[[noreturn]] static void work(void (*compute)(void *context, size_t index, void *result), void *context)
{
    int nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);

    prctl(PR_SET_PDEATHSIG, SIGKILL);
    dup2(nowhere, STDOUT_FILENO);
    dup2(nowhere, STDERR_FILENO);
    for (long long index = --list->back; index > list->front; index = --list->back) {
        compute(context, (size_t)index, results + (size_t)index * result_size);
        list->ready[index] = true;
    }
    _exit(0);
}

static void *map_shared(size_t size)
{
    return mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
}

void lookahead_start(size_t count, size_t size, void (*compute)(void *context, size_t index, void *result),
                     void *context)
{
    struct lookahead *shared = map_shared(sizeof *list + count * sizeof *list->ready);
    int processors = processors_available(WORKERS_MAX + 1);

    results = map_shared(count * size);
    result_size = size;
    if (shared == MAP_FAILED || results == MAP_FAILED) {
        return;
    }
    list = shared;
    list->back = (long long)count;
    for (int worker = 1; worker < processors; worker++) {
        if (fork() == 0) {
            work(compute, context);
        }
    }
}

const void *lookahead_take(size_t index)
{
    if (list == nullptr) {
        return nullptr;
    }
    list->front = (long long)index;
    return list->ready[index] ? results + index * result_size : nullptr;
}
