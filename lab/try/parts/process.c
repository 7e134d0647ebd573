/* A simulated process: its view of the C library, its log and its event loop.
 *
 * In the simulated program, the linker redirects each call of NAME to __wrap_NAME. The simulation itself uses
 * the real library. */
#include "common/base/words.h"
#include "common/json/json_scan.h"
#include "common/loop/runtime.h"
#include "common/stamp.h"
#include "common/system/clock.h"
#include "lab/try/parts/simulation.h"
#include "lab/try/rule/rule_program.h"

#include <inttypes.h>
#include <setjmp.h>
#include <stdlib.h>
#include <ucontext.h>
#include <unistd.h>

#pragma GCC diagnostic ignored "-Wmissing-prototypes" /* the linker generates the calls */
#pragma GCC diagnostic ignored "-Wunused-parameter"

#define STACK_SIZE (8 * 1024 * 1024)
#define LONG_LINE  1024             /* bytes of a log line; usual ones have 300 */
#define START_US   1767225600000000 /* 2026-01-01T00:00:00Z */

struct simulation sim;

/* ---- settings, time and random numbers ---- */

const char *__wrap_getenv(const char *name)
{
    if (strcmp(name, "NODE_ID") == 0) {
        return sim.current->name;
    }
    if (strcmp(name, "MEMBERS") == 0) {
        return "node1,node2,node3";
    }
    if (strcmp(name, "LOG_FORMAT") == 0) {
        return "json";
    }
    return nullptr;
}

/* Each reading adds a millisecond, so that the times of log lines give their order. */
static int64_t read_wall_us(void)
{
    sim.clock_reads++;
    return START_US + 1000 * (int64_t)(sim.now_ms + sim.clock_reads);
}

int __wrap_clock_gettime(clockid_t clock, struct timespec *now)
{
    int64_t us = clock == CLOCK_REALTIME ? read_wall_us() : 1000 * (int64_t)sim.now_ms;

    *now = (struct timespec){.tv_sec = us / 1000000, .tv_nsec = us % 1000000 * 1000};
    return 0;
}

ssize_t __wrap_getrandom(unsigned char *out, size_t size, unsigned flags)
{
    for (size_t i = 0; i < size; i++) {
        out[i] = (unsigned char)random_mix(sim.random_reads++, 1);
    }
    return (ssize_t)size;
}

pid_t __wrap_getpid(void)
{
    return (pid_t)sim.current->number + 1;
}

int __wrap_isatty(int descriptor)
{
    return 0;
}

FILE *__wrap_fopen(const char *path, const char *mode)
{
    static char machine[] = "simulation";

    if (strstr(path, "/boot_id") != nullptr) {
        return fmemopen(machine, strlen(machine), "r");
    }
    return fopen(path, mode);
}

void __wrap_program_start(void)
{
}

/* ---- a rule in another language ---- */

/* A node reads its rule's state by these names (lab/try/host/order_program.c). */
static struct state_field {
    const char *name;
    unsigned ability;
    bool is_reported;
} state_fields[] = {{"next_seq", HAS_NUMBERS},   {"leading", HAS_LEADER},    {"epoch", HAS_LEADER},
                    {"known_epoch", HAS_LEADER}, {"known_seq", HAS_NUMBERS}, {"installed", HAS_NUMBERS}};

/* True if one of the answer's actions has a member of that name. */
static bool has_member(struct text answer, const char *wanted)
{
    struct json_scan scan = json_scan_of(answer);
    struct text name;
    struct text value;
    bool is_found = false;

    json_scan_enter(&scan, '[');
    while (json_scan_item(&scan) && json_scan_enter(&scan, '{')) {
        while (json_scan_member(&scan, &name) && json_scan_skip(&scan, &value)) {
            is_found |= text_is(name, wanted);
        }
    }
    return is_found;
}

/* Returns the first field that no answer has had, including this one; or nullptr. */
static const char *find_lacking_state(struct text answer)
{
    const char *lacking = nullptr;

    for (struct state_field *field = state_fields; field < state_fields + COUNT_OF(state_fields); field++) {
        if (sim_has(field->ability) && !field->is_reported) {
            field->is_reported = has_member(answer, field->name);
            if (!field->is_reported && lacking == nullptr) {
                lacking = field->name;
            }
        }
    }
    return lacking;
}

/* A rule's program outlives the simulated process, so its pipes are kept outside the simulated heap. */
struct text __wrap_rule_program_ask(struct text node, struct text event)
{
    struct text answer = rule_program_ask(node, event);

    sim.trial->lacking_state = find_lacking_state(answer);
    return answer;
}

/* ---- the log ---- */

/* Replaces the stamp in a log line by its length and its hash. A few long stamps would fill the log, and the
 * run would count as endless. */
static struct text shorten_stamp(struct text line, char room[LONG_LINE])
{
    static const char field[] = "\"stamp\":";
    const char *found = memmem(line.bytes, line.length, field, strlen(field));
    struct text stamp;

    if (found == nullptr) {
        return line;
    }
    int before = (int)(found - line.bytes) + (int)strlen(field);
    struct json_scan scan = json_scan_of((struct text){line.bytes + before, line.length - (size_t)before});
    if (!json_scan_skip(&scan, &stamp)) {
        return line;
    }
    int length =
        snprintf(room, LONG_LINE, "%.*s\"" STAMP_WITH_FIELDS "%zu bytes, hash %" PRIx64 "\"%.*s", before,
                 line.bytes, stamp.length, random_hash(stamp), (int)(scan.end - scan.at), scan.at);
    return length < LONG_LINE ? text_of(room) : line;
}

static void add_line(struct text line)
{
    static char room[LONG_LINE];
    struct try_trial *trial = sim.trial;

    if (line.length > LONG_LINE) {
        line = shorten_stamp(line, room);
    }
    if (trial->result.log_length + line.length >= TRY_LOG_MAX) {
        trial->result.endless = true;
        return;
    }
    char *end = trial->log + trial->result.log_length;
    memcpy(end, line.bytes, line.length);
    end[line.length] = '\n';
    trial->result.log_length += line.length + 1;
    if (trial->on_line != nullptr) {
        trial->on_line(line);
    }
}

void sim_log(const char *node, const char *event, const char *fields, ...)
{
    static struct buffer line;
    char now[CLOCK_TEXT_LENGTH + 1];
    va_list arguments;

    clock_format(read_wall_us(), now);
    buffer_clear(&line);
    buffer_add_format(&line, "{\"ts\":\"%s\",\"level\":\"info\",\"node\":\"%s\",\"event\":\"%s\",", now, node,
                      event);
    va_start(arguments, fields);
    buffer_add_list(&line, fields, arguments);
    va_end(arguments);
    buffer_add_char(&line, '}');
    add_line(buffer_text(&line));
}

static bool wants_line(struct log_watcher *watcher, enum log_level level, const char *event)
{
    return true;
}

static int64_t epoch_in(struct text line)
{
    static const char field[] = "\"epoch\":";

    if (!sim_has(HAS_LEADER)) {
        return MESSAGE_NO_EPOCH;
    }
    const char *found = memmem(line.bytes, line.length, field, strlen(field));
    if (found == nullptr) {
        return MESSAGE_NO_EPOCH;
    }
    return strtoll(found + strlen(field), nullptr, 10);
}

static bool has_field(struct text line, const char *name)
{
    return text_contains(line, text_of(STRING_OF(",\"%s\":", name)));
}

/* Clients write "a", "b" and so on. Returns 0 for a line without a write. */
static uint32_t bit_of_value(struct text line)
{
    static const char field[] = ",\"value\":\"";
    const char *found = memmem(line.bytes, line.length, field, strlen(field));

    if (found == nullptr || !has_field(line, "message_uuid")) {
        return 0;
    }
    return 1U << ((unsigned char)found[strlen(field)] % 32);
}

static void take_line(struct log_watcher *watcher, enum log_level level, const char *event, struct text line)
{
    struct sim_process *process = sim.current;

    if (strcmp(event, "trigger") == 0) {
        sim.unsent |= bit_of_value(line);
    } else if (sim.unsent != 0 && text_is_one_of(text_of(event), "send deliver") &&
               (sim.unsent & bit_of_value(line)) != 0) {
        sim.unsent &= ~bit_of_value(line);
        sim.changed_ms = sim.now_ms;
    }
    if (strcmp(event, "deliver") == 0) {
        process->deliveries++;
        process->holds = false;
        sim.changed_ms = sim.now_ms;
        if (epoch_in(line) < process->epoch) {
            sim.trial->result.problem =
                N_("a node applies an update of an old epoch to the state of a newer one");
        }
    } else if (strcmp(event, "stop") == 0 && text_contains(line, text_of("the log of another group"))) {
        process->refused_group = clients_see_group(process);
        sim.has_logged_loss = true; /* one of the two stores must give way */
    } else if (strcmp(event, "hold") == 0) {
        process->holds = true;
    } else if (strcmp(event, "recover") == 0 && level >= LOG_WARNING) {
        sim.has_logged_loss |= has_field(line, "data_loss");
    } else if (strcmp(event, "recover") == 0) {
        process->asks = !has_field(line, "installed_seq");
        if (process->asks) {
            sim.asked_ms = sim.now_ms;
        } else {
            process->epoch = epoch_in(line);
        }
    }
    add_line(line);
}

static void flush_lines(struct log_watcher *watcher)
{
}

/* Moves the lines that wait for the screen into the run's log, and redirects all later ones there. */
static void capture_log(struct log *log)
{
    static struct log_watcher watcher = {wants_line, take_line, flush_lines};

    for (struct text rest = buffer_text(&log->screen.pending); rest.length > 0;) {
        add_line(text_take(&rest, '\n'));
    }
    log->screen.descriptor = -1;
    log->watcher = &watcher;
}

/* ---- the event loop ----
 *
 * main() runs on a stack of its own, and is suspended in runtime_run. Callbacks run on the stack of the
 * simulation. */

/* Each process has its own copy of the program. */
static struct program_copy {
    int (*run)(int argc, char **argv);
    void (*reset_statics)(void);
    ucontext_t context; /* of its main() */
} copies[SIM_PROCESSES_MAX];

static ucontext_t scheduler;
static jmp_buf *callback_exit; /* nullptr outside callbacks */

void process_register(int (*run)(int argc, char **argv), void (*reset_statics)(void))
{
    static unsigned count;

    copies[count++] = (struct program_copy){run, reset_statics};
}

int runtime_open(struct runtime *runtime, struct log *log, struct error *error)
{
    runtime->log = log;
    sim.current->open.runtime = runtime;
    capture_log(log);
    return 0;
}

void runtime_run(struct runtime *runtime)
{
    swapcontext(&copies[sim.current->number].context, &scheduler);
}

void runtime_close(struct runtime *runtime)
{
    sim.current->open.runtime = nullptr;
}

void __wrap__exit(int status)
{
    sim.current->up = false;
    if (callback_exit != nullptr) {
        longjmp(*callback_exit, 1);
    }
    setcontext(&scheduler);
}

static void run_main(void)
{
    char *arguments[] = {"ordem", (char *)sim.current->role, nullptr};

    __wrap__exit(copies[sim.current->number].run(2, arguments));
}

void process_start(struct sim_process *process)
{
    static char stacks[SIM_PROCESSES_MAX][STACK_SIZE];
    ucontext_t *context = &copies[process->number].context;

    process->started = process->up = true;
    process->holds = false;
    process->epoch = MESSAGE_NO_EPOCH;
    sim.current = process;
    copies[process->number].reset_statics();
    getcontext(context);
    context->uc_stack = (stack_t){.ss_sp = stacks[process->number], .ss_size = STACK_SIZE};
    makecontext(context, run_main, 0);
    swapcontext(&scheduler, context);
}

void process_call(struct sim_process *process, void (*callback)(void *), void *argument)
{
    jmp_buf exited;

    sim.current = process;
    callback_exit = &exited;
    if (setjmp(exited) == 0) {
        callback(argument);
    }
    callback_exit = nullptr;
    if (process->up && process->open.runtime == nullptr) {
        swapcontext(&scheduler, &copies[process->number].context);
    }
}
