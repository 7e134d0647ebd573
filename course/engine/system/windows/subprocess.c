/* subprocess.h on Windows. */
#include "lab/base/subprocess.h"

#include "course/engine/system/windows/last_error.h"
#include "course/engine/system/windows/process.h"

#include <signal.h>

#define LOOK_EVERY_MS 20
#define PIPE_BYTES    (64 * 1024)

static HANDLE choose_stream(enum subprocess_stream stream, DWORD own, HANDLE pipe_input)
{
    switch (stream) {
    case STREAM_INHERITED:
        return GetStdHandle(own);
    case STREAM_TO_ERRORS:
        return GetStdHandle(STD_ERROR_HANDLE);
    case STREAM_CAPTURED:
        return pipe_input;
    default:
        return nullptr;
    }
}

/* Waits until the pipe has bytes. Returns false at the end of the pipe or of the program: a service that the
 * program has started may keep the pipe open. */
static bool await_bytes(HANDLE pipe_output, const struct process *process)
{
    DWORD available = 0;
    bool has_ended = false;

    while (PeekNamedPipe(pipe_output, nullptr, 0, nullptr, &available, nullptr) && available == 0 &&
           !has_ended) {
        has_ended = WaitForSingleObject(process->handle, LOOK_EVERY_MS) != WAIT_TIMEOUT;
    }
    return available > 0;
}

/* Reads even beyond the limit: a full pipe would block the program. */
static void capture(const struct subprocess *subprocess, HANDLE pipe_output, const struct process *process)
{
    size_t room = subprocess->captured_max > 0 ? subprocess->captured_max : SIZE_MAX;
    char bytes[4096];
    DWORD length;

    while (await_bytes(pipe_output, process) &&
           ReadFile(pipe_output, bytes, sizeof bytes, &length, nullptr)) {
        size_t taken = length < room ? length : room;
        buffer_add(subprocess->captured, bytes, taken);
        room -= taken;
    }
}

int subprocess_run(const struct subprocess *subprocess)
{
    HANDLE pipe_output, pipe_input;
    struct process process;

    if (!CreatePipe(&pipe_output, &pipe_input, nullptr, PIPE_BYTES)) {
        return -last_error_as_errno();
    }
    struct process_options options = {
        .command = subprocess->arguments,
        .environment = subprocess->environment,
        .folder = subprocess->folder,
        .streams = {GetStdHandle(STD_INPUT_HANDLE),
                    choose_stream(subprocess->output, STD_OUTPUT_HANDLE, pipe_input),
                    choose_stream(subprocess->errors, STD_ERROR_HANDLE, pipe_input)},
    };
    int reason = process_start(&process, &options);
    CloseHandle(pipe_input);
    if (reason == 0) {
        capture(subprocess, pipe_output, &process);
    }
    CloseHandle(pipe_output);
    if (reason != 0) {
        return -reason;
    }
    DWORD status = process_wait(&process);
    process_close(&process);
    bool has_crashed = status > INT_MAX; /* the status is the code of an exception */
    return has_crashed ? SUBPROCESS_SIGNALLED + SIGSEGV : (int)status;
}
