/* Reports a solution's errors with their line: a crash, an endless loop, a wrong use of the library, or a
 * call that would keep the lab from repeating a run. The line comes from the stack, through binutils'
 * addr2line. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include "ordem.h"
#include "ordem_inside.h"

#include <execinfo.h>
#include <link.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

enum { MOST_FRAMES = 24, TEXT_SIZE = 512, SIGNAL_STACK_SIZE = 1 << 18 };

extern char __executable_start[], __etext[]; /* from the linker: the bounds of the program's code */

static _Thread_local void *interrupted_at; /* the instruction at which the last signal came */

/* The program's own addresses on the stack, innermost first, as addr2line wants them. */
struct stack {
    char addresses[MOST_FRAMES][20];
    int count;
};

/* Takes the load address of the first object, which is the program. */
static int take_load_address(struct dl_phdr_info *object, size_t size, void *address)
{
    (void)size;
    *(size_t *)address = object->dlpi_addr;
    return 1;
}

static struct stack current_stack(void)
{
    void *frames[MOST_FRAMES];
    int count = backtrace(frames, MOST_FRAMES);
    size_t load_address = 0;
    dl_iterate_phdr(take_load_address, &load_address);

    struct stack stack = {0};
    for (int i = 0; i < count; i++) {
        size_t address = (size_t)frames[i];
        if (address < (size_t)__executable_start || address >= (size_t)__etext) {
            continue;
        }
        /* A return address is behind its call, but a signal's address is at its instruction. */
        bool is_interrupted = frames[i] == interrupted_at;
        snprintf(stack.addresses[stack.count++], sizeof *stack.addresses, "%zx",
                 address - load_address - (is_interrupted ? 0 : 1));
    }
    return stack;
}

/* Starts addr2line, and returns its output; NULL if it is not installed. */
static FILE *start_addr2line(struct stack *stack, pid_t *child)
{
    char program[32];
    snprintf(program, sizeof program, "/proc/%d/exe", (int)syscall(SYS_getpid)); /* getpid is replaced */
    char *arguments[4 + MOST_FRAMES + 1] = {"addr2line", "--inlines", "--exe", program};
    for (int i = 0; i < stack->count; i++) {
        arguments[4 + i] = stack->addresses[i];
    }
    int ends[2];
    if (pipe(ends) != 0) {
        return NULL;
    }
    posix_spawn_file_actions_t redirect;
    posix_spawn_file_actions_init(&redirect);
    posix_spawn_file_actions_adddup2(&redirect, ends[1], STDOUT_FILENO);
    bool has_started = posix_spawnp(child, arguments[0], &redirect, NULL, arguments, environ) == 0;
    posix_spawn_file_actions_destroy(&redirect);
    close(ends[1]);
    if (!has_started) {
        close(ends[0]);
        return NULL;
    }
    return fdopen(ends[0], "r");
}

/* Writes the first line that is neither the library's nor a system header's, as "raft.c:12". */
static void find_place(struct stack *stack, char *place)
{
    place[0] = '\0';
    pid_t child;
    FILE *lines = stack->count > 0 ? start_addr2line(stack, &child) : NULL;
    if (!lines) {
        return;
    }
    for (char line[TEXT_SIZE]; fgets(line, sizeof line, lines);) {
        const char *name = strrchr(line, '/') ? strrchr(line, '/') + 1 : line;
        bool is_library = strncmp(name, "ordem.", 6) == 0 || strncmp(name, "ordem_", 6) == 0;
        bool is_foreign = is_library || strchr(name, '?') || strncmp(line, "/usr/include/", 13) == 0;
        if (!place[0] && !is_foreign) {
            const char *colon = strrchr(name, ':');
            int length = colon ? colon + 1 + strspn(colon + 1, "0123456789") - name : 0;
            snprintf(place, TEXT_SIZE, "%.*s", length, name);
        }
    }
    fclose(lines);
    waitpid(child, NULL, 0);
}

/* The lab repeats a call many times, and addr2line is slow, so the places are cached. */
const char *ordem_where(void)
{
    static _Thread_local struct known_place {
        struct stack stack;
        char place[TEXT_SIZE];
        struct known_place *next;
    } *places;
    struct stack stack = current_stack();
    struct known_place *known = places;
    while (known && memcmp(&stack, &known->stack, sizeof stack) != 0) {
        known = known->next;
    }
    if (!known) {
        known = mmap(NULL, sizeof *known, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
        if (known == MAP_FAILED) { /* not malloc, which the solution may have damaged */
            return "\"\"";
        }
        *known = (struct known_place){.stack = stack, .next = places};
        find_place(&stack, known->place);
        places = known;
    }
    return quoted(known->place);
}

void ordem_fail(const char *english, const char *portuguese, ...)
{
    char texts[2][TEXT_SIZE];
    for (int i = 0; i < 2; i++) {
        va_list arguments;
        va_start(arguments, portuguese);
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral" /* the Portuguese format takes the same arguments */
        vsnprintf(texts[i], TEXT_SIZE, i == 0 ? english : portuguese, arguments);
#pragma GCC diagnostic pop
        va_end(arguments);
    }
    ordem_end_step(json("['error',%s,%s,%s]", quoted(texts[0]), ordem_where(), quoted(texts[1])));
}

void ordem_forbid(const char *reason)
{
    ordem_end_step(json("['forbidden','%s',%s]", reason, ordem_where()));
}

static void on_signal(int signal)
{
    /* The frames are this handler, the kernel's return from it, and the interrupted instruction. */
    void *frames[3] = {0};
    backtrace(frames, 3);
    interrupted_at = frames[2];
    switch (signal) {
    case SIGTERM: /* the lab has waited too long */
        ordem_end_host(json("['stuck',%s]", ordem_where()));
    case SIGFPE:
        ordem_fail("division by zero", "divisão por zero");
    case SIGTRAP: /* arm64 divides by zero without a fault, so the lab lets the compiler add a trap */
        ordem_fail("division by zero, or another trap", "divisão por zero, ou outro trap");
    case SIGABRT:
        ordem_fail("the program aborts: a failed assert, or damaged memory",
                   "o programa abortou: um assert falhou, ou a memória foi corrompida");
    default:
        ordem_fail("invalid memory access: a null pointer, an index out of range, or an endless recursion",
                   "acesso inválido à memória: ponteiro nulo, índice fora dos limites ou recursão infinita");
    }
}

void ordem_catch_errors(void)
{
    void *frame;
    backtrace(&frame, 1); /* its first call loads a library, which a signal handler must not do */

    /* The handler has a stack of its own, for an endless recursion. It never returns, so it must not block.
     */
    static _Thread_local char signal_stack[SIGNAL_STACK_SIZE];
    sigaltstack(&(stack_t){.ss_sp = signal_stack, .ss_size = sizeof signal_stack}, NULL);
    struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_ONSTACK | SA_NODEFER};
    const int signals[] = {SIGSEGV, SIGBUS, SIGILL, SIGTRAP, SIGFPE, SIGABRT, SIGTERM};
    for (size_t i = 0; i < sizeof signals / sizeof *signals; i++) {
        sigaction(signals[i], &action, NULL);
    }
}
