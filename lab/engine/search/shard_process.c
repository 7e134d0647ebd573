/* Runs a shard in a child process. */
#include "common/file.h"
#include "lab/engine/search/shard.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#define CHUNK (64 * 1024)

static volatile sig_atomic_t is_cancelled;

int shard_count_processors(void)
{
#ifdef CPU_COUNT
    cpu_set_t allowed;

    if (sched_getaffinity(0, sizeof allowed, &allowed) == 0) {
        return CPU_COUNT(&allowed);
    }
#endif
    return (int)sysconf(_SC_NPROCESSORS_ONLN);
}

static void cancel(int signal)
{
    (void)signal;
    is_cancelled = true;
}

static _Noreturn void work(struct shard *shard, const struct testbed *model, int results)
{
    struct buffer out = {0};

    sigaction(SIGTERM, &(struct sigaction){.sa_handler = cancel}, NULL);
    dialogue_die_with_parent();
    shard->is_stopped = &is_cancelled;
    shard_work(shard, model, &out);
    _exit(is_cancelled || file_write(results, buffer_text(&out)) != 0 ? EXIT_FAILURE : EXIT_SUCCESS);
}

void shard_start(struct shard *shard, struct testbed *testbed)
{
    int ends[2] = {-1, -1};

    shard->pid = pipe2(ends, O_CLOEXEC) == 0 ? fork() : -1;
    if (shard->pid == 0) {
        close(ends[0]);
        work(shard, testbed, ends[1]);
    }
    if (shard->pid < 0) {
        error_set_errno(fatal_error_blame(&testbed->fatal_error, BLAME_MACHINE), ERROR_PROCESS, errno,
                        "the search cannot start a process");
        shard->pid = 0;
        close(ends[0]);
    }
    close(ends[1]);
    shard->results = ends[0];
}

/* Reads all that the process writes, and waits for its end. */
static void collect(struct shard *shard, struct buffer *out)
{
    for (ssize_t count; (count = read(shard->results, buffer_reserve(out, CHUNK), CHUNK)) != 0;) {
        if (count < 0 && errno != EINTR) {
            break;
        }
        out->length += count > 0 ? (size_t)count : 0;
    }
    close(shard->results);
    while (waitpid(shard->pid, NULL, 0) < 0 && errno == EINTR) {
    }
    shard->pid = 0;
}

void shard_finish(struct shard *shard, struct testbed *testbed, struct level_result levels[LEVELS_MAX])
{
    struct buffer out = {0};

    collect(shard, &out);
    if (!shard_read_report(buffer_text(&out), testbed, levels)) {
        error_set(fatal_error_blame(&testbed->fatal_error, BLAME_MACHINE), ERROR_PROCESS,
                  "a process of the search ended without a result; is the machine out of memory?");
    }
    buffer_free(&out);
}

void shard_cancel(struct shard *shard)
{
    struct buffer out = {0};

    if (shard->pid != 0) {
        kill(shard->pid, SIGTERM);
        collect(shard, &out);
    }
    buffer_free(&out);
}
