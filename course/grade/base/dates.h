/* Dates with a time of day, as Moodle, VPL and spreadsheets write them. The default zone is the local one. */
#ifndef ORDEM_DATES_H
#define ORDEM_DATES_H

#include <time.h>

#define DATE_TEXT_MAX 32

/* Reads "Monday, 14 September 2026, 9:51 PM", "14 de set. de 2026 às 21:51", "2026-09-14T21:51:00Z" or
 * "14/09/2026 21:51". Returns 0 for other text, and for 01/02/2026 unless `day_first` is set. */
time_t date_parse(const char *text, bool day_first);

/* Reads the whole text with a format of strptime. Returns 0 for other text. */
time_t date_parse_format(const char *text, const char *format);

/* Writes "2026-09-14 21:51", and returns `room`. */
const char *date_format(char room[DATE_TEXT_MAX], time_t time);

#endif
