#include "lab/try/harness/crash_report.h"

#include "common/base/text.h"
#include "common/base/words.h"
#include "lab/plan/rule_failure.h"

#include <errno.h>
#include <execinfo.h>
#include <fcntl.h>
#include <link.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#define FRAMES_MAX      24
#define HANDLER_FRAMES  2 /* the first frames belong to the handler and to the signal's return */
#define ADDR2LINE_WORDS 4 /* its arguments before the addresses */
#define SIGNAL_STACK    (256 * 1024)

int crash_report_frames = CRASH_REPORT_FRAMES;
bool crash_report_omits_main;

static int find_load_address(struct dl_phdr_info *program, size_t size, void *address)
{
    (void)size;
    *(uintptr_t *)address = program->dlpi_addr;
    return 1;
}

/* A frame holds a return address, which may belong to the line after the call. Only the frame after a
 * signal's return holds the interrupted instruction. A handler can raise a second signal, so the stack can
 * have several such frames. */
static uintptr_t instruction_of(void *const *frames, int i)
{
    const void *signal_return = frames[HANDLER_FRAMES - 1];
    bool was_interrupted = frames[i - 1] == signal_return;

    return (uintptr_t)frames[i] - (was_interrupted ? 0 : 1);
}

/* Starts addr2line for the frames after the handler's, and returns its output, or NULL. It cannot use
 * subprocess.h, because that allocates on the simulated heap, which the rule may have filled or damaged. */
static FILE *start_addr2line(void *const *frames, int count, pid_t *child)
{
    char *arguments[ADDR2LINE_WORDS + FRAMES_MAX + 1] = {"addr2line", "-fis", "-e", program_invocation_name};
    char addresses[FRAMES_MAX][sizeof "0123456789abcdef"];
    posix_spawn_file_actions_t streams;
    uintptr_t base = 0;
    int ends[2];

    dl_iterate_phdr(find_load_address, &base);
    for (int i = 0; i < count - HANDLER_FRAMES; i++) {
        uintptr_t address = instruction_of(frames, HANDLER_FRAMES + i) - base;
        snprintf(addresses[i], sizeof addresses[i], "%llx", (unsigned long long)address);
        arguments[ADDR2LINE_WORDS + i] = addresses[i];
    }
    if (count <= HANDLER_FRAMES || pipe2(ends, O_CLOEXEC) != 0) {
        return NULL;
    }
    posix_spawn_file_actions_init(&streams);
    posix_spawn_file_actions_adddup2(&streams, ends[1], STDOUT_FILENO);
    posix_spawn_file_actions_addopen(&streams, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
    int number = posix_spawnp(child, arguments[0], &streams, NULL, arguments, environ);
    posix_spawn_file_actions_destroy(&streams);
    close(ends[1]);
    if (number != 0) {
        return NULL;
    }
    return fdopen(ends[0], "r");
}

/* As rule_failure_record, which would use the heap. */
static void record_line(const char *file, long line)
{
    const char *path = secure_getenv(RULE_FAILURE_VARIABLE);
    int events = path != NULL ? open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666) : -1;

    if (events >= 0) {
        dprintf(events, "{\"at\":\"%s:%ld\"}\n", file, line);
        close(events);
    }
}

/* Prints the first frames that are in the rule's file. addr2line writes two lines for each frame: the
 * function, and FILE:LINE. */
static void print_frames(FILE *lines)
{
    const char *file = basename(crash_report_file);
    char function[256];
    char place[256];
    int shown = 0;

    while (shown < crash_report_frames && fscanf(lines, " %255[^\n] %255[^\n]", function, place) == 2) {
        char *colon = strrchr(place, ':');
        bool is_omitted = crash_report_omits_main && strcmp(function, "main") == 0;
        if (!is_omitted && colon == place + strlen(file) && strncmp(place, file, strlen(file)) == 0) {
            long line = strtol(colon + 1, NULL, 10);
            fprintf(stderr, "%s:%ld: %s()\n", file, line, function);
            record_line(file, line);
            shown++;
        }
    }
}

/* It is not async-signal-safe, but the process ends anyway. */
static void on_crash(int number)
{
    void *frames[FRAMES_MAX];
    int count = crash_report_frames > 0 ? backtrace(frames, FRAMES_MAX) : 0;
    pid_t child;
    FILE *lines = start_addr2line(frames, count, &child);

    if (lines != NULL) {
        print_frames(lines);
        fclose(lines);
        waitpid(child, NULL, 0);
    }
    raise(number);
}

__attribute__((constructor)) static void catch_crashes(void)
{
    static const int signals[] = {SIGSEGV, SIGBUS,    SIGFPE,  SIGILL, SIGTRAP,
                                  SIGABRT, SIGVTALRM, SIGPROF, SIGALRM};
    struct sigaction action = {.sa_handler = on_crash, .sa_flags = SA_ONSTACK | SA_RESETHAND};
    void *frame;

    backtrace(&frame, 1); /* loads the unwinder while the heap is intact */
    /* In a simulation, memory from malloc lasts for one run only. */
    void *stack = mmap(NULL, SIGNAL_STACK, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    sigaltstack(&(stack_t){.ss_sp = stack, .ss_size = SIGNAL_STACK}, NULL);
    /* The alarm of a short program that is asked to stop would end it before the report is printed. */
    sigemptyset(&action.sa_mask);
    sigaddset(&action.sa_mask, SIGALRM);
    for (size_t i = 0; i < COUNT_OF(signals); i++) {
        sigaction(signals[i], &action, NULL);
    }
}

#pragma GCC diagnostic ignored "-Wmissing-prototypes" /* the compiler generates the calls */
void __ubsan_handle_out_of_bounds(void *array, void *index)
{
    (void)array;
    (void)index;
    fputs(_("An index is outside its array.\n"), stderr);
    abort();
}

/* Ends the program as x86 does, on a processor that would go on with the result 0. */
void __ubsan_handle_divrem_overflow(void *place, void *dividend, void *divisor)
{
    (void)place;
    (void)dividend;
    (void)divisor;
    raise(SIGFPE);
}
