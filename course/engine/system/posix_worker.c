/* A worker is a child process, which writes its result into a pipe. */
#include "common/system/file.h"
#include "course/engine/system/worker.h"
#include "lab/base/coprocess.h"
#include "lab/base/pipe.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#define CHUNK (64 * 1024)

static volatile sig_atomic_t is_cancelled;

static void cancel(int)
{
    is_cancelled = true;
}

[[noreturn]] static void work(worker_task *task, void *context, int results)
{
    struct buffer out = {};

    sigaction(SIGTERM, &(struct sigaction){.sa_handler = cancel}, nullptr);
    coprocess_die_with_parent();
    task(context, &is_cancelled, &out);
    _exit(is_cancelled || file_write(results, buffer_text(&out)) != 0 ? EXIT_FAILURE : EXIT_SUCCESS);
}

int worker_start(struct worker *worker, worker_task *task, void *context)
{
    int ends[2];
    int number = pipe_open(ends);

    if (number != 0) {
        return number;
    }
    pid_t pid = fork();
    number = errno;
    if (pid == 0) {
        close(ends[0]);
        work(task, context, ends[1]);
    }
    close(ends[1]);
    if (pid < 0) {
        close(ends[0]);
        return number;
    }
    *worker = (struct worker){pid, ends[0]};
    return 0;
}

void worker_finish(struct worker *worker, struct buffer *out)
{
    for (ssize_t count; (count = read(worker->results, buffer_reserve(out, CHUNK), CHUNK)) != 0;) {
        if (count < 0 && errno != EINTR) {
            break;
        }
        out->length += count > 0 ? (size_t)count : 0;
    }
    close(worker->results);
    while (waitpid(worker->id, nullptr, 0) < 0 && errno == EINTR) {
    }
    worker->id = 0;
}

void worker_cancel(struct worker *worker)
{
    struct buffer out = {};

    if (worker->id != 0) {
        kill(worker->id, SIGTERM);
        worker_finish(worker, &out);
    }
    buffer_free(&out);
}
