/* Implements checks.h. Compiled once for each part, which PART names. Paxos, the chat and the short
 * programs compile it without PART, and get only the report of crashes. */
#include "lab/sim/harness/checks.h"

#include "common/base/text.h"
#include "common/base/words.h"
#ifdef PART
#include "lab/plan/abilities.h"
#include "order.h"
#endif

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
#define FRAMES_SHOWN    3
#define HANDLER_FRAMES  2 /* the first frames belong to the handler and to the signal's return */
#define ADDR2LINE_WORDS 4 /* its arguments before the addresses */
#define SIGNAL_STACK    (256 * 1024)

#pragma GCC diagnostic ignored "-Wmissing-prototypes" /* the linker and the compiler generate the calls */

bool checks_name_lines = true;

extern char rule_data[], rule_data_end[], rule_bss[], rule_bss_end[];

/* In a simulation, memory from malloc lasts for one run only. */
static void *allocate_for_ever(size_t size)
{
    return mmap(NULL, size + 1, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
}

/* ---- the line of a crash ---- */

static int find_load_address(struct dl_phdr_info *program, size_t size, void *address)
{
    (void)size;
    *(uintptr_t *)address = program->dlpi_addr;
    return 1;
}

/* Starts addr2line for these addresses of the stack, and returns its output, or NULL. It cannot use
 * subprocess.h, because that allocates on the simulated heap, which the rule may have filled or damaged. */
static FILE *start_addr2line(void *const *frames, int count, pid_t *child)
{
    char *arguments[ADDR2LINE_WORDS + FRAMES_MAX + 1] = {"addr2line", "-fis", "-e", program_invocation_name};
    char addresses[FRAMES_MAX][sizeof "0123456789abcdef"];
    posix_spawn_file_actions_t streams;
    uintptr_t base = 0;
    int ends[2];

    dl_iterate_phdr(find_load_address, &base);
    for (int i = 0; i < count; i++) {
        /* All frames but the first are return addresses, which may belong to the line after the call. */
        uintptr_t address = (uintptr_t)frames[i] - base - (i > 0 ? 1 : 0);
        snprintf(addresses[i], sizeof addresses[i], "%llx", (unsigned long long)address);
        arguments[ADDR2LINE_WORDS + i] = addresses[i];
    }
    if (count <= 0 || pipe2(ends, O_CLOEXEC) != 0) {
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

/* Prints the first frames that are in the rule's file. addr2line writes two lines for each frame: the
 * function, and FILE:LINE. */
static void print_frames(FILE *lines)
{
    const char *file = basename(checks_rule_file);
    char function[256];
    char place[256];
    int shown = 0;

    while (shown < FRAMES_SHOWN && fscanf(lines, " %255[^\n] %255[^\n]", function, place) == 2) {
        char *colon = strrchr(place, ':');
        if (colon == place + strlen(file) && strncmp(place, file, strlen(file)) == 0) {
            fprintf(stderr, "%s:%ld: %s()\n", file, strtol(colon + 1, NULL, 10), function);
            shown++;
        }
    }
}

/* It is not async-signal-safe, but the process ends anyway. */
static void on_crash(int number)
{
    void *frames[FRAMES_MAX];
    int count = checks_name_lines ? backtrace(frames, FRAMES_MAX) : 0;
    pid_t child;
    FILE *lines = start_addr2line(frames + HANDLER_FRAMES, count - HANDLER_FRAMES, &child);

    if (lines != NULL) {
        print_frames(lines);
        fclose(lines);
        waitpid(child, NULL, 0);
    }
    raise(number);
}

__attribute__((constructor)) static void catch_crashes(void)
{
    static const int signals[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGABRT, SIGVTALRM, SIGPROF};
    const struct sigaction action = {.sa_handler = on_crash, .sa_flags = SA_ONSTACK | SA_RESETHAND};
    void *frame;

    backtrace(&frame, 1); /* loads the unwinder while the heap is intact */
    sigaltstack(&(stack_t){.ss_sp = allocate_for_ever(SIGNAL_STACK), .ss_size = SIGNAL_STACK}, NULL);
    for (size_t i = 0; i < COUNT_OF(signals); i++) {
        sigaction(signals[i], &action, NULL);
    }
}

void __ubsan_handle_out_of_bounds(void *array, void *index)
{
    (void)array;
    (void)index;
    fputs(_("An index is outside its array.\n"), stderr);
    abort();
}

#ifdef PART

/* ---- repeatable runs ---- */

void checks_reset_statics(void)
{
    static void *saved; /* may itself be among the variables that are reset */
    size_t size = (uintptr_t)rule_data_end - (uintptr_t)rule_data;
    void *initial = saved;

    if (initial == NULL) {
        initial = allocate_for_ever(size);
        memcpy(initial, rule_data, size);
    }
    memcpy(rule_data, initial, size);
    memset(rule_bss, 0, (uintptr_t)rule_bss_end - (uintptr_t)rule_bss);
    *(void *volatile *)&saved = initial;
}

/* A rule that fails once in a million calls would otherwise pass or fail by luck. */
_Noreturn void __wrap_rand(void)
{
    fputs(_("Random numbers are not allowed: the rule does not do the same twice.\n"), stderr);
    abort();
}

__attribute__((noreturn, alias("__wrap_rand"))) void __wrap_random(void), __wrap_drand48(void),
    __wrap_lrand48(void);

/* A rule that reads the clock gets a constant, so that its grade depends only on the seed. */
time_t __wrap_time(time_t *out)
{
    if (out != NULL) {
        *out = 0;
    }
    return 0;
}

/* ---- references ---- */

/* The message that the node passes to the rule in the current call. */
static struct loan {
    const struct message *message;
    unsigned references; /* the node's references to it */
    const struct actions *out;
} loan;

/* Replaces invariant_fail in a rule: see checks.h. */
void checks_ignore_invariant(const char *file, int line, const char *condition)
{
    (void)file;
    (void)line;
    (void)condition;
}

/* Replaces message_unref in the rule. Without this check, a wrong call would crash the node later, far from
 * its line. */
void checks_message_unref(struct message *message)
{
    if (message == NULL) {
        return;
    }
    unsigned foreign = message == loan.message ? loan.references : 0;
    for (size_t i = 0; loan.out != NULL && i < loan.out->count; i++) {
        foreign += loan.out->items[i].message == message;
    }
    bool is_freed = message->references == CHECKS_FREED * 0x01010101U;
    if (is_freed || message->references <= foreign) {
        fputs(_("message_unref without a reference: call message_ref to keep a message.\n"), stderr);
        abort();
    }
    message_unref(message);
}

/* ---- the linker redirects the node's calls of the rule to these functions ---- */

__typeof__(order_submit) __real_order_submit, __real_order_receive;

void __wrap_order_submit(struct order *order, struct message *command, struct actions *out)
{
    checks_called |= 1U << RULE_SUBMIT;
    loan = (struct loan){command, command->references, out};
    __real_order_submit(order, command, out);
    loan = (struct loan){0};
}

void __wrap_order_receive(struct order *order, struct message *message, struct actions *out)
{
    checks_called |= 1U << RULE_RECEIVE;
    loan = (struct loan){message, message->references, out};
    __real_order_receive(order, message, out);
    loan = (struct loan){0};
}

#if PART_HAS(NUMBERS)
__typeof__(order_give_up) __real_order_give_up;

void __wrap_order_give_up(struct order *order, struct actions *out)
{
    checks_called |= 1U << RULE_GIVE_UP;
    __real_order_give_up(order, out);
}
#endif

#if PART_HAS(SEQUENCER)
__typeof__(order_hear) __real_order_hear;
__typeof__(order_install) __real_order_install;

void __wrap_order_hear(struct order *order, int64_t seq)
{
    checks_called |= 1U << RULE_HEAR;
    __real_order_hear(order, seq);
}

bool __wrap_order_install(struct order *order, int64_t seq, struct actions *out)
{
    checks_called |= 1U << RULE_INSTALL;
    return __real_order_install(order, seq, out);
}
#elif PART_HAS(LEADER)
__typeof__(order_hear) __real_order_hear;
__typeof__(order_install) __real_order_install;
__typeof__(order_lead) __real_order_lead;

void __wrap_order_hear(struct order *order, int64_t epoch, int64_t seq, struct actions *out)
{
    checks_called |= 1U << RULE_HEAR;
    __real_order_hear(order, epoch, seq, out);
}

bool __wrap_order_install(struct order *order, int64_t epoch, int64_t seq, struct actions *out)
{
    checks_called |= 1U << RULE_INSTALL;
    return __real_order_install(order, epoch, seq, out);
}

void __wrap_order_lead(struct order *order, int64_t epoch)
{
    checks_called |= 1U << RULE_LEAD;
    __real_order_lead(order, epoch);
}
#endif
#endif
