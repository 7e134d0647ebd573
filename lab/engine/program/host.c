#include "lab/engine/program/host.h"

#include "common/json.h"
#include "common/memory.h"
#include "common/subprocess.h"
#include "lab/engine/base/body.h"
#include "lab/engine/program/host_errors.h"

#include <assert.h>
#include <stdlib.h>

/* The work of one exchange with the program, of each event in it, and of their bytes. */
#define WORK_OF_EXCHANGE   18
#define WORK_OF_EVENT      14
#define WORK_OF_FAST_EVENT 5 /* in a language that is compiled to machine code, before or while it runs */
#define BYTES_PER_WORK     24

/* The frozen clock shows a time in 2025. The racing clock starts 400 days later, and gains an hour, a minute,
 * a second and a millisecond with each event, so that each part of a date differs. */
#define FROZEN_MS       1735732800000
#define RACING_FROM_MS  (FROZEN_MS + 400 * INT64_C(86400000))
#define RACING_STEP_MS  3661001
#define RACING_EVENTS   1000 /* the host may spend so many events on the racing clock, */
#define RACING_ONE_FROM 16   /* and one more for so many new transitions */

#define SEED_MASK ((UINT64_C(1) << 48) - 1) /* every reader of JSON holds such a number exactly */

/* A state of one node, with one way to reach it. */
struct node_state {
    const struct node_state *parent;
    struct node_event event;
    const struct reaction *reaction; /* to that event */
    const struct node_state *result; /* this one, or an earlier state with the same number */
    uint64_t number;                 /* the library's; 0 if it gave none */
    bool has_read_clock;             /* on the way to this state */
};

static const struct reaction no_reaction;

/* ---- asking ---- */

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

static uint64_t work_of_event(enum language language)
{
    bool is_fast = language == LANGUAGE_JAVA || language == LANGUAGE_JAVASCRIPT || language == LANGUAGE_C;

    return is_fast ? WORK_OF_FAST_EVENT : WORK_OF_EVENT;
}

/* A program that speaks the protocol itself may refuse members that it does not know. */
static bool gets_clock(const struct host *host)
{
    return host->solution->language != LANGUAGE_UNKNOWN || host->has_asked_for_clock;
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
    if (gets_clock(host)) {
        json_add_int(out, "\"now\":", event.now_ms);
        json_add_int(out, ",\"seed\":", (int64_t)(event.seed & SEED_MASK));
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
    uint64_t key = hash_add(symbol_hash_of(answer), host->mode == HOST_FROZEN);
    struct reaction *reaction = table_get(&host->reactions, key);
    struct text wrong;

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
    reaction->reads_clock = reaction->has_clock_mark && host->mode != HOST_FROZEN;
    table_put(&host->reactions, key, reaction);
    return host_accepts(host, reaction) ? reaction : NULL;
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
        host_refuse_silence(host, program, status);
    }
    if (reaction == NULL) {
        host_quote_event(host, node, event);
    }
    return reaction;
}

/* Checks that a known event has the same reaction again. */
static bool is_repeated(struct host *host, int node, const struct node_state *known,
                        const struct reaction *reaction)
{
    if (reaction != NULL && reaction->digest != known->reaction->digest) {
        host_refuse_inconsistency(host);
        host_quote_event(host, node, known->event);
    }
    return host->fatal_error->blame == BLAME_NONE;
}

static void add_to_path(struct host *host, const struct node_state *state)
{
    host->path = memory_grow(host->path, &host->path_capacity, host->path_length + 1, sizeof(void *));
    host->path[host->path_length++] = state;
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
        add_to_path(host, state);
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
    const struct reaction *reaction = read_reaction(host, node, event, number);
    if (reaction != NULL && !gets_clock(host) && (reaction->has_clock_mark || reaction->draws_random)) {
        host->has_asked_for_clock = true;
        host->current[node] = NULL;
        return ask(host, node, state, event, number);
    }
    return reaction;
}

/* ---- the frozen clock ---- */

/* Repeats the node's way to `state` with a racing clock. Returns true if only its prints change. */
static bool ignores_racing_clock(struct host *host, int node, const struct node_state *state)
{
    int64_t now_ms = RACING_FROM_MS;
    uint64_t number;
    bool is_same = true;

    for (host->path_length = 0; state != NULL; state = state->parent) {
        add_to_path(host, state);
    }
    for (size_t i = host->path_length; i-- > 0; now_ms += RACING_STEP_MS) {
        struct node_event event = host->path[i]->event;
        event.now_ms = now_ms;
        write_event(host, node, event, 0);
    }
    for (size_t i = host->path_length; i-- > 0 && is_same;) {
        const struct reaction *reaction = read_reaction(host, node, host->path[i]->event, &number);
        is_same = reaction != NULL && reaction->digest == host->path[i]->reaction->digest;
    }
    host->current[node] = NULL;
    host->racing_events += host->path_length;
    return is_same;
}

static bool prints(const struct reaction *reaction)
{
    for (size_t i = 0; i < reaction->count; i++) {
        if (reaction->actions[i].kind == NODE_PRINTS) {
            return true;
        }
    }
    return false;
}

/* Checks that the clock serves only for prints on the way to a new state. A start may also keep its time, to
 * print the time since then. */
static void check_frozen_clock(struct host *host, int node, const struct node_state *state)
{
    bool is_for_no_print =
        state->reaction->has_clock_mark && state->event.kind != ON_START && !prints(state->reaction);
    bool is_sampled = host->racing_events < RACING_EVENTS + host->transitions.count / RACING_ONE_FROM;

    if (is_for_no_print || (is_sampled && !ignores_racing_clock(host, node, state))) {
        host_refuse_inconsistency(host);
        host->is_inconsistent = true; /* also if the racing clock has caused another fatal error */
    }
}

void host_thaw(struct host *host)
{
    if (host->mode == HOST_FROZEN) {
        host->mode = HOST_NUMBERED;
    }
}

/* ---- remembering ---- */

/* Numbered states with the same number are one state, however the node reached them. */
static const struct node_state *remember(struct host *host, int node, uint64_t key, struct node_state made)
{
    struct node_state *state = memory_new(sizeof *state);

    *state = made;
    state->result = state;
    state->has_read_clock =
        made.reaction->has_clock_mark || (made.parent != NULL && made.parent->has_read_clock);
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

/* Returns the remembered transition, or else NULL and the key for it. The first transition from a state by an
 * event may have used the time or the seed. For other values of those, the search goes on with a new key. */
static const struct node_state *find_transition(const struct host *host, int node,
                                                const struct node_state *state, struct node_event event,
                                                uint64_t *key)
{
    uint64_t source = (uint64_t)node << 16 | (uint64_t)event.sender << 8 | event.kind;
    const struct node_state *known;

    *key = hash_add(hash_add((uintptr_t)state, event.content->hash), source);
    while ((known = table_get(&host->transitions, *key)) != NULL) {
        int64_t now_ms = known->reaction->has_clock_mark ? event.now_ms : known->event.now_ms;
        uint64_t seed = known->reaction->draws_random ? event.seed : known->event.seed;
        if (now_ms == known->event.now_ms && seed == known->event.seed) {
            break;
        }
        *key = hash_add(hash_add(*key, (uint64_t)now_ms), seed);
    }
    return known;
}

const struct reaction *host_react(struct host *host, int node, const struct node_state **state,
                                  struct node_event event)
{
    uint64_t key;
    uint64_t number = 0;

    assert((*state == NULL) == (event.kind == ON_START) || host->fatal_error->blame != BLAME_NONE);
    if (host->fatal_error->blame != BLAME_NONE) {
        return &no_reaction;
    }
    if (host->mode == HOST_FROZEN) {
        event.now_ms = FROZEN_MS;
    }
    const struct node_state *known = find_transition(host, node, *state, event, &key);
    bool is_new = known == NULL;
    if (is_new || host->is_verifying || host->mode == HOST_APART) {
        const struct reaction *reaction = ask(host, node, *state, event, &number);
        if (reaction == NULL || (!is_new && !is_repeated(host, node, known, reaction))) {
            return &no_reaction;
        }
        if (is_new) {
            bool uses_numbers = host->mode == HOST_FROZEN || host->mode == HOST_NUMBERED;
            struct node_state made = {*state, event, reaction, .number = uses_numbers ? number : 0};
            known = remember(host, node, key, made);
        }
        host->current[node] = known->result;
    }
    if (is_new && known->has_read_clock && host->mode == HOST_FROZEN) {
        check_frozen_clock(host, node, known);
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
