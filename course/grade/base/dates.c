#include "course/grade/base/dates.h"

#include "common/base/text.h"
#include "course/grade/base/spelling.h"

#include <ctype.h>
#include <stdlib.h>

#define DIGITS       "0123456789"
#define YEAR_MIN     1970
#define YEAR_MAX     3000
#define TM_YEAR_ZERO 1900 /* struct tm counts years from here */

/* mktime alone accepts 31 February and the year 26. */
static time_t make_time(struct tm time, time_t (*convert)(struct tm *))
{
    struct tm wanted = time;

    if (time.tm_year < YEAR_MIN - TM_YEAR_ZERO || time.tm_year > YEAR_MAX - TM_YEAR_ZERO) {
        return 0;
    }
    time.tm_isdst = -1;
    time_t result = convert(&time);
    bool exists = time.tm_mday == wanted.tm_mday && time.tm_mon == wanted.tm_mon;
    return exists && result > 0 ? result : 0;
}

time_t date_parse_format(const char *text, const char *format)
{
    struct tm time = {0};
    const char *end = strptime(text, format, &time);

    if (end == NULL || *end != '\0') {
        return 0;
    }
    return make_time(time, mktime);
}

const char *date_format(char room[DATE_TEXT_MAX], time_t time)
{
    struct tm local;

    strftime(room, DATE_TEXT_MAX, "%Y-%m-%d %H:%M", localtime_r(&time, &local));
    return room;
}

/* ---- the day ---- */

/* Returns 1 to 12 for the name of a month or its first letters, and otherwise 0. */
static int month_of(struct text word)
{
    static const char *const months[][2] = {{"january", "janeiro"},    {"february", "fevereiro"},
                                            {"march", "marco"},        {"april", "abril"},
                                            {"may", "maio"},           {"june", "junho"},
                                            {"july", "julho"},         {"august", "agosto"},
                                            {"september", "setembro"}, {"october", "outubro"},
                                            {"november", "novembro"},  {"december", "dezembro"}};

    for (int i = 0; i < 12 && word.length >= 3; i++) {
        if (strncmp(months[i][0], word.bytes, word.length) == 0 ||
            strncmp(months[i][1], word.bytes, word.length) == 0) {
            return i + 1;
        }
    }
    return 0;
}

static void set_day(struct tm *time, int year, int month, int day)
{
    time->tm_year = year - TM_YEAR_ZERO;
    time->tm_mon = month - 1;
    time->tm_mday = day;
}

/* Finds the order of three numbers. Returns false if the day and the month could be swapped. */
static bool set_numeric_day(struct tm *time, const int numbers[3], bool day_first)
{
    if (numbers[0] > 31) {
        set_day(time, numbers[0], numbers[1], numbers[2]);
    } else if (numbers[1] > 12) {
        set_day(time, numbers[2], numbers[0], numbers[1]);
    } else if (day_first || numbers[0] > 12 || numbers[0] == numbers[1]) {
        set_day(time, numbers[2], numbers[1], numbers[0]);
    } else {
        return false;
    }
    return true;
}

/* Ignores words that are no month, such as the day of the week. */
static bool parse_day(struct text text, bool day_first, struct tm *time)
{
    char copy[SPELLING_MAX];
    int numbers[3];
    size_t count = 0;
    int month = 0;

    text_copy(copy, sizeof copy, text);
    struct spelling spelling = spelling_of(copy);
    for (struct text rest = text_of(spelling.words); rest.length > 0;) {
        struct text word = text_take(&rest, ' ');
        size_t digits = strspn(word.bytes, DIGITS);
        if (digits > 4 || (digits > 0 && count == COUNT_OF(numbers))) {
            return false;
        }
        if (digits > 0) {
            numbers[count++] = (int)strtol(word.bytes, NULL, 10);
        } else if (month == 0) {
            month = month_of(word);
        }
    }
    if (month == 0 && count == 3) {
        return set_numeric_day(time, numbers, day_first);
    }
    if (month == 0 || count != 2) {
        return false;
    }
    set_day(time, numbers[1], month, numbers[0]);
    return true;
}

/* ---- the time of day ---- */

/* Returns the start of the first "9:51" or "21h51", or NULL. */
static const char *find_clock(const char *text)
{
    for (const char *at = text; *at != '\0'; at++) {
        size_t digits = strspn(at, DIGITS);
        bool has_hour = digits > 0 && (at[digits] == ':' || at[digits] == 'h');
        if (has_hour && isdigit((unsigned char)at[digits + 1])) {
            return at;
        }
    }
    return NULL;
}

/* Returns the text behind the clock and its fraction of a second, or NULL. */
static const char *parse_clock(const char *text, struct tm *time)
{
    static const char *const formats[] = {"%H:%M:%S", "%H:%M", "%Hh%M"};

    for (size_t i = 0; i < COUNT_OF(formats); i++) {
        const char *end = strptime(text, formats[i], time);
        if (end == NULL) {
            continue;
        }
        if (*end == '.') {
            end += 1 + strspn(end + 1, DIGITS);
        }
        return end;
    }
    return NULL;
}

/* `suffix` follows the clock: nothing, AM or PM, or a zone. Returns 0 for other text. */
static time_t make_time_with_suffix(struct tm time, const char *suffix)
{
    struct spelling spelling = spelling_of(suffix);
    bool is_afternoon = strcmp(spelling.letters, "pm") == 0;
    struct tm zone = {0};

    if (is_afternoon || strcmp(spelling.letters, "am") == 0) {
        time.tm_hour = time.tm_hour % 12 + (is_afternoon ? 12 : 0);
        return make_time(time, mktime);
    }
    if (spelling.letters[0] == '\0') {
        return make_time(time, mktime);
    }
    const char *end = strptime(suffix, " %z", &zone);
    if (end == NULL || *end != '\0') {
        return 0;
    }
    time_t in_zone = make_time(time, timegm);
    return in_zone != 0 ? in_zone - zone.tm_gmtoff : 0;
}

time_t date_parse(const char *text, bool day_first)
{
    const char *clock = find_clock(text);
    struct tm time = {0};

    if (clock == NULL) {
        return 0;
    }
    const char *suffix = parse_clock(clock, &time);
    struct text day = {text, (size_t)(clock - text)};
    if (suffix == NULL || !parse_day(day, day_first, &time)) {
        return 0;
    }
    return make_time_with_suffix(time, suffix);
}
