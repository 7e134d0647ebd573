/* Parses timestamps in the forms that other programs write. */
#ifndef ORDEM_LOG_TIME_H
#define ORDEM_LOG_TIME_H

#include "common/text.h"

#include <stdbool.h>
#include <stdint.h>

/* Accepts these forms, and returns false for any other:
 *   - RFC 3339 with any number of decimals; also with a space or an underscore for the T, a decimal comma, slashes in the
 *     date, or no zone (which means UTC)
 *   - a time of day without a date
 *   - seconds, milliseconds, microseconds or nanoseconds since 1970 */
bool log_time_read(struct text text, int64_t *wall_us);

#endif
