/* Reads a date with a time of day, as other programs and spreadsheets write it, in English or Portuguese:
 *
 *     26/12/2026 10:00:01,250              Monday, 14 September 2026, 9:51 PM
 *     2026-12-26T10:00:01-03:00            14 de set. de 2026 às 21h51
 *     Sat Dec 26 10:00:01 BRT 2026         Dec 26 10:00:01
 *
 * strptime cannot do this, because it knows Portuguese months only in a Portuguese locale.
 *
 * The reader guesses nothing. It reports what the text leaves open, and its caller decides: the judge needs
 * only the order of times, but the grader needs the exact instant. */
#ifndef ORDEM_WRITTEN_TIME_H
#define ORDEM_WRITTEN_TIME_H

#include "common/base/text.h"

#include <time.h>

struct written_time {
    int year, month, day; /* each is 0 if the text lacks it; a year may have only two digits */
    int hour, minute, second, microsecond;

    bool is_ambiguous;                       /* as in 01/02/2026, which is read with the day first */
    bool shows_day_first, shows_month_first; /* as in 13/01/2026, and in 01/13/2026 */
    bool has_am_or_pm;                       /* `hour` is from 0 to 23 in any case */

    enum { ZONE_ABSENT, ZONE_KNOWN, ZONE_UNKNOWN } zone; /* unknown: a word such as EST follows the time */
    long east_s;                                         /* the offset of a known zone */
};

/* Returns false if the text has no time of day, or numbers that do not form a date. */
bool written_time_read(struct text text, struct written_time *time);

/* Returns the seconds since 1970. `convert` is mktime or timegm, and gives the zone if the text has no known
 * one. Returns false for a day that is not on the calendar. */
bool written_time_seconds(const struct written_time *time, time_t (*convert)(struct tm *), time_t *seconds);

#endif
