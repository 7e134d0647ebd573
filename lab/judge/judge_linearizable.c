/* Linearizable reads: passes each key's operations to linearizability.h. */
#include "lab/judge/judge_parts.h"
#include "lab/judge/linearizability.h"

/* Configurations that the search may visit for all keys together; this takes seconds. */
#define BUDGET (10 * (uint64_t)REGISTER_CONFIGURATIONS_MAX)

/* An operation on a key. */
struct key_access {
    int64_t order; /* sorts by key, then by time */
    uint32_t command, key;
    const struct operation *request; /* nullptr for a write that no client logged */
    struct register_operation operation;
};

/* The accesses of one key, by time. */
struct key_history {
    const struct key_access *accesses;
    size_t count;
    struct register_verdict found;
};

struct read_check {
    struct key_access *accesses; /* owned */
    size_t count, reads;
    size_t unknown_words;     /* GETs whose status is a word that the judge does not know */
    size_t valueless;         /* GETs that were answered "ok" without a value */
    uint32_t unknown_effect;  /* a command whose effect is unknown, or HISTORY_NONE */
    struct key_history *keys; /* owned */
    size_t key_count, key_capacity;
};

/* ---- the clients' operations ---- */

/* Maps each event to its rank in real time, from 1. That is the order of the lines, unless the clients' logs
 * were joined. The caller frees the array. */
static uint32_t *list_moments(const struct history *history)
{
    uint32_t *moments = memory_new(history->event_count * sizeof *moments);
    uint32_t *order = history->operations_merged ? history_sort_events(history) : nullptr;

    for (uint32_t i = 0; i < history->event_count; i++) {
        moments[order != nullptr ? order[i] : i] = i + 1;
    }
    free(order);
    return moments;
}

/* The seq in the client's answer, else that of the command, else REGISTER_NO_SEQ. */
static int64_t seq_of(const struct history *history, uint32_t command)
{
    const struct operation *request = history_operation_of(history, command);
    int64_t seq = LOG_RECORD_NO_NUMBER;

    if (request != nullptr && request->complete != HISTORY_NONE) {
        seq = history->events[request->complete].seq;
    }
    if (seq == LOG_RECORD_NO_NUMBER) {
        seq = history->commands[command].seq;
    }
    return seq != LOG_RECORD_NO_NUMBER ? seq : REGISTER_NO_SEQ;
}

/* The value that a read returns for a key that is not set. */
static uint32_t value_of_nothing(const struct history *history)
{
    return names_find(&history->texts, text_of("null"));
}

/* The value that a read returns after this write. */
static uint32_t value_written(const struct history *history, const struct command_record *write)
{
    return write->effect == EFFECT_REMOVES ? value_of_nothing(history) : write->value;
}

/* Skips an unanswered read, and a refused write that was not delivered. Any other write without an "ok" may
 * take effect at any time, or never. */
static void add_access(struct read_check *check, const struct history *history, const uint32_t *moments,
                       uint32_t command)
{
    const struct operation *request = history_operation_of(history, command);
    const struct command_record *record =
        request != nullptr ? history_command_at(history, request->invoke) : &history->commands[command];
    bool ok = request != nullptr && request->status == OPERATION_OK;
    bool is_write = command_overwrites(record);
    bool may_happen = ok || history->commands[command].delivery != HISTORY_NONE ||
                      (request != nullptr && request->status == OPERATION_UNKNOWN);
    bool counts = (is_write && may_happen) || (record->effect == EFFECT_READS && ok);

    check->unknown_words +=
        record->effect == EFFECT_READS && request != nullptr && request->unknown_word != NAMES_NONE;
    if (record->key == NAMES_NONE || !counts) {
        return;
    }
    if (!is_write && request->value == NAMES_NONE) {
        check->valueless++;
        return;
    }
    struct register_operation operation = {.completed = REGISTER_NEVER,
                                           .seq = seq_of(history, command),
                                           .value = value_written(history, record),
                                           .is_write = is_write};
    if (request != nullptr) {
        operation.invoked = moments[request->invoke];
        operation.completed = ok ? moments[request->complete] : REGISTER_NEVER;
        operation.value = is_write ? operation.value : request->value;
    }
    int64_t order = (int64_t)record->key << 32 | operation.invoked;
    check->accesses[check->count++] = (struct key_access){order, command, record->key, request, operation};
    check->reads += !is_write;
}

static void list_accesses(struct read_check *check, const struct history *history)
{
    uint32_t *moments = list_moments(history);

    check->accesses = memory_new(history->command_count * sizeof *check->accesses);
    for (uint32_t c = 0; c < history->command_count; c++) {
        if (!command_has_known_effect(&history->commands[c])) {
            check->unknown_effect = c;
        }
        add_access(check, history, moments, c);
    }
    free(moments);
    memory_sort(check->accesses, check->count, sizeof *check->accesses);
    for (size_t i = 0; i < check->count; i++) {
        if (i == 0 || check->accesses[i].key != check->accesses[i - 1].key) {
            *memory_add(check->keys, check->key_count, check->key_capacity) =
                (struct key_history){&check->accesses[i]};
        }
        check->keys[check->key_count - 1].count++;
    }
}

/* ---- key by key ---- */

static void (*on_progress)(unsigned done, unsigned total);

void judge_on_progress(void (*draw)(unsigned done, unsigned total))
{
    on_progress = draw;
}

static void judge_key(const struct history *history, struct key_history *key, uint64_t configurations_max)
{
    struct register_operation *operations = memory_new(key->count * sizeof *operations);

    for (size_t i = 0; i < key->count; i++) {
        operations[i] = key->accesses[i].operation;
    }
    register_judge(operations, key->count, value_of_nothing(history), configurations_max, &key->found);
    free(operations);
}

/* First decides the keys that need no search. The others then share one budget. */
static void judge_keys(struct read_check *check, const struct history *history)
{
    unsigned open = 0;
    unsigned done = 0;
    uint64_t visited = 0;

    for (size_t i = 0; i < check->key_count; i++) {
        judge_key(history, &check->keys[i], 0);
        open += check->keys[i].found.outcome == REGISTER_GAVE_UP;
    }
    for (struct key_history *key = check->keys; done < open; key++) {
        if (key->found.outcome == REGISTER_GAVE_UP) {
            if (on_progress != nullptr) {
                on_progress(done, open);
            }
            uint64_t share = (BUDGET - MIN(visited, BUDGET)) / (open - done);
            judge_key(history, key, MIN(share, REGISTER_CONFIGURATIONS_MAX));
            visited += key->found.configurations;
            done++;
        }
    }
    if (on_progress != nullptr && open > 0) {
        on_progress(open, open);
    }
}

/* The read that fits no order, in a key that is not linearizable. */
static const struct key_access *wrong_read(const struct key_history *key)
{
    return &key->accesses[key->found.read];
}

/* Returns true if some write of the wrong read's value began before that read ended. */
static bool was_written(const struct key_history *key)
{
    const struct register_operation *read = &wrong_read(key)->operation;

    for (size_t i = 0; i < key->count; i++) {
        const struct register_operation *operation = &key->accesses[i].operation;
        if (operation->is_write && operation->value == read->value && operation->invoked < read->completed) {
            return true;
        }
    }
    return false;
}

/* Returns true if a replica may have values that are in no log. */
static bool may_hold_more(const struct judging *judging)
{
    const struct history *history = judging->history;

    for (uint32_t p = 0; p < history->process_count; p++) {
        if (history_find_unlogged_seq(history, history->processes[p].installed) > 0) {
            return true;
        }
    }
    return judging->judgement->nodes == 0 || history->incomplete || (history->running && !history->trusted);
}

/* ---- the counterexample ---- */

#define the_access(access) ((struct sentence_part){explain_request, (access)->command})

/* Appends "client1's SET x="1"", or a GET with the value that it read. */
static void explain_request(struct buffer *explanation, const struct history *history, int64_t command)
{
    const struct operation *request = history_operation_of(history, command);
    bool is_write = command_overwrites(history_command_at(history, request->invoke));

    sentence_add(explanation, history, is_write ? _("{1}'s {2}") : _("{1}'s {2}, which read {3},"),
                 the_process(request->client), the_command(command), the_value(request->value));
}

/* Adds when the node applied the missed write, if that was after the read began. */
static void explain_late_delivery(struct verdict *verdict, const struct key_access *read, uint32_t write)
{
    const struct history *history = verdict->history;
    uint32_t node = history_find_process(history, history->commands[read->command].sender);
    uint32_t delivery = history_delivery(history, node, write);
    char room[WORDS_NUMBER_MAX];

    if (delivery != HISTORY_NONE && history_is_before(history, read->request->invoke, delivery)) {
        int64_t late_us = history_time(history, delivery) - history_time(history, read->request->invoke);
        verdict_explain(verdict, _("; {1} applied the missed write {2} ms after the read began"),
                        the_process(node), the_text(text_of(words_number(room, (double)late_us / 1000, 1))));
        verdict_cite(verdict, delivery);
    }
}

static void explain_stale(struct verdict *verdict, const struct key_history *key)
{
    const struct key_access *read = wrong_read(key);
    const struct key_access *begun = &key->accesses[key->found.newer_begun];
    const struct key_access *ended = &key->accesses[key->found.newer_ended];

    verdict_explain(verdict, _(", although {1} had been answered before the read began"), the_access(ended));
    if (key->found.older != REGISTER_NONE) {
        const struct key_access *older = &key->accesses[key->found.older];
        verdict_explain(verdict, _("; the value read is older, because {1} ended before {2} began"),
                        the_access(older), the_access(begun));
        verdict_cite(verdict, older->request->complete);
    }
    verdict_cite(verdict, begun->request->invoke, ended->request->complete, read->request->invoke,
                 read->request->complete);
    if (ended->operation.is_write) {
        explain_late_delivery(verdict, read, ended->command);
    }
}

/* Returns a refused SET of the value that was read, or nullptr. */
static const struct operation *find_refused_set(const struct history *history, const struct key_access *read)
{
    for (size_t i = 0; i < history->operation_count; i++) {
        const struct operation *request = &history->operations[i];
        const struct command_record *command = &history->commands[request->command];
        bool sets_value = command_overwrites(command) && command->key == read->key &&
                          value_written(history, command) == read->operation.value;
        if (sets_value && request->status == OPERATION_ERROR && request->invoke < read->request->complete) {
            return request;
        }
    }
    return nullptr;
}

/* Explains a read of a value that was never written. */
static void explain_unwritten(struct verdict *verdict, const struct key_access *read)
{
    const struct operation *refused = find_refused_set(verdict->history, read);

    if (refused == nullptr) {
        buffer_add_string(&verdict->explanation, _(", a value that no client had set by then"));
        return;
    }
    verdict_explain(verdict, _(", although {1}'s SET of that value was refused"),
                    the_process(refused->client));
    verdict_cite(verdict, refused->invoke, refused->complete);
}

/* The same, if the replicas may have that value from a write that is in no log. */
static void doubt_unwritten(struct verdict *verdict, const struct key_access *read)
{
    const struct operation *refused = find_refused_set(verdict->history, read);

    if (refused == nullptr) {
        verdict_doubt_that(
            verdict, _("{1} was read, but no log has a SET of that value: pass all logs, or start afresh"),
            the_value(read->operation.value));
        return;
    }
    verdict_doubt_that(
        verdict,
        _("{1} was read, although {2}'s {3} was refused: pass all logs, or log that status as unknown"),
        the_value(read->operation.value), the_process(refused->client), the_command(refused->command));
}

/* Explains a violation that only the search has found. It has no short proof, so this function cites the read
 * and the last write that was answered before it. */
static void explain_no_order(struct verdict *verdict, const struct key_history *key)
{
    const struct key_access *read = wrong_read(key);
    const struct key_access *last = nullptr;

    if (was_written(key)) {
        buffer_add_format(
            &verdict->explanation,
            _(": no order that real time allows explains this read and all reads before it (%" PRIu64
              " configurations were tried)"),
            key->found.configurations);
    } else {
        explain_unwritten(verdict, read);
    }
    for (const struct key_access *access = key->accesses; access < key->accesses + key->count; access++) {
        bool is_earlier_write =
            access->operation.is_write && access->operation.completed < read->operation.invoked;
        if (is_earlier_write &&
            (last == nullptr || access->operation.completed > last->operation.completed)) {
            last = access;
        }
    }
    if (last != nullptr) {
        verdict_cite(verdict, last->request->invoke, last->request->complete);
    }
    verdict_cite(verdict, read->request->invoke, read->request->complete);
}

static void explain_wrong_read(struct verdict *verdict, const struct key_history *key)
{
    const struct history *history = verdict->history;
    const struct key_access *read = wrong_read(key);
    struct text node = history_text(history, history->commands[read->command].sender);
    bool at_node = node.length > 0 && !text_equal(node, history_process_name(history, read->request->client));

    verdict_explain(verdict, at_node ? _("{1} read {2}={3} at {4}") : _("{1} read {2}={3}"),
                    the_process(read->request->client), the_name(read->key), the_value(read->operation.value),
                    the_text(node));
    if (key->found.newer_begun != REGISTER_NONE && key->found.newer_ended != REGISTER_NONE) {
        explain_stale(verdict, key);
    } else {
        explain_no_order(verdict, key);
    }
}

/* ---- the check ---- */

static void conclude(const struct judging *judging, const struct read_check *check, struct verdict *verdict)
{
    const struct key_history *shown = nullptr;     /* the violation that ends first */
    const struct key_history *undecided = nullptr; /* the first key on which the search gave up */
    size_t undecided_count = 0;
    const struct key_access *unlogged = nullptr; /* a read of a value whose SET may be in no log */

    for (size_t i = 0; i < check->key_count; i++) {
        const struct key_history *key = &check->keys[i];
        if (key->found.outcome == REGISTER_GAVE_UP) {
            undecided_count++;
            if (undecided == nullptr) {
                undecided = key;
            }
        } else if (key->found.outcome == REGISTER_LINEARIZABLE) {
            continue;
        } else if (key->found.newer_begun == REGISTER_NONE && !was_written(key) && may_hold_more(judging)) {
            unlogged = wrong_read(key);
        } else {
            verdict->count++;
            bool earlier = shown == nullptr ||
                           wrong_read(key)->operation.completed < wrong_read(shown)->operation.completed;
            if (earlier) {
                shown = key;
            }
        }
    }
    if (shown != nullptr) {
        buffer_add_format(&verdict->finding,
                          ngettext("%zu of %zu key: no order of the operations explains what was read",
                                   "%zu of %zu keys: no order of the operations explains what was read",
                                   check->key_count),
                          (size_t)verdict->count, check->key_count);
        explain_wrong_read(verdict, shown);
    } else if (check->valueless > 0) {
        verdict->outcome = OUTCOME_UNKNOWN;
        verdict_count(verdict, check->valueless,
                      "%zu answered GET has no \"value\": log null for a key that is not set",
                      "%zu answered GETs have no \"value\": log null for a key that is not set");
    } else if (unlogged != nullptr) {
        doubt_unwritten(verdict, unlogged);
    } else if (undecided != nullptr) {
        struct text key = history_text(judging->history, undecided->accesses->key);
        verdict->outcome = OUTCOME_UNKNOWN;
        buffer_add_format(&verdict->finding,
                          ngettext("the search gave up on %zu of %zu key, %.*s: too many orders are "
                                   "possible; use more keys, or fewer clients",
                                   "the search gave up on %zu of %zu keys, %.*s among them: too many orders "
                                   "are possible; use more keys, or fewer clients",
                                   check->key_count),
                          undecided_count, check->key_count, (int)key.length, key.bytes);
    } else {
        verdict_count(verdict, check->reads, "the one read fits an order of the operations on its key",
                      "all %zu reads fit one order of the operations on their key");
    }
}

/* The check tries orders that no replica has used. So a value that a replica has stored does not help. */
static void doubt_effect(struct verdict *verdict, uint32_t command)
{
    const struct command_record *record = &verdict->history->commands[command];

    if (record->effect == EFFECT_UNKNOWN && history_has_stored(verdict->history, record->delivery)) {
        verdict_doubt_that(verdict,
                           _("the judge cannot compute what a read must return after {1}: to test the reads, "
                             "write only with SET"),
                           the_name(record->type_name));
    } else {
        verdict_doubt_effect(verdict, command);
    }
}

void judge_linearizable(struct judging *judging, struct verdict *verdict)
{
    struct read_check check = {.unknown_effect = HISTORY_NONE};

    if (judging->history->operation_count > 0) {
        list_accesses(&check, judging->history);
    }
    if (check.reads + check.valueless + check.unknown_words == 0) {
        verdict_exempt(verdict, _("no log shows what a client read"));
    } else if (judging->history->operations_unclear) {
        verdict_doubt(
            verdict,
            _("the clients' log is incomplete, or in several files: let all clients write to one file"));
    } else if (check.unknown_effect != HISTORY_NONE) {
        doubt_effect(verdict, check.unknown_effect);
    } else {
        judge_keys(&check, judging->history);
        conclude(judging, &check, verdict);
    }
    free(check.accesses);
    free(check.keys);
}
