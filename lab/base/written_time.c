/* The reader first finds the time of day. The words and numbers around it give the date and the zone. */
#include "lab/base/written_time.h"

#include <ctype.h>
#include <stdlib.h>

#define TEXT_MAX     160 /* bytes */
#define DIGITS       "0123456789"
#define LETTERS      "abcdefghijklmnopqrstuvwxyz"
#define TM_YEAR_ZERO 1900 /* struct tm counts years from here */

struct reader {
    struct written_time *time;
    bool is_after_clock;
    int numbers[3]; /* of the date, in their order */
    size_t count;
};

/* ---- the time of day ---- */

/* Returns the start of the first "9:51" or "21h51", or nullptr. */
static char *find_clock(char *text)
{
    for (char *at = text; *at != '\0';) {
        size_t digits = strspn(at, DIGITS);
        bool has_hour = (digits == 1 || digits == 2) && (at[digits] == ':' || at[digits] == 'h');

        if (has_hour && isdigit((unsigned char)at[digits + 1])) {
            return at;
        }
        at += digits > 0 ? digits : 1;
    }
    return nullptr;
}

/* Returns the text after the decimals. */
static const char *read_fraction(const char *at, int *microsecond)
{
    if ((*at != '.' && *at != ',') || !isdigit((unsigned char)at[1])) {
        return at;
    }
    at++;
    for (int unit = 100000; isdigit((unsigned char)*at); unit /= 10) {
        *microsecond += (*at++ - '0') * unit;
    }
    return at;
}

/* Returns the text after the time of day, or nullptr. */
static const char *read_clock(const char *text, struct written_time *time)
{
    struct tm clock = {};
    const char *end = strptime(text, strpbrk(text, ":h")[0] == ':' ? "%H:%M" : "%Hh%M", &clock);

    if (end != nullptr && *end == ':') {
        end = strptime(end, ":%S", &clock);
    }
    if (end == nullptr || isdigit((unsigned char)*end)) {
        return nullptr;
    }
    time->hour = clock.tm_hour;
    time->minute = clock.tm_min;
    time->second = clock.tm_sec;
    return read_fraction(end, &time->microsecond);
}

/* ---- words and numbers ---- */

/* Returns the month whose English or Portuguese name begins like the word, from 1, or 0. */
static int month_of(struct text word)
{
    static const char *const months[] = {"jan", "feb fev", "mar",     "apr abr", "may mai", "jun",
                                         "jul", "aug ago", "sep set", "oct out", "nov",     "dec dez"};

    for (size_t i = 0; i < COUNT_OF(months) && word.length >= 3; i++) {
        if (text_is_one_of((struct text){word.bytes, 3}, months[i])) {
            return (int)i + 1;
        }
    }
    return 0;
}

/* Reads a word that only follows the time of day. Returns false for any other word. */
static bool read_suffix(struct written_time *time, struct text word)
{
    if (text_is_one_of(word, "am pm a.m p.m")) {
        time->has_am_or_pm = true;
        time->hour = time->hour % 12 + (word.bytes[0] == 'p' ? 12 : 0);
    } else if (text_is_one_of(word, "z utc gmt")) {
        time->zone = ZONE_KNOWN;
    } else if (text_is(word, "brt")) {
        time->zone = ZONE_KNOWN;
        time->east_s = -3L * 60 * 60;
    } else {
        return false;
    }
    return true;
}

static struct text word_at(const char *at)
{
    bool has_dot = strncmp(at, "a.m", 3) == 0 || strncmp(at, "p.m", 3) == 0;

    return (struct text){at, has_dot ? 3 : strspn(at, LETTERS)};
}

/* Before the time of day, it ignores other words, such as the day of the week. */
static void read_word(struct reader *reader, struct text word)
{
    struct written_time *time = reader->time;

    if (time->month == 0 && month_of(word) > 0) {
        time->month = month_of(word);
    } else if (reader->is_after_clock && !read_suffix(time, word) && time->zone == ZONE_ABSENT) {
        time->zone = ZONE_UNKNOWN;
    }
}

/* Reads "-03", "-0300" or "-03:00". Returns the text after it, or nullptr. */
static const char *read_offset(struct written_time *time, const char *at)
{
    struct tm zone = {};
    const char *end = strptime(at, "%z", &zone);

    time->zone = ZONE_KNOWN;
    time->east_s = zone.tm_gmtoff;
    return end;
}

/* Returns the text after the number, or nullptr. */
static const char *read_number(struct reader *reader, const char *at)
{
    size_t digits = strspn(at, DIGITS);

    if (digits > 4 || reader->count == COUNT_OF(reader->numbers)) {
        return nullptr;
    }
    reader->numbers[reader->count++] = (int)strtol(at, nullptr, 10);
    return at + digits;
}

/* A sign begins an offset, unless it stands between two numbers of a date. Other bytes are separators. */
static bool read_pieces(struct reader *reader, const char *text)
{
    for (const char *at = text; *at != '\0';) {
        bool has_sign = (*at == '+' || *at == '-') && isdigit((unsigned char)at[1]);

        if (reader->is_after_clock && has_sign && (at == text || !isdigit((unsigned char)at[-1]))) {
            at = read_offset(reader->time, at);
        } else if (isdigit((unsigned char)*at)) {
            at = read_number(reader, at);
        } else if (word_at(at).length > 0) {
            read_word(reader, word_at(at));
            at += word_at(at).length;
        } else {
            at++;
        }
        if (at == nullptr) {
            return false;
        }
    }
    return true;
}

/* ---- the date ---- */

static void set_date(struct written_time *time, int year, int month, int day)
{
    time->year = year;
    time->month = month;
    time->day = day;
}

/* Gives each number its place in the date. Returns false if there are too few, or too many. */
static bool place_numbers(const struct reader *reader)
{
    struct written_time *time = reader->time;
    int first = reader->numbers[0];
    int second = reader->numbers[1];
    int third = reader->numbers[2];
    bool is_year_first = first > 31;

    if (time->month > 0) {
        time->year = is_year_first ? first : second;
        time->day = is_year_first ? second : first;
        return time->day > 0 && reader->count <= 2;
    }
    if (is_year_first && reader->count == 1) {
        return true; /* glog writes 1226 for 26 December; the time of day still orders its lines */
    }
    if (is_year_first) {
        set_date(time, first, second, third);
    } else if (second > 12) {
        set_date(time, third, first, second);
        time->shows_month_first = true;
    } else {
        set_date(time, third, second, first);
        time->is_ambiguous = first <= 12 && first != second;
        time->shows_day_first = first > 12;
    }
    return reader->count == 0 || (reader->count == 3 && time->month > 0 && time->day > 0);
}

/* ---- the whole text ---- */

bool written_time_read(struct text text, struct written_time *time)
{
    struct reader reader = {time};
    char lower[TEXT_MAX];

    *time = (struct written_time){};
    text_copy(lower, sizeof lower, text);
    lower[strcspn(lower, "[(=")] = '\0'; /* the name of a zone, or Go's monotonic time, follows the offset */
    for (char *at = lower; *at != '\0'; at++) {
        *at = (char)tolower((unsigned char)*at);
    }

    char *clock = find_clock(lower);
    const char *after = clock != nullptr ? read_clock(clock, time) : nullptr;
    if (after == nullptr) {
        return false;
    }
    struct text attached = word_at(after); /* the Z of 10:00:01Z */
    if (attached.length > 0 && !read_suffix(time, attached)) {
        return false;
    }
    *clock = '\0';
    bool has_read = read_pieces(&reader, lower);

    reader.is_after_clock = true;
    return has_read && read_pieces(&reader, after + attached.length) && place_numbers(&reader);
}

bool written_time_seconds(const struct written_time *time, time_t (*convert)(struct tm *), time_t *seconds)
{
    struct tm minute = {.tm_year = time->year - TM_YEAR_ZERO,
                        .tm_mon = time->month - 1,
                        .tm_mday = time->day,
                        .tm_hour = time->hour,
                        .tm_min = time->minute,
                        .tm_isdst = -1};

    *seconds = time->zone == ZONE_KNOWN ? timegm(&minute) - time->east_s : convert(&minute);
    *seconds += time->second;

    /* The conversion has turned 31 February into a day of March. */
    return minute.tm_mday == time->day && minute.tm_mon == time->month - 1;
}
