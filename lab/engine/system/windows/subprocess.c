/* subprocess.h on Windows. */
#include "common/subprocess.h"

#include "lab/engine/system/windows/last_error.h"
#include "lab/engine/system/windows/process.h"

#include <signal.h>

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
        return NULL;
    }
}

/* Reads the pipe to its end, even beyond the limit: a full pipe would block the program. */
static void capture(const struct subprocess *subprocess, HANDLE pipe_output)
{
    size_t room = subprocess->captured_max > 0 ? subprocess->captured_max : SIZE_MAX;
    char bytes[4096];

    for (DWORD length; ReadFile(pipe_output, bytes, sizeof bytes, &length, NULL);) {
        size_t taken = length < room ? length : room;
        buffer_add(subprocess->captured, bytes, taken);
        room -= taken;
    }
}

int subprocess_run(const struct subprocess *subprocess)
{
    HANDLE pipe_output, pipe_input;
    struct process process;

    if (!CreatePipe(&pipe_output, &pipe_input, NULL, 0)) {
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
    capture(subprocess, pipe_output); /* it returns at once if no program has the pipe */
    CloseHandle(pipe_output);
    if (reason != 0) {
        return -reason;
    }
    DWORD status = process_wait(&process);
    process_close(&process);
    bool has_crashed = status > INT_MAX; /* the status is the code of an exception */
    return has_crashed ? SUBPROCESS_SIGNALLED + SIGSEGV : (int)status;
}
