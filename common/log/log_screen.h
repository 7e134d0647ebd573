/* The log line for people. A terminal, a pipe and Compose all get it, and the judge reads it
 * (lab/judge/logs/screen_line.h). common/short/command.c writes the same line for the short programs.
 *
 *     TIME NODE EVENT [FAULT] [[#SEQ [epoch=N]] TYPE [KEY[=VALUE]] SENDER:ID] ["SENTENCE"] [NAME=VALUE]…
 *
 *     2026-11-21T09:30:00.001-03:00 node2 start   part=parte1 pid=7 machine=38c1eb1c9d2bca2f
 *     09:30:00.122 node1 send    SET x="1" node1:5f1d7a70-9f0d-4a43-bb2b-0f2f7a8b9d10
 *     09:30:00.123 node2 deliver SET x="1" node1:5f1d7a70 local=7
 *
 * No text is cut, and a line means the same without the lines before it, apart from the date. So that a
 * delivery fits into one row, the line omits:
 *   - the date and the zone, unless they differ from those of the previous line;
 *   - the microseconds, except in `invoke` and `complete`;
 *   - all but eight digits of the id, except in `send`;
 *   - in the `deliver #SEQ` of a store, `epoch` if it is 1;
 *   - in any `deliver #SEQ`, `local` if it equals SEQ. */
#ifndef ORDEM_LOG_SCREEN_H
#define ORDEM_LOG_SCREEN_H

#include "common/base/buffer.h"
#include "common/base/text.h"

#define LOG_SHORT_ID_LENGTH 8

/* The screen of one process. Initialise it with zeros, and set the options. */
struct log_screen {
    bool digests_ids; /* the short id is a digest, because all UUIDs of one Paxos client begin alike */
    bool is_excerpt;  /* the judge never reads these lines, so they omit what only the judge needs */

    /* Private: the second of the previous line. */

    char utc[sizeof "2026-11-21T12:30:00"];
    char time[sizeof "09:30:00"];
    char day[sizeof "2026-11-21-0300"]; /* the local date, and the zone */
};

/* Appends the line for a JSON log line, without a newline. Returns false if it is not a log line. */
bool log_screen_add(struct log_screen *screen, struct text json, struct buffer *out);

/* Returns the first digits of a UUID, or its digest, which it writes into `room`. */
struct text log_short_id(char room[LOG_SHORT_ID_LENGTH + 1], struct text uuid, bool is_digest);

#endif
