#include "lab/try/rule/rule_program.h"

#include "common/base/min_max.h"
#include "common/base/words.h"
#include "common/config.h"
#include "common/memory.h"
#include "lab/base/activity.h"
#include "lab/base/dialogue.h"
#include "lab/base/subprocess.h"
#include "lab/plan/rule_failure.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#define START_TIMEOUT_MS 15000              /* until the first answer: a virtual machine may have to start */
#define TURN_MS          100                /* between two checks of a program that has not answered */
#define ANSWER_MAX       (16 * 1024 * 1024) /* bytes */
#define QUOTED           120                /* bytes of a line that an error shows */
#define REPEATS_MAX      2                  /* of an event: for a process that ends, and for the next */

struct rule_program {
    struct dialogue dialogue;
    char *node;
    bool has_answered, late;
    struct rule_program *next;
};

static struct rule_program *programs; /* one for each node of this process */

/* ---- starting ---- */

static struct rule_program *start(const char *command)
{
    struct rule_program *program = memory_new_zeroed(1, sizeof *program);
    struct dialogue_options options = {LIST_OF("/bin/sh", "-c", command), .line_max = ANSWER_MAX,
                                       .shows_errors = true, .is_group = true};

    errno = dialogue_start(&program->dialogue, &options);
    if (errno != 0) {
        perror(command);
        exit(EXIT_FAILURE);
    }
    return program;
}

static struct rule_program *find_or_start(struct text node)
{
    const char *command = getenv(RULE_PROGRAM_VARIABLE);
    struct rule_program *program = programs;

    while (program != nullptr && !text_is(node, program->node)) {
        program = program->next;
    }
    if (program == nullptr) {
        if (command == nullptr || command[0] == '\0') {
            fprintf(stderr, _("%s must name the program that is the rule\n"), RULE_PROGRAM_VARIABLE);
            exit(EXIT_FAILURE);
        }
        program = start(command);
        program->node = memory_copy_text(node.bytes, node.length);
        program->next = programs;
        programs = program;
    }
    return program;
}

/* ---- asking ---- */

/* Copies the printable start of a text's first line into `line`, and returns that. */
static const char *quote(char line[QUOTED + 1], struct text text)
{
    text_copy(line, QUOTED + 1, text);
    line[strcspn(line, "\n")] = '\0';
    text_make_printable(line);
    return line;
}

[[noreturn]] void rule_give_up(struct text event, struct text answer, const char *place, const char *problem,
                               int status)
{
    char line[QUOTED + 1];

    rule_failure_record(text_of(place), problem);
    if (place[0] != '\0') { /* a library has written the answer, so its user needs only the line */
        fprintf(stderr, "%s: %s\n", place, problem);
        exit(status);
    }
    fprintf(stderr, _("Event:    %s\n"), quote(line, event));
    fprintf(stderr, _("Answer:   %s\n"), quote(line, answer));
    fprintf(stderr, "%-9s %s\n", _("Problem:"), problem);
    fprintf(stderr, _("Expected: one line, such as [{\"action\":\"deliver\",\"message\":{…}}] or []\n"));
    exit(status);
}

/* Waits for a line until the program has computed or slept for `timeout_ms`. The time in which it waits for a
 * processor or the disk does not count, so that a slow machine does not make a correct rule fail. */
static enum dialogue_status await_line(struct rule_program *program, int64_t timeout_ms, struct text *line)
{
    struct dialogue *dialogue = &program->dialogue;
    int64_t counted_ms = 0;
    int64_t used_before_ms = 0; /* the program's processor time at the previous check */
    enum dialogue_status status;

    while ((status = dialogue_read_within(dialogue, TURN_MS, line)) == DIALOGUE_WAITS) {
        struct activity activity = {};
        activity_add(&activity, dialogue->pid);
        /* A turn counts at most once, also if several threads have computed. */
        int64_t computed_ms = MIN(MAX(activity.used_ms - used_before_ms, 0), TURN_MS);
        counted_ms += activity.is_runnable ? computed_ms : TURN_MS;
        used_before_ms = activity.used_ms;
        if (counted_ms >= timeout_ms) {
            break;
        }
    }
    return status;
}

/* Reads the answer to one event. Returns nullptr, or a sentence that says what went wrong. */
static const char *read_line(struct rule_program *program, struct text *answer)
{
    int64_t timeout_ms = program->has_answered ? RULE_PATIENCE_MS : START_TIMEOUT_MS;
    static struct error error;

    if (config_int(RULE_PATIENCE_VARIABLE, 1, INT32_MAX, timeout_ms, &timeout_ms, &error) != 0) {
        return error.words;
    }
    enum dialogue_status status = await_line(program, timeout_ms, answer);
    struct text unread = dialogue_unread(&program->dialogue);
    if (status == DIALOGUE_ANSWERED) {
        program->has_answered = true;
        return unread.length > 0 ? _("more than one line for one event") : nullptr;
    }
    *answer = unread;
    if (status == DIALOGUE_ENDED) {
        return _("the program has ended: a crash, an exit or an endless loop");
    }
    if (status == DIALOGUE_TOO_LONG) {
        return _("the line is too long");
    }
    program->late = true;
    if (unread.length > 0) {
        return _("the line did not end in time");
    }
    return _("no answer in time: an endless loop, or output that is not flushed after each line");
}

struct text rule_program_ask(struct text node, struct text event)
{
    struct rule_program *program = find_or_start(node);
    struct text answer = text_of("");

    buffer_add_text(&program->dialogue.questions, event);
    const char *problem = read_line(program, &answer);
    for (int i = 0; i < REPEATS_MAX && problem == nullptr && text_is(answer, "again"); i++) {
        program->has_answered = false;
        buffer_add_text(&program->dialogue.questions, event);
        problem = read_line(program, &answer);
    }
    if (problem != nullptr) {
        rule_give_up(event, answer, "", problem, program->late ? RULE_PROGRAM_LATE : EXIT_FAILURE);
    }
    return answer;
}
