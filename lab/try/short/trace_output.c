/* Adds to a trace what a process has printed: its warnings, its last words, and the line of its crash. */
#include "lab/try/short/world.h"

#include "common/short/lab_network.h"
#include "lab/try/harness/crash_report.h"

#include <signal.h>
#include <sys/wait.h>

#define LAST_WORDS 4 /* the lines of a process's output that explain its end */

/* True if the line begins as this format of printf does. */
static bool has_format(struct text line, const char *format)
{
    size_t length = strcspn(format, "%");

    return line.length >= length && strncmp(line.bytes, format, length) == 0;
}

/* True if the shared code says that it has dropped a message, which the student's handler then never saw. */
static bool is_warning(struct text line)
{
    return has_format(line, WARNING_INVALID_MESSAGE) || has_format(line, WARNING_NO_LISTENER);
}

/* Records a printed line. Unless it is a warning or explains the end, it appears only in the list of all
 * steps. */
static void tell_printed(unsigned process, struct text line, bool explains_end)
{
    const char *name = name_of(process);
    char *sentence = STRING_OF(_("%s prints: %.*s"), name, text_precision(line, 400), line.bytes);

    text_make_printable(sentence);
    if (explains_end) {
        trace_tell(name, sentence);
    } else if (is_warning(line)) {
        trace_tell_if_news(name, sentence);
    } else {
        recorder_act(RECORD_DETAIL, name, sentence);
    }
}

/* Reads a line of crash_report.c, such as "short.c:57: receive()". Returns false for another line. */
static bool read_frame(struct text line, struct text *number, struct text *function)
{
    if (!text_skip(&line, basename(crash_report_file)) || !text_skip(&line, ":")) {
        return false;
    }
    *number = text_take(&line, ':');
    *function = text_trim(line);
    return true;
}

static bool is_frame(struct text line)
{
    struct text number;
    struct text function;

    return read_frame(line, &number, &function);
}

/* Counts the lines that the program itself has printed. */
static size_t count_printed_lines(struct text output)
{
    size_t count = 0;

    while (output.length > 0) {
        count += !is_frame(text_take(&output, '\n'));
    }
    return count;
}

void trace_tell_output(unsigned process)
{
    struct buffer output = {};

    if (!recorder.on) {
        return;
    }
    process_read_output(&output);
    struct text rest = buffer_text(&output);
    bool has_ended = !is_running(process) && !mailbox->has_killed_itself;

    for (size_t left = count_printed_lines(rest); left > 0;) {
        bool follows_acts = rest.length <= process_printed_after_acts();
        struct text line = text_take(&rest, '\n');
        bool explains_end = has_ended && left <= LAST_WORDS && follows_acts && line.length > 0;

        if (!is_frame(line)) {
            tell_printed(process, line, explains_end);
            left--;
        }
    }
    buffer_free(&output);
}

/* Tells the calls that have led to the end, and writes the innermost one, as in " at short.c:57". */
static void tell_frames(const char *name, char place[SHORT_STRING_MAX])
{
    struct buffer output = {};
    struct text number;
    struct text function;

    process_read_output(&output);
    for (struct text rest = buffer_text(&output); rest.length > 0;) {
        if (!read_frame(text_take(&rest, '\n'), &number, &function)) {
            continue;
        }
        if (place[0] == '\0') {
            string_format(place, _(" at %s:%.*s"), basename(crash_report_file), (int)number.length,
                          number.bytes);
            TELL(name, _("%s is in %.*s, at line %.*s"), name, (int)function.length, function.bytes,
                 (int)number.length, number.bytes);
        } else {
            TELL("", _("  called from %.*s, at line %.*s"), (int)function.length, function.bytes,
                 (int)number.length, number.bytes);
        }
    }
    buffer_free(&output);
}

static bool is_endless_loop(int number)
{
    return number == SIGPROF || number == SIGXFSZ;
}

static bool has_crashed(int status)
{
    return WIFSIGNALED(status) && !is_endless_loop(WTERMSIG(status)) && WTERMSIG(status) != SIGVTALRM;
}

/* A process can pass the limit between two checks of inside/heap.c, and run out of time while it does so. */
static bool lacks_memory(unsigned process)
{
    const struct short_process *ended = &world.processes[process];

    return mailbox->lacks_memory || (WIFSIGNALED(ended->status) && ended->memory_kib > MEMORY_MAX_KIB / 2);
}

void trace_tell_end(unsigned process, bool fails)
{
    const char *name = name_of(process);
    int status = world.processes[process].status;
    char place[SHORT_STRING_MAX] = "";

    if (recorder.on) {
        tell_frames(name, place);
    }
    if (mailbox->unsupported[0] != '\0') {
        cluster_give_up(STRING_OF(_("the simulation cannot run this program%s, so there is no verdict. %.*s"),
                                  place, (int)sizeof mailbox->unsupported, mailbox->unsupported));
    }
    if (fails && has_crashed(status) && !lacks_memory(process) && place[0] == '\0') {
        TELL("", "%s", _("To find the line: make short SANITIZE=address,undefined"));
        TELL("", "%s", _("Then run the programs in build/sanitize-address-undefined/."));
    }
    if (!fails) {
        TELL(name, _("%s exits with status %d"), name, WEXITSTATUS(status));
    } else if (lacks_memory(process)) {
        recorder_violation(FAILURE_CRASH, _("%s runs out of memory%s; a process may use %d MiB"), name, place,
                           MEMORY_MAX_KIB / 1024);
    } else if (WIFEXITED(status)) {
        recorder_violation(FAILURE_CRASH, _("%s exits with status %d"), name, WEXITSTATUS(status));
    } else if (is_endless_loop(WTERMSIG(status))) {
        recorder_violation(FAILURE_CRASH, _("%s runs in an endless loop%s"), name, place);
    } else if (WTERMSIG(status) == SIGVTALRM) {
        recorder_violation(FAILURE_CRASH, _("%s waits in a call that never returns%s"), name, place);
    } else if (WTERMSIG(status) == SIGABRT) {
        recorder_violation(FAILURE_CRASH, _("%s is stopped%s"), name, place);
    } else {
        recorder_violation(FAILURE_CRASH, _("%s crashes%s (%s)"), name, place, strsignal(WTERMSIG(status)));
    }
}
