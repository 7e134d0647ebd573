#include "lab/try/short/process.h"

#include "common/base/words.h"
#include "common/config.h"
#include "common/system/directory.h"
#include "common/system/file.h"
#include "common/system/program.h"
#include "lab/base/activity.h"
#include "lab/try/cluster_search/cluster.h"
#include "lab/try/harness/crash_report.h"
#include "lab/try/order_search/try.h"
#include "lab/try/short/isolation.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define FILE_BYTES_MAX   (64 * 1024 * 1024) /* also of what one step prints */
#define OUTPUT_BYTES_MAX 4096               /* that are read of it */
#define POLL_US          100000             /* between two looks at a process that does not answer */
#define LOOKS_MAX        3
#define PROCESS_MARK     "--process"

struct mailbox *mailbox;

static char top[PATH_MAX]; /* the temporary folder */
static pid_t top_owner;
static bool has_trace;
static int output = -1, nothing = -1; /* a file in memory, and /dev/null */

[[noreturn]] static void fail(const char *what)
{
    cluster_give_up(STRING_OF("%s: %s", what, strerror(errno)));
}

/* ---- folders ---- */

static void remove_top(void)
{
    if (getpid() == top_owner) {
        directory_remove(top, nullptr);
    }
}

/* It is not async-signal-safe, but this process only waits for the search. */
static void on_interrupt(int number)
{
    if (getpid() == top_owner) {
        rename(top, PATH_OF("%s.old", top)); /* so the search creates no further file in it */
        directory_remove(PATH_OF("%s.old", top), nullptr);
    }
    raise(number);
}

/* The files are in memory, if the system has a place for that. */
static bool make_top(void)
{
    path_format(top, "/dev/shm/ordem-try-XXXXXX");
    if (mkdtemp(top) != nullptr) {
        return true;
    }
    path_format(top, "%s/ordem-try-XXXXXX", config_text("TMPDIR", "/tmp"));
    return mkdtemp(top) != nullptr;
}

const char *process_program(void)
{
    return config_text(TRY_PROCESS_VARIABLE, program_invocation_name);
}

static bool has_separate_program(void)
{
    return config_text(TRY_PROCESS_VARIABLE, nullptr) != nullptr;
}

bool processes_prepare(void)
{
    static const int interrupts[] = {SIGINT, SIGTERM, SIGHUP, SIGPIPE};

    if (!make_top()) {
        fprintf(stderr, "lab: %s: %s\n", top, strerror(errno));
        return false;
    }
    top_owner = getpid();
    atexit(remove_top);
    for (size_t i = 0; i < COUNT_OF(interrupts); i++) {
        sigaction(interrupts[i], &(struct sigaction){.sa_handler = on_interrupt, .sa_flags = SA_RESETHAND},
                  nullptr);
    }
    setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0); /* a short program touches few bytes of its huge arrays */

    /* A crash is reported with addr2line, from the folder of its process. */
    static char program[PATH_MAX];
    if (program_path(program)) {
        program_invocation_name = program;
    }
    if (has_separate_program()) {
        prctl(PR_SET_DUMPABLE, 0); /* no process can then reach the engine's memory or its output */
    }
    return true;
}

/* Each process of the search has its own folders, and its own mailboxes. */
static char run_folder[PATH_MAX];

/* Through a common mailbox, a node could read the commands of the others. */
static struct {
    int file;
    struct mailbox *memory;
} mailboxes[PROCESSES_MAX];

static struct mailbox *map_mailbox(int file)
{
    return mmap(nullptr, sizeof *mailbox, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
}

static void open_mailboxes(void)
{
    for (size_t i = 0; i < PROCESSES_MAX; i++) {
        mailboxes[i].file = memfd_create("mailbox", MFD_CLOEXEC);
        if (ftruncate(mailboxes[i].file, sizeof *mailbox) != 0) {
            fail("memfd_create");
        }
        mailboxes[i].memory = map_mailbox(mailboxes[i].file);
        if (mailboxes[i].memory == MAP_FAILED) {
            fail("mmap");
        }
    }
    mailbox = mailboxes[0].memory;
    output = memfd_create("output", MFD_CLOEXEC);
    nothing = open("/dev/null", O_RDWR);
    if (output < 0 || nothing < 0 || fcntl(output, F_SETFL, O_APPEND) != 0) {
        fail("memfd_create");
    }
    path_format(run_folder, "%s/%d", top, (int)getpid());
}

void processes_begin(bool keeps_output)
{
    if (mailbox == nullptr) {
        open_mailboxes();
    }
    directory_remove(run_folder, nullptr);
    mkdir(run_folder, 0700);
    mailbox->now_us = 0;
    has_trace = keeps_output;
    crash_report_frames = keeps_output ? CRASH_REPORT_FRAMES : 0;
}

const char *process_folder(const struct short_process *process, char path[PATH_MAX])
{
    return path_format(path, "%s/%s", run_folder, process->folder);
}

/* ---- the end of a step ---- */

static void reap(struct short_process *process)
{
    struct rusage usage = {};

    close(process->socket);
    close(process->events[0]);
    close(process->events[1]);
    wait4(process->pid, &process->status, 0, &usage);
    process->memory_kib = usage.ru_maxrss;
    process->pid = 0;
    process->timer_due_us = NO_TIMER;
}

/* True if the process sleeps and has not answered. One that waits for a processor is not asleep, so a slow
 * machine cannot cause this result. Without /proc, no process is known to sleep. */
static bool is_asleep(const struct short_process *process)
{
    struct activity activity = {};
    char byte;

    activity_add(&activity, process->pid);
    bool sleeps = !activity.is_runnable && activity_is_in_state(process->pid, "S T t Z");
    return sleeps && recv(process->socket, &byte, 1, MSG_PEEK | MSG_DONTWAIT) < 0;
}

/* Returns false if the process has ended. A process that stays asleep waits in a call. It gets a signal for
 * which crash_report.c names the line of that call, and SIGKILL if it ignores that one. */
static bool await_answer(const struct short_process *process)
{
    unsigned times_asleep = 0;
    char byte;

    for (;;) {
        ssize_t length = read(process->socket, &byte, 1);
        if (length >= 0 || (errno != EAGAIN && errno != EINTR)) {
            return length == 1;
        }
        times_asleep = is_asleep(process) ? times_asleep + 1 : 0;
        if (times_asleep >= LOOKS_MAX) {
            kill(process->pid, times_asleep < 2 * LOOKS_MAX ? SIGVTALRM : SIGKILL);
        }
    }
}

static enum step_end finish_step(struct short_process *process)
{
    if (await_answer(process)) {
        process->timer_due_us = mailbox->timer_due_us;
        return STEP_DONE;
    }
    reap(process);
    return mailbox->has_killed_itself ? STEP_KILLED : STEP_ENDED;
}

/* ---- steps ---- */

static void begin_step(const struct short_process *process, struct step_event event)
{
    const uint64_t step_us = 10; /* so no two commands have the same timestamp */
    const uint64_t now_us = mailbox->now_us + step_us;

    mailbox = mailboxes[process->number].memory;
    mailbox->now_us = now_us;
    mailbox->has_trace = has_trace;
    mailbox->event = event;
    mailbox->act_count = mailbox->byte_count = mailbox->printed_at_act = 0;
    mailbox->unsupported[0] = '\0';
    mailbox->has_killed_itself = mailbox->lacks_memory = mailbox->lacks_command = false;
    if (mailbox->has_trace && ftruncate(output, 0) != 0) {
        fail("ftruncate");
    }
}

/* The user's settings, such as LAG_MS and LOG_FILE, must not change a run. */
static void replace_environment(const char *name, const char *nodes)
{
    static char *variables[5];

    variables[0] = strdup(STRING_OF("NODE_ID=%s", name));
    variables[1] = strdup(STRING_OF("LANGUAGE=%s", config_text("LANGUAGE", "")));
    variables[2] = strdup(PATH_OF("PATH=%s", config_text("PATH", "/usr/bin")));
    variables[3] = strdup(STRING_OF("MEMBERS=%s", nodes));
    environ = variables;
}

/* The positions of the arguments with which the engine starts a separate program. */
enum {
    WORD_MARK = 1,
    WORD_NAME,
    WORD_ROLE,
    WORD_NODES,
    WORD_SEED,
    WORD_MAILBOX,
    WORD_EVENTS,
    WORD_SOCKET,
    WORDS
};

[[noreturn]] static void execute(const struct short_process *process, int socket, uint64_t seed)
{
    const int mailbox_file = mailboxes[process->number].file;
    const char *const words[WORDS + 1] = {process_program(),
                                          [WORD_MARK] = PROCESS_MARK,
                                          [WORD_NAME] = process->member->name,
                                          [WORD_ROLE] = process->member->role,
                                          [WORD_NODES] = process->nodes,
                                          [WORD_SEED] = STRING_OF("%" PRIu64, seed),
                                          [WORD_MAILBOX] = STRING_OF("%d", mailbox_file),
                                          [WORD_EVENTS] = STRING_OF("%d", process->events[0]),
                                          [WORD_SOCKET] = STRING_OF("%d", socket)};

    fcntl(socket, F_SETFD, 0); /* keeps it open */
    fcntl(process->events[0], F_SETFD, 0);
    fcntl(mailbox_file, F_SETFD, 0);
    isolation_enter(top);
    execv(words[0], (char *const *)words);
    fail(words[0]);
}

void process_run_if_started(int argc, char **argv)
{
    if (argc != WORDS || strcmp(argv[WORD_MARK], PROCESS_MARK) != 0) {
        return;
    }
    int events = (int)strtol(argv[WORD_EVENTS], nullptr, 10);
    int socket = (int)strtol(argv[WORD_SOCKET], nullptr, 10);
    uint64_t seed = strtoull(argv[WORD_SEED], nullptr, 10);

    mailbox = map_mailbox((int)strtol(argv[WORD_MAILBOX], nullptr, 10));
    crash_report_frames = mailbox->has_trace ? CRASH_REPORT_FRAMES : 0;
    replace_environment(argv[WORD_NAME], argv[WORD_NODES]);
    inside_run((struct short_incarnation){mailbox, events, socket, argv[WORD_ROLE], seed});
}

[[noreturn]] static void become(const struct short_process *process, int socket, uint64_t seed)
{
    char folder[PATH_MAX];
    int screen = mailbox->has_trace ? output : nothing;

    prctl(PR_SET_PDEATHSIG, SIGKILL);
    setrlimit(RLIMIT_FSIZE, &(struct rlimit){FILE_BYTES_MAX, FILE_BYTES_MAX});
    dup2(nothing, STDIN_FILENO);
    dup2(screen, STDOUT_FILENO);
    dup2(screen, STDERR_FILENO);
    mkdir(process_folder(process, folder), 0700);
    if (chdir(folder) != 0) {
        fail(folder);
    }
    if (has_separate_program()) {
        execute(process, socket, seed);
    }
    replace_environment(process->member->name, process->nodes);
    inside_run((struct short_incarnation){mailbox, process->events[0], socket, process->member->role, seed});
}

enum step_end process_start(struct short_process *process, uint64_t seed, unsigned dies_at)
{
    const struct timeval interval = {.tv_usec = POLL_US};
    int ends[2];

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
        fail("socketpair");
    }
    if (pipe2(process->events, O_CLOEXEC) != 0) {
        fail("pipe");
    }
    setsockopt(ends[0], SOL_SOCKET, SO_RCVTIMEO, &interval, sizeof interval);
    begin_step(process, (struct step_event){.dies_at = dies_at});
    fflush(stdout);
    process->incarnations++;
    process->socket = ends[0];
    process->pid = fork();
    if (process->pid < 0) {
        char reason[SHORT_STRING_MAX];

        cluster_explain_fork(reason);
        cluster_give_up(reason);
    }
    if (process->pid == 0) {
        close(ends[0]);
        become(process, ends[1], seed);
    }
    close(ends[1]);
    return finish_step(process);
}

enum step_end process_step(struct short_process *process, struct step_event event, struct text input)
{
    event.length = input.length;
    begin_step(process, event);
    if (input.length > 0) {
        memcpy(mailbox->input, input.bytes, input.length);
    }
    if (write(process->events[1], "", 1) != 1) {
        fail("write");
    }
    return finish_step(process);
}

void processes_kill(struct short_process *processes, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (processes[i].pid != 0) {
            kill(processes[i].pid, SIGKILL);
        }
    }
    for (size_t i = 0; i < count; i++) {
        if (processes[i].pid != 0) {
            reap(&processes[i]);
        }
    }
}

size_t process_printed_after_acts(void)
{
    return (size_t)lseek(output, 0, SEEK_END) - mailbox->printed_at_act;
}

void process_read_output(struct buffer *out)
{
    off_t size = lseek(output, 0, SEEK_END);
    off_t start = size > OUTPUT_BYTES_MAX ? size - OUTPUT_BYTES_MAX : 0;

    buffer_clear(out);
    ssize_t length = pread(output, buffer_reserve(out, OUTPUT_BYTES_MAX), OUTPUT_BYTES_MAX, start);
    out->length = length > 0 ? (size_t)length : 0;
}
