/* Records the events of a sequence diagram. */
#include "lab/base/diagram/diagram_events.h"

#include "common/memory.h"

#include <assert.h>
#include <stdlib.h>

#define TEXT_COLUMNS 4000 /* a longer text is cut, even where the reader asks for all of it */

static char *printable_copy(const char *text)
{
    struct buffer copy = {};

    buffer_add_string(&copy, text);
    text_make_printable(buffer_string(&copy));
    size_t length = text_of_width(buffer_text(&copy), TEXT_COLUMNS).length;
    if (length < copy.length) {
        copy.length = length;
        buffer_add_string(&copy, "…");
    }
    return buffer_string(&copy);
}

static size_t find_or_add_process(struct diagram *diagram, const char *name)
{
    char *copy = printable_copy(name);

    for (size_t i = 0; i < diagram->process_count; i++) {
        if (strcmp(diagram->processes[i], copy) == 0) {
            free(copy);
            return i;
        }
    }
    diagram->processes = memory_grow(diagram->processes, &diagram->process_capacity,
                                     diagram->process_count + 1, sizeof(char *));
    diagram->processes[diagram->process_count] = copy;
    return diagram->process_count++;
}

static void add_event(struct diagram *diagram, struct diagram_event event)
{
    memcpy(event.margin, diagram->margin, sizeof event.margin);
    diagram->margin[0] = '\0';
    *memory_add(diagram->events, diagram->event_count, diagram->event_capacity) = event;
}

/* True if a message of this process can start at the last event, which caused it. */
static bool acted_last(const struct diagram *diagram, size_t process)
{
    if (diagram->event_count == 0 || diagram->margin[0] != '\0') {
        return false;
    }
    const struct diagram_event *last = &diagram->events[diagram->event_count - 1];
    return last->process == process && last->type != DRAWN_LOSS;
}

static void end_message(struct diagram *diagram, size_t message, enum diagram_event_type type)
{
    assert(message < diagram->message_count);
    struct diagram_message *ending = &diagram->messages[message];
    bool is_again = type == DRAWN_ARRIVAL && ending->has_arrived;

    ending->has_ended = true;
    ending->has_arrived = ending->has_arrived || type == DRAWN_ARRIVAL;
    add_event(diagram, (struct diagram_event){
                           .type = type, .process = ending->to, .message = message, .is_again = is_again});
}

void diagram_add_process(struct diagram *diagram, const char *name)
{
    (void)find_or_add_process(diagram, name);
}

static bool is_proposer(const char *name)
{
    return strncmp(name, "proposer", strlen("proposer")) == 0;
}

static bool comes_before(const char *name, const char *other)
{
    size_t stem = strcspn(name, "0123456789");

    if (is_proposer(name) != is_proposer(other)) {
        return is_proposer(name);
    }
    if (strncmp(name, other, stem) == 0 && strlen(name) != strlen(other)) {
        return strlen(name) < strlen(other); /* the shorter number is the smaller one */
    }
    return strcmp(name, other) < 0;
}

void diagram_add_process_sorted(struct diagram *diagram, const char *name)
{
    size_t known = diagram->process_count;
    size_t place = find_or_add_process(diagram, name);
    char *added = diagram->processes[place];

    if (place < known) {
        return;
    }
    assert(diagram->event_count == 0); /* events refer to the processes by index */
    for (; place > 0 && comes_before(added, diagram->processes[place - 1]); place--) {
        diagram->processes[place] = diagram->processes[place - 1];
    }
    diagram->processes[place] = added;
}

void diagram_begin_sending(struct diagram *diagram, const char *process)
{
    size_t sender = find_or_add_process(diagram, process);

    add_event(diagram, (struct diagram_event){.type = DRAWN_SENDING, .process = sender});
}

size_t diagram_send(struct diagram *diagram, const char *from, const char *to, const char *text)
{
    size_t sender = find_or_add_process(diagram, from);
    size_t receiver = find_or_add_process(diagram, to);

    if (!acted_last(diagram, sender)) {
        diagram_begin_sending(diagram, from);
    }
    *memory_add(diagram->messages, diagram->message_count, diagram->message_capacity) =
        (struct diagram_message){.from = sender,
                                 .to = receiver,
                                 .sent = diagram->event_count - 1,
                                 .text = printable_copy(text)};
    return diagram->message_count - 1;
}

void diagram_set_owner(struct diagram *diagram, size_t message, unsigned node)
{
    assert(message < diagram->message_count);
    diagram->messages[message].owner = node;
}

void diagram_set_write(struct diagram *diagram, size_t message, const char *write)
{
    assert(message < diagram->message_count && diagram->messages[message].write == nullptr);
    diagram->messages[message].write = printable_copy(write);
}

void diagram_arrive(struct diagram *diagram, size_t message)
{
    end_message(diagram, message, DRAWN_ARRIVAL);
}

void diagram_lose(struct diagram *diagram, size_t message)
{
    end_message(diagram, message, DRAWN_LOSS);
}

void diagram_mark(struct diagram *diagram, const char *process, enum diagram_mark mark, const char *text)
{
    struct diagram_event event = {.type = DRAWN_MARK,
                                  .process = DIAGRAM_ALL,
                                  .mark = mark,
                                  .text = printable_copy(text)};

    if (process != nullptr) {
        event.process = find_or_add_process(diagram, process);
    }
    add_event(diagram, event);
}

void diagram_set_margin(struct diagram *diagram, const char *text)
{
    text_copy(diagram->margin, sizeof diagram->margin, text_of(text));
    text_make_printable(diagram->margin);
}

size_t diagram_count_events(const struct diagram *diagram)
{
    return diagram->event_count;
}

void diagram_cite(struct diagram *diagram)
{
    if (diagram->event_count > 0) {
        diagram->events[diagram->event_count - 1].is_cited = true;
    }
}

void diagram_add_escaped(struct buffer *out, struct text text)
{
    for (size_t i = 0; i < text.length; i++) {
        switch (text.bytes[i]) {
        case '<':
            buffer_add_string(out, "&lt;");
            break;
        case '>':
            buffer_add_string(out, "&gt;");
            break;
        case '&':
            buffer_add_string(out, "&amp;");
            break;
        case '"':
            buffer_add_string(out, "&quot;");
            break;
        default:
            buffer_add_char(out, text.bytes[i]);
        }
    }
}

void diagram_free(struct diagram *diagram)
{
    for (size_t i = 0; i < diagram->process_count; i++) {
        free(diagram->processes[i]);
    }
    for (size_t i = 0; i < diagram->message_count; i++) {
        free(diagram->messages[i].text);
        free(diagram->messages[i].write);
    }
    for (size_t i = 0; i < diagram->event_count; i++) {
        free(diagram->events[i].text);
    }
    free(diagram->processes);
    free(diagram->messages);
    free(diagram->events);
    *diagram = (struct diagram){.events_max = diagram->events_max};
}
