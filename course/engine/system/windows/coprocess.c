/* coprocess.h on Windows. Windows cannot poll a pipe. Instead, the lab begins a read or a write on each pipe
 * ("overlapped" I/O), and waits until one of them is complete. Only named pipes allow that. */
#include "lab/base/coprocess.h"

#include "common/memory.h"
#include "course/engine/system/windows/last_error.h"
#include "course/engine/system/windows/process.h"
#include "lab/base/arguments.h"

#include <stdlib.h>

#define CHUNK (64 * 1024)

/* Windows has no SIGTERM. This variable names a pipe instead, which a thread of the program's library reads.
 * The lab closes the pipe to interrupt the program. */
#define INTERRUPT_VARIABLE "ORDEM_INTERRUPT"

struct stream {
    HANDLE pipe; /* nullptr once it is closed */
    OVERLAPPED operation;
    bool is_pending;     /* the operation has begun, and its result is not yet taken */
    struct buffer bytes; /* the system uses them during the operation */
};

struct coprocess {
    struct process process;
    struct stream streams[PROCESS_STREAMS];
    HANDLE interrupt; /* nullptr once it is closed */
};

/* ---- one pipe ---- */

/* Stores the pipe's name. Returns nullptr if it fails. */
static HANDLE create_pipe(DWORD mode, char name[SHORT_STRING_MAX])
{
    static LONG count;

    string_format(name, "\\\\.\\pipe\\ordem-%lu-%ld", GetCurrentProcessId(), InterlockedIncrement(&count));
    HANDLE pipe = CreateNamedPipeA(name, mode | FILE_FLAG_FIRST_PIPE_INSTANCE, PIPE_REJECT_REMOTE_CLIENTS, 1,
                                   CHUNK, CHUNK, 0, nullptr);
    return pipe != INVALID_HANDLE_VALUE ? pipe : nullptr;
}

/* Returns the program's end of the pipe, which is an ordinary file; or nullptr. */
static HANDLE open_stream(struct stream *stream, bool is_input)
{
    DWORD direction = is_input ? PIPE_ACCESS_OUTBOUND : PIPE_ACCESS_INBOUND;
    DWORD access = is_input ? GENERIC_READ | FILE_WRITE_ATTRIBUTES : GENERIC_WRITE | FILE_READ_ATTRIBUTES;
    char name[SHORT_STRING_MAX];

    stream->operation.hEvent = CreateEventA(nullptr, TRUE, FALSE, nullptr);
    stream->pipe = create_pipe(direction | FILE_FLAG_OVERLAPPED, name);
    if (stream->pipe == nullptr) {
        return nullptr;
    }
    HANDLE end = CreateFileA(name, access, 0, nullptr, OPEN_EXISTING, 0, nullptr);
    return end != INVALID_HANDLE_VALUE ? end : nullptr;
}

static void close_if_open(HANDLE *handle)
{
    if (*handle != nullptr) {
        CloseHandle(*handle);
        *handle = nullptr;
    }
}

static void close_stream(struct stream *stream)
{
    DWORD count;

    if (stream->is_pending) {
        CancelIoEx(stream->pipe, &stream->operation);
        GetOverlappedResult(stream->pipe, &stream->operation, &count, TRUE);
        stream->is_pending = false;
    }
    close_if_open(&stream->pipe);
    close_if_open(&stream->operation.hEvent);
    buffer_free(&stream->bytes);
}

/* ---- starting ---- */

/* Fills `ends` with the program's ends of the pipes. Returns 0 or an errno. */
static int open_streams(struct coprocess *child, HANDLE ends[PROCESS_STREAMS])
{
    for (int i = 0; i < PROCESS_STREAMS; i++) {
        ends[i] = open_stream(&child->streams[i], i == PROCESS_INPUT);
        if (ends[i] == nullptr) {
            return last_error_as_errno();
        }
    }
    return 0;
}

static int start_process(struct coprocess *child, const struct dialogue_options *options,
                         const HANDLE ends[PROCESS_STREAMS])
{
    HANDLE errors = options->shows_errors ? GetStdHandle(STD_ERROR_HANDLE) : ends[PROCESS_ERRORS];
    struct arguments changes = {};
    char name[SHORT_STRING_MAX];

    child->interrupt = create_pipe(PIPE_ACCESS_OUTBOUND, name);
    if (child->interrupt == nullptr) {
        return last_error_as_errno();
    }
    arguments_add(&changes, LIST_OF("JAVA_TOOL_OPTIONS", STRING_OF(INTERRUPT_VARIABLE "=%s", name)));
    arguments_add(&changes, options->environment);
    struct process_options process = {options->command,
                                      changes.items,
                                      options->folder,
                                      {ends[PROCESS_INPUT], ends[PROCESS_OUTPUT], errors}};
    int reason = process_start(&child->process, &process);
    arguments_free(&changes);
    return reason;
}

/* Each program has a job, so `is_group` changes nothing. */
int coprocess_start(struct coprocess **started, const struct dialogue_options *options)
{
    struct coprocess *child = memory_new_zeroed(1, sizeof *child);
    HANDLE ends[PROCESS_STREAMS] = {};
    int reason = open_streams(child, ends);

    if (reason == 0) {
        reason = start_process(child, options, ends);
    }
    for (int i = 0; i < PROCESS_STREAMS; i++) {
        close_if_open(&ends[i]);
    }
    if (reason != 0) {
        coprocess_free(child);
        child = nullptr;
    }
    *started = child;
    return reason;
}

int coprocess_pid(const struct coprocess *child)
{
    return child->process.pid;
}

/* ---- the exchange ---- */

/* Input for a program that has closed its pipe is dropped. */
static void begin_write(struct stream *stream, struct buffer *input)
{
    if (stream->is_pending || input->length == 0) {
        return;
    }
    buffer_clear(&stream->bytes);
    buffer_add_text(&stream->bytes, buffer_text(input));
    buffer_clear(input);
    if (stream->pipe != nullptr &&
        !WriteFile(stream->pipe, stream->bytes.bytes, stream->bytes.length, nullptr, &stream->operation)) {
        stream->is_pending = GetLastError() == ERROR_IO_PENDING;
    }
}

/* A read that is complete at once also sets its event. */
static void begin_read(struct stream *stream)
{
    if (stream->is_pending || stream->pipe == nullptr) {
        return;
    }
    char *room = buffer_reserve(&stream->bytes, CHUNK);
    stream->is_pending = ReadFile(stream->pipe, room, CHUNK, nullptr, &stream->operation) ||
                         GetLastError() == ERROR_IO_PENDING;
    if (!stream->is_pending) {
        close_stream(stream);
    }
}

static void await_operation(const struct coprocess *child, int timeout_ms)
{
    HANDLE events[PROCESS_STREAMS];
    DWORD count = 0;

    for (int i = 0; i < PROCESS_STREAMS; i++) {
        if (child->streams[i].is_pending) {
            events[count++] = child->streams[i].operation.hEvent;
        }
    }
    if (count > 0) {
        WaitForMultipleObjects(count, events, FALSE, timeout_ms);
    } else {
        Sleep(timeout_ms);
    }
}

/* Returns the number of bytes if the operation is complete, and else 0. Closes the pipe at its end. */
static size_t take_result(struct stream *stream)
{
    DWORD count = 0;

    if (!stream->is_pending || !HasOverlappedIoCompleted(&stream->operation)) {
        return 0;
    }
    stream->is_pending = false;
    if (!GetOverlappedResult(stream->pipe, &stream->operation, &count, FALSE)) {
        close_stream(stream);
        return 0;
    }
    return count;
}

static void finish_read(struct stream *stream, struct buffer *into)
{
    size_t count = take_result(stream);

    buffer_add(into, stream->bytes.bytes, count);
}

void coprocess_exchange(struct coprocess *child, struct buffer *input, struct buffer *output,
                        struct buffer *errors, int timeout_ms)
{
    begin_write(&child->streams[PROCESS_INPUT], input);
    begin_read(&child->streams[PROCESS_OUTPUT]);
    begin_read(&child->streams[PROCESS_ERRORS]);
    await_operation(child, timeout_ms);
    take_result(&child->streams[PROCESS_INPUT]);
    finish_read(&child->streams[PROCESS_OUTPUT], output);
    finish_read(&child->streams[PROCESS_ERRORS], errors);
}

bool coprocess_has_closed_output(const struct coprocess *child)
{
    return child->streams[PROCESS_OUTPUT].pipe == nullptr;
}

int64_t coprocess_clock_ms(void)
{
    return (int64_t)GetTickCount64();
}

/* ---- ending ---- */

bool coprocess_has_ended(struct coprocess *child)
{
    return WaitForSingleObject(child->process.handle, 0) == WAIT_OBJECT_0;
}

void coprocess_interrupt(struct coprocess *child)
{
    close_if_open(&child->interrupt);
}

struct coprocess_end coprocess_kill(struct coprocess *child)
{
    process_kill(&child->process);
    return (struct coprocess_end){.exit_status = (int)process_wait(&child->process)};
}

void coprocess_free(struct coprocess *child)
{
    if (child->process.pid != 0) {
        process_close(&child->process);
    }
    for (int i = 0; i < PROCESS_STREAMS; i++) {
        close_stream(&child->streams[i]);
    }
    close_if_open(&child->interrupt);
    free(child);
}
