#include "course/engine/system/windows/process.h"

#include "common/base/buffer.h"
#include "common/memory.h"
#include "course/engine/system/windows/commands.h"
#include "course/engine/system/windows/last_error.h"

#include <errno.h>
#include <stdlib.h>

/* Converts the buffer and a final NUL to UTF-16, and frees it. The caller frees the result. */
static wchar_t *widen(struct buffer *text)
{
    int length = (int)text->length + 1;
    wchar_t *wide = memory_new_zeroed(length, sizeof *wide);

    MultiByteToWideChar(CP_ACP, 0, buffer_string(text), length, wide, length);
    buffer_free(text);
    return wide;
}

/* ---- the command line and the environment ---- */

static wchar_t *native_path(const char *path)
{
    struct buffer native = {};

    for (const char *at = path; *at != '\0'; at++) {
        buffer_add_char(&native, *at == '/' ? '\\' : *at);
    }
    return widen(&native);
}

/* A program gets one line, and splits it itself. Backslashes are special only before a quote. */
static void add_argument(struct buffer *line, const char *argument)
{
    size_t backslashes = 0;

    buffer_add_char(line, '"');
    for (const char *at = argument;; at++) {
        if (*at == '"' || *at == '\0') {
            size_t escapes = backslashes + (*at == '"');
            memset(buffer_reserve(line, escapes), '\\', escapes);
            line->length += escapes;
        }
        if (*at == '\0') {
            break;
        }
        buffer_add_char(line, *at);
        backslashes = *at == '\\' ? backslashes + 1 : 0;
    }
    buffer_add_char(line, '"');
}

static wchar_t *command_line(const char *program, const char *const *arguments)
{
    struct buffer line = {};

    add_argument(&line, program);
    for (char *at = buffer_string(&line); (at = strchr(at, '/')) != nullptr;) {
        *at = '\\';
    }
    for (; *arguments != nullptr; arguments++) {
        buffer_add_char(&line, ' ');
        add_argument(&line, *arguments);
    }
    return widen(&line);
}

/* True if one of the changes sets or removes this "NAME=value". Windows ignores the case of names. */
static bool is_changed(const char *variable, const char *const *changes)
{
    size_t length = strcspn(variable, "=");

    for (; changes != nullptr && *changes != nullptr; changes++) {
        if (strcspn(*changes, "=") == length && _strnicmp(*changes, variable, length) == 0) {
            return true;
        }
    }
    return false;
}

/* Each variable ends with a NUL, and another NUL ends the block. */
static wchar_t *environment_block(const char *const *changes)
{
    struct buffer block = {};

    for (char **inherited = _environ; *inherited != nullptr; inherited++) {
        if (!is_changed(*inherited, changes)) {
            buffer_add(&block, *inherited, strlen(*inherited) + 1);
        }
    }
    for (; changes != nullptr && *changes != nullptr; changes++) {
        if (strchr(*changes, '=') != nullptr) {
            buffer_add(&block, *changes, strlen(*changes) + 1);
        }
    }
    return widen(&block);
}

/* ---- the streams ---- */

/* A stream that is missing or closed becomes the device NUL. */
static HANDLE inheritable_copy(HANDLE stream)
{
    SECURITY_ATTRIBUTES inheritable = {sizeof inheritable, nullptr, TRUE};
    HANDLE self = GetCurrentProcess();
    HANDLE copy;

    bool is_open = stream != nullptr && stream != INVALID_HANDLE_VALUE;
    if (is_open && DuplicateHandle(self, stream, self, &copy, 0, TRUE, DUPLICATE_SAME_ACCESS)) {
        return copy;
    }
    return CreateFileA("NUL", GENERIC_READ | GENERIC_WRITE, FILE_SHARE_READ | FILE_SHARE_WRITE, &inheritable,
                       OPEN_EXISTING, 0, nullptr);
}

/* Without this list, a program would also inherit the pipes that another thread is passing on. */
static LPPROC_THREAD_ATTRIBUTE_LIST inherit_only(HANDLE streams[PROCESS_STREAMS])
{
    SIZE_T size = 0;

    InitializeProcThreadAttributeList(nullptr, 1, 0, &size);
    LPPROC_THREAD_ATTRIBUTE_LIST list = memory_new(size);
    InitializeProcThreadAttributeList(list, 1, 0, &size);
    UpdateProcThreadAttribute(list, 0, PROC_THREAD_ATTRIBUTE_HANDLE_LIST, streams,
                              PROCESS_STREAMS * sizeof(HANDLE), nullptr, nullptr);
    return list;
}

/* ---- the process ---- */

/* Returns 0 or an errno. */
static int create_suspended(const char *program, const struct process_options *options,
                            PROCESS_INFORMATION *created)
{
    HANDLE streams[PROCESS_STREAMS];

    for (int i = 0; i < PROCESS_STREAMS; i++) {
        streams[i] = inheritable_copy(options->streams[i]);
    }
    STARTUPINFOEXW startup = {{.cb = sizeof startup,
                               .dwFlags = STARTF_USESTDHANDLES,
                               .hStdInput = streams[PROCESS_INPUT],
                               .hStdOutput = streams[PROCESS_OUTPUT],
                               .hStdError = streams[PROCESS_ERRORS]},
                              inherit_only(streams)};
    DWORD flags = CREATE_SUSPENDED | CREATE_UNICODE_ENVIRONMENT | EXTENDED_STARTUPINFO_PRESENT;
    wchar_t *line = command_line(program, options->command + 1);
    wchar_t *variables = environment_block(options->environment);
    wchar_t *folder = options->folder != nullptr ? native_path(options->folder) : nullptr;

    bool is_created = CreateProcessW(nullptr, line, nullptr, nullptr, TRUE, flags, variables, folder,
                                     &startup.StartupInfo, created);
    int reason = is_created ? 0 : last_error_as_errno();
    free(line);
    free(variables);
    free(folder);
    DeleteProcThreadAttributeList(startup.lpAttributeList);
    free(startup.lpAttributeList);
    for (int i = 0; i < PROCESS_STREAMS; i++) {
        CloseHandle(streams[i]);
    }
    return reason;
}

/* The program enters its job before it runs, so that none of its children escapes. */
int process_start(struct process *process, const struct process_options *options)
{
    JOBOBJECT_EXTENDED_LIMIT_INFORMATION limits = {};
    PROCESS_INFORMATION created;
    char program[PATH_MAX];

    if (!command_find(options->command[0], options->folder, program)) {
        return ENOENT;
    }
    int reason = create_suspended(program, options, &created);
    if (reason != 0) {
        return reason;
    }
    *process =
        (struct process){created.hProcess, CreateJobObjectA(nullptr, nullptr), (int)created.dwProcessId};
    limits.BasicLimitInformation.LimitFlags =
        JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE | JOB_OBJECT_LIMIT_DIE_ON_UNHANDLED_EXCEPTION;
    SetInformationJobObject(process->job, JobObjectExtendedLimitInformation, &limits, sizeof limits);
    AssignProcessToJobObject(process->job, process->handle);
    ResumeThread(created.hThread);
    CloseHandle(created.hThread);
    return 0;
}

DWORD process_wait(const struct process *process)
{
    DWORD status = EXIT_FAILURE;

    WaitForSingleObject(process->handle, INFINITE);
    GetExitCodeProcess(process->handle, &status);
    return status;
}

void process_kill(const struct process *process)
{
    TerminateJobObject(process->job, EXIT_FAILURE);
    TerminateProcess(process->handle, EXIT_FAILURE); /* in case it could not enter the job */
    process_wait(process);
}

void process_close(struct process *process)
{
    process_kill(process);
    CloseHandle(process->handle);
    CloseHandle(process->job);
    *process = (struct process){};
}
