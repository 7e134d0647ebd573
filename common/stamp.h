/* Stamps: data that a rule attaches to messages for the rules of other nodes, such as a vector clock or an
 * acknowledgement. The exercises use them; the rules of parts 1 to 4 do not. */
#ifndef ORDEM_STAMP_H
#define ORDEM_STAMP_H

#include "common/message.h"

#include <stddef.h>
#include <stdint.h>

/* A rule in another language may have its own fields. They travel as a string that begins with one of these
 * marks (lab/try/rule/rule_message.h). */
#define STAMP_WITH_FIELDS "with: "
#define STAMP_AS_FIELDS   "as: "

static inline bool stamp_has_fields(struct text stamp)
{
    return text_skip(&stamp, "\"" STAMP_WITH_FIELDS) || text_skip(&stamp, "\"" STAMP_AS_FIELDS);
}

/* A copy of `message` whose stamp is a list of these numbers: [3,0,1]. The caller owns the copy. */
struct message *stamp_put(const struct message *message, const int64_t *numbers, size_t count);

/* Reads up to `max` numbers of the stamp and returns their count; 0 if the stamp is absent or not a list of
 * numbers. */
size_t stamp_read(const struct message *message, int64_t *numbers, size_t max);

/* A message that has only a stamp, for the rules of other nodes. No store applies it. The caller holds its
 * only reference. */
struct message *stamp_alone(struct text sender_id, const int64_t *numbers, size_t count);

/* The index of `name` in `members`, the same at every node; `count` if it is not a member. */
size_t stamp_member(const struct text *members, size_t count, struct text name);

#endif
