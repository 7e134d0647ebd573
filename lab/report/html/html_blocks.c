/* Writes the events of a run in blocks, which page/run.js reads. A block stores its events in columns,
 * because these compress well.
 *
 *   counts    events, commands, texts
 *   columns   see enum column. Kind and flags are bytes; time and cause are distances. A, B and C hold a
 *             fault's name and delay, a completion's status, latency and value, a delivery's `stored`,
 *             `also_stored` and altered value, or the target and text of a line without a command. For a
 *             message of Paxos or the chat, A and B hold its step and its counter
 *   batches   for each event the size of its batch, and the commands in it
 *   commands  number, sender, key, value, type; then the UUIDs
 *   texts     lengths, then bytes
 *
 * Numbers are LEB128. Optional ones are stored as n + 1, or 0. Signed ones are zigzag-coded (0, -1, 1, -2,
 * …). Line, seq, epoch, ordem_local and place are differences from the same process's previous event. */
#include "lab/judge/history/sentence.h"
#include "lab/report/html/html_run.h"

#include "common/base/uuid.h"
#include "common/base/words.h"
#include "common/memory.h"

#include <stdlib.h>
#include <sys/param.h>

#define EXACT_MAX   (INT64_C(1) << 53) /* a browser's numbers are doubles */
#define LINES_SHOWN 50000              /* log lines that the report quotes literally */

#define FLAG_REPEATED 1
#define FLAG_LOST     2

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
    COLUMN_INCARNATION,
    COLUMN_A,
    COLUMN_B,
    COLUMN_C,
    COLUMN_BATCHES,
    /* From here on, a column has one entry for each command or text, not for each event. */
    COLUMN_NEW_COMMANDS,
    COLUMN_UUIDS,
    COLUMN_LENGTHS,
    COLUMN_TEXTS,
    COLUMN_COUNT
};

/* The fields of a process's previous event. The block stores differences from them. */
struct previous_event {
    int64_t line, seq, epoch, ordem_local, place;
};

struct block {
    struct drawn_run *run;
    uint32_t number; /* from 1 */
    struct buffer columns[COLUMN_COUNT];
    uint32_t command_count, text_count;
    int64_t last_command;
    struct previous_event *previous;
};

/* LEB128: seven bits in each byte, lowest first. The top bit is set if another byte follows. */
static void add_varint(struct buffer *out, uint64_t number)
{
    for (; number >= 0x80; number >>= 7) {
        buffer_add_char(out, (char)(number | 0x80));
    }
    buffer_add_char(out, (char)number);
}

/* Maps 0, -1, 1, -2, … to 0, 1, 2, 3, …, so that small numbers of either sign take few bytes. */
static uint64_t zigzag(int64_t number)
{
    if (number >= 0) {
        return 2 * (uint64_t)number;
    }
    uint64_t magnitude = 0 - (uint64_t)number;
    return 2 * magnitude - 1;
}

/* Writes the difference from `*previous`, or 0 if the number is missing or too large for a browser. */
static void add_distance(struct buffer *out, int64_t number, int64_t *previous)
{
    if (number <= -EXACT_MAX / 4 || number >= EXACT_MAX / 4) {
        add_varint(out, 0);
        return;
    }
    add_varint(out, zigzag(number - *previous) + 1);
    *previous = number;
}

/* Codes a number as n + 1, or as 0 if it is missing or too large for a browser. */
static uint64_t optional(int64_t number)
{
    return number < 0 || number >= EXACT_MAX ? 0 : (uint64_t)number + 1;
}

/* Adds a text that is not in the run's list; returns its number in the block. */
static uint32_t add_text(struct block *block, struct text text)
{
    size_t length = text_cut(text, TEXT_SHOWN).length;
    const char *more = length < text.length ? "…" : "";

    add_varint(&block->columns[COLUMN_LENGTHS], length + strlen(more));
    buffer_add(&block->columns[COLUMN_TEXTS], text.bytes, length);
    buffer_add_string(&block->columns[COLUMN_TEXTS], more);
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
        *known =
            (struct short_number){block->number, add_text(block, history_text(block->run->history, text))};
    }
    return known->number + 1;
}

/* Stores a lower-case UUID as 16 bytes, and any other id as text. A NUL follows `text`. */
static void add_uuid(struct block *block, struct text text)
{
    uint8_t bytes[16];

    if (uuid_is_valid(text) && strpbrk(text.bytes, "ABCDEF") == nullptr) {
        uuid_to_bytes(text, bytes);
        buffer_add_char(&block->columns[COLUMN_UUIDS], 1);
        buffer_add(&block->columns[COLUMN_UUIDS], (const char *)bytes, sizeof bytes);
    } else {
        buffer_add_char(&block->columns[COLUMN_UUIDS], 0);
        add_varint(&block->columns[COLUMN_UUIDS], add_text(block, text));
    }
}

/* Returns the command's number in the block plus 1, or 0 for none. Its first use adds it to the block. */
static uint32_t command_number(struct block *block, uint32_t number)
{
    if (number == HISTORY_NONE) {
        return 0;
    }
    struct short_number *known = &block->run->short_commands[number];
    if (known->block != block->number) {
        const struct history *history = block->run->history;
        const struct command_record *command = &history->commands[number];
        struct buffer *out = &block->columns[COLUMN_NEW_COMMANDS];
        *known = (struct short_number){block->number, block->command_count++};
        add_varint(out, zigzag((int64_t)number - block->last_command));
        block->last_command = number;
        add_varint(out, text_number(block, command->sender));
        add_varint(out, text_number(block, command->key));
        add_varint(out, text_number(block, command->value));
        add_varint(out, text_number(block, command->type_name));
        add_uuid(block, names_text(&history->uuids, number));
    }
    return known->number + 1;
}

/* Returns the number of a text with the delivery's `also_stored`. */
static uint32_t add_other_keys(struct block *block, uint32_t event)
{
    struct buffer object = {};

    describe_other_keys(&object, block->run->history, event);
    uint32_t text = add_text(block, buffer_text(&object));
    buffer_free(&object);
    return text;
}

/* Fills the columns A, B and C. */
static void add_details(struct block *block, uint32_t number)
{
    const struct history *history = block->run->history;
    const struct event *event = &history->events[number];
    const struct operation *operation = history_operation_of(history, event->command);
    const struct drawn_event *drawn = &block->run->drawn[number];
    uint64_t a = 0;
    uint64_t b = 0;
    uint64_t c = 0;

    if (event->kind == EVENT_FAULT) {
        a = text_number(block, event->fault.name);
        b = optional(event->fault.delay_ms);
    } else if (event->kind == EVENT_COMPLETE && operation != nullptr) {
        a = (uint64_t)operation->status + 1;
        b = optional(operation->latency_us);
        c = text_number(block, operation->value);
    } else if (event->kind == EVENT_DELIVER) {
        uint32_t value = history_command_at(history, number)->value;
        if (history_has_stored(history, number)) {
            uint32_t stored = event->deliver.stored;
            a = stored != NAMES_NONE ? text_number(block, stored) : add_text(block, text_of("null")) + 1;
        }
        if (history_other_key(history, number, 0) != nullptr) {
            b = add_other_keys(block, number) + 1;
        }
        if (value != history->commands[event->command].value) {
            c = text_number(block, value);
        }
    } else if (event->kind != EVENT_COMPLETE && event->command == HISTORY_NONE) {
        if (event_is_intervention(event)) {
            a = text_number(block, event->target);
        } else if (drawn->step != nullptr) {
            a = add_text(block, text_of(_(drawn->step))) + 1;
        }
        b = optional(drawn->counter);
        if (block->run->lines_quoted < LINES_SHOWN) {
            block->run->lines_quoted++;
            c = add_text(block, drawn_run_line(block->run, number)) + 1;
        }
    }
    add_varint(&block->columns[COLUMN_A], a);
    add_varint(&block->columns[COLUMN_B], b);
    add_varint(&block->columns[COLUMN_C], c);
}

static void add_batch(struct block *block, struct batch batch)
{
    add_varint(&block->columns[COLUMN_BATCHES], batch.count);
    for (uint32_t i = 0; i < batch.count; i++) {
        add_varint(&block->columns[COLUMN_BATCHES],
                   command_number(block, block->run->carried[batch.first + i]));
    }
}

static char flags_of(const struct drawn_event *drawn)
{
    char flags = 0;

    if (drawn->repeated) {
        flags |= FLAG_REPEATED;
    }
    if (drawn->lost) {
        flags |= FLAG_LOST;
    }
    return flags;
}

/* Codes an event's cause as an optional distance between their ranks. */
static uint64_t distance_to_cause(const struct drawn_run *run, const struct drawn_event *drawn)
{
    if (drawn->cause == HISTORY_NONE) {
        return 0;
    }
    return zigzag((int64_t)drawn->rank - run->drawn[drawn->cause].rank) + 1;
}

static void add_event(struct block *block, size_t rank, int64_t previous_us)
{
    const struct drawn_run *run = block->run;
    uint32_t number = run->order[rank];
    const struct event *event = &run->history->events[number];
    const struct drawn_event *drawn = &run->drawn[number];
    struct previous_event *previous = &block->previous[event->process];

    add_details(block, number);
    add_batch(block, drawn->batch);
    buffer_add_char(&block->columns[COLUMN_KIND], (char)event->kind);
    add_varint(&block->columns[COLUMN_PROCESS], event->process);
    add_varint(&block->columns[COLUMN_TIME], (uint64_t)event->wall_us - (uint64_t)previous_us);
    add_varint(&block->columns[COLUMN_COMMAND], command_number(block, event->command));
    add_varint(&block->columns[COLUMN_CAUSE], distance_to_cause(run, drawn));
    buffer_add_char(&block->columns[COLUMN_FLAGS], flags_of(drawn));
    add_varint(&block->columns[COLUMN_FILE], event->place.source);
    add_distance(&block->columns[COLUMN_LINE], event->place.number, &previous->line);
    add_distance(&block->columns[COLUMN_SEQ], event->seq, &previous->seq);
    add_distance(&block->columns[COLUMN_EPOCH], event->epoch, &previous->epoch);
    add_distance(&block->columns[COLUMN_ORDEM_LOCAL], event->ordem_local, &previous->ordem_local);
    add_distance(&block->columns[COLUMN_PLACE], drawn->place > 0 ? drawn->place : LOG_RECORD_NO_NUMBER,
                 &previous->place);
    add_varint(&block->columns[COLUMN_INCARNATION], drawn->place > 0 ? drawn->incarnation + 1 : 0);
}

void html_write_block(struct drawn_run *run, size_t number, struct buffer *out)
{
    struct block block = {.run = run, .number = (uint32_t)number + 1};
    int64_t previous_us = run->start_us;
    size_t first = number * BLOCK_EVENTS;
    size_t end = MIN(first + BLOCK_EVENTS, run->history->event_count);

    block.previous = memory_new_zeroed(run->history->process_count, sizeof *block.previous);
    for (size_t rank = first; rank < end; rank++) {
        add_event(&block, rank, previous_us);
        previous_us = history_time(run->history, run->order[rank]);
    }
    free(block.previous);
    add_varint(out, end - first);
    add_varint(out, block.command_count);
    add_varint(out, block.text_count);
    for (size_t i = 0; i < COLUMN_COUNT; i++) {
        buffer_add_text(out, buffer_text(&block.columns[i]));
        buffer_free(&block.columns[i]);
    }
}
