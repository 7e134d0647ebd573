/* Converts the `name=value` pairs of a log line into the members of a JSON object. The caller adds the
 * closing brace. */
#ifndef ORDEM_LOG_PAIRS_H
#define ORDEM_LOG_PAIRS_H

#include "common/base/buffer.h"

/* Appends a member. If `json` is empty, it first opens the object. */
void log_pairs_add_member(struct buffer *json, struct text name, struct text value, bool is_json);

/* Returns false if `rest` has anything but pairs. Unquoted values are strings, except for a store's `value`,
 * which is JSON. In a `foreign` line it may be either. */
bool log_pairs_convert(struct buffer *json, struct text rest, bool foreign);

#endif
