/* The short form of a log line, for people at a terminal:
 *
 *     09:30:00.123 node1   deliver SET x = "1" */
#ifndef ORDEM_LOG_SHORT_H
#define ORDEM_LOG_SHORT_H

#include "common/base/buffer.h"
#include "common/base/text.h"

#include <stdbool.h>

struct log_short_style {
    size_t columns;
    bool
        at_terminal; /* otherwise a program may read the line: it gets all fields, under their logged names */
    bool digests_ids; /* `id` is a digest of the UUID, because all UUIDs of one Paxos client begin alike */
    bool omits_node;  /* Compose names it before the line */
};

/* Appends the short form of a JSON log line, without a newline; false if it is not a log line.
 *
 * A long key or value is cut. At a terminal, it makes room for the fields that give the command's place in
 * the order, and for its sender. Other fields that do not fit are left out, except in warnings and errors.
 * `message` and `snapshot` are never cut. */
bool log_shorten(struct buffer *out, struct text json, const struct log_short_style *style);

/* The screen shows a string without quotes if that is unambiguous. */
static inline bool log_needs_no_quotes(struct text text)
{
    if (text.length == 0 || text.bytes[0] == '{' || text.bytes[0] == '[') {
        return false;
    }
    for (size_t i = 0; i < text.length; i++) {
        unsigned char c = (unsigned char)text.bytes[i];
        if (c <= ' ' || c == '"' || c == '=' || c == '\\' || c >= 0x7F) {
            return false;
        }
    }
    return true;
}

#endif
