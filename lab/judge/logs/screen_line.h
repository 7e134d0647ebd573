/* Reads the line that Ordem's programs print on a screen (common/log/log_screen.h).
 *
 * Many programs begin their lines with a time. So a line counts only if its node has printed a line that only
 * Ordem prints: one with a command, or a `start` with its date. That line, and a line with the date, may come
 * later in the logs. A caller that can read the logs twice calls screen_lines_rewind in between.
 *
 * Any text may precede the time, because tools and editors add prefixes of their own. screen_line.c says how
 * it tells a line from a value that a user typed. */
#ifndef ORDEM_SCREEN_LINE_H
#define ORDEM_SCREEN_LINE_H

#include "lab/judge/logs/log_record.h"

/* Returns the line from its time on, or no text if no screen's line begins in it. */
struct text screen_line_find(struct text line);

/* For a line that does not parse: returns true if it still has the time, the event and the short id of a
 * delivery, as after an editor has changed its spaces or its quotes. */
bool screen_line_is_garbled(struct text line);

/* Parses a line without terminal codes. `own` is the result of screen_line_find. */
enum log_line_kind screen_line_read(struct log_line_reader *reader, struct text line, struct text own,
                                    struct log_record *record);

/* For a record of another form, such as JSON: returns LOG_LINE_DAMAGED if the logs have screens and it
 * follows SET, because a user may have typed it. Otherwise returns LOG_LINE_RECORD. */
enum log_line_kind screen_line_check_other(struct log_line_reader *reader, struct text line);

/* Prepares for another pass over the same logs, with what the earlier passes have found. */
void screen_lines_rewind(struct screen_lines *screen);

void screen_lines_free(struct screen_lines *screen);

#endif
