/* Reads a wall-clock time from text. */
#include "common/system/clock.h"

#include <string.h>

#define SECOND INT64_C(1000000) /* in microseconds */

/* ---- parsing Ordem's own format ---- */

static bool read_digits(const char *digits, size_t count, int64_t *number)
{
    return text_to_int((struct text){digits, count}, 0, INT64_MAX, number);
}

/* Days from 1970-01-01 to a date of the Gregorian calendar (Howard Hinnant, "chrono-compatible date
 * algorithms"). */
static int64_t days_from_civil(int64_t year, int64_t month, int64_t day)
{
    year -= month <= 2;
    int64_t era = (year >= 0 ? year : year - 399) / 400;
    int64_t year_of_era = year - era * 400;
    int64_t day_of_year = (153 * (month + (month > 2 ? -3 : 9)) + 2) / 5 + day - 1;
    int64_t day_of_era = year_of_era * 365 + year_of_era / 4 - year_of_era / 100 + day_of_year;
    return era * 146097 + day_of_era - 719468;
}

static bool is_date(int64_t year, int64_t month, int64_t day)
{
    int64_t next_month = month == 12 ? days_from_civil(year + 1, 1, 1) : days_from_civil(year, month + 1, 1);

    return month >= 1 && month <= 12 && day >= 1 && days_from_civil(year, month, day) < next_month;
}

bool clock_parse(struct text text, int64_t *wall_us)
{
    const char *s = text.bytes;
    int64_t year;
    int64_t month;
    int64_t day;
    int64_t hour;
    int64_t minute;
    int64_t second;
    int64_t micro;

    if (text.length != CLOCK_TEXT_LENGTH) {
        return false;
    }
    bool has_date = read_digits(s, 4, &year) && s[4] == '-' && read_digits(s + 5, 2, &month) && s[7] == '-' &&
                    read_digits(s + 8, 2, &day);
    if (!has_date || !is_date(year, month, day) || s[10] != 'T') {
        return false;
    }
    bool has_time = read_digits(s + 11, 2, &hour) && s[13] == ':' && read_digits(s + 14, 2, &minute) &&
                    s[16] == ':' && read_digits(s + 17, 2, &second);
    if (!has_time || hour > 23 || minute > 59 || second > 59) {
        return false;
    }
    if (s[19] != '.' || !read_digits(s + 20, 6, &micro) || s[26] != 'Z') {
        return false;
    }
    *wall_us =
        (((days_from_civil(year, month, day) * 24 + hour) * 60 + minute) * 60 + second) * SECOND + micro;
    return true;
}

/* ---- parsing the formats of other programs ---- */

/* Consumes up to `most` digits. Returns false if there are fewer than `least`. */
static bool take_digits(struct text *text, size_t least, size_t most, int64_t *number)
{
    size_t count = 0;

    *number = 0;
    while (count < most && count < text->length && text->bytes[count] >= '0' && text->bytes[count] <= '9') {
        *number = *number * 10 + (text->bytes[count++] - '0');
    }
    text->bytes += count;
    text->length -= count;
    return count >= least;
}

static bool take_one_of(struct text *text, const char *characters)
{
    if (text->length == 0 || strchr(characters, text->bytes[0]) == NULL || text->bytes[0] == '\0') {
        return false;
    }
    text->bytes++;
    text->length--;
    return true;
}

/* Consumes any number of decimals, and returns them as microseconds. */
static int64_t take_fraction(struct text *text)
{
    int64_t fraction = 0;
    int64_t digit;
    int64_t unit = SECOND;

    while (take_digits(text, 1, 1, &digit)) {
        unit /= 10;
        fraction += digit * unit;
    }
    return fraction;
}

/* "Z", "+01:00", "-0300", or nothing. */
static bool take_zone(struct text *text, int64_t *east_us)
{
    int64_t hours = 0;
    int64_t minutes = 0;

    *east_us = 0;
    take_one_of(text, " ");
    if (text->length == 0 || take_one_of(text, "Zz")) {
        return true;
    }
    bool west = text->bytes[0] == '-';
    if (!take_one_of(text, "+-") || !take_digits(text, 2, 2, &hours)) {
        return false;
    }
    take_one_of(text, ":");
    take_digits(text, 0, 2, &minutes);
    *east_us = (west ? -1 : 1) * (hours * 60 + minutes) * 60 * SECOND;
    return hours < 24 && minutes < 60;
}

/* Converts "2026-11-21T" or "2026/11/21 " to days since 1970. */
static bool take_date(struct text *text, int64_t *days)
{
    int64_t year;
    int64_t month;
    int64_t day;

    if (!take_digits(text, 4, 4, &year) || !take_one_of(text, "-/") || !take_digits(text, 1, 2, &month) ||
        !take_one_of(text, "-/") || !take_digits(text, 1, 2, &day) || !take_one_of(text, "Tt _")) {
        return false;
    }
    *days = days_from_civil(year, month, day);
    return is_date(year, month, day);
}

static bool read_calendar(struct text text, int64_t *wall_us)
{
    int64_t days = 0;
    int64_t hour;
    int64_t minute;
    int64_t second = 0;
    int64_t fraction = 0;
    int64_t east_us;

    if (text.length > 4 && strchr("-/", text.bytes[4]) != NULL && !take_date(&text, &days)) {
        return false;
    }
    if (!take_digits(&text, 1, 2, &hour) || !take_one_of(&text, ":") || !take_digits(&text, 2, 2, &minute)) {
        return false;
    }
    if (take_one_of(&text, ":") && !take_digits(&text, 2, 2, &second)) {
        return false;
    }
    if (take_one_of(&text, ".,")) {
        fraction = take_fraction(&text);
    }
    if (!take_zone(&text, &east_us) || text.length > 0 || hour > 23 || minute > 59 || second > 60) {
        return false;
    }
    *wall_us = (((days * 24 + hour) * 60 + minute) * 60 + second) * SECOND + fraction - east_us;
    return true;
}

/* A time since 1970. The number of digits determines the unit. */
static bool read_number(struct text text, int64_t *wall_us)
{
    size_t length = text.length;
    int64_t number;

    if (!take_digits(&text, 9, 18, &number)) {
        return false;
    }
    take_one_of(&text, "0123456789"); /* drop a 19th digit: it could overflow `number` */
    size_t digits = length - text.length;
    int64_t fraction = take_one_of(&text, ".,") ? take_fraction(&text) : 0;
    if (text.length > 0) {
        return false;
    }
    if (digits <= 11) {
        *wall_us = number * SECOND + fraction;
    } else if (digits <= 14) {
        *wall_us = number * 1000 + fraction / 1000;
    } else if (digits <= 17) {
        *wall_us = number;
    } else {
        *wall_us = number / (digits == 19 ? 100 : 1000);
    }
    return true;
}

bool clock_parse_any(struct text text, int64_t *wall_us)
{
    return clock_parse(text, wall_us) || read_calendar(text_trim(text), wall_us) ||
           read_number(text_trim(text), wall_us);
}
