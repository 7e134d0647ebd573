/* A time is split into words. One word is the time of day. The others give the date and the zone, in any
 * order. The result is written in the form of RFC 3339, which clock_parse_any checks and converts. */
#include "lab/logs/log_time.h"

#include "common/system/clock.h"

#include <ctype.h>
#include <stdio.h>

#define TIME_MAX      120  /* bytes */
#define DEFAULT_YEAR  2000 /* syslog writes no year; this one has a 29 February */
#define DATELESS_YEAR 1970

/* The parts that the words have given so far. An absent number is 0. */
struct time_parts {
    int64_t year, month, day;
    bool numeric_date; /* `day` and `month` are the first two numbers of a date such as 1/2/2026 */
    int64_t hour;
    struct text minutes; /* the rest of the time of day: "00:01.5" */
    struct text zone;    /* "-0300" */
    enum { HOURS_24, HOURS_AM, HOURS_PM } half;
};

/* ---- words ---- */

/* Returns the month whose English or Portuguese name begins the word, from 1, or 0. */
static int64_t month_of(struct text word)
{
    static const char *const months[][2] = {{"jan", "jan"}, {"feb", "fev"}, {"mar", "mar"}, {"apr", "abr"},
                                            {"may", "mai"}, {"jun", "jun"}, {"jul", "jul"}, {"aug", "ago"},
                                            {"sep", "set"}, {"oct", "out"}, {"nov", "nov"}, {"dec", "dez"}};
    struct text start = {word.bytes, 3};

    for (size_t i = 0; i < COUNT_OF(months) && word.length >= start.length; i++) {
        if (text_is_caseless(start, months[i][0]) || text_is_caseless(start, months[i][1])) {
            return (int64_t)i + 1;
        }
    }
    return 0;
}

/* Ignores other words, such as a weekday or the name of a zone that has several meanings. */
static void read_name(struct time_parts *parts, struct text word)
{
    if (text_is_caseless(word, "AM")) {
        parts->half = HOURS_AM;
    } else if (text_is_caseless(word, "PM")) {
        parts->half = HOURS_PM;
    } else if (text_is(word, "BRT")) {
        parts->zone = text_of("-03");
    } else if (text_skip(&word, "GMT") || text_skip(&word, "UTC")) {
        parts->zone = word;
    } else if (month_of(word) > 0) {
        parts->month = month_of(word);
    }
}

/* Reads "26/12/2026", "26/12/26" or "2026/12/26"; `mark` separates the numbers. */
static bool read_date(struct time_parts *parts, struct text word, char mark)
{
    struct text first = text_take(&word, mark);
    struct text second = text_take(&word, mark);
    bool year_first = first.length == 4;
    struct text year = year_first ? first : word;
    struct text day = year_first ? word : first;

    if (!text_to_int(year, 1, 9999, &parts->year) || !text_to_int(second, 1, 31, &parts->month) ||
        !text_to_int(day, 1, 31, &parts->day)) {
        return false;
    }
    if (year.length == 2) {
        parts->year += 2000;
    }
    parts->numeric_date = !year_first;
    return true;
}

/* Returns false if the word cannot be part of a time. */
static bool read_word(struct time_parts *parts, struct text word)
{
    if (word.bytes[0] == '+' || word.bytes[0] == '-') {
        parts->zone = word;
        return true;
    }
    if (!isdigit((unsigned char)word.bytes[0])) {
        read_name(parts, word);
        return true;
    }
    if (memchr(word.bytes, ':', word.length) != NULL) {
        parts->minutes = word;
        return text_to_int(text_take(&parts->minutes, ':'), 0, 23, &parts->hour);
    }
    for (const char *mark = "/-."; *mark != '\0'; mark++) {
        if (memchr(word.bytes, *mark, word.length) != NULL) {
            return read_date(parts, word, *mark);
        }
    }
    if (word.length == 4) {
        return text_to_int(word, 1, 9999, &parts->year);
    }
    return text_to_int(word, 1, 31, &parts->day);
}

/* ---- the whole time ---- */

/* Returns true if a word ends at this byte. Java puts a narrow space of three bytes before AM. A comma
 * between digits is a decimal comma. */
static bool is_separator(const char *at)
{
    return *at == ' ' || (unsigned char)*at >= 0x80 || (*at == ',' && !isdigit((unsigned char)at[1]));
}

static bool read_words(struct time_parts *parts, const char *time)
{
    for (const char *at = time; *at != '\0';) {
        struct text word = {at, 0};
        while (at[word.length] != '\0' && !is_separator(at + word.length)) {
            word.length++;
        }
        if (word.length > 0 && !read_word(parts, word)) {
            return false;
        }
        at += word.length > 0 ? word.length : 1;
    }
    return parts->minutes.length > 0;
}

static bool convert(struct time_parts parts, int64_t *wall_us)
{
    char text[2 * TIME_MAX];
    bool american = parts.month > 12 || (parts.half != HOURS_24 && parts.day <= 12);

    if (parts.numeric_date && american) {
        int64_t month = parts.day;
        parts.day = parts.month;
        parts.month = month;
    }
    if (parts.half != HOURS_24) {
        parts.hour = parts.hour % 12 + (parts.half == HOURS_PM ? 12 : 0);
    }
    if (parts.month == 0 && parts.day == 0) { /* only a time of day, as clock_parse_any reads it */
        parts.year = DATELESS_YEAR;
        parts.month = parts.day = 1;
    }
    snprintf(text, sizeof text, "%04d-%d-%dT%d:%.*s%.*s", parts.year > 0 ? (int)parts.year : DEFAULT_YEAR,
             (int)parts.month, (int)parts.day, (int)parts.hour, (int)parts.minutes.length,
             parts.minutes.bytes, (int)parts.zone.length, parts.zone.bytes);
    return clock_parse_any(text_of(text), wall_us);
}

/* True for "17" and "3.25". */
static bool is_counter(struct text text)
{
    int64_t number;
    struct text whole = text_take(&text, '.');

    return text_to_int(whole, 0, INT64_MAX, &number) &&
           (text.length == 0 || text_to_int(text, 0, INT64_MAX, &number));
}

enum log_time_kind log_time_read(struct text text, int64_t *wall_us)
{
    struct time_parts parts = {.zone = text_of("")};
    char time[TIME_MAX];

    if (clock_parse_any(text, wall_us)) {
        return LOG_TIME_OF_CLOCK;
    }
    if (is_counter(text_trim(text))) {
        return LOG_TIME_COUNTER;
    }
    text_copy(time, sizeof time, text);
    time[strcspn(time, "[(")] = '\0'; /* the name of a zone follows its offset */
    if (clock_parse_any(text_of(time), wall_us)) {
        return LOG_TIME_OF_CLOCK;
    }
    if (read_words(&parts, time) && convert(parts, wall_us)) {
        return LOG_TIME_OF_CLOCK;
    }
    return LOG_TIME_UNKNOWN;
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
