/* The messages that the members of parts 1 to 4 hold (NET_HOLD), according to their logs, and the orders that
 * release them (NET_NEXT).
 *
 * The orders never swap two commands of one sender. A broker would not do that either, so a part that
 * promises FIFO order keeps it. The sequencer gets each message at once. This module is pure. */
#ifndef ORDEM_HELD_H
#define ORDEM_HELD_H

#include "common/json/json.h"

/* Initialise with zeros. */
struct held_list {
    struct buffer orders; /* the value for NET_NEXT */
    bool has_new_orders;  /* the owner clears it after writing the faults file */

    /* Private. */

    struct held_item *items; /* the messages that are not released yet, oldest first; owned */
    size_t count, capacity;
};

/* Notes a log line. Only the faults `hold` and `release` have an effect. */
void held_list_read(struct held_list *list, const struct json_object *line);

/* True if `member` holds the command SET key value. */
bool held_list_has(const struct held_list *list, const char *member, const char *key, const char *value);

/* Orders `member` to release that command, after the earlier commands of its sender. */
void held_list_release(struct held_list *list, const char *member, const char *key, const char *value);

/* True if the members have followed all orders. */
bool held_list_is_done(const struct held_list *list);

void held_list_free(struct held_list *list);

#endif
