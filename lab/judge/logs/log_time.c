#include "lab/judge/logs/log_time.h"

#include "common/system/clock.h"
#include "lab/base/written_time.h"

#define DEFAULT_YEAR  2000 /* syslog writes no year; this one has a 29 February */
#define DATELESS_YEAR 1970

/* Decides what the text leaves open. Each line of a log gets the same decisions, so their order is right. */
static bool convert(struct written_time time, struct date_habits habits, int64_t *wall_us)
{
    bool is_american = habits.has_month_first || (time.has_am_or_pm && !habits.has_day_first);
    time_t seconds;

    if (time.is_ambiguous && is_american) {
        int month = time.day;
        time.day = time.month;
        time.month = month;
    }
    if (time.month == 0) { /* only a time of day, as clock_parse_any reads it */
        time.year = DATELESS_YEAR;
        time.month = time.day = 1;
    } else if (time.year < 100) {
        time.year += DEFAULT_YEAR;
    }
    if (!written_time_seconds(&time, timegm, &seconds)) {
        return false;
    }
    *wall_us = seconds * INT64_C(1000000) + time.microsecond;
    return true;
}

/* True for "17" and "3.25". */
static bool is_counter(struct text text)
{
    int64_t number;
    struct text whole = text_take(&text, '.');

    return text_to_int(whole, 0, INT64_MAX, &number) &&
           (text.length == 0 || text_to_int(text, 0, INT64_MAX, &number));
}

enum log_time_kind log_time_read(struct text text, struct date_habits *habits, int64_t *wall_us)
{
    struct written_time time;

    if (clock_parse_any(text, wall_us)) {
        return LOG_TIME_OF_CLOCK;
    }
    if (is_counter(text_trim(text))) {
        return LOG_TIME_COUNTER;
    }
    if (!written_time_read(text, &time) || !convert(time, *habits, wall_us)) {
        return LOG_TIME_UNKNOWN;
    }
    habits->has_ambiguous |= time.is_ambiguous;
    habits->has_day_first |= time.shows_day_first;
    habits->has_month_first |= time.shows_month_first;
    bool has_both_orders = habits->has_day_first && habits->has_month_first;
    return time.is_ambiguous && has_both_orders ? LOG_TIME_AMBIGUOUS : LOG_TIME_OF_CLOCK;
}

void log_time_write(struct buffer *out, int64_t wall_us)
{
    char time[CLOCK_TEXT_LENGTH + 1]; /* 2026-12-26T10:00:01.000000Z */
    struct text rest = {time, strlen("2026-12-26T10:00:01")};
    int64_t year = 0;

    clock_format(wall_us, time);
    struct text date = text_take(&rest, 'T');
    struct text month_and_day = date;
    text_to_int(text_take(&month_and_day, '-'), 0, 9999, &year);
    if (year > DATELESS_YEAR) { /* a time zone can move a time of day into the year before */
        buffer_add_text(out, year == DEFAULT_YEAR ? month_and_day : date);
        buffer_add_char(out, ' ');
    }
    buffer_add_text(out, rest);
}
