#include "course/engine/program/host_lines.h"

#include "common/base/words.h"
#include "common/json/json.h"
#include "course/engine/base/body.h"
#include "course/engine/system/system.h"
#include "lab/base/subprocess.h"

#define QUOTE_COLUMNS 200
#define SEED_MASK     ((UINT64_C(1) << 48) - 1) /* every reader of JSON holds such a number exactly */

/* ---- fatal errors ---- */

void host_quote_event(struct host *host, int node, struct node_event event)
{
    struct buffer *details = &host->fatal_error->details;
    struct buffer content = {};

    if (event.kind != ON_START) {
        body_show(&content, symbol_text(event.content));
    }
    struct text shown = text_of_width(buffer_text(&content), QUOTE_COLUMNS);
    const char *what = symbol_of(shown)->string;
    switch (event.kind) {
    case ON_START:
        buffer_add_format(details, _("The last event: %s starts."), node_name(node));
        break;
    case ON_MESSAGE:
        buffer_add_format(details, _("The last event: %s gets %s from %s."), node_name(node), what,
                          node_name(event.sender));
        break;
    case ON_TIMER:
        buffer_add_format(details, _("The last event: the timer %s fires at %s."), what, node_name(node));
        break;
    case ON_REQUEST:
        buffer_add_format(details, _("The last event: %s is asked: %s."), node_name(node), what);
        break;
    }
    buffer_add_char(details, '\n');
    buffer_free(&content);
}

static const char *place_or_main(const struct host *host, const struct symbol *place)
{
    return place != nullptr && place->length > 0 ? place->string : host->solution->main;
}

static void refuse_loop(struct host *host, const struct symbol *place)
{
    error_set(fatal_error_blame(host->fatal_error, BLAME_STUDENT), ERROR_PROCESS,
              "%.100s: an endless loop? A node must return from each call, and wait with a timer",
              place_or_main(host, place));
}

static void refuse_end(struct host *host, const struct dialogue *program)
{
    struct error *error = fatal_error_blame(host->fatal_error, BLAME_STUDENT);

    if (program->end_signal != 0) {
        error_set(error, ERROR_PROCESS, "%.100s was ended by the signal %d (%s)", host->solution->main,
                  program->end_signal, system_signal_name(program->end_signal));
    } else {
        error_set(error, ERROR_PROCESS, "%.100s ended with the exit status %d, and did not answer",
                  host->solution->main, program->exit_status);
    }
    fatal_error_quote(host->fatal_error, buffer_text(&program->errors));
}

static void refuse_size(struct host *host, const struct symbol *place)
{
    error_set(fatal_error_blame(host->fatal_error, BLAME_STUDENT), ERROR_TOO_LONG,
              "%.100s sends, saves and prints more than the limit of 1 MiB in one step",
              place_or_main(host, place));
}

/* `place` is the file and line at which the library says that it is stuck, or nullptr. */
static void refuse_silence(struct host *host, const struct dialogue *program, enum dialogue_status status,
                           const struct symbol *place)
{
    if (status == DIALOGUE_ENDED) {
        refuse_end(host, program);
    } else if (status == DIALOGUE_COMPUTES) {
        refuse_loop(host, place);
    } else if (status == DIALOGUE_WAITS) {
        error_set(
            fatal_error_blame(host->fatal_error, BLAME_WAITING), ERROR_PROCESS,
            "%.100s: the program waits, and does not answer. A node must not sleep or read: use a timer",
            place_or_main(host, place));
    } else {
        refuse_size(host, place);
    }
}

void host_refuse_inconsistency(struct host *host)
{
    host->is_inconsistent = host->fatal_error->blame == BLAME_NONE;
    error_set(fatal_error_blame(host->fatal_error, BLAME_STUDENT), ERROR_PROCESS,
              "%.100s does not do the same twice. A node must not depend on files, threads, the addresses of "
              "objects, or variables that it shares with other nodes",
              host->solution->main);
}

/* ---- writing ---- */

static struct dialogue *program_of(struct host *host, int node)
{
    return &host->programs[host->mode == HOST_APART ? node : 0];
}

static bool start(struct host *host, struct dialogue *program)
{
    const char *const *environment =
        LIST_OF("PYTHONHASHSEED=0", "PYTHONUTF8=1", "MALLOC_ARENA_MAX=1", "LC_ALL=C.UTF-8", "TZ=UTC");
    int number = dialogue_start(program, &(struct dialogue_options){host->solution->command.items,
                                                                    environment, host->solution->folder});

    if (number != 0) {
        error_set_errno(fatal_error_blame(host->fatal_error, BLAME_MACHINE), ERROR_PROCESS, number,
                        "%.200s cannot be started", host->solution->command.items[0]);
    }
    return number == 0;
}

bool host_start(struct host *host, int node)
{
    return program_of(host, node)->pid != 0 || start(host, program_of(host, node));
}

static void add_number(struct buffer *out, const char *name, int64_t number)
{
    json_add_int(out, name, number);
    buffer_add_char(out, ',');
}

void host_write(struct host *host, int node, struct node_event event, struct host_hints hints)
{
    static const char *const kinds[] = {"\"start\",", "\"message\",", "\"timer\",", "\"request\","};
    static const char *const members[] = {"", "\"body\":", "\"name\":", "\"body\":"};
    struct buffer *out = &program_of(host, node)->questions;

    json_add_string(out, "{\"node\":", text_of(node_name(node)));
    json_add_value(out, ",\"event\":", text_of(kinds[event.kind]));
    if (hints.copy != 0) {
        add_number(out, "\"copy\":", hints.copy);
    }
    if (hints.number != 0) {
        add_number(out, "\"state\":", (int64_t)hints.number);
    }
    if (hints.ticks != 0) {
        add_number(out, "\"ticks\":", hints.ticks);
    }
    if (hints.wants_lines) {
        buffer_add_string(out, "\"lines\":true,");
    }
    if (host_sends_clock(host)) {
        add_number(out, "\"now\":", event.now_ms);
        add_number(out, "\"seed\":", (int64_t)(event.seed & SEED_MASK));
    }
    if (event.kind == ON_MESSAGE) {
        json_add_string(out, "\"sender\":", text_of(node_name(event.sender)));
        buffer_add_char(out, ',');
    }
    json_add_value(out, members[event.kind], symbol_text(event.content));
    buffer_add_string(out, "}\n");
}

/* ---- reading ---- */

/* Removes ["state",N] from the end of an answer, so that equal reactions have equal texts. Returns N or 0. */
static uint64_t take_number(struct buffer *answer)
{
    const char *opening = text_find_last(buffer_text(answer), '[');
    struct text parts[2];
    int64_t number;

    if (opening == nullptr || opening == answer->bytes || answer->bytes[answer->length - 1] != ']') {
        return 0;
    }
    struct text before = {answer->bytes, (size_t)(opening - answer->bytes)};
    struct text last = {opening, answer->length - before.length - 1};
    if (body_items(last, parts, 2) != 2 || !text_is(parts[0], "\"state\"") ||
        !text_to_int(parts[1], 1, INT64_MAX, &number)) {
        return 0;
    }
    before = text_trim(before);
    answer->length = before.length - (before.bytes[before.length - 1] == ',');
    buffer_add_char(answer, ']');
    return (uint64_t)number;
}

static const struct reaction *parse(struct host *host, struct text answer)
{
    uint64_t key = hash_add(symbol_hash_of(answer), host->mode == HOST_FROZEN);
    struct reaction *reaction = table_get(&host->reactions, key);
    struct text wrong;

    if (reaction != nullptr) {
        return reaction;
    }
    reaction = reaction_parse(answer, &wrong);
    if (reaction == nullptr) {
        error_set(fatal_error_blame(host->fatal_error, BLAME_STUDENT), ERROR_NOT_JSON,
                  "%.100s wrote something that is no action of a node", host->solution->main);
        fatal_error_quote(host->fatal_error, wrong);
        return nullptr;
    }
    reaction->reads_clock = reaction->has_clock_mark && host->mode != HOST_FROZEN;
    table_put(&host->reactions, key, reaction);
    return reaction;
}

/* Returns true if the library reports a step that is endless or too large. No search could repeat it often.
 */
static bool refuse_excess(struct host *host, const struct dialogue *program, const struct reaction *reaction)
{
    for (const struct node_action *action = reaction->actions; action < reaction->actions + reaction->count;
         action++) {
        if (action->kind == NODE_STUCK) {
            enum dialogue_status status =
                host->silence == DIALOGUE_WAITS ? DIALOGUE_WAITS : DIALOGUE_COMPUTES;
            refuse_silence(host, program, status, action->target);
            return true;
        }
        if (action->kind == NODE_FORBIDDEN && strcmp(action->name->string, NODE_TOO_LARGE) == 0) {
            refuse_size(host, action->target);
            return true;
        }
    }
    return false;
}

/* A library that is interrupted still writes the answers that it has, and then the line at which it is stuck.
 * So the reading goes on until that answer, which belongs to the event at fault. */
static enum dialogue_status read_line(struct host *host, struct dialogue *program, struct text *line)
{
    if (host->silence == DIALOGUE_ANSWERED) {
        enum dialogue_status status = dialogue_read(program, line);
        if (status != DIALOGUE_COMPUTES && status != DIALOGUE_WAITS) {
            return status;
        }
        host->silence = status;
        dialogue_interrupt(program);
    }
    bool has_line = text_find_last(dialogue_unread(program), '\n') != nullptr;
    return has_line ? dialogue_read(program, line) : host->silence;
}

const struct reaction *host_read(struct host *host, int node, struct node_event event, uint64_t *number)
{
    struct dialogue *program = program_of(host, node);
    const struct reaction *reaction = nullptr;
    struct text line;
    enum dialogue_status status = read_line(host, program, &line);

    if (status == DIALOGUE_ANSWERED) {
        buffer_clear(&host->answer);
        buffer_add_text(&host->answer, line);
        *number = take_number(&host->answer);
        reaction = parse(host, buffer_text(&host->answer));
    } else {
        refuse_silence(host, program, status, nullptr);
    }
    if (reaction != nullptr && refuse_excess(host, program, reaction)) {
        reaction = nullptr;
    }
    if (reaction == nullptr) {
        host_quote_event(host, node, event);
    }
    return reaction;
}
