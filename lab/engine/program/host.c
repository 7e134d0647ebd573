#include "lab/engine/program/host.h"

#include "common/json.h"
#include "common/memory.h"
#include "common/subprocess.h"
#include "common/words.h"
#include "lab/engine/base/body.h"

#include "lab/engine/system/system.h"
#include <assert.h>
#include <stdlib.h>

/* The work of one exchange with the program, of each event in it, and of their bytes. */
#define WORK_OF_EXCHANGE   18
#define WORK_OF_EVENT      14
#define WORK_OF_FAST_EVENT 5 /* in a language that is compiled to machine code, before or while it runs */
#define BYTES_PER_WORK     24

#define QUOTE_COLUMNS 200

/* A state of one node, with one way to reach it. */
struct node_state {
    const struct node_state *parent;
    struct node_event event;
    const struct reaction *reaction; /* to that event */
    const struct node_state *result; /* this one, or an earlier state with the same number */
    uint64_t number;                 /* the library's; 0 if it gave none */
};

static const struct reaction no_reaction;

/* ---- troubles ---- */

static void quote_event(struct host *host, int node, struct node_event event)
{
    struct buffer *details = &host->fatal_error->details;
    struct buffer content = {0};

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

/* The file and line that a library reports for an endless loop, or NULL. */
static const struct symbol *find_stuck(const struct reaction *reaction, bool *is_stuck)
{
    for (size_t i = 0; reaction != NULL && i < reaction->count; i++) {
        if (reaction->actions[i].kind == NODE_STUCK) {
            *is_stuck = true;
            return reaction->actions[i].target;
        }
    }
    return NULL;
}

static const struct symbol *ask_where_stuck(struct dialogue *program)
{
    const struct symbol *place = NULL;
    bool is_stuck = false;
    struct text wrong;

    for (struct text rest = dialogue_interrupt(program); !is_stuck && rest.length > 0;) {
        struct reaction *reaction = reaction_parse(text_take(&rest, '\n'), &wrong);
        place = find_stuck(reaction, &is_stuck);
        free(reaction);
    }
    return place;
}

static const char *place_or_main(const struct host *host, const struct symbol *place)
{
    return place != NULL && place->length > 0 ? place->string : host->solution->main;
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

static void refuse_silence(struct host *host, struct dialogue *program, enum dialogue_status status)
{
    if (status == DIALOGUE_ENDED) {
        refuse_end(host, program);
    } else if (status == DIALOGUE_COMPUTES) {
        refuse_loop(host, ask_where_stuck(program));
    } else if (status == DIALOGUE_WAITS) {
        error_set(
            fatal_error_blame(host->fatal_error, BLAME_WAITING), ERROR_PROCESS,
            "%.100s: the program waits, and does not answer. A node must not sleep or read: use a timer",
            place_or_main(host, ask_where_stuck(program)));
    } else {
        error_set(fatal_error_blame(host->fatal_error, BLAME_STUDENT), ERROR_TOO_LONG,
                  "%.100s sends, saves and prints more than the limit of 1 MiB in one step",
                  host->solution->main);
    }
}

void host_refuse_inconsistency(struct host *host)
{
    host->is_inconsistent = host->fatal_error->blame == BLAME_NONE;
    error_set(fatal_error_blame(host->fatal_error, BLAME_STUDENT), ERROR_PROCESS,
              "%.100s does not do the same twice. A node must not use random numbers, a clock, files or "
              "threads; for a random time-out, give the timer two times",
              host->solution->main);
}

/* ---- asking ---- */

static struct dialogue *program_of(struct host *host, int node)
{
    return &host->programs[host->mode == HOST_APART ? node : 0];
}

static bool start(struct host *host, struct dialogue *program)
{
    const char *const *environment =
        LIST_OF("PYTHONHASHSEED=0", "PYTHONUTF8=1", "MALLOC_ARENA_MAX=1", "LC_ALL=C.UTF-8");
    int number = dialogue_start(program, &(struct dialogue_options){host->solution->command.items,
                                                                    environment, host->solution->folder});

    if (number != 0) {
        error_set_errno(fatal_error_blame(host->fatal_error, BLAME_MACHINE), ERROR_PROCESS, number,
                        "%.200s cannot be started", host->solution->command.items[0]);
    }
    return number == 0;
}

static uint64_t work_of_event(enum language language)
{
    bool is_fast = language == LANGUAGE_JAVA || language == LANGUAGE_JAVASCRIPT || language == LANGUAGE_C;

    return is_fast ? WORK_OF_FAST_EVENT : WORK_OF_EVENT;
}

/* With a `number`, the event begins in that state. */
static void write_event(struct host *host, int node, struct node_event event, uint64_t number)
{
    static const char *const kinds[] = {"\"start\",", "\"message\",", "\"timer\",", "\"request\","};
    static const char *const members[] = {"", "\"body\":", "\"name\":", "\"body\":"};
    struct buffer *out = &program_of(host, node)->questions;

    json_add_string(out, "{\"node\":", text_of(node_name(node)));
    json_add_value(out, ",\"event\":", text_of(kinds[event.kind]));
    if (number != 0) {
        json_add_int(out, "\"state\":", (int64_t)number);
        buffer_add_char(out, ',');
    }
    if (event.kind == ON_MESSAGE) {
        json_add_string(out, "\"sender\":", text_of(node_name(event.sender)));
        buffer_add_char(out, ',');
    }
    json_add_value(out, members[event.kind], symbol_text(event.content));
    buffer_add_string(out, "}\n");
    host->work += work_of_event(host->solution->language) + event.content->length / BYTES_PER_WORK;
}

/* Removes ["state",N] from the end of an answer, so that equal reactions have equal texts. Returns N or 0. */
static uint64_t take_number(struct buffer *answer)
{
    const char *opening = text_find_last(buffer_text(answer), '[');
    struct text parts[2];
    int64_t number;

    if (opening == NULL || opening == answer->bytes || answer->bytes[answer->length - 1] != ']') {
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
    uint64_t key = symbol_hash_of(answer);
    struct reaction *reaction = table_get(&host->reactions, key);
    struct text wrong;
    bool is_stuck = false;

    if (reaction != NULL) {
        return reaction;
    }
    reaction = reaction_parse(answer, &wrong);
    if (reaction == NULL) {
        error_set(fatal_error_blame(host->fatal_error, BLAME_STUDENT), ERROR_NOT_JSON,
                  "%.100s wrote something that is no action of a node", host->solution->main);
        fatal_error_quote(host->fatal_error, wrong);
        return NULL;
    }
    table_put(&host->reactions, key, reaction);
    const struct symbol *place = find_stuck(reaction, &is_stuck);
    if (is_stuck) {
        refuse_loop(host, place);
        return NULL;
    }
    return reaction;
}

/* Reads the answer to `event`. Returns NULL after a fatal error. */
static const struct reaction *read_reaction(struct host *host, int node, struct node_event event,
                                            uint64_t *number)
{
    struct dialogue *program = program_of(host, node);
    const struct reaction *reaction = NULL;
    struct text line;
    enum dialogue_status status = dialogue_read(program, &line);

    if (status == DIALOGUE_ANSWERED) {
        buffer_clear(&host->answer);
        buffer_add_text(&host->answer, line);
        *number = take_number(&host->answer);
        host->work += host->answer.length / BYTES_PER_WORK;
        reaction = parse(host, buffer_text(&host->answer));
    } else {
        refuse_silence(host, program, status);
    }
    if (reaction == NULL) {
        quote_event(host, node, event);
    }
    return reaction;
}

/* Checks that a known event has the same reaction again. */
static bool is_repeated(struct host *host, int node, const struct node_state *known,
                        const struct reaction *reaction)
{
    if (reaction != NULL && reaction->digest != known->reaction->digest) {
        host_refuse_inconsistency(host);
        quote_event(host, node, known->event);
    }
    return host->fatal_error->blame == BLAME_NONE;
}

/* Fills `path` with the states from `state` back to one that the program can return to. Returns the number
 * that brings it there, or 0 if the node is in that state already. */
static uint64_t find_path(struct host *host, int node, const struct node_state *state)
{
    host->path_length = 0;
    for (; state != NULL && state != host->current[node]; state = state->parent) {
        if (state->number != 0) {
            return state->number;
        }
        host->path = memory_grow(host->path, &host->path_capacity, host->path_length + 1, sizeof(void *));
        host->path[host->path_length++] = state;
    }
    return 0;
}

/* Brings the node into `state`, and gives it the event, in one exchange. Returns NULL after a fatal error. */
static const struct reaction *ask(struct host *host, int node, const struct node_state *state,
                                  struct node_event event, uint64_t *number)
{
    struct dialogue *program = program_of(host, node);

    if (program->pid == 0 && !start(host, program)) {
        return NULL;
    }
    uint64_t first_number = find_path(host, node, state);
    for (size_t i = host->path_length; i-- > 0; first_number = 0) {
        write_event(host, node, host->path[i]->event, first_number);
    }
    write_event(host, node, event, first_number);
    host->work += WORK_OF_EXCHANGE;
    for (size_t i = host->path_length; i-- > 0;) {
        const struct node_state *known = host->path[i];
        if (!is_repeated(host, node, known, read_reaction(host, node, known->event, number))) {
            return NULL;
        }
    }
    return read_reaction(host, node, event, number);
}

/* ---- remembering ---- */

/* Numbered states with the same number are one state, however the node reached them. */
static const struct node_state *remember(struct host *host, int node, uint64_t key, struct node_state made)
{
    struct node_state *state = memory_new(sizeof *state);

    *state = made;
    state->result = state;
    table_put(&host->transitions, key, state);
    if (state->number != 0) {
        uint64_t number_key = hash_add(state->number, (uint64_t)node);
        const struct node_state **first = table_get(&host->numbered_states, number_key);
        if (first == NULL) {
            first = memory_new(sizeof(const struct node_state *));
            *first = state;
            table_put(&host->numbered_states, number_key, first);
        }
        state->result = *first;
        host->has_numbers = true;
    }
    return state;
}

const struct reaction *host_react(struct host *host, int node, const struct node_state **state,
                                  struct node_event event)
{
    uint64_t source = (uint64_t)node << 16 | (uint64_t)event.sender << 8 | event.kind;
    uint64_t key = hash_add(hash_add((uintptr_t)*state, event.content->hash), source);
    const struct node_state *known = table_get(&host->transitions, key);
    bool must_ask = known == NULL || host->is_verifying || host->mode == HOST_APART;
    uint64_t number = 0;

    assert((*state == NULL) == (event.kind == ON_START) || host->fatal_error->blame != BLAME_NONE);
    if (host->fatal_error->blame != BLAME_NONE) {
        return &no_reaction;
    }
    if (must_ask) {
        const struct reaction *reaction = ask(host, node, *state, event, &number);
        if (reaction == NULL || (known != NULL && !is_repeated(host, node, known, reaction))) {
            return &no_reaction;
        }
        if (known == NULL) {
            struct node_state made = {*state, event, reaction,
                                      .number = host->mode == HOST_NUMBERED ? number : 0};
            known = remember(host, node, key, made);
        }
        host->current[node] = known->result;
    }
    *state = known->result;
    return known->reaction;
}

void host_crash(struct host *host, int node)
{
    if (host->mode == HOST_APART) {
        dialogue_stop(&host->programs[node]);
        host->current[node] = NULL;
    }
}

void host_close(struct host *host)
{
    for (int node = 0; node < NODES_MAX; node++) {
        dialogue_stop(&host->programs[node]);
    }
    table_free(&host->transitions);
    table_free(&host->numbered_states);
    table_free(&host->reactions);
    buffer_free(&host->answer);
    free(host->path);
    *host = (struct host){0};
}
