/* Wall-clock time for logs and messages, and monotonic time for time-outs. */
#ifndef ORDEM_CLOCK_H
#define ORDEM_CLOCK_H

#include "common/base/text.h"

#include <stdint.h>

#define CLOCK_EPOCH_LENGTH 31 /* at most */
#define CLOCK_TEXT_LENGTH  27 /* "2026-11-21T09:30:00.123456Z" */

/* Microseconds since 1970-01-01T00:00:00Z; jumps when the clock is set. */
int64_t clock_wall_us(void);

/* The time since some moment in the past; never jumps. */
uint64_t clock_monotonic_ms(void);
uint64_t clock_monotonic_us(void);

/* Monotonic milliseconds that include time in which the machine was suspended. Leases need this clock. */
uint64_t clock_boottime_ms(void);

/* Writes the time as in RFC 3339, in UTC, with microseconds. */
void clock_format(int64_t wall_us, char out[CLOCK_TEXT_LENGTH + 1]);

/* Writes the time as seconds since 1970, as messages carry it: "1763689000.123456". */
void clock_format_epoch(int64_t wall_us, char out[CLOCK_EPOCH_LENGTH + 1]);

/* Parses the format of clock_format; false for any other text. */
bool clock_parse(struct text text, int64_t *wall_us);

/* Parses the times that other programs write, and returns false for any other text:
 *   - RFC 3339 with any number of decimals; also with a space or an underscore for the T, a decimal comma,
 *     slashes in the date, or no zone (which means UTC)
 *   - a time of day without a date
 *   - seconds, milliseconds, microseconds or nanoseconds since 1970 */
bool clock_parse_any(struct text text, int64_t *wall_us);

#endif
