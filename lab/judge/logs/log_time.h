/* Reads the times in the logs of other programs. */
#ifndef ORDEM_LOG_TIME_H
#define ORDEM_LOG_TIME_H

#include "common/base/buffer.h"

enum log_time_kind {
    LOG_TIME_UNKNOWN,
    LOG_TIME_OF_CLOCK,
    LOG_TIME_COUNTER,   /* a Lamport time, or seconds since a start; not comparable between processes */
    LOG_TIME_AMBIGUOUS, /* a date such as 01/12/2027, in logs whose other dates have both orders */
};

/* What the dates so far have shown about the order of the day and the month. Initialise with zeros. */
struct date_habits {
    bool has_ambiguous, has_day_first, has_month_first;
};

/* `*wall_us` is the time for LOG_TIME_OF_CLOCK. Accepts the forms of clock_parse_any, and these:
 *
 *     26/12/2026 10:00:01             also with the month first
 *     Sat Dec 26 10:00:01 BRT 2026    Java's Date; also C's ctime, syslog, JavaScript's Date and HTTP
 *     Dec 26, 2026 10:00:01 AM        java.util.logging; also with Portuguese months
 *     2026-12-26T10:00:01-03:00[America/Sao_Paulo]    Java's ZonedDateTime; also Go's Time
 *
 * An ambiguous date gets the order of the logs' other dates, which this function notes in `habits`. If they
 * show none, the day comes first, unless AM or PM follows. */
enum log_time_kind log_time_read(struct text text, struct date_habits *habits, int64_t *wall_us);

/* Appends such a time, to the second, without the date or the year that log_time_read has filled in. */
void log_time_write(struct buffer *out, int64_t wall_us);

#endif
