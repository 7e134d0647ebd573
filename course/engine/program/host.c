#include "course/engine/program/host.h"

#include "common/memory.h"
#include "course/engine/program/host_lines.h"

#include <assert.h>
#include <stdlib.h>

/* The frozen clock shows a time in 2025. The racing clock starts 400 days later, and gains an hour, a minute,
 * a second and a millisecond with each event, so that each part of a date differs. */
#define FROZEN_MS       1735732800000
#define RACING_FROM_MS  (FROZEN_MS + 400 * INT64_C(86400000))
#define RACING_STEP_MS  3661001
#define RACING_EVENTS   1000 /* the host may spend so many events on the racing clock, */
#define RACING_ONE_FROM 16   /* and one more for so many new transitions */

#define TICKS_MAX 64 /* in one question */

/* A state of one node, with one way to reach it. */
struct node_state {
    struct node_state *parent;
    struct node_event event;
    const struct reaction *reaction; /* to that event */
    struct node_state *result;       /* this one, or an earlier state with the same number */
    uint64_t number;                 /* the library's; 0 if it gave none */
    int copy;                        /* that was in this state last */
    int idle_ticks;                  /* how many times in a row that event has only set timers */
    bool has_read_clock;             /* on the way to this state */
};

/* An event that the program has yet to answer. */
struct host_question {
    int node, copy;
    struct node_state *state;
    struct node_event event;
    uint64_t key;
    size_t path_start, path_end;     /* the repeated events before it, in the host's `path` */
    bool has_clock;                  /* its line has the time and the seed */
    const struct node_state *answer; /* the transition, if it is a new one */
};

static const struct reaction no_reaction;

static bool has_failed(const struct host *host)
{
    return host->fatal_error->blame != BLAME_NONE;
}

static size_t count_actions(const struct reaction *reaction, enum node_action_kind kind)
{
    size_t count = 0;

    for (size_t i = 0; i < reaction->count; i++) {
        count += reaction->actions[i].kind == kind;
    }
    return count;
}

/* ---- remembering ---- */

/* Returns the remembered transition, or else nullptr and the key for it. The first transition from a state by
 * an event may have used the time or the seed. For other values of those, the search goes on with a new key.
 */
static const struct node_state *find_transition(const struct host *host, int node,
                                                const struct node_state *state, struct node_event event,
                                                uint64_t *key)
{
    uint64_t source = (uint64_t)node << 16 | (uint64_t)event.sender << 8 | event.kind;
    const struct node_state *known;

    *key = hash_add(hash_add((uintptr_t)state, event.content->hash), source);
    while ((known = table_get(&host->transitions, *key)) != nullptr) {
        int64_t now_ms = known->reaction->has_clock_mark ? event.now_ms : known->event.now_ms;
        uint64_t seed = known->reaction->draws_random ? event.seed : known->event.seed;
        if (now_ms == known->event.now_ms && seed == known->event.seed) {
            break;
        }
        *key = hash_add(hash_add(*key, (uint64_t)now_ms), seed);
    }
    return known;
}

/* How many times in a row this event has been an idle tick on the way to `state`. */
static int idle_ticks_before(const struct node_state *state, struct node_event event)
{
    bool is_same_timer = state != nullptr && event.kind == ON_TIMER && state->event.content == event.content;

    return is_same_timer ? state->idle_ticks : 0;
}

/* Numbered states with the same number are one state, however the node reached them. */
static const struct node_state *remember(struct host *host, int node, uint64_t key, struct node_state made)
{
    struct node_state *state = memory_new(sizeof *state);
    const struct reaction *reaction = made.reaction;
    bool is_idle =
        count_actions(reaction, NODE_SETS_TIMER) + count_actions(reaction, NODE_PRINTS) == reaction->count;

    *state = made;
    state->result = state;
    state->idle_ticks = is_idle ? 1 + idle_ticks_before(made.parent, made.event) : 0;
    state->has_read_clock =
        reaction->has_clock_mark || (made.parent != nullptr && made.parent->has_read_clock);
    table_put(&host->transitions, key, state);
    if (state->number != 0) {
        uint64_t number_key = hash_add(state->number, (uint64_t)node);
        struct node_state **first = table_get(&host->numbered_states, number_key);
        if (first == nullptr) {
            first = memory_new(sizeof(struct node_state *));
            *first = state;
            table_put(&host->numbered_states, number_key, first);
        }
        state->result = *first;
        host->has_numbers = true;
    }
    return state;
}

/* ---- the program's copies of nodes ---- */

/* Without copies, the program has each node once, and the host's `copies` are indexed by node. */
static bool has_copies(const struct host *host)
{
    return host_has_library(host) && host->mode != HOST_APART;
}

static bool is_held(const struct host *host, const struct node_state *state)
{
    return host->copies[state->copy].state == state;
}

/* Chooses a copy to overwrite. A copy that was used since its last turn gets a second chance. */
static int spare_copy(struct host *host, int node)
{
    if (!has_copies(host)) {
        return node;
    }
    for (;;) {
        host->last_spare = host->last_spare % (HOST_COPIES - 1) + 1;
        struct host_copy *copy = &host->copies[host->last_spare];
        if (!copy->is_recent) {
            return host->last_spare;
        }
        copy->is_recent = false;
    }
}

/* ---- asking ---- */

static void add_to_path(struct host *host, const struct node_state *state)
{
    host->path = memory_grow(host->path, &host->path_capacity, host->path_length + 1, sizeof(void *));
    host->path[host->path_length++] = state;
}

/* Writes the events that bring a copy of the node into the question's state, and then its own event. They
 * begin in the nearest earlier state that a copy holds or that has a number, or else with the start. */
static void write_question(struct host *host, struct host_question *question)
{
    const struct node_state *from = question->state;

    question->path_start = host->path_length;
    for (; from != nullptr && !is_held(host, from) && from->number == 0; from = from->parent) {
        add_to_path(host, from);
    }
    question->path_end = host->path_length;

    bool continues = from != nullptr && is_held(host, from);
    question->copy = continues ? from->copy : spare_copy(host, question->node);
    struct host_copy *copy = &host->copies[question->copy];
    *copy = (struct host_copy){.open_questions = copy->open_questions + 1, .is_recent = true};

    struct host_hints hints = {.copy = has_copies(host) ? question->copy : 0,
                               .number = from != nullptr && !continues ? from->number : 0};
    for (size_t i = question->path_end; i-- > question->path_start; hints.number = 0) {
        host_write(host, question->node, host->path[i]->event, hints);
    }
    /* A node that counts ticks will probably get as many again. */
    int ticks = idle_ticks_before(question->state, question->event);
    if (ticks > 1 && host_has_library(host) && !host->is_verifying && host->mode != HOST_APART) {
        hints.ticks = ticks < TICKS_MAX ? ticks : TICKS_MAX;
    }
    question->has_clock = host_sends_clock(host);
    host_write(host, question->node, question->event, hints);
}

static void ask(struct host *host, struct host_question question)
{
    if (host_start(host, question.node)) {
        write_question(host, &question);
        *memory_add(host->questions, host->question_count, host->question_capacity) = question;
    }
}

/* Checks that a known event has the same reaction again. */
static bool is_repeated(struct host *host, int node, const struct node_state *known,
                        const struct reaction *reaction)
{
    if (reaction != nullptr && reaction->digest != known->reaction->digest) {
        host_refuse_inconsistency(host);
        host_quote_event(host, node, known->event);
    }
    return !has_failed(host);
}

/* Reads the answer to the question's event, and the answers to further ticks. Returns the state in which they
 * leave the copy; nullptr if it is unknown. */
static struct node_state *read_transitions(struct host *host, struct host_question *question)
{
    struct node_state *state = question->state;
    bool uses_numbers = host->mode == HOST_FROZEN || host->mode == HOST_NUMBERED;

    for (int tick = 0; tick < TICKS_MAX; tick++) {
        uint64_t key, number;
        const struct reaction *reaction = host_read(host, question->node, question->event, &number);
        if (reaction == nullptr) {
            return nullptr;
        }
        if (!question->has_clock && (reaction->has_clock_mark || reaction->draws_random)) {
            host->has_asked_for_clock = true; /* host_react asks again */
            return nullptr;
        }
        const struct node_state *known = find_transition(host, question->node, state, question->event, &key);
        if (known == nullptr) {
            struct node_state made = {state, question->event, reaction, .number = uses_numbers ? number : 0};
            known = question->answer = remember(host, question->node, key, made);
        }
        state = known->result;
        if (!is_repeated(host, question->node, known, reaction) || !reaction->has_more ||
            question->event.kind != ON_TIMER) {
            break;
        }
    }
    return state;
}

static void read_answers(struct host *host, struct host_question *question)
{
    struct host_copy *copy = &host->copies[question->copy];
    uint64_t number;

    for (size_t i = question->path_end; i-- > question->path_start;) {
        const struct node_state *known = host->path[i];
        if (!is_repeated(host, question->node, known,
                         host_read(host, question->node, known->event, &number))) {
            return;
        }
    }
    struct node_state *state = read_transitions(host, question);
    if (--copy->open_questions == 0 && state != nullptr) {
        copy->state = state;
        state->copy = question->copy;
    }
}

/* ---- the frozen clock ---- */

/* Repeats the node's way to `state` with a racing clock. Returns true if only its prints change. */
static bool ignores_racing_clock(struct host *host, int node, const struct node_state *state)
{
    int copy = spare_copy(host, node);
    int64_t now_ms = RACING_FROM_MS;
    uint64_t number;
    bool is_same = true;

    host->copies[copy].state = nullptr;
    for (host->path_length = 0; state != nullptr; state = state->parent) {
        add_to_path(host, state);
    }
    for (size_t i = host->path_length; i-- > 0; now_ms += RACING_STEP_MS) {
        struct node_event event = host->path[i]->event;
        event.now_ms = now_ms;
        host_write(host, node, event, (struct host_hints){.copy = has_copies(host) ? copy : 0});
    }
    for (size_t i = host->path_length; i-- > 0 && is_same;) {
        const struct reaction *reaction = host_read(host, node, host->path[i]->event, &number);
        is_same = reaction != nullptr && reaction->digest == host->path[i]->reaction->digest;
    }
    host->racing_events += host->path_length;
    return is_same;
}

/* Checks that the clock serves only for prints on the way to a new state. A start may also keep its time, to
 * print the time since then. */
static void check_frozen_clock(struct host *host, int node, const struct node_state *state)
{
    bool is_for_no_print = state->reaction->has_clock_mark && state->event.kind != ON_START &&
                           count_actions(state->reaction, NODE_PRINTS) == 0;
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

/* ---- reactions ---- */

void host_flush(struct host *host)
{
    struct host_question *end = host->questions + host->question_count;

    for (struct host_question *question = host->questions; question < end && !has_failed(host); question++) {
        read_answers(host, question);
    }
    for (struct host_question *question = host->questions; question < end && !has_failed(host); question++) {
        if (host->mode == HOST_FROZEN && question->answer != nullptr && question->answer->has_read_clock) {
            check_frozen_clock(host, question->node, question->answer);
        }
    }
    host->question_count = host->path_length = 0;
}

static struct host_question make_question(const struct host *host, int node, const struct node_state *state,
                                          struct node_event event)
{
    assert((state == nullptr) == (event.kind == ON_START) || has_failed(host));
    if (host->mode == HOST_FROZEN) {
        event.now_ms = FROZEN_MS;
    }
    return (struct host_question){.node = node,
                                  .state = state != nullptr ? state->result : nullptr,
                                  .event = event};
}

static const struct node_state *look_up(const struct host *host, struct host_question *question)
{
    return find_transition(host, question->node, question->state, question->event, &question->key);
}

static bool asks_again(const struct host *host)
{
    return host->is_verifying || host->mode == HOST_APART;
}

/* The search often looks at a reaction before it takes the step. To ask a second time, the host would have to
 * repeat all events of the node, so the cost of a run would grow with the square of its length. */
static bool was_just_answered(const struct host *host, const struct node_state *known)
{
    return known != nullptr && known == host->last_answer && is_held(host, known->result);
}

bool host_prepare(struct host *host, int node, const struct node_state *state, struct node_event event)
{
    struct host_question question = make_question(host, node, state, event);
    bool can_wait = !asks_again(host) && (has_copies(host) || (state != nullptr && state->number != 0));

    if (!can_wait || has_failed(host) || look_up(host, &question) != nullptr) {
        return true;
    }
    for (size_t i = 0; i < host->question_count; i++) {
        if (host->questions[i].key == question.key) {
            return false;
        }
    }
    ask(host, question);
    return false;
}

const struct reaction *host_react(struct host *host, int node, const struct node_state **state,
                                  struct node_event event)
{
    struct host_question question = make_question(host, node, *state, event);
    const struct node_state *known = look_up(host, &question);

    if (asks_again(host) && !was_just_answered(host, known)) {
        known = nullptr;
    }
    while (known == nullptr && !has_failed(host)) {
        ask(host, question);
        host_flush(host);
        known = look_up(host, &question);
    }
    if (has_failed(host)) {
        return &no_reaction;
    }
    host->last_answer = known;
    *state = known->result;
    return known->reaction;
}

const struct reaction *host_trace_lines(struct host *host, int node, const struct node_event *events,
                                        size_t count)
{
    const struct reaction *reaction = nullptr;
    int copy = spare_copy(host, node);
    uint64_t number;

    host_crash(host, node);
    host->copies[copy].state = nullptr;
    for (size_t i = 0; i < count && !has_failed(host) && host_start(host, node); i++) {
        struct node_event event = events[i];
        event.now_ms = host->mode == HOST_FROZEN ? FROZEN_MS : event.now_ms;
        host_write(host, node, event,
                   (struct host_hints){.copy = has_copies(host) ? copy : 0,
                                       .wants_lines = i + 1 == count && host_has_library(host)});
        reaction = host_read(host, node, event, &number);
    }
    return has_failed(host) ? nullptr : reaction;
}

void host_crash(struct host *host, int node)
{
    if (host->mode == HOST_APART) {
        dialogue_stop(&host->programs[node]);
        host->copies[node].state = nullptr;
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
    free(host->questions);
    free(host->path);
    *host = (struct host){};
}
