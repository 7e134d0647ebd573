#include "lab/base/diagram/layout.h"

#include "common/memory.h"

#include <stdlib.h>

#define EVENTS_MAX   9000 /* some browsers allow only 10000 rows in a grid */
#define UNFOLDED_MAX 4    /* more losses in a row, or more messages in transit, share one row */

static void add_events(struct layout *layout)
{
    const struct diagram *diagram = layout->diagram;

    layout->events =
        memory_new_zeroed(diagram->event_count + diagram->message_count + 1, sizeof *layout->events);
    for (size_t i = 0; i < diagram->event_count; i++) {
        layout->events[layout->count++].event = diagram->events[i];
    }
    for (size_t i = 0; i < diagram->message_count; i++) {
        if (!diagram->messages[i].has_ended) {
            layout->events[layout->count++].event =
                (struct diagram_event){DRAWN_TRANSIT, diagram->messages[i].to, i};
        }
    }
}

/* The number of events from `at` on that have its type, and belong to one step. */
static size_t count_alike(const struct layout *layout, size_t at)
{
    size_t end = at + 1;

    while (end < layout->count && layout->events[end].event.type == layout->events[at].event.type &&
           layout->events[end].event.margin[0] == '\0') {
        end++;
    }
    return end - at;
}

/* The number of events from `at` on that are folded into one row, or 0. A message that never arrived had no
 * effect, so a failing run gives all of them one row. */
static size_t count_folded(const struct layout *layout, size_t at)
{
    enum diagram_event_type type = layout->events[at].event.type;

    if (type != DRAWN_LOSS && type != DRAWN_TRANSIT) {
        return 0;
    }
    size_t count = count_alike(layout, at);
    size_t most = type == DRAWN_TRANSIT && layout->diagram->is_failure ? 1 : UNFOLDED_MAX;
    return count > most ? count : 0;
}

/* An output shares the row of the event that caused it. */
static bool continues_row(const struct layout *layout, size_t at)
{
    const struct diagram_event *event = &layout->events[at].event;

    if (at == layout->first || event->type != DRAWN_MARK || event->mark != DIAGRAM_OUTPUT) {
        return false;
    }
    const struct diagram_event *previous = &layout->events[at - 1].event;
    return event->margin[0] == '\0' && previous->process == event->process && previous->type != DRAWN_LOSS;
}

void layout_make(struct layout *layout, const struct diagram *diagram)
{
    size_t most = diagram->events_max > 0 ? diagram->events_max : EVENTS_MAX;
    size_t row = LAYOUT_NAMES_ROW;

    *layout =
        (struct layout){diagram, .first = diagram->event_count > most ? diagram->event_count - most : 0};
    add_events(layout);
    for (size_t at = 0; at < layout->first; at++) {
        layout->events[at].row = LAYOUT_NAMES_ROW;
    }
    for (size_t at = layout->first; at < layout->count;) {
        size_t folded = count_folded(layout, at);
        row += !continues_row(layout, at);
        for (size_t end = at + (folded > 0 ? folded : 1); at < end; at++) {
            layout->events[at].row = row;
            layout->events[at].is_folded = folded > 0;
        }
    }
    layout->end_row = row + 1;
}

size_t layout_end_of_row(const struct layout *layout, size_t at)
{
    size_t end = at + 1;

    while (end < layout->count && layout->events[end].row == layout->events[at].row) {
        end++;
    }
    return end;
}

const struct diagram_message *layout_message(const struct layout *layout, size_t at)
{
    const struct diagram_event *event = &layout->events[at].event;

    if (event->type == DRAWN_MARK || event->type == DRAWN_SENDING) {
        return nullptr;
    }
    return &layout->diagram->messages[event->message];
}

void layout_free(struct layout *layout)
{
    free(layout->events);
}
