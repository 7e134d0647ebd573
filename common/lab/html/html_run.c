#include "common/lab/html/html_run.h"

#include "common/memory.h"
#include "common/uuid.h"

#include <stdlib.h>
#include <string.h>

/* ---- causes: the arrows between processes, and the waits on one process ---- */

/* The state of one command at the process whose log is being read. Valid if `stamp` matches that process. */
struct seen {
    uint32_t stamp;
    uint32_t received; /* the last arrival */
    uint32_t loss;     /* a loss that no arrival has followed */
};

struct tracing {
    struct html_run *run;
    const struct history *history;
    struct seen *seen; /* by command */
};

static struct seen *seen_of(const struct tracing *tracing, const struct event *event)
{
    struct seen *seen = &tracing->seen[event->command];

    if (seen->stamp != event->process + 1) {
        *seen = (struct seen){event->process + 1, HISTORY_NONE, HISTORY_NONE};
    }
    return seen;
}

static void trace_receive(const struct tracing *tracing, uint32_t number, struct drawn_event *drawn)
{
    struct seen *seen = seen_of(tracing, &tracing->history->events[number]);

    drawn->cause = history_cause(tracing->history, number);
    drawn->repeated = seen->received != HISTORY_NONE;
    seen->received = number;
    if (seen->loss != HISTORY_NONE) { /* it was only late */
        tracing->run->drawn[seen->loss].lost = false;
        seen->loss = HISTORY_NONE;
    }
}

static void trace_fault(const struct tracing *tracing, uint32_t number, struct drawn_event *drawn)
{
    const struct history *history = tracing->history;
    struct text name = history_text(history, history_fault_of(history, number)->name);

    drawn->cause = history_cause(history, number);
    if (text_equal(name, text_of("loss")) || text_equal(name, text_of("partition"))) {
        drawn->lost = true;
        seen_of(tracing, &history->events[number])->loss = number;
    }
}

static void trace_event(const struct tracing *tracing, uint32_t number)
{
    const struct event *event = &tracing->history->events[number];
    struct drawn_event *drawn = &tracing->run->drawn[number];

    switch (event->kind) {
    case EVENT_RECEIVE:
        trace_receive(tracing, number, drawn);
        break;
    case EVENT_FAULT:
        trace_fault(tracing, number, drawn);
        break;
    case EVENT_HOLD:
    case EVENT_DISCARD:
        drawn->cause = seen_of(tracing, event)->received;
        break;
    case EVENT_START:
        drawn->cause = history_cause(tracing->history, number);
        break;
    case EVENT_DELIVER:
    case EVENT_SEND:
        drawn->cause = seen_of(tracing, event)->received;
        if (drawn->cause == HISTORY_NONE) {
            drawn->cause = history_cause(tracing->history, number);
        }
        break;
    default:
        break;
    }
}

/* The cause of an answer is the earlier delivery at the node that was asked, or else the send. */
static void trace_operations(struct html_run *run)
{
    const struct history *history = run->history;
    uint32_t *delivered = history_own_deliveries(history);

    for (size_t i = 0; i < history->operation_count; i++) {
        const struct operation *operation = &history->operations[i];
        if (operation->complete == HISTORY_NONE) {
            continue;
        }
        uint32_t delivery = delivered[operation->command];
        bool in_time = delivery != HISTORY_NONE &&
                       history_time(history, delivery) <= history_time(history, operation->complete);
        run->drawn[operation->complete].cause =
            in_time ? delivery : history->commands[operation->command].send_event;
    }
    free(delivered);
}

/* ---- delivery orders ---- */

static void line_up(struct html_run *run, uint32_t number)
{
    const struct history *history = run->history;
    const struct life *life = &history->lives[number];
    struct order_column *column = &run->columns[number];

    column->numbered = true;
    for (size_t i = 0; i < life->event_count; i++) {
        const struct event *event = &history->events[life->events[i]];
        if (event->kind != EVENT_DELIVER) {
            continue;
        }
        bool follows = event->seq > column->last && event->seq <= (int64_t)history->command_count;
        column->last = follows ? (uint32_t)event->seq : column->last + 1;
        column->numbered &= event->seq != LOG_RECORD_NO_NUMBER;
        run->drawn[life->events[i]].place = column->last;
        run->drawn[life->events[i]].life = number;
    }
}

static void html_run_find_causes(struct html_run *run)
{
    const struct history *history = run->history;
    struct tracing tracing = {
        .run = run,
        .history = history,
        .seen = memory_new_zeroed(history->command_count, sizeof(struct seen)),
    };

    for (size_t i = 0; i < history->event_count; i++) {
        run->drawn[i].cause = HISTORY_NONE;
    }
    for (size_t p = 0; p < history->process_count; p++) {
        for (size_t i = 0; i < history->processes[p].event_count; i++) {
            trace_event(&tracing, history->processes[p].events[i]);
        }
    }
    trace_operations(run);
    for (uint32_t i = 0; i < history->life_count; i++) {
        line_up(run, i);
    }
    free(tracing.seen);
}

/* ---- the run ---- */

static int compare_times(const void *a, const void *b, void *events)
{
    uint32_t p = *(const uint32_t *)a;
    uint32_t q = *(const uint32_t *)b;
    int64_t first = ((const struct event *)events)[p].wall_us;
    int64_t second = ((const struct event *)events)[q].wall_us;

    return first != second ? (first > second) - (first < second) : (p > q) - (p < q);
}

void html_run_init(struct html_run *run, const struct report *report)
{
    const struct history *history = report->history;
    size_t count = history->event_count;

    *run = (struct html_run){.report = report, .history = history};
    run->drawn = memory_new_zeroed(count, sizeof *run->drawn);
    run->order = memory_new(count * sizeof *run->order);
    run->columns = memory_new_zeroed(history->life_count, sizeof *run->columns);
    run->short_commands = memory_new_zeroed(history->command_count, sizeof *run->short_commands);
    run->short_texts = memory_new_zeroed(history->texts.count, sizeof *run->short_texts);
    for (uint32_t i = 0; i < count; i++) {
        run->order[i] = i;
    }
    qsort_r(run->order, count, sizeof *run->order, compare_times, history->events);
    for (uint32_t i = 0; i < count; i++) {
        run->drawn[run->order[i]].rank = i;
    }
    if (count > 0) {
        run->start_us = history->events[run->order[0]].wall_us;
        run->end_us = history->events[run->order[count - 1]].wall_us;
    }
    html_run_find_causes(run);
}

void html_run_free(struct html_run *run)
{
    free(run->drawn);
    free(run->order);
    free(run->columns);
    free(run->short_commands);
    free(run->short_texts);
    buffer_free(&run->line);
}

struct text html_run_line(struct html_run *run, uint32_t event)
{
    struct buffer *line = &run->line;

    log_sources_line(run->report->sources, run->history->events[event].place, line);
    return text_cut(buffer_text(line), LINE_SHOWN);
}

/* ---- blocks of events ---- */

/* A block stores events in columns, which compress well. page/run.js reads it.
 *
 *   counts    events, commands, texts
 *   columns   see enum column. Kind and flags are bytes; time and cause are distances. A, B and C hold a
 *             fault's name and delay, a completion's status, latency and value, a delivery's altered
 *             value, or the target and text of a line without a command
 *   commands  type (byte; 3: named), number, sender, key, value, name; then the UUIDs
 *   texts     lengths, then bytes
 *
 * Numbers are LEB128. Optional ones are stored as n + 1, or 0. Signed ones are zigzag-coded (0, -1, 1, -2,
 * …). Line, seq, epoch, ordem_local and place are differences from the same process's previous event. */

#define FLAG_REPEATED 1
#define FLAG_LOST     2
#define OTHER_TYPE    3

enum column {
    COLUMN_KIND,
    COLUMN_PROCESS,
    COLUMN_TIME,
    COLUMN_COMMAND,
    COLUMN_CAUSE,
    COLUMN_FLAGS,
    COLUMN_FILE,
    COLUMN_LINE,
    COLUMN_SEQ,
    COLUMN_EPOCH,
    COLUMN_ORDEM_LOCAL,
    COLUMN_PLACE,
    COLUMN_LIFE,
    COLUMN_A,
    COLUMN_B,
    COLUMN_C,
    COLUMN_COUNT
};

/* The bases of the differences, for one process. */
struct previous {
    int64_t line, seq, epoch, ordem_local, place;
};

struct block {
    struct html_run *run;
    uint32_t number; /* from 1 */
    struct buffer columns[COLUMN_COUNT];
    struct buffer commands, uuids, lengths, texts;
    uint32_t command_count, text_count;
    int64_t last_command;
    struct previous *previous;
};

static void add_number(struct buffer *out, uint64_t number)
{
    char *room = buffer_reserve(out, 10);

    while (number >= 0x80) {
        *room++ = (char)(number | 0x80);
        out->length++;
        number >>= 7;
    }
    *room = (char)number;
    out->length++;
}

static uint64_t folded(int64_t number)
{
    return number < 0 ? ((uint64_t) - (number + 1) << 1) + 1 : (uint64_t)number << 1;
}

/* Writes the difference from `*previous`, or 0 if the number is missing or too large for a browser. */
static void add_distance(struct buffer *out, int64_t number, int64_t *previous)
{
    if (number <= -EXACT_MAX / 4 || number >= EXACT_MAX / 4) {
        add_number(out, 0);
        return;
    }
    add_number(out, folded(number - *previous) + 1);
    *previous = number;
}

static uint64_t optional(int64_t number)
{
    return number < 0 || number >= EXACT_MAX ? 0 : (uint64_t)number + 1;
}

/* Adds a text that is not in the run's list; returns its number in the block. */
static uint32_t add_text(struct block *block, struct text text, size_t most)
{
    size_t length = text_cut(text, most).length;
    const char *more = length < text.length ? "…" : "";

    add_number(&block->lengths, length + strlen(more));
    buffer_add(&block->texts, text.bytes, length);
    buffer_add_string(&block->texts, more);
    return block->text_count++;
}

/* Returns the text's number in the block plus 1, or 0 for none. */
static uint32_t text_number(struct block *block, uint32_t text)
{
    if (text == NAMES_NONE) {
        return 0;
    }
    struct short_number *known = &block->run->short_texts[text];
    if (known->block != block->number) {
        *known = (struct short_number){block->number,
                                       add_text(block, history_text(block->run->history, text), TEXT_SHOWN)};
    }
    return known->number + 1;
}

/* Stores a lower-case UUID as 16 bytes, and any other id as text. */
static void add_uuid(struct block *block, struct text text)
{
    uint8_t bytes[16];
    bool lower_case = true;

    for (size_t i = 0; i < text.length; i++) {
        lower_case &= text.bytes[i] < 'A' || text.bytes[i] > 'Z';
    }
    if (lower_case && uuid_is_valid(text)) {
        uuid_to_bytes(text, bytes);
        buffer_add_char(&block->uuids, 1);
        buffer_add(&block->uuids, (const char *)bytes, sizeof bytes);
    } else {
        buffer_add_char(&block->uuids, 0);
        add_number(&block->uuids, add_text(block, text, TEXT_SHOWN));
    }
}

static uint32_t command_number(struct block *block, uint32_t number)
{
    if (number == HISTORY_NONE) {
        return 0;
    }
    struct short_number *known = &block->run->short_commands[number];
    if (known->block != block->number) {
        const struct history *history = block->run->history;
        const struct command_record *command = &history->commands[number];
        *known = (struct short_number){block->number, block->command_count++};
        buffer_add_char(&block->commands, command->type >= 0 ? command->type : OTHER_TYPE);
        add_number(&block->commands, folded((int64_t)number - block->last_command));
        block->last_command = number;
        add_number(&block->commands, text_number(block, command->sender));
        add_number(&block->commands, text_number(block, command->key));
        add_number(&block->commands, text_number(block, command->value));
        if (command->type < 0) {
            add_number(&block->commands, text_number(block, command->type_name));
        }
        add_uuid(block, names_text(&history->uuids, number));
    }
    return known->number + 1;
}

struct extra {
    uint64_t a, b, c;
};

static void add_fault(struct block *block, uint32_t event, struct extra *extra)
{
    const struct fault_record *fault = history_fault_of(block->run->history, event);

    extra->a = text_number(block, fault->name);
    extra->b = optional(fault->delay_ms);
}

static void add_completion(struct block *block, const struct event *event, struct extra *extra)
{
    const struct operation *operation = history_operation_of(block->run->history, event->command);

    if (operation != NULL) {
        extra->a = (uint64_t)operation->status + 1;
        extra->b = optional(operation->latency_us);
        extra->c = text_number(block, operation->value);
    }
}

static struct extra extra_of(struct block *block, uint32_t number)
{
    const struct history *history = block->run->history;
    const struct event *event = &history->events[number];
    const struct intervention *intervention;
    struct extra extra = {0};

    if (event->kind == EVENT_FAULT) {
        add_fault(block, number, &extra);
    } else if (event->kind == EVENT_COMPLETE) {
        add_completion(block, event, &extra);
    } else if (event->kind == EVENT_DELIVER) {
        uint32_t value = history_value_at(history, number);
        extra.c = value != history->commands[event->command].value ? text_number(block, value) : 0;
    } else if (event->command == HISTORY_NONE) {
        intervention = history_intervention_of(history, number);
        extra.a = intervention != NULL ? text_number(block, intervention->target) : 0;
        if (block->run->lines_shown < LINES_SHOWN) {
            block->run->lines_shown++;
            extra.c = add_text(block, html_run_line(block->run, number), LINE_SHOWN) + 1;
        }
    }
    return extra;
}

static void add_event(struct block *block, size_t rank, int64_t previous_us)
{
    const struct html_run *run = block->run;
    uint32_t number = run->order[rank];
    const struct event *event = &run->history->events[number];
    const struct drawn_event *drawn = &run->drawn[number];
    struct previous *previous = &block->previous[event->process];
    struct extra extra = extra_of(block, number);

    buffer_add_char(&block->columns[COLUMN_KIND], (char)event->kind);
    add_number(&block->columns[COLUMN_PROCESS], event->process);
    add_number(&block->columns[COLUMN_TIME], (uint64_t)event->wall_us - (uint64_t)previous_us);
    add_number(&block->columns[COLUMN_COMMAND], command_number(block, event->command));
    add_number(&block->columns[COLUMN_CAUSE],
               drawn->cause == HISTORY_NONE ? 0 : folded((int64_t)rank - run->drawn[drawn->cause].rank) + 1);
    buffer_add_char(&block->columns[COLUMN_FLAGS],
                    (char)((drawn->repeated ? FLAG_REPEATED : 0) | (drawn->lost ? FLAG_LOST : 0)));
    add_number(&block->columns[COLUMN_FILE], event->place.source);
    add_distance(&block->columns[COLUMN_LINE], event->place.number, &previous->line);
    add_distance(&block->columns[COLUMN_SEQ], event->seq, &previous->seq);
    add_distance(&block->columns[COLUMN_EPOCH], event->epoch, &previous->epoch);
    add_distance(&block->columns[COLUMN_ORDEM_LOCAL], event->ordem_local, &previous->ordem_local);
    add_distance(&block->columns[COLUMN_PLACE], drawn->place > 0 ? drawn->place : LOG_RECORD_NO_NUMBER,
                 &previous->place);
    add_number(&block->columns[COLUMN_LIFE], drawn->place > 0 ? drawn->life + 1 : 0);
    add_number(&block->columns[COLUMN_A], extra.a);
    add_number(&block->columns[COLUMN_B], extra.b);
    add_number(&block->columns[COLUMN_C], extra.c);
}

static void add_part(struct buffer *out, struct buffer *part)
{
    buffer_add(out, part->bytes, part->length);
    buffer_free(part);
}

static void put_together(struct block *block, size_t events, struct buffer *out)
{
    add_number(out, events);
    add_number(out, block->command_count);
    add_number(out, block->text_count);
    for (size_t i = 0; i < COLUMN_COUNT; i++) {
        add_part(out, &block->columns[i]);
    }
    add_part(out, &block->commands);
    add_part(out, &block->uuids);
    add_part(out, &block->lengths);
    add_part(out, &block->texts);
}

void html_run_write_block(struct html_run *run, size_t number, struct buffer *out)
{
    const struct history *history = run->history;
    struct block block = {.run = run, .number = (uint32_t)number + 1};
    size_t first = number * BLOCK_EVENTS;
    size_t end = first + BLOCK_EVENTS < history->event_count ? first + BLOCK_EVENTS : history->event_count;
    int64_t previous_us = run->start_us;

    block.previous = memory_new_zeroed(history->process_count, sizeof *block.previous);
    for (size_t rank = first; rank < end; rank++) {
        add_event(&block, rank, previous_us);
        previous_us = history->events[run->order[rank]].wall_us;
    }
    put_together(&block, end - first, out);
    free(block.previous);
}
