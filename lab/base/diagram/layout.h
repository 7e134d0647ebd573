/* Puts the events of a diagram into rows. A row has one label, and the browser makes the row as high as that
 * label needs. Lines and arrows run between rows, beside the labels. So no label can cover anything. */
#ifndef ORDEM_DIAGRAM_LAYOUT_H
#define ORDEM_DIAGRAM_LAYOUT_H

#include "lab/base/diagram/diagram_events.h"

#define LAYOUT_NAMES_ROW 1 /* the names of the processes; omitted events lie here too */

struct layout_event {
    struct diagram_event event;
    size_t row;     /* as CSS counts the rows of a grid */
    bool is_folded; /* its row counts several messages, and does not show their fields */
};

struct layout {
    const struct diagram *diagram;
    struct layout_event *events; /* owned: those of the diagram, and then the messages in transit */
    size_t count;
    size_t first;   /* the first event that is drawn */
    size_t end_row; /* an empty row, in which the lines of the processes end */
};

void layout_make(struct layout *layout, const struct diagram *diagram);

/* The event after the last one that shares the row of event `at`. */
size_t layout_end_of_row(const struct layout *layout, size_t at);

/* nullptr for a mark or a sending. */
const struct diagram_message *layout_message(const struct layout *layout, size_t at);

void layout_free(struct layout *layout);

#endif
