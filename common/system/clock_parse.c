/* Reads a wall-clock time from text. */
#include "common/system/clock.h"

#include <string.h>
#include <time.h>

#define SECOND INT64_C(1000000) /* in microseconds */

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
    if (text->length == 0 || strchr(characters, text->bytes[0]) == nullptr || text->bytes[0] == '\0') {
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

/* Converts "2026-11-21T" or "2026/11/21 " to seconds since 1970. */
static bool take_date(struct text *text, int64_t *seconds)
{
    int64_t year;
    int64_t month;
    int64_t day;

    if (!take_digits(text, 4, 4, &year) || !take_one_of(text, "-/") || !take_digits(text, 1, 2, &month) ||
        !take_one_of(text, "-/") || !take_digits(text, 1, 2, &day) || !take_one_of(text, "Tt _")) {
        return false;
    }
    struct tm date = {.tm_year = (int)year - 1900, .tm_mon = (int)month - 1, .tm_mday = (int)day};
    *seconds = timegm(&date);
    return date.tm_mon == month - 1 && date.tm_mday == day; /* timegm turns 31 February into a day of March */
}

static bool read_calendar(struct text text, int64_t *wall_us)
{
    int64_t midnight = 0;
    int64_t hour;
    int64_t minute;
    int64_t second = 0;
    int64_t fraction = 0;
    int64_t east_us;

    if (text.length > 4 && strchr("-/", text.bytes[4]) != nullptr && !take_date(&text, &midnight)) {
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
    *wall_us = (midnight + (hour * 60 + minute) * 60 + second) * SECOND + fraction - east_us;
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

bool clock_parse(struct text text, int64_t *wall_us)
{
    static const char form[CLOCK_TEXT_LENGTH + 1] =
        "9999-19-39T29:59:59.999999Z"; /* with the largest digits */

    if (text.length != CLOCK_TEXT_LENGTH) {
        return false;
    }
    for (size_t i = 0; i < text.length; i++) {
        int least = form[i] >= '0' && form[i] <= '9' ? '0' : form[i];
        if (text.bytes[i] < least || text.bytes[i] > form[i]) {
            return false;
        }
    }
    return read_calendar(text, wall_us);
}

bool clock_parse_any(struct text text, int64_t *wall_us)
{
    return read_calendar(text_trim(text), wall_us) || read_number(text_trim(text), wall_us);
}
