/* The messages that the members of a group hold (NET_HOLD), according to their logs, and the orders that
 * release them (NET_NEXT). In parts 1 to 4, a message waits at its receiver. In Paxos, it waits at its
 * sender.
 *
 * The sequencer gets each message at once. This module is pure. */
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

/* The number of messages for `receiver` that carry the command SET key value. A learner gets one from each
 * acceptor. */
unsigned held_list_count(const struct held_list *list, const char *receiver, const char *key,
                         const char *value);

/* Releases the oldest of those messages, after the earlier commands of their sender. A broker does not swap
 * two commands of one sender either, so a part that promises FIFO order keeps it. */
void held_list_release(struct held_list *list, const char *receiver, const char *key, const char *value);

/* Releases only those messages. They overtake the earlier ones. */
void held_list_overtake(struct held_list *list, const char *receiver, const char *key, const char *value);

/* The same for only the oldest of those messages. Other nodes may have relayed further copies. */
void held_list_overtake_once(struct held_list *list, const char *receiver, const char *key,
                             const char *value);

/* Releases the messages for `receiver`, except the writes of `value` and what follows them from the same
 * sender. `value` may be nullptr. If NET_NEXT has no room for all, call it again after held_list_is_done. */
void held_list_release_others(struct held_list *list, const char *receiver, const char *value);

/* True if the members have followed all orders. */
bool held_list_is_done(const struct held_list *list);

void held_list_free(struct held_list *list);

#endif
