#include "lab/base/subprocess.h"

#include "common/memory.h"
#include "lab/base/pipe.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#ifdef __APPLE__
extern char **environ;
#endif

/* ---- the environment ---- */

/* True if one of the changes sets or removes this "NAME=value". */
static bool is_changed(const char *variable, const char *const *changes)
{
    size_t length = strcspn(variable, "=");

    for (; changes != nullptr && *changes != nullptr; changes++) {
        if (strcspn(*changes, "=") == length && strncmp(*changes, variable, length) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns the variables of the program, with nullptr at the end. The caller frees only the array. */
static char **list_variables(const char *const *changes)
{
    char **variables = nullptr;
    size_t count = 0;
    size_t capacity = 0;

    for (char **inherited = environ; *inherited != nullptr; inherited++) {
        if (!is_changed(*inherited, changes)) {
            *memory_add(variables, count, capacity) = *inherited;
        }
    }
    for (; changes != nullptr && *changes != nullptr; changes++) {
        if (strchr(*changes, '=') != nullptr) {
            *memory_add(variables, count, capacity) = (char *)*changes;
        }
    }
    *memory_add(variables, count, capacity) = nullptr;
    return variables;
}

/* ---- the program ---- */

static void redirect(posix_spawn_file_actions_t *actions, int descriptor, enum subprocess_stream stream,
                     int pipe_input)
{
    switch (stream) {
    case STREAM_INHERITED:
        break;
    case STREAM_TO_ERRORS:
        posix_spawn_file_actions_adddup2(actions, STDERR_FILENO, descriptor);
        break;
    case STREAM_DISCARDED:
        posix_spawn_file_actions_addopen(actions, descriptor, "/dev/null", O_WRONLY, 0);
        break;
    case STREAM_CAPTURED:
        posix_spawn_file_actions_adddup2(actions, pipe_input, descriptor);
        break;
    }
}

/* Returns 0 or an errno. */
static int start(const struct subprocess *subprocess, int pipe_input, pid_t *child)
{
    char *const *arguments = (char *const *)subprocess->arguments;
    char **variables = list_variables(subprocess->environment);
    posix_spawn_file_actions_t actions;

    posix_spawn_file_actions_init(&actions);
    redirect(&actions, STDOUT_FILENO, subprocess->output, pipe_input);
    redirect(&actions, STDERR_FILENO, subprocess->errors, pipe_input);
    if (subprocess->folder != nullptr) {
        posix_spawn_file_actions_addchdir_np(&actions, subprocess->folder);
    }
    int reason = posix_spawnp(child, arguments[0], &actions, nullptr, arguments, variables);
    posix_spawn_file_actions_destroy(&actions);
    free(variables);
    return reason;
}

/* Reads the pipe to its end, even beyond the limit: a full pipe would block the program. */
static void capture(const struct subprocess *subprocess, int pipe_output)
{
    size_t room = subprocess->captured_max > 0 ? subprocess->captured_max : SIZE_MAX;
    char bytes[4096];
    ssize_t length;

    while ((length = read(pipe_output, bytes, sizeof bytes)) != 0) {
        if (length < 0 && errno == EINTR) {
            continue;
        }
        if (length < 0) {
            return;
        }
        size_t taken = (size_t)length < room ? (size_t)length : room;
        buffer_add(subprocess->captured, bytes, taken);
        room -= taken;
    }
}

static int wait_for(pid_t child)
{
    int status = 0;

    while (waitpid(child, &status, 0) < 0) {
        if (errno != EINTR) {
            return -errno;
        }
    }
    return WIFEXITED(status) ? WEXITSTATUS(status) : SUBPROCESS_SIGNALLED + WTERMSIG(status);
}

int subprocess_run(const struct subprocess *subprocess)
{
    bool captures = subprocess->output == STREAM_CAPTURED || subprocess->errors == STREAM_CAPTURED;
    int ends[2];
    pid_t child;

    assert(!captures || subprocess->captured != nullptr);
    int reason = pipe_open(ends);
    if (reason != 0) {
        return -reason;
    }
    reason = start(subprocess, ends[1], &child);
    close(ends[1]);
    if (reason == 0 && captures) {
        capture(subprocess, ends[0]);
    }
    close(ends[0]);
    if (reason != 0) {
        return -reason;
    }
    return wait_for(child);
}
