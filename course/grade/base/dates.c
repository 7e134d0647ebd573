#include "course/grade/base/dates.h"

#include "lab/base/written_time.h"

#define YEAR_MIN 1970
#define YEAR_MAX 3000

time_t date_parse(const char *text, bool day_first)
{
    struct written_time time;
    time_t seconds;

    if (!written_time_read(text_of(text), &time)) {
        return 0;
    }
    bool has_year = time.year >= YEAR_MIN && time.year <= YEAR_MAX;
    bool is_certain = has_year && time.zone != ZONE_UNKNOWN && (day_first || !time.is_ambiguous);

    return is_certain && written_time_seconds(&time, mktime, &seconds) && seconds > 0 ? seconds : 0;
}

time_t date_parse_format(const char *text, const char *format)
{
    struct tm time = {};
    char usual[DATE_TEXT_MAX];
    const char *end = strptime(text, format, &time);

    if (end == nullptr || *end != '\0') {
        return 0;
    }
    strftime(usual, sizeof usual, "%F %T", &time);
    return date_parse(usual, false); /* strptime alone accepts 31 February and the year 26 */
}

const char *date_format(char room[DATE_TEXT_MAX], time_t time)
{
    struct tm local;

    strftime(room, DATE_TEXT_MAX, "%Y-%m-%d %H:%M", localtime_r(&time, &local));
    return room;
}
