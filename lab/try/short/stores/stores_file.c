/* A run at a level that is a file (level_file.h). It judges only the answers to GET, and no delivery.
 *
 * A step says only when a line is taken. If the search removes that step, the line is taken with the next
 * one, or in the end. So each run has all lines in their order, and each `expect` stays true. */
#include "common/memory.h"
#include "lab/try/short/level_file.h"
#include "lab/try/short/stores/stores.h"

#include <stdlib.h>

#define HASTY_STEPS                                                                                          \
    150 /* that a hasty run waits, with the expected values, for a node that lacks a command */

static struct script {
    unsigned next;                     /* the index of the next line */
    unsigned commands;                 /* that are typed */
    unsigned delivered[PROCESSES_MAX]; /* by each process, in its current incarnation */
    bool has_news;                     /* a node has delivered since the last poll */
} script;

static struct buffer printed; /* by the last questions */

static const struct numbered_line *next_line(void)
{
    return &world.level->file->lines[script.next];
}

void file_begin(void)
{
    script = (struct script){};
}

void file_note_act(unsigned process, const struct act *act, struct text bytes)
{
    if (act->kind == ACT_ANSWERS) {
        buffer_add_text(&printed, bytes);
    } else if (act->kind == ACT_DELIVER) {
        script.delivered[process]++;
        script.has_news = true;
        trace_tell_delivery(process, bytes);
    }
}

/* ---- asking the nodes ---- */

struct poll {
    const struct expectation *expectation;
    char **values[PROCESSES_MAX];       /* as expectation_allows takes them; nullptr if it was not asked */
    struct buffer words[PROCESSES_MAX]; /* the same, as a level would have them */
};

static bool is_asked(unsigned process)
{
    return is_running(process) && world.part->members[process].is_replica;
}

/* Reads a line such as: x = "1". A value that is not a string stays JSON, so the number 1 is also "1". */
static bool read_answer(struct text line, const char *key, char **value)
{
    bool has_key = text_skip(&line, key) && text_skip(&line, " = ");
    cJSON *json = has_key ? cJSON_ParseWithLength(line.bytes, line.length) : nullptr;
    const char *string = cJSON_GetStringValue(json);
    struct text text = string != nullptr ? text_of(string) : line;

    free(*value);
    *value = json != nullptr && !cJSON_IsNull(json) ? memory_copy_text(text.bytes, text.length) : nullptr;
    cJSON_Delete(json);
    return json != nullptr;
}

/* Types a GET for each key. */
static void ask(struct poll *poll, unsigned process)
{
    const struct expectation *expectation = poll->expectation;
    struct buffer questions = {};

    for (size_t key = 0; key < expectation->key_count; key++) {
        buffer_add_format(&questions, "GET %s\n", expectation->keys[key]);
    }
    buffer_clear(&printed);
    world_dispatch(process, (struct step_event){ON_QUESTIONS}, buffer_text(&questions));
    buffer_free(&questions);

    struct text answers = buffer_text(&printed);
    if (poll->values[process] == nullptr) {
        poll->values[process] = (char **)memory_new_zeroed(expectation->key_count, sizeof(char *));
    }
    for (size_t key = 0; key < expectation->key_count; key++) {
        if (!read_answer(text_take(&answers, '\n'), expectation->keys[key], &poll->values[process][key])) {
            recorder_violation(FAILURE_CRASH, _("%s does not answer GET %s"), name_of(process),
                               expectation->keys[key]);
        }
    }
}

/* Asks all living nodes. Returns true if an answer has changed. */
static bool take_poll(struct poll *poll)
{
    bool has_changed = false;

    for (unsigned process = 0; process < world.count && !recorder.failed; process++) {
        if (is_asked(process)) {
            struct buffer earlier = poll->words[process];

            ask(poll, process);
            poll->words[process] = (struct buffer){};
            expectation_add_values(poll->expectation, poll->values[process], &poll->words[process]);
            has_changed |= !text_equal(buffer_text(&earlier), buffer_text(&poll->words[process]));
            buffer_free(&earlier);
        }
    }
    script.has_news = false;
    return has_changed;
}

static void free_poll(struct poll *poll)
{
    for (unsigned process = 0; process < world.count; process++) {
        for (size_t key = 0; poll->values[process] != nullptr && key < poll->expectation->key_count; key++) {
            free(poll->values[process][key]);
        }
        free((void *)poll->values[process]);
        buffer_free(&poll->words[process]);
    }
}

/* True if all nodes have the same one of the alternatives. */
static bool is_met(const struct poll *poll)
{
    bool is_common = false;

    for (unsigned alternative = 0; alternative < poll->expectation->alternatives && !is_common;
         alternative++) {
        is_common = true;
        for (unsigned process = 0; process < world.count; process++) {
            is_common &= poll->values[process] == nullptr ||
                         expectation_allows(poll->expectation, alternative, poll->values[process]);
        }
    }
    return is_common;
}

/* ---- expect ---- */

/* These arrivals are no steps of the run, because each replay repeats them. */
static void receive_all(void)
{
    for (unsigned count = 0; !recorder.failed && world_oldest_offered() < world.packet_count; count++) {
        if (count == PACKETS_MAX) {
            world_fail_with_storm();
        }
        world_receive(world_oldest_offered());
    }
}

static bool has_each_node_all_commands(void)
{
    for (unsigned process = 0; process < world.count; process++) {
        if (is_asked(process) && script.delivered[process] < script.commands) {
            return false;
        }
    }
    return true;
}

/* A group with a periodic timer never rests, and a slow write may still change the expected values. So the
 * lab waits as for a missing delivery. A hasty run stops when the group seems to be done. If that was an
 * error, and the run fails later, the search repeats it without haste. Returns the time of the last change.
 */
static uint64_t settle(struct poll *poll)
{
    struct patience patience = patience_begin();
    const uint64_t first_step = world.steps;
    uint64_t change_us = mailbox->now_us;

    receive_all();
    take_poll(poll);
    while (!recorder.failed && time_of_next_timer() != NO_TIMER) {
        bool seems_done = has_each_node_all_commands() || world.steps - first_step > HASTY_STEPS;

        if ((seems_done && is_met(poll) && recorder_hurries()) ||
            !patience_allows_timer(&patience, change_us)) {
            break;
        }
        world_run_timer(world_next_timer());
        receive_all();
        if (script.has_news && take_poll(poll)) {
            change_us = mailbox->now_us;
        }
    }
    return change_us;
}

/* Returns the first node from this one on that has answered, and not with these words. */
static unsigned find_answer(const struct poll *poll, struct text other_than)
{
    unsigned process = 0;

    while (process < world.count &&
           (poll->values[process] == nullptr || text_equal(buffer_text(&poll->words[process]), other_than))) {
        process++;
    }
    return process;
}

static void fail(struct poll *poll, unsigned number)
{
    const unsigned first = find_answer(poll, text_of(""));
    const unsigned other = find_answer(poll, buffer_text(&poll->words[first]));
    const char *answer = buffer_string(&poll->words[first]);
    struct buffer expected = {};

    expectation_add_alternatives(poll->expectation, &expected);
    if (other == world.count) {
        recorder_violation(FAILURE_DISAGREEMENT, _("All nodes have %s, but line %u expects %s"), answer,
                           number, buffer_string(&expected));
    } else {
        recorder_violation(FAILURE_DISAGREEMENT, _("At line %u, %s has %s, but %s has %s"), number,
                           name_of(first), answer, name_of(other), buffer_string(&poll->words[other]));
    }
    buffer_free(&expected);
}

/* One line of the trace replaces all that has led to an `expect` that holds. */
static void expect(const struct numbered_line *numbered)
{
    struct poll poll = {&numbered->line.expectation};

    trace_fold_repetitions(true);
    const uint64_t change_us = settle(&poll);
    trace_fold_repetitions(false);
    if (!recorder.failed && is_met(&poll)) {
        const char *answer = buffer_string(&poll.words[find_answer(&poll, text_of(""))]);

        recorder_fold();
        trace_omit_pause();
        trace_tell_input("",
                         STRING_OF(_("(all went well up to line %u, with %s)"), numbered->number, answer));
    } else if (!recorder.failed) {
        patience_give_up(change_us);
        fail(&poll, numbered->number);
    }
    free_poll(&poll);
}

/* ---- the other lines ---- */

static void type_command(const struct numbered_line *numbered)
{
    const char *name = name_of(numbered->process);
    const char *command = numbered->line.command;
    struct text rest = text_of(command);
    const struct text verb = text_take(&rest, ' ');

    trace_tell_input(name, STRING_OF(_("%s reads %s from its keyboard"), name, command));
    script.commands++;
    world_dispatch(numbered->process, (struct step_event){ON_LINE}, text_of(STRING_OF("%s\n", command)));
    if (mailbox->lacks_command && !text_is_caseless(verb, "SET") && !world_step_had_effect()) {
        recorder_violation(FAILURE_CRASH,
                           _("Line %u types %.*s, but the program has no command_define for it"),
                           numbered->number, (int)verb.length, verb.bytes);
    }
}

static bool is_for(const struct packet *packet, unsigned process)
{
    return packet->to == process;
}

/* The process may be dead already: it may have died within its last step. */
static void kill_process(unsigned process)
{
    if (is_running(process)) {
        trace_tell_input(name_of(process), STRING_OF(_("%s is killed"), name_of(process)));
        world_kill(process);
    }
    world_lose(is_for, process);
    script.delivered[process] = 0;
}

unsigned file_next_line(void)
{
    return script.next;
}

bool file_kills_next(unsigned process)
{
    if (script.next == world.level->file->count || next_line()->process != process) {
        return false;
    }
    return next_line()->line.kind == LINE_KILL || next_line()->line.kind == LINE_RESTART;
}

bool file_take_lines(unsigned last)
{
    const unsigned first = script.next;

    for (; !recorder.failed && script.next <= last && script.next < world.level->file->count; script.next++) {
        const struct numbered_line *numbered = next_line();

        if (numbered->line.kind == LINE_EXPECT) {
            expect(numbered);
        } else if (numbered->line.kind == LINE_COMMAND) {
            type_command(numbered);
        } else {
            kill_process(numbered->process);
        }
        if (numbered->line.kind == LINE_RESTART) {
            stores_restart(numbered->process);
        }
    }
    return script.next > first;
}
